/** Measures the figures of a storage node that only INFO shows. The work per store is bounded. */
import type { InfoFigures } from '#libs/control/cluster';
import type { StoreEngine } from '#libs/data/engine';
import type { ProcessUsage } from '#libs/foundation/ports';
import type { NodeStores } from '../node/node-stores.js';
import type { LogActivity } from '../persistence/durability.js';
import type { StoreShards } from '../stores/store-shards.js';

const NO_HEAP = { usedBytes: 0, totalBytes: 0, residentBytes: 0 };

interface StoreFigures extends ReturnType<StoreEngine['stats']>, ReturnType<StoreEngine['upkeep']> {
  readonly id: number;
  /** A sample of the remaining times to live, by database. Those of expired entries are not positive. */
  readonly ttlsMs: readonly number[][];
}

export function infoFigures(
  stores: NodeStores,
  activity: LogActivity,
  usage: ProcessUsage | undefined,
  { nowMs, describedStoreId }: { readonly nowMs: number; readonly describedStoreId: number },
): InfoFigures {
  const all = Array.from(stores.byId.values(), (store) => measure(store, nowMs));
  const sum = (pick: (store: StoreFigures) => number): number => all.reduce((total, each) => total + pick(each), 0);
  const described = all.find(({ id }) => id === describedStoreId);
  const heap = usage?.heap?.() ?? NO_HEAP;
  const segmentBytes = sum((store) => store.segmentBytes);
  const samples = all.map(({ ttlsMs }) => ttlsMs.flat());
  const sample = samples.flat();
  return {
    ...activity,
    allocatedBytes: heap.usedBytes + sum((store) => store.usedBytes),
    activeBytes: heap.totalBytes + segmentBytes,
    // The end of a store's newest segment may never have been touched.
    residentBytes: Math.min(heap.residentBytes + segmentBytes, usage?.rssBytes() ?? 0),
    overheadBytes: sum(overheadOf),
    defaultOverheadBytes: described === undefined ? 0 : overheadOf(described),
    compactingStores: sum((store) => Number(store.isCompacting)),
    movedBlocks: sum((store) => store.movedBlocks),
    unmovedBlocks: sum((store) => store.unmovedBlocks),
    movedEntries: sum((store) => store.movedEntries),
    unmovedEntries: sum((store) => store.unmovedEntries),
    releasedTrees: sum((store) => store.releasedTrees),
    sampledExpiries: sample.length,
    staleExpiries: sample.filter((ms) => ms <= 0).length,
    cappedExpirySlices: stores.statistics.cappedExpirySlices,
    leaseWaits: stores.statistics.leaseWaits,
    leaseWaitUs: Math.round(stores.statistics.leaseWaitMs * 1000),
    databaseTtlMs: described?.ttlsMs.map(meanTtlMs) ?? [],
    storeTtlMs: samples.map(meanTtlMs),
  };
}

function measure(store: StoreShards, nowMs: number): StoreFigures {
  const { definition, engine } = store;
  return { id: definition.id, ttlsMs: sampleTtlsMs(store, nowMs), ...engine.stats(), ...engine.upkeep() };
}

export function sampleTtlsMs(store: StoreShards, nowMs: number): number[][] {
  const ttlsMs = Array.from({ length: 1 + (store.databases().at(-1) ?? -1) }, (): number[] => []);
  for (const each of [store.engine, store.tier?.keys])
    each?.collector.sample((database, expiresAtMs) => ttlsMs[database]?.push(expiresAtMs - nowMs));
  return ttlsMs;
}

function overheadOf({ indexBytes, reclaimableBytes }: StoreFigures): number {
  return indexBytes + reclaimableBytes;
}

export function meanTtlMs(ttlsMs: readonly number[]): number {
  const live = ttlsMs.filter((ms) => ms > 0);
  return Math.round(live.reduce((mean, ms) => mean + ms / live.length, 0));
}
