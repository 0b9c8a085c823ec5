/** The rules for changing a store's TOGETHER prefixes. See docs/internals/relocation.md. */
import { utf8Bytes } from '#libs/foundation/kernel';
import { CLUSTER_LIMITS } from '../limits.js';
import {
  type ClusterTable,
  isReachable,
  type MovedPrefix,
  NO_NODE,
  type Relocation,
  type StorePlacement,
  type TableStore,
} from '../table/cluster-table.js';
import { namesOf } from './gathered-prefixes.js';

export const MAX_MOVED_PREFIXES = 2 * CLUSTER_LIMITS.maxTogetherPrefixes + 1;
export const FIRST_PLACEMENT: StorePlacement = { switches: 0, tableVersion: 0, atMs: 0, moved: [] };
/** Upper bounds for the encoded fields, apart from the texts of prefixes. */
const PLACEMENT_BYTES = 128;
const PREFIX_BYTES = 16;

/** Returns why no relocation can begin or be completed under this table. */
export function relocationObstacle({ nodes, partitions, stores, switchEpoch }: ClusterTable): string | undefined {
  const down = partitions.flatMap(({ owners }) => owners).find((owner) => !isReachable(nodes[owner].status));
  if (down !== undefined) return `the storage node ${nodes[down].nodeId} is down`;
  const isChanging =
    switchEpoch !== undefined ||
    stores.some(({ raisingTo }) => raisingTo !== undefined) ||
    partitions.some(
      ({ primary, movingTo, outgoing }) => primary === NO_NODE || movingTo !== NO_NODE || outgoing.length > 0,
    );
  return isChanging ? 'partitions are changing their owners' : undefined;
}

/** Epochs only grow, so the result changes with any of them. It also changes if a storage node restarts. */
export function ownershipDigest({ nodes, partitions }: ClusterTable): number {
  const processes = nodes.reduce(
    (sum, { role, incarnation }) => sum + (role === 'storage-node' ? incarnation >>> 0 : 0),
    0,
  );
  return partitions.reduce((sum, { epoch }) => sum + epoch, processes);
}

/** Returns the prefixes that take effect in only one of two lists. No other key changes its partition. */
export function changedPrefixes(before: readonly string[], after: readonly string[]): string[] {
  const shortest = (list: readonly string[]): string[] =>
    list.filter((prefix) => !list.some((other) => other !== prefix && prefix.startsWith(other)));
  const all = [...shortest(before), ...shortest(after)];
  return all.filter((prefix) => all.indexOf(prefix) === all.lastIndexOf(prefix));
}

/** Returns the store after the switch, which is in the table of this version. */
export function switchedStore(
  store: TableStore,
  relocation: Relocation,
  tableVersion: number,
  atMs: number,
): TableStore {
  const { switches, moved: earlier } = store.placement ?? FIRST_PLACEMENT;
  const { together, gathering } = relocation;
  const moved = withMoved(earlier, changedPrefixes(store.together, together), atMs);
  return {
    ...store,
    together,
    placement: { switches: switches + 1, tableVersion, atMs, moved, ...(gathering && { gathering }) },
  };
}

/** If there are too many, the oldest are replaced by the empty prefix, which stands for all keys. */
export function withMoved(moved: readonly MovedPrefix[], prefixes: readonly string[], atMs: number): MovedPrefix[] {
  const earlier = moved.filter(({ prefix }) => !prefixes.some((each) => prefix.startsWith(each)));
  const all = [...earlier, ...prefixes.map((prefix) => ({ prefix, atMs }))];
  const excess = all.length - MAX_MOVED_PREFIXES;
  return excess <= 0 ? all : [{ prefix: '', atMs: all[excess].atMs }, ...all.slice(excess + 1)];
}

/** Returns an upper bound for the size of a store's placement in the cluster table. */
export function placementBytes({ placement }: Pick<TableStore, 'placement'>): number {
  if (placement === undefined) return 0;
  const { moved, pending } = placement;
  const prefixes = [
    ...moved.map(({ prefix }) => prefix),
    ...(pending?.together ?? []),
    ...[placement.gathering, pending?.gathering].flatMap((each) =>
      each ? [...namesOf(each.prefixes), ...each.declined] : [],
    ),
  ];
  return prefixes.reduce((sum, prefix) => sum + PREFIX_BYTES + utf8Bytes(prefix).length, PLACEMENT_BYTES);
}
