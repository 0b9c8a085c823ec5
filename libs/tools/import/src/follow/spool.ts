/**
 * The queue of bytes between the source and the target. A primary drops a replica that does not read, so the queue keeps
 * accepting bytes while a snapshot loads or the target is slow. What exceeds its memory goes to temporary files.
 * It has one writer and one reader.
 */
import type { FileHandle } from 'node:fs/promises';
import { ToolError } from '#libs/tools/client';
import { append, openTemporaryFile } from './temporary-file.js';

const MIB = 1024 * 1024;

export const SPOOL_LIMITS = {
  memoryBytes: 32 * MIB,
  /** A file's space is freed once all of it has been read. */
  fileBytes: 256 * MIB,
  /** Beyond this, the writer waits. */
  totalBytes: 64 * 1024 * MIB,
  readBytes: MIB,
};

interface SpoolFile {
  readonly handle: FileHandle;
  written: number;
  read: number;
}

export class Spool {
  /** The chunks in memory are older than all unread bytes in the files. */
  private chunks: Uint8Array[] = [];
  private memoryBytes = 0;
  private readonly files: SpoolFile[] = [];
  /** Includes the chunk that is being written. */
  private diskBytes = 0;
  private waiters: (() => void)[] = [];
  private isEnded = false;
  private isComplete = false;

  constructor(private readonly limits = SPOOL_LIMITS) {}

  async write(chunk: Uint8Array): Promise<void> {
    const { limits } = this;
    while (!this.isEnded && this.memoryBytes + this.diskBytes >= limits.totalBytes) await this.change();
    if (this.diskBytes === 0 && this.memoryBytes < limits.memoryBytes) {
      this.chunks.push(chunk);
      this.memoryBytes += chunk.length;
    } else {
      this.diskBytes += chunk.length;
      let file = this.files.at(-1);
      if (file === undefined || file.written >= limits.fileBytes) {
        this.files.push((file = { handle: await openTemporaryFile('append'), written: 0, read: 0 }));
      }
      await append(file.handle, chunk);
      file.written += chunk.length;
    }
    this.notify();
  }

  /** Yields the bytes that are available, in chunks of about `readBytes` at most, until `complete` or `end`. */
  async *read(): AsyncGenerator<Uint8Array> {
    while (!this.isEnded) {
      const [file] = this.files;
      if (this.chunks.length > 0) yield this.takeChunks();
      else if (file !== undefined && file.read < file.written) yield await this.takeFrom(file);
      else if (this.isComplete) return;
      else await this.change();
    }
  }

  /** Ends the reading after the remaining bytes. */
  complete(): void {
    this.isComplete = true;
    this.notify();
  }

  /** Ends the reading without the remaining bytes. */
  end(): void {
    this.isEnded = true;
    this.notify();
  }

  /** Call it once the writer and the reader have returned. */
  async close(): Promise<void> {
    await Promise.all(this.files.splice(0).map(({ handle }) => handle.close()));
  }

  private takeChunks(): Uint8Array {
    let [count, bytes] = [0, 0];
    while (count < this.chunks.length && bytes < this.limits.readBytes) bytes += this.chunks[count++].length;
    const taken = this.chunks.splice(0, count);
    this.memoryBytes -= bytes;
    this.notify();
    return count === 1 ? taken[0] : Buffer.concat(taken);
  }

  private async takeFrom(file: SpoolFile): Promise<Uint8Array> {
    const length = Math.min(this.limits.readBytes, file.written - file.read);
    const { buffer, bytesRead } = await file.handle.read(new Uint8Array(length), 0, length, file.read);
    if (bytesRead === 0) throw new ToolError('a temporary file has become shorter');
    file.read += bytesRead;
    this.diskBytes -= bytesRead;
    if (this.diskBytes === 0 || (file.read === file.written && file.written >= this.limits.fileBytes)) {
      this.files.shift();
      await file.handle.close();
    }
    this.notify();
    return buffer.subarray(0, bytesRead);
  }

  private change(): Promise<void> {
    return new Promise((resolve) => this.waiters.push(resolve));
  }

  private notify(): void {
    for (const resolve of this.waiters.splice(0)) resolve();
  }
}
