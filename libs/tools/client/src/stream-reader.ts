/** Reads lines and counted bytes from a sequence of chunks. */
import type { FileHandle } from 'node:fs/promises';

const CHUNK_BYTES = 256 * 1024;
const MAX_LINE_BYTES = 64 * 1024;
const LINE_FEED = 0x0a;

export class StreamReader {
  /** The number of bytes that have been returned. */
  offset = 0;
  private unread: Buffer = Buffer.alloc(0);

  constructor(private readonly chunks: AsyncIterator<Buffer>) {}

  /** Reads a file from its start, without moving or closing the handle. */
  static ofFile(handle: FileHandle): StreamReader {
    let position = 0;
    return new StreamReader({
      next: async () => {
        const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(CHUNK_BYTES), 0, CHUNK_BYTES, position);
        position += bytesRead;
        return bytesRead === 0 ? { done: true, value: undefined } : { value: buffer.subarray(0, bytesRead) };
      },
    });
  }

  /** Returns undefined if the input ends first. */
  async bytes(length: number): Promise<Buffer | undefined> {
    return this.unread.length >= length || (await this.fill(length)) ? this.take(length) : undefined;
  }

  /** Returns the bytes that are available, at least one. Returns undefined if the input has ended. */
  async some(maxBytes: number): Promise<Buffer | undefined> {
    return this.unread.length > 0 || (await this.fill(1))
      ? this.take(Math.min(maxBytes, this.unread.length))
      : undefined;
  }

  /** Returns Latin-1 text without the line end, or undefined if the input ends first. An overlong line is cut. */
  async line(): Promise<string | undefined> {
    for (;;) {
      const end = this.unread.indexOf(LINE_FEED);
      if (end >= 0)
        return this.take(end + 1)
          .toString('latin1')
          .trimEnd();
      if (this.unread.length > MAX_LINE_BYTES) return this.take(MAX_LINE_BYTES).toString('latin1');
      if (!(await this.fill(this.unread.length + 1))) return undefined;
    }
  }

  private take(length: number): Buffer {
    const taken = this.unread.subarray(0, length);
    this.unread = this.unread.subarray(length);
    this.offset += length;
    return taken;
  }

  private async fill(length: number): Promise<boolean> {
    const parts = [this.unread];
    for (let bytes = this.unread.length; bytes < length;) {
      const chunk = await this.chunks.next();
      if (chunk.done === true) return false;
      parts.push(chunk.value);
      bytes += chunk.value.length;
    }
    this.unread = Buffer.concat(parts);
    return true;
  }
}
