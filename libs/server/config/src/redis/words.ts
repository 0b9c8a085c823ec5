/** Redis's quoting rules for a line of redis.conf, which are those of an inline command. */
import { isUtf8 } from 'node:buffer';
import { InlineSplitter } from '#libs/protocol/resp';

/** Stands for bytes that are not UTF-8. It is a lone surrogate, so unlike U+FFFD it occurs in no valid text. */
const INVALID = '\uD800';

export function hasInvalidBytes(word: string): boolean {
  return /\p{Surrogate}/u.test(word);
}

/** Returns the words of a line, or undefined if its quotes are unbalanced. */
export function splitWords(line: string): string[] | undefined {
  const bytes = Buffer.from(line);
  const splitter = new InlineSplitter();
  const count = splitter.split(bytes, 0, bytes.length);
  if (count < 0) return undefined;
  const [offsets, lengths] = [new Int32Array(count), new Int32Array(count)];
  splitter.encode(count, offsets, lengths);
  const encoded = Buffer.from(splitter.multibulk.written());
  return Array.from(offsets, (offset, i) => {
    const word = encoded.subarray(offset, offset + lengths[i]);
    return isUtf8(word) ? word.toString() : word.toString().replaceAll('\uFFFD', INVALID);
  });
}

export function quoteWord(word: string): string {
  if (/^[^\s"']+$/.test(word)) return word;
  const escaped = word.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r');
  return `"${escaped}"`;
}
