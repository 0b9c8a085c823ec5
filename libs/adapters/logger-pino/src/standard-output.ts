/**
 * Standard output for a process that goes on whatever becomes of it. pino's own destination ends the process where the output is a file on a
 * full disk, and its last flush then tries for ever.
 */
import { write, writeSync } from 'node:fs';
import type { DestinationStream } from 'pino';

const STANDARD_OUTPUT = 1;
/** Lines that wait for a slow or failing output; beyond it they are dropped, for logging must not take the node down. */
const MAX_WAITING_BYTES = 8 * 1024 * 1024;
/** A pipe whose reader is slow takes more after a while; at exit it has so long altogether. */
const RETRY_MS = 10;
const EXIT_LIMIT_MS = 1_000;

type Flushed = (error?: Error) => void;

export class StandardOutput implements DestinationStream {
  private lines: string[] = [];
  private lineBytes = 0;
  /** What is being written, or could not be: tried again with the next line. */
  private batch: Uint8Array = new Uint8Array(0);
  private isWriting = false;
  private retry: NodeJS.Timeout | undefined;
  private isClosed = false;
  private flushes: Flushed[] = [];

  constructor() {
    process.on('exit', () => this.end());
  }

  write(line: string): void {
    if (this.isClosed || this.lineBytes + this.batch.length + line.length > MAX_WAITING_BYTES) return;
    this.lines.push(line);
    this.lineBytes += line.length;
    this.writeOn();
  }

  /** Calls back once everything has been handed to the operating system, or could not be. */
  flush(onFlushed: Flushed): void {
    this.flushes.push(onFlushed);
    this.writeOn();
  }

  private writeOn(): void {
    if (this.isWriting || this.retry !== undefined) return;
    if (this.batch.length === 0) this.takeLines();
    if (this.batch.length === 0) return this.settle();
    this.isWriting = true;
    write(STANDARD_OUTPUT, this.batch, 0, this.batch.length, null, (error, written) => {
      this.isWriting = false;
      if (error?.code === 'EAGAIN') return this.writeLater();
      if (error !== null) return this.settle(error);
      this.batch = this.batch.subarray(written);
      this.writeOn();
    });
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

  /** Nobody reads a broken pipe any more. */
  private settle(error?: NodeJS.ErrnoException): void {
    this.isClosed ||= error?.code === 'EPIPE';
    for (const onFlushed of this.flushes.splice(0)) onFlushed(error);
  }

  /** The process exits: what the operating system has got already it finishes, and the rest follows now. */
  private end(): void {
    const endMs = performance.now() + EXIT_LIMIT_MS;
    if (this.isWriting) this.batch = new Uint8Array(0);
    while (!this.isClosed && performance.now() < endMs) {
      if (this.batch.length === 0) this.takeLines();
      if (this.batch.length === 0) return;
      try {
        this.batch = this.batch.subarray(writeSync(STANDARD_OUTPUT, this.batch));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') return;
      }
    }
  }
}
