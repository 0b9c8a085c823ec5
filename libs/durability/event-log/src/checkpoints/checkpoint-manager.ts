/**
 * Tracks the current checkpoint: when the next one is due, how a finished one takes effect, and which files can then be
 * removed. Recovery depends on this order: the checkpoint becomes durable, then the manifest names it, then older
 * checkpoints and segments are removed.
 */
import { assert } from '#libs/foundation/kernel';
import type { Disk, DiskError } from '#libs/foundation/ports';
import { CheckpointWriter, type CheckpointCallback, type CheckpointHooks } from './checkpoint-writer.js';
import { EarlierCheckpoints, NO_WINDOW, type ReplayBase, type ReplayWindow } from './earlier-checkpoints.js';
import { EventLogError } from '../event-log-error.js';
import { type CleanFiles, removeErasedFiles } from '../files/erased-files.js';
import type { FileNames } from '../format/file-names.js';
import type { LogListener } from '../log-listener.js';
import type { LogTime } from '../log-position.js';
import type { LogStatistics } from '../log-statistics.js';
import type { LogWriter } from '../writing/log-writer.js';
import { ManifestStore } from '../files/manifest-store.js';
import type { LogSettings } from '../options.js';
import { RetryClock } from '../files/retry-clock.js';
import type { SegmentTable } from '../segments/segment-table.js';

/** Describes the current checkpoint, from which recovery would start. */
export interface CheckpointInfo extends ReplayBase {
  /** An upper bound on the time of everything logged before `firstSegment`. Infinity if there is no checkpoint. */
  readonly latestMs: number;
}

export interface CheckpointManagerParts {
  readonly disk: Disk;
  readonly names: FileNames;
  readonly settings: LogSettings;
  readonly logId: number;
  readonly segments: SegmentTable;
  readonly writer: LogWriter;
  readonly statistics: LogStatistics;
  readonly listener: LogListener;
  readonly latest: () => LogTime;
  /** The earlier checkpoints that recovery has left, oldest first. */
  readonly earlier: readonly ReplayBase[];
}

export class CheckpointManager {
  private inProgress: CheckpointWriter | undefined;
  /** The log's size since the start of the last checkpoint, minus the bytes written since the log was opened. */
  private behindBytes: number;
  private readonly retry = new RetryClock();
  private nowMs = 0;
  private onCounted: (() => void) | undefined;
  private isTrimming = false;
  private isSpaceScarce = false;
  private window = NO_WINDOW;
  /** No earlier file is retained. */
  private clean: CleanFiles = { segment: 0, checkpoint: 0 };
  private readonly earlier: EarlierCheckpoints;
  /**
   * Complete checkpoints that a failed manifest write may have named. They are kept until the next one becomes current.
   */
  private readonly unnamed: number[] = [];
  private readonly manifest: ManifestStore;

  constructor(
    private readonly parts: CheckpointManagerParts,
    private current: CheckpointInfo,
    /** The highest number of any checkpoint file. */
    private lastNumber: number,
    /**
     * Whether durable data was truncated. The current checkpoint may prove that the log was longer, so it must be
     * replaced.
     */
    private isOutdated: boolean,
  ) {
    const { segments } = parts;
    this.manifest = new ManifestStore(parts);
    this.earlier = new EarlierCheckpoints(segments, [...parts.earlier]);
    this.behindBytes = segments.totalBytes - segments.bytesBefore(current.firstSegment);
  }

  get nextNumber(): number {
    return this.lastNumber + 1;
  }

  get checkpoint(): CheckpointInfo {
    return this.current;
  }

  /** Also aborts a checkpoint in progress if the log has since lost data that the checkpoint may reflect. */
  tick(nowMs: number, isSpaceScarce: boolean, window: ReplayWindow): void {
    this.window = window;
    this.isSpaceScarce = isSpaceScarce;
    this.nowMs = nowMs;
    const { writer } = this.parts;
    if (this.removeEarlier() || !this.mayRetain) this.trim();
    const { inProgress } = this;
    // Only without a checkpoint in progress, because its manifest will record the durable position too.
    if (inProgress === undefined) return this.manifest.noteIdle(nowMs, this.current);
    if (inProgress.isLogSynced) return;
    if (writer.hasLostSince(this.lastNumber)) inProgress.abort(this.lossMeanwhile());
  }

  /**
   * Whether a checkpoint should start now: the log has grown enough since the last one, or is incomplete without one.
   */
  get isDue(): boolean {
    const { writer, settings } = this.parts;
    const isPossible = this.inProgress === undefined && writer.activeSegment !== undefined;
    if (!isPossible || !this.retry.isDue(this.nowMs)) return false;
    if (this.isNeeded) return true;
    const { checkpointMinLogBytes, checkpointFactor } = settings;
    return this.logBytes > Math.max(checkpointMinLogBytes, checkpointFactor * this.current.bytes);
  }

  /** Whether the log is incomplete without a new checkpoint. */
  private get isNeeded(): boolean {
    return this.parts.writer.isRefusing || this.isOutdated;
  }

  /** The log's size since the start of the last checkpoint. */
  get logBytes(): number {
    return this.behindBytes + this.parts.statistics.writtenBytes;
  }

  /** Returns undefined if a checkpoint is in progress or no segment is currently writable. */
  begin(onCapacity: () => void, done: CheckpointCallback): CheckpointWriter | undefined {
    const { disk, names, logId, writer, statistics, latest } = this.parts;
    const firstSegment = writer.activeSegment;
    if (this.inProgress !== undefined || firstSegment === undefined) return undefined;
    const number = ++this.lastNumber;
    const behindBytes = -statistics.writtenBytes;
    const latestMs = latest().wallMs;
    const hooks: CheckpointHooks = {
      onCapacity,
      whenLogSynced: (answer) =>
        writer.whenSynced((error) => {
          const loss = writer.hasLostSince(number) ? this.lossMeanwhile() : undefined;
          answer(error ?? loss, writer.syncedTo, latest());
        }),
      onEnd: (error) => {
        const info = { number, firstSegment, bytes: checkpoint.bytes, latestMs, endedAtMs: latest().wallMs };
        if (error === undefined) this.count(info, behindBytes, done);
        else this.giveUp(number, error, done);
      },
    };
    const checkpoint = new CheckpointWriter(disk, names.checkpoint(number), { number, logId, firstSegment }, hooks);
    this.inProgress = checkpoint;
    return checkpoint;
  }

  /** Aborts the checkpoint in progress, because the log is closing. */
  abort(error: EventLogError): void {
    this.inProgress?.abort(error);
  }

  /** Records that the log was closed cleanly and is entirely durable. */
  noteClosed(done: (error: DiskError | undefined) => void): void {
    if (this.inProgress === undefined) return this.manifest.write(this.current, true, done);
    // The checkpoint is complete, and the manifest that names it is being written.
    this.onCounted = () => this.noteClosed(done);
  }

  /** Ends the retention of the earlier files, and calls back with whether all of them are gone. */
  eraseBefore(clean: CleanFiles, done: (isErased: boolean) => void): void {
    const { disk, names, segments } = this.parts;
    assert(clean.checkpoint <= this.current.number, 'recovery needs the current checkpoint');
    this.clean = clean;
    this.removeEarlier();
    this.trim();
    if (segments.first < clean.segment) done(false);
    else removeErasedFiles(disk, names, clean, (error) => done(error === undefined));
  }

  /** Removes, one at a time, the segments that are not needed for replay, readers or retention. */
  trim(): void {
    if (this.isTrimming || this.isRetaining) return;
    const { disk, names, segments, listener } = this.parts;
    const number = segments.takeRemovable(Math.min(this.current.firstSegment, this.earlier.firstSegment));
    if (number === undefined) return;
    this.isTrimming = true;
    disk.remove(names.segment(number), (error) => {
      this.isTrimming = false;
      if (error !== undefined) listener.onRemovalFailed(error);
      this.trim();
    });
  }

  /** If the log cannot be written or the disk is nearly full, freeing space takes priority. */
  private get mayRetain(): boolean {
    return !this.parts.writer.isRefusing && !this.isSpaceScarce;
  }

  /** Whether to retain the oldest segment although replay does not need it. */
  private get isRetaining(): boolean {
    const { segments, settings } = this.parts;
    const { retentionBytes } = settings;
    if (!this.mayRetain || retentionBytes === 0 || segments.first < this.clean.segment) return false;
    const oldestBytes = segments.find(segments.first)?.bytes ?? 0;
    return segments.bytesBefore(this.current.firstSegment) - oldestBytes < retentionBytes;
  }

  /** Removes the earlier checkpoints that are no longer kept. Returns whether there were any. */
  private removeEarlier(): boolean {
    const window = this.mayRetain && this.parts.settings.retentionBytes > 0 ? this.window : NO_WINDOW;
    for (let hasRemoved = false; ; hasRemoved = true) {
      const number = this.earlier.takeRemovable(this.current, window, this.clean.checkpoint);
      if (number === undefined) return hasRemoved;
      if (number > 0) this.removeCheckpoint(number);
    }
  }

  private count(info: CheckpointInfo, behindBytes: number, done: CheckpointCallback): void {
    this.manifest.write(info, false, (error) => {
      if (error !== undefined) {
        this.unnamed.push(info.number);
        return this.failed(error, done);
      }
      this.earlier.add(this.current);
      this.inProgress = undefined;
      this.current = info;
      this.isOutdated = false;
      this.behindBytes = behindBytes;
      this.retry.succeeded();
      this.parts.statistics.checkpoints++;
      this.parts.writer.checkpointed(info.number);
      this.removeEarlier();
      for (const number of this.unnamed.splice(0)) this.removeCheckpoint(number);
      this.trim();
      done(undefined);
      this.onCounted?.();
    });
  }

  private giveUp(number: number, error: DiskError | EventLogError, done: CheckpointCallback): void {
    this.removeCheckpoint(number);
    this.failed(error, done);
  }

  private lossMeanwhile(): EventLogError {
    return new EventLogError('incomplete', this.parts.names.logFolder, 0, 'the log has lost something meanwhile');
  }

  private failed(error: DiskError | EventLogError, done: CheckpointCallback): void {
    this.inProgress = undefined;
    this.retry.failed(this.nowMs);
    this.parts.statistics.failedCheckpoints++;
    done(error);
    this.onCounted?.();
  }

  private removeCheckpoint(number: number): void {
    const { disk, names, listener } = this.parts;
    disk.remove(names.checkpoint(number), (error) => {
      if (error !== undefined) listener.onRemovalFailed(error);
    });
  }
}
