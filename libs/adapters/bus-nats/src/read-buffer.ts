/**
 * Collects what a NATS server sends in one reused buffer, and passes on one whole protocol line or message at a time. No
 * message is copied to join its pieces.
 *
 * A read that ends inside a message is followed by reads of exactly the missing bytes. The message is therefore
 * contiguous without being moved, and the next read starts at the beginning of the buffer again.
 */
const KIB = 1024;
/** The length of a read that does not complete a message. */
const READ_BYTES = 64 * KIB;
/** Fits a message of the default `max_payload` wherever it starts. A longer one gets memory that is not reused. */
const REUSED_BYTES = 1024 * KIB + 2 * READ_BYTES;
/** The limit of a NATS server's `max_payload`, also applied to a line. */
const MAX_MESSAGE_BYTES = 64 * KIB * KIB;

const LINE_FEED = 0x0a;
const CRLF_BYTES = 2;
const ZERO = 0x30;
const LOWER_CASE = 0x20;
const LETTER_H = 0x68;
const LETTER_M = 0x6d;

/** Takes a protocol line, which ends at `lineEnd`, and the data that belongs to it. The bytes are valid only during the call. */
export type UnitHandler = (bytes: Uint8Array, start: number, lineEnd: number, end: number) => void;

export class ReadBuffer {
  /** Small until a long message arrives, because many connections carry none. */
  private reused = new Uint8Array(2 * READ_BYTES);
  private bytes = this.reused;
  /** The range that has been read and not passed on. */
  private start = 0;
  private end = 0;
  /** Where the incomplete message ends, or 0 if there is none. */
  private messageEnd = 0;
  private front = this.bytes.subarray(0, READ_BYTES);

  constructor(private readonly onUnit: UnitHandler) {}

  /** Returns the memory for the next read. It is never empty, and is the same view after each read of whole messages. */
  space(): Uint8Array {
    if (this.end === 0) return this.front;
    return this.bytes.subarray(this.end, this.messageEnd > 0 ? this.messageEnd : this.end + READ_BYTES);
  }

  /** Takes bytes that were read into {@link space}. Throws if they violate the protocol. */
  onRead(length: number): void {
    this.end += length;
    if (this.end < this.messageEnd) return;
    this.passOnWhole();
    if (this.messageEnd === 0) this.moveToFront(this.end - this.start + READ_BYTES);
    else if (this.messageEnd > this.bytes.length) this.moveToFront(this.messageEnd - this.start);
  }

  /** Takes bytes that were read into other memory. */
  onChunk(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length;) {
      const space = this.space();
      const piece = chunk.subarray(at, at + space.length);
      space.set(piece);
      at += piece.length;
      this.onRead(piece.length);
    }
  }

  private passOnWhole(): void {
    const { bytes, end } = this;
    this.messageEnd = 0;
    for (let at = this.start; at < end;) {
      if (bytes[at++] !== LINE_FEED) continue;
      const { start } = this;
      const lineEnd = at;
      at += bytesAfterLine(bytes, start, lineEnd);
      if (at > end) this.messageEnd = at;
      else this.onUnit(bytes, start, lineEnd, (this.start = at));
    }
  }

  /** Moves the bytes that have not been passed on to the front of a buffer of at least `capacity` bytes. */
  private moveToFront(capacity: number): void {
    const { bytes, start, end } = this;
    if (capacity > MAX_MESSAGE_BYTES + READ_BYTES) throw new Error('the NATS server sent an oversized message');
    if (capacity > this.reused.length && capacity <= REUSED_BYTES) this.reused = new Uint8Array(REUSED_BYTES);
    this.bytes = capacity > REUSED_BYTES ? new Uint8Array(capacity) : this.reused;
    if (this.bytes !== bytes) this.front = this.bytes.subarray(0, READ_BYTES);
    if (end > start) this.bytes.set(bytes.subarray(start, end));
    if (this.messageEnd > 0) this.messageEnd -= start;
    this.start = 0;
    this.end = end - start;
  }
}

/** A MSG or HMSG line ends with the length of the data that follows it. No other line is followed by data. */
function bytesAfterLine(bytes: Uint8Array, start: number, end: number): number {
  const first = bytes[start] | LOWER_CASE;
  if (first !== LETTER_M && first !== LETTER_H) return 0;
  let length = 0;
  let weight = 1;
  for (let at = end - CRLF_BYTES - 1; bytes[at] >= ZERO && bytes[at] <= ZERO + 9; at--) {
    length += (bytes[at] - ZERO) * weight;
    weight *= 10;
  }
  return weight === 1 ? 0 : length + CRLF_BYTES;
}
