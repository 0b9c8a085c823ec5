import { automatonMatch } from './glob-automaton.js';
import { elementEnd, matchByte, NO_MATCH, skipStars, STAR } from './glob-elements.js';

/** Backtracking may reread this many pattern bytes per byte of text before the automaton takes over. */
const RETRY_BYTES_PER_BYTE = 2;
/** It may also reread this many, because starting the automaton does not pay for a short text. */
const EXTRA_RETRY_BYTES = 1024;

/**
 * Matches a glob pattern exactly as Redis's `stringmatchlen` does: `*`, `?`, `[abc]`, `[^a]`, `[a-z]`, `\x`. A class
 * may lack its `]`. Range ends may be swapped and compare as signed bytes. Only the empty pattern matches an empty text
 * (KEYS and SCAN treat a lone `*` as "everything" without calling this function).
 *
 * The match is iterative: after a mismatch, only the last star is retried, one byte later. Retrying an earlier star
 * cannot help, because the pieces between stars were matched at their earliest positions. If the retries become expensive,
 * {@link automatonMatch} matches the rest.
 */
export function globMatch(
  pattern: Uint8Array,
  buffer: Uint8Array,
  offset = 0,
  length: number = buffer.length - offset,
): boolean {
  const patternEnd = pattern.length;
  const end = offset + length;
  if (length === 0) return patternEnd === 0;
  let at = offset;
  let next = 0;
  let afterStar = -1;
  let starAt = 0;
  let retryBytes = EXTRA_RETRY_BYTES + RETRY_BYTES_PER_BYTE * length;
  while (at < end) {
    if (next < patternEnd && pattern[next] === STAR) {
      next = skipStars(pattern, next);
      if (next === patternEnd) return true;
      afterStar = next;
      starAt = at;
      continue;
    }
    const matched = next < patternEnd ? matchByte(pattern, next, buffer[at]) : NO_MATCH;
    if (matched !== NO_MATCH) {
      next = matched;
      at++;
    } else {
      if (afterStar < 0) return false;
      retryBytes -= elementEnd(pattern, next) - afterStar;
      if (retryBytes < 0) return automatonMatch(pattern.subarray(afterStar - 1), buffer.subarray(starAt, end));
      next = afterStar;
      at = ++starAt;
    }
  }
  return skipStars(pattern, next) === patternEnd;
}
