import type { ShardStart } from '../format/checkpoint-format.js';
import type { LogPosition, LogTime } from '../log-position.js';

/**
 * Receives the log's contents during recovery: first the checkpoint, shard by shard, then the log. The calls come in
 * bounded steps, and the event loop runs between them.
 *
 * Applying records must be idempotent, because a checkpoint entry may already reflect later records. The checkpoint
 * contains every record of a shard up to the sequence at which the shard's section started (see `ReplayFilter`).
 *
 * A DecodeError thrown by the visitor is reported as damage at that position. The exception is an
 * UnsupportedVersionError, after which recovery changes nothing.
 */
export interface RecoveryVisitor {
  /**
   * Called if the folder holds no log. Calling `resume` creates a new log. After that, nothing shows that an earlier
   * log is missing.
   */
  onBlank?(resume: () => void): void;
  /** Discard everything visited so far. Called first, and again if a checkpoint turns out to be damaged. */
  onStart(): void;
  /** A shard of the checkpoint; its records follow. */
  onShard(shard: ShardStart): void;
  /** Receives whole event records of the current shard. Do not keep the buffer. */
  onCheckpointRecords(buffer: Uint8Array, offset: number, length: number): void;
  /** Receives one batch as it was appended: whole event records of any shards. Do not keep the buffer. */
  onLogRecords(buffer: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void;
  onProgress(doneBytes: number, totalBytes: number): void;
  /** Called after the last record. If it returns false, recovery fails as `declined`, and the folder stays unchanged. */
  onEnd?(): boolean;
}

/**
 * The action that recovery takes if durable data is unreadable: fail with an error (`refuse`), or truncate the log
 * there and set the rest aside (`stop-there`).
 */
export type OnDamage = 'refuse' | 'stop-there';

/** Where and why recovery truncated the log. */
export interface LogCut {
  readonly path: string;
  readonly offset: number;
  readonly problem: string;
  /** The size of the log after that position. */
  readonly bytes: number;
  /** The files that now hold those bytes. Empty if none of the bytes were readable. */
  readonly setAside: readonly string[];
}

/** A checkpoint that could not be used. */
export interface CheckpointFault {
  /** The problem, including the file and the offset. */
  readonly problem: string;
  /** The new name of the checkpoint file. */
  readonly setAside: string;
}

export interface RecoveryReport {
  /** The folder held no log. */
  readonly isNew: boolean;
  readonly logId: number;
  /** The number of the loaded checkpoint, or 0 if replay started from an empty state. */
  readonly checkpoint: number;
  /** The sizes of the checkpoint and of the log that were read. */
  readonly checkpointBytes: number;
  readonly logBytes: number;
  readonly batches: number;
  /** The position up to which the log was replayed. */
  readonly end: LogPosition;
  /** The latest time in the log. The node's clock must continue after it. */
  readonly latest: LogTime;
  /** Whether the log was closed cleanly, so that nothing can be missing from its end. */
  readonly endedCleanly: boolean;
  readonly manifest: 'read' | 'missing' | 'damaged';
  /**
   * The unusable checkpoints. Recovery used an older checkpoint or the whole log instead. If neither was available,
   * {@link lost} is set.
   */
  readonly passedOver: readonly CheckpointFault[];
  /**
   * Set if the end of the log was truncated: it was being written when the process or machine stopped, or it is damaged
   * and was not known to be durable.
   */
  readonly cut: LogCut | undefined;
  /**
   * Set if durable data is lost. Shards are then at different points, and some may reflect parts of the lost data. They
   * must be compared with replicas before they are trusted.
   */
  readonly lost: LogCut | undefined;
}
