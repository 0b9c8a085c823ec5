/**
 * The write-ahead log (WAL) of a storage node: segment files of event batches, checkpoints, crash recovery, and readers
 * for replicas and change feeds.
 */
export { EVENT_LOG_BOUNDS } from './bounds.js';
export type { ShardStart } from './format/checkpoint-format.js';
export type { CheckpointWriter } from './checkpoints/checkpoint-writer.js';
export { EventLog, type LogState } from './event-log.js';
export { EventLogError } from './event-log-error.js';
export type { CleanFiles } from './files/erased-files.js';
export { GroupTails } from './reading/group-tails.js';
export { REFUSED, type LogDiskObserver, type LogFailure, type LogListener, type Ticket } from './log-listener.js';
export type { LogPosition } from './log-position.js';
export type { LogReader, LogReaderVisitor } from './reading/log-reader.js';
export type { EventLogOptions, SyncPolicy } from './options.js';
export { RetryClock } from './files/retry-clock.js';
export { type PastBase, type PastVisitor, replayPast } from './recovery/past-replay.js';
export { ReplayFilter } from './recovery/replay-filter.js';
export type { LogCut, OnDamage, RecoveryReport, RecoveryVisitor } from './recovery/recovery-visitor.js';

// The file formats, for tools that read a log without opening it.
export { BlockParser } from './format/block-parser.js';
export { CHECKPOINT_HEADER_BYTES, readCheckpointHead } from './format/checkpoint-format.js';
export { CheckpointParser } from './format/checkpoint-parser.js';
export { DurableSearch } from './reading/durable-scan.js';
export { checkpointsIn, FileNames, segmentsIn, setAsideIn } from './format/file-names.js';
export { isBefore } from './log-position.js';
export { BATCH_FORMAT } from './recovery/log-replay.js';
export { decodeManifest, type Manifest } from './format/manifest-format.js';
export {
  BATCH_HEADER_BYTES,
  batchWallMs,
  readSegmentHead,
  SEGMENT_HEADER_BYTES,
  type SegmentHead,
  segmentSeed,
} from './format/segment-format.js';
