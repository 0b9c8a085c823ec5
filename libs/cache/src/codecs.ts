/** Codecs convert values to the bytes that a backend stores. */
import { CodecError, InvalidArgumentError, ValueTooLargeError } from './errors.js';
import { decodeLossless, encodeLossless, losslessCodec } from './lossless-codec.js';
import type { OnLoss } from './storable-value.js';
import { warnOfLoss } from './warnings.js';

/** Both methods are synchronous. An error that they throw becomes the `cause` of a {@link CodecError}. */
export interface Codec<V = unknown> {
  /** A returned string is stored as UTF-8. */
  encode(value: V): string | Uint8Array;
  decode(bytes: Buffer): V;
}

/** Follows `JSON.stringify`: a `Date` comes back as a string, and a `BigInt` or a cycle fails. */
export const jsonCodec: Codec = {
  encode: (value) => JSON.stringify(value),
  decode: (bytes) => JSON.parse(bytes.toString()),
};

/** Stores a `Uint8Array` or `Buffer` unchanged and returns a `Buffer`. */
export const bytesCodec: Codec<Uint8Array> = {
  encode(value) {
    if (!(value instanceof Uint8Array)) throw new TypeError('The bytes codec accepts only a Uint8Array');
    return value;
  },
  decode: (bytes) => Buffer.from(bytes),
};

/** Applies a codec with the size limit and the typed errors of the cache. */
export class Serializer {
  /** Whether the codec is JSON or the lossless one, which decode only to data. */
  readonly isBuiltIn: boolean;
  private readonly keepsScalars: boolean;
  /** Warns of the first value that the lossless codec changes. */
  private onLoss: OnLoss | undefined = (kind, property) => {
    if (this.onLoss !== undefined) warnOfLoss(kind, property);
    this.onLoss = undefined;
  };

  constructor(
    private readonly codec: Codec,
    readonly maxValueBytes: number,
  ) {
    this.isBuiltIn = codec === jsonCodec || codec === losslessCodec;
    this.keepsScalars = this.isBuiltIn && maxValueBytes === Infinity;
  }

  /**
   * Returns a string or a private copy, so later changes to `value` do not affect the result. `isQuiet` omits the warning, for a
   * value that is kept by reference and encoded only for its size.
   */
  encode(value: unknown, isQuiet = false): string | Buffer {
    const encoded = this.encodeAnySize(value, isQuiet);
    if (this.maxValueBytes !== Infinity) this.checkSize(Buffer.byteLength(encoded));
    return encoded;
  }

  encodeAnySize(value: unknown, isQuiet: boolean): string | Buffer {
    if (value === undefined) throw new InvalidArgumentError('undefined cannot be stored; store null or delete the key');
    let encoded: unknown;
    try {
      encoded =
        this.codec === losslessCodec
          ? encodeLossless(value, isQuiet ? undefined : this.onLoss)
          : this.codec.encode(value);
    } catch (cause) {
      if (cause instanceof CodecError) throw cause;
      const hint = this.codec === jsonCodec ? " as JSON; codec: 'lossless' keeps a BigInt or a cycle" : '';
      throw new CodecError(`The value cannot be encoded${hint}`, { cause });
    }
    if (typeof encoded !== 'string' && !(encoded instanceof Uint8Array)) {
      throw new CodecError('The value cannot be encoded: the codec returned neither a string nor bytes');
    }
    return typeof encoded === 'string' ? encoded : Buffer.from(encoded);
  }

  decode(encoded: string | Buffer): unknown {
    try {
      if (this.codec === jsonCodec) return JSON.parse(encoded.toString());
      if (this.codec === losslessCodec) return decodeLossless(encoded.toString());
      // A custom codec may return views of its input, so it gets a copy of the stored bytes.
      return this.codec.decode(
        this.codec === bytesCodec && typeof encoded !== 'string' ? encoded : Buffer.from(encoded),
      );
    } catch (cause) {
      throw new CodecError('The value cannot be decoded', { cause });
    }
  }

  /** True for immutable values that the codec would return unchanged, so that memory can skip the codec. */
  preserves(value: unknown): boolean {
    if (!this.keepsScalars) return false;
    if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
    return typeof value === 'string' || typeof value === 'boolean' || value === null;
  }

  private checkSize(bytes: number): void {
    if (bytes <= this.maxValueBytes) return;
    throw new ValueTooLargeError(`The value has ${bytes} bytes, and the limit is ${this.maxValueBytes}`);
  }
}
