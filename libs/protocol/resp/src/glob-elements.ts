/** The elements of a glob pattern. An element is a literal, `?` or a class, and matches exactly one byte. */
import { BOUNDS } from '#libs/foundation/kernel';

export const STAR = 0x2a;
const QUESTION = 0x3f;
const OPEN = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE = 0x5d;
const CARET = 0x5e;
const DASH = 0x2d;

const SEARCH_COST = 16;
const MAX_SEARCHED_BYTES = 64;
/** The steps that any search takes for each byte of the text. */
const SEARCH_STEPS = 8;
/** The automaton builds a mask for each byte value, however short the text is. */
const MASKS = 256;

export const NO_MATCH = -1;

export function skipStars(pattern: Uint8Array, from: number): number {
  let at = from;
  while (at < pattern.length && pattern[at] === STAR) at++;
  return at;
}

/** Returns the offset after the element at `at` if it matches `byte`, or NO_MATCH. */
export function matchByte(pattern: Uint8Array, at: number, byte: number): number {
  const first = pattern[at];
  if (first === QUESTION) return at + 1;
  if (first === OPEN) return matchClass(pattern, at + 1, byte);
  const literal = first === BACKSLASH && at + 1 < pattern.length ? at + 1 : at;
  return pattern[literal] === byte ? literal + 1 : NO_MATCH;
}

/** Returns the offset after the element at `at`. */
export function elementEnd(pattern: Uint8Array, at: number): number {
  const end = pattern.length;
  if (pattern[at] !== OPEN) return pattern[at] === BACKSLASH && at + 1 < end ? at + 2 : at + 1;
  let next = pattern[at + 1] === CARET ? at + 2 : at + 1;
  while (next < end && pattern[next] !== CLOSE) {
    if (pattern[next] === BACKSLASH && next + 1 < end) next += 2;
    else next += next + 2 < end && pattern[next + 1] === DASH ? 3 : 1;
  }
  return Math.min(end, next + 1);
}

/** Returns the length of the pattern's prefix before its first star or class. Matching never backtracks into it. */
function fixedPrefixBytes(pattern: Uint8Array): number {
  let at = 0;
  while (at < pattern.length && pattern[at] !== STAR && pattern[at] !== OPEN) at = elementEnd(pattern, at);
  return at;
}

/** Returns the error for a pattern that is too expensive to match. */
export function wildcardRefusal(pattern: Uint8Array): string | undefined {
  if (pattern.length - fixedPrefixBytes(pattern) <= BOUNDS.maxWildcardBytes) return undefined;
  return `ERR pattern exceeds ${BOUNDS.maxWildcardBytes} bytes from its first * or [`;
}

/** Counts the bytes after the first star, which are tried again at each byte of the text. The automaton limits that work. */
export function searchedBytes(pattern: Uint8Array): number {
  let at = 0;
  while (at < pattern.length && pattern[at] !== STAR) at = elementEnd(pattern, at);
  return Math.min(pattern.length - skipStars(pattern, at), MAX_SEARCHED_BYTES);
}

/** Estimates the work of trying a pattern on a short text. */
export function matchCost(pattern: Uint8Array): number {
  return pattern.length + SEARCH_COST * searchedBytes(pattern);
}

/** Estimates the work of trying a pattern with this many {@link searchedBytes} on a given text. */
export function matchSteps(patternBytes: number, searched: number, textBytes: number): number {
  return patternBytes + (searched === 0 ? 0 : (SEARCH_STEPS + searched) * textBytes + MASKS * patternBytes);
}

/** Returns the bytes between the pattern's stars, question marks and classes, without their escapes. No run is empty. */
export function literalRuns(pattern: Uint8Array): number[][] {
  const runs: number[][] = [[]];
  for (let at = 0; at < pattern.length; at = elementEnd(pattern, at)) {
    if (pattern[at] === STAR || pattern[at] === QUESTION || pattern[at] === OPEN) runs.push([]);
    else runs[runs.length - 1].push(pattern[elementEnd(pattern, at) - 1]);
  }
  return runs.filter(({ length }) => length > 0);
}

function matchClass(pattern: Uint8Array, from: number, byte: number): number {
  const end = pattern.length;
  const isNegated = from < end && pattern[from] === CARET;
  let at = isNegated ? from + 1 : from;
  let isMember = false;
  while (at < end && pattern[at] !== CLOSE) {
    if (pattern[at] === BACKSLASH && at + 1 < end) {
      at++;
      isMember ||= pattern[at] === byte;
    } else if (at + 2 < end && pattern[at + 1] === DASH) {
      isMember ||= isBetween(byte, pattern[at], pattern[at + 2]);
      at += 2;
    } else {
      isMember ||= pattern[at] === byte;
    }
    at++;
  }
  return isMember === isNegated ? NO_MATCH : Math.min(end, at + 1);
}

/** Compares signed bytes, because C's char is signed on most platforms that run Redis. */
function isBetween(byte: number, oneEnd: number, otherEnd: number): boolean {
  const value = (byte << 24) >> 24;
  const a = (oneEnd << 24) >> 24;
  const b = (otherEnd << 24) >> 24;
  return value >= Math.min(a, b) && value <= Math.max(a, b);
}
