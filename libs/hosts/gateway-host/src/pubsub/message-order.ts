/**
 * Keeps messages in order when their sender changes. Storage nodes relay the messages of transactions, and the gateway
 * sends all others, so the next sender may begin only once the gateways have the earlier messages.
 * See docs/internals/transactions.md.
 */
import { isReachable } from '#libs/control/cluster';
import { NO_BYTES } from '#libs/foundation/kernel';
import { DELIVERY_TIMEOUT_MS, type DeliveryWatch, MessageDeliveries } from '#libs/hosts/cluster-member';
import { type AwaitedMessages, encodeAwaitedMessages, type MessageReceipt } from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import type { GatewaySession } from '../sessions/gateway-session.js';

/** So many receipts fit the smallest bus message. */
const MAX_RECEIPTS_PER_REQUEST = 8_192;

export interface MessageOrderParts extends GatewayBase {
  readonly watch: DeliveryWatch;
  /** Calls back once the messages that this gateway has published so far have left it. */
  whenSent(done: () => void): void;
}

interface Waiter extends AwaitedMessages {
  readonly done: () => void;
}

/** The receipts that a client waits for, and what follows the last of them. */
interface Relayed {
  count: number;
  readonly next: (() => void)[];
}

export class MessageOrder {
  private readonly deliveries: MessageDeliveries;
  /** The waits in progress. Each belongs to a transaction or a connection, which bounds them. */
  count = 0;
  /** The receipts of this turn, by node id. */
  private readonly unsent = new Map<string, Waiter[]>();
  /** The clients that have published through this gateway since their last {@link whenDelivered}. */
  private readonly publishers = new WeakSet<GatewaySession>();
  private readonly relayed = new Map<GatewaySession, Relayed>();
  /** Each releases the output of a client that has published before the other gateways knew this one as a sender. */
  private readonly heldOutputs: (() => void)[] = [];

  constructor(private readonly parts: MessageOrderParts) {
    this.deliveries = new MessageDeliveries(parts.data, parts.subjects);
    parts.watch.onIntroduced = () => {
      for (const release of this.heldOutputs.splice(0)) release();
    };
  }

  /** Whether storage nodes relay the messages of transactions. */
  get isRelaying(): boolean {
    return this.parts.options.mode !== 'standalone';
  }

  /** The size limit of a command whose message can be relayed. */
  get maxRelayedBytes(): number {
    return this.deliveries.maxBytes;
  }

  /** Call this when the gateway itself publishes for a client. Its replies wait until a crash of the gateway would be noticed. */
  notePublisher(session: GatewaySession): void {
    if (!this.isRelaying) return;
    this.publishers.add(session);
    const { data, watch } = this.parts;
    if (data.status !== 'connected' || watch.introduce() || session.pacing.isOutputHeld) return;
    this.heldOutputs.push(this.begin(session.holdOutput()));
  }

  hasPublished(session: GatewaySession): boolean {
    return this.publishers.has(session);
  }

  /** Calls back once the gateways have the client's messages so far, immediately if they already do. */
  whenDelivered(session: GatewaySession, done: () => void): void {
    const relayed = this.relayed.get(session);
    if (relayed !== undefined) return void relayed.next.push(() => this.whenDelivered(session, done));
    if (!this.publishers.delete(session)) return done();
    const { deliveries, parts } = this;
    const others = deliveries.gatewaysIn(parts.routing()).filter((nodeId) => nodeId !== parts.options.nodeId);
    const end = this.begin(done);
    parts.whenSent(() => deliveries.send(others, NO_BYTES, end));
  }

  /** Like {@link confirm}, for a client that may have further scripts in flight. */
  confirmFor(session: GatewaySession, receipt: MessageReceipt, done: () => void): void {
    const relayed = this.relayed.get(session) ?? { count: 0, next: [] };
    this.relayed.set(session, relayed);
    relayed.count++;
    this.confirm(receipt, () => {
      if (--relayed.count === 0) this.relayed.delete(session);
      done();
      if (relayed.count === 0) for (const next of relayed.next) next();
    });
  }

  /** Reports that a transaction has succeeded, and calls back once the gateways have its messages or they are lost. */
  confirm(receipt: MessageReceipt, done: () => void): void {
    this.add(receipt, true, done);
  }

  /** Calls back once the gateways have the messages of other transactions, immediately if there are no receipts. */
  follow(receipts: readonly MessageReceipt[], done: () => void): void {
    let left = receipts.length;
    if (left === 0) return done();
    for (const receipt of receipts) this.add(receipt, false, () => --left === 0 && done());
  }

  /** Sends the receipts of this turn. A failed request ends their waits too, because messages may be lost. */
  flush(): void {
    if (this.unsent.size === 0) return;
    const { data, subjects, options } = this.parts;
    const timeoutMs = options.requestTimeoutMs + 2 * DELIVERY_TIMEOUT_MS;
    for (const [nodeId, unsent] of this.unsent) {
      while (unsent.length > 0) {
        const waiters = unsent.splice(0, MAX_RECEIPTS_PER_REQUEST);
        data.request(subjects.messageReceipts(nodeId), encodeAwaitedMessages(waiters), timeoutMs, () => {
          for (const { done } of waiters) done();
        });
      }
    }
    this.unsent.clear();
  }

  /** A reply that was kept through a failover has the receipt of a node that is down. */
  private add({ nodeId, number }: MessageReceipt, isConfirmed: boolean, done: () => void): void {
    const routing = this.parts.routing();
    const node = routing?.nodes[routing.nodeIndexOf(nodeId)];
    if (node === undefined || !isReachable(node.status)) return done();
    const waiter = { number, isConfirmed, done: this.begin(done) };
    if (this.unsent.get(nodeId)?.push(waiter) === undefined) this.unsent.set(nodeId, [waiter]);
    this.parts.turn.open();
  }

  private begin(done: () => void): () => void {
    this.count++;
    return () => {
      this.count--;
      this.parts.turn.open();
      done();
    };
  }
}
