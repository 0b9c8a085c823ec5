/** The samples and frames of `hypercache top` for a confined user. They cover its store, through all gateways. */
import { healthOf } from './diagnosis.js';
import type { Gateway } from './gateway-session.js';
import { diagnoseOwnStore, type OwnStoreState, readOwnStore } from './own-store.js';
import { readKeyCounts } from './stores.js';
import { type Frame, readHotKeys, rounded, type Sample } from './top-sample.js';

export interface StoreSample extends Pick<Sample, 'atMs' | 'hotKeys'> {
  readonly state: OwnStoreState;
  readonly keys: number | null;
}

export async function takeStoreSample(gateway: Gateway, name: string): Promise<StoreSample> {
  const atMs = performance.now();
  const [state, hotKeys] = await Promise.all([readOwnStore(gateway, name), readHotKeys(gateway)]);
  const counts = state.isBusy ? null : await readKeyCounts(gateway);
  return { atMs, state, keys: counts && (counts.get(name) ?? 0), hotKeys };
}

export function storeFrameBetween(before: StoreSample, after: StoreSample): Frame {
  const seconds = (after.atMs - before.atMs) / 1_000;
  /** Null without statistics, and across a restart or a reset of the counters. */
  const rateOf = (...names: string[]): number | null => {
    const [from, to] = [sumOf(before, names), sumOf(after, names)];
    return from === null || to === null || to < from ? null : (to - from) / seconds;
  };
  const [hits, lookups] = [rateOf('hits'), rateOf('hits', 'misses')];
  const limitBytes = sumOf(after, ['limit_bytes']);
  return {
    time: new Date().toISOString(),
    store: after.state.name,
    health: healthOf(diagnoseOwnStore(after.state)),
    ops_per_second: rounded(rateOf('hits', 'misses', 'sets', 'deletes'), 1),
    p50_us: null,
    p99_us: null,
    hit_ratio: hits === null || !lookups ? null : rounded(hits / lookups, 4),
    evictions_per_second: rounded(rateOf('evicted'), 1),
    keys: after.keys,
    used_bytes: sumOf(after, ['used_bytes']),
    limit_bytes: limitBytes,
    stores_limit_bytes: limitBytes,
    nodes: [],
    commands: [],
    hot_keys: after.hotKeys,
  };
}

function sumOf({ state }: StoreSample, names: readonly string[]): number | null {
  const sum = names.reduce((total, name) => total + Number(state.stores.at(0)?.[name]), 0);
  return Number.isNaN(sum) ? null : sum;
}
