/**
 * Reads the lengths and strings of the format, and enforces the limits for one value. A count is checked against the
 * remaining input before anything loops over it, and nothing is allocated for a length that the input only declares.
 */
import { latin1Text } from '#libs/foundation/kernel';
import { ByteCursor } from './byte-cursor.js';
import type { ByteStrings } from './byte-strings.js';
import { check, PREFIXES, RdbError } from './format.js';
import type { Int64 } from './int64.js';
import { bytesOf, type Item } from './items.js';
import { decompress, decompressedLength } from './lzf.js';
import type { ModuleFormat } from './value.js';

export interface ReadOptions {
  /** The longest string value, element, field or member. */
  readonly maxStringBytes: number;
  /** The longest name of a stream's group or consumer. */
  readonly maxNameBytes: number;
  /** The most elements of one value. A stream's entries, groups, consumers and pending entries all count. */
  readonly maxElements: number;
  /** The largest decoded size of one value. The output of decompression has the same limit. */
  readonly maxBytes: number;
  /** A random 32-bit integer for the search for duplicates. */
  readonly hashSeed: number;
  /** The module types to read. Others are unsupported. */
  readonly modules?: readonly ModuleFormat[];
  /** The fields of the hash templates that a file has defined, by id. */
  readonly templates?: ReadonlyMap<Int64, ByteStrings>;
}

/** The limits of tools that copy whole data sets. A target applies its own when it stores a value. */
export const TRANSFER_LIMITS: ReadOptions = {
  maxStringBytes: 2 ** 31,
  maxNameBytes: 2 ** 20,
  maxElements: 2 ** 26,
  maxBytes: 2 ** 31,
  hashSeed: 0x2545f491,
};

/** Added to the decoded size for each string, so that the limit also bounds the number of empty strings. */
const STRING_OVERHEAD_BYTES = 8;

export class RdbReader extends ByteCursor {
  /** The size of the current value so far. */
  decodedBytes = 0;
  private elementCount = 0;
  private decompressedBytes = 0;

  constructor(
    bytes: Uint8Array,
    readonly options: ReadOptions,
  ) {
    super(bytes);
  }

  /** Resets the counts for the limits. */
  beginValue(): void {
    this.elementCount = 0;
    this.decodedBytes = 0;
    this.decompressedBytes = 0;
  }

  /** Reads an unsigned integer in the variable-length encoding. */
  unsigned(): Int64 {
    const first = this.u8();
    if (first < 0x40) return first;
    if (first < 0x80) return ((first & 0x3f) << 8) | this.u8();
    if (first === PREFIXES.length32) return this.u32BigEndian();
    check(first === PREFIXES.length64, 'a length has an unknown encoding');
    return this.u64BigEndian();
  }

  /** Reads the number of the following things, each of which takes at least one byte. */
  count(): number {
    const count = Number(this.unsigned());
    this.checkRemaining(count, 'a count exceeds the data');
    return count;
  }

  /** Reads a string in any encoding. The result may be a view of the input. */
  item(): Item {
    const first = this.buffer[this.at];
    if (!(first >= PREFIXES.int8 && first <= PREFIXES.lzf)) return this.bytes(this.count());
    this.at++;
    return first === PREFIXES.lzf ? this.compressed() : this.signed(2 ** (first - PREFIXES.int8));
  }

  string(): Uint8Array {
    return bytesOf(this.item());
  }

  /** Moves past a string without decompressing it. */
  skipString(): void {
    if (this.buffer[this.at] !== PREFIXES.lzf) return void this.item();
    this.at++;
    const compressedLength = this.count();
    this.unsigned();
    this.bytes(compressedLength);
  }

  /** Reads the name of a group or consumer. */
  name(): string {
    const bytes = this.string();
    checkLimit(bytes.length, this.options.maxNameBytes, 'bytes in the name of a group or consumer');
    this.countBytes(bytes.length);
    return latin1Text(bytes, 0, bytes.length);
  }

  /** Counts an item towards the limits and returns its bytes. */
  admit(item: Item): Uint8Array {
    const bytes = bytesOf(item);
    checkLimit(bytes.length, this.options.maxStringBytes, 'bytes in one string');
    this.countBytes(bytes.length + STRING_OVERHEAD_BYTES);
    return bytes;
  }

  /** Counts an item as an element and adds it to a list. */
  addElement(target: ByteStrings, item: Item): void {
    this.countElement();
    target.add(this.admit(item));
  }

  countElement(): void {
    checkLimit(++this.elementCount, this.options.maxElements, 'elements');
  }

  countBytes(bytes: number): void {
    this.decodedBytes += bytes;
    checkLimit(this.decodedBytes, this.options.maxBytes, 'bytes');
  }

  private compressed(): Uint8Array {
    const compressedLength = this.count();
    const length = Number(this.unsigned());
    const input = this.bytes(compressedLength);
    check(decompressedLength(input) === length, 'compressed data has another length than it declares');
    this.decompressedBytes += length;
    checkLimit(this.decompressedBytes, this.options.maxBytes, 'bytes');
    return decompress(input, length);
  }
}

function checkLimit(amount: number, limit: number, unit: string): void {
  if (amount > limit) throw new RdbError('limit', `the value has more than ${limit} ${unit}`);
}
