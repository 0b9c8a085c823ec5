/**
 * Publishes the Pub/Sub messages of the transactions that this node commits. See docs/internals/transactions.md.
 *
 * - Messages leave only once their transaction cannot be executed again: its records are committed, or its gateway has
 *   confirmed that it has the reply. Otherwise they are dropped once they delay other transactions.
 * - They leave after the earlier messages of the same shard and of the same client.
 * - They are dropped once their partition has another primary, whose messages they would follow.
 */
import type { RoutingTable } from '#libs/control/cluster';
import { BOUNDS, NO_BYTES } from '#libs/foundation/kernel';
import { asLongWork, type Bus, type BusMessage, type Clock, type LongWork } from '#libs/foundation/ports';
import {
  type AnnouncedSubscribers,
  DELIVERY_TIMEOUT_MS,
  type DeliveryWatch,
  MessageDeliveries,
} from '#libs/hosts/cluster-member';
import { channelKindOf, splitMessages } from '#libs/hosts/script-host';
import { RequestScanner } from '#libs/protocol/resp';
import { decodeAwaitedMessages, encodeDelivery, type MessageReceipt, type Subjects } from '#libs/protocol/wire';
import type { Durability } from '../persistence/durability.js';
import { type Interruption, withError } from './interruption.js';
import type { TransactionExecution } from './transaction-execution.js';

/** While the queued messages take this much memory, transactions that publish are refused. */
const MAX_QUEUED_BYTES = 128 * 1024 ** 2;
/** A gateway may repeat a request whose replicas are slow, so messages that delay no others are kept this much longer. */
const MAX_OVERDUE_MS = 60_000;
/** An estimate of the memory of a queued transaction or message, apart from its bytes. */
const ENTRY_BYTES = 256;
/** Numbers begin at the start time times this, so that a receipt from before a restart names nothing. */
const NUMBERS_PER_MS = 1_024;

/** The messages of one transaction. */
interface Entry {
  readonly number: number;
  readonly partition: number;
  /** The names of its shard and its client. The entries with a common name leave in order. */
  readonly queues: readonly string[];
  readonly bytes: number;
  /** When the gateway stops waiting for the reply, unless it repeats the request. */
  readonly deadlineMs: number;
  /** Since when something waits for this entry or a successor. */
  awaitedSinceMs: number;
  /** The PUBLISH and SPUBLISH commands that have not been sent. */
  messages: Uint8Array[];
  stage: 'undecided' | 'released' | 'outgoing';
  /** The number of entries that must become outgoing first, and the entries that count this one. */
  predecessors: number;
  readonly successors: Entry[];
  readonly onEnd: (() => void)[];
}

/** The name under which transactions wait until the gateways know this node as a sender. No key has it. */
export const INTRODUCTION_WAIT = 'introduction';
const AWAITS_INTRODUCTION: Interruption = { kind: 'wait', outcome: 'wait-key', names: [INTRODUCTION_WAIT] };

export interface MessageRelayParts {
  readonly nodeId: string;
  readonly data: Bus;
  readonly clock: Clock;
  readonly subjects: Subjects;
  readonly subscribers: AnnouncedSubscribers;
  readonly watch: DeliveryWatch;
  readonly work: LongWork;
  routing(): RoutingTable | undefined;
}

export class MessageRelay {
  private readonly deliveries: MessageDeliveries;
  /** By number, until the gateways have acknowledged them. */
  private readonly entries = new Map<number, Entry>();
  private readonly lastOf = new Map<string, Entry>();
  /** The entries of the current turn whose transactions have records in the log. */
  private logged: Entry[] = [];
  private readonly outgoing: Entry[] = [];
  private readonly scanner = new RequestScanner();
  private queuedBytes = 0;
  private lastNumber: number;
  /** One delivery is in flight at a time, so a burst cannot overflow the bus. */
  private isSending = false;
  private checkedRouting: RoutingTable | undefined;

  constructor(private readonly parts: MessageRelayParts) {
    this.deliveries = new MessageDeliveries(parts.data, parts.subjects, (gatewayId) => parts.watch.onLost(gatewayId));
    this.lastNumber = Math.floor(parts.clock.wallMs()) * NUMBERS_PER_MS;
  }

  private get isFull(): boolean {
    return this.queuedBytes >= MAX_QUEUED_BYTES;
  }

  /** Returns why a transaction with messages cannot commit now. */
  admit(): Interruption | undefined {
    if (this.isFull) return withError('NODE_BUSY');
    return this.parts.watch.introduce() ? undefined : AWAITS_INTRODUCTION;
  }

  /** Separates the messages that fit a delivery from the other commands. */
  split(commands: Uint8Array): ReturnType<typeof splitMessages> {
    return splitMessages(commands, this.deliveries.maxBytes);
  }

  /** Queues copies of the messages of a transaction that can no longer fail. Without records, it needs a confirmation. */
  add(call: TransactionExecution, messages: readonly Uint8Array[], hasRecords: boolean): MessageReceipt {
    const entry: Entry = {
      number: ++this.lastNumber,
      partition: call.partition,
      queues: call.flowId === 0 ? [shardOf(call)] : [shardOf(call), `client ${call.gatewayId} ${call.flowId}`],
      bytes: messages.reduce((bytes, { length }) => bytes + length + ENTRY_BYTES, ENTRY_BYTES),
      deadlineMs: this.parts.clock.monotonicMs() + call.timeoutMs,
      awaitedSinceMs: Infinity,
      messages: messages.map((message) => new Uint8Array(message)),
      stage: 'undecided',
      predecessors: 0,
      successors: [],
      onEnd: [],
    };
    for (const queue of entry.queues) {
      const last = this.lastOf.get(queue);
      this.lastOf.set(queue, entry);
      if (last === undefined || last.stage === 'outgoing') continue;
      last.successors.push(entry);
      entry.predecessors++;
    }
    this.entries.set(entry.number, entry);
    this.queuedBytes += entry.bytes;
    if (hasRecords) this.logged.push(entry);
    return { nodeId: this.parts.nodeId, number: entry.number };
  }

  /** Returns a receipt for the shard's latest messages, unless the gateways have them. */
  pendingIn(call: TransactionExecution): MessageReceipt | undefined {
    const last = this.lastOf.size === 0 ? undefined : this.lastOf.get(shardOf(call));
    return last && { nodeId: this.parts.nodeId, number: last.number };
  }

  /** Call this after the turn's events have been passed to the log and the replicas. */
  endTurn(commits: Pick<Durability, 'whenDurable'>): void {
    const { logged } = this;
    if (logged.length === 0) return;
    this.logged = [];
    commits.whenDurable(() => {
      for (const entry of logged) this.release(entry);
      this.send();
    });
  }

  /** Handles a gateway's request with receipts. Throws DecodeError. */
  onAwaited({ payload, replyTo }: BusMessage): void {
    if (replyTo === undefined) return;
    let left = 1;
    const onEnd = (): void => {
      if (--left === 0) this.parts.data.publish(replyTo, NO_BYTES);
    };
    for (const { number, isConfirmed } of decodeAwaitedMessages(payload)) {
      const entry = this.entries.get(number);
      if (entry === undefined) continue;
      left++;
      entry.onEnd.push(onEnd);
      entry.awaitedSinceMs = Math.min(entry.awaitedSinceMs, this.parts.clock.monotonicMs());
      if (isConfirmed) this.release(entry);
    }
    onEnd();
    this.send();
  }

  /** Drops the messages of transactions whose outcome is unknown after their deadline, once others wait for them. */
  tick(nowMs: number, extensionMs: number): void {
    if (this.entries.size === 0) return;
    for (const entry of [...this.entries.values()].toReversed()) {
      const { deadlineMs, successors } = entry;
      for (const next of successors) entry.awaitedSinceMs = Math.min(entry.awaitedSinceMs, next.awaitedSinceMs);
      const graceMs = this.isFull
        ? 0
        : Math.min(entry.awaitedSinceMs + DELIVERY_TIMEOUT_MS - deadlineMs, MAX_OVERDUE_MS);
      if (entry.stage !== 'undecided' || nowMs < deadlineMs + Math.max(graceMs, 0) + extensionMs) continue;
      this.drop(entry);
    }
    this.send();
  }

  private drop(entry: Entry): void {
    if (entry.messages.length > 0) this.parts.watch.onLost();
    entry.messages = [];
    this.release(entry);
  }

  private release(entry: Entry): void {
    if (entry.stage !== 'undecided') return;
    entry.stage = 'released';
    entry.awaitedSinceMs = Math.min(entry.awaitedSinceMs, this.parts.clock.monotonicMs());
    const due = entry.predecessors === 0 ? [entry] : [];
    for (const each of due) {
      each.stage = 'outgoing';
      this.outgoing.push(each);
      for (const next of each.successors.splice(0))
        if (--next.predecessors === 0 && next.stage === 'released') due.push(next);
    }
  }

  private dropSuperseded(): void {
    const routing = this.parts.routing();
    if (routing === undefined || routing === this.checkedRouting) return;
    this.checkedRouting = routing;
    const self = routing.nodeIndexOf(this.parts.nodeId);
    for (const entry of this.entries.values()) {
      if (routing.primaryOf[entry.partition] === self || routing.servingOf[entry.partition] === self) continue;
      this.drop(entry);
    }
  }

  private send(): void {
    this.dropSuperseded();
    // Comparing many channels with the gateways' patterns can take long.
    if (!this.isSending && this.outgoing.length > 0) asLongWork(this.parts.work, 'command', () => this.sendOutgoing());
  }

  private sendOutgoing(): void {
    while (!this.isSending && this.outgoing.length > 0) {
      const { messages, finished } = this.takeDelivery();
      const sender = { nodeId: this.parts.nodeId, tableVersion: this.parts.routing()?.tableVersion ?? 0 };
      let isInFlight = false;
      this.isSending = true;
      this.parts.watch.onSent();
      this.deliveries.send(this.receiversOf(messages), encodeDelivery(sender, messages), () => {
        this.isSending = false;
        for (const entry of finished) this.end(entry);
        if (isInFlight) this.send();
      });
      isInFlight = true;
    }
  }

  /** Takes the messages that fit one delivery, and the entries that end with them. */
  private takeDelivery(): { readonly messages: Uint8Array[]; readonly finished: Entry[] } {
    const maxBytes = Math.min(this.deliveries.maxBytes, BOUNDS.flushFrameBytes);
    const messages: Uint8Array[] = [];
    let bytes = 0;
    let finished = 0;
    for (const entry of this.outgoing) {
      let taken = 0;
      for (const message of entry.messages) {
        if (bytes > 0 && bytes + message.length > maxBytes) break;
        messages.push(message);
        bytes += message.length;
        taken++;
      }
      entry.messages.splice(0, taken);
      if (entry.messages.length > 0) break;
      finished++;
    }
    return { messages, finished: this.outgoing.splice(0, finished) };
  }

  /** A gateway that has not announced its subscribers to this node may have some. */
  private receiversOf(messages: readonly Uint8Array[]): string[] {
    const { scanner } = this;
    const { subscribers, routing } = this.parts;
    const gatewayIds = new Set([...this.deliveries.gatewaysIn(routing()), ...subscribers.gatewayIds]);
    return [...gatewayIds].filter((gatewayId) => {
      const counts = subscribers.at(gatewayId);
      return messages.some((message) => {
        if (counts === undefined) return true;
        scanner.scan(message, 0, message.length);
        const kind = channelKindOf(scanner);
        return kind !== undefined && counts.receivers(kind, scanner.buffer, scanner.offsets[1], scanner.lengths[1]) > 0;
      });
    });
  }

  private end(entry: Entry): void {
    this.entries.delete(entry.number);
    this.queuedBytes -= entry.bytes;
    for (const queue of entry.queues) if (this.lastOf.get(queue) === entry) this.lastOf.delete(queue);
    for (const onEnd of entry.onEnd) onEnd();
  }
}

function shardOf({ store, partition }: TransactionExecution): string {
  return `shard ${store.definition.id} ${partition}`;
}
