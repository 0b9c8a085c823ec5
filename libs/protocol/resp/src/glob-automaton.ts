/**
 * Matches a glob pattern without backtracking, as a bit-parallel automaton (Shift-And). Bit i of the state is set while
 * the first i elements can match the text so far. The time is text length × pattern length / 32 for any input.
 */
import { elementEnd, matchByte, NO_MATCH, STAR } from './glob-elements.js';

/** Returns whether `pattern` matches all of `text`. */
export function automatonMatch(pattern: Uint8Array, text: Uint8Array): boolean {
  const elements: number[] = [];
  // A star keeps the state in front of it alive.
  const stars = new Int32Array((pattern.length >>> 5) + 1);
  for (let at = 0; at < pattern.length; at = elementEnd(pattern, at)) {
    if (pattern[at] === STAR) setBit(stars, elements.length);
    else elements.push(at);
  }
  const words = (elements.length >>> 5) + 1;
  const masks = new Array<Int32Array | undefined>(256).fill(undefined);
  const state = new Int32Array(words);
  setBit(state, 0);
  for (let at = 0; at < text.length; at++) {
    const mask = (masks[text[at]] ??= maskOf(pattern, elements, text[at]));
    let carry = 0;
    for (let word = 0; word < words; word++) {
      const before = state[word];
      state[word] = (((before << 1) | carry) & mask[word]) | (before & stars[word]);
      carry = before >>> 31;
    }
  }
  return (state[words - 1] & (1 << (elements.length & 31))) !== 0;
}

/** Returns the states that `byte` can lead to: bit i + 1 for each element i that matches it. */
function maskOf(pattern: Uint8Array, elements: readonly number[], byte: number): Int32Array {
  const mask = new Int32Array((elements.length >>> 5) + 1);
  for (let i = 0; i < elements.length; i++) {
    if (matchByte(pattern, elements[i], byte) !== NO_MATCH) setBit(mask, i + 1);
  }
  return mask;
}

function setBit(bits: Int32Array, index: number): void {
  bits[index >>> 5] |= 1 << (index & 31);
}
