/**
 * Announces this gateway's subscriber counts to the storage nodes and, in the cluster scope, to the other gateways. A
 * gateway whose clients have never subscribed sends nothing. See docs/internals/bus.md.
 */
import type { SubscriptionKind } from '#libs/commands';
import { isReachable, type RoutingTable, type TableNode } from '#libs/control/cluster';
import type { GatewayBase } from '../context/gateway-base.js';
import { type AnnouncementHeader, AnnouncementStream, type AnnouncementStreamParts } from './announcement-stream.js';
import { createListeners, type Listeners } from './listener-index.js';

/** The maximum time that a client waits for the other members to count its subscriptions. */
const MAX_WAIT_MS = 1_000;
const NO_LISTENERS = createListeners();

interface Waiter {
  readonly version: number;
  readonly deadlineMs: number;
  readonly action: () => void;
}

export class SubscriberAnnouncer {
  /** By the node id and incarnation of the receiver. */
  private readonly streams = new Map<string, AnnouncementStream>();
  /** The streams that carry changes. The others only withdraw the counts that were shared before. */
  private active: readonly AnnouncementStream[] = [];
  private readonly waiters: Waiter[] = [];
  private version = 0;
  private flushedVersion = 0;
  private lastStreamId = 0;
  /** The table and the scope for which the streams were opened. */
  private followed: RoutingTable | undefined;
  private isShared = false;
  private wasEverShared = false;

  constructor(
    private readonly parts: GatewayBase,
    private readonly listeners: Listeners,
  ) {}

  /** Call this after the number of subscribers of a name has changed. */
  onChange(kind: SubscriptionKind, name: string): void {
    this.version++;
    for (const stream of this.active) stream.onChange(kind, name);
    this.parts.turn.open();
  }

  /** Calls back once every responsive member has confirmed the changes so far, immediately if all have. */
  whenAnnounced(action: () => void): void {
    const { version } = this;
    this.followTable();
    if (this.waiters.length === 0 && this.isAnnounced(version)) return action();
    this.waiters.push({ version, deadlineMs: this.parts.clock.monotonicMs() + MAX_WAIT_MS, action });
  }

  /** Sends the changes of this turn. */
  flush(): void {
    if (this.flushedVersion !== this.version) this.sweep(this.parts.clock.monotonicMs());
  }

  /** Call this periodically. */
  sweep(nowMs: number): void {
    this.flushedVersion = this.version;
    this.followTable();
    for (const stream of this.streams.values()) stream.step(nowMs);
    this.releaseWaiters();
  }

  private isAnnounced(version: number): boolean {
    return !this.active.some((stream) => stream.isBehind(version));
  }

  private releaseWaiters(): void {
    const { waiters } = this;
    if (waiters.length === 0) return;
    const nowMs = this.parts.clock.monotonicMs();
    const first = waiters.findIndex(({ version, deadlineMs }) => deadlineMs > nowMs && !this.isAnnounced(version));
    for (const { action } of waiters.splice(0, first < 0 ? waiters.length : first)) action();
  }

  /** Keeps one stream for each reachable member. A change of the scope replaces all of them. */
  private followTable(): void {
    if (this.version === 0) return;
    const routing = this.parts.routing();
    const isShared = this.parts.hasClusterScope();
    if (routing === undefined || (routing === this.followed && isShared === this.isShared)) return;
    const isSameScope = isShared === this.isShared;
    this.followed = routing;
    this.isShared = isShared;
    this.wasEverShared ||= isShared;
    const receivers = new Map(this.receiversIn(routing).map((node) => [`${node.nodeId} ${node.incarnation}`, node]));
    for (const [key, stream] of this.streams) {
      if (isSameScope && receivers.has(key)) continue;
      stream.close();
      this.streams.delete(key);
    }
    const active: AnnouncementStream[] = [];
    for (const [key, node] of receivers) {
      const isActive = isShared || node.role === 'storage-node';
      const stream = this.streams.get(key) ?? this.open(node, isActive);
      this.streams.set(key, stream);
      if (isActive) active.push(stream);
    }
    this.active = active;
  }

  private receiversIn({ nodes }: RoutingTable): readonly TableNode[] {
    const isOtherGateway = ({ role, nodeId }: TableNode): boolean =>
      role === 'gateway' && nodeId !== this.parts.options.nodeId;
    return nodes.filter(
      (node) =>
        isReachable(node.status) && (node.role === 'storage-node' || (this.wasEverShared && isOtherGateway(node))),
    );
  }

  private open({ nodeId }: TableNode, isActive: boolean): AnnouncementStream {
    const source: Pick<AnnouncementStreamParts, 'listeners' | 'version'> = isActive
      ? { listeners: this.listeners, version: () => this.version }
      : { listeners: NO_LISTENERS, version: () => 1 };
    return new AnnouncementStream({
      ...this.parts,
      ...source,
      subject: this.parts.subjects.subscriberCounts(nodeId),
      header: () => this.header(),
      nextStreamId: () => (this.lastStreamId = (this.lastStreamId + 1) >>> 0),
      onProgress: () => this.releaseWaiters(),
    });
  }

  private header(): AnnouncementHeader {
    const { clusterId, tableVersion } = (this.followed as RoutingTable).table;
    const { options, member } = this.parts;
    return {
      clusterId,
      gatewayId: options.nodeId,
      incarnation: member.incarnation,
      tableVersion,
      isShared: this.isShared,
    };
  }
}
