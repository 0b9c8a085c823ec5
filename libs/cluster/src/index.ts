export { emptyFolderText, lacksFolder, sharesOf } from './decide-parts.js';
export { encodeClusterTable, decodeClusterTable, isPartitionCount } from './cluster-table-codec.js';
export {
  canAgree,
  isLive,
  hasSameRest,
  isReachable,
  NO_MOVE,
  NO_NODE,
  settledPartition,
  type ClusterTable,
  type TableSetting,
  type TableStore,
  type TableNode,
  type TablePartition,
} from './cluster-table.js';
export { decodeHeartbeat, encodeHeartbeat } from './heartbeat-codec.js';
export {
  NO_STATS,
  type FolderReport,
  type Heartbeat,
  type LaggingPartition,
  type MemberStats,
  type MoveProgress,
  type HeldBack,
  type RaftReport,
  type ReplicationStanding,
  type StoreStats,
} from './heartbeat.js';
export { CLUSTER_LIMITS } from './limits.js';
export { shareDecodedMessages } from './shared-decoding.js';
export {
  MEMBER_ROLES,
  NODE_STATUSES,
  REPORTED_STATES,
  type Endpoints,
  type MemberRole,
  type NodeStatus,
  type ReportedState,
} from './member.js';
export {
  decodeEpochReports,
  decodeEpochReportsReply,
  decodeIdLost,
  decodeRefused,
  decodeLeave,
  decodeMoveFinished,
  decodeMoveFinishedReply,
  decodeTableRequest,
  encodeEpochReports,
  encodeEpochReportsReply,
  encodeIdLost,
  encodeRefused,
  encodeLeave,
  encodeMoveFinished,
  encodeMoveFinishedReply,
  encodeTableRequest,
} from './requests-codec.js';
export {
  PROMOTION_FAILURES,
  type EpochReports,
  type EpochReportsReply,
  type EpochServed,
  type IdLost,
  type Refused,
  type Leave,
  type MoveFinished,
  type MoveFinishedReply,
  type PromotionFailed,
  type PromotionFailure,
  type TableRequest,
} from './requests.js';
export {
  decodePingReply,
  decodePingRequest,
  decodeProbeReply,
  decodeProbeRequest,
  encodePingReply,
  encodePingRequest,
  encodeProbeReply,
  encodeProbeRequest,
} from './probes-codec.js';
export type { Ping, PingReply, ProbeReply, ProbeRequest } from './probes.js';
export { RoutingTable } from './routing-table.js';
export {
  replicationReport,
  replicationShortage,
  smallestFactor,
  wantedOwners,
  type ReplicationInput,
  type ReplicationReport,
  type ReplicationShortage,
} from './replication.js';
export { canSpare } from './spared-owner.js';
export {
  canBegin,
  hasSafeCopies,
  mayReturnEmpty,
  safeFactors,
  storeHiddenBy,
  storesGoneWith,
  storesMissingAt,
  withPlaceOf,
} from './store-copies.js';
export { type ClusterUser, passwordHash, userFault } from './user.js';
export { editedUser, isUserEdit, newUser, type UserEdit } from './user-edits.js';
export {
  CAPABILITIES,
  FEATURE_LEVEL,
  type Feature,
  FEATURES,
  FIRST_FEATURE_LEVEL,
  FORMAT_VERSION,
  isUsed,
  OLDEST_FORMAT_VERSION,
  PROBES,
  REPLICATION,
  ZSTD,
} from './versions.js';
export { decodeChangeReply, decodeChangeRequest, encodeChangeReply, encodeChangeRequest } from './changes-codec.js';
export {
  NO_QUORUM_AFTER_MS,
  REFUSAL_CODES,
  type ChangeOutcome,
  type ChangeReply,
  type ChangeRequest,
  type ClusterChange,
  type NodeChange,
  type RefusalCode,
} from './cluster-change.js';
export {
  alteredStore,
  DEFAULT_HISTORY_BYTES,
  DEFAULT_REPLICATION_FACTOR,
  DEFAULT_STORE_ID,
  DEFAULT_STORE_NAME,
  differingFields,
  STORE_PRESETS,
  CHANGE_LEVELS,
  STORE_ENGINES,
  type StoreEngineName,
  STORE_TYPES,
  replicasOfNew,
  storeFromPreset,
  type ChangeLevel,
  type StoreChanges,
  type StoreDefinition,
  type StoreFilter,
  type StoreOverrides,
  type StoreType,
  type TtlPrefix,
  type TtlPrefixChange,
} from './store-definition.js';
export {
  CONFLICT_POLICIES,
  CONSISTENCY_LEVELS,
  FAILOVER_MODES,
  type ConflictPolicy,
  type ConsistencyLevel,
  type FailoverMode,
} from './store-consistency.js';
export { inWordsOf, type StoreFieldWords } from './store-fault-words.js';
export { isTtlPrefix, storeFaults, TTL_PREFIX_ADVICE } from './store-faults.js';
export { storeSettingName } from './store-setting-name.js';
export { STORE_LIMITS, STORE_NUMBERS, type StoreNumber } from './store-numbers.js';
export {
  EVICTION_SCOPES,
  isPolicyName,
  isRandom,
  POLICY_CHOICES,
  POLICY_NAMES,
  policyByName,
  REDIS_POLICIES,
  redisPolicyName,
  type EvictionScope,
  type PolicyChoice,
  type PolicyName,
} from './store-policies.js';
export { nextStoreId, numberedStores } from './store-ids.js';
export type { ClusterCommand, Decision, Refusal } from './cluster-command.js';
export {
  PRIMARY_CHANGE_REASONS,
  type ClusterEvent,
  type ClusterEventName,
  type ClusterFormed,
  type Move,
  type PrimaryChangeReason,
} from './cluster-event.js';
export { decodeClusterState, encodeClusterState } from './cluster-state-codec.js';
export { EMPTY_CLUSTER_STATE, type ClusterState } from './cluster-state.js';
export { decide } from './decide.js';
export { coverageOf, type Coverage } from './coverage.js';
export { EVENT_KINDS, kindOfEvent, type EventKind } from './event-kinds.js';
export { decodeEventNotice, encodeEventNotice, encodeNodeNotice } from './event-notice-codec.js';
export {
  decodeEventsReply,
  decodeEventsRequest,
  encodeEventsReply,
  encodeEventsRequest,
  type EventsReply,
  type EventsRequest,
} from './events-codec.js';
export {
  EVENT_FIELDS,
  isEventNoticeName,
  noticeOf,
  type AnyEventNotice,
  type EventFields,
  type EventNotice,
  type EventNoticeName,
} from './event-notice.js';
export { evolve, evolveAll } from './evolve.js';
export {
  decodeEventBatch,
  encodeEventBatch,
  EVENT_BATCH_VERSION,
  eventBatchVersion,
  writeEventBatch,
  type EventBatch,
} from './event-batch-codec.js';
export type {
  CoordinatorService,
  EventBus,
  EventBusCounters,
  Member,
  MembershipProvider,
  RoutingProvider,
} from './services.js';
export { TableDecoder } from './table-decoder.js';
export { TableRoutingProvider } from './table-routing-provider.js';
