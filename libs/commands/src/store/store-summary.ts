/** Aggregates the reports of all storage nodes into one summary per store. */
import { utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import { LATENCY_UNIT_US, STORE_VALUE_NAMES, STORE_VALUES, type StoreValueName } from './store-report.js';

export class StoreSummary {
  /** The number of storage nodes that reported. */
  nodes = 0;
  readonly values: Record<StoreValueName, number>;
  readonly latencyCounts: number[] = [];

  constructor() {
    this.values = Object.fromEntries(STORE_VALUE_NAMES.map((name) => [name, 0])) as Record<StoreValueName, number>;
  }

  get evicted(): number {
    const { evicted_pressure, evicted_limit, evicted_node } = this.values;
    return evicted_pressure + evicted_limit + evicted_node;
  }

  /** The fraction of lookups that found a key, or 0 if there were no lookups. */
  get hitRatio(): number {
    return ratio(this.values.hits, this.values.hits + this.values.misses);
  }

  /** The fraction of allocated memory that is free in fragments too small to use. */
  get fragmentation(): number {
    return ratio(this.values.fragmented_bytes, this.values.segment_bytes);
  }

  /** The filter's build progress, from 0 to 1. 0 without a filter. */
  get filterProgress(): number {
    return ratio(this.values.filter_built_permille / 1000, this.values.filter_shards);
  }

  /** The filter's estimated false positive rate at its current load. */
  get filterEstimatedRate(): number {
    return ratio(this.values.filter_rate_ppm / 1e6, this.values.filter_ready_shards);
  }

  /** Returns a latency quantile in microseconds, rounded up to a bucket boundary, or 0 if it is unknown. */
  latencyUs(quantile: number): number {
    const total = this.latencyCounts.reduce((sum, count) => sum + count, 0);
    if (total === 0) return 0;
    let rank = Math.max(1, Math.ceil(quantile * total));
    let bucket = 0;
    while (bucket < this.latencyCounts.length - 1 && rank > this.latencyCounts[bucket]) {
      rank -= this.latencyCounts[bucket++];
    }
    return LATENCY_UNIT_US * 2 ** bucket;
  }

  add(values: ReadonlyMap<string, number>, latencyCounts: readonly number[]): void {
    this.nodes++;
    for (const name of STORE_VALUE_NAMES) {
      const value = values.get(name) ?? 0;
      this.values[name] = STORE_VALUES[name] === 'max' ? Math.max(this.values[name], value) : this.values[name] + value;
    }
    latencyCounts.forEach((count, i) => (this.latencyCounts[i] = (this.latencyCounts[i] ?? 0) + count));
  }
}

export function ratio(part: number, whole: number): number {
  return whole === 0 ? 0 : part / whole;
}

/** Returns the summaries by store name. A node that replied more than once is counted once. */
export function summariesOf(reply: RespValue): ReadonlyMap<string, StoreSummary> {
  const summaries = new Map<string, StoreSummary>();
  const seen = new Set<string>();
  for (const node of listOf(reply)) {
    const [nodeId, stores] = listOf(node);
    const id = textOf(nodeId);
    if (seen.has(id)) continue;
    seen.add(id);
    for (const store of listOf(stores)) {
      const [name, values, latencyCounts] = listOf(store);
      const summary = summaries.get(textOf(name)) ?? new StoreSummary();
      summary.add(pairsOf(values), listOf(latencyCounts).map(Number));
      summaries.set(textOf(name), summary);
    }
  }
  return summaries;
}

function listOf(value: RespValue | undefined): readonly RespValue[] {
  return Array.isArray(value) ? (value as readonly RespValue[]) : [];
}

function textOf(value: RespValue | undefined): string {
  if (value instanceof Uint8Array) return utf8Text(value);
  return typeof value === 'string' ? value : '';
}

function pairsOf(value: RespValue | undefined): ReadonlyMap<string, number> {
  const flat = listOf(value);
  const pairs = new Map<string, number>();
  for (let i = 0; i + 1 < flat.length; i += 2) pairs.set(textOf(flat[i]), Number(flat[i + 1]));
  return pairs;
}
