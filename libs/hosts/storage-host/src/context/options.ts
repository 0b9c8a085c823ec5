import type { CompressionMode } from '#libs/data/engine';
import type { StreamLimits } from '#libs/foundation/ports';
import type { SyncPolicy } from '#libs/durability/event-log';
import { REPLICATION_BOUNDS } from '#libs/durability/replication';
import { PRESSURE_LEVELS, type PressureLevels } from './pressure-levels.js';
import type { RepairOptions } from './repair-options.js';

/** The settings of a storage node. They come from the configuration, or directly from a test or the simulator. */
export interface StorageOptions {
  /** The cluster name. It must be valid as one token of a bus subject. */
  readonly cluster: string;
  /** See {@link ClusterMemberOptions.clusterId}. */
  readonly clusterId?: string;
  readonly nodeId: string;
  /** Whether the node's only gateway is in the same process. Blocked clients are then served before later commands. */
  readonly isStandalone?: boolean;
  readonly softwareVersion: string;
  /** The highest feature level that this process supports. Defaults to the level of its release. */
  readonly featureLevel?: number;
  /** The optional capabilities that this process announces to the cluster. */
  readonly capabilities?: readonly string[];
  readonly advertise: { readonly host: string; readonly adminPort: number };
  readonly zone: string;
  readonly weight: number;
  readonly heartbeatMs: number;
  /** The timeout of a request for the cluster table, and the interval between retries. */
  readonly tableRequestMs: number;
  /** The memory limit for all stores of this node together. */
  readonly nodeMemoryBytes: number;
  /** The memory usage at which a store starts to reclaim space, evict and apply backpressure. */
  readonly pressureLevels: PressureLevels;
  /** Whether stores under memory pressure compress values. Tests use `always`, which compresses every value at once. */
  readonly compression: CompressionMode;
  readonly maxValueBytes: number;
  readonly maxKeyBytes: number;
  readonly maxArguments: number;
  /** The interval between sweeps, which run active expiry and other background maintenance. */
  readonly expirySweepMs: number;
  /** The most entries of one store that one slice of active expiry removes. */
  readonly expirySweepEntries: number;
  /** The most memory pages of one store that a sweep compacts. This frees memory even when there are no writes. */
  readonly reclaimPages: number;
  /** How many operations of a frame have their entries prefetched together. 0 disables prefetching. */
  readonly lookAheadOperations: number;
  /** The smallest store that is prefetched. Smaller stores mostly fit in the CPU caches. */
  readonly lookAheadStoreBytes: number;
  /** The most keys that one sweep visits to build filters, across all stores. */
  readonly filterSweepKeys: number;
  /** How long an operation may wait for a newer cluster table before it is returned to the gateway. */
  readonly parkMs: number;
  /** The size of one chunk of a partition move or snapshot transfer. */
  readonly moveChunkBytes: number;
  /** How many entries of partitions that have moved away are dropped in one step. A step drops at least one partition. */
  readonly dropEntries: number;
  /** How long a chunk of a partition move may stay unacknowledged before the move fails. */
  readonly moveAckMs: number;
  /** The rate limit for outgoing partition moves and, separately, for snapshot transfers. 0 means no limit. */
  readonly moveBytesPerSecond: number;
  /** How long a stopping node waits for other nodes to take over its partitions. 0 means that it does not wait. */
  readonly drainTimeoutMs: number;
  /** How long an `available` partition waits for an absent owner if its majority depends on a damaged or rolled-back log. */
  readonly lostAfterMs: number;
  /** The size of the replication backlog: the recent records kept in memory for replicas that fall behind. */
  readonly backlogBytes: number;
  /** The clock skew between storage nodes that causes a warning. A node never adopts a time that is further ahead. */
  readonly maxClockSkewMs: number;
  readonly changes: ChangeOptions;
  readonly repair: RepairOptions;
  readonly transactions: TransactionOptions;
  /** Enables the WAL and checkpoints. Without them, the node's data is lost when the process ends. */
  readonly persistence?: PersistenceOptions;
}

/** The bounds of transactions. The configuration's section `transactions` describes each. */
export interface TransactionOptions {
  readonly maxBytes: number;
  readonly maxWatchedKeys: number;
  readonly maxRunMs: number;
  readonly lockTimeoutMs: number;
}

/** Where the changes of stores with a change feed are published. */
export interface ChangeOptions {
  /** Whether changes are published on the bus. */
  readonly publish: boolean;
  /** If set, changes are published to a JetStream stream with these limits. */
  readonly stream: StreamLimits | undefined;
}

/** The settings of the WAL and its checkpoints. */
export interface PersistenceOptions {
  /** When the WAL is synced to disk, like Redis's `appendfsync`. It can be changed at runtime. */
  readonly sync: SyncPolicy;
  readonly segmentBytes: number;
  /** The minimum growth of the WAL since the last checkpoint before the next one starts. */
  readonly checkpointBytes: number;
  /** How much of the WAL is kept beyond what recovery needs, for lagging replicas and feed readers. Defaults to 0. */
  readonly retentionBytes?: number;
  /**
   * Whether a damaged WAL is truncated at the damage and the data is fetched again from other owners. Defaults to true.
   * If there are no other owners, the node starts only with {@link acceptsLoss}.
   */
  readonly healsDamage?: boolean;
  /** Whether the node may rejoin with an empty data folder, or with a damaged or missing WAL. Defaults to false. */
  readonly acceptsLoss?: boolean;
  /** The memory that the stores may use during replay, if that exceeds the node's limit. Defaults to 0. */
  readonly replayBytes?: number;
  /** Whether the node trusts a data folder that is older than what it had acknowledged. Defaults to false. */
  readonly acceptsRollback?: boolean;
  /** Identifies the current boot of the machine, below 2^53. Without it, only the loss of synced data is detected. */
  readonly bootId?: number;
}

/** The defaults of the settings that do not identify the node. */
export const STORAGE_DEFAULTS = {
  heartbeatMs: 500,
  tableRequestMs: 500,
  nodeMemoryBytes: 1024 * 1024 * 1024,
  pressureLevels: PRESSURE_LEVELS,
  compression: 'on',
  maxValueBytes: 64 * 1024 * 1024,
  maxKeyBytes: 64 * 1024,
  maxArguments: 1024 * 1024,
  expirySweepMs: 50,
  expirySweepEntries: 8_192,
  reclaimPages: 4,
  lookAheadOperations: 32,
  lookAheadStoreBytes: 2 * 1024 * 1024,
  filterSweepKeys: 2_048,
  parkMs: 250,
  moveChunkBytes: 32 * 1024,
  dropEntries: 6_000,
  backlogBytes: REPLICATION_BOUNDS.backlogBytes,
  moveAckMs: 2_000,
  maxClockSkewMs: 500,
  moveBytesPerSecond: 0,
  drainTimeoutMs: 30_000,
  lostAfterMs: 15_000,
  changes: { publish: false, stream: undefined },
  repair: { isEnabled: true, intervalMs: 3_600_000, bytesPerSecond: 8 * 1024 * 1024 },
  transactions: { maxBytes: 65 * 1024 * 1024, maxWatchedKeys: 100_000, maxRunMs: 0, lockTimeoutMs: 1_000 },
} as const satisfies Partial<StorageOptions>;
