/** Turns two readings of the cluster's counters into the rates and percentiles of the time between them. */
import type { CommandLatency, StoreStatistics } from '../api/replies.js';

/** The commands behind the overview's own polling. */
const POLLING_COMMANDS = ['latency|histogram', 'hc.storereport'];

type Summed = 'hits' | 'misses' | 'sets' | 'deletes' | 'hot_reads' | 'lease_waits' | 'lease_wait_us' | 'used_bytes';

export interface Traffic {
  readonly perSecond: number | null;
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
}

/** Returns nulls if a counter has decreased, which happens when a gateway restarts or does not reply. */
export function trafficBetween(
  before: readonly CommandLatency[],
  after: readonly CommandLatency[],
  seconds: number,
): Traffic {
  const counts = bucketCounts(after);
  for (const [limit, count] of bucketCounts(before)) counts.set(limit, (counts.get(limit) ?? 0) - count);
  const buckets = [...counts].toSorted(([a], [b]) => a - b);
  if (buckets.some(([, count]) => count < 0)) return { perSecond: null, p50Ms: null, p99Ms: null };
  const calls = buckets.reduce((total, [, count]) => total + count, 0);
  return { perSecond: calls / seconds, p50Ms: msAtRank(buckets, calls * 0.5), p99Ms: msAtRank(buckets, calls * 0.99) };
}

/** Returns the reads and writes of keys per second, or null if a counter has decreased. */
export function keyRateBetween(
  before: readonly StoreStatistics[],
  after: readonly StoreStatistics[],
  seconds: number,
): number | null {
  const growths = (['hits', 'misses', 'sets', 'deletes'] as const).map(
    (field) => sum(after, field) - sum(before, field),
  );
  return growths.some((growth) => growth < 0) ? null : growths.reduce((total, growth) => total + growth) / seconds;
}

/** Returns null if there were no reads, or if a counter has decreased. */
export function hitRatioBetween(before: readonly StoreStatistics[], after: readonly StoreStatistics[]): number | null {
  const hits = sum(after, 'hits') - sum(before, 'hits');
  const misses = sum(after, 'misses') - sum(before, 'misses');
  return hits < 0 || misses < 0 || hits + misses === 0 ? null : hits / (hits + misses);
}

/** The share of reads that gateways have answered, and the mean wait of the writes that have waited for gateways. */
export function hotReadsBetween(
  before: readonly StoreStatistics[],
  after: readonly StoreStatistics[],
): Record<'hotShare' | 'leaseWaitMs', number | null> {
  const growth = (field: Summed): number => sum(after, field) - sum(before, field);
  const quotient = (part: number, whole: number): number | null => (part < 0 || whole <= 0 ? null : part / whole);
  return {
    hotShare: quotient(growth('hot_reads'), growth('hits') + growth('misses')),
    leaseWaitMs: quotient(growth('lease_wait_us') / 1000, growth('lease_waits')),
  };
}

export function sum(stores: readonly StoreStatistics[], field: Summed): number {
  return stores.reduce((total, store) => total + store[field], 0);
}

/** Maps each bucket's limit to its own count, over all commands. */
function bucketCounts(commands: readonly CommandLatency[]): Map<number, number> {
  const counts = new Map<number, number>();
  for (const { command, buckets } of commands) {
    if (POLLING_COMMANDS.includes(command)) continue;
    buckets.forEach(({ le_us: limit, count }, index) =>
      counts.set(limit, (counts.get(limit) ?? 0) + count - (buckets[index - 1]?.count ?? 0)),
    );
  }
  return counts;
}

/** Interpolates within the bucket, which starts at half of its limit. */
function msAtRank(buckets: readonly (readonly [limitUs: number, count: number])[], rank: number): number | null {
  let below = 0;
  for (const [limitUs, count] of buckets) {
    if (count > 0 && below + count >= rank) return ((limitUs / 2) * (1 + (rank - below) / count)) / 1000;
    below += count;
  }
  return null;
}
