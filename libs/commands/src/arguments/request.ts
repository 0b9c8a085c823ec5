import { equalsIgnoreCase, latin1Text } from '#libs/foundation/kernel';

/**
 * A parsed request, as byte ranges of `buffer`. Argument 0 is the command name. The arrays are reused for the next
 * request, so no part of a request may be retained.
 */
export interface Request {
  readonly buffer: Uint8Array;
  readonly count: number;
  readonly offsets: Int32Array;
  readonly lengths: Int32Array;
}

/**
 * The length at which {@link argumentText} truncates. No valid option, name or address is longer, and the limit keeps a
 * huge argument from becoming a string.
 */
export const MAX_TEXT_BYTES = 4096;

/** Returns an argument as Latin-1 text, truncated to MAX_TEXT_BYTES. For options, names and error messages. */
export function argumentText(request: Request, index: number): string {
  return latin1Text(request.buffer, request.offsets[index], Math.min(request.lengths[index], MAX_TEXT_BYTES));
}

/** Returns an argument for quoting in an error, truncated to `maxChars` and, like C's `%s`, at the first zero byte. */
export function quotedText(request: Request, index: number, maxChars: number = MAX_TEXT_BYTES): string {
  const text = latin1Text(request.buffer, request.offsets[index], Math.min(request.lengths[index], maxChars));
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
}

/** Returns a copy of an argument, which the caller may retain. */
export function argumentBytes(request: Request, index: number): Uint8Array {
  const offset = request.offsets[index];
  return request.buffer.slice(offset, offset + request.lengths[index]);
}

/** Whether an argument equals `lowerCaseWord`, ignoring case. */
export function argumentIs(request: Request, index: number, lowerCaseWord: string): boolean {
  return equalsIgnoreCase(request.buffer, request.offsets[index], request.lengths[index], lowerCaseWord);
}

/** Builds a request from its arguments, for callers that have no parsed one. */
export function requestOfWords(words: readonly Uint8Array[]): Request {
  const lengths = Int32Array.from(words, (word) => word.length);
  const offsets = new Int32Array(words.length);
  const buffer = new Uint8Array(lengths.reduce((sum, length) => sum + length, 0));
  words.forEach((word, i) => {
    if (i > 0) offsets[i] = offsets[i - 1] + lengths[i - 1];
    buffer.set(word, offsets[i]);
  });
  return { buffer, count: words.length, offsets, lengths };
}

/** Returns the request that starts at argument `first`. It shares the buffer. */
export function tailRequest(request: Request, first: number): Request {
  return {
    buffer: request.buffer,
    count: request.count - first,
    offsets: request.offsets.subarray(first, request.count),
    lengths: request.lengths.subarray(first, request.count),
  };
}
