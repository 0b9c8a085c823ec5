/**
 * Tracks the current checkpoint: when the next one is due, how a finished one takes effect, and which files can then be
 * removed. Recovery depends on this order: the checkpoint becomes durable, then the manifest names it, then older
 * checkpoints and segments are removed.
 */
import type { Disk, DiskError } from '#libs/foundation/ports';
import { CheckpointWriter, type CheckpointCallback, type CheckpointHooks } from './checkpoint-writer.js';
import { EventLogError } from './event-log-error.js';
import type { FileNames } from './file-names.js';
import type { LogListener } from './log-listener.js';
import type { LogTime } from './log-position.js';
import type { LogStatistics } from './log-statistics.js';
import type { LogWriter } from './log-writer.js';
import { ManifestStore } from './manifest-store.js';
import type { LogSettings } from './options.js';
import { RetryClock } from './retry-clock.js';
import type { SegmentTable } from './segment-table.js';

/** Describes the current checkpoint, from which recovery would start. */
export interface CheckpointInfo {
  /** 0 if there is no checkpoint. */
  readonly number: number;
  /** The segment at which replay starts. */
  readonly firstSegment: number;
  readonly bytes: number;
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
}

export class CheckpointManager {
  private underWay: CheckpointWriter | undefined;
  /** Bytes of the log behind the last checkpoint's begin, less what was written since this was opened. */
  private behindBytes: number;
  private readonly retry = new RetryClock();
  private nowMs = 0;
  private onCounted: (() => void) | undefined;
  private isTrimming = false;
  /** Complete, and perhaps named by a manifest whose write failed: they stay until the next one counts. */
  private readonly unnamed: number[] = [];
  private readonly manifest: ManifestStore;

  constructor(
    private readonly parts: CheckpointManagerParts,
    private current: CheckpointInfo,
    /** The highest number that any file has. */
    private lastNumber: number,
    /** The log was cut where it was durable: the current checkpoint may prove that there was more, and is to be replaced. */
    private isOutdated: boolean,
  ) {
    const { segments } = parts;
    this.manifest = new ManifestStore(parts);
    this.behindBytes = segments.totalBytes - segments.bytesBefore(current.firstSegment);
  }

  get nextNumber(): number {
    return this.lastNumber + 1;
  }

  get checkpoint(): CheckpointInfo {
    return this.current;
  }

  /** One that shows what the log has lost meanwhile would be of no use. */
  tick(nowMs: number): void {
    this.nowMs = nowMs;
    const { segments, settings, writer } = this.parts;
    segments.tick(nowMs, writer.activeSegment ?? segments.lastNumber);
    if (settings.retentionMs > 0 || writer.isRefusing) this.trim();
    const { underWay } = this;
    // The manifest that names a checkpoint says how far the log is durable, too.
    if (underWay === undefined) return this.manifest.noteIdle(nowMs, this.current);
    if (underWay.isLogSynced) return;
    if (writer.hasLostSince(this.lastNumber)) underWay.abort(this.lossMeanwhile());
  }

  /** Whether one should be begun now: much was logged since the last, or the log is not whole without one. */
  get isDue(): boolean {
    const { writer, settings } = this.parts;
    const isPossible = this.underWay === undefined && writer.activeSegment !== undefined;
    if (!isPossible || !this.retry.isDue(this.nowMs)) return false;
    if (this.isNeeded) return true;
    const { checkpointMinLogBytes, checkpointFactor } = settings;
    return this.logBytes > Math.max(checkpointMinLogBytes, checkpointFactor * this.current.bytes);
  }

  /** Whether the log is not whole without a new one. */
  get isNeeded(): boolean {
    return this.parts.writer.isRefusing || this.isOutdated;
  }

  /** Of the log behind the last checkpoint's begin. */
  get logBytes(): number {
    return this.behindBytes + this.parts.statistics.writtenBytes;
  }

  /** Undefined where one is under way, or where no segment can be written at the moment. */
  begin(onCapacity: () => void, done: CheckpointCallback): CheckpointWriter | undefined {
    const { disk, names, logId, writer, statistics, latest } = this.parts;
    const firstSegment = writer.activeSegment;
    if (this.underWay !== undefined || firstSegment === undefined) return undefined;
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
        const info = { number, firstSegment, bytes: checkpoint.bytes, latestMs };
        if (error === undefined) this.count(info, behindBytes, done);
        else this.giveUp(number, error, done);
      },
    };
    const checkpoint = new CheckpointWriter(disk, names.checkpoint(number), { number, logId, firstSegment }, hooks);
    this.underWay = checkpoint;
    return checkpoint;
  }

  /** Gives up what is under way: the log is being closed. */
  abort(error: EventLogError): void {
    this.underWay?.abort(error);
  }

  /** Notes that the log was closed in order, all of it durable. */
  noteClosed(done: (error: DiskError | undefined) => void): void {
    if (this.underWay === undefined) return this.manifest.write(this.current, true, done);
    // It is complete, and the manifest is being written that names it.
    this.onCounted = () => this.noteClosed(done);
  }

  /** Removes segments that neither a replay nor a reader needs, and that need not be retained, one after the other. */
  trim(): void {
    if (this.isTrimming || this.isRetaining) return;
    const { disk, names, segments, listener } = this.parts;
    const number = segments.takeRemovable(this.current.firstSegment);
    if (number === undefined) return;
    this.isTrimming = true;
    disk.remove(names.segment(number), (error) => {
      this.isTrimming = false;
      if (error !== undefined) listener.onRemovalFailed(error);
      this.trim();
    });
  }

  /** Whether the oldest segment is to stay, though no replay needs it. Where the log cannot be written, its space is worth more. */
  private get isRetaining(): boolean {
    const { segments, settings, writer } = this.parts;
    if (writer.isRefusing) return false;
    const { retentionBytes, retentionMs } = settings;
    if (retentionMs > 0 && segments.oldestAgeMs(this.nowMs) < retentionMs) return true;
    if (retentionBytes === 0) return false;
    const oldestBytes = segments.find(segments.first)?.bytes ?? 0;
    return segments.bytesBefore(this.current.firstSegment) - oldestBytes < retentionBytes;
  }

  private count(info: CheckpointInfo, behindBytes: number, done: CheckpointCallback): void {
    this.manifest.write(info, false, (error) => {
      if (error !== undefined) {
        this.unnamed.push(info.number);
        return this.failed(error, done);
      }
      const { number: old } = this.current;
      this.underWay = undefined;
      this.current = info;
      this.isOutdated = false;
      this.behindBytes = behindBytes;
      this.retry.succeeded();
      this.parts.statistics.checkpoints++;
      this.parts.writer.checkpointed(info.number);
      for (const number of [old, ...this.unnamed.splice(0)]) if (number > 0) this.removeCheckpoint(number);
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
    this.underWay = undefined;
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
