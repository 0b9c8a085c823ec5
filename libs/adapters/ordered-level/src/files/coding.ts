/** The encodings that LevelDB's files share: varints, masked CRC-32C and Snappy. Invalid input throws DecodeError. */
import { DecodeError } from '#libs/foundation/kernel';

const CASTAGNOLI = 0x82f63b78;
const CRC_MASK = 0xa282ead8;
/** Four tables of 256 entries, to process four bytes in a step. */
const CRC = new Int32Array(1024).map((_, index) => {
  let crc = index & 255;
  for (let bits = 8 + 8 * (index >> 8); bits > 0; bits--) crc = (crc >>> 1) ^ (crc & 1 ? CASTAGNOLI : 0);
  return crc;
});

export function checksumOf(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let crc = -1;
  let at = 0;
  for (const last = bytes.length - 4; at <= last; at += 4) {
    crc ^= view.getInt32(at, true);
    crc = CRC[768 + (crc & 255)] ^ CRC[512 + ((crc >>> 8) & 255)] ^ CRC[256 + ((crc >>> 16) & 255)] ^ CRC[crc >>> 24];
  }
  for (; at < bytes.length; at++) crc = CRC[(crc ^ bytes[at]) & 255] ^ (crc >>> 8);
  return masked(crc);
}

/** Returns the length of the first prefix above `minLength` that is followed by its own checksum, or 0 if there is none. */
export function checkedLength(bytes: Buffer, minLength: number): number {
  for (let at = 0, crc = -1; at + 4 <= bytes.length; crc = CRC[(crc ^ bytes[at++]) & 255] ^ (crc >>> 8))
    if (at > minLength && masked(crc) === bytes.readUInt32LE(at)) return at;
  return 0;
}

function masked(crc: number): number {
  return (((~crc >>> 15) | (~crc << 17)) + CRC_MASK) >>> 0;
}

export class Cursor {
  private at = 0;

  constructor(private readonly buffer: Buffer) {}

  get remaining(): number {
    return this.buffer.length - this.at;
  }

  fixed(length: number): number {
    return this.buffer.readUIntLE(this.skip(length), length);
  }

  varint(): number {
    for (let value = 0, scale = 1; scale < 2 ** 64; scale *= 128) {
      const byte = this.fixed(1);
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    throw new DecodeError('a number is too long');
  }

  /** By default, a varint gives the length. */
  bytes(length = this.varint()): Buffer {
    return this.buffer.subarray(this.skip(length), this.at);
  }

  private skip(length: number): number {
    if (length > this.remaining) throw new DecodeError('a field is truncated');
    this.at += length;
    return this.at - length;
  }
}

export function varints(...values: readonly number[]): Buffer {
  const bytes: number[] = [];
  for (let value of values) {
    for (; value >= 128; value = Math.floor(value / 128)) bytes.push(128 + (value % 128));
    bytes.push(value);
  }
  return Buffer.from(bytes);
}

export function fixed(value: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  bytes.writeUIntLE(value, 0, length);
  return bytes;
}

/** The checksum of the input must have been verified. */
export function decompress(snappy: Buffer): Buffer {
  const input = new Cursor(snappy);
  const output = Buffer.alloc(input.varint());
  for (let at = 0; input.remaining > 0;) {
    const tag = input.fixed(1);
    const kind = tag & 3;
    const size = tag >> 2;
    if (kind === 0) at += input.bytes(1 + (size < 60 ? size : input.fixed(size - 59))).copy(output, at);
    else {
      const distance = kind === 1 ? 256 * (size >> 3) + input.fixed(1) : input.fixed(kind === 2 ? 2 : 4);
      for (const end = at + (kind === 1 ? 4 + (size & 7) : 1 + size); at < end; at++)
        output[at] = output[at - distance];
    }
  }
  return output;
}
