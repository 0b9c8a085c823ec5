/** The storage nodes' statistics from their latest heartbeats, so up to one heartbeat interval old. */
import type { MemberStats } from '#libs/control/cluster';
import type { GatewayBase } from '../context/gateway-base.js';

/** The statistics of a node expire after this time without a heartbeat. */
const STATS_VALID_MS = 10_000;
/** Expired statistics are removed once more than this many nodes are tracked. */
const KEPT_NODES = 64;

/** Statistics by node id. */
export type NodeStats = ReadonlyMap<string, MemberStats>;

/** Whether the storage nodes have persistence. `unknown` until each has sent a heartbeat. */
export type LoggingNodes = 'all' | 'some' | 'none' | 'unknown';

export class StorageReports {
  private readonly byId = new Map<string, { readonly stats: MemberStats; readonly atMs: number }>();

  constructor(private readonly base: GatewayBase) {}

  onHeartbeat(nodeId: string, stats: MemberStats): void {
    const atMs = this.base.clock.monotonicMs();
    this.byId.set(nodeId, { stats, atMs });
    if (this.byId.size <= KEPT_NODES) return;
    for (const [id, known] of this.byId) if (atMs - known.atMs >= STATS_VALID_MS) this.byId.delete(id);
  }

  /** Leaves out the nodes that are down, because their successors report the same keys. */
  current(): NodeStats {
    const nowMs = this.base.clock.monotonicMs();
    // A busy node sends no heartbeats, so its last statistics stay valid.
    const valid = [...this.byId].filter(
      ([id, { atMs }]) => (nowMs - atMs < STATS_VALID_MS || this.base.extensions.isBusy(id, nowMs)) && !this.isDown(id),
    );
    return new Map(valid.map(([id, { stats }]) => [id, stats]));
  }

  logging(): LoggingNodes {
    const members = this.base
      .routing()
      ?.nodes.filter(({ role, nodeId }) => role === 'storage-node' && !this.isDown(nodeId));
    const states = (members ?? []).map(({ nodeId }) => this.byId.get(nodeId)?.stats.details?.isLogging);
    if (states.length === 0 || states.includes(undefined)) return 'unknown';
    if (!states.includes(false)) return 'all';
    return states.includes(true) ? 'some' : 'none';
  }

  /** Zeroes the cached counters after the storage nodes have reset theirs. The next heartbeats replace them. */
  resetCounters(): void {
    const counters = { hits: 0, misses: 0, expired: 0, evicted: 0 };
    for (const [id, { stats, atMs }] of this.byId) {
      const stores = stats.stores.map((store) => ({ ...store, counters }));
      this.byId.set(id, { stats: { ...stats, ...counters, stores }, atMs });
    }
  }

  private isDown(nodeId: string): boolean {
    const routing = this.base.routing();
    const status = routing?.nodes[routing.nodeIndexOf(nodeId)]?.status;
    return status === 'down' || status === 'left';
  }
}
