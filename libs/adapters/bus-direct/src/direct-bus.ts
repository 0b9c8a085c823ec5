/**
 * Wraps a bus and sends point-to-point messages over one direct connection per peer. Requests, all other subjects and
 * messages to a peer without a connection use the wrapped bus.
 *
 * The status is that of the wrapped bus, and all connections close when it disconnects. After a connection fails,
 * listeners receive `connected`, as after a reconnect: messages may have been lost or reordered.
 *
 * A payload that arrived on a connection is valid only during the handler call.
 */
import {
  type Bus,
  type BusMessage,
  type BusStatus,
  type BusSubscription,
  type BusTraffic,
  ForwardingBus,
  type PublishOptions,
  type SubscribeOptions,
} from '#libs/foundation/ports';
import {
  DIRECT_BOUNDS,
  type DirectAddress,
  type DirectBounds,
  type DirectMember,
  type DirectOptions,
  type DirectStatistics,
  type OpenSocket,
} from './direct-options.js';
import { Gate } from './gate.js';
import { LocalSubscriptions } from './local-subscriptions.js';
import { Peer, type PeerParts } from './peer.js';
import { decodeSignal, type Signal } from './signals.js';

/** Maximum subjects whose peer is cached. */
const MAX_CACHED_SUBJECTS = 4096;
const MAX_EARLY_OFFERS = 1024;

export class DirectBus extends ForwardingBus {
  /** Where peers reach this node's listener. Offers are ignored until it is set. */
  address: DirectAddress | undefined;
  readonly statistics: DirectStatistics = {
    traffic: { messagesIn: 0, messagesOut: 0, bytesIn: 0, bytesOut: 0, dropped: 0 },
    fallbacks: 0,
    failedAttempts: 0,
    rejectedConnections: 0,
  };
  private readonly bounds: DirectBounds;
  /** By node id. */
  private readonly peers = new Map<string, Peer>();
  private readonly peersBySubject = new Map<string, Peer>();
  private readonly peersBySignalSubject = new Map<string, Peer>();
  /** Offers from processes that this node's table does not list as running yet, by subject. */
  private readonly earlyOffers = new Map<string, { readonly offer: Signal; waitedMs: number }>();
  private readonly subscriptions = new LocalSubscriptions((subject, error) => this.report(subject, error));
  private readonly listeners = new Set<(status: BusStatus, isDirect: boolean) => void>();
  private readonly gate: Gate;
  private readonly parts: PeerParts;
  private readonly signals: BusSubscription;
  private readonly timer: NodeJS.Timeout;
  private isLossPending = false;
  private closing: Promise<void> | undefined;

  constructor(
    bus: Bus,
    private readonly options: DirectOptions,
  ) {
    super(bus);
    const { statistics, subscriptions } = this;
    const bounds = { ...DIRECT_BOUNDS, ...options.bounds };
    const deliver = (message: BusMessage): boolean => subscriptions.deliver(message);
    this.bounds = bounds;
    this.parts = {
      bus,
      options,
      bounds,
      statistics,
      deliver,
      address: () => this.address,
      onLoss: () => this.onLoss(),
    };
    this.gate = new Gate(this.peers, bounds, statistics);
    this.signals = bus.subscribe(options.routes.ownSignals, (message) => this.onSignal(message));
    this.timer = setInterval(() => this.tick(), bounds.tickMs).unref();
    bus.onStatus((status) => this.onBusStatus(status));
  }

  /** A message must fit both carriers. */
  override get maxPayloadBytes(): number {
    return Math.min(this.bus.maxPayloadBytes, this.bounds.maxPayloadBytes);
  }

  override get isDrained(): boolean {
    for (const { sending } of this.peers.values()) if (sending?.writer.isFlushed === false) return false;
    return this.bus.isDrained;
  }

  /** The sum of both carriers. */
  override get traffic(): BusTraffic {
    const sum = { ...this.bus.traffic };
    for (const name of Object.keys(sum) as (keyof BusTraffic)[]) sum[name] += this.statistics.traffic[name];
    return sum;
  }

  /** The number of running peers, and how many of them have an open connection. */
  get peerCounts(): { readonly all: number; readonly connected: number } {
    const running = [...this.peers.values()].filter((peer) => peer.isUp);
    return { all: running.length, connected: running.filter((peer) => peer.isOpen).length };
  }

  /**
   * Takes the members of the latest cluster table. Connections exist only between the processes that the table lists, so
   * a second process with the same node id gets none. `incarnation` is that of this process.
   */
  follow(members: readonly (DirectMember & { readonly isUp: boolean })[], incarnation: number): void {
    if (this.closing !== undefined) return;
    const { nodeId, routes } = this.options;
    const self = members.find((each) => each.nodeId === nodeId && each.incarnation === incarnation);
    const listed = new Map(members.map((member) => [member.nodeId, member]));
    for (const peer of this.peers.values()) {
      const member = listed.get(peer.member.nodeId);
      const isReplaced = member !== undefined && member.incarnation !== peer.member.incarnation;
      if (self === undefined || member === undefined) peer.setUp(false);
      if (isReplaced) peer.fail('another process has its node id');
      if (isReplaced || (member === undefined && peer.isIdle)) this.remove(peer);
    }
    if (self === undefined) return;
    for (const member of members) {
      if (!routes.dials(self, member) && !routes.dials(member, self)) continue;
      (this.peers.get(member.nodeId) ?? this.add(self, member)).setUp(member.isUp);
    }
    // The map is copied, because an offer whose sender is still unknown is added again.
    for (const [subject, { offer }] of Array.from(this.earlyOffers)) this.route(subject, offer);
  }

  /** Returns whether the listener should keep a new connection, given its number of unfinished TLS handshakes. */
  admit(pendingHandshakes: number): boolean {
    return this.gate.admit(pendingHandshakes);
  }

  /** Takes an admitted connection after its TLS handshake, if there is one. The socket must allow half-open use. */
  accept(open: OpenSocket): void {
    this.gate.accept(open);
  }

  publish(subject: string, payload: Uint8Array, options?: PublishOptions): boolean {
    const connection = (this.peersBySubject.get(subject) ?? this.findPeer(subject))?.sending;
    const isCarried = connection !== undefined && this.fits(payload);
    const isSent = isCarried ? connection.send(subject, payload, options) : undefined;
    return isSent ?? this.bus.publish(subject, payload, options);
  }

  subscribe(subject: string, handler: (message: BusMessage) => void, options?: SubscribeOptions): BusSubscription {
    const wrapped = this.bus.subscribe(subject, handler, options);
    const remove = this.subscriptions.add(subject, handler, options?.queue);
    const unsubscribe = (): void => {
      remove();
      wrapped.unsubscribe();
    };
    return { subject, unsubscribe };
  }

  override onStatus(listener: (status: BusStatus, isDirect?: boolean) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Ends all connections, and leaves the wrapped bus open. Never rejects. */
  close(): Promise<void> {
    this.closing ??= this.endConnections();
    return this.closing;
  }

  private async endConnections(): Promise<void> {
    clearInterval(this.timer);
    this.signals.unsubscribe();
    this.gate.close();
    const timeout = setTimeout(() => this.failAll('the node is stopping'), this.bounds.closeMs);
    await Promise.all([...this.peers.values()].map((peer) => peer.end()));
    clearTimeout(timeout);
  }

  /** An oversized message goes to the wrapped bus, which refuses and reports it. */
  private fits({ length }: Uint8Array): boolean {
    const { bus, bounds } = this;
    return length <= bounds.maxPayloadBytes && (length <= bus.maxPayloadBytes || length <= (bus.maxSplitBytes ?? 0));
  }

  private findPeer(subject: string): Peer | undefined {
    const nodeId = this.options.routes.receiverOf(subject);
    const peer = nodeId === undefined ? undefined : this.peers.get(nodeId);
    if (peer === undefined) return undefined;
    if (this.peersBySubject.size >= MAX_CACHED_SUBJECTS) this.peersBySubject.clear();
    this.peersBySubject.set(subject, peer);
    return peer;
  }

  private add(self: DirectMember, member: DirectMember): Peer {
    const peer = new Peer(self, member, this.parts);
    this.peers.set(member.nodeId, peer);
    this.peersBySignalSubject.set(this.options.routes.signalSubject(member, self), peer);
    return peer;
  }

  private remove(peer: Peer): void {
    this.peers.delete(peer.member.nodeId);
    this.peersBySubject.clear();
    for (const [subject, each] of this.peersBySignalSubject)
      if (each === peer) this.peersBySignalSubject.delete(subject);
  }

  /** The subject names the sender's role and id, so a signal reaches a peer only if the table agrees with both. */
  private onSignal({ subject, payload, noResponders }: BusMessage): void {
    if (noResponders) return this.peersBySignalSubject.get(subject)?.onNoResponders();
    const signal = decodeSignal(payload);
    if (signal !== undefined) this.route(subject, signal);
  }

  private route(subject: string, signal: Signal): void {
    const peer = this.peersBySignalSubject.get(subject);
    if (signal.kind === 'offer') this.earlyOffers.delete(subject);
    if (signal.from === peer?.member.incarnation && (peer.isUp || signal.kind !== 'offer')) peer.onSignal(signal);
    else if (signal.kind === 'offer' && this.earlyOffers.size < MAX_EARLY_OFFERS) {
      this.earlyOffers.set(subject, { offer: signal, waitedMs: 0 });
    }
  }

  private tick(): void {
    this.gate.tick();
    for (const [subject, early] of this.earlyOffers) {
      early.waitedMs += this.bounds.tickMs;
      if (early.waitedMs > this.bounds.handshakeMs) this.earlyOffers.delete(subject);
    }
    for (const peer of this.peers.values()) peer.tick();
  }

  private failAll(reason: string): void {
    for (const peer of this.peers.values()) peer.fail(reason);
  }

  private onBusStatus(status: BusStatus): void {
    if (status === 'connected') for (const peer of this.peers.values()) peer.retryNow();
    else this.failAll(`the connection to NATS is ${status}`);
    if (status === 'closed') void this.close();
    this.notify(status);
  }

  /** Listeners are called in a microtask, because a host may be in the middle of applying a table. */
  private onLoss(): void {
    if (this.isLossPending) return;
    this.isLossPending = true;
    queueMicrotask(() => {
      this.isLossPending = false;
      if (this.bus.status === 'connected' && this.closing === undefined) this.notify('connected', true);
    });
  }

  private notify(status: BusStatus, isDirect = false): void {
    for (const listener of this.listeners) {
      try {
        listener(status, isDirect);
      } catch (error) {
        this.report('', error);
      }
    }
  }

  private report(subject: string, error: unknown): void {
    this.options.onEvent({ kind: 'handler-error', subject, error });
  }
}
