/** Reads fixed-size fields in sequence, and throws an `RdbError` instead of reading past the end. */
import { check } from './format.js';
import { type Int64, narrowed } from './int64.js';

export class ByteCursor {
  at = 0;
  /** After a read past the end, the number of bytes that the buffer lacks at least. */
  missingBytes = 0;
  private readonly view: DataView;

  constructor(readonly buffer: Uint8Array) {
    this.view = new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
  }

  get remaining(): number {
    return this.buffer.length - this.at;
  }

  u8(): number {
    return this.buffer[this.advance(1)];
  }

  u16(): number {
    return this.view.getUint16(this.advance(2), true);
  }

  u32(): number {
    return this.view.getUint32(this.advance(4), true);
  }

  u32BigEndian(): number {
    return this.view.getUint32(this.advance(4));
  }

  u64BigEndian(): Int64 {
    return narrowed(this.view.getBigUint64(this.advance(8)));
  }

  /** Reads a little-endian signed integer of 1 to 4 bytes, or of 8. */
  signed(bytes: number): Int64 {
    const at = this.advance(bytes);
    if (bytes === 8) return narrowed(this.view.getBigInt64(at, true));
    let value = this.view.getInt8(at + bytes - 1);
    for (let i = bytes - 2; i >= 0; i--) value = (value << 8) | this.buffer[at + i];
    return value;
  }

  double(): number {
    return this.view.getFloat64(this.advance(8), true);
  }

  /** Returns a view of the next bytes. */
  bytes(length: number): Uint8Array {
    return this.buffer.subarray(this.advance(length), this.at);
  }

  protected checkRemaining(length: number, problem: string): void {
    if (length > this.remaining) this.missingBytes = length - this.remaining;
    check(length <= this.remaining, problem);
  }

  private advance(length: number): number {
    this.checkRemaining(length, 'the data is truncated');
    this.at += length;
    return this.at - length;
  }
}
