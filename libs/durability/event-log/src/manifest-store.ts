/**
 * Replaces the manifest, by one write at a time, so that what was said last stays. Batches say how far the log was durable before
 * them; of what was synced last no batch does while nothing more comes, and recovery would take damage to it for a torn
 * write. So the manifest says it, once, where the log is idle.
 */
import { assert } from '#libs/foundation/kernel';
import type { Disk, DiskCallback } from '#libs/foundation/ports';
import { EVENT_LOG_BOUNDS } from './bounds.js';
import type { FileNames } from './file-names.js';
import { isBefore, type LogPosition } from './log-position.js';
import type { LogWriter } from './log-writer.js';
import { encodeManifest } from './manifest-format.js';
import { RetryClock } from './retry-clock.js';
import type { SegmentTable } from './segment-table.js';

export interface ManifestStoreParts {
  readonly disk: Disk;
  readonly names: FileNames;
  readonly logId: number;
  readonly segments: SegmentTable;
  readonly writer: LogWriter;
}

/** What the manifest says of the checkpoint that counts. */
export interface NamedCheckpoint {
  readonly number: number;
  readonly firstSegment: number;
}

export class ManifestStore {
  /** The manifest on the disk says that the log is durable up to here. */
  private noted: LogPosition;
  private end: LogPosition;
  /** Since then nothing was written behind {@link end}. */
  private idleSinceMs = 0;
  private readonly retry = new RetryClock();
  private isWriting = false;
  /** Waits for the write that is under way. */
  private next: (() => void) | undefined;

  constructor(private readonly parts: ManifestStoreParts) {
    this.noted = this.end = parts.segments.end;
  }

  write(checkpoint: NamedCheckpoint, isClosed: boolean, done: DiskCallback): void {
    if (this.isWriting) {
      assert(this.next === undefined, 'one manifest waits for another');
      this.next = () => this.write(checkpoint, isClosed, done);
      return;
    }
    this.isWriting = true;
    const { disk, names, logId, writer } = this.parts;
    const { number, firstSegment } = checkpoint;
    const { durable } = writer;
    const manifest = encodeManifest({ logId, checkpoint: number, firstSegment, durable, isClosed });
    disk.writeFileAtomic(names.manifest, manifest, (error) => {
      this.isWriting = false;
      if (error === undefined) this.noted = durable;
      const { next } = this;
      this.next = undefined;
      done(error);
      next?.();
    });
  }

  /** Notes how far an idle log is durable, where nothing says so yet. */
  noteIdle(nowMs: number, checkpoint: NamedCheckpoint): void {
    const { segments, writer } = this.parts;
    if (isBefore(this.end, segments.end)) {
      this.end = segments.end;
      this.idleSinceMs = nowMs;
    }
    const isIdle = nowMs - this.idleSinceMs >= EVENT_LOG_BOUNDS.idleMs;
    if (!isIdle || this.isWriting || writer.isRefusing || !this.retry.isDue(nowMs)) return;
    if (!isBefore(this.noted, writer.durable)) return;
    this.write(checkpoint, false, (error) => {
      if (error === undefined) this.retry.succeeded();
      else this.retry.failed(nowMs);
    });
  }
}
