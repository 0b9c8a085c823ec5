/** Begins, completes or aborts a change of a store's prefixes. A cluster has one at a time. */
import { CLUSTER_LIMITS, libraryCapacityBytes } from '../limits.js';
import type { Relocate } from '../messages/cluster-change.js';
import { markersBytes } from '../stores/forget-markers.js';
import { gatheringOf } from '../stores/gathered-prefixes.js';
import { FIRST_PLACEMENT, ownershipDigest, relocationObstacle, switchedStore } from '../stores/relocations.js';
import { freePrefixesInAll } from '../stores/store-placement.js';
import type { ClusterTable, TableStore } from '../table/cluster-table.js';
import { librariesBytes } from '../scripts/library.js';
import { indexesBytes } from '../stores/store-indexes.js';
import type { ClusterEvent } from './cluster-event.js';
import { refusedAs as refused } from './decide-parts.js';
import type { Refusal } from './cluster-command.js';

export function decideRelocation(
  table: ClusterTable,
  requestId: string,
  change: Relocate,
): ClusterEvent | Refusal | undefined {
  const { storeId, action, relocation, atMs } = change;
  const store = table.stores.find(({ id }) => id === storeId);
  if (store === undefined) return action === 'abort' ? undefined : refused('unknown', 'the store was dropped');
  const { pending, ...settled } = store.placement ?? FIRST_PLACEMENT;
  const altered = (to: TableStore): ClusterEvent => ({ type: 'StoreAltered', store: to, requestId });
  const isPending = pending?.id === relocation.id;
  if (action === 'abort') return isPending ? altered({ ...store, placement: settled }) : undefined;
  if (action === 'switch' && !isPending) return refused('conflict', 'another gateway has aborted the change');
  if (action !== 'switch' && table.stores.some(({ placement }) => placement?.pending !== undefined))
    return refused('conflict', 'another change of prefixes is in progress');
  const { gathering } = relocation;
  if (action !== 'switch' && (gathering?.revision ?? 1) !== gatheringOf(store).revision + 1)
    return refused('conflict', 'they were changed by someone else meanwhile');
  if (action === 'mark') {
    const marked = { ...store, placement: { ...settled, ...(gathering && { gathering }) } };
    return refusedSize(table, marked) ?? altered(marked);
  }
  const obstacle = relocationObstacle(table);
  if (obstacle !== undefined) return refused('conflict', obstacle);
  if ((pending ?? relocation).ownership !== ownershipDigest(table))
    return refused('conflict', 'a partition has changed its primary or its owners');
  const switched = switchedStore(store, pending ?? relocation, table.tableVersion + 1, atMs);
  const next = isPending ? switched : { ...store, placement: { ...settled, pending: relocation } };
  return refusedSize(table, switched) ?? refusedSize(table, next) ?? altered(next);
}

function refusedSize(
  { stores: before, libraries = [], partitions, featureLevel }: ClusterTable,
  store: TableStore,
): Refusal | undefined {
  const stores = before.map((each) => (each.id === store.id ? store : each));
  const { maxTogetherPrefixesInAll } = CLUSTER_LIMITS;
  if (freePrefixesInAll(stores, featureLevel) < 0)
    return refused('full', `at most ${maxTogetherPrefixesInAll} TOGETHER prefixes are allowed over all stores`);
  if (
    librariesBytes(libraries) + indexesBytes(stores) + markersBytes(stores) <=
    libraryCapacityBytes(partitions.length)
  )
    return undefined;
  return refused('full', 'the cluster table is full: delete a function library or a search index');
}
