/**
 * Small helpers over byte ranges. A range is always (buffer, offset, length) instead of a sub-array: on the
 * hot path a view object costs more than the few bytes that it points at.
 */
import { copyByViews } from './view-copy.js';

export const NO_BYTES: Uint8Array = new Uint8Array(0);

/** Up to this many bytes a plain loop beats any call. */
const LOOP_COPY_BYTES = 24;
/** The same for a loop that writes four bytes a step. */
const WORD_COPY_BYTES = 64;

/** Copies a byte range. Source and target must not overlap. */
export type CopyRange = (
  source: Uint8Array,
  sourceOffset: number,
  target: Uint8Array,
  targetOffset: number,
  length: number,
) => void;

/** The plain JavaScript default. It works everywhere, but every call allocates a view object. */
let copyLong: CopyRange = (source, sourceOffset, target, targetOffset, length) =>
  target.set(source.subarray(sourceOffset, sourceOffset + length), targetOffset);

/** Installs a platform copy function that does not allocate. It must behave exactly like the default one. */
export function useCopy(copy: CopyRange): void {
  copyLong = copy;
}

/** Copies `length` bytes. Source and target must not overlap. */
export function copyBytes(
  source: Uint8Array,
  sourceOffset: number,
  target: Uint8Array,
  targetOffset: number,
  length: number,
): void {
  if (length > LOOP_COPY_BYTES) return copyLong(source, sourceOffset, target, targetOffset, length);
  for (let i = 0; i < length; i++) target[targetOffset + i] = source[sourceOffset + i];
}

/**
 * Like {@link copyBytes}, for callers that have a DataView of the whole target. Writes four bytes per step, which takes
 * less than half the time of a byte-wise copy.
 */
export function copyWords(
  source: Uint8Array,
  sourceOffset: number,
  target: Uint8Array,
  view: DataView,
  targetOffset: number,
  length: number,
): void {
  if (copyByViews(source, sourceOffset, view, targetOffset, length)) return;
  if (length > WORD_COPY_BYTES) return copyLong(source, sourceOffset, target, targetOffset, length);
  const wordsEnd = length & ~3;
  let i = 0;
  for (; i < wordsEnd; i += 4) {
    const from = sourceOffset + i;
    const word = source[from] | (source[from + 1] << 8) | (source[from + 2] << 16) | (source[from + 3] << 24);
    view.setInt32(targetOffset + i, word, true);
  }
  for (; i < length; i++) target[targetOffset + i] = source[sourceOffset + i];
}

export function equalBytes(a: Uint8Array, aOffset: number, b: Uint8Array, bOffset: number, length: number): boolean {
  for (let i = 0; i < length; i++) if (a[aOffset + i] !== b[bOffset + i]) return false;
  return true;
}

/** Returns whether the range equals `lowerCaseWord` (ASCII), ignoring case. */
export function equalsIgnoreCase(buffer: Uint8Array, offset: number, length: number, lowerCaseWord: string): boolean {
  if (length !== lowerCaseWord.length) return false;
  for (let i = 0; i < length; i++) {
    let byte = buffer[offset + i];
    if (byte >= 65 && byte <= 90) byte += 32;
    if (byte !== lowerCaseWord.charCodeAt(i)) return false;
  }
  return true;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: false });

/** Up to this many characters, a loop converts text faster than a call to the platform. */
const LOOP_TEXT_CHARS = 64;
const CODES_BY_LENGTH = Array.from({ length: LOOP_TEXT_CHARS + 1 }, (_, length) => Array.from({ length }, () => 0));
/** The most arguments that are passed to `String.fromCharCode` in one call. */
const MAX_CHAR_CODES = 8192;

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 127) return false;
  return true;
}

export function utf8Bytes(text: string): Uint8Array {
  return text.length <= LOOP_TEXT_CHARS && isAscii(text) ? latin1Bytes(text) : encoder.encode(text);
}

export function utf8Text(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** Decodes one character per byte, which is lossless and correct for ASCII. */
export function latin1Text(buffer: Uint8Array, offset: number, length: number): string {
  if (length > LOOP_TEXT_CHARS) return longLatin1Text(buffer, offset, length);
  const codes = CODES_BY_LENGTH[Math.max(0, length)];
  for (let i = 0; i < length; i++) codes[i] = buffer[offset + i];
  return Reflect.apply(String.fromCharCode, undefined, codes) as string;
}

let lastRepeated = '';

/** As {@link latin1Text}, for text that is usually the same as in the last call. V8 then has its hash already. */
export function repeatedLatin1Text(buffer: Uint8Array, offset: number, length: number): string {
  let same = 0;
  while (same < length && lastRepeated.charCodeAt(same) === buffer[offset + same]) same++;
  if (same < length || length !== lastRepeated.length) lastRepeated = latin1Text(buffer, offset, length);
  return lastRepeated;
}

function longLatin1Text(buffer: Uint8Array, offset: number, length: number): string {
  let text = '';
  const end = offset + length;
  for (let at = offset; at < end; at += MAX_CHAR_CODES) {
    text += Reflect.apply(String.fromCharCode, undefined, buffer.subarray(at, Math.min(end, at + MAX_CHAR_CODES)));
  }
  return text;
}

/** The inverse of {@link latin1Text}. The caller must not pass characters above 255. */
export function latin1Bytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

const HEX_DIGITS = '0123456789abcdef';

/** Two lower-case hex digits per byte. */
export function hexText(bytes: Uint8Array): string {
  let text = '';
  for (const byte of bytes) text += HEX_DIGITS[byte >> 4] + HEX_DIGITS[byte & 15];
  return text;
}

/** The inverse of {@link hexText}. The caller must pass only hex digits. */
export function hexBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length >>> 1);
  for (let i = 0; i < bytes.length; i++) bytes[i] = (hexDigitAt(text, 2 * i) << 4) | hexDigitAt(text, 2 * i + 1);
  return bytes;
}

/** In both cases, the code of a letter has bit 6 set, and its low four bits count from 1. */
function hexDigitAt(text: string, index: number): number {
  const code = text.charCodeAt(index);
  return (code & 15) + 9 * (code >> 6);
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const joined = new Uint8Array(length);
  let offset = 0;
  for (const part of parts) {
    joined.set(part, offset);
    offset += part.length;
  }
  return joined;
}

/** Compares two ranges in lexicographic order. The result is negative, 0 or positive. */
export function compareBytes(
  a: Uint8Array,
  aOffset: number,
  aLength: number,
  b: Uint8Array,
  bOffset: number,
  bLength: number,
): number {
  const length = Math.min(aLength, bLength);
  for (let i = 0; i < length; i++) {
    const difference = a[aOffset + i] - b[bOffset + i];
    if (difference !== 0) return difference;
  }
  return aLength - bLength;
}
