/**
 * Which of a partition's owners has which stores. A store of replication factor r has its copies at the first r places, so the
 * further back a place is, the fewer stores are there. What its primary has no copy of nobody can reach.
 */
import {
  canAgree,
  isReachable,
  NO_NODE,
  type ClusterTable,
  type TablePartition,
  type TableStore,
} from '../table/cluster-table.js';

/** Stores without a copy at a place in the list of owners. */
export function storesMissingAt({ stores }: Pick<ClusterTable, 'stores'>, place: number): readonly TableStore[] {
  return stores.filter(({ replicas }) => replicas <= place);
}

/** A store that is reached while `from` is the primary, and would not be with `to`; undefined where there is none. */
export function storeHiddenBy(
  table: Pick<ClusterTable, 'stores'>,
  { owners }: Pick<TablePartition, 'owners'>,
  from: number,
  to: number,
): TableStore | undefined {
  const place = owners.indexOf(from);
  return storesMissingAt(table, owners.indexOf(to)).find(({ replicas }) => replicas > place);
}

/** A store of which the owner has the only copy of the partition; undefined where there is none. */
export function storeOnlyAt(
  { stores }: Pick<ClusterTable, 'stores'>,
  { owners }: Pick<TablePartition, 'owners'>,
  owner: number,
): TableStore | undefined {
  return owners[0] === owner && owners.length > 1 ? stores.find(({ replicas }) => replicas === 1) : undefined;
}

/**
 * Stores whose copies of the partition are all on nodes that are gone, of which this owner is one: the other owners have none. Whoever came
 * into one of these places now would count as a copy, and begin with nothing.
 */
export function storesGoneWith(
  { stores, nodes }: Pick<ClusterTable, 'stores' | 'nodes'>,
  { owners, outgoing }: Pick<TablePartition, 'owners' | 'outgoing'>,
  owner: number,
): readonly TableStore[] {
  const isThere = (node: number): boolean => isReachable(nodes[node].status);
  // The nodes before are asked, too, until the change of owners has come to its end.
  return stores.filter(({ replicas }) => {
    const holders = owners.slice(0, replicas);
    const isElsewhere = holders.some(isThere) || outgoing.slice(0, replicas).some(isThere);
    return replicas < owners.length && holders.includes(owner) && !isElsewhere;
  });
}

/**
 * Whether the partition's change of owners has come to its end once its primary serves. Stores of which that has no copy are led by others:
 * where other nodes had them before, these are asked for what they had until a primary serves that has them too.
 */
export function settlesChange(
  { stores }: Pick<ClusterTable, 'stores'>,
  { owners, outgoing, primary }: Pick<TablePartition, 'owners' | 'outgoing' | 'primary'>,
): boolean {
  return storesMissingAt({ stores }, owners.indexOf(primary)).every(({ replicas }) => {
    const [now, before] = [owners.slice(0, replicas), outgoing.slice(0, replicas)];
    return now.length === before.length && now.every((owner) => before.includes(owner));
  });
}

/** Replication factors of stores that wait for a majority of their copies: the others begin with those that are there. */
export function safeFactors({ stores }: Pick<ClusterTable, 'stores'>): readonly number[] {
  return [...new Set(stores.filter(({ failover }) => failover === 'safe').map(({ replicas }) => replicas))];
}

/** Whether some store counts on a majority of several copies. */
export function hasSafeCopies(table: Pick<ClusterTable, 'stores'>): boolean {
  return safeFactors(table).some((factor) => factor > 1);
}

/**
 * Whether a node may take its place again with nothing. Not where it would count in a majority, with owners that lack what it has acknowledged: it
 * is to be forgotten then, unless it cannot be, as the only owner of something.
 */
export function mayReturnEmpty(table: ClusterTable, nodeId: string): boolean {
  const isOnlyOwner = ({ owners }: TablePartition): boolean =>
    owners.length === 1 && table.nodes[owners[0]].nodeId === nodeId;
  return !hasSafeCopies(table) || table.partitions.some(isOnlyOwner);
}

/**
 * Whether enough of the nodes are there that have, or had, copies of what this owner has: a primary that cannot begin with one of its
 * stores serves none. `factors`: see {@link safeFactors}.
 */
export function canBegin(
  table: Pick<ClusterTable, 'nodes'>,
  { owners, outgoing }: Pick<TablePartition, 'owners' | 'outgoing'>,
  owner: number,
  factors: readonly number[],
): boolean {
  const place = owners.indexOf(owner);
  return factors.every((factor) => {
    const isAsked = (nodes: readonly number[]): boolean => nodes.length > 0 && !canAgree(table, nodes.slice(0, factor));
    return factor <= place || !(isAsked(owners) || isAsked(outgoing));
  });
}

/** The owners once `target` is at the place of `replaced`; where it has a place already, both change theirs. */
export function withPlaceOf(owners: readonly number[], replaced: number, target: number): readonly number[] {
  if (replaced === NO_NODE) return [...owners, target];
  return owners.map((owner) => (owner === replaced ? target : owner === target ? replaced : owner));
}

/**
 * A store whose entries the target of a move needs, and that the partition's primary, which copies, does not have. Where the node that is
 * replaced is gone, they are waited for: the target would count as a copy, and have nothing.
 */
export function storeNotCopied(
  table: Pick<ClusterTable, 'stores'>,
  partition: Pick<TablePartition, 'owners' | 'primary'>,
  replaced: number,
): TableStore | undefined {
  return replaced === NO_NODE ? undefined : storeHiddenBy(table, partition, replaced, partition.primary);
}
