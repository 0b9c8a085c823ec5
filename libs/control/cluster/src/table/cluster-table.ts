import type { Endpoints, MemberRole, NodeStatus } from './member.js';
import type { TableLibrary } from '../scripts/library.js';
import type { StoreDefinition } from '../stores/store-definition.js';
import type { ClusterUser } from '../users/user.js';
import type { FlushedIndex, TableIndex } from '../stores/store-indexes.js';

/**
 * Everything that gateways and storage nodes need to work without a coordinator: members, partitions and stores. A
 * table is immutable. Of two tables of one cluster, the higher version wins. Node indexes are valid only within one
 * table, so track a node across tables by its id.
 */
export interface ClusterTable {
  /** The feature level that every member of the cluster may use. */
  readonly featureLevel: number;
  readonly clusterId: string;
  readonly clusterName: string;
  /** Unsigned 32-bit seed of the key hash within partitions. All nodes share it, so that SCAN cursors survive moves. */
  readonly hashSeed: number;
  readonly tableVersion: number;
  /** The partition count is fixed when the cluster is formed: a power of two from 1 to 16384. */
  readonly partitions: readonly TablePartition[];
  readonly nodes: readonly TableNode[];
  readonly stores: readonly TableStore[];
  /** Ordered by path. */
  readonly settings: readonly TableSetting[];
  /** Set if an operator stopped rebalancing. Only the partitions of draining nodes move until it is requested again. */
  readonly rebalanceStopped?: true;
  /** Gateway users that were changed at run time, ordered by name. Omitted if there are none. */
  readonly users?: readonly ClusterUser[];
  /** Function libraries, ordered by name. Omitted if there are none. */
  readonly libraries?: readonly TableLibrary[];
  /** The number of SCRIPT FLUSH commands so far. A gateway empties its script cache when it grows. Omitted if 0. */
  readonly scriptGeneration?: number;
  /**
   * Set while stores switch to a higher replication factor. Every partition has this epoch, and none is served (see
   * stores/factor-raises.ts).
   */
  readonly switchEpoch?: number;
  /** The table version at which the coordinators were last recovered. Members then ignore tables with a lower fence. */
  readonly fence?: number;
  /** The most recently assigned store id, so that recovered coordinators do not reuse that of a dropped store. Omitted if 0. */
  readonly lastStoreId?: number;
}

export interface TableNode {
  readonly nodeId: string;
  readonly role: MemberRole;
  /** Identifies the process that holds this node id. A process that finds another incarnation here stops. */
  readonly incarnation: number;
  readonly softwareVersion: string;
  readonly endpoints: Endpoints;
  readonly zone: string;
  readonly weight: number;
  readonly status: NodeStatus;
  /** Coordinators only: the node's id in the Raft group. */
  readonly raftId?: number;
  /** Set if the process can read zstd-compressed frames. */
  readonly readsZstd?: true;
  /** Set if the process is a storage node without persistence, so that its successor needs no data folder. */
  readonly isVolatile?: true;
}

export interface TablePartition {
  /** Unsigned 32 bits. Increases when the owners or the primary change, or the primary loses the partition's data. */
  readonly epoch: number;
  /** Node indexes. A store with replication factor r uses the first r owners, so each owner keeps its position. */
  readonly owners: readonly number[];
  /** Node index of the current or designated primary. {@link NO_NODE} if and only if there are no owners. */
  readonly primary: number;
  /**
   * The owners before the last change, kept until the primary reports that it serves an epoch with the current owners.
   * Until then, both sets must agree (see libs/durability/ownership) and the owners do not change again.
   */
  readonly outgoing: readonly number[];
  /** Index of the node that becomes an owner once it has received the partition's data, or {@link NO_NODE}. */
  readonly movingTo: number;
  /** The owner that the move's target replaces. {@link NO_NODE} if the target is appended or no move is in progress. */
  readonly movingFrom: number;
  /**
   * Identifies the move in progress by the table version that started it; 0 if there is none. It distinguishes this
   * move's report from that of an earlier, aborted move of the same partition in the same epoch.
   */
  readonly moveId: number;
  /** The trace context of the move, if it is traced. It is in published tables only, and not part of the replicated state. */
  readonly moveTraceparent?: string;
}

/** A store's definition and id. The id is also its generation: a later store with the same name gets a different id. */
export interface TableStore extends StoreDefinition {
  readonly id: number;
  /** Whether the slots of its prefixes depend on its name too. Fixed when the store is created. */
  readonly isPlacedByName?: true;
  /** Omitted until a change of its prefixes has begun. */
  readonly placement?: StorePlacement;
  /** The higher replication factor that was requested. Until the switch, `replicas` stays in effect. */
  readonly raisingTo?: number;
  /** The completed raises of the replication factor, oldest first. Omitted if there are none. */
  readonly raises?: readonly FactorRaise[];
  /** When the feed was turned on, and when it got values. Each is omitted if the feed has that of all time. */
  readonly changesAfterMs?: number;
  readonly valuesAfterMs?: number;
  /** Omitted if there are none. */
  readonly indexes?: readonly TableIndex[];
  /** Oldest first. Omitted if there are none. */
  readonly flushedIndexes?: readonly FlushedIndex[];
}

/** See docs/internals/relocation.md. */
export interface StorePlacement {
  /** How often the prefixes have changed. */
  readonly switches: number;
  /** The version of the first table with the present prefixes, or 0. */
  readonly tableVersion: number;
  /** Every change under earlier prefixes is dated at or before this time, and every change of a moved key since then after it. */
  readonly atMs: number;
  /** The prefixes whose keys may have moved, each with the time of its last switch. */
  readonly moved: readonly MovedPrefix[];
  readonly pending?: Relocation;
  readonly gathering?: Gathering;
}

/** Which of a store's prefixes the cluster has added by itself. */
export interface Gathering {
  /** Grows by one with each change of the prefixes, so that none overwrites another. */
  readonly revision: number;
  readonly prefixes: readonly GatheredPrefix[];
  /** The prefixes that an operator has removed by name, oldest first. */
  readonly declined: readonly string[];
}

export interface GatheredPrefix {
  readonly prefix: string;
  /** The recent transactions that had crossed partitions to use keys under it. */
  readonly transactions: number;
}

export interface MovedPrefix {
  readonly prefix: string;
  readonly atMs: number;
}

/** A change of prefixes in progress. */
export interface Relocation {
  readonly id: number;
  /** The gateway that runs it. */
  readonly gatewayId: string;
  readonly together: readonly string[];
  /** A digest of the epochs and the storage processes with which it began. */
  readonly ownership: number;
  readonly gathering?: Gathering;
  /** The estimated size of the copies on one node. */
  readonly bytes?: number;
  readonly isAutomatic?: true;
}

export interface FactorRaise {
  /** The replication factor before the raise. */
  readonly from: number;
  /** The first epoch with the higher factor, in every partition. The epoch before it is the switch epoch. */
  readonly epoch: number;
  /** Changes with the lower factor are dated up to this millisecond, and all others after it. */
  readonly atMs: number;
}

/** The entry among a table's settings that holds the time of the last backup, in Unix milliseconds. It configures nothing. */
export const LAST_BACKUP_PATH = 'backup.last_completed_ms';
/** With a store's id, the entry that holds the cutover of the store's last import. It configures nothing either. */
export const CUTOVER_PATH_PREFIX = 'backup.cutover.';
/** With the name of a Redis directive that has no effect, the entry that holds its value for CONFIG GET. */
export const DIRECTIVE_PATH_PREFIX = 'redis.';
/** With the path of a changed setting, the entry from which nodes tell whether their configuration is later. */
export const STAMP_PATH_PREFIX = 'stamp.';

/** A setting that was changed at run time. It overrides the nodes' configured value. */
export interface TableSetting {
  /** The setting's path in the configuration file, such as `logging.level`. */
  readonly path: string;
  readonly value: string;
}

export const NO_NODE = -1;

/** Returns a partition with no move or owner change in progress. Its first owner is the primary. */
export function settledPartition(epoch: number, owners: readonly number[]): TablePartition {
  return { epoch, owners, primary: owners[0] ?? NO_NODE, outgoing: [], ...NO_MOVE };
}

/** The move fields of a partition with no move in progress. */
export const NO_MOVE = { movingTo: NO_NODE, movingFrom: NO_NODE, moveId: 0 } as const;

/** Whether this status means that the member has sent a heartbeat recently. */
export function isLive(status: NodeStatus): boolean {
  return status === 'up' || status === 'draining' || status === 'joining';
}

/**
 * Whether a majority of a partition's owners is live. No epoch can begin without a majority (see
 * libs/durability/ownership), so a change that creates a new epoch would then stop a partition that is being served.
 */
export function canAgree({ nodes }: Pick<ClusterTable, 'nodes'>, owners: readonly number[]): boolean {
  return 2 * owners.filter((owner) => isLive(nodes[owner].status)).length > owners.length;
}

/** Whether operations are sent to a node with this status. */
export function isReachable(status: NodeStatus): boolean {
  return isLive(status) || status === 'suspect';
}

/**
 * Whether two tables are known to differ at most in their versions and partitions, as most consecutively decoded tables
 * do. Compares arrays by identity, so false does not prove a difference.
 */
export function hasSameRest(a: ClusterTable, b: ClusterTable): boolean {
  if (a.nodes !== b.nodes || a.stores !== b.stores || a.settings !== b.settings) return false;
  if (a.users !== b.users || a.libraries !== b.libraries || a.scriptGeneration !== b.scriptGeneration) return false;
  if (a.clusterId !== b.clusterId || a.clusterName !== b.clusterName || a.hashSeed !== b.hashSeed) return false;
  if (a.featureLevel !== b.featureLevel || a.rebalanceStopped !== b.rebalanceStopped) return false;
  if (a.switchEpoch !== b.switchEpoch || a.fence !== b.fence || a.lastStoreId !== b.lastStoreId) return false;
  return a.partitions.length === b.partitions.length;
}

/**
 * Like {@link hasSameRest}, but also true if nodes were added, or have changed in ways that affect no partition: each is the
 * same process, and as reachable as before.
 */
export function isPlannedChange(before: ClusterTable, after: ClusterTable): boolean {
  const isAsBefore = ({ nodeId, incarnation, status }: TableNode, index: number): boolean => {
    const node = after.nodes.at(index);
    return (
      node?.nodeId === nodeId && node.incarnation === incarnation && isReachable(node.status) === isReachable(status)
    );
  };
  if (before.nodes === after.nodes) return hasSameRest(before, after);
  return before.nodes.every(isAsBefore) && hasSameRest(before, { ...after, nodes: before.nodes });
}

/** Returns the partitions that a member must look at again. Unless the change is planned, that is all of them. */
export function changedPartitions(before: ClusterTable | undefined, table: ClusterTable): readonly number[] {
  const earlier = before !== undefined && isPlannedChange(before, table) ? before.partitions : [];
  const changed: number[] = [];
  for (let number = 0; number < table.partitions.length; number++)
    if (earlier[number] !== table.partitions[number]) changed.push(number);
  return changed;
}
