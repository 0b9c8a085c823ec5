/** Changes to the search indexes of a store. Each becomes a StoreAltered event. */
import { assertNever } from '#libs/foundation/kernel';
import { CLUSTER_LIMITS, libraryCapacityBytes } from '../limits.js';
import type { ChangeIndex } from '../messages/cluster-change.js';
import { librariesBytes } from '../scripts/library.js';
import { markersBytes } from '../stores/forget-markers.js';
import { retentionAt } from '../stores/history-retention.js';
import {
  findIndex,
  type FlushedIndex,
  INDEX_EXISTS,
  indexesBytes,
  type TableIndex,
  UNKNOWN_INDEX,
} from '../stores/store-indexes.js';
import type { ClusterTable, TableStore } from '../table/cluster-table.js';
import { hasNamedStores, STORE_SHARE } from '../table/store-shares.js';
import type { Refusal } from './cluster-command.js';
import type { ClusterEvent } from './cluster-event.js';
import { refusedAs as refused } from './decide-parts.js';

export function decideIndexChange(
  table: ClusterTable,
  requestId: string,
  change: ChangeIndex,
  wallMs = 0,
): ClusterEvent | Refusal {
  const current = table.stores.find(({ id }) => id === change.storeId);
  if (current === undefined) return refused('invalid', 'the store has been dropped');
  if (current.engine === 'tiered') return refused('invalid', 'a tiered store cannot have search indexes');
  const { indexes: before = [], flushedIndexes: _, ...bare } = current;
  const indexes = changed(before, change);
  if ('ok' in indexes) return indexes;
  const store: TableStore = indexes.length === 0 ? bare : { ...bare, indexes };
  const grows = indexesBytes([store]) > indexesBytes([{ indexes: before }]);
  const refusalOf = (next: TableStore): Refusal | undefined =>
    grows ? (refusedSize(table, next, change.maxBytes) ?? refusedShare(table, next, change)) : undefined;
  const flushedIndexes = flushedAfter(current, change, wallMs);
  // The names of flushed indexes are dropped if an index needs their space.
  const keepsNames = flushedIndexes.length > 0 && refusalOf({ ...store, flushedIndexes }) === undefined;
  return (
    refusalOf(store) ?? { type: 'StoreAltered', store: keepsNames ? { ...store, flushedIndexes } : store, requestId }
  );
}

/** Keeps only the indexes of flushes that can still be undone. */
function flushedAfter(store: TableStore, change: ChangeIndex, wallMs: number): readonly FlushedIndex[] {
  const { indexes = [], flushedIndexes = [] } = store;
  const dropped = change.action === 'drop-all' ? indexes.map(({ name }) => ({ name, atMs: Math.floor(wallMs) })) : [];
  const created = change.action === 'create' ? change.name : undefined;
  return [...flushedIndexes, ...dropped]
    .filter(({ name, atMs }) => name !== created && atMs > wallMs - retentionAt(store, wallMs))
    .slice(-CLUSTER_LIMITS.maxIndexes);
}

function changed(
  indexes: readonly TableIndex[],
  { action, name, words }: ChangeIndex,
): readonly TableIndex[] | Refusal {
  const found = findIndex({ indexes }, name);
  if (action === 'drop-all') return [];
  if (action === 'create')
    return found ? refused('exists', INDEX_EXISTS) : [...indexes, { name, aliases: [], definition: words }];
  if (found === undefined) return refused('unknown', UNKNOWN_INDEX);
  const [alias = ''] = words;
  const holder = findIndex({ indexes }, alias);
  const withAliasOn = (target?: TableIndex): TableIndex[] =>
    indexes.map((index) => ({
      ...index,
      aliases: [...index.aliases.filter((each) => each !== alias), ...(index === target ? [alias] : [])],
    }));
  switch (action) {
    case 'drop':
      return indexes.filter((index) => index !== found);
    case 'extend':
      if (found.definition.some((word, i) => word !== words[i]))
        return refused('conflict', 'the index has been changed meanwhile');
      return indexes.map((index) => (index === found ? { ...index, definition: words } : index));
    case 'add-alias':
    case 'move-alias': {
      const isTaken = action === 'add-alias' ? holder !== undefined : holder?.name === alias;
      return isTaken ? refused('exists', 'Alias already exists') : withAliasOn(found);
    }
    case 'delete-alias':
      return found.aliases.includes(alias) ? withAliasOn() : refused('unknown', 'Alias does not exist');
    default:
      return assertNever(action);
  }
}

/** The share is fixed, so that a store's indexes can be created again whatever the other stores have. */
function refusedShare(table: ClusterTable, store: TableStore, change: ChangeIndex): Refusal | undefined {
  if (change.isConfined !== true || !hasNamedStores(table)) return undefined;
  const maxIndexes = STORE_SHARE * CLUSTER_LIMITS.maxIndexes;
  if (change.action === 'create' && (store.indexes?.length ?? 0) > maxIndexes)
    return refused('full', `a confined user's store can have at most ${maxIndexes} indexes`);
  const maxBytes = Math.floor(STORE_SHARE * Math.min(change.maxBytes, libraryCapacityBytes(table.partitions.length)));
  if (indexesBytes([store]) <= maxBytes) return undefined;
  return refused('full', `the index definitions of a confined user's store can have at most ${maxBytes} bytes`);
}

function refusedSize(table: ClusterTable, store: TableStore, maxBytes: number): Refusal | undefined {
  const { maxIndexes, maxIndexNameLength } = CLUSTER_LIMITS;
  const stores = table.stores.map((each) => (each.id === store.id ? store : each));
  const all = stores.flatMap(({ indexes = [] }) => indexes);
  if (
    all
      .flatMap(({ name, aliases }) => [name, ...aliases])
      .some(({ length }) => length === 0 || length > maxIndexNameLength)
  )
    return refused('invalid', `the name of an index or alias has 1 to ${maxIndexNameLength} bytes`);
  if (all.length > maxIndexes) return refused('full', `there can be at most ${maxIndexes} indexes`);
  const capacityBytes = Math.max(
    0,
    Math.min(maxBytes, libraryCapacityBytes(table.partitions.length)) - markersBytes(stores),
  );
  if (indexesBytes(stores) + librariesBytes(table.libraries ?? []) <= capacityBytes) return undefined;
  return refused('full', `index definitions and function libraries together can have at most ${capacityBytes} bytes`);
}
