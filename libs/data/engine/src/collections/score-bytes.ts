/** Byte encodings of scores. A sorted set's score is 8 little-endian bytes, and negative zero becomes zero. */
import { readU32, writeU32 } from './collection-value.js';

export const SCORE_BYTES = 8;

const number = new Float64Array(1);
/** The low and the high half of the number. */
const halves = new Int32Array(number.buffer);

export function writeScore(target: Uint8Array, at: number, score: number): void {
  number[0] = score + 0;
  writeU32(target, at, halves[0]);
  writeU32(target, at + 4, halves[1]);
}

export function readScore(source: Uint8Array, at: number): number {
  halves[0] = readU32(source, at);
  halves[1] = readU32(source, at + 4);
  return number[0];
}

/** A hash field's expiry takes the place of the score. It is stored in big-endian order, so its bytes sort by time. */
export const EXPIRY_BYTES = 6;

/** Whether the number is a valid field expiry, or 0 for none. */
export function isFieldExpiry(timeMs: number): boolean {
  return Number.isInteger(timeMs) && timeMs >= 0 && timeMs < 2 ** (8 * EXPIRY_BYTES);
}

export function writeFieldExpiry(target: Uint8Array, at: number, timeMs: number): void {
  let rest = timeMs;
  for (let i = EXPIRY_BYTES - 1; i >= 0; i--) {
    target[at + i] = rest % 256;
    rest = Math.floor(rest / 256);
  }
}

export function readFieldExpiry(source: Uint8Array, at: number): number {
  let timeMs = 0;
  for (let i = 0; i < EXPIRY_BYTES; i++) timeMs = timeMs * 256 + source[at + i];
  return timeMs;
}
