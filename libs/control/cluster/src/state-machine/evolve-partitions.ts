/**
 * Applies events to partitions. Owners are replaced only while none are outgoing, so that a candidate needs majorities
 * of at most two sets (libs/durability/ownership). Every change of the owners or the primary starts a new epoch.
 */
import { assert } from '#libs/foundation/kernel';
import { NO_MOVE, NO_NODE, type ClusterTable, type TableNode, type TablePartition } from '../table/cluster-table.js';
import { withPlaceOf } from '../stores/store-replicas.js';

export type PartitionChange = (partition: TablePartition) => TablePartition;

/** Replaces the partition with the given number, and returns the whole list. */
export type ReplacePartition = (
  partitions: readonly TablePartition[],
  number: number,
  partition: TablePartition,
) => readonly TablePartition[];

/**
 * For a series of events whose intermediate states are not kept. The first event copies the partitions, and the others
 * modify that copy. Copying for each of thousands of events would block the leader for seconds.
 */
export function inOneCopy(): ReplacePartition {
  let own: TablePartition[] = [];
  return (partitions, number, partition) => {
    if (partitions !== own) own = [...partitions];
    own[number] = partition;
    return own;
  };
}

export function withPartition(
  table: ClusterTable,
  number: number,
  change: PartitionChange,
  replace: ReplacePartition,
): ClusterTable {
  const { partitions } = table;
  return { ...table, partitions: replace(partitions, number, change(partitions[number])) };
}

/** Makes the target a learner. `replaces` is {@link NO_NODE} if it replaces no owner. */
export function movesTo(target: number, replaces: number, moveId: number): PartitionChange {
  return (partition) => ({ ...partition, movingTo: target, movingFrom: replaces, moveId });
}

export function movedTo(target: number): PartitionChange {
  return (partition) => {
    const { owners, primary, movingTo, movingFrom } = partition;
    assert(movingTo === target, 'a partition moves to where its move was started to');
    return withOwners(partition, withPlaceOf(owners, movingFrom, target), primary === movingFrom ? target : primary);
  };
}

export function withoutMove(partition: TablePartition): TablePartition {
  return { ...partition, ...NO_MOVE };
}

export function withoutOwner(node: number): PartitionChange {
  return (partition) => {
    const { epoch, owners, primary, outgoing, movingTo } = partition;
    assert(owners.includes(node) && primary !== node, 'an owner is removed that is not the primary');
    assert(movingTo === NO_NODE, 'the owners of a partition that moves stay');
    const left = owners.filter((owner) => owner !== node);
    // A forgotten node may be removed even during an owner change: without one node, both sets still overlap every
    // earlier majority.
    if (outgoing.length > 0) return { ...partition, epoch: epoch + 1, owners: left };
    return withOwners(partition, left, primary);
  };
}

/** A sole owner that has transferred everything under a seal does not become an outgoing owner. */
function withOwners(partition: TablePartition, owners: readonly number[], primary: number): TablePartition {
  assert(partition.outgoing.length === 0, 'owners change only while none are outgoing');
  const isHandedOver = partition.owners.length === 1 && owners.length === 1;
  return {
    epoch: partition.epoch + 1,
    owners,
    primary,
    outgoing: isHandedOver ? [] : partition.owners,
    ...NO_MOVE,
  };
}

export function ledBy(primary: number): PartitionChange {
  return (partition) => {
    assert(partition.owners.includes(primary), 'the primary is one of the owners');
    assert(partition.movingTo === NO_NODE, 'a move ends before its source is another one');
    return { ...partition, epoch: partition.epoch + 1, primary };
  };
}

export function served(partition: TablePartition): TablePartition {
  return { ...partition, outgoing: [] };
}

/**
 * Starts new epochs for the partitions that the node leads, so that messages for the earlier process do not reach the
 * new one. In other partitions it remains an owner, and their primaries determine what data it still has.
 */
export function withProcess(table: ClusterTable, index: number, node: TableNode): ClusterTable {
  return {
    ...table,
    nodes: table.nodes.with(index, node),
    partitions: table.partitions.map((partition) =>
      partition.primary === index ? { ...partition, epoch: partition.epoch + 1 } : partition,
    ),
  };
}

/** Also removes the node from the outgoing owners, so that no epoch waits for it. */
export function withoutNode(table: ClusterTable, gone: number): ClusterTable {
  const shifted = (index: number): number => {
    assert(index !== gone, 'a forgotten node owns nothing');
    return index > gone ? index - 1 : index;
  };
  return {
    ...table,
    nodes: table.nodes.toSpliced(gone, 1),
    partitions: table.partitions.map((partition) => ({
      ...partition,
      owners: partition.owners.map(shifted),
      primary: shifted(partition.primary),
      outgoing: partition.outgoing.filter((owner) => owner !== gone).map(shifted),
      movingTo: shifted(partition.movingTo),
      movingFrom: shifted(partition.movingFrom),
    })),
  };
}
