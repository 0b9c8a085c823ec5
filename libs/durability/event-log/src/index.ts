/**
 * The write-ahead log (WAL) of a storage node: segment files of event batches, checkpoints, crash recovery, and readers
 * for replicas and change feeds.
 */
export { EVENT_LOG_BOUNDS } from './bounds.js';
export type { ShardStart } from './checkpoint-format.js';
export type { CheckpointInfo } from './checkpoint-manager.js';
export type { CheckpointCallback, CheckpointWriter } from './checkpoint-writer.js';
export { EventLog, type CloseCallback, type LogState, type OpenCallback } from './event-log.js';
export { EventLogError, type EventLogErrorCode } from './event-log-error.js';
export { GroupTails, type GroupTailsOptions } from './group-tails.js';
export { REFUSED, type LogFailure, type LogListener, type Ticket } from './log-listener.js';
export type { LogPosition, LogTime } from './log-position.js';
export type { LogReader, LogReaderVisitor } from './log-reader.js';
export type { LogStatistics } from './log-statistics.js';
export type { EventLogOptions, SyncPolicy } from './options.js';
export { RetryClock } from './retry-clock.js';
export { ReplayFilter } from './replay-filter.js';
export type { CheckpointFault, LogCut, OnDamage, RecoveryReport, RecoveryVisitor } from './recovery-visitor.js';

// The file formats, for tools that read a log without opening it.
export { BlockParser } from './block-parser.js';
export { CHECKPOINT_HEADER_BYTES, readCheckpointHead } from './checkpoint-format.js';
export { CheckpointParser } from './checkpoint-parser.js';
export { DurableSearch } from './durable-scan.js';
export { checkpointsIn, FileNames, segmentsIn, setAsideIn } from './file-names.js';
export { isBefore } from './log-position.js';
export { BATCH_FORMAT } from './log-replay.js';
export { decodeManifest, type Manifest } from './manifest-format.js';
export {
  BATCH_HEADER_BYTES,
  batchWallMs,
  readSegmentHead,
  SEGMENT_HEADER_BYTES,
  type SegmentHead,
  segmentSeed,
} from './segment-format.js';
