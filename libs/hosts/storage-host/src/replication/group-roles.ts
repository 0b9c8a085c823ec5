/** What a cluster table says of one group: who holds its copies, and who of them is to lead it. */
import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import type { PartitionAssignment } from '#libs/durability/ownership';
import { groupOf } from '#libs/durability/replication';

/**
 * Whether owners have to agree on who leads the partition. A sole owner to whom nobody else is to be added decides alone, and hands
 * everything to the next one under a seal (move-source.ts).
 */
export function isShared(routing: RoutingTable, partition: number): boolean {
  const { owners, outgoing } = routing.table.partitions[partition];
  return owners.length > 1 || outgoing.length > 0;
}

/** Whether the partition's sole owner is being replaced by another sole owner. */
export function isHandover(routing: RoutingTable, partition: number): boolean {
  const { primary, movingTo, movingFrom } = routing.table.partitions[partition];
  return movingTo !== NO_NODE && movingFrom === primary && !isShared(routing, partition);
}

/**
 * The first owners hold a group, as many as its factor says. Where the partition's primary is none of them nobody reaches the
 * group until it is: its first owner leads it meanwhile, so that its copies stay in step.
 */
export function assignmentOf(
  routing: RoutingTable,
  partition: number,
  factor: number,
  /** Whether nothing acknowledged may be lost: then those that are gone are waited for. */
  isSafe: boolean,
): PartitionAssignment {
  const { epoch, owners, outgoing, primary } = routing.table.partitions[partition];
  const idOf = (node: number): string => routing.nodes[node].nodeId;
  const members = owners.slice(0, factor).map(idOf);
  const primaryId = routing.nodes[primary].nodeId;
  return {
    partition: groupOf(partition, factor),
    epoch,
    candidate: members.includes(primaryId) ? primaryId : members[0],
    owners: members,
    outgoing: outgoing.slice(0, factor).map(idOf),
    ...(isSafe ? {} : { absent: [...owners, ...outgoing].filter((node) => routing.reachable[node] === 0).map(idOf) }),
  };
}

/** Whether the process that led by the last table lives, as far as the new one knows. */
export function isStillThere(nodeId: string | undefined, before: RoutingTable | undefined, now: RoutingTable): boolean {
  if (nodeId === undefined || before === undefined) return false;
  const [then, index] = [before.nodes[before.nodeIndexOf(nodeId)], now.nodeIndexOf(nodeId)];
  return index !== NO_NODE && now.reachable[index] === 1 && then?.incarnation === now.nodes[index].incarnation;
}

/** Whether the node is there by the new table, and was not by the last one, or as another process. */
export function hasReturned(nodeId: string, before: RoutingTable, now: RoutingTable): boolean {
  if (now.reachable[now.nodeIndexOf(nodeId)] !== 1) return false;
  return before.reachable[before.nodeIndexOf(nodeId)] !== 1 || !isStillThere(nodeId, before, now);
}

/**
 * The node that is to get a copy of the group from the partition's primary; undefined where none is: it will not hold this group, holds
 * it already, or the primary has no copy itself, since those that have are gone for good.
 */
export function learnerOf(routing: RoutingTable, partition: number, factor: number): string | undefined {
  const { owners, primary, movingTo, movingFrom } = routing.table.partitions[partition];
  if (movingTo === NO_NODE || isHandover(routing, partition)) return undefined;
  const place = movingFrom === NO_NODE ? owners.length : owners.indexOf(movingFrom);
  const holders = owners.slice(0, factor);
  return place < factor && holders.includes(primary) && !holders.includes(movingTo)
    ? routing.nodes[movingTo].nodeId
    : undefined;
}

/** Whether a node has, or is to get, a copy of the group, or may be asked for the one that it had. */
export function holdsGroup(routing: RoutingTable, partition: number, factor: number, nodeId: string): boolean {
  const { owners, outgoing } = routing.table.partitions[partition];
  const node = routing.nodeIndexOf(nodeId);
  const isAmong = (nodes: readonly number[]): boolean => nodes.slice(0, factor).includes(node);
  return isAmong(owners) || isAmong(outgoing) || learnerOf(routing, partition, factor) === nodeId;
}

/** The other nodes that have copies of the group, or have had them until now, as indexes. */
export function peersOf(routing: RoutingTable, partition: number, factor: number, nodeId: string): readonly number[] {
  const { owners, outgoing } = routing.table.partitions[partition];
  const holders = new Set([...owners.slice(0, factor), ...outgoing.slice(0, factor)]);
  holders.delete(routing.nodeIndexOf(nodeId));
  return [...holders];
}
