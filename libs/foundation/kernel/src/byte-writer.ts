import { BOUNDS } from './bounds.js';
import { copyWords, NO_BYTES } from './bytes.js';
import { registerView } from './view-copy.js';

const MIN_CAPACITY_BYTES = 256;
/** A buffer of this size is assumed to be used for long enough to register its view. */
const MIN_REGISTERED_BYTES = 4096;
/** A larger buffer is released at the next reset, so that one large message does not hold its memory forever. */
const MAX_KEPT_BYTES = BOUNDS.largeBytes;
/** Spare capacity, so that data after a large piece, such as the next event, does not cause it to be copied again. */
const SPARE_FACTOR = 1.125;

/**
 * A growing little-endian write buffer that is reset and reused: after warm-up it allocates nothing.
 * Code on the hot path may call {@link reserve} and then write into {@link buffer} directly.
 */
export class ByteWriter {
  buffer: Uint8Array;
  view: DataView;
  length = 0;
  /** The buffer's length, which is faster to read from here. */
  capacity = 0;
  /** A large zero-copy piece that is sent from its own memory. It belongs at offset {@link zeroCopyAt} of the output. */
  zeroCopyPiece = NO_BYTES;
  zeroCopyAt = 0;
  /** The pieces that directly follow {@link zeroCopyPiece}. See {@link appendZeroCopy}. */
  furtherPieces: Uint8Array[] | undefined = undefined;
  /** The total length of all zero-copy pieces. */
  zeroCopyBytes = 0;
  /** Called with the required length, without earlier zero-copy pieces, before the output grows. It may throw to enforce a limit. */
  beforeGrowth: ((length: number) => void) | undefined = undefined;

  constructor(capacityBytes = MIN_CAPACITY_BYTES) {
    this.buffer = new Uint8Array(Math.max(capacityBytes, MIN_CAPACITY_BYTES));
    this.view = viewOf(this.buffer);
    this.capacity = this.buffer.length;
  }

  reset(): void {
    this.truncate(0);
    if (this.capacity > MAX_KEPT_BYTES) this.replaceBuffer(MIN_CAPACITY_BYTES);
  }

  /** Discards the bytes from `length` on, and all zero-copy pieces. */
  truncate(length: number): void {
    this.length = length;
    this.zeroCopyPiece = NO_BYTES;
    this.furtherPieces = undefined;
    this.zeroCopyBytes = 0;
  }

  /** Ensures capacity for `extra` bytes after `length`. This may replace `buffer`, so read that field afterwards. */
  reserve(extra: number): void {
    if (this.length + extra > this.capacity) this.grow(this.length + extra);
  }

  private grow(needed: number): void {
    this.beforeGrowth?.(needed);
    const capacity = Math.max(this.buffer.length * 2, Math.ceil(needed * SPARE_FACTOR));
    // Spare capacity alone must not make the buffer too large to keep, or it would be grown again after every reset.
    this.replaceBuffer(needed < MAX_KEPT_BYTES ? Math.min(capacity, MAX_KEPT_BYTES - 1) : capacity);
  }

  u8(value: number): void {
    this.reserve(1);
    this.buffer[this.length++] = value;
  }

  u16(value: number): void {
    this.reserve(2);
    this.view.setUint16(this.length, value, true);
    this.length += 2;
  }

  u32(value: number): void {
    this.reserve(4);
    this.view.setUint32(this.length, value, true);
    this.length += 4;
  }

  /** Writes a non-negative integer below 2^53 as 64 bits. */
  u53(value: number): void {
    this.u32(value >>> 0);
    this.u32(Math.floor(value / 0x100000000));
  }

  bytes(source: Uint8Array, offset = 0, length = source.length - offset): void {
    this.reserve(length);
    copyWords(source, offset, this.buffer, this.view, this.length, length);
    this.length += length;
  }

  /** The text must have no characters above 255. */
  latin1(text: string): void {
    this.reserve(text.length);
    const { buffer, length } = this;
    for (let i = 0; i < text.length; i++) buffer[length + i] = text.charCodeAt(i);
    this.length += text.length;
  }

  /** Returns a view of the written bytes, valid until the next write or reset. */
  written(): Uint8Array {
    return this.buffer.subarray(0, this.length);
  }

  /** Returns a copy of the written bytes that the caller may keep. */
  toBytes(): Uint8Array {
    return this.buffer.slice(0, this.length);
  }

  /**
   * Inserts a large piece at the current position without copying it. The writer holds one such piece at a time, and
   * its memory must not be modified.
   */
  zeroCopy(piece: Uint8Array): void {
    this.zeroCopyPiece = piece;
    this.zeroCopyAt = this.length;
    this.furtherPieces = undefined;
    this.zeroCopyBytes = piece.length;
  }

  /** As {@link zeroCopy}, but keeps earlier pieces. The bytes written since the last one become a piece as well. */
  appendZeroCopy(piece: Uint8Array): void {
    if (this.zeroCopyBytes === 0) return this.zeroCopy(piece);
    this.beforeGrowth?.(this.length + piece.length);
    const between = this.buffer.slice(this.zeroCopyAt, this.length);
    (this.furtherPieces ??= []).push(between, piece);
    this.zeroCopyBytes += between.length + piece.length;
    this.length = this.zeroCopyAt;
  }

  /**
   * Continues writing in `memory`, the buffer of a large piece, whose first `length` bytes are already written. The
   * next reset releases that buffer to its other readers instead of reusing it.
   */
  moveTo(memory: Uint8Array, length: number): void {
    this.buffer = memory;
    this.view = new DataView(memory.buffer, memory.byteOffset, memory.byteLength);
    this.length = length;
    this.capacity = memory.length;
  }

  /** Exchanges the buffer and the written bytes with those of another writer. Neither may have a zero-copy piece in use. */
  swapBuffers(other: ByteWriter): void {
    const { buffer, view, length } = this;
    this.buffer = other.buffer;
    this.view = other.view;
    this.capacity = other.capacity;
    this.truncate(other.length);
    other.buffer = buffer;
    other.view = view;
    other.capacity = buffer.length;
    other.truncate(length);
  }

  private replaceBuffer(capacityBytes: number): void {
    const replacement = new Uint8Array(capacityBytes);
    replacement.set(this.buffer.subarray(0, this.length));
    this.buffer = replacement;
    this.view = viewOf(replacement);
    this.capacity = replacement.length;
  }
}

function viewOf(buffer: Uint8Array): DataView {
  const view = new DataView(buffer.buffer);
  if (buffer.length >= MIN_REGISTERED_BYTES) registerView(buffer, view);
  return view;
}
