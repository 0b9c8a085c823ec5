import type { StoreStats } from '#libs/control/cluster';
import { CONFLICT_OUTCOMES } from '#libs/durability/conflicts';
import { LatencyHistogram } from '#libs/foundation/kernel';

/**
 * Why an entry was evicted. `pressure`: the store was filling up. `limit`: the store's own limit was lowered. `node`:
 * the node had less memory for the store, because other stores claimed their share or the node's limit was lowered.
 */
export const EVICTION_CAUSES = ['pressure', 'limit', 'node'] as const;
export type EvictionCause = (typeof EVICTION_CAUSES)[number];

/** How a conflict on a key was resolved. `no-room`: the other node's change won, but did not fit in memory. */
export const SETTLED_OUTCOMES = [...CONFLICT_OUTCOMES, 'no-room'] as const;
export type SettledOutcome = (typeof SETTLED_OUTCOMES)[number];

/** The counters of one store on this node, since the store was added or the counters were reset. */
export class StoreStatistics {
  hits = 0;
  misses = 0;
  /** The hits and misses that gateways have answered themselves. */
  hotReads = 0;
  /** Operations that have waited for gateways to give up their leases, and the time that they have waited. */
  leaseWaits = 0;
  leaseWaitMs = 0;
  /** Entries written, including overwrites. */
  sets = 0;
  deletes = 0;
  expired = 0;
  readonly evicted: Record<EvictionCause, number> = { pressure: 0, limit: 0, node: 0 };
  /** Keys with diverged changes, by how they were resolved. */
  readonly conflicts = noConflicts();
  /** Writes refused for lack of memory. */
  refusals = 0;
  /** Time per operation, averaged over each frame. */
  readonly latency = new LatencyHistogram('coarse');

  /** Returns the counters that heartbeats carry, unless all are 0. */
  reported(): Pick<StoreStats, 'counters'> {
    const { hits, misses, expired } = this;
    const evicted = EVICTION_CAUSES.reduce((sum, cause) => sum + this.evicted[cause], 0);
    return hits + misses + expired + evicted === 0 ? {} : { counters: { hits, misses, expired, evicted } };
  }

  reset(): void {
    this.hits = 0;
    this.misses = 0;
    this.hotReads = 0;
    this.leaseWaits = 0;
    this.leaseWaitMs = 0;
    this.sets = 0;
    this.deletes = 0;
    this.expired = 0;
    this.refusals = 0;
    Object.assign(this.conflicts, noConflicts());
    for (const cause of EVICTION_CAUSES) this.evicted[cause] = 0;
    this.latency.counts.fill(0);
  }
}

export function noConflicts(): Record<SettledOutcome, number> {
  return { adopted: 0, theirs: 0, ours: 0, merged: 0, dropped: 0, 'no-room': 0 };
}
