import type { DiskStats } from './disk-report.js';
import type { Endpoints, MemberRole, ReportedState } from '../table/member.js';
import type { FolderPosition } from './log-reports.js';
import type { SickNode, Vitals } from './sickness.js';
import type { StorePlacement } from '../table/cluster-table.js';

/** The message that every member publishes once per heartbeat interval. The first one announces the member. */
export interface Heartbeat {
  /** The highest feature level that the member's release supports. */
  readonly featureLevel: number;
  /** Name of the cluster, as in the subject. */
  readonly cluster: string;
  readonly nodeId: string;
  readonly role: MemberRole;
  /** Chosen at random by each process at startup, from 1 to 2^53 - 1. */
  readonly incarnation: number;
  readonly softwareVersion: string;
  readonly endpoints: Endpoints;
  readonly zone: string;
  /** The node's relative share of the partitions, at least 1. Used only for storage nodes. */
  readonly weight: number;
  /** The highest table version that the member has applied; 0 if none. */
  readonly tableVersion: number;
  /** The id of the cluster that the member belongs to; empty if it knows none. */
  readonly clusterId: string;
  readonly state: ReportedState;
  readonly stats: MemberStats;
  /** Progress of the moves of which this member is the source. */
  readonly moves: readonly MoveProgress[];
  /** The optional capabilities of the member's process, such as zstd. Each name is a short token. */
  readonly capabilities: readonly string[];
  /** Sent only by coordinators. */
  readonly raft?: RaftReport;
  /** Sent only by storage nodes that replicate. */
  readonly replication?: ReplicationStatus | undefined;
  /**
   * Sent only by storage nodes with persistence: the id of the cluster whose entries were in the data folder when the
   * process started. Empty if the folder held none.
   */
  readonly keptClusterId?: string;
  /** Sent by a storage node that offers its entries to a new cluster: the TOGETHER prefixes of its store `default`. */
  readonly keptTogether?: readonly string[];
  /** Sent with `keptTogether` if a change of those prefixes has ever begun. */
  readonly keptPlacement?: StorePlacement;
  /** The last store id that a storage node's data folder has seen, unless the cluster's table has reached it. */
  readonly keptStoreId?: number;
  /** If `keptClusterId` is empty: incarnations of earlier processes that used this data folder but saved no table. */
  readonly predecessors?: readonly number[];
  /** Sent by a storage node until it is admitted, unless it already knows that its folder lacks data. */
  readonly folderPosition?: FolderPosition;
  /** Sent only by storage nodes. */
  readonly delays?: DelayReport | undefined;
  /** Sent only by storage nodes. */
  readonly vitals?: Vitals | undefined;
  /** Sent only by a gateway that Sentinel clients may use. */
  readonly sentinel?: SentinelReport | undefined;
  /** The address of a NATS server that has recently replied slowly to the member. */
  readonly slowNatsServer?: string | undefined;
  /** How long a coordinator's current write to its Raft log has taken. */
  readonly raftWriteWaitMs?: number | undefined;
  /** The member ignores coordinators whose table has a lower fence. */
  readonly fence?: number;
}

export interface SentinelReport {
  /** The advertised Sentinel port. */
  readonly port: number;
  /** The gateway with the lowest rank is the master. */
  readonly rank: number;
}

/** The delays that a storage node measures itself. Gateways derive the cluster's health from them. */
export interface DelayReport {
  /** The total time for which the process has not run its timers since it started. */
  readonly stalledMs: number;
  /** The longest wait for an acknowledgement since the last heartbeat, for each replica that was delayed. */
  readonly replicas: readonly { readonly nodeId: string; readonly lagMs: number }[];
}

/** The contents that a storage node found in its data folder at startup. */
export type FolderReport = Pick<
  Heartbeat,
  'keptClusterId' | 'keptTogether' | 'keptPlacement' | 'keptStoreId' | 'predecessors' | 'folderPosition'
>;

/**
 * The replication status of the partitions of which a storage node is the current or designated primary, under the
 * table version in its heartbeat. Only partitions with a problem are listed. A healthy node's heartbeat therefore stays
 * small, and one heartbeat describes all of its partitions, so a newly elected coordinator need not query the node.
 */
export interface ReplicationStatus {
  /** Number of partitions that the node does not serve yet, or in which some owner is behind the primary. */
  readonly laggingCount: number;
  /** The lagging partitions that fit in the heartbeat. If the list is incomplete, unlisted partitions are unknown. */
  readonly lagging: readonly LaggingPartition[];
  /**
   * How far the node's clock is ahead, in milliseconds. Set only if the clock differs from those of most other nodes by
   * more than the allowed skew, or did so recently. Such a node should not lead a partition that another owner can
   * lead.
   */
  readonly clockErrorMs?: number | undefined;
  /** Set while a store waits for a higher replication factor. */
  readonly raise?: RaiseReport | undefined;
  /** Set while replicas on this node have lost entries. It covers all partitions, not only those that the node leads. */
  readonly gaps?: GapReport | undefined;
}

/** The replicas that can neither lead nor vouch for a new primary until they have received a snapshot. */
export interface GapReport {
  /** Whether the entries did not fit in memory at startup. Otherwise the log was damaged, removed or rolled back. */
  readonly lacksMemory: boolean;
  /** By partition. Bit r - 1 is set if the stores with replication factor r have lost entries in it. */
  readonly factors: Uint8Array;
}

/** A storage node's progress towards the switch to higher replication factors. */
export interface RaiseReport {
  /** The number of partitions that the node leads and whose future replicas have not caught up. */
  readonly uncopied: number;
  /** Whether the node is behind in publishing such a store's changes to JetStream. */
  readonly isPublishing: boolean;
  /** The switch epoch for which the node is ready, and the time of its last change. Both are 0 if it is not ready. */
  readonly readyEpoch: number;
  readonly readyAtMs: number;
}

export interface LaggingPartition {
  readonly partition: number;
  readonly epoch: number;
  /** Bit r is set if the owner at position r lags. The primary's own bit means that it does not serve yet. */
  readonly owners: number;
}

/** A coordinator's status in the Raft group. */
export interface RaftReport {
  /** The coordinator's id in the Raft group, from 1 to 2^32 - 1. Chosen at random once per disk. */
  readonly raftId: number;
  readonly term: number;
  readonly isLeader: boolean;
  /** Node ids of all coordinators, according to this coordinator's configuration. */
  readonly coordinators: readonly string[];
  /** Sent only by the leader: members that are held back because they flapped too often. */
  readonly heldBack?: readonly HeldBack[];
  /** Sent only by the leader. */
  readonly sickNodes?: readonly SickNode[];
  /** The coordinator's files hold no cluster state. */
  readonly isEmpty?: boolean;
  /** Storage nodes belong to a cluster that too few coordinators know. */
  readonly awaitsRecovery?: boolean;
}

/** A flapping member that is not readmitted yet, even if its heartbeats arrive. */
export interface HeldBack {
  readonly nodeId: string;
  readonly forMs: number;
}

/** A member's statistics. Counters are totals since the process started. */
export interface MemberStats {
  /** The store that the figures by database describe, if not `default`. It is not encoded: the asker knows it. */
  readonly describedStoreId?: number;
  readonly keys: number;
  readonly expiringKeys: number;
  readonly usedBytes: number;
  /** The memory limit of all the node's stores together. */
  readonly limitBytes: number;
  /** Key counts of the store `default`, indexed by database number. */
  readonly databaseKeys: readonly number[];
  readonly hits: number;
  readonly misses: number;
  readonly operations: number;
  readonly evicted: number;
  readonly expired: number;
  readonly connections: number;
  /** CPU time of the process, in whole milliseconds. */
  readonly cpuMs: number;
  readonly rssBytes: number;
  readonly stores: readonly StoreStats[];
  /** Whether the node rejects writes because its log cannot be written. */
  readonly logRefuses: boolean;
  /** Absent for other roles. */
  readonly details?: StorageDetails;
  /** Absent without a data folder. */
  readonly disk?: DiskStats;
}

/** The state of a storage node's log and checkpoints. */
export interface PersistenceStats {
  /** Whether the node has persistence. */
  readonly isLogging: boolean;
  /** The size of the log since the last checkpoint. */
  readonly logBytes: number;
  readonly checkpointBytes: number;
  /** Wall-clock time at which the last checkpoint, or recovery, completed. 0 without persistence. */
  readonly savedAtMs: number;
  /** The event records that the node has produced since its last complete checkpoint began. */
  readonly unsavedChanges: number;
  /** The number of checkpoints completed since the process started, and the duration of the last one. */
  readonly saves: number;
  readonly lastSaveMs: number;
  /** Whether a checkpoint is requested or being written. */
  readonly isSaving: boolean;
  readonly lastSaveFailed: boolean;
  /** Whether the data folder has an RDB file, which no save updates. */
  readonly hasRdbFile?: boolean;
}

/** Further statistics of a storage node, for INFO. */
export interface StorageDetails extends PersistenceStats {
  /** The keys in the partitions that the node serves as their primary. Summed over all nodes, each key counts once. */
  readonly served: readonly (Pick<StoreStats, 'storeId' | 'keys' | 'expiringKeys'> & {
    readonly expiringHashes: number;
    /** The same keys by database. Absent for `default`, and for a store that uses only database 0. */
    readonly databases?: readonly Readonly<
      Record<'database' | 'keys' | 'expiringKeys' | 'expiringHashes' | 'ttlMs', number>
    >[];
    /** The databases in which the node serves the lease of an import. Absent if there is none. */
    readonly leaseDatabases?: readonly number[];
  })[];
  /** How many of {@link MemberStats.databaseKeys} have an expiry. */
  readonly databaseExpiringKeys: readonly number[];
  /** How many of them are hashes in which a field has an expiry. */
  readonly databaseExpiringHashes: readonly number[];
  /** The lowest value of `databases` that hides none of the served keys. */
  readonly neededDatabases?: number;
  /** The sum of the log sequences of the partitions that the node serves. */
  readonly servedSequences: number;
  /** The keys that the node tracks for client-side caching, and the pairs of such a key and a client. */
  readonly trackedKeys: number;
  readonly trackedItems: number;
  /** Why the node cannot load the library for history and tiered stores. */
  readonly orderedFault?: string;
  readonly figures?: InfoFigures;
}

/** The figures of a storage node that only INFO shows. */
export interface InfoFigures {
  /** The bytes in use by the stores and by the JavaScript heap. */
  readonly allocatedBytes: number;
  /** The bytes of the segments and heap pages that hold them. */
  readonly activeBytes: number;
  /** The part of those that is in memory. */
  readonly residentBytes: number;
  /** The part of the stores' used bytes that holds no entries: indexes, filters and free space in pages. */
  readonly overheadBytes: number;
  /** The same for the store `default`. */
  readonly defaultOverheadBytes: number;
  /** The stores that are moving blocks to return memory. */
  readonly compactingStores: number;
  /** The blocks that they have moved. */
  readonly movedBlocks: number;
  /** The blocks for which they found no space. */
  readonly unmovedBlocks: number;
  /** The entries that they have moved. */
  readonly movedEntries: number;
  /** The entries that they have left in place. */
  readonly unmovedEntries: number;
  /** The parts of removed collections that wait to be freed. */
  readonly releasedTrees: number;
  /** The size of a sample of the entries that have an expiry. */
  readonly sampledExpiries: number;
  /** The entries in that sample whose expiry has passed. */
  readonly staleExpiries: number;
  /** How often the removal of expired entries has paused with work left. */
  readonly cappedExpirySlices: number;
  /** The operations that have waited for gateways to give up their leases, and the sum of their waits. */
  readonly leaseWaits: number;
  readonly leaseWaitUs: number;
  /** How long the current checkpoint has been written. */
  readonly savingMs: number;
  /** 1 if another checkpoint is to follow it. */
  readonly scheduledSaves: number;
  /** The bytes that wait to be written to the log. */
  readonly pendingLogBytes: number;
  /** 1 while the log is being synced. */
  readonly pendingSyncs: number;
  /** How often a sync has lasted two more seconds. */
  readonly delayedSyncs: number;
  /** The mean time to live in the sample, or 0: by database of the store `default`, and in the order of `served`. */
  readonly databaseTtlMs: readonly number[];
  readonly storeTtlMs: readonly number[];
}

/** A storage node's statistics for one store. */
export interface StoreStats {
  readonly storeId: number;
  readonly keys: number;
  readonly expiringKeys: number;
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** The time of the latest marker whose erased values are in none of the node's files. */
  readonly erasedAtMs?: number;
  /** The store's share of the member's counters. Absent while all are 0. */
  readonly counters?: Pick<MemberStats, 'hits' | 'misses' | 'expired' | 'evicted'>;
}

export interface MoveProgress {
  readonly partition: number;
  readonly bytesCopied: number;
}

/** Zero statistics, for members that hold no data and as initial values for the others. */
export const NO_STATS: MemberStats = {
  keys: 0,
  expiringKeys: 0,
  usedBytes: 0,
  limitBytes: 0,
  databaseKeys: [],
  hits: 0,
  misses: 0,
  operations: 0,
  evicted: 0,
  expired: 0,
  connections: 0,
  cpuMs: 0,
  rssBytes: 0,
  stores: [],
  logRefuses: false,
};
