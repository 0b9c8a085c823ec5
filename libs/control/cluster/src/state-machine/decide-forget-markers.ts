/** Adds the marker of a HISTORY-FORGET to its store, as a StoreAltered event. */
import { CLUSTER_LIMITS, libraryCapacityBytes } from '../limits.js';
import type { ForgetHistory } from '../messages/cluster-change.js';
import { librariesBytes } from '../scripts/library.js';
import { DROPPED_STORE_PATTERN, ERASURE_DELAY_MS, lastMarkerMs } from '../stores/erased-keys.js';
import { foldedBefore, markersBytes, withMarker } from '../stores/forget-markers.js';
import { retentionAt } from '../stores/history-retention.js';
import { DEFAULT_STORE_ID, type ForgetMarker } from '../stores/store-definition.js';
import { indexesBytes } from '../stores/store-indexes.js';
import type { ClusterTable, TableStore } from '../table/cluster-table.js';
import { isUsed } from '../versions.js';
import type { Refusal } from './cluster-command.js';
import type { ClusterEvent } from './cluster-event.js';
import { refusedAs as refused } from './decide-parts.js';

export function decideForgetMarker(
  table: ClusterTable,
  requestId: string,
  change: ForgetHistory,
  wallMs: number,
): ClusterEvent | Refusal {
  const store = table.stores.find(({ id }) => id === change.storeId);
  if (store === undefined) return refused('invalid', 'the store has been dropped');
  const { maxForgetMarkers } = CLUSTER_LIMITS;
  const capacityBytes = capacityBytesFor(table, change);
  const fits = (forgetMarkers: readonly ForgetMarker[]): boolean =>
    forgetMarkers.length <= maxForgetMarkers && markersBytes([{ ...store, forgetMarkers }]) <= capacityBytes;
  const all = withMarker(store.forgetMarkers ?? [], change.marker);
  // A folded marker hides the values of all keys, so it must precede the log that the nodes still have.
  const keptMs = Math.max(retentionAt(store, wallMs), 2 * ERASURE_DELAY_MS);
  const forgetMarkers = fits(all) ? all : foldedBefore(all, change.marker.atMs - keptMs);
  if (fits(forgetMarkers)) return { type: 'StoreAltered', store: { ...store, forgetMarkers }, requestId };
  return refused(
    'full',
    `nothing was erased: within its retention or 30 minutes, this store can forget at most ${maxForgetMarkers} patterns with ${capacityBytes} bytes in all; ` +
      'wait, shorten the retention, or use MATCH *',
  );
}

/**
 * A store's markers end with it, although a node may not have erased their values yet. The store `default` therefore gets a marker
 * that matches no key, for which every node replaces its files.
 */
export function inheritedErasure(
  table: ClusterTable,
  requestId: string,
  dropped: TableStore,
  wallMs: number,
): readonly ClusterEvent[] {
  if (dropped.forgetMarkers === undefined || !isUsed('erasureWithoutHistory', table.featureLevel)) return [];
  const marker = { database: 0, pattern: DROPPED_STORE_PATTERN, atMs: lastMarkerMs(dropped) };
  const change = { type: 'ForgetHistory', storeId: DEFAULT_STORE_ID, marker, maxBytes: Infinity } as const;
  const stores = table.stores.filter((store) => store !== dropped);
  const outcome = decideForgetMarker({ ...table, stores }, requestId, change, wallMs);
  return 'ok' in outcome ? [] : [outcome];
}

/** Markers share a part of the table with function libraries and search indexes. */
function capacityBytesFor(
  { stores, partitions, libraries = [] }: ClusterTable,
  { storeId, maxBytes }: ForgetHistory,
): number {
  const usedBytes =
    librariesBytes(libraries) + indexesBytes(stores) + markersBytes(stores.filter(({ id }) => id !== storeId));
  const freeBytes = Math.min(maxBytes, libraryCapacityBytes(partitions.length)) - usedBytes;
  return Math.max(0, Math.min(CLUSTER_LIMITS.maxForgetMarkersBytes, freeBytes));
}
