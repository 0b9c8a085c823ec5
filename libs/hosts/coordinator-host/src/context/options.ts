import {
  CLUSTER_LIMITS,
  DEFAULT_STORE_NAME,
  FEATURE_LEVEL,
  isPartitionCount,
  storeFaults,
  storeFromPreset,
  type Endpoints,
  type StoreChanges,
  type StoreDefinition,
} from '#libs/control/cluster';
import {
  DEFAULT_DETECTOR_OPTIONS,
  membershipFaults,
  type DetectorOptions,
  type MembershipOptions,
} from '#libs/control/membership';
import type { RingOptions } from '#libs/control/ring';
import { isSubjectToken } from '#libs/protocol/wire';
import { DEFAULT_RAFT_OPTIONS, raftTiming, type RaftOptions } from '../raft/raft-timing.js';

const GROUP_ID_OR_NONE = /^(?:[0-9a-f]{32})?$/;

/**
 * The options of a coordinator. All except `cluster` and `nodeId` have a default in
 * {@link DEFAULT_COORDINATOR_OPTIONS}.
 */
export interface CoordinatorOptions {
  /** The cluster name. It must be a valid subject token. */
  readonly cluster: string;
  /**
   * The id of the only cluster that this coordinator may found or join. If empty, it joins any, or founds one with a
   * random id.
   */
  readonly clusterId: string;
  readonly nodeId: string;
  readonly endpoints: Endpoints;
  readonly softwareVersion: string;
  /** The highest feature level that this process supports. It must not exceed the level of its release. */
  readonly featureLevel: number;
  /** True if all members run in this process. They then all run this release. */
  readonly isStandalone: boolean;
  readonly zone: string;
  /**
   * The node ids of all coordinators, in the same order on each. The first one founds the group. Empty means only this
   * one.
   */
  readonly coordinators: readonly string[];
  readonly raft: RaftOptions;
  /**
   * How long a coordinator without a group listens for an existing cluster of its name before it founds one. Use 0 only
   * if no other coordinator can exist.
   */
  readonly foundingListenMs: number;
  /** The heartbeat interval, both of this coordinator and as expected from other members. */
  readonly heartbeatMs: number;
  /** A member is suspected after this time without a heartbeat. */
  readonly suspectAfterMs: number;
  /** A member is declared down after this time without a heartbeat. */
  readonly downAfterMs: number;
  /** How the failure detector distinguishes failed members from slow ones, within the two limits above. */
  readonly failureDetector: DetectorOptions;
  /** A member that owns no partitions is removed from the table after this time without a heartbeat. */
  readonly forgetAfterMs: number;
  /**
   * If most storage nodes are silent for this long, they count as lost. The remaining nodes then continue without them,
   * for the stores that allow it.
   */
  readonly lostAfterMs: number;
  /**
   * The replicas of a storage node are reassigned to live nodes after it has been absent for this long, if its
   * partitions have other owners.
   */
  readonly replaceAfterMs: number;
  /** The node ids of the gateways and storage nodes that may join. If empty, any node may join. */
  readonly members: readonly string[];
  /** The interval at which an unchanged table is published again. */
  readonly tableBeaconMs: number;
  /** A new cluster is formed as soon as this many storage nodes are ready. With 0, only `formationDelayMs` applies. */
  readonly expectedStorageNodes: number;
  /** A new cluster is formed with the nodes present at most this long after the first storage node is ready. */
  readonly formationDelayMs: number;
  /** The partition count of a new cluster: a power of two from 1 to 16384. */
  readonly partitionCount: number;
  /**
   * How partitions are assigned to nodes. It must be the same on all coordinators, because any of them can become the
   * leader.
   */
  readonly ring: RingOptions;
  /** Whether the leader moves partitions to match the placement. */
  readonly rebalance: boolean;
  /** Whether a storage node that is much slower than its peers gives up its primaries. */
  readonly demoteSlowNodes: boolean;
  /** The delay between a membership change and rebalancing, so that several changes cause only one rebalancing. */
  readonly rebalanceDelayMs: number;
  /** 0 chooses by the number of replicas. */
  readonly maxConcurrentMoves: number;
  /** A partition move is aborted after this time without progress. */
  readonly moveTimeoutMs: number;
  /** The delay after an aborted move before new moves start. */
  readonly moveRetryMs: number;
  /** The stores of a new cluster. Any that an existing cluster lacks are added to it. */
  readonly stores: readonly StoreDefinition[];
  /** The stores whose TOGETHER prefixes are a default, not a setting. An existing store may differ without a warning. */
  readonly storesWithDefaultPlacement?: readonly string[];
  /** Applied to an existing store `default` whenever this coordinator becomes the leader. */
  readonly defaultStoreChanges?: StoreChanges | undefined;
  /** The retention of an existing store `default` is raised to this whenever this coordinator becomes the leader. */
  readonly minDefaultHistoryMs?: number;
  /** Its `MAXHISTORY` is raised to this in the same way. */
  readonly minDefaultHistoryBytes?: number;
  /** The number of databases of a new cluster. That of an existing one is raised to this in the same way. */
  readonly databases?: number | undefined;
}

/** The options that have no default. */
export type CoordinatorIdentity = Pick<CoordinatorOptions, 'cluster' | 'nodeId'>;

export const DEFAULT_COORDINATOR_OPTIONS: Omit<CoordinatorOptions, keyof CoordinatorIdentity> = {
  clusterId: '',
  endpoints: { host: '127.0.0.1', respPort: 0, httpPort: 0, adminPort: 0 },
  softwareVersion: '',
  featureLevel: FEATURE_LEVEL,
  isStandalone: false,
  zone: '',
  heartbeatMs: 500,
  suspectAfterMs: 1500,
  downAfterMs: 3000,
  failureDetector: DEFAULT_DETECTOR_OPTIONS,
  forgetAfterMs: 60_000,
  lostAfterMs: 15_000,
  replaceAfterMs: 60_000,
  members: [],
  tableBeaconMs: 2000,
  expectedStorageNodes: 0,
  formationDelayMs: 1500,
  partitionCount: 256,
  ring: {},
  rebalance: true,
  demoteSlowNodes: true,
  rebalanceDelayMs: 1000,
  maxConcurrentMoves: 0,
  moveTimeoutMs: 15_000,
  moveRetryMs: 2000,
  coordinators: [],
  foundingListenMs: 0,
  raft: DEFAULT_RAFT_OPTIONS,
  stores: [storeFromPreset('general', { name: DEFAULT_STORE_NAME, memoryLimitBytes: 1024 * 1024 * 1024 })],
};

/** Fills in the defaults. Throws RangeError if the options are invalid or inconsistent. */
export function coordinatorOptions(given: CoordinatorIdentity & Partial<CoordinatorOptions>): CoordinatorOptions {
  const merged = { ...DEFAULT_COORDINATOR_OPTIONS, ...given };
  const options = merged.coordinators.length > 0 ? merged : { ...merged, coordinators: [merged.nodeId] };
  demand(isSubjectToken(options.cluster), 'cluster: use 1 to 64 letters, digits, "-" and "_"');
  demand(GROUP_ID_OR_NONE.test(options.clusterId), 'clusterId: use 32 hexadecimal digits in lower case');
  demand(isSubjectToken(options.nodeId), 'nodeId: use 1 to 64 letters, digits, "-" and "_"');
  demand(isPartitionCount(options.partitionCount), 'partitionCount: use a power of two from 1 to 16384');
  demand(options.heartbeatMs > 0, 'heartbeatMs: must be more than 0');
  demand(options.heartbeatMs < options.suspectAfterMs, 'suspectAfterMs: must be more than heartbeatMs');
  demand(options.suspectAfterMs < options.downAfterMs, 'downAfterMs: must be more than suspectAfterMs');
  demand(options.downAfterMs < options.forgetAfterMs, 'forgetAfterMs: must be more than downAfterMs');
  demand(options.downAfterMs < options.replaceAfterMs, 'replaceAfterMs: must be more than downAfterMs');
  const { coordinators } = options;
  demand(coordinators.every(isSubjectToken), 'coordinators: use 1 to 64 letters, digits, "-" and "_"');
  demand(new Set(coordinators).size === coordinators.length, 'coordinators: a name occurs twice');
  demand(
    coordinators.length <= CLUSTER_LIMITS.maxCoordinators,
    `coordinators: at most ${CLUSTER_LIMITS.maxCoordinators}`,
  );
  raftTiming(options.raft);
  const detectorFaults = membershipFaults(monitorOptions(options));
  demand(detectorFaults.length === 0, `failureDetector: ${detectorFaults.join('; ')}`);
  demand(options.maxConcurrentMoves >= 0, 'maxConcurrentMoves: must not be negative');
  demand(options.stores.length <= CLUSTER_LIMITS.maxStores, `stores: at most ${CLUSTER_LIMITS.maxStores}`);
  const faults = options.stores.flatMap(storeFaults);
  demand(faults.length === 0, `stores: ${faults.join('; ')}`);
  return options;
}

/** Selects the options of the failure detector. */
export function monitorOptions(options: CoordinatorOptions): MembershipOptions {
  const { heartbeatMs: intervalMs, suspectAfterMs, downAfterMs, failureDetector } = options;
  return { intervalMs, suspectAfterMs, downAfterMs, ...failureDetector };
}

function demand(condition: boolean, message: string): void {
  if (!condition) throw new RangeError(message);
}
