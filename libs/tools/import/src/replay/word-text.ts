import { latin1Text } from '#libs/foundation/kernel';
import type { Words } from '#libs/protocol/rdb';

const MAX_OPTION_BYTES = 32;

/** Returns the start of a word in upper case, which is enough to compare it with an option or to read a number. */
export function textOf(word: Words[number] | undefined = ''): string {
  return (typeof word === 'string' ? word : latin1Text(word, 0, Math.min(word.length, MAX_OPTION_BYTES))).toUpperCase();
}
