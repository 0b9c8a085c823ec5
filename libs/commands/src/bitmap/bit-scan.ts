/** Counts and finds bits. Whole 32-bit words are read at once, and only the edges of a range bit by bit. */
import { byteAt, type StringValue } from '../string/string-value.js';
import type { BitRange } from './bit-arguments.js';

export function bitAt(value: StringValue, offset: number): number {
  return (byteAt(value, offset >>> 3) >>> (7 - (offset & 7))) & 1;
}

export function countBits(value: StringValue, { from, to }: BitRange): number {
  let count = 0;
  let at = from;
  for (; at < to && (at & 7) !== 0; at++) count += bitAt(value, at);
  if (to - at >= 32) {
    const wordCount = Math.floor((to - at) / 32);
    count += countInWords(wordsAt(value, at), wordCount);
    at += wordCount * 32;
  }
  for (; at < to; at++) count += bitAt(value, at);
  return count;
}

/** Returns the offset of the first bit in the range that equals `bit`, or -1. */
export function findBit(value: StringValue, bit: number, { from, to }: BitRange): number {
  let at = from;
  for (; at < to && (at & 7) !== 0; at++) if (bitAt(value, at) === bit) return at;
  if (to - at >= 32) at += 32 * skipWords(wordsAt(value, at), Math.floor((to - at) / 32), bit === 1 ? 0 : -1);
  for (; at < to; at++) if (bitAt(value, at) === bit) return at;
  return -1;
}

function wordsAt({ buffer, valueOffset }: StringValue, bitOffset: number): DataView {
  return new DataView(buffer.buffer, buffer.byteOffset + valueOffset + (bitOffset >>> 3));
}

function countInWords(words: DataView, wordCount: number): number {
  let count = 0;
  for (let i = 0; i < wordCount; i++) {
    const bits = words.getInt32(i * 4, true);
    const pairs = (bits - ((bits >>> 1) & 0x55555555)) | 0;
    const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
    count += Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
  }
  return count;
}

/** Returns the number of leading words that equal `skipped`. */
function skipWords(words: DataView, wordCount: number, skipped: number): number {
  let i = 0;
  while (i < wordCount && words.getInt32(i * 4, true) === skipped) i++;
  return i;
}
