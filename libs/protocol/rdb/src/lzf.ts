/**
 * LZF decompression. A control byte below 32 precedes that many literal bytes plus one. Any other starts a back
 * reference: 3 bits of length (7 means that a further length byte follows) and 13 bits of distance.
 */
import { copyBytes } from '#libs/foundation/kernel';
import { check } from './format.js';

const FIRST_REFERENCE = 32;
const EXTENDED_LENGTH = 7;
const MIN_MATCH_BYTES = 2;

/** Checks the input and returns the length of its output, without allocating. */
export function decompressedLength(input: Uint8Array): number {
  return expand(input, undefined);
}

/** `length` must be the result of {@link decompressedLength}. */
export function decompress(input: Uint8Array, length: number): Uint8Array {
  const output = new Uint8Array(length);
  expand(input, output);
  return output;
}

/** Returns the length of the output. */
function expand(input: Uint8Array, output: Uint8Array | undefined): number {
  let written = 0;
  for (let at = 0; at < input.length;) {
    const control = input[at++];
    if (control < FIRST_REFERENCE) {
      const count = control + 1;
      check(at + count <= input.length, 'compressed data is truncated');
      if (output !== undefined) copyBytes(input, at, output, written, count);
      at += count;
      written += count;
      continue;
    }
    const count = MIN_MATCH_BYTES + (control >> 5) + (control >> 5 === EXTENDED_LENGTH ? input[at++] : 0);
    check(at < input.length, 'compressed data is truncated');
    const distance = ((control & 0x1f) << 8) + input[at++] + 1;
    check(distance <= written, 'compressed data refers to bytes before its start');
    // The ranges may overlap, which repeats the bytes.
    if (output !== undefined) for (let i = written; i < written + count; i++) output[i] = output[i - distance];
    written += count;
  }
  return written;
}
