/**
 * The write-ahead log of one storage node, with checkpoints and recovery. The events of a turn are appended as one
 * batch, which is acknowledged once it is as durable as the sync policy promises. The code is synchronous: the caller
 * supplies the disk and the time.
 *
 * An instance is used once: `open` first, `close` last. See docs/operations/durability.md for the failures that each
 * policy survives.
 */
import { assert } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { CheckpointManager, type CheckpointInfo } from './checkpoints/checkpoint-manager.js';
import type { CheckpointCallback, CheckpointWriter } from './checkpoints/checkpoint-writer.js';
import { NO_WINDOW, type ReplayWindow } from './checkpoints/earlier-checkpoints.js';
import { EventLogError, ioError } from './event-log-error.js';
import { FileNames } from './format/file-names.js';
import type { CleanFiles } from './files/erased-files.js';
import type { RecoveredLog } from './files/folder-order.js';
import type { LogListener, Ticket } from './log-listener.js';
import type { LogPosition, LogTime } from './log-position.js';
import { LogReader } from './reading/log-reader.js';
import { LogStatistics } from './log-statistics.js';
import { LogWriter } from './writing/log-writer.js';
import { settingsOf, type EventLogOptions, type LogSettings, type SyncPolicy } from './options.js';
import { basesOf, basesWithoutEarlier, Recovery } from './recovery/recovery.js';
import type { OnDamage, RecoveryReport, RecoveryVisitor } from './recovery/recovery-visitor.js';
import { MIN_BATCH_BODY_BYTES, SEGMENT_HEADER_BYTES } from './format/segment-format.js';
import type { SegmentTable } from './segments/segment-table.js';

export type LogState = 'closed' | 'opening' | 'writing' | 'refusing';
export type OpenCallback = (error: EventLogError | undefined, report: RecoveryReport) => void;
export type CloseCallback = (error: Error | undefined) => void;

/** The components of an open log. */
interface OpenLog {
  readonly logId: number;
  readonly segments: SegmentTable;
  readonly writer: LogWriter;
  readonly checkpointManager: CheckpointManager;
}

export class EventLog {
  readonly statistics = new LogStatistics();
  private readonly settings: LogSettings;
  private readonly names: FileNames;
  private phase: 'new' | 'opening' | 'open' | 'closing' | 'closed' = 'new';
  private log: OpenLog | undefined;
  private latestWallMs = 0;
  private latestLogical = 0;

  constructor(
    private readonly disk: Disk,
    options: EventLogOptions,
    private readonly listener: LogListener,
  ) {
    this.settings = settingsOf(options);
    this.names = new FileNames(options.folder);
  }

  /**
   * Replays the folder's contents to the visitor, cleans up the folder and starts a new segment. On a full disk, the
   * last two steps wait for free space, and the log is in the `refusing` state until then.
   */
  open(visitor: RecoveryVisitor, onDamage: OnDamage, done: OpenCallback): void {
    assert(this.phase === 'new', 'a log is opened once');
    this.phase = 'opening';
    const { newLogId, retentionBytes, retainsAtStart, trustsEarlierCheckpoints } = this.settings;
    const isRetaining = retainsAtStart || retentionBytes > 0;
    new Recovery(this.disk, this.names, newLogId, isRetaining, visitor, onDamage, (error, recovered) => {
      if (error === undefined) return this.start(recovered, done);
      this.phase = 'closed';
      (done as (error: EventLogError) => void)(error);
    }).run(trustsEarlierCheckpoints || onDamage !== 'refuse' ? basesOf : basesWithoutEarlier);
  }

  get state(): LogState {
    if (this.phase !== 'open') return this.phase === 'opening' ? 'opening' : 'closed';
    return this.opened.writer.isRefusing ? 'refusing' : 'writing';
  }

  /** Whether the host should accept operations that produce events: the log is writing and needs no backpressure. */
  get isAccepting(): boolean {
    if (this.phase !== 'open') return false;
    const { writer } = this.opened;
    return !writer.isRefusing && writer.copiedBytes < this.settings.pushBackBytes;
  }

  /** Whether a large batch is waiting to be written, which also delays the batches after it. */
  get hasLargeBatch(): boolean {
    return this.phase === 'open' && this.opened.writer.pendingBytes > this.opened.writer.copiedBytes;
  }

  /** Whether a large batch of this size can be appended after the pending ones. */
  hasCapacityFor(bytes: number): boolean {
    return this.phase !== 'open' || this.opened.writer.hasCapacityFor(bytes);
  }

  /** Bytes that were appended and are not written yet. */
  get pendingBytes(): number {
    return this.opened.writer.pendingBytes;
  }

  /**
   * Appends a turn's records as one atomic batch. The records are copied, unless they exceed `BOUNDS.largeBytes`: the
   * log then references them in place, and the caller must not modify them again.
   *
   * The time comes from a hybrid logical clock, with `wallMs` below 2^48 and `logical` below 2^16. The caller must
   * ensure that it never decreases, even if the system clock is set back.
   *
   * Returns {@link REFUSED} if the pending bytes would exceed their limit. What the host has applied is then not
   * logged, and the log stays in the `refusing` state until a checkpoint contains it.
   */
  append(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): Ticket {
    const ticket = this.enqueue(records, offset, length, wallMs, logical);
    this.write();
    return ticket;
  }

  /** Like {@link append}, but the batch waits for the next append, {@link write} or tick, and shares its write. */
  enqueue(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): Ticket {
    assert(length >= MIN_BATCH_BODY_BYTES, 'these few bytes are no records');
    assert(wallMs >= 0 && wallMs < 2 ** 48 && logical >= 0 && logical < 2 ** 16, 'the time does not fit its field');
    if (wallMs > this.latestWallMs) this.latestLogical = 0;
    if (wallMs >= this.latestWallMs) {
      this.latestWallMs = wallMs;
      this.latestLogical = Math.max(this.latestLogical, logical);
    }
    const { segments, writer } = this.opened;
    segments.witness(wallMs);
    return writer.enqueue(records, offset, length, wallMs, logical);
  }

  /** Starts to write the enqueued batches. */
  write(): void {
    this.opened.writer.pump();
  }

  /**
   * Drives syncs, retries and deferred work. Call this about 20 times per second with a monotonic time. While
   * `isSpaceScarce`, no files are kept for retention.
   */
  tick(nowMs: number, isSpaceScarce = false, window: ReplayWindow = NO_WINDOW): void {
    if (this.log === undefined) return;
    this.log.checkpointManager.tick(nowMs, isSpaceScarce, window);
    this.log.writer.tick(nowMs);
  }

  setPolicy(policy: SyncPolicy): void {
    this.opened.writer.setPolicy(policy);
  }

  /** The id that marks the files of this log. Another log in the same folder has a different id. */
  get id(): number {
    return this.opened.logId;
  }

  /** The current checkpoint. Its number is 0 if there is none. */
  get checkpoint(): CheckpointInfo {
    return this.opened.checkpointManager.checkpoint;
  }

  /** The size of the log since the last checkpoint, which is what recovery would replay. */
  get logBytes(): number {
    return this.opened.checkpointManager.logBytes;
  }

  /**
   * Whether a checkpoint should start now. Regardless of the log's size, one is due while the log is refusing because
   * it lacks data, and after recovery lost data.
   */
  get checkpointIsDue(): boolean {
    return this.phase === 'open' && this.opened.checkpointManager.isDue;
  }

  /**
   * Starts a checkpoint. Returns undefined if one is in progress or no segment is currently writable. `onCapacity` is
   * called when the writer accepts records again. `done` is called when the checkpoint has become the current one, or
   * has failed, in which case the previous one stays current.
   */
  beginCheckpoint(onCapacity: () => void, done: CheckpointCallback): CheckpointWriter | undefined {
    assert(this.phase === 'open', 'the log is not open');
    return this.opened.checkpointManager.begin(onCapacity, done);
  }

  /** Returns a segment that has nothing of what has been written so far. It has begun once {@link end} reaches it. */
  beginSegment(): number {
    return this.opened.writer.endSegment();
  }

  /**
   * Deletes the files before these, whatever the retention, and those that recovery has set aside. Calls back with false if some
   * remain, as while a reader has pinned them. Call it again then.
   */
  eraseBefore(clean: CleanFiles, done: (isErased: boolean) => void): void {
    this.opened.checkpointManager.eraseBefore(clean, done);
  }

  /** The position up to which the log has been written. */
  get end(): LogPosition {
    return this.opened.segments.end;
  }

  /**
   * The positions that recovery will reach after a process crash (`written`) and after a power loss (`synced`).
   * Undefined unless the log is writing.
   */
  get progress(): { readonly written: LogPosition; readonly synced: LogPosition } | undefined {
    if (this.state !== 'writing') return undefined;
    const { acknowledged, durable } = this.opened.writer;
    return { written: acknowledged, synced: durable };
  }

  /** Syncs all batches appended so far, regardless of the policy, and calls back with the result. */
  whenSynced(done: (error: Error | undefined) => void): void {
    this.opened.writer.whenSynced(done);
  }

  /** The oldest segment that is kept. */
  get firstSegment(): number {
    return this.opened.segments.first;
  }

  /**
   * Retains a segment and all later ones until each `pin` is matched by an `unpin`. Returns false if the segment has
   * already been removed. Pins do not survive a restart.
   */
  pin(segment: number): boolean {
    return this.opened.segments.pin(segment);
  }

  unpin(segment: number): void {
    const { segments, checkpointManager } = this.opened;
    segments.unpin(segment);
    checkpointManager.trim();
  }

  /** Returns the valid length of a segment, or 0 if it does not exist. */
  bytesOf(segment: number): number {
    return this.opened.segments.find(segment)?.bytes ?? 0;
  }

  /** Whether the log has a gap before this segment. Only a checkpoint contains the missing data. */
  isDetached(segment: number): boolean {
    return this.opened.segments.find(segment)?.isDetached ?? false;
  }

  /** Returns an upper bound on the time of everything logged before the segment. */
  latestMsBefore(segment: number): number {
    return this.opened.segments.latestMsBefore(segment);
  }

  /**
   * Opens a reader at segment `from`, at its start or at the `offset` of a batch. Returns undefined if the segment has
   * been removed or has not been started. `pieceBytes` is the size of each read. Close the reader after use.
   */
  reader(from: number, offset = SEGMENT_HEADER_BYTES, pieceBytes?: number): LogReader | undefined {
    const { segments, logId, checkpointManager } = this.opened;
    if (from > segments.lastNumber + 1 || !segments.pin(from)) return undefined;
    const onUnpinned = (): void => checkpointManager.trim();
    return new LogReader({ disk: this.disk, names: this.names, logId, segments, onUnpinned }, from, offset, pieceBytes);
  }

  /** Writes and syncs pending batches and records a clean shutdown. The files are closed even if that fails. */
  close(done: CloseCallback): void {
    assert(this.phase === 'open', 'only an open log is closed');
    this.phase = 'closing';
    const { checkpointManager, writer } = this.opened;
    checkpointManager.abort(new EventLogError('closed', this.names.logFolder, 0, 'the log is being closed'));
    writer.close((error) => {
      this.phase = 'closed';
      if (error !== undefined || writer.isRefusing) return done(error);
      checkpointManager.noteClosed(done);
    });
  }

  private get opened(): OpenLog {
    assert(this.log !== undefined, 'the log is not open');
    return this.log;
  }

  private start(
    { report, logId, table: segments, checkpoint, earlier, lastCheckpoint, order }: RecoveredLog,
    done: OpenCallback,
  ): void {
    const { disk, names, settings, statistics, listener } = this;
    this.latestWallMs = report.latest.wallMs;
    this.latestLogical = report.latest.logical;
    const parts = { disk, names, settings, logId, segments, statistics, listener };
    const nextCheckpoint = (): number => checkpointManager.nextNumber;
    const writer = new LogWriter({ ...parts, order, nextCheckpoint });
    const latest = (): LogTime => ({ wallMs: this.latestWallMs, logical: this.latestLogical });
    const isCut = report.lost !== undefined;
    const checkpointManager = new CheckpointManager(
      { ...parts, writer, latest, earlier },
      checkpoint,
      lastCheckpoint,
      isCut,
    );
    this.log = { logId, segments, writer, checkpointManager };
    writer.start((error) => {
      this.phase = error === undefined ? 'open' : 'closed';
      if (error === undefined) done(undefined, report);
      else (done as (error: EventLogError) => void)(ioError(error));
    });
  }
}
