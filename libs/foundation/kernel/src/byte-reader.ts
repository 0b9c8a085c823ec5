/** Thrown for malformed bytes from a peer or a file. This is an expected failure, not a bug. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}

/** Returns undefined if `decode` throws {@link DecodeError}, after passing that error to `onMalformed`. */
export function unlessMalformed<T>(decode: () => T, onMalformed?: (error: DecodeError) => void): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    onMalformed?.(error);
    return undefined;
  }
}

/**
 * Reads little-endian fields and bounds-checks every access. A hostile length causes a {@link DecodeError}, never a
 * read beyond the message or a large allocation.
 */
export class ByteReader {
  private position: number;
  private readonly end: number;

  constructor(
    readonly buffer: Uint8Array,
    offset = 0,
    length = buffer.length - offset,
  ) {
    this.position = offset;
    this.end = Math.min(offset + length, buffer.length);
  }

  get offset(): number {
    return this.position;
  }

  get remaining(): number {
    return this.end - this.position;
  }

  u8(): number {
    return this.buffer[this.advance(1)];
  }

  u16(): number {
    const at = this.advance(2);
    return this.buffer[at] | (this.buffer[at + 1] << 8);
  }

  u32(): number {
    const { buffer } = this;
    const at = this.advance(4);
    return (buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24)) >>> 0;
  }

  /** Reads an unsigned 64-bit integer that must fit in 53 bits. */
  u53(): number {
    const low = this.u32();
    const high = this.u32();
    if (high > 0x1fffff) throw new DecodeError('number exceeds 53 bits');
    return high * 0x100000000 + low;
  }

  /** Skips `length` bytes and returns their offset in `buffer`. */
  skip(length: number): number {
    return this.advance(length);
  }

  private advance(length: number): number {
    if (length < 0 || this.position + length > this.end) throw new DecodeError('truncated message');
    const at = this.position;
    this.position += length;
    return at;
  }
}
