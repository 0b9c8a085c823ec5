/**
 * A standard output, or a log file in its place, whose failures never stop the process. pino's own destination ends the
 * process if the output is a file on a full disk, and its final flush then retries forever.
 */
import { closeSync, openSync, write, writeSync } from 'node:fs';
import type { DestinationStream } from 'pino';

const STANDARD_OUTPUT = 1;
/**
 * The most bytes that may wait for a slow or failing output. Further lines are dropped, because logging must not take
 * the node down.
 */
const MAX_WAITING_BYTES = 8 * 1024 * 1024;
/** The delay before a write to a full pipe is retried. At exit, retries end after EXIT_LIMIT_MS in total. */
const RETRY_MS = 10;
const EXIT_LIMIT_MS = 1_000;

type Flushed = (error?: Error) => void;

export class StandardOutput implements DestinationStream {
  private lines: string[] = [];
  private lineBytes = 0;
  /** The bytes being written. After a failure they are retried with the next line. */
  private batch: Uint8Array = new Uint8Array(0);
  private isWriting = false;
  private retry: NodeJS.Timeout | undefined;
  private isClosed = false;
  private flushes: Flushed[] = [];
  private descriptor = STANDARD_OUTPUT;

  constructor(private readonly file?: string) {
    process.on('exit', () => this.end());
  }

  write(line: string): void {
    if (this.isClosed || this.lineBytes + this.batch.length + line.length > MAX_WAITING_BYTES) return;
    this.lines.push(line);
    this.lineBytes += line.length;
    this.writeOn();
  }

  /** Calls back once everything has been handed to the operating system, or writing has failed. */
  flush(onFlushed: Flushed): void {
    this.flushes.push(onFlushed);
    this.writeOn();
  }

  private writeOn(): void {
    if (this.isWriting || this.retry !== undefined) return;
    if (this.batch.length === 0) this.takeLines();
    if (this.batch.length === 0) return this.settle();
    this.reopen();
    this.isWriting = true;
    write(this.descriptor, this.batch, 0, this.batch.length, null, (error, written) => {
      this.isWriting = false;
      if (error?.code === 'EAGAIN') return this.writeLater();
      if (error !== null) return this.settle(error);
      this.batch = this.batch.subarray(written);
      this.writeOn();
    });
  }

  /** Like Redis, opens the file for each write, because logrotate renames it without sending a signal. */
  private reopen(): void {
    if (this.file === undefined) return;
    const previous = this.descriptor;
    try {
      this.descriptor = openSync(this.file, 'a');
      if (previous !== STANDARD_OUTPUT) closeSync(previous);
    } catch {
      // The previous output stays in use.
    }
  }

  private writeLater(): void {
    this.retry = setTimeout(() => {
      this.retry = undefined;
      this.writeOn();
    }, RETRY_MS);
  }

  private takeLines(): void {
    this.batch = Buffer.from(this.lines.join(''));
    this.lines = [];
    this.lineBytes = 0;
  }

  /** Calls the flush callbacks. A broken pipe closes the output, because it has no reader. */
  private settle(error?: NodeJS.ErrnoException): void {
    this.isClosed ||= error?.code === 'EPIPE';
    for (const onFlushed of this.flushes.splice(0)) onFlushed(error);
  }

  /** Writes the remaining lines synchronously at exit. A write in progress is left to the operating system. */
  private end(): void {
    const endMs = performance.now() + EXIT_LIMIT_MS;
    if (this.isWriting) this.batch = new Uint8Array(0);
    while (!this.isClosed && performance.now() < endMs) {
      if (this.batch.length === 0) this.takeLines();
      if (this.batch.length === 0) return;
      try {
        this.batch = this.batch.subarray(writeSync(this.descriptor, this.batch));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') return;
      }
    }
  }
}
