import type { AuditedCommand, Requester } from '../messages/cluster-change.js';
import type { TableLibrary } from '../scripts/library.js';
import type { TableNode, TableStore } from '../table/cluster-table.js';
import type { ClusterUser } from '../users/user.js';

/** An event in the cluster's history, named in the past tense. Applying it requires only the preceding state. */
export type ClusterEvent =
  | ClusterFormed
  | { readonly type: 'NodeJoined'; readonly node: TableNode }
  /** A new process took over the node id. Whatever the previous process held in memory is lost. */
  | { readonly type: 'NodeRestarted'; readonly node: TableNode }
  | { readonly type: 'NodeSuspected'; readonly nodeId: string }
  | { readonly type: 'NodeDown'; readonly nodeId: string }
  | { readonly type: 'NodeUp'; readonly nodeId: string }
  | { readonly type: 'NodeLeft'; readonly nodeId: string }
  /** A member that was gone and owned nothing was removed from the table, or a coordinator that was never in it. */
  | ({ readonly type: 'NodeForgotten'; readonly nodeId: string } & Requested)
  /** The process now has a different weight than it first announced. */
  | { readonly type: 'NodeChanged'; readonly nodeId: string; readonly weight: number }
  /** The node is being drained: its partitions move to other nodes from now on. */
  | ({ readonly type: 'NodeDraining'; readonly nodeId: string } & Requested)
  /** A draining node no longer owns any partition. */
  | { readonly type: 'NodeDrained'; readonly nodeId: string }
  | ({ readonly type: 'NodeUndrained'; readonly nodeId: string } & Requested)
  | ({ readonly type: 'RebalanceRequested' } & Requested)
  /** Only the partitions of draining nodes move until rebalancing is requested again. */
  | ({ readonly type: 'RebalanceStopped' } & Requested)
  /**
   * The source, which is the primary, transfers the partition to the target. The target will replace the owner
   * `replaces`, or be added if that is empty.
   */
  | ({ readonly type: 'MoveStarted'; readonly replaces: string } & Move & Requested)
  /** The target is now an owner. If it replaced the primary, it is also the primary. */
  | ({ readonly type: 'PartitionMoved' } & Move)
  | ({ readonly type: 'MoveAborted'; readonly reason: string } & Move)
  /** The node is no longer an owner: its replica is not needed or was abandoned. */
  | { readonly type: 'OwnerRemoved'; readonly partition: number; readonly nodeId: string }
  /** Another owner is to be primary, or the same owner in a new epoch. */
  | ({ readonly type: 'PrimaryChanged'; readonly partition: number; readonly primary: string } & {
      readonly reason: PrimaryChangeReason;
    } & Requested)
  /** Another coordinator became the leader, or the same one did in a later term. */
  | { readonly type: 'LeaderElected'; readonly nodeId: string; readonly term: number }
  /** All members support this level and may use its features from now on. */
  | { readonly type: 'FeatureLevelRaised'; readonly level: number }
  /** The primary serves this epoch with the current owners. The outgoing owners no longer take part. */
  | { readonly type: 'EpochServed'; readonly partition: number; readonly epoch: number }
  | ({ readonly type: 'StoreDefined' | 'StoreAltered'; readonly store: TableStore } & Requested)
  /** All partitions pause in this epoch. Any change of members, partitions or stores also ends the pause. */
  | { readonly type: 'FactorSwitchBegun'; readonly epoch: number }
  /** The owners were not ready in time. */
  | { readonly type: 'FactorSwitchAborted'; readonly epoch: number }
  /** All requested replication factors are in effect from this epoch on. */
  | { readonly type: 'FactorsRaised'; readonly epoch: number; readonly atMs: number }
  /** The store and its entries were dropped. */
  | ({ readonly type: 'StoreDropped'; readonly id: number; readonly name: string } & Requested)
  | ({ readonly type: 'SettingChanged'; readonly path: string; readonly value: string } & Requested)
  /** Nodes revert to their configured value. */
  | ({ readonly type: 'SettingReset'; readonly path: string } & Requested)
  | ({ readonly type: 'UserChanged'; readonly user: ClusterUser } & Requested)
  | ({ readonly type: 'UserRemoved'; readonly name: string } & Requested)
  /** Adds the library, or replaces the one with the same name. */
  | ({ readonly type: 'LibraryLoaded'; readonly library: TableLibrary } & Requested)
  | ({ readonly type: 'LibraryDeleted'; readonly name: string } & Requested)
  | ({ readonly type: 'CommandAudited' } & AuditedCommand & Requested)
  | ({ readonly type: 'ScriptsFlushed' } & Requested);

export type ClusterEventName = ClusterEvent['type'];

/** The id of the request that caused an event; empty if the coordinator made the change on its own. */
export interface Requested {
  readonly requestId: string;
  /** Only on the events for which {@link namesRequester} holds. */
  readonly requester?: Requester;
}

const WITH_REQUESTER = ['StoreDefined', 'StoreAltered', 'StoreDropped', 'UserChanged', 'UserRemoved'] as const;

export function namesRequester(
  event: ClusterEvent,
): event is Extract<ClusterEvent, { type: (typeof WITH_REQUESTER)[number] | 'CommandAudited' }> {
  return event.type === 'CommandAudited' || WITH_REQUESTER.some((type) => type === event.type);
}

export interface ClusterFormed {
  readonly type: 'ClusterFormed';
  readonly clusterId: string;
  readonly clusterName: string;
  readonly hashSeed: number;
  readonly nodes: readonly TableNode[];
  /** By partition: indexes into `nodes`. The first owner is the primary. */
  readonly owners: readonly (readonly number[])[];
  readonly stores: readonly TableStore[];
}

/**
 * Why a partition's primary changed: the previous one was gone or could not begin (`failover`), an operator requested
 * it (`transfer`), or leadership returned to the placement's primary (`handback`).
 */
export const PRIMARY_CHANGE_REASONS = ['failover', 'transfer', 'handback'] as const;
export type PrimaryChangeReason = (typeof PRIMARY_CHANGE_REASONS)[number];

export interface Move {
  readonly partition: number;
  /** `source` and `target` are node ids. */
  readonly source: string;
  readonly target: string;
}
