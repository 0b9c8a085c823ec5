/**
 * The blocking commands of this gateway's clients. The gateway holds each client and its timeout; primaries only keep
 * registrations and send hints. See docs/internals/blocking.md.
 */
import { type BlockingPlan, type Request, requestOfWords, type StorageCommand, wordsOf } from '#libs/commands';
import { isUsed, type RoutingTable } from '#libs/control/cluster';
import { assert, BOUNDS, errorText } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import {
  decodeWaiters,
  encodeAttempt,
  encodeWaiters,
  FRAME_TYPES,
  type Introduction,
  type WaiterAddress,
} from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import { hasSameRoute } from '../in-flight/partition-routes.js';
import type { NearFilters } from '../near-filter/near-filters.js';
import type { OperationRouter } from '../routing/operation-router.js';
import { KEY_TOO_LONG } from '../sessions/footprint.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { WAITS } from '../sessions/schedule.js';
import type { ReplySink } from '../sessions/reply-sink.js';
import { RequestKeys } from '../sessions/request-keys.js';
import {
  BlockedCommand,
  type BlockedCommandHost,
  type BlockedRequest,
  type OpenAttempt,
  requestOf,
  Target,
} from './blocked-command.js';
import { SpanningCommand } from './spanning-command.js';

/** How long a gateway that is stopping retries unknown outcomes. */
const STOPPING_RECOVERY_MS = 3_000;
const KEYS = new RequestKeys();

/** The operation fields of the client's request. */
type RequestFields = Pick<OperationRouter['fields'], 'flags' | 'database' | 'storeId' | 'trace'> & {
  readonly author: Introduction | undefined;
};

export interface BlockedClientsParts extends GatewayBase {
  readonly router: OperationRouter;
  readonly near: NearFilters;
  readonly connections: { unblock(session: GatewaySession): void };
  /** Runs a command as a transaction. The sink gets its reply, possibly before the call returns. */
  readonly transact: (request: BlockingRequest & Pick<RequestFields, 'flags' | 'trace'>) => void;
}

/** A client's request, whose operation fields are in the router. */
export interface BlockingRequest {
  readonly session: GatewaySession;
  readonly command: StorageCommand;
  readonly request: Request;
  readonly sink: ReplySink;
  readonly position: number;
}

/** The data that the gateway keeps about a command besides its state. */
interface Entry extends Pick<BlockingRequest, 'sink' | 'position'> {
  waiter: number;
  /** The store's switches when the targets were planned. */
  switches: number | undefined;
  readonly slot: number;
  readonly sinceMs: number;
  readonly fields: RequestFields;
  readonly bytes: number;
  isAnswered: boolean;
}

type Division = Pick<BlockedRequest, 'targets' | 'spanning'>;

export class BlockedClients implements BlockedCommandHost {
  /** True while CLIENT PAUSE forbids new attempts that write. */
  isPaused = false;
  private readonly entries = new Map<BlockedCommand, Entry>();
  private readonly byWaiter = new Map<number, BlockedCommand>();
  private readonly due = new Set<BlockedCommand>();
  private readonly freeSlots: number[] = [];
  /** The waiters that have ended in this turn, by the id of a primary that may have them registered. */
  private readonly cancellations = new Map<string, WaiterAddress[]>();
  private routing: RoutingTable | undefined;
  private lastNumber = 0;
  private bytes = 0;
  private isStopping = false;

  constructor(private readonly parts: BlockedClientsParts) {}

  /** The commands that are blocked, or whose last attempt is not resolved yet. */
  get count(): number {
    return this.entries.size;
  }

  get hasUnresolvedAttempts(): boolean {
    for (const blocked of this.entries.keys()) if (blocked.isUnresolved) return true;
    return false;
  }

  get recoveryMs(): number {
    return this.isStopping ? STOPPING_RECOVERY_MS : BOUNDS.maxPopRecoveryMs;
  }

  /** Blocks the client until the command has its reply. Returns an error text instead if it cannot block. */
  begin({ session, command, request, sink, position }: BlockingRequest, plan: BlockingPlan): string | undefined {
    const { router, ports } = this.parts;
    const copy = requestOfWords(wordsOf(request));
    const divided = this.divide(session.storeId, command, copy, plan);
    if (typeof divided === 'string') return divided;
    const keyCount = Math.max(plan.requests.length, divided.targets.length);
    const bytes = 2 * router.fields.length + keyCount * BOUNDS.blockedKeyBytes;
    if (this.bytes + bytes > BOUNDS.maxBlockedCommandBytes) return errorText('BUSY');

    const deadlineMs = ports.clock.monotonicMs() + plan.timeoutMs;
    const asked = { session, command, request: copy, ...divided, deadlineMs };
    const blocked = new BlockedCommand(asked, this);
    const { flags, database, storeId, trace } = router.fields;
    const waiter = this.nextNumber();
    const ids = { waiter, slot: this.freeSlots.pop() ?? this.entries.size, sinceMs: Math.floor(ports.clock.wallMs()) };
    const author = command.flags.includes('write') ? router.authors.of(session, storeId) : undefined;
    const fields = { flags, database, storeId, trace, author };
    this.entries.set(blocked, {
      ...ids,
      sink,
      position,
      fields,
      bytes,
      switches: router.routing?.switchesOf(storeId),
      isAnswered: false,
    });
    this.byWaiter.set(waiter, blocked);
    this.bytes += bytes;
    session.wait = blocked;
    session.schedule.hold(WAITS.release);
    // The first attempt keeps its place among the operations of other clients.
    blocked.step(ports.clock.monotonicMs());
    return undefined;
  }

  /** A hint for a waiter that has ended is returned, so that the primary passes it on. Throws DecodeError. */
  onHints(frame: Uint8Array): void {
    const { senderId, incarnation, waiters } = decodeWaiters(FRAME_TYPES.HINTS, frame);
    if (incarnation !== this.parts.member.incarnation) return this.sendCancellations(senderId, incarnation, waiters);
    for (const address of waiters) {
      const blocked = this.byWaiter.get(address.waiter);
      if (blocked === undefined) this.cancel(senderId, address);
      else blocked.onHint(address.target);
    }
  }

  /** Registers waiters with new primaries, and ends those whose store or permissions are gone. Users must be up to date. */
  onTable(routing: RoutingTable, refusalOf: (asked: BlockedCommand['asked']) => string | undefined): void {
    const before = this.routing ?? routing;
    this.routing = routing;
    const storeIds = new Set(routing.table.stores.map(({ id }) => id));
    for (const [blocked, { fields, isAnswered }] of this.entries) {
      const refusal = isAnswered || blocked.isEnding ? undefined : refusalOf(blocked.asked);
      if (refusal !== undefined) blocked.interrupt(refusal);
      for (const target of blocked.asked.targets) {
        const hasMoved = target.partitions.some((partition) => !hasSameRoute(before, routing, partition));
        const hasSwitched = before.switchesOf(fields.storeId) !== routing.switchesOf(fields.storeId);
        if (hasMoved || hasSwitched || !storeIds.has(fields.storeId)) blocked.makeDue(target);
      }
    }
  }

  /** From the next sweep on, every wait ends as if it had timed out. */
  stop(): void {
    this.isStopping = true;
  }

  sweep(nowMs: number): void {
    for (const blocked of this.entries.keys()) {
      if (this.isStopping && blocked.isWaiting) blocked.interrupt();
      if (blocked.wakeAtMs <= nowMs) this.schedule(blocked);
    }
  }

  /** Call this before the router flushes. */
  endTurn(): void {
    const { due, cancellations } = this;
    if (due.size === 0 && cancellations.size === 0) return;
    const nowMs = this.parts.ports.clock.monotonicMs();
    for (const blocked of due) {
      due.delete(blocked);
      blocked.step(nowMs);
    }
    for (const [nodeId, waiters] of cancellations)
      this.sendCancellations(nodeId, this.parts.member.incarnation, waiters);
    cancellations.clear();
  }

  nextNumber(): number {
    return ++this.lastNumber;
  }

  schedule(blocked: BlockedCommand): void {
    this.due.add(blocked);
    this.parts.turn.open();
  }

  /** An attempt waits while the router is full, or while it would overtake a deferred operation. */
  send(blocked: BlockedCommand, open: OpenAttempt): boolean {
    const { target, mode, number, expiresAtMs } = open;
    const { bytes, partitions } = target;
    const { clock, router, member, near, commands } = this.parts;
    const { waiter, slot, sinceMs, fields, isAnswered } = this.entries.get(blocked)!;
    const session = isAnswered ? undefined : blocked.asked.session;
    // A standalone server holds other operations until its waiters are served, so their bytes must not delay an attempt.
    const isFull = router.options.mode === 'standalone' ? !router.hasCapacity(1) : router.isSaturated;
    if (isFull || session?.flow.isDeferring === true) return false;
    if (partitions.length > 1 && partitions.some((partition) => router.routes.isHeld(partition))) return false;
    const sender = { gatewayId: router.options.nodeId, incarnation: member.incarnation };
    const attempt = { ...sender, mode, number, waiter, slot, sinceMs, expiresAtMs, target: target.index };
    const sink: ReplySink = {
      failsFast: true,
      isAttempt: true,
      countsAsCall: (mode === 'first' || (mode === 'probe' && !target.isTried)) && target === blocked.asked.targets[0],
      onReply: (_position, buffer, offset, length) =>
        blocked.onReply(open, buffer.subarray(offset, offset + length), clock.monotonicMs()),
    };
    const command = commands.lookup(requestOf(bytes))!;
    // Renewals would add to the request's trace without bound.
    const trace = mode === 'first' || mode === 'probe' ? fields.trace : undefined;
    router.prepare(command.id, fields.flags, fields.storeId, fields.database, session?.flow);
    router.setCommand(encodeAttempt(bytes, attempt));
    router.setCaller(trace, undefined, fields.author && router.authors.keep(fields.author));
    if (mode !== 'renew' && mode !== 'probe' && command.flags.includes('denyoom'))
      near.noteAny(fields.storeId, partitions);
    if (session !== undefined && command.flags.includes('write')) {
      if (session.reads !== undefined) router.reads.beforeWrite(session);
      for (const partition of partitions) session.noteWrite(partition);
    }
    router.sendMulti(sink, 0, partitions, clock.monotonicMs());
    return true;
  }

  transact(blocked: BlockedCommand, request: Request): void {
    const { session, command } = blocked.asked;
    const { flags, trace } = this.entries.get(blocked)!.fields;
    const sink: ReplySink = {
      onReply: (_position, buffer, offset, length) =>
        blocked.onTransactionReply(buffer.subarray(offset, offset + length), this.parts.ports.clock.monotonicMs()),
    };
    this.parts.transact({ session, command, request, sink, position: 0, flags, trace });
  }

  /** If the client has left, its later commands do not run. */
  answer(blocked: BlockedCommand, reply: Uint8Array): void {
    const entry = this.entries.get(blocked)!;
    const { session } = blocked.asked;
    entry.isAnswered = true;
    session.wait = undefined;
    if (reply.length === 0) session.closeAfterReplies();
    else this.parts.connections.unblock(session);
    entry.sink.onReply(entry.position, reply, 0, reply.length);
    this.parts.turn.open();
  }

  release(blocked: BlockedCommand, loss?: string): void {
    const { slot, bytes } = this.entries.get(blocked)!;
    const { command } = blocked.asked;
    this.unregister(blocked);
    this.entries.delete(blocked);
    this.due.delete(blocked);
    this.freeSlots.push(slot);
    this.bytes -= bytes;
    if (loss === undefined) return;
    const message = `elements that ${command.name.toUpperCase()} took for no client may be lost: ${loss}`;
    this.parts.ports.logger.log('WARN', 'GATEWAY', message);
  }

  /** The waiter gets a new number, because one node may serve both homes of a key. It keeps its age, and its resolved arguments. */
  replan(blocked: BlockedCommand): BlockedRequest | undefined {
    const entry = this.entries.get(blocked)!;
    const { routing, options } = this.parts.router;
    const { storeId } = entry.fields;
    if (entry.switches === routing?.switchesOf(storeId)) return undefined;
    entry.switches = routing?.switchesOf(storeId);
    this.unregister(blocked);
    this.byWaiter.set((entry.waiter = this.nextNumber()), blocked);
    const { asked } = blocked;
    for (const target of asked.targets)
      Object.assign(target, { partitions: this.partitionsOf(blocked, target), dueAtMs: 0 });
    const [first] = asked.targets;
    if (first.partitions.length === 1 || options.mode === 'standalone') return asked;
    const request = requestOfWords(wordsOf(requestOf(first.bytes)));
    const plan = asked.command.blocking!.plan(request) as BlockingPlan;
    return { ...asked, ...(this.divide(storeId, asked.command, request, plan) as Division) };
  }

  partitionsOf(blocked: BlockedCommand, { bytes }: Target): readonly number[] {
    const command = this.parts.commands.lookup(requestOf(bytes)) as StorageCommand;
    return this.findPartitions(this.entries.get(blocked)!.fields.storeId, command, bytes) as number[];
  }

  private unregister(blocked: BlockedCommand): void {
    const { waiter } = this.entries.get(blocked)!;
    const { targets } = blocked.asked;
    this.byWaiter.delete(waiter);
    const { routing } = this.parts.router;
    for (const { index, partitions, isChecked, probe } of targets) {
      const nodeId =
        isChecked || probe !== 'none' ? routing?.nodes[routing.servingOf[partitions[0]]]?.nodeId : undefined;
      if (nodeId !== undefined) this.cancel(nodeId, { waiter, target: index });
    }
  }

  /** Returns the whole request as the only target if one attempt can cover all its keys. The request must be a copy. */
  private divide(storeId: number, command: StorageCommand, request: Request, plan: BlockingPlan): Division | string {
    const { routing, options } = this.parts.router;
    const whole = this.targetsOf(storeId, command, [wordsOf(request)]);
    if (typeof whole === 'string') return whole;
    const { requests, spanning } = plan;
    const isUnderstood = requests.length === 1 || isUsed('popsOfSeveralKeys', routing!.table.featureLevel);
    if (options.mode === 'standalone' || (whole[0].partitions.length === 1 && isUnderstood)) return { targets: whole };
    return {
      targets: this.targetsOf(storeId, command, spanning?.watches ?? requests) as Target[],
      spanning: spanning && new SpanningCommand(request, spanning.runsWhenEmpty),
    };
  }

  private targetsOf(storeId: number, command: StorageCommand, requests: BlockingPlan['requests']): Target[] | string {
    const targets: Target[] = [];
    for (const words of requests) {
      const bytes = encodeCommand(words);
      const partitions = this.findPartitions(storeId, command, bytes);
      if (typeof partitions === 'string') return partitions;
      targets.push(new Target(targets.length, bytes, partitions));
    }
    return targets;
  }

  /** Returns the distinct partitions of a request's keys, or an error text if a key is too long. */
  private findPartitions(storeId: number, command: StorageCommand, bytes: Uint8Array): number[] | string {
    const { routing } = this.parts.router;
    assert(routing !== undefined, 'a command blocks only with a cluster table');
    const { hasLongKey, partitions, count } = KEYS.find(routing, storeId, command, requestOf(bytes));
    return hasLongKey ? KEY_TOO_LONG : [...new Set(partitions.subarray(0, count))];
  }

  private cancel(nodeId: string, address: WaiterAddress): void {
    const waiters = this.cancellations.get(nodeId);
    if (waiters === undefined) this.cancellations.set(nodeId, [address]);
    else waiters.push(address);
    this.parts.turn.open();
  }

  private sendCancellations(nodeId: string, incarnation: number, waiters: readonly WaiterAddress[]): void {
    const { ports, subjects, router } = this.parts;
    const list = { senderId: router.options.nodeId, incarnation, waiters };
    for (const frame of encodeWaiters(FRAME_TYPES.CANCELLATIONS, list)) {
      ports.data.publish(subjects.cancellations(nodeId), frame);
    }
  }
}
