import { latin1Text } from '#libs/foundation/kernel';

const MINUS = 0x2d;
const SPACE = 0x20;
const MAX_WORD_BYTES = 32;

/** Returns the first word of an error reply, such as `TIMEOUT`, or an empty string for any other reply. */
export function errorWord(buffer: Uint8Array, offset: number, length: number): string {
  if (length === 0 || buffer[offset] !== MINUS) return '';
  const limit = offset + Math.min(length, MAX_WORD_BYTES);
  let end = offset + 1;
  while (end < limit && buffer[end] > SPACE) end++;
  return latin1Text(buffer, offset + 1, end - offset - 1);
}
