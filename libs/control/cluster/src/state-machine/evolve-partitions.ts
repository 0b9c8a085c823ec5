/**
 * What events do to partitions. Owners are replaced only while none are outgoing, so that a candidate needs majorities of two sets
 * at most (libs/durability/ownership), and every change of owners or primary makes a new epoch.
 */
import { assert } from '#libs/foundation/kernel';
import { NO_MOVE, NO_NODE, type ClusterTable, type TableNode, type TablePartition } from '../table/cluster-table.js';
import { withPlaceOf } from '../stores/store-replicas.js';

export type PartitionChange = (partition: TablePartition) => TablePartition;

/** Puts a partition in the place of the one with that number, and answers all of them. */
export type ReplacePartition = (
  partitions: readonly TablePartition[],
  number: number,
  partition: TablePartition,
) => readonly TablePartition[];

export const inCopy: ReplacePartition = (partitions, number, partition) => partitions.with(number, partition);

/**
 * For events in a row of which nobody keeps what is in between: the first one copies the partitions, and the others change that copy.
 * A copy for each of thousands of events takes seconds, in which a leader is not heard.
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

/** The node becomes a learner; `replaces`: {@link NO_NODE} for nobody. */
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
    // Who is forgotten may go then too: what is left of both sets without one node still meets every majority that there was.
    if (outgoing.length > 0) return { ...partition, epoch: epoch + 1, owners: left };
    return withOwners(partition, left, primary);
  };
}

/** A sole owner that has handed everything to the next one under a seal need not be asked any more. */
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
 * Whatever was meant for the earlier process must not reach the new one: new epochs where it is the primary. Owners that
 * are not keep their place; what they still have is between them and their primary.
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

/** Whoever says that a node will not come back takes it out of the owners before as well: its word is not waited for. */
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
