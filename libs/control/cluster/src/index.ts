/**
 * The cluster's metadata: the table of members, partitions and stores, the pure state machine that changes it, and the
 * control plane's messages with their codecs.
 */
export { emptyFolderText, lacksFolder, sharesOf } from './state-machine/decide-parts.js';
export { encodeClusterTable, decodeClusterTable, isPartitionCount } from './codec/cluster-table-codec.js';
export {
  canAgree,
  isLive,
  changedPartitions,
  hasSameRest,
  isPlannedChange,
  isReachable,
  NO_NODE,
  settledPartition,
  type ClusterTable,
  CUTOVER_PATH_PREFIX,
  STAMP_PATH_PREFIX,
  DIRECTIVE_PATH_PREFIX,
  LAST_BACKUP_PATH,
  type TableSetting,
  type FactorRaise,
  type TableStore,
  type TableNode,
  type TablePartition,
} from './table/cluster-table.js';
export { OLD_BUSY_THRESHOLD_PATH } from './table/old-settings.js';
export { decodeMemberStats, encodeMemberStats } from './codec/member-stats-codec.js';
export { decodeHeartbeat, encodeHeartbeat } from './codec/heartbeat-codec.js';
export {
  decodeRecoveryReply,
  decodeRecoveryRequest,
  decodeSavedState,
  decodeSavedStateRequest,
  encodeRecoveryReply,
  encodeRecoveryRequest,
  encodeSavedState,
  encodeSavedStateRequest,
} from './codec/recovery-codec.js';
export {
  COORDINATOR_DATA_LOST,
  RECOVERY_ADVICE,
  type RecoveryReply,
  type RecoveryRequest,
  type SavedState,
} from './messages/recovery.js';
export { recoveredState } from './state-machine/recovered-state.js';
export {
  NO_STATS,
  type FolderReport,
  type GapReport,
  type Heartbeat,
  type LaggingPartition,
  type InfoFigures,
  type MemberStats,
  type PersistenceStats,
  type StorageDetails,
  type MoveProgress,
  type DelayReport,
  type SentinelReport,
  type HeldBack,
  type RaftReport,
  type RaiseReport,
  type ReplicationStatus,
  type StoreStats,
} from './messages/heartbeat.js';
export {
  type DemotionObstacle,
  isOverworked,
  isSyncOverdue,
  type SicknessCause,
  type SickNode,
  type Vitals,
} from './messages/sickness.js';
export { decodeLogReports, encodeLogReports } from './codec/log-reports-codec.js';
export {
  type FolderPosition,
  isLaterReport,
  isRolledBack,
  type LogOffset,
  type LogReport,
  type LogReports,
  type Rollback,
} from './messages/log-reports.js';
export { CLUSTER_LIMITS } from './limits.js';
export { shareDecodedMessages } from './codec/shared-decoding.js';
export { NODE_STATUSES, type Endpoints, type MemberRole, type NodeStatus, type ReportedState } from './table/member.js';
export { KEY_SCOPES_PATH_PREFIX, KEY_SCOPES_PATHS, piecesOfScopes, recordedScopes } from './users/recorded-scopes.js';
export { GATEWAY_LOGIN_PATH, hasGatewayLogin, portIdOf, portOf, storageIdOf } from './table/port-members.js';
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
} from './codec/requests-codec.js';
export {
  PROMOTION_FAILURES,
  type EpochReports,
  type EpochReportsReply,
  type EpochServed,
  type Refused,
  type Leave,
  type MoveFinished,
  type MoveFinishedReply,
  type PromotionFailed,
  type PromotionFailure,
} from './messages/requests.js';
export {
  decodePingReply,
  decodePingRequest,
  decodeBusyReport,
  decodeKillRequest,
  decodeProbeReply,
  decodeProbeRequest,
  encodePingReply,
  encodePingRequest,
  encodeBusyReport,
  encodeKillRequest,
  encodeProbeReply,
  encodeProbeRequest,
} from './codec/probes-codec.js';
export { BUSY_WORK } from './messages/probes.js';
export type { BusyReport, BusyWork, NodeLag, Ping, PingReply, ProbeReply, ProbeRequest } from './messages/probes.js';
export { RoutingTable } from './table/routing-table.js';
export {
  replicationReport,
  replicationShortage,
  smallestFactor,
  wantedOwners,
  type ReplicationReport,
} from './table/replication.js';
export { drainWarning } from './table/drain-warning.js';
export { canSpare } from './table/spared-owner.js';
export {
  canBegin,
  hasQuorumStore,
  mayReturnEmpty,
  safeFactors,
  storeHiddenBy,
  storesGoneWith,
  storesMissingAt,
  withPlaceOf,
} from './stores/store-replicas.js';
export {
  factorInEpoch,
  hasRaisingStore,
  type HeartbeatOf,
  lastRaise,
  raiseSince,
  requestedFactor,
  switchObstacle,
  switchTimeMs,
} from './stores/factor-raises.js';
export { feedSwitchMsOf } from './stores/feed-times.js';
export { type ClusterUser, isPasswordHash, isSameUser, passwordHash, userFault } from './users/user.js';
export { editedUser, isLoginEdit, newUser, replacingEdits, type UserEdit } from './users/user-edits.js';
export {
  basisOf,
  NOT_CONFIGURED,
  type OverriddenPart,
  overriddenParts,
  overrideAdvice,
  SUPERSEDED,
} from './users/user-override.js';
export {
  ALL_RIGHTS,
  CLEARING_RULES,
  confiningStore,
  isUnrestricted,
  NO_RIGHTS,
  ruleList,
  rulesInSelector,
  type UserRules,
  withRule,
} from './users/user-rules.js';
export {
  channelRules,
  databaseRules,
  EMPTY_SELECTOR,
  isDatabaseList,
  type KeyMode,
  keyRules,
  type Selector,
  allowsAllStores,
  storeRules,
  withSelectorRule,
} from './users/selector.js';
export {
  FEATURE_LEVEL,
  type Feature,
  FULL_STOP_UPGRADE,
  isOldTable,
  isUsed,
  levelError,
  OLDEST_FEATURE_LEVEL,
  ZSTD,
} from './versions.js';
export {
  decodeChangeReply,
  decodeChangeRequest,
  encodeChangeReply,
  encodeChangeRequest,
} from './codec/changes-codec.js';
export {
  NO_QUORUM_AFTER_MS,
  type ChangeOutcome,
  type ChangeReply,
  type ChangeRequest,
  type ClusterChange,
  type IndexEdit,
  type AuditedCommand,
  type Requester,
  type NodeChange,
} from './messages/cluster-change.js';
export {
  alteredStore,
  DEFAULT_HISTORY_BYTES,
  type ForgetMarker,
  DEFAULT_REPLICATION_FACTOR,
  DURABLE_REPLICAS,
  DEFAULT_STORE_ID,
  DEFAULT_STORE_NAME,
  GROUP_STORE,
  differingFields,
  STORE_PRESETS,
  CHANGE_LEVELS,
  STORE_ENGINES,
  type StoreEngineName,
  STORE_TYPES,
  needsOrderedStore,
  storeFromPreset,
  type ChangeLevel,
  type StoreChanges,
  type StoreDefinition,
  type StoreFilter,
  type StoreOverrides,
  type StoreType,
  type TtlPrefix,
  type TtlPrefixChange,
} from './stores/store-definition.js';
export {
  CONFLICT_POLICIES,
  CONSISTENCY_LEVELS,
  FAILOVER_MODES,
  type ConflictPolicy,
  type ConsistencyLevel,
  type FailoverMode,
} from './stores/store-consistency.js';
export { inWordsOf, type StoreFieldWords } from './stores/store-fault-words.js';
export { isTtlPrefix, storeFaults, TTL_PREFIX_ADVICE } from './stores/store-faults.js';
export { storeSettingName } from './stores/store-setting-name.js';
export { STORE_LIMITS, STORE_NUMBERS, type StoreNumber } from './stores/store-numbers.js';
export {
  EVICTION_SCOPES,
  isRandom,
  POLICY_CHOICES,
  POLICY_NAMES,
  policyByName,
  REDIS_POLICIES,
  redisPolicyName,
  type EvictionScope,
  type PolicyName,
} from './stores/store-policies.js';
export { laterStoreId, numberedStores } from './stores/store-ids.js';
export type { ClusterCommand, Decision, Refusal } from './state-machine/cluster-command.js';
export { type ClusterEvent, type ClusterFormed, type Move } from './state-machine/cluster-event.js';
export { decodeClusterState, encodeClusterState } from './codec/cluster-state-codec.js';
export { EMPTY_CLUSTER_STATE, type ClusterState } from './state-machine/cluster-state.js';
export { decide } from './state-machine/decide.js';
export { coverageOf } from './table/coverage.js';
export { CLIENT_EVENT_KINDS, EVENT_KINDS, kindOfEvent, type EventKind } from './messages/event-kinds.js';
export { decodeEventNotice, encodeEventNotice, encodeNodeNotice } from './codec/event-notice-codec.js';
export {
  decodeEventsReply,
  decodeEventsRequest,
  encodeEventsReply,
  encodeEventsRequest,
  type EventsReply,
  type EventsRequest,
} from './codec/events-codec.js';
export {
  noticeOf,
  type AnyEventNotice,
  type EventFields,
  type EventNotice,
  type EventNoticeName,
} from './messages/event-notice.js';
export { evolve, evolveAll } from './state-machine/evolve.js';
export { decodeEventBatch, EVENT_BATCH_VERSION, encodeEventBatch, type EventBatch } from './codec/event-batch-codec.js';
export type { EventBus, EventBusCounters, Member } from './messages/services.js';
export { TableDecoder } from './codec/table-decoder.js';
export {
  DEFAULT_PREFIX,
  freePrefixesInAll,
  isSamePlacement,
  isTogetherPrefix,
  slotPrefixesOf,
  TOGETHER_PREFIX_ADVICE,
  withPlacementRule,
  togetherFaults,
} from './stores/store-placement.js';
export { LIBRARY_POLICIES, type LoadLibraries, type ScriptChange } from './messages/cluster-change.js';
export { librariesBytes, type TableLibrary } from './scripts/library.js';
export { DURABLE_NEEDS_CLUSTER } from './stores/durable-stores.js';
export { NEW_STORE_DEFAULTS, newStore, type NewStoreDefaults, type NewStoreOptions } from './stores/new-store.js';
export { evictsMore, QUEUE_AT_RISK, QUEUE_PREFIXES } from './stores/job-queues.js';
export { outOfMemoryText } from './stores/out-of-memory-text.js';
export { withoutStoreList } from './listed-names.js';
export { sharedFailoverWarning } from './stores/shared-failover.js';
export { decodeDiskReport, encodeDiskReport } from './codec/disk-report-codec.js';
export { type DiskStats, diskStatsOf } from './messages/disk-report.js';
export { retentionAt, retentionWarning } from './stores/history-retention.js';
export { findIndex, INDEX_EXISTS, indexesBytes, type TableIndex, UNKNOWN_INDEX } from './stores/store-indexes.js';
export {
  ARCHIVE_PATH,
  ARCHIVE_REPORT_MS,
  archivePathOf,
  type ArchiveReport,
  archiveReportsOf,
  archiveReportText,
  isArchivePath,
  MAX_CLEAN_UP_FAILURES,
  MAX_DESTINATION_LENGTH,
} from './table/archive-report.js';
export { parseTogether, TOGETHER_VALUES, togetherCommand } from './stores/together-text.js';
export { changedPrefixes, ownershipDigest, relocationObstacle } from './stores/relocations.js';
export type { Relocation, StorePlacement } from './table/cluster-table.js';
export {
  gatheringOf,
  gatheringReason,
  hasLists,
  MAX_GATHERED_PREFIXES,
  ownPrefixes,
  type PrefixLists,
  withGathered,
  withoutKeyNames,
  withOwnPrefixes,
  withoutPrefixes,
} from './stores/gathered-prefixes.js';
export type { GatheredPrefix } from './table/cluster-table.js';
export { DATABASES_PATH, databasesOf } from './table/databases.js';
export { hasNamedStores, limitingStore, STORE_SHARE } from './table/store-shares.js';
export { DROPPED_STORE_PATTERN, ErasedKeys, ERASURE_DELAY_MS, lastMarkerMs } from './stores/erased-keys.js';
export { allowsHotReads, hasSameStore } from './stores/hot-stores.js';
