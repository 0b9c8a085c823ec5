/**
 * Replaces the client library's list of unwritten bytes. Protocol lines and short payloads are collected in one reused
 * chunk, so that most writes have a single piece. Anything else is referenced until {@link SendBuffer.reset}.
 */
import { emptyList } from '#libs/foundation/kernel';

const CHUNK_BYTES = 16 * 1024;
const MAX_COPIED_BYTES = 2 * 1024;
const MAX_BYTES_PER_CHARACTER = 3;

export class SendBuffer {
  private readonly chunk = new Uint8Array(CHUNK_BYTES);
  private readonly chunkText = Buffer.from(this.chunk.buffer);
  /** The range of the chunk that follows the closed pieces. */
  private start = 0;
  private end = 0;
  private readonly closed: Uint8Array[] = [];
  private closedBytes = 0;

  size(): number {
    return this.closedBytes + this.end - this.start;
  }

  addLine(line: string): void {
    if (line.length * MAX_BYTES_PER_CHARACTER > CHUNK_BYTES - this.end) this.fill(Buffer.from(line));
    else this.end += this.chunkText.write(line, this.end);
  }

  fill(bytes: Uint8Array): void {
    const { length } = bytes;
    if (length <= MAX_COPIED_BYTES && length <= CHUNK_BYTES - this.end) {
      this.chunk.set(bytes, this.end);
      this.end += length;
    } else {
      this.pieces();
      this.closed.push(bytes);
      this.closedBytes += length;
    }
  }

  /** Returns everything that was added, in order. */
  pieces(): readonly Uint8Array[] {
    if (this.end > this.start) this.closed.push(this.chunk.subarray(this.start, this.end));
    this.closedBytes += this.end - this.start;
    this.start = this.end;
    return this.closed;
  }

  reset(): void {
    emptyList(this.closed);
    this.start = this.end = this.closedBytes = 0;
  }
}
