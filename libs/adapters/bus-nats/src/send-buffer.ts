/**
 * Replaces the client library's list of unwritten bytes. Protocol lines and short payloads are collected in one reused
 * chunk, so that most writes have a single piece. Anything else is referenced until {@link SendBuffer.reset}.
 */
import { emptyList } from '#libs/foundation/kernel';

const CHUNK_BYTES = 16 * 1024;
const MAX_COPIED_BYTES = 2 * 1024;
const MAX_BYTES_PER_CHARACTER = 3;
/** The verb, the spaces, the length and the line end of a PUB line take at most this much. */
const PUB_LINE_BYTES = 20;
const [SPACE, DELETE, ZERO, CR, LF] = [0x20, 0x7f, 0x30, 0x0d, 0x0a];
const CRLF = Uint8Array.of(CR, LF);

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

  /** Adds a PUB command. Returns false, and adds nothing, unless the subjects are printable ASCII and the line fits the chunk. */
  addMessage(subject: string, reply: string, payload: Uint8Array): boolean {
    const { chunk } = this;
    if (subject === '' || subject.length + reply.length + PUB_LINE_BYTES > CHUNK_BYTES - this.end) return false;
    let at = this.putWord(subject, this.putWord('PUB', this.end));
    if (at >= 0 && reply !== '') at = this.putWord(reply, at);
    if (at < 0) return false;
    for (let rest = payload.length; rest >= 10; rest = (rest / 10) | 0) at++;
    for (let rest = payload.length, digit = at; digit === at || rest > 0; rest = (rest / 10) | 0)
      chunk[digit--] = ZERO + (rest % 10);
    this.end = at + 1;
    this.endLine();
    this.fill(payload);
    this.endLine();
    return true;
  }

  /** Writes the word and a space at `at`. Returns their end, or -1. */
  private putWord(word: string, at: number): number {
    const { chunk } = this;
    const { length } = word;
    for (let i = 0; i < length; i++) {
      const code = word.charCodeAt(i);
      if (code <= SPACE || code >= DELETE) return -1;
      chunk[at + i] = code;
    }
    chunk[at + length] = SPACE;
    return at + length + 1;
  }

  private endLine(): void {
    if (this.end + CRLF.length > CHUNK_BYTES) return this.fill(CRLF);
    this.chunk[this.end++] = CR;
    this.chunk[this.end++] = LF;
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
