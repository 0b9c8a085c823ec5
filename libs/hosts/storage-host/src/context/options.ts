import type { SyncPolicy } from '#libs/durability/event-log';
import { REPLICATION_BOUNDS } from '#libs/durability/replication';
import { PRESSURE_LEVELS, type PressureLevels } from './pressure-levels.js';
import type { RepairOptions } from './repair-options.js';

/** Settings of a storage node; the configuration fills them in, tests and the simulator give their own. */
export interface StorageOptions {
  /** Cluster name: a subject token. */
  readonly cluster: string;
  /** See {@link ClusterMemberOptions.clusterId}. */
  readonly clusterId?: string;
  readonly nodeId: string;
  readonly softwareVersion: string;
  /** The highest feature level that this process works at; that of its release where it is left out. */
  readonly featureLevel?: number;
  /** What this process can do beyond its release, as the cluster is told. */
  readonly capabilities?: readonly string[];
  readonly advertise: { readonly host: string; readonly adminPort: number };
  readonly zone: string;
  readonly weight: number;
  readonly heartbeatMs: number;
  /** How long to wait for an answer when asking for the cluster table, and between two tries. */
  readonly tableRequestMs: number;
  /** Memory of all stores of this node together. */
  readonly nodeMemoryBytes: number;
  /** From which share of its memory on something is done about a store. */
  readonly pressureLevels: PressureLevels;
  readonly maxValueBytes: number;
  readonly maxKeyBytes: number;
  readonly maxArguments: number;
  /** Active expiry: how often, and at most how many entries of a store in one slice of time (expiry-slices.ts). */
  readonly expirySweepMs: number;
  readonly expirySweepEntries: number;
  /** Log pages cleaned at most each time, so that removals give their memory back although nothing is stored. */
  readonly reclaimPages: number;
  /** Operations of a frame whose entries are loaded together before the first of them is executed; 0 = none. */
  readonly lookAheadOperations: number;
  /** That is done once a store uses so many bytes; smaller ones lie in the processor's caches for the most part. */
  readonly lookAheadStoreBytes: number;
  /** Keys that filters being built visit at most each time, over all stores. */
  readonly filterSweepKeys: number;
  /** How long an operation may wait here for a newer cluster table before it is sent back. */
  readonly parkMs: number;
  /** Partition copies: bytes per message, and how long one may stay unacknowledged. */
  readonly moveChunkBytes: number;
  readonly moveAckMs: number;
  /** Partition copies from this node, all together; 0 for no limit. */
  readonly moveBytesPerSecond: number;
  /** The longest that a node which stops waits until others have its partitions; 0 for not at all. */
  readonly drainTimeoutMs: number;
  /** The last records of all groups, kept in memory for replicas that lack a little. */
  readonly backlogBytes: number;
  /** By how much clocks of storage nodes may differ before people are told; none follows one that is further ahead. */
  readonly maxClockSkewMs: number;
  readonly changes: ChangeOptions;
  /** Comparing copies with those of other owners. */
  readonly repair: RepairOptions;
  /** Entries outlive the process, in a log on the node's disk; undefined: nothing is kept. */
  readonly persistence?: PersistenceOptions;
}

/** Change feeds of those stores that have one. */
export interface ChangeOptions {
  /** Whether changes are published on the bus. */
  readonly publish: boolean;
  /** Where they go to JetStream: how its stream is made. */
  readonly stream: StreamLimits | undefined;
}

/** Retention limits and replication factor of the JetStream stream. */
export interface StreamLimits {
  readonly maxBytes: number;
  readonly maxAgeMs: number;
  readonly replicas: number;
}

export interface PersistenceOptions {
  /** When the log is forced to the disk, as Redis's `appendfsync`; may be changed while the node runs. */
  readonly sync: SyncPolicy;
  readonly segmentBytes: number;
  /** Log behind the last checkpoint that makes the next one due, at least. */
  readonly checkpointBytes: number;
  /** Log that no restart needs and that stays for replicas and readers of changes that were away; none by default. */
  readonly retentionBytes?: number;
  /**
   * Whether a log that is damaged is cut there, and what the node had copied anew from other owners; by default it is. Where there are none
   * the node does not start, unless it accepts the loss.
   */
  readonly healsDamage?: boolean;
  /** Whether the node may take its place again with an empty data folder, or with what is left of a damaged log; by default it may not. */
  readonly acceptsLoss?: boolean;
}

export const STORAGE_DEFAULTS = {
  heartbeatMs: 500,
  tableRequestMs: 500,
  nodeMemoryBytes: 1024 * 1024 * 1024,
  pressureLevels: PRESSURE_LEVELS,
  maxValueBytes: 64 * 1024 * 1024,
  maxKeyBytes: 64 * 1024,
  maxArguments: 1024 * 1024,
  expirySweepMs: 50,
  expirySweepEntries: 8_192,
  reclaimPages: 4,
  lookAheadOperations: 32,
  lookAheadStoreBytes: 16 * 1024 * 1024,
  filterSweepKeys: 2_048,
  parkMs: 250,
  moveChunkBytes: 32 * 1024,
  backlogBytes: REPLICATION_BOUNDS.backlogBytes,
  moveAckMs: 2_000,
  maxClockSkewMs: 500,
  moveBytesPerSecond: 0,
  drainTimeoutMs: 30_000,
  changes: { publish: false, stream: undefined },
  repair: { isEnabled: true, intervalMs: 3_600_000, bytesPerSecond: 8 * 1024 * 1024 },
} as const satisfies Partial<StorageOptions>;
