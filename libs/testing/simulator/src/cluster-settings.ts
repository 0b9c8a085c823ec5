/**
 * The size of a simulated cluster and the settings of its hosts. Production timings are shortened, so that a run of a
 * few seconds exercises everything.
 */
import { newStore, type NewStoreOptions, type StoreDefinition } from '#libs/control/cluster';
import type { BusyReporterOptions, ExtensionLimits } from '#libs/hosts/cluster-member';
import { DEFAULT_RAFT_OPTIONS, type CoordinatorIdentity, type CoordinatorOptions } from '#libs/hosts/coordinator-host';
import { GATEWAY_DEFAULTS, type GatewayOptions } from '#libs/hosts/gateway-host';
import type { Level } from '#libs/testing/linearizability';
import { STORAGE_DEFAULTS, type PersistenceOptions, type StorageOptions } from '#libs/hosts/storage-host';
import { SimRng } from './sim-rng.js';

export interface ClusterSettings {
  /** The size that each disk reports, which determines its reserve. Without it, disks cannot be filled. */
  readonly volumeBytes?: number | undefined;
  readonly gathersQueues?: boolean | undefined;
  /** The share by which a process's monotonic clock may run fast. */
  readonly clockDrift?: number | undefined;
  readonly coordinators: number;
  /** Coordinators that are not started with the others. Each lists the others and itself as coordinators. */
  readonly spareCoordinators: number;
  readonly storageNodes: number;
  /** Storage nodes that are not started with the others. */
  readonly lateStorageNodes: number;
  readonly gateways: number;
  readonly partitionCount: number;
  /** Memory of each storage node. */
  readonly nodeBytes: number;
  /** The heartbeat interval of all members. Silence is measured in these intervals. */
  readonly heartbeatMs: number;
  /** Raft entries applied between two snapshots of a coordinator. */
  readonly snapshotEvery: number;
  /** The half-life of the coordinators' flap damping. */
  readonly flapHalfLifeMs: number;
  /** The maximum staleness of the gateways' copies of the filter of the store `default`. 0 disables them. */
  readonly nearStalenessMs: number;
  /** The maximum lag of replicas that serve reads of the store `default`. With 0, only primaries serve reads. */
  readonly replicaStalenessMs: number;
  /** Owners of each partition of the store `default`. */
  readonly replicas: number;
  /** The replication factor with which the store `default` begins, if the run raises it to `replicas`. */
  readonly firstReplicas?: number;
  /** Whether there is another store, {@link WIDE_STORE}, that has `replicas` replicas from the start. */
  readonly hasWideStore?: boolean;
  /** Whether there is a second store, {@link SINGLE_STORE}, with one replica. If so, not every owner has all stores. */
  readonly hasSingleStore: boolean;
  /** The consistency level at which clients read and write the store `default`. At QUORUM, it has the product's defaults. */
  readonly consistency: Level;
  /** Whether the store needs a majority for a failover even at the level ONE. */
  readonly isSafe?: boolean;
  /** Whether the store `default` is tiered. */
  readonly isTiered?: boolean;
  /** Whether each process of a storage node draws its own compression mode. Otherwise, storage nodes have no codec. */
  readonly mixesCompression?: boolean;
  /** Whether storage nodes have the disk for a history. */
  readonly allowsHistory?: boolean;
  /** Whether the store `default` has a change feed. */
  readonly hasChanges: boolean;
  /** When storage nodes sync their logs. If undefined, they have no logs and lose their data in a crash. */
  readonly storageSync: PersistenceOptions['sync'] | undefined;
  readonly tuning: StorageTuning;
  /** Replaces the defaults of these settings. */
  readonly locks?: LockTimes | undefined;
  /** Replaces the scaled default of `limits.max_pause_ms`. */
  readonly maxPauseMs?: number;
  /** Replaces the small limit of simulated clusters. With 0, the coordinators use their default. */
  readonly maxConcurrentMoves?: number;
  /** Whether the hosts keep their default timeouts, intervals and chunk sizes, so that simulated times are realistic. */
  readonly hasProductionTiming?: boolean;
}

/** `transactions.lock_timeout_ms` and `transactions.lock_wait_ms`. */
export interface LockTimes {
  readonly lockTimeoutMs: number;
  readonly lockWaitMs: number;
}

/** How much storage nodes retain for restarts, and for replicas and feed readers that must catch up. */
export interface StorageTuning {
  readonly checkpointBytes: number;
  readonly retentionBytes: number;
  readonly backlogBytes: number;
}

/** Small enough that a run includes several checkpoints. */
export const DEFAULT_TUNING: StorageTuning = {
  checkpointBytes: 12 * 1024,
  retentionBytes: 0,
  backlogBytes: STORAGE_DEFAULTS.backlogBytes,
};

export const DEFAULT_CLUSTER: ClusterSettings = {
  coordinators: 1,
  spareCoordinators: 0,
  storageNodes: 3,
  lateStorageNodes: 1,
  gateways: 2,
  partitionCount: 16,
  nodeBytes: 4 * 1024 * 1024,
  heartbeatMs: 100,
  snapshotEvery: 10_000,
  flapHalfLifeMs: 500,
  nearStalenessMs: 0,
  replicaStalenessMs: 0,
  replicas: 1,
  hasSingleStore: false,
  consistency: 'ONE',
  hasChanges: false,
  storageSync: undefined,
  tuning: DEFAULT_TUNING,
};

export const CLUSTER_NAME = 'sim';
/**
 * While the node of one of its partitions is down, the store waits for it. Only forgetting the node loses acknowledged
 * writes.
 */
export const SINGLE_STORE = 'single';
export const WIDE_STORE = 'wide';
/** The first coordinator, which founds the group. */
export const COORDINATOR = 'co1';
export const REQUEST_TIMEOUT_MS = 400;
/** The length of the silence, in heartbeats. */
const SUSPECT_AFTER_HEARTBEATS = 3;
const DOWN_AFTER_HEARTBEATS = 6;
export const DOWN_AFTER_MS = DOWN_AFTER_HEARTBEATS * DEFAULT_CLUSTER.heartbeatMs;
const VERSION = '0.0.0-sim';
const STORE_BYTES = 2 * 1024 * 1024;
const FALSE_POSITIVE_RATE = 0.01;
/** Small enough that a run includes many segments. */
const SEGMENT_BYTES = 4 * 1024;
/** Frequent enough that replicas are compared many times in a run. */
const REPAIR_EVERY_MS = 1_000;
const FAST_STORAGE_TIMING = {
  tableRequestMs: 100,
  parkMs: 60,
  moveChunkBytes: 64,
  dropEntries: 2,
  moveAckMs: 250,
  drainTimeoutMs: 2_000,
  repair: { isEnabled: true, intervalMs: REPAIR_EVERY_MS, bytesPerSecond: 1e9 },
} as const;

/** Whether some entries are persisted on only one node. The cluster waits for such a node while it is down. */
export function hasSingles({ hasSingleStore, replicas, storageSync }: ClusterSettings): boolean {
  return hasSingleStore || (replicas === 1 && storageSync !== undefined);
}

export function requestTimeoutOf({ hasProductionTiming }: ClusterSettings): number {
  return hasProductionTiming === true ? GATEWAY_DEFAULTS.requestTimeoutMs : REQUEST_TIMEOUT_MS;
}

/** The defaults of `limits.max_pause_ms` and `cluster.max_busy_ms`, in request timeouts. */
const MAX_PAUSE_TIMEOUTS = 30;
const MAX_BUSY_TIMEOUTS = 15;

export function pauseLimitsOf(settings: ClusterSettings): ExtensionLimits {
  const requestTimeoutMs = requestTimeoutOf(settings);
  return { requestTimeoutMs, maxPauseMs: settings.maxPauseMs ?? MAX_PAUSE_TIMEOUTS * requestTimeoutMs };
}

/** The share of random runs in which `limits.max_pause_ms` is 0, so that requests fail instead of waiting. */
const RUNS_WITHOUT_PAUSES = 0.25;

export function drawPauseLimit(seed: number): Pick<ClusterSettings, 'maxPauseMs'> {
  return new SimRng(seed).fork('pauses').chance(RUNS_WITHOUT_PAUSES) ? { maxPauseMs: 0 } : {};
}

const RUNS_WITH_COMPRESSION = 0.5;

export function drawCompression(seed: number): Pick<ClusterSettings, 'mixesCompression'> {
  return { mixesCompression: new SimRng(seed).fork('compression').chance(RUNS_WITH_COMPRESSION) };
}

/** Returns how long a gateway may extend its deadlines after a pause, as docs/internals/membership.md states it. */
export function graceAfterMs(settings: ClusterSettings, pauseMs: number): number {
  const timeoutMs = requestTimeoutOf(settings);
  return settings.maxPauseMs === 0 ? 0 : 1.25 * timeoutMs + Math.min(pauseMs, 2.5 * timeoutMs);
}

export function reporterSettings(settings: ClusterSettings, nodeId: string): BusyReporterOptions {
  const maxBusyMs = MAX_BUSY_TIMEOUTS * requestTimeoutOf(settings);
  return { cluster: CLUSTER_NAME, nodeId, heartbeatMs: settings.heartbeatMs, maxBusyMs };
}

export const coordinatorName = (index: number): string => `co${index + 1}`;
export const storageName = (index: number): string => `st${index + 1}`;
export const gatewayName = (index: number): string => `gw${index + 1}`;

export function coordinatorSettings(
  settings: ClusterSettings,
  nodeId: string,
): CoordinatorIdentity & Partial<CoordinatorOptions> {
  const { heartbeatMs } = settings;
  const founders = Array.from({ length: settings.coordinators }, (_, i) => coordinatorName(i));
  return {
    cluster: CLUSTER_NAME,
    nodeId,
    softwareVersion: VERSION,
    coordinators: founders.includes(nodeId) ? founders : [...founders, nodeId],
    heartbeatMs,
    expectedStorageNodes: settings.storageNodes,
    partitionCount: settings.partitionCount,
    ...(settings.hasProductionTiming !== true && fastCoordinatorTiming(settings)),
    stores: [
      newStore({
        name: 'default',
        together: [],
        memoryLimitBytes: STORE_BYTES,
        replicas: settings.firstReplicas ?? settings.replicas,
        replicaStalenessMs: settings.replicaStalenessMs,
        ...guaranteesOf(settings),
        changes: settings.hasChanges ? 'keys' : 'off',
        ...(settings.isTiered === true && { engine: 'tiered' }),
        filter: {
          enabled: settings.isTiered !== true,
          falsePositiveRate: FALSE_POSITIVE_RATE,
          nearStalenessMs: settings.nearStalenessMs,
        },
      }),
      ...(settings.hasSingleStore ? [plainStore(SINGLE_STORE, 1)] : []),
      ...(settings.hasWideStore === true ? [plainStore(WIDE_STORE, settings.replicas)] : []),
    ],
  };
}

/** A store at QUORUM names no option, so that the checks apply to the product's defaults. At ONE, it is a cache. */
function guaranteesOf({ consistency, isSafe }: ClusterSettings): Omit<NewStoreOptions, 'name'> {
  switch (consistency) {
    case 'ONE':
      return { consistency: 'one', failover: isSafe === true ? 'safe' : 'available', policy: 'sieve' };
    case 'QUORUM':
      return {};
    case 'ALL':
      return { consistency: 'all' };
  }
}

function plainStore(name: string, replicas: number): StoreDefinition {
  return newStore({ name, memoryLimitBytes: STORE_BYTES, replicas, together: [] });
}

function fastCoordinatorTiming(settings: ClusterSettings): Partial<CoordinatorOptions> {
  const { heartbeatMs, snapshotEvery } = settings;
  return {
    suspectAfterMs: SUSPECT_AFTER_HEARTBEATS * heartbeatMs,
    downAfterMs: DOWN_AFTER_HEARTBEATS * heartbeatMs,
    raft: { ...DEFAULT_RAFT_OPTIONS, compaction: { snapshotEvery, keepEntries: Math.floor(snapshotEvery / 4) } },
    failureDetector: {
      phiThreshold: 8,
      minStdMs: 20,
      probePeers: 3,
      probeTimeoutMs: 60,
      flapHalfLifeMs: settings.flapHalfLifeMs,
    },
    forgetAfterMs: 60_000,
    tableBeaconMs: 300,
    formationDelayMs: 1_000,
    rebalanceDelayMs: 150,
    maxConcurrentMoves: settings.maxConcurrentMoves ?? 3,
    moveTimeoutMs: 1_500,
    moveRetryMs: 200,
  };
}

export function storageSettings(
  settings: ClusterSettings,
  nodeId: string,
  overrides: Partial<PersistenceOptions> = {},
): StorageOptions {
  const { storageSync: sync, tuning } = settings;
  const { checkpointBytes, retentionBytes, backlogBytes } = tuning;
  return {
    ...STORAGE_DEFAULTS,
    cluster: CLUSTER_NAME,
    nodeId,
    softwareVersion: VERSION,
    advertise: { host: nodeId, adminPort: 6380 },
    zone: '',
    weight: 1,
    heartbeatMs: settings.heartbeatMs,
    nodeMemoryBytes: settings.nodeBytes,
    ...(settings.hasProductionTiming !== true && FAST_STORAGE_TIMING),
    backlogBytes,
    transactions: { ...STORAGE_DEFAULTS.transactions, ...settings.locks },
    ...(sync !== undefined && {
      persistence: { sync, segmentBytes: SEGMENT_BYTES, checkpointBytes, retentionBytes, ...overrides },
    }),
  };
}

export function gatewaySettings(settings: ClusterSettings, nodeId: string): GatewayOptions {
  return {
    ...GATEWAY_DEFAULTS,
    cluster: CLUSTER_NAME,
    nodeId,
    mode: 'cluster',
    softwareVersion: VERSION,
    advertise: { host: nodeId, respPort: 6379, httpPort: 8080, adminPort: 6380 },
    zone: '',
    heartbeatMs: settings.heartbeatMs,
    ...(settings.hasProductionTiming !== true && { tableRequestMs: 100 }),
    requestTimeoutMs: requestTimeoutOf(settings),
    maxInFlightOperations: 4_096,
    transactions: { ...GATEWAY_DEFAULTS.transactions, ...settings.locks },
    gathersQueues: settings.gathersQueues === true,
    users: new Map(),
  };
}
