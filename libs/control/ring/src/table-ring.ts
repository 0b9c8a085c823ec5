/**
 * A cluster table's distribution over its storage nodes, beside what the next placement will ask for. Made when somebody
 * looks: a few passes over the partitions.
 */
import {
  NO_NODE,
  smallestFactor,
  wantedOwners,
  withPlaceOf,
  type ClusterTable,
  type TableNode,
  type TablePartition,
} from '#libs/control/cluster';
import { analyse } from './analyse.js';
import type { Placement } from './place.js';

export interface RingNodeReport {
  readonly id: string;
  readonly zone: string;
  readonly weight: number;
  /** As the coordinator holds it. */
  readonly state: string;
  /** Copies that it owns, and how many of them are primaries. */
  readonly partitions: number;
  readonly primaries: number;
  /** Copies that its weight asks for, as far as the other nodes and the zones allow; a fraction. */
  readonly share: number;
  /** (partitions - share) / share; 0 where the share is 0. */
  readonly deviation: number;
  /** The same of primaries alone: work lies where they are. */
  readonly primaryDeviation: number;
  /** Copies that are on their way to it or from it, or will have to be until it has its share. */
  readonly movesPending: number;
}

export interface RingReport {
  readonly tableVersion: number;
  readonly partitions: number;
  /** Owners of all partitions together. */
  readonly copies: number;
  /** Partitions without any owner. */
  readonly unowned: number;
  /** The largest ratio of a node's copies to its share. */
  readonly loadFactor: number;
  /** Of the nodes' differences from their shares, in copies. */
  readonly standardDeviation: number;
  /** The largest absolute deviation of a node. */
  readonly maxDeviation: number;
  /** The first and the last of these, of primaries alone. */
  readonly primaryLoadFactor: number;
  readonly maxPrimaryDeviation: number;
  /** Copies on their way. */
  readonly movesActive: number;
  /** The same, and those that will have to follow until every node has its share. */
  readonly movesPending: number;
  /** Storage nodes that have, or are to have, partitions; by id. */
  readonly nodes: readonly RingNodeReport[];
}

export function ringReport(table: ClusterTable): RingReport {
  const members = membersOf(table);
  // One that drains is to hold nothing, whatever its weight.
  const nodes = members.map(({ nodeId, zone, status, weight }) => {
    return { id: nodeId, zone, weight: status === 'draining' ? 0 : weight };
  });
  const idOf = (index: number): string => table.nodes[index].nodeId;
  const now = table.partitions.map((partition) => primaryFirst(partition).map(idOf));
  const moves = table.partitions.flatMap(({ movingFrom, movingTo }) =>
    movingTo === NO_NODE ? [] : [{ from: movingFrom === NO_NODE ? '' : idOf(movingFrom), to: idOf(movingTo) }],
  );
  const led = analyse(
    now.map((owners) => owners.slice(0, 1)),
    nodes,
  );
  // Copies that were lost are missing at those who are to have them, and make nobody's share smaller.
  const wanted = wantedOwners(table);
  const { nodes: loads, ...evenness } = analyse(now, nodes, wanted);
  const plannedLoads = analyse(plannedOwners(table), nodes, wanted).nodes;
  const missing = plannedLoads.map(({ goal, partitions }) => goal - partitions);
  return {
    tableVersion: table.tableVersion,
    partitions: table.partitions.length,
    copies: now.reduce((sum, owners) => sum + owners.length, 0),
    ...evenness,
    primaryLoadFactor: led.loadFactor,
    maxPrimaryDeviation: led.maxDeviation,
    movesActive: moves.length,
    movesPending: missing.reduce((sum, count) => sum + Math.max(count, 0), moves.length),
    nodes: loads.map(({ id, partitions, primaries, share, deviation }, index) => {
      const { zone, weight, status } = members[index];
      const underWay = moves.filter(({ from, to }) => from === id || to === id).length;
      const movesPending = underWay + Math.abs(missing[index]);
      const { deviation: primaryDeviation } = led.nodes[index];
      const load = { partitions, primaries, share, deviation, primaryDeviation };
      return { id, zone, weight, state: status, ...load, movesPending };
    }),
  };
}

/**
 * By partition: the ids of its first so many owners, the primary first, once the moves under way have ended. Where the primary has no
 * copy of every store it stands in for the first owner, which comes first then.
 */
export function plannedOwners(table: ClusterTable, copies = Infinity): Placement {
  const { nodes, partitions } = table;
  const leaders = smallestFactor(table);
  return partitions.map((partition) => {
    const { movingTo, movingFrom } = partition;
    const owners = movingTo === NO_NODE ? partition.owners : withPlaceOf(partition.owners, movingFrom, movingTo);
    const primary = partition.primary === movingFrom ? movingTo : partition.primary;
    const kept = primaryFirst({
      owners: owners.slice(0, copies),
      primary: owners.indexOf(primary) < leaders ? primary : owners[0],
    });
    return kept.map((owner) => nodes[owner].nodeId);
  });
}

/** Placements say by the order who is primary; tables keep owners at their places. */
function primaryFirst({ owners, primary }: Pick<TablePartition, 'owners' | 'primary'>): readonly number[] {
  return owners.includes(primary) ? [primary, ...owners.filter((owner) => owner !== primary)] : owners;
}

function membersOf(table: ClusterTable): readonly TableNode[] {
  const owners = new Set(table.partitions.flatMap((partition) => partition.owners));
  return table.nodes
    .filter((node, index) => node.role === 'storage-node' && (node.status !== 'left' || owners.has(index)))
    .toSorted((a, b) => (a.nodeId < b.nodeId ? -1 : 1));
}
