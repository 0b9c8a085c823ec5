/**
 * The commands: one row of metadata and one handler each, in a folder per family. `table/` defines rows and finds them,
 * `context/` declares what hosts provide to a handler, and `arguments/` parses requests.
 */
export { readableChange, type ReadableChange } from './feed/change-json.js';
export { changeLine } from './feed/change-line.js';
export type { GroupClaim, GroupOutcome, GroupRequest } from './feed/group-request.js';
export {
  type GroupState,
  groupText,
  parseGroup,
  type PendingChange,
  withConsumer,
  withPending,
} from './feed/group-state.js';
export type { FeedOutcome, FeedPart, FeedRange, FeedRequest } from './feed/feed-request.js';
export { absentReplyBytes } from './table/absent-replies.js';
export { aclCategories } from './table/acl-categories.js';
export { AclLog } from './acl/acl-log-entries.js';
export { type Denial, DENIAL_REASONS, denialError, NO_DATABASE_ACCESS } from './acl/denial.js';
export { isListingFinal, withoutHiddenKeys } from './acl/hidden-keys.js';
export { DATABASE_ERRORS, databaseArgument, isDatabaseError } from './arguments/database-argument.js';
export { isScriptCall, type ScriptCallCommand } from './scripting/script-call-command.js';
export type { RegistryChange, ScriptRegistry } from './scripting/script-registry.js';
export { changeErrorText } from './store/change-reply.js';
export { BLIND_SCOPE, keyScopesOf, patternsInStore } from './acl/key-scopes.js';
export { isForeignName } from './acl/foreign-commands.js';
export { Permissions } from './acl/permissions.js';
export type { VisibleKeys } from './acl/visible-keys.js';
export { parseConfiguredRules } from './acl/read-rules.js';
export { type BlockingForm, type BlockingPlan, OTHER_TYPE, wordsOf } from './blocking/blocking-form.js';
export type { ClientFilter, RemoteClients, RemoteOutcome } from './context/remote-clients.js';
export type { PauseControl, PauseMode } from './context/pause-control.js';
export { matchesClient } from './connection/client-filter.js';
export { clientLine } from './connection/client-line.js';
export { type CutKey, CutReader } from './backup/cut-reader.js';
export { beginCutRecord, CUT_PARTS, type CutHead, endCutRecord, writeCutElement } from './backup/cut-records.js';
export { CONFINED_CUT, hcCut } from './backup/hc-cut.js';
export {
  MAX_SELECTION_BYTES,
  readSelectedKey,
  SELECTED_KEY_HEAD_BYTES,
  type SelectedKey,
  writeSelectedKey,
} from './backup/key-selection.js';
export { CutPositions } from './backup/cut-positions.js';
export { type Replay, replayOf } from './backup/replay-change.js';
export { isStreamGroup } from './backup/replay-stream.js';
export { MAX_WANTED_KEYS, wantedKeyText } from './backup/wanted-keys.js';
export type { Cuts, TakenCut, WantedKey } from './context/cuts.js';
export type { CheckpointAnswer, Checkpoints } from './context/checkpoints.js';
export type { Collection, CollectionType, Element, Mutation } from './context/collections.js';
export { DEFAULT_ENCODING_THRESHOLDS, type EncodingThresholds } from './context/encoding-thresholds.js';
export {
  errorReply,
  isErrorReply,
  isNilReply,
  type SpanningContext,
  SpanningRequest,
  type Step,
  type Steps,
} from './cross-partition/cross-partition-form.js';
export { storeSentResult } from './collection/store-result.js';
export { followUp, hasFollowUps, withFollowUps } from './cross-partition/follow-ups.js';
export { labelsOf as labelsOfSeries } from './series/series.js';
export { SERIES_TYPE } from './series/series-type.js';
export type { LabelChoice } from './context/storage-context.js';
export { importingKeys } from './cross-partition/import-keys.js';
export { ALWAYS_ACCEPTED_BYTES } from './cross-partition/shares.js';
export { dropReply } from './context/replies.js';
export { BY_KEYS, type CommandOrder, READS_HISTORY, WHOLE_CONNECTION } from './table/command-order.js';
export { ALL_COMMANDS } from './all-commands.js';
export { ALL_KEYS, countedKeys, holdsFor, NO_KEYS, ONE_KEY } from './table/command-row.js';
export type { CommandRow, ReplyMerge } from './table/command-row.js';
export type { Command, GatewayCommand, Outcome, StorageCommand } from './table/command.js';
export { unknownCommandText, wrongArityText } from './table/command-errors.js';
export { arityMatches, hasKeys, KeyIndexes, keyIndexes, numkeysArgument, usesDatabase } from './table/command-keys.js';
export { commandSyntax, renderCommandReference, spokenName } from './table/command-reference.js';
export { CommandTable } from './table/command-table.js';
export { type CoordinatorsState, coordinatorsState, isGoneUnnoticed } from './cluster/coordinators-state.js';
export { consistency, levelArgument, unknownLevelText } from './connection/consistency.js';
export type { ClientTransaction } from './context/client-transaction.js';
export { exec } from './transaction/exec.js';
export { multi } from './transaction/multi.js';
export {
  applyQueued,
  isQueueableStorage,
  isQueued,
  ONE_LEVEL,
  ONE_STORE,
  type QueuedContext,
  queuedError,
  queueRefusal,
} from './transaction/queue-rules.js';
export { QueuedSearches } from './search/queued-searches.js';
export { hcTx } from './transaction/hc-tx.js';
export { explain } from './connection/explain.js';
export { traceparent } from './connection/traceparent.js';
export { defineContainerCommand, defineGatewayCommand, defineStorageCommand } from './table/define-command.js';
export type { ClientBuffers, ClientSession, ClientWait, SyncOptions } from './context/client-session.js';
export type {
  AbsentMember,
  AnnouncedShard,
  BusyNode,
  ClusterNodeView,
  ClusterView,
  CoverageView,
  EmulatedRole,
  EventsOutcome,
  HealthView,
  LeaderlessView,
  LeaderView,
  MemberView,
  MoveView,
  NodeReport,
  PortShard,
  RepairView,
} from './context/cluster-view.js';
export type {
  GatewayContext,
  KnownUser,
  RuntimeSettings,
  SettingsPlan,
  StoreDropPlan,
  UserChange,
  UserFilePlan,
  UserStorage,
} from './context/gateway-context.js';
export type { CommandDirectory } from './table/command-directory.js';
export { aclLine } from './acl/acl-list.js';
export type {
  GatewayServices,
  NearFilterFigures,
  InfoViewer,
  ServerInfo,
  ServiceName,
  SyncedLogs,
} from './context/gateway-services.js';
export type { KeyMigration, MigrationOutcome } from './context/key-migration.js';
export type { ClientLocation, ClientSearch, ClientTracking, TrackingOptions } from './context/client-tracking.js';
export type * from './diagnostics/diagnostics.js';
export { LARGE_VALUE_BYTES } from './context/storage-context.js';
export { LATENCY_EVENTS, MAX_HOT_KEYS } from './diagnostics/diagnostics.js';
export { loggedKey } from './diagnostics/logged-key.js';
export { auditedText } from './diagnostics/audited-commands.js';
export { MONITOR_LIMITS, shownWords, SLOW_LOG_WORDS } from './diagnostics/shown-words.js';
export { EVENT_CLASSES, eventClassesText, parseEventClasses } from './key-events/event-classes.js';
export { isExpiryFirst, removalEventName, setsExpiry, writeEventName } from './key-events/event-names.js';
export {
  type EntryHistory,
  type HistoryAnswer,
  type AuthoredRow,
  type ChangeAuthor,
  type ChangesPage,
  type ChangesStep,
  type ForgettablePage,
  type ForgettableStep,
  type KeyEffect,
  type ListedChange,
  type NamedKey,
  type RestoredPiece,
  type RestoreMode,
  type RestoreStep,
} from './history/entry-history.js';
export {
  type GroupsOutcome,
  type KeptReason,
  type RestoreOutcome,
  type RestoreRequest,
  type RestoreTimes,
} from './history/restore-request.js';
export { hcAwaitothers, hcAwaitreplicas } from './hypercache/hc-awaitreplicas.js';
export { hcFiltercopy } from './hypercache/hc-filtercopy.js';
export type { Channels, SubscriptionKind, Subscriptions } from './pubsub/channels.js';
export { isForListeners, notForListenersText } from './pubsub/listener-commands.js';
export { argumentBytes, argumentIs, argumentText, requestOfWords, tailRequest } from './arguments/request.js';
export type { Request } from './arguments/request.js';
export { inOptionWords } from './store/option-words.js';
export { policyRows, type PolicyRow } from './store/store-policies.js';
export { type Field } from './store/definition-reply.js';
export { listedFields } from './store/store-list.js';
export { type HistoryValues, type StoreReport, type StoreValues } from './store/store-report.js';
export {
  filterStatistics,
  nearFilterStatistics,
  NO_NEAR_FILTER,
  HEALTH,
  PRESSURE_LEVELS,
  statisticsFields,
  trailingStatistics,
} from './store/statistics-reply.js';
export { StoreSummary, summariesOf } from './store/store-summary.js';
export { ABSENT, KEEP_TTL, NO_EXPIRY, STRING_TYPE } from './context/storage-context.js';
export { MODULE_FORMATS, MODULE_TYPES, MODULE_VERSIONS, TYPE_NAMES } from './module-types/registry.js';
export type {
  EntryRef,
  EntryUsage,
  EntryView,
  KeyFilter,
  Keyspace,
  SampledEntry,
  SampleSize,
  RemovalCause,
  StorageContext,
} from './context/storage-context.js';
export type { SaveProgress } from './context/checkpoints.js';
export { automaticMessageName } from './stream/index.js';
export { hyperLogLogRegisters } from './hyperloglog/format.js';
export { hcNodestats } from './hypercache/hc-nodestats.js';
export { parseScanCursor, scanCursorText, scanTagOf } from './generic/scan-cursor.js';
export { waitArguments } from './generic/wait.js';
export { waitaofArguments } from './generic/waitaof.js';
export { DEFAULT_SCAN_COUNT } from './generic/scan.js';
export {
  accepted,
  CONNECTION_CLOSED,
  type Conversation,
  inParallel,
  Procedure,
  type ProcedureCaller,
  type ProcedureScope,
  RETRY_DELAY_MS,
  settled,
  type WriteReply,
} from './context/procedure.js';
export {
  type CursorOutcome,
  type CursorRequest,
  type Cursors,
  type CursorSource,
  CursorTable,
} from './search/cursor-table.js';
export { definitionOf, type IndexDefinition, maxIdleMsOf } from './search/definitions.js';
export { IndexExpiry } from './search/index-expiry.js';
export type { NodeSearch, OpenIndex } from './search/node-search.js';
export { documentSource, indexedType } from './search/sources.js';
export { missingDatabaseOf, missingDatabaseText } from './connection/missing-database.js';
export { type KeyLinks, type ShardFacts, STAGED_KEY_CHANGED, type UndoStep } from './history/entry-history.js';
export type { UndoGaps } from './history/restore-request.js';
export type { PartitionRelocation, RelocationPlan, RelocationReply, RelocationRequest } from './context/relocations.js';
export { usesAllKeys } from './store/hc-relocate.js';
export { READS_ALL_KEYS } from './table/request-uses.js';
export { MAX_NAME_BYTES as MAX_STREAM_NAME_BYTES } from './stream/stream-layout.js';
export { RESTORE_CLIENT_NAME } from './context/relocations.js';
export type { ShardErasure } from './context/shard-erasure.js';
export { erasingNodes } from './history/erasing-nodes.js';
