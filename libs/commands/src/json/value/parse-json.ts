/**
 * Parses JSON text (RFC 8259) from bytes into one item without pages. It keeps the order of members and 64-bit integers.
 * A repeated name keeps its first position and takes its last value.
 */
import { ByteWriter, INT64_MAX, INT64_MIN, latin1Text } from '#libs/foundation/kernel';
import {
  CHAR,
  escapedCodePoint,
  escapeLength,
  isDigit,
  isWhitespace,
  sequenceLength,
  SHORT_ESCAPES,
  writeCodePoint,
} from './characters.js';
import { headerBytes, itemEnd, memberEnd, nameHashAt, payloadStart, TAG, tagAt, writeHeader } from './encoding.js';
import { JSON_BOUNDS, JsonError, tooDeep } from './json-error.js';
import { EXACT_DIGITS, type FloatFormat, formatFloat, narrowed, readNumber, UINT64_MAX } from './numbers.js';
import { allocate, copyTo, EMPTY, type Span, spanOf } from './span.js';

/** An encoded value. `depth` is the number of levels of arrays and objects in it. */
export interface ParsedValue extends Span {
  readonly depth: number;
}

export const EMPTY_TEXT_ERROR = 'ERR invalid JSON: the text is empty';

const MAX_UINT64_DIGITS = 20;
/** Up to this many members, comparing all pairs of name hashes is faster than a Set. */
const MAX_COMPARED_MEMBERS = 32;
const END = -1;

class Parser {
  private readonly out = new ByteWriter();
  private readonly hashes = new Int32Array(MAX_COMPARED_MEMBERS);
  private buffer = EMPTY.buffer;
  private start = 0;
  private end = 0;
  private at = 0;
  private depth = 0;
  private arrayFormat: FloatFormat | undefined;

  parse(text: Span, arrayFormat: FloatFormat | undefined): ParsedValue {
    const { out } = this;
    this.buffer = text.buffer;
    this.start = text.start;
    this.at = text.start;
    this.end = text.end;
    this.depth = 0;
    this.arrayFormat = arrayFormat;
    try {
      this.value(0);
      if (this.peekToken() !== END) throw this.error('trailing characters');
      const { buffer, start, end } = allocate(out.length);
      copyTo(spanOf(out.buffer, 0, out.length), buffer, start);
      return { buffer, start, end, depth: this.depth };
    } finally {
      out.reset();
      this.buffer = EMPTY.buffer;
    }
  }

  private value(depth: number): void {
    const byte = this.peekToken();
    if (byte === CHAR.QUOTE) this.string();
    else if (isDigit(byte) || byte === CHAR.MINUS) this.number();
    else if (byte === CHAR.OPEN_BRACE) this.container(TAG.OBJECT, CHAR.CLOSE_BRACE, depth + 1);
    else if (byte === CHAR.OPEN_BRACKET) this.container(TAG.ARRAY, CHAR.CLOSE_BRACKET, depth + 1);
    else if (!this.word('null', TAG.NULL) && !this.word('true', TAG.TRUE) && !this.word('false', TAG.FALSE))
      throw this.error('expected value');
  }

  private word(text: string, tag: number): boolean {
    if (this.at + text.length > this.end) return false;
    for (let i = 0; i < text.length; i++) if (this.buffer[this.at + i] !== text.charCodeAt(i)) return false;
    this.at += text.length;
    this.close(this.open(), tag);
    return true;
  }

  private container(tag: number, closing: number, depth: number): void {
    if (depth > JSON_BOUNDS.maxDepth) throw tooDeep();
    this.depth = Math.max(this.depth, depth);
    const start = this.open();
    let count = 0;
    this.at++;
    while (this.peekToken() !== closing) {
      if (count++ > 0) this.expect(CHAR.COMMA, tag === TAG.ARRAY ? 'expected `,` or `]`' : 'expected `,` or `}`');
      if (tag === TAG.OBJECT) {
        if (this.peekToken() !== CHAR.QUOTE) throw this.error('key must be a string');
        this.string();
        this.expect(CHAR.COLON, 'expected `:`');
      }
      this.value(depth);
    }
    this.at++;
    if (tag === TAG.OBJECT && this.mayRepeatNames(start, count)) this.dropRepeatedNames(start);
    if (tag === TAG.ARRAY && this.arrayFormat !== undefined) this.narrowElements(start, this.arrayFormat);
    this.close(start, tag);
  }

  private mayRepeatNames(start: number, count: number): boolean {
    const { hashes } = this;
    const { buffer, length } = this.out;
    const seen = count > MAX_COMPARED_MEMBERS ? new Set<number>() : undefined;
    for (let at = start, nth = 0; at < length; at = memberEnd(buffer, at), nth++) {
      const hash = nameHashAt(buffer, at);
      if (seen === undefined) {
        for (let i = 0; i < nth; i++) if (hashes[i] === hash) return true;
        hashes[nth] = hash;
      } else if (seen.add(hash).size === nth) return true;
    }
    return false;
  }

  private dropRepeatedNames(start: number): void {
    const body = this.takeBack(start);
    const members = new Map<string, number>();
    for (let at = 0; at < body.length; at = memberEnd(body, at)) {
      members.set(latin1Text(body, at, itemEnd(body, at) - at), at);
    }
    for (const at of members.values()) this.out.bytes(body, at, memberEnd(body, at) - at);
  }

  /** Rounds the elements of an array that holds only numbers. */
  private narrowElements(start: number, format: FloatFormat): void {
    const { buffer, length } = this.out;
    for (let at = start; at < length; at = itemEnd(buffer, at)) {
      if (tagAt(buffer, at) !== TAG.INTEGER && tagAt(buffer, at) !== TAG.FLOAT) return;
    }
    const body = this.takeBack(start);
    for (let at = 0; at < body.length; at = itemEnd(body, at)) {
      const value = readNumber(TAG.FLOAT, spanOf(body, payloadStart(body, at), itemEnd(body, at)));
      this.float(narrowed(Number(value), format));
    }
  }

  /** Removes the output from `start` on, and returns it. */
  private takeBack(start: number): Uint8Array {
    const body = this.out.buffer.slice(start, this.out.length);
    this.out.truncate(start);
    return body;
  }

  private string(): void {
    const { buffer, end, out } = this;
    const start = this.open();
    let from = this.at + 1;
    let at = from;
    for (;;) {
      const byte = at < end ? buffer[at] : END;
      if (byte >= 0x80) {
        const length = sequenceLength(buffer, at, end);
        if (length === 0) throw this.error('invalid UTF-8', at);
        at += length;
      } else if (byte === CHAR.QUOTE || byte === CHAR.BACKSLASH) {
        out.bytes(buffer, from, at - from);
        if (byte === CHAR.QUOTE) break;
        at = from = this.escape(at);
      } else if (byte < CHAR.SPACE) throw this.error('control character in a string', at);
      else at++;
    }
    this.at = at + 1;
    this.close(start, TAG.STRING);
  }

  /** Returns the offset after the escape. */
  private escape(at: number): number {
    const { buffer, end, out } = this;
    const short = at + 1 < end ? SHORT_ESCAPES[String.fromCharCode(buffer[at + 1])] : undefined;
    const codePoint = short === undefined ? escapedCodePoint(buffer, at, end) : short.charCodeAt(0);
    if (codePoint < 0) throw this.error('invalid escape', at);
    out.reserve(4);
    out.length = writeCodePoint(out.buffer, out.length, codePoint);
    return at + (short === undefined ? escapeLength(codePoint) : 2);
  }

  private number(): void {
    const { buffer, at: from } = this;
    if (this.peek() === CHAR.MINUS) this.at++;
    const digitsAt = this.at;
    if (this.digits() > 1 && buffer[digitsAt] === CHAR.ZERO) throw this.error('invalid number', digitsAt + 1);
    const integerEnd = this.at;
    if (this.peek() === CHAR.DOT) {
      this.at++;
      this.digits();
    }
    const fractionEnd = this.at;
    if (this.peek() === CHAR.LOWER_E || this.peek() === CHAR.UPPER_E) {
      this.at++;
      if (this.peek() === CHAR.PLUS || this.peek() === CHAR.MINUS) this.at++;
      this.digits();
    }
    let tag: number | undefined;
    if (this.at === integerEnd) tag = this.integerTag(from, digitsAt);
    else if (this.at === fractionEnd && this.isPrintedForm(digitsAt, integerEnd)) tag = TAG.FLOAT;
    if (tag === undefined) return this.float(Number(latin1Text(buffer, from, this.at - from)));
    const start = this.open();
    this.out.bytes(buffer, from, this.at - from);
    this.close(start, tag);
  }

  /** Returns undefined for an integer that becomes a double. One that fits only without a sign keeps its digits. */
  private integerTag(from: number, digitsAt: number): number | undefined {
    const digits = this.at - digitsAt;
    if (from < digitsAt && this.buffer[digitsAt] === CHAR.ZERO) return undefined;
    if (digits <= EXACT_DIGITS) return TAG.INTEGER;
    if (digits > MAX_UINT64_DIGITS) return undefined;
    const value = BigInt(latin1Text(this.buffer, from, this.at - from));
    if (value < INT64_MIN || value > UINT64_MAX) return undefined;
    return value <= INT64_MAX ? TAG.INTEGER : TAG.FLOAT;
  }

  /** Whether a decimal without an exponent is certain to be what formatFloat would print. */
  private isPrintedForm(digitsAt: number, dotAt: number): boolean {
    const { buffer, at } = this;
    if (at - digitsAt > EXACT_DIGITS + 1) return false;
    if (at - dotAt === 2) return true;
    return buffer[at - 1] !== CHAR.ZERO && (buffer[digitsAt] !== CHAR.ZERO || buffer[dotAt + 1] !== CHAR.ZERO);
  }

  private float(value: number): void {
    if (!Number.isFinite(value)) throw this.error('number out of range', this.at - 1);
    const text = formatFloat(value);
    const start = this.open();
    for (let i = 0; i < text.length; i++) this.out.u8(text.charCodeAt(i));
    this.close(start, TAG.FLOAT);
  }

  /** Skips at least one digit, and returns their count. */
  private digits(): number {
    const from = this.at;
    while (isDigit(this.peek())) this.at++;
    if (this.at === from) throw this.error('invalid number');
    return this.at - from;
  }

  /** Leaves space for the shortest header, and returns the offset of the payload. */
  private open(): number {
    this.out.u8(0);
    return this.out.length;
  }

  private close(start: number, tag: number): void {
    const { out } = this;
    const length = out.length - start;
    const shift = headerBytes(length) - 1;
    if (shift > 0) {
      out.reserve(shift);
      out.buffer.copyWithin(start + shift, start, out.length);
      out.length += shift;
    }
    writeHeader(out.buffer, start - 1, tag, length);
  }

  private expect(byte: number, problem: string): void {
    if (this.peekToken() !== byte) throw this.error(problem);
    this.at++;
  }

  private peek(): number {
    return this.at < this.end ? this.buffer[this.at] : END;
  }

  private peekToken(): number {
    while (isWhitespace(this.peek())) this.at++;
    return this.peek();
  }

  private error(problem: string, at = this.at): JsonError {
    let line = 1;
    let lineStart = this.start;
    for (let i = this.start; i < at; i++) {
      if (this.buffer[i] !== CHAR.LF) continue;
      line++;
      lineStart = i + 1;
    }
    const what = at < this.end ? problem : 'unexpected end of the text';
    return new JsonError(`ERR invalid JSON: ${what} at line ${line} column ${at - lineStart + 1}`);
  }
}

const parser = new Parser();

/** Throws JsonError for invalid text. With `arrayFormat`, arrays that hold only numbers are rounded to that format. */
export function parseJson(text: Span, arrayFormat?: FloatFormat): ParsedValue {
  if (text.start === text.end) throw new JsonError(EMPTY_TEXT_ERROR);
  return parser.parse(text, arrayFormat);
}
