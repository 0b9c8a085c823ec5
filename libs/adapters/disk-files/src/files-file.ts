import { type DiskCallback, DiskError, type DiskFile, failWith, type Turns } from '#libs/foundation/ports';
import { failLater, diskErrorOf, tooManyWaiting } from './disk-errors.js';
import type { FileSystemCalls } from './file-system-calls.js';
import { InlineWriter } from './inline-writer.js';
import { OperationQueue } from './operation-queue.js';
import type { SyncFailures } from './sync-failures.js';
import { truncateAppending } from './truncate-appending.js';
import { readUpTo, writeAll } from './whole-buffers.js';

/** Up to this length a read allocates without asking for the file's size first, which would cost a second call. */
const UNCHECKED_READ_BYTES = 1024 * 1024;
/** Longer appends always use the thread pool, because copying that much takes longer than the hand-off. */
const MAX_INLINE_BYTES = 256 * 1024;

export interface FilesFileOptions {
  readonly absolutePath: string;
  readonly maxQueuedOperations: number;
  readonly appendsInline: boolean;
  readonly turns: Pick<Turns, 'soon'>;
}

/**
 * An open file of {@link FilesDisk}. Operations run one at a time, in call order. When its turn comes, a sync moves to
 * a separate queue, so that later operations can continue. Two syncs never run at once, because the kernel would report
 * a failure to only one of them.
 */
export class FilesFile implements DiskFile {
  private readonly absolutePath: string;
  private readonly queue: OperationQueue;
  private readonly syncs: OperationQueue;
  private readonly inline: InlineWriter | undefined;
  private onSyncsDone: (() => void) | undefined;
  private closing = false;

  constructor(
    readonly path: string,
    private readonly fd: number,
    private readonly calls: FileSystemCalls,
    private readonly failures: SyncFailures,
    { absolutePath, maxQueuedOperations, appendsInline, turns }: FilesFileOptions,
  ) {
    this.absolutePath = absolutePath;
    this.queue = new OperationQueue(maxQueuedOperations);
    this.syncs = new OperationQueue(maxQueuedOperations, () => this.onSyncsDone?.());
    this.inline = appendsInline ? new InlineWriter(fd, path, calls, turns) : undefined;
  }

  /** No append runs inline during a sync, because the file system may block it until the sync ends. */
  append(bytes: Uint8Array, done: DiskCallback): void {
    const { inline, queue, syncs } = this;
    const isFree = queue.isIdle && syncs.isIdle && !this.closing;
    if (inline !== undefined && isFree && bytes.length <= MAX_INLINE_BYTES) return inline.write(bytes, done);
    this.enqueue(done, (finish) => writeAll(this.calls, this.fd, this.path, bytes, 0, finish));
  }

  /** For a large `length`, the buffer is capped at the file's size from `offset`. */
  read(offset: number, length: number, done: DiskCallback<Uint8Array>): void {
    this.enqueue(done, (finish) => {
      if (length <= UNCHECKED_READ_BYTES) return this.readInto(new Uint8Array(length), offset, finish);
      this.fileBytes((error, fileBytes) => {
        if (error) return failWith(finish, error);
        this.readInto(new Uint8Array(Math.min(length, Math.max(0, fileBytes - offset))), offset, finish);
      });
    });
  }

  sync(done: DiskCallback): void {
    if (this.closing) return this.refuse(done);
    const queued = this.queue.add((next) => {
      this.beginSync(done);
      next();
    });
    if (!queued) failLater(done, tooManyWaiting(this.path));
  }

  truncate(length: number, done: DiskCallback): void {
    this.enqueue(done, (finish) => {
      truncateAppending(this.calls, { fd: this.fd, absolutePath: this.absolutePath }, length, (error) =>
        finish(error ? diskErrorOf(error, this.path) : undefined, undefined),
      );
    });
  }

  size(done: DiskCallback<number>): void {
    this.enqueue(done, (finish) => this.fileBytes(finish));
  }

  /** Runs after all earlier operations. Later ones fail with `closed`. */
  close(done: DiskCallback): void {
    this.enqueue(done, (finish) => {
      const close = (): void => {
        this.calls.close(this.fd, (error) => finish(error ? diskErrorOf(error, this.path) : undefined, undefined));
      };
      if (this.syncs.isIdle) close();
      else this.onSyncsDone = close;
    });
    this.closing = true;
  }

  private beginSync(done: DiskCallback): void {
    const queued = this.syncs.add((next) => {
      this.failures.sync(this.fd, this.path, (error) => {
        next();
        done(error);
      });
    });
    if (!queued) failLater(done, tooManyWaiting(this.path));
  }

  private readInto(target: Uint8Array, offset: number, done: DiskCallback<Uint8Array>): void {
    readUpTo(this.calls, this.fd, this.path, target, 0, offset, done);
  }

  private fileBytes(done: DiskCallback<number>): void {
    this.calls.fstat(this.fd, (error, stats) => {
      if (error) failWith(done, diskErrorOf(error, this.path));
      else done(undefined, stats.size);
    });
  }

  /** The next operation starts before `done` runs, so that a slow callback does not hold back the disk. */
  private enqueue<T>(done: DiskCallback<T>, operation: (finish: DiskCallback<T>) => void): void {
    if (this.closing) return this.refuse(done);
    const queued = this.queue.add((next) =>
      operation((error, value) => {
        next();
        done(error, value);
      }),
    );
    if (!queued) failLater(done, tooManyWaiting(this.path));
  }

  private refuse<T>(done: DiskCallback<T>): void {
    failLater(done, new DiskError('closed', this.path, `${this.path} is closed`));
  }
}
