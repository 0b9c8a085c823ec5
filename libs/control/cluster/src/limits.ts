import { assert, BOUNDS, MAX_REPLICATION_FACTOR, SLOT_COUNT } from '#libs/foundation/kernel';

const KIB = 1024;

/** Limits on the contents of control plane messages. A message that exceeds them is rejected before it is built. */
export const CLUSTER_LIMITS = {
  /** Members of all roles together. Node indexes must fit in 16 bits. */
  maxNodes: 512,
  /** Coordinators per cluster. Each change waits for a majority of them. */
  maxCoordinators: 15,
  maxPartitions: SLOT_COUNT,
  /** Owners per partition, and therefore the highest replication factor. */
  maxOwners: MAX_REPLICATION_FACTOR,
  /**
   * Owners of all partitions together, bounded because the table is one message. Allows three owners for each of 16,384
   * partitions, or eight for each of 4,096.
   */
  maxReplicas: 49_152,
  /** Concurrent partition moves. */
  maxMoves: 1024,
  maxStores: 256,
  /** Raises of the replication factors of all stores together. The store of consumer groups may exceed it. */
  maxRaisesInAll: 192,
  /** Key prefixes with their own TTL: per store, and across all stores. */
  maxTtlPrefixes: 32,
  maxTtlPrefixesInAll: 512,
  maxTtlPrefixBytes: 64,
  /** TOGETHER prefixes: per store, and across all stores apart from `bull:`. */
  maxTogetherPrefixes: 16,
  maxTogetherPrefixesInAll: 256,
  maxTogetherPrefixBytes: 64,
  /** Settings that are changed at run time. */
  maxSettings: 128,
  maxSettingPathLength: 64,
  /** UTF-8 bytes. */
  maxSettingValueBytes: 256,
  /** The total size of the gateway users that are changed at run time, the length of a name, and passwords per user. */
  maxUsersBytes: 34_304,
  maxUserNameLength: 128,
  maxPasswords: 4,
  /** The ACL rules of one user, as text. */
  maxUserRulesBytes: 4 * KIB,
  /** Function libraries: their number, their total size (see {@link libraryCapacityBytes}), and the length of a name. */
  maxLibraries: 256,
  maxLibrariesBytes: 256 * KIB,
  maxFunctionNameLength: 256,
  /** Search indexes of all stores, the size of one definition, and the length of a name. They share the libraries' capacity. */
  maxIndexes: 1024,
  maxIndexBytes: 32 * KIB,
  maxIndexNameLength: 256,
  /** The markers of HISTORY-FORGET in one store, and their size. They also share the libraries' capacity. */
  maxForgetMarkers: 1024,
  maxForgetMarkersBytes: 64 * KIB,
  /** The highest store id. Store ids have 16 bits on the wire. */
  maxStoreId: 0xffff,
  /** Changes in one request. */
  maxChangesAtOnce: 64,
  /** Partitions that one decision fails over, so that the decision fits one log entry. The rest follow immediately. */
  maxFailoversAtOnce: 4096,
  /** Events in one entry of the coordinators' log. */
  maxEventsAtOnce: 0x7fff,
  /** Change requests that are remembered, so that a retried request is not applied twice. */
  maxRememberedRequests: 256,
  /** Relative share of partitions of one storage node. */
  maxWeight: 64,
  /** Characters in a zone name or software version. */
  maxLabelLength: 64,
  maxHostLength: 253,
  /** Characters of a reason or an event's field. */
  maxReasonLength: 1024,
  maxTableBytes: BOUNDS.maxFrameBytes,
  maxHeartbeatBytes: 64 * KIB,
  /** Databases of named stores that a heartbeat lists. Each takes at most 32 bytes. */
  maxReportedDatabases: 512,
  /** Size of move reports, leave messages, table requests and cluster events. */
  maxMessageBytes: 64 * KIB,
  /** Size of pings, probes and their replies. */
  maxProbeBytes: 256,
  /** The longest time that a member waits for the target's reply in an indirect probe. */
  maxProbeTimeoutMs: 60_000,
  /** Names of capabilities in a heartbeat. */
  maxCapabilities: 32,
  /** Earlier processes with the same data folder that a heartbeat lists. */
  maxPredecessors: 64,
  /** Databases whose keys a heartbeat counts. */
  maxDatabases: 256,
  /** Moves that a heartbeat reports. */
  maxReportedMoves: 1024,
  /** Lagging partitions that a heartbeat lists. Any others are counted but not identified. */
  maxReportedLagging: 1024,
  /** Members that the leader's heartbeat names as held back. */
  maxReportedHeldBack: 64,
  /** Delayed replicas in one heartbeat. */
  maxReportedDelays: 64,
  /** Sick storage nodes in the leader's heartbeat. */
  maxReportedSickNodes: 256,
  /** Epochs of each kind (served, failed) in one report. A node with more sends several reports. */
  maxEpochReports: 2048,
  maxEventFields: 32,
  /** Retained events in one reply, and the size of that reply. */
  maxListedEvents: 1_000,
  maxListedEventsBytes: 512 * KIB,
  /** Superseded incarnations that are remembered per node id. */
  maxSuperseded: 16,
  /** Size of a coordinator's state: the table and each node's superseded incarnations. */
  maxStateBytes: 2 * BOUNDS.maxFrameBytes,
} as const;

assert(CLUSTER_LIMITS.maxNodes < 0x7fff, 'indexes of nodes must fit Int16Array');

/** Tag, length, partition, epoch, reason. */
const LARGEST_EPOCH_REPORT_BYTES = 14;
assert(
  2 * CLUSTER_LIMITS.maxEpochReports * LARGEST_EPOCH_REPORT_BYTES + 512 < CLUSTER_LIMITS.maxMessageBytes,
  'the largest report of epochs must fit one message',
);

/** Allows for names, lengths, tags and numbers in addition to the longest texts. */
const LARGEST_NODE_BYTES = 3 * 64 + CLUSTER_LIMITS.maxHostLength + 56;
const LARGEST_PARTITION_BYTES = 16;
const LARGEST_MOVE_BYTES = 16;
const LARGEST_COPY_BYTES = 2;
/** The name, 187 bytes for the other fields at their longest, the prefix `bull:`, and a share of all stores' raises. */
const RAISE_BYTES_PER_STORE = 16;
const LARGEST_STORE_BYTES = 64 + 187 + 13 + RAISE_BYTES_PER_STORE;
const LARGEST_RAISE_BYTES = 20;
assert(
  (CLUSTER_LIMITS.maxRaisesInAll + CLUSTER_LIMITS.maxOwners) * LARGEST_RAISE_BYTES <=
    CLUSTER_LIMITS.maxStores * RAISE_BYTES_PER_STORE,
  'all raises of replication factors must fit the table',
);
const LARGEST_TOGETHER_PREFIX_BYTES = CLUSTER_LIMITS.maxTogetherPrefixBytes + 8;
const LARGEST_TTL_PREFIX_BYTES = CLUSTER_LIMITS.maxTtlPrefixBytes + 24;
const LARGEST_SETTING_BYTES = CLUSTER_LIMITS.maxSettingPathLength + CLUSTER_LIMITS.maxSettingValueBytes + 12;

/** Returns the size of the largest table with this number of partitions, without function libraries. */
function largestTableBytes(partitionCount: number): number {
  const replicas = Math.min(CLUSTER_LIMITS.maxReplicas, partitionCount * CLUSTER_LIMITS.maxOwners);
  // While an owner is being added or removed, the previous owners count too.
  const outgoing = replicas + partitionCount;
  return (
    CLUSTER_LIMITS.maxNodes * LARGEST_NODE_BYTES +
    partitionCount * LARGEST_PARTITION_BYTES +
    (replicas + outgoing) * LARGEST_COPY_BYTES +
    CLUSTER_LIMITS.maxMoves * LARGEST_MOVE_BYTES +
    CLUSTER_LIMITS.maxStores * LARGEST_STORE_BYTES +
    CLUSTER_LIMITS.maxTtlPrefixesInAll * LARGEST_TTL_PREFIX_BYTES +
    CLUSTER_LIMITS.maxTogetherPrefixesInAll * LARGEST_TOGETHER_PREFIX_BYTES +
    CLUSTER_LIMITS.maxUsersBytes +
    CLUSTER_LIMITS.maxSettings * LARGEST_SETTING_BYTES
  );
}

assert(
  largestTableBytes(CLUSTER_LIMITS.maxPartitions) < CLUSTER_LIMITS.maxTableBytes,
  'the largest table must fit one bus message',
);

/** Returns the total size of the function libraries that fit any table with this number of partitions. */
export function libraryCapacityBytes(partitionCount: number): number {
  return Math.min(CLUSTER_LIMITS.maxLibrariesBytes, CLUSTER_LIMITS.maxTableBytes - largestTableBytes(partitionCount));
}
