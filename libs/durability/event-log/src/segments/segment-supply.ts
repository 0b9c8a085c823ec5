/**
 * Creates segments in advance, so that rotation does not wait. A new segment is an empty file with a durable name. Its
 * header is written with its first batches, because the previous segment's length is known only then.
 *
 * A file left by a failed attempt is replaced atomically. A name that a checkpoint depends on is therefore never
 * missing, and the new file inherits nothing from a failed sync.
 *
 * The folder is cleaned up before the first segment is created. On a full disk, cleanup is retried only after a long
 * delay, because it may briefly use up the little space that other files need more.
 */
import { NO_BYTES } from '#libs/foundation/kernel';
import type { Disk, DiskError, DiskFile } from '#libs/foundation/ports';
import { EVENT_LOG_BOUNDS } from '../bounds.js';
import type { FileNames } from '../format/file-names.js';
import type { ResumableSteps } from '../files/resumable-steps.js';
import { RetryClock } from '../files/retry-clock.js';

export class SegmentSupply {
  private wanted: number | undefined;
  private ready: { readonly number: number; readonly file: DiskFile } | undefined;
  private isBusy = false;
  private nowMs = 0;
  private readonly retry = new RetryClock();

  constructor(
    private readonly disk: Disk,
    private readonly names: FileNames,
    private readonly order: ResumableSteps,
    private readonly appends: 'background' | 'inline',
    private readonly listener: { onReady(): void; onError(error: DiskError): void },
  ) {}

  /** Starts creating this segment, and discards any other. Call once per attempt. */
  prepare(number: number): void {
    this.ready?.file.close(() => undefined);
    this.ready = undefined;
    this.wanted = number;
    if (!this.isBusy && this.retry.isDue(this.nowMs)) this.make(number);
  }

  isPreparing(number: number): boolean {
    return this.wanted === number;
  }

  isReady(number: number): boolean {
    return this.ready?.number === number;
  }

  /** Returns a segment's file once, or undefined if it is not ready. */
  take(number: number): DiskFile | undefined {
    if (this.ready?.number !== number) return undefined;
    const { file } = this.ready;
    this.ready = undefined;
    this.wanted = undefined;
    return file;
  }

  tick(nowMs: number): void {
    if (this.nowMs === 0) this.retry.clockBegins(nowMs);
    this.nowMs = nowMs;
    const { wanted } = this;
    if (wanted !== undefined && this.ready === undefined && !this.isBusy && this.retry.isDue(nowMs)) this.make(wanted);
  }

  close(): void {
    this.ready?.file.close(() => undefined);
    this.ready = undefined;
    this.wanted = undefined;
  }

  private make(number: number): void {
    this.isBusy = true;
    this.order.run((error) => {
      if (error === undefined) this.makeFile(number);
      else this.failed(error, EVENT_LOG_BOUNDS.lastRetryMs);
    });
  }

  private makeFile(number: number): void {
    const path = this.names.segment(number);
    this.disk.writeFileAtomic(path, NO_BYTES, (error) => {
      if (error !== undefined) return this.failed(error);
      this.disk.open(path, { create: false, appends: this.appends }, (openError, file) => {
        if (openError !== undefined) this.failed(openError);
        else this.made(number, file);
      });
    });
  }

  private made(number: number, file: DiskFile): void {
    this.isBusy = false;
    this.retry.succeeded();
    if (this.wanted === number) {
      this.ready = { number, file };
      return this.listener.onReady();
    }
    file.close(() => undefined);
    if (this.wanted !== undefined) this.make(this.wanted);
  }

  private failed(error: DiskError, waitMs?: number): void {
    this.isBusy = false;
    this.retry.failed(this.nowMs, waitMs);
    this.listener.onError(error);
  }
}
