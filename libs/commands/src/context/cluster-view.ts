import type {
  EventsReply,
  Heartbeat,
  HeldBack,
  NewStoreDefaults,
  NodeStatus,
  ReplicationReport,
  SickNode,
  TableNode,
  TableSetting,
} from '#libs/control/cluster';
import type { RepairReport } from '#libs/durability/replication';
import type { RingReport } from '#libs/control/ring';

/** A cluster member, as CLUSTER NODES and similar commands show it. */
export interface ClusterNodeView {
  readonly id: string;
  /** 40 hex digits derived from `id`: the node id format that Redis clients expect. */
  readonly redisId: string;
  readonly role: 'gateway' | 'storage-node' | 'coordinator';
  readonly host: string;
  readonly respPort: number;
  readonly state: 'up' | 'suspect' | 'down';
  /** True if the node is down because it shut down gracefully. */
  readonly hasLeft?: boolean;
  readonly isSelf: boolean;
  /** Set only for the cluster port of a storage node. Empty if the node has no zone. */
  readonly zone?: string;
  readonly partitionCount: number;
}

/** A configured member that has never joined. */
export type AbsentMember = Pick<ClusterNodeView, 'id' | 'redisId'>;

/** The details that a node reports about itself in heartbeats. */
export interface NodeReport {
  /** The memory available to all of the node's stores. 0 for a node that holds no data. */
  readonly capacityBytes: number;
  /** The features that the node's release supports beyond the cluster's feature level. */
  readonly capabilities: readonly string[];
}

/** A member of the cluster table, with the details from its heartbeats. */
export interface MemberView {
  readonly node: TableNode;
  /** The status in the table, or `suspect` for a live member whose heartbeats have stopped. */
  readonly state: NodeStatus;
  /** Undefined if this gateway has received no recent heartbeat from the member. */
  readonly heartbeat: Heartbeat | undefined;
  /** The number of partitions that it owns, as primary or replica. */
  readonly partitions: number;
  readonly primaryOf: readonly number[];
  /** The partitions that it is the primary of and does not serve yet, under the table version of its heartbeat. */
  readonly unservedPartitions: number;
  /** The longest wait for its acknowledgement that a primary reported in its last heartbeat. */
  readonly replicaLagMs: number;
  /** Whether its data folder has seen a store that the coordinators have forgotten. This ends when the next store is created. */
  readonly knowsLostStores: boolean;
}

/** The leader of the coordinators. */
export interface LeaderView {
  readonly nodeId: string;
  readonly host: string;
  readonly raftId: number;
  readonly term: number;
}

/** The coordinators have no leader. The cluster table can be read but not changed. */
export interface LeaderlessView {
  /** Wall-clock time at which this gateway last received a leader's heartbeat, or started listening. */
  readonly sinceMs: number;
  /** The term of the last leader, or 0 if this gateway has never seen one. */
  readonly term: number;
  /** Set if the coordinators have lost their folders, and wait for a recovery. */
  readonly isDataLost?: true;
}

/**
 * The gateways as Redis Cluster clients see them: one shard with all slots. Every gateway serves the whole keyspace, so
 * a second primary would make clients count each key twice.
 */
export interface AnnouncedShard {
  readonly primary: ClusterNodeView;
  /** The other gateways that have a RESP port, including those that are down. */
  readonly replicas: readonly ClusterNodeView[];
}

/** The slots that have the same primary and the same replicas. A node can be in several shards. */
export interface PortShard extends AnnouncedShard {
  readonly ranges: readonly (readonly [first: number, last: number])[];
}

/** A gateway's place among the master and the replicas that the Sentinel port announces. */
export type EmulatedRole =
  | { readonly role: 'master'; readonly replicas: readonly Pick<ClusterNodeView, 'host' | 'respPort'>[] }
  | { readonly role: 'slave'; readonly master: Pick<ClusterNodeView, 'host' | 'respPort'> };

/** A partition that is being transferred to a new owner. */
export interface MoveView {
  readonly partition: number;
  /**
   * Node ids of the sender, the receiver and the owner that the receiver replaces. `replaces` is empty if the receiver
   * is an additional owner.
   */
  readonly source: string;
  readonly target: string;
  readonly replaces: string;
  readonly bytesCopied: number;
  /** Wall-clock time at which this gateway first saw the move. */
  readonly sinceMs: number;
  readonly state: 'starting' | 'copying';
}

/** A storage node's progress in comparing replicas. `report` is undefined if the node did not respond. */
export interface RepairView {
  readonly nodeId: string;
  readonly report: RepairReport | undefined;
}

/** The cluster events that a coordinator retains, or the reason why they are unavailable. */
export type EventsOutcome = ({ readonly ok: true } & EventsReply) | { readonly ok: false; readonly reason: string };

/** How much of the keyspace is available. */
export interface CoverageView {
  /** `fail` if any partition of the store `default` is unavailable. Some clients connect only if the state is `ok`. */
  readonly state: 'ok' | 'fail';
  /** The number of partitions in which every store is available, and the number of their slots. */
  readonly partitions: number;
  readonly slots: number;
  /** The names of the stores that are unavailable in at least one partition. */
  readonly refusedStores: readonly string[];
  /** Set if storage nodes that are up have reported why they cannot serve. */
  readonly cause?: { readonly reason: string; readonly nodeIds: readonly string[] };
}

/** A member whose event loop is blocked by long work. */
export interface BusyNode {
  readonly nodeId: string;
  /** The name of the command in lower case, or `script`, `function`, `transaction`, `records`, `move`, `expiry` or `command`. */
  readonly work: string;
  readonly busyMs: number;
}

/** The problems that a gateway currently sees. Each list holds node ids, in ascending order. */
export interface HealthView {
  /** `degraded` if any list of node ids has an entry or `isSplit` is true. */
  readonly state: 'ok' | 'degraded';
  readonly slowNodes: readonly string[];
  readonly laggingReplicas: readonly string[];
  /** The storage nodes that cannot write their log. */
  readonly refusingDisks: readonly string[];
  /** The storage nodes that have failed or stopped. */
  readonly downNodes: readonly string[];
  readonly missingCoordinators: readonly string[];
  /** Whether this gateway is cut off from a quorum of coordinators. */
  readonly isSplit: boolean;
  /** The members that are busy at this moment. Clients wait for them, so they do not degrade the state. */
  readonly busyNodes: readonly BusyNode[];
  /** By node id, the script that holds it or has just held it: its SHA1 or function name, a space, and its user. */
  readonly longScripts?: readonly (readonly [string, string])[];
  /** The storage nodes that wait too long for a sync of their log. */
  readonly overdueSyncs: readonly string[];
  /** The leading coordinator's findings. Those that a node's own work explains do not degrade the state. */
  readonly sickNodes: readonly SickNode[];
}

export interface ClusterView {
  readonly mode: 'standalone' | 'cluster';
  /** `protocols.redis_mode`, unless it is `auto`. */
  readonly chosenMode?: ClusterView['mode'] | undefined;
  /** The mode that clients are shown, which `sentinel.emulate_replication` also changes. Defaults to `mode`. */
  readonly shownMode?: ClusterView['mode'];
  readonly isClusterPort?: boolean;
  readonly clusterId: string;
  readonly tableVersion: number;
  /** The feature level that all members may use, or 0 before the first cluster table arrives. */
  readonly featureLevel: number;
  /** The highest epoch of any partition. */
  readonly currentEpoch: number;
  readonly partitionCount: number;
  readonly storeDefaults: NewStoreDefaults;
  /** True after CLUSTER REBALANCE STOP. */
  readonly rebalanceStopped: boolean;
  /** Undefined before the first cluster table arrives. */
  readonly tableSettings?: readonly TableSetting[] | undefined;
  readonly self: ClusterNodeView;
  readonly nodes: readonly ClusterNodeView[];
  /** The configured members that are not in the cluster. */
  readonly absent: readonly AbsentMember[];
  /** Returns undefined if this gateway has received no heartbeat from the node. */
  reportOf(nodeId: string): NodeReport | undefined;
  /** Computes the coverage by checking every partition. */
  coverage(): CoverageView;
  health(): HealthView;
  announcedShard(): AnnouncedShard;
  /** On a storage node's cluster port, the shards that take the place of {@link announcedShard}. */
  portShards?(): readonly PortShard[] | undefined;
  /** Undefined without `sentinel.emulate_replication`. With it, clients are not shown a Redis Cluster. */
  readonly emulatedRole?: EmulatedRole | undefined;
  /** Returns undefined if no leader has sent a heartbeat recently. */
  leader(): LeaderView | undefined;
  /** Returns undefined while there is a leader. */
  leaderless(): LeaderlessView | undefined;
  /** Whether a member's heartbeats have stopped. Without a leader, the cluster table does not record that. */
  isSilent(nodeId: string): boolean;
  /** Members that are kept marked as down for a while, although they may be reachable, because they were flapping. */
  heldBack(): readonly HeldBack[];
  /** Empty before the first cluster table arrives. */
  members(): readonly MemberView[];
  /** The moves in progress, ordered by partition. */
  moves(): readonly MoveView[];
  /** The share of the current rebalance that is done, from 0 to 99. Undefined if none is in progress. */
  rebalancePercent(): number | undefined;
  /** The replica counts of the partitions. Undefined before the first cluster table arrives. */
  replication(): ReplicationReport | undefined;
  /**
   * Counts the partitions that are not served yet or have a lagging owner, as last reported by their primaries. At 0,
   * any one node can stop safely.
   */
  laggingPartitions(): number;
  /** Describes how far the requested raises of replication factors are. Call it only while there are any. */
  raiseStatus(): string;
  /** The placement of partitions on storage nodes. Undefined before the first cluster table arrives. */
  ring(): RingReport | undefined;
}
