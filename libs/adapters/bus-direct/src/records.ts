/**
 * The records on an authenticated connection. Each has a 10-byte header: body length u32, kind u8, channel u8 and reply
 * number u32. See docs/reference/wire.md.
 */
import type { Socket } from 'node:net';
import { DecodeError, NO_BYTES } from '#libs/foundation/kernel';

export const RECORD_KINDS = { message: 1, channel: 2, noResponders: 3, ping: 4, goodbye: 5 } as const;
export const HEADER_BYTES = 10;

const FIRST_BUFFER_BYTES = 16 * 1024;
/** The write buffer doubles up to this size. A larger record gets a buffer of its own size. */
const MAX_BUFFER_BYTES = 1024 * 1024;

/** Collects the records of a turn and writes them with one system call when the current callback has returned. */
export class RecordWriter {
  private buffer = NO_BYTES;
  /** The bytes from `start` to `end` have not been passed to the socket yet. */
  private start = 0;
  private end = 0;

  constructor(private readonly socket: Socket) {}

  get isFlushed(): boolean {
    return this.start === this.end;
  }

  get queuedBytes(): number {
    return this.end - this.start + this.socket.writableLength;
  }

  /** Copies the body, so the caller can reuse its memory. */
  add(kind: number, channel: number, replyNumber: number, body: Uint8Array): void {
    if (this.start === this.end) {
      process.nextTick(this.flush);
      // The socket reads from the buffer until it has written everything.
      if (this.socket.writableLength === 0) this.start = this.end = 0;
    }
    const bytes = HEADER_BYTES + body.length;
    if (this.end + bytes > this.buffer.length) this.replaceBuffer(bytes);
    const { buffer, end } = this;
    writeU32(buffer, end, body.length);
    buffer[end + 4] = kind;
    buffer[end + 5] = channel;
    writeU32(buffer, end + 6, replyNumber);
    buffer.set(body, end + HEADER_BYTES);
    this.end = end + bytes;
  }

  readonly flush = (): void => {
    const { buffer, start, end } = this;
    if (start === end) return;
    this.start = end;
    if (this.socket.writable) this.socket.write(Buffer.from(buffer.buffer, start, end - start));
  };

  private replaceBuffer(recordBytes: number): void {
    this.flush();
    const grown = Math.min(MAX_BUFFER_BYTES, Math.max(FIRST_BUFFER_BYTES, 2 * this.buffer.length));
    const size = Math.max(grown, recordBytes);
    if (size > this.buffer.length || this.socket.writableLength > 0) this.buffer = new Uint8Array(size);
    this.start = this.end = 0;
  }
}

export interface RecordSink {
  /** `body` is valid only during the call. Returns false to stop reading. */
  onRecord(kind: number, channel: number, replyNumber: number, body: Uint8Array): boolean;
}

/** Splits a byte stream into records. Only a record that spans several chunks is copied. */
export class RecordReader {
  private partial = new Uint8Array(HEADER_BYTES);
  private partialBytes = 0;

  constructor(
    private readonly sink: RecordSink,
    private readonly maxBodyBytes: number,
  ) {}

  /** Throws DecodeError if a record is too long. */
  read(chunk: Uint8Array): void {
    let at = 0;
    while (at < chunk.length) {
      const isWhole =
        this.partialBytes === 0 &&
        chunk.length - at >= HEADER_BYTES &&
        chunk.length - at >= this.recordBytes(chunk, at);
      if (isWhole) {
        if (!this.deliver(chunk, at)) return;
        at += this.recordBytes(chunk, at);
        continue;
      }
      at += this.collect(chunk, at);
      if (this.partialBytes < this.partialTarget) continue;
      this.partialBytes = 0;
      if (!this.deliver(this.partial, 0)) return;
    }
  }

  /** The length of the partial record, or of its header while that is incomplete. */
  private get partialTarget(): number {
    return this.partialBytes < HEADER_BYTES ? HEADER_BYTES : this.recordBytes(this.partial, 0);
  }

  /** Adds bytes to the partial record, and returns how many. */
  private collect(chunk: Uint8Array, at: number): number {
    const target = this.partialTarget;
    if (target > this.partial.length) {
      const larger = new Uint8Array(Math.min(2 * target, HEADER_BYTES + this.maxBodyBytes));
      larger.set(this.partial.subarray(0, HEADER_BYTES));
      this.partial = larger;
    }
    const bytes = Math.min(target - this.partialBytes, chunk.length - at);
    this.partial.set(chunk.subarray(at, at + bytes), this.partialBytes);
    this.partialBytes += bytes;
    return bytes;
  }

  private recordBytes(bytes: Uint8Array, at: number): number {
    const length = readU32(bytes, at);
    if (length > this.maxBodyBytes) throw new DecodeError(`a record of ${length} bytes is too long`);
    return HEADER_BYTES + length;
  }

  private deliver(bytes: Uint8Array, at: number): boolean {
    const body = new Uint8Array(bytes.buffer, bytes.byteOffset + at + HEADER_BYTES, readU32(bytes, at));
    return this.sink.onRecord(bytes[at + 4], bytes[at + 5], readU32(bytes, at + 6), body);
  }
}

function readU32(bytes: Uint8Array, at: number): number {
  return (bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)) >>> 0;
}

function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}
