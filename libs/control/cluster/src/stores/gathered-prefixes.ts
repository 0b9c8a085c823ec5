/**
 * A store's `together` has the operator's prefixes and those that the cluster has gathered by itself. These functions
 * return both lists after a change by either. See docs/internals/relocation.md.
 */
import { CLUSTER_LIMITS } from '../limits.js';
import type { GatheredPrefix, Gathering, TableStore } from '../table/cluster-table.js';
import { isSamePlacement } from './store-placement.js';

/** The other half of a store's prefixes is left to the operator. */
export const MAX_GATHERED_PREFIXES = CLUSTER_LIMITS.maxTogetherPrefixes / 2;
const NO_GATHERING: Gathering = { revision: 0, prefixes: [], declined: [] };

type Placed = Pick<TableStore, 'together' | 'placement'>;

export interface PrefixLists {
  readonly together: readonly string[];
  readonly gathering: Gathering;
}

export function gatheringOf({ placement }: Pick<TableStore, 'placement'>): Gathering {
  return placement?.gathering ?? NO_GATHERING;
}

export function ownPrefixes(store: Placed): readonly string[] {
  const gathered = namesOf(gatheringOf(store).prefixes);
  return store.together.filter((prefix) => !gathered.includes(prefix));
}

/** Returns the store for a user who may not read all its keys. The cluster has taken its prefixes from their names. */
export function withoutKeyNames(store: TableStore): TableStore {
  if (store.placement?.gathering === undefined) return store;
  const [{ switches, tableVersion, atMs, moved, pending }, together] = [store.placement, ownPrefixes(store)];
  const known = moved.filter(({ prefix }) => together.includes(prefix));
  return { ...store, together, placement: { switches, tableVersion, atMs, moved: known, ...(pending && { pending }) } };
}

/** Replaces the operator's list. A gathered prefix stays, unless the list covers it. */
export function withOwnPrefixes(store: Placed, own: readonly string[]): PrefixLists {
  const { prefixes, declined } = gatheringOf(store);
  const stillDeclined = declined.filter((prefix) => !own.includes(prefix));
  return listsOf(store, own, uncovered(prefixes, own), stillDeclined);
}

/** Removes prefixes of either kind and the gathered ones that they cover, and keeps them from being gathered. */
export function withoutPrefixes(store: Placed, names: readonly string[]): PrefixLists {
  const { prefixes, declined } = gatheringOf(store);
  const isKept = (prefix: string): boolean => !names.includes(prefix);
  const gathered = uncovered(prefixes, names);
  const allDeclined = [...declined.filter(isKept), ...new Set(names)].slice(-CLUSTER_LIMITS.maxTogetherPrefixes);
  return listsOf(store, ownPrefixes(store).filter(isKept), gathered, allDeclined);
}

export function withGathered(store: Placed, added: readonly GatheredPrefix[]): PrefixLists {
  const { prefixes, declined } = gatheringOf(store);
  return listsOf(store, ownPrefixes(store), [...uncovered(prefixes, namesOf(added)), ...added], declined);
}

export function hasLists(store: Placed, { together, gathering }: PrefixLists): boolean {
  const { prefixes, declined } = gatheringOf(store);
  return (
    isSamePlacement(store.together, together) &&
    isSamePlacement(namesOf(prefixes), namesOf(gathering.prefixes)) &&
    isSamePlacement(declined, gathering.declined)
  );
}

export function namesOf(prefixes: readonly GatheredPrefix[]): string[] {
  return prefixes.map(({ prefix }) => prefix);
}

export function gatheringReason({ transactions }: GatheredPrefix): string {
  return `${transactions} transactions and scripts crossed partitions to use the same keys`;
}

function uncovered(prefixes: readonly GatheredPrefix[], shorter: readonly string[]): GatheredPrefix[] {
  return prefixes.filter(({ prefix }) => !shorter.some((each) => prefix.startsWith(each)));
}

function listsOf(
  store: Placed,
  own: readonly string[],
  prefixes: readonly GatheredPrefix[],
  declined: readonly string[],
): PrefixLists {
  const revision = gatheringOf(store).revision + 1;
  return { together: [...own, ...namesOf(prefixes)], gathering: { revision, prefixes, declined } };
}
