import { ByteWriter, copyWords, latin1Bytes, registeredView } from '#libs/foundation/kernel';
import { formatScore } from './format-score.js';
import {
  COLON,
  COMMA,
  CR,
  DOLLAR,
  EQUALS,
  GREATER,
  LF,
  MINUS,
  PERCENT,
  PLUS,
  STAR,
  TILDE,
  ZERO,
} from './protocol-bytes.js';

const SPACE = 0x20;
const QUESTION = 0x3f;
/** Type, sign, ten digits, CRLF, and the CRLF after a blob. */
const HEADER_BYTES = 16;
const BILLION = 1e9;
const BILLION_DIGITS = 9;
const MAX_UINT32 = 0xffffffff;
/** A shorter bulk string is copied faster by a loop than by the platform. Its length has at most three digits. */
const SHORT_BULK_BYTES = 256;
/** CR and LF as a little-endian number. */
const LINE_END = CR | (LF << 8);

export type RespVersion = 2 | 3;

/** Strings in one buffer, in ascending order. `bounds` holds the start and the end of each. */
export interface ByteRanges {
  readonly buffer: Uint8Array;
  readonly count: number;
  readonly bounds: Int32Array;
}

/** Pre-encoded replies that commands send most. */
export const REPLIES = {
  ok: latin1Bytes('+OK\r\n'),
  pong: latin1Bytes('+PONG\r\n'),
  queued: latin1Bytes('+QUEUED\r\n'),
  zero: latin1Bytes(':0\r\n'),
  one: latin1Bytes(':1\r\n'),
  nullBulk: latin1Bytes('$-1\r\n'),
  nullArray: latin1Bytes('*-1\r\n'),
  null3: latin1Bytes('_\r\n'),
  emptyBulk: latin1Bytes('$0\r\n\r\n'),
} as const;

/**
 * Writes finished RESP reply bytes. One writer serves many commands; `version` is set before each one, and the
 * types that only RESP3 has are written as Redis writes them for RESP2 clients.
 */
export class ReplyWriter extends ByteWriter {
  version: RespVersion = 2;
  /** The registered buffer that the last short bulk string came from, and its view. Elements of a collection share it. */
  private source: Uint8Array | undefined = undefined;
  private sourceView: DataView | undefined = undefined;

  /** Bytes that are already RESP, such as a row of {@link REPLIES}. */
  raw(bytes: Uint8Array): void {
    this.bytes(bytes, 0, bytes.length);
  }

  ok(): void {
    this.raw(REPLIES.ok);
  }

  /** `text` must be ASCII without CR or LF. */
  simple(text: string): void {
    this.line(PLUS, text);
  }

  /** An error line: `text` begins with its upper-case prefix (`ERR …`). CR and LF become spaces. */
  error(text: string): void {
    this.line(MINUS, text);
  }

  integer(value: number | bigint): void {
    if (typeof value === 'number' && value > MAX_UINT32 && Number.isSafeInteger(value))
      return this.longNumber(COLON, value);
    if (typeof value !== 'number' || value > MAX_UINT32 || value < -MAX_UINT32) return this.line(COLON, String(value));
    this.reserve(HEADER_BYTES);
    if (value >= 0) return this.header(COLON, value);
    this.buffer[this.length] = COLON;
    this.length++;
    this.header(MINUS, -value);
  }

  bulk(buffer: Uint8Array, offset = 0, length: number = buffer.length - offset): void {
    this.reserve(length + HEADER_BYTES);
    if (length < SHORT_BULK_BYTES && (buffer === this.source || this.adoptSource(buffer))) {
      this.length = writeShortBulk(this.view, this.length, this.sourceView!, offset, length);
      return;
    }
    this.header(DOLLAR, length);
    const target = this.buffer;
    let at = this.length;
    copyWords(buffer, offset, target, this.view, at, length);
    at += length;
    target[at++] = CR;
    target[at++] = LF;
    this.length = at;
  }

  /** Writes every `step`th of these strings, starting with the one at index `first`. */
  bulks({ buffer, count, bounds }: ByteRanges, first: number, step: number): void {
    if (first >= count) return;
    this.reserve(bounds[2 * count - 1] - bounds[0] + count * HEADER_BYTES);
    const source = buffer === this.source || this.adoptSource(buffer) ? this.sourceView : undefined;
    const { view } = this;
    let at = this.length;
    for (let i = 2 * first; i < 2 * count; i += 2 * step) {
      const offset = bounds[i];
      const length = bounds[i + 1] - offset;
      if (length < SHORT_BULK_BYTES && source !== undefined) at = writeShortBulk(view, at, source, offset, length);
      else {
        this.length = at;
        this.bulk(buffer, offset, length);
        at = this.length;
      }
    }
    this.length = at;
  }

  /** Like {@link bulk}, but does not copy the large value. See {@link ByteWriter.appendZeroCopy}. */
  zeroCopyBulk(buffer: Uint8Array, offset: number, length: number): void {
    this.reserve(2 * HEADER_BYTES);
    this.header(DOLLAR, length);
    this.appendZeroCopy(buffer.subarray(offset, offset + length));
    this.buffer[this.length++] = CR;
    this.buffer[this.length++] = LF;
  }

  /** Writes ASCII or Latin-1 text as a bulk string. Any other character becomes `?`. */
  bulkText(text: string): void {
    this.reserve(text.length + HEADER_BYTES);
    this.header(DOLLAR, text.length);
    const { buffer } = this;
    let at = this.length;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      buffer[at++] = code > 0xff ? QUESTION : code;
    }
    buffer[at++] = CR;
    buffer[at++] = LF;
    this.length = at;
  }

  /** Writes `first-second` as a bulk string, which is the form of a stream's ids. Both are safe integers from 0. */
  bulkPair(first: number, second: number): void {
    if (second > MAX_UINT32) return this.bulkText(`${first}-${second}`);
    const high = Math.floor(first / BILLION);
    const low = first - high * BILLION;
    const highDigits = high === 0 ? 0 : digitCount(high);
    const lowDigits = high === 0 ? digitCount(low) : BILLION_DIGITS;
    const secondDigits = digitCount(second);
    this.reserve(3 * HEADER_BYTES);
    this.header(DOLLAR, highDigits + lowDigits + 1 + secondDigits);
    const at = this.length + highDigits;
    if (high !== 0) this.digits(this.length, high, highDigits);
    this.digits(at, low, lowDigits);
    this.buffer[at + lowDigits] = MINUS;
    this.digits(at + lowDigits + 1, second, secondDigits);
  }

  /** Writes the nil reply for a missing string. */
  nullBulk(): void {
    this.raw(this.version === 3 ? REPLIES.null3 : REPLIES.nullBulk);
  }

  /** Writes the nil reply for a missing array. */
  nullArray(): void {
    this.raw(this.version === 3 ? REPLIES.null3 : REPLIES.nullArray);
  }

  arrayHeader(count: number): void {
    this.prefixed(STAR, count);
  }

  /** `count` key-value pairs follow: a map in RESP3, a flat array in RESP2. */
  mapHeader(count: number): void {
    if (this.version === 3) this.prefixed(PERCENT, count);
    else this.prefixed(STAR, count * 2);
  }

  setHeader(count: number): void {
    this.prefixed(this.version === 3 ? TILDE : STAR, count);
  }

  pushHeader(count: number): void {
    this.prefixed(this.version === 3 ? GREATER : STAR, count);
  }

  /** `text` is the number as Redis prints it. */
  double(text: string): void {
    if (this.version === 3) this.line(COMMA, text);
    else this.bulkText(text);
  }

  /** Writes a score of a sorted set. An integer, the usual case, is written without creating a string. */
  score(value: number): void {
    if (value >>> 0 !== value || value >= BILLION) return this.longScore(value);
    this.reserve(2 * HEADER_BYTES);
    if (this.version === 3) return this.header(COMMA, value);
    const digits = digitCount(value);
    const { view, length: at } = this;
    view.setInt32(at, DOLLAR | ((ZERO + digits) << 8) | (LINE_END << 16), true);
    this.digits(at + 4, value, digits);
  }

  boolean(value: boolean): void {
    if (this.version === 3) this.raw(value ? TRUE3 : FALSE3);
    else this.raw(value ? REPLIES.one : REPLIES.zero);
  }

  /** Text with a three-letter format (`txt`, `mkd`); a plain bulk string in RESP2. */
  verbatim(format: string, content: Uint8Array): void {
    if (this.version !== 3) return this.bulk(content);
    this.prefixed(EQUALS, content.length + 4);
    this.bytes(latin1Bytes(`${format}:`));
    this.bytes(content);
    this.bytes(CRLF);
  }

  /**
   * Always writes a single line. CR and LF would forge another reply, and a character above 255 could be truncated to
   * one of them.
   */
  private line(type: number, text: string): void {
    this.reserve(text.length + 3);
    const { buffer } = this;
    let at = this.length;
    buffer[at++] = type;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (code > 0xff) buffer[at++] = QUESTION;
      else buffer[at++] = code === CR || code === LF ? SPACE : code;
    }
    buffer[at++] = CR;
    buffer[at++] = LF;
    this.length = at;
  }

  private longScore(value: number): void {
    if (value < BILLION || !Number.isSafeInteger(value)) return this.double(formatScore(value));
    this.longNumber(this.version === 3 ? COMMA : DOLLAR, value);
  }

  /** Times in milliseconds are common, so they too are written without creating a string. */
  private longNumber(type: number, value: number): void {
    const high = Math.floor(value / BILLION);
    const highDigits = digitCount(high);
    this.reserve(3 * HEADER_BYTES);
    if (type !== DOLLAR) this.buffer[this.length++] = type;
    else this.header(DOLLAR, highDigits + BILLION_DIGITS);
    const at = this.length;
    this.digits(at, high, highDigits);
    this.digits(at + highDigits, value - high * BILLION, BILLION_DIGITS);
  }

  private adoptSource(buffer: Uint8Array): boolean {
    const view = registeredView(buffer);
    if (view === undefined) return false;
    this.source = buffer;
    this.sourceView = view;
    return true;
  }

  private prefixed(type: number, count: number): void {
    this.reserve(HEADER_BYTES);
    this.header(type, count);
  }

  /** Writes the type, a decimal from 0 to 2^32 − 1, and CRLF. The caller must have reserved HEADER_BYTES. */
  private header(type: number, value: number): void {
    this.buffer[this.length] = type;
    this.digits(this.length + 1, value, digitCount(value));
  }

  /** Writes a decimal of `count` digits and CRLF at `at`, and ends the output there. */
  private digits(at: number, value: number, count: number): void {
    const { view } = this;
    let rest = value >>> 0;
    let end = at + count;
    view.setUint16(end, LINE_END, true);
    for (; end > at + 1; end -= 2) {
      const next = (rest / 100) >>> 0;
      const pair = rest - next * 100;
      const tens = (pair * 103) >> 10;
      view.setUint16(end - 2, (ZERO + tens) | ((ZERO + pair - 10 * tens) << 8), true);
      rest = next;
    }
    if (end > at) view.setUint8(at, ZERO + rest);
    this.length = at + count + 2;
  }
}

/** Writes a bulk string at `start` in whole words, and returns its end. The last word ends at the end of the string, so it may repeat some bytes. */
function writeShortBulk(view: DataView, start: number, source: DataView, offset: number, length: number): number {
  let at = start;
  if (length < 10) {
    view.setInt32(at, DOLLAR | ((ZERO + length) << 8) | (LINE_END << 16), true);
    at += 4;
  } else if (length < 100) {
    const tens = (length / 10) | 0;
    view.setInt32(at, DOLLAR | ((ZERO + tens) << 8) | ((ZERO + length - 10 * tens) << 16) | (CR << 24), true);
    view.setUint8(at + 4, LF);
    at += 5;
  } else {
    const tens = (length / 10) | 0;
    const hundreds = (tens / 10) | 0;
    const digits = hundreds | ((tens - 10 * hundreds) << 8) | ((length - 10 * tens) << 16);
    view.setInt32(at, DOLLAR | ((digits + ZERO * 0x010101) << 8), true);
    view.setUint16(at + 4, LINE_END, true);
    at += 6;
  }
  if (length >= 8) {
    for (let i = 0; i < length - 8; i += 8) view.setBigInt64(at + i, source.getBigInt64(offset + i, true), true);
    view.setBigInt64(at + length - 8, source.getBigInt64(offset + length - 8, true), true);
  } else if (length >= 4) {
    view.setInt32(at, source.getInt32(offset, true), true);
    view.setInt32(at + length - 4, source.getInt32(offset + length - 4, true), true);
  } else for (let i = 0; i < length; i++) view.setUint8(at + i, source.getUint8(offset + i));
  view.setUint16(at + length, LINE_END, true);
  return at + length + 2;
}

function digitCount(value: number): number {
  let count = 1;
  for (let limit = 10; value >= limit; limit *= 10) count++;
  return count;
}

const CRLF = latin1Bytes('\r\n');
const TRUE3 = latin1Bytes('#t\r\n');
const FALSE3 = latin1Bytes('#f\r\n');
