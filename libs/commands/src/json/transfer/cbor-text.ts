/**
 * Converts version 4 of the JSON module's format, which Redis 8.8 writes, to the text of version 3. Version 4 is CBOR
 * (RFC 8949) with definite lengths. An array of numbers can be a tagged string of little-endian elements (RFC 8746).
 */
import { ByteWriter } from '#libs/foundation/kernel';
import { ByteCursor, type ConversionLimits, RdbError } from '#libs/protocol/rdb';
import { escapedLength, TextWriter } from '../document/text-writer.js';
import { CHAR, isUtf8 } from '../value/characters.js';
import { JSON_BOUNDS } from '../value/json-error.js';
import { formatFloat } from '../value/numbers.js';
import { spanOf } from '../value/span.js';
import { BF16, FP16, FP32, halfFloat, printed } from './packed-floats.js';

const MAJOR = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5, tag: 6 } as const;
/** From this value on, the low five bits of a head give the width of its argument: 1, 2, 4 or 8 bytes. */
const FIRST_WIDTH = 24;

type Scalar = readonly [bytes: number, textAt: (view: DataView, at: number) => string];

/** By head. */
const SCALARS = new Map<number, Scalar>([
  [0xf4, [0, () => 'false']],
  [0xf5, [0, () => 'true']],
  [0xf6, [0, () => 'null']],
  [0xf9, [2, (view, at) => floatText(halfFloat(view.getUint16(at), FP16))]],
  [0xfa, [4, (view, at) => floatText(view.getFloat32(at))]],
  [0xfb, [8, (view, at) => floatText(view.getFloat64(at))]],
]);

/** By tag. The last tag is the module's own. */
const PACKED_ELEMENTS = new Map<number, Scalar>([
  [64, [1, (view, at) => `${view.getUint8(at)}`]],
  [69, [2, (view, at) => `${view.getUint16(at, true)}`]],
  [70, [4, (view, at) => `${view.getUint32(at, true)}`]],
  [71, [8, (view, at) => `${view.getBigUint64(at, true)}`]],
  [72, [1, (view, at) => `${view.getInt8(at)}`]],
  [77, [2, (view, at) => `${view.getInt16(at, true)}`]],
  [78, [4, (view, at) => `${view.getInt32(at, true)}`]],
  [79, [8, (view, at) => `${view.getBigInt64(at, true)}`]],
  [84, [2, (view, at) => floatText(printed(halfFloat(view.getUint16(at, true), FP16), FP16))]],
  [85, [4, (view, at) => floatText(printed(view.getFloat32(at, true), FP32))]],
  [86, [8, (view, at) => floatText(view.getFloat64(at, true))]],
  [0x1_0000, [2, (view, at) => floatText(printed(halfFloat(view.getUint16(at, true), BF16), BF16))]],
]);

/** Throws an `RdbError` that names the module type, so that an import from a server falls back to JSON.GET. */
export function textOfCbor(bytes: Uint8Array, limits: ConversionLimits): Uint8Array {
  try {
    return new Converter(bytes, limits).document();
  } catch (error) {
    throw error instanceof RdbError ? new RdbError(error.fault, `version 4 of ReJSON-RL: ${error.message}`) : error;
  }
}

class Converter {
  private readonly input: ByteCursor;
  private readonly view: DataView;
  private readonly out = new ByteWriter();
  private readonly strings = new TextWriter(this.out);
  private elements = 0;

  constructor(
    bytes: Uint8Array,
    private readonly limits: ConversionLimits,
  ) {
    this.input = new ByteCursor(bytes);
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  document(): Uint8Array {
    this.value(0);
    if (this.input.remaining > 0) throw corrupt('bytes follow the document');
    return this.out.written();
  }

  private value(depth: number): void {
    if (depth > JSON_BOUNDS.maxDepth) throw beyond(JSON_BOUNDS.maxDepth, 'levels');
    const head = this.input.u8();
    switch (head >> 5) {
      case MAJOR.unsigned:
        return this.write(`${this.argument(head)}`);
      case MAJOR.negative:
        return this.write(`${-1n - BigInt(this.argument(head))}`);
      case MAJOR.text:
        return this.string(head);
      case MAJOR.array:
        return this.container('[]', Number(this.argument(head)), () => this.value(depth + 1));
      case MAJOR.map:
        return this.container('{}', Number(this.argument(head)), () => {
          this.string(this.input.u8());
          this.out.u8(CHAR.COLON);
          this.value(depth + 1);
        });
      case MAJOR.tag:
        return this.packedArray(Number(this.argument(head)));
      default:
        if (!SCALARS.has(head)) throw corrupt('a value has no JSON type');
        return this.scalar(SCALARS.get(head)!);
    }
  }

  private argument(head: number): number | bigint {
    const { input } = this;
    const low = head & 0x1f;
    if (low < FIRST_WIDTH) return low;
    if (low === FIRST_WIDTH) return input.u8();
    if (low === FIRST_WIDTH + 1) return (input.u8() << 8) | input.u8();
    if (low === FIRST_WIDTH + 2) return input.u32BigEndian();
    if (low === FIRST_WIDTH + 3) return input.u64BigEndian();
    throw corrupt('a length is not definite');
  }

  private string(head: number): void {
    if (head >> 5 !== MAJOR.text) throw corrupt('a name is not a string');
    const bytes = this.input.bytes(Number(this.argument(head)));
    if (!isUtf8(bytes, 0, bytes.length)) throw corrupt('a string is not UTF-8');
    this.checkSpaceFor(escapedLength(bytes, 0, bytes.length));
    this.strings.string(spanOf(bytes));
  }

  private packedArray(tag: number): void {
    const element = PACKED_ELEMENTS.get(tag);
    if (element === undefined) throw new RdbError('unsupported', `the tag ${tag} is not supported`);
    const head = this.input.u8();
    const count = Number(this.argument(head)) / element[0];
    if (head >> 5 !== MAJOR.bytes || !Number.isInteger(count)) throw corrupt('an array of numbers is malformed');
    this.container('[]', count, () => this.scalar(element));
  }

  private container(brackets: string, count: number, writeChild: () => void): void {
    if (count > this.input.remaining) throw corrupt('a count exceeds the data');
    this.elements += count;
    if (this.elements > this.limits.maxElements) throw beyond(this.limits.maxElements, 'elements');
    this.write(brackets[0]);
    for (let i = 0; i < count; i++) {
      if (i > 0) this.out.u8(CHAR.COMMA);
      writeChild();
    }
    this.write(brackets[1]);
  }

  private scalar([bytes, textAt]: Scalar): void {
    const { at } = this.input;
    this.input.bytes(bytes);
    this.write(textAt(this.view, at));
  }

  private write(ascii: string): void {
    this.checkSpaceFor(ascii.length);
    for (let i = 0; i < ascii.length; i++) this.out.u8(ascii.charCodeAt(i));
  }

  private checkSpaceFor(bytes: number): void {
    const { maxStringBytes } = this.limits;
    if (this.out.length + bytes > maxStringBytes) throw beyond(maxStringBytes, 'bytes');
  }
}

/** The module also reads a float that JSON cannot express as null. */
function floatText(value: number): string {
  return Number.isFinite(value) ? formatFloat(value) : 'null';
}

function corrupt(problem: string): RdbError {
  return new RdbError('corrupt', problem);
}

function beyond(limit: number, unit: string): RdbError {
  return new RdbError('limit', `the document has more than ${limit} ${unit}`);
}
