/** Redis's quoting rules for a line of redis.conf, which are those of an inline command. */
import { InlineSplitter } from '#libs/protocol/resp';

/** Returns the words of a line, or undefined if its quotes are unbalanced. */
export function splitWords(line: string): string[] | undefined {
  const bytes = Buffer.from(line);
  const splitter = new InlineSplitter();
  const count = splitter.split(bytes, 0, bytes.length);
  if (count < 0) return undefined;
  const [offsets, lengths] = [new Int32Array(count), new Int32Array(count)];
  splitter.encode(count, offsets, lengths);
  const encoded = Buffer.from(splitter.multibulk.written());
  return Array.from(offsets, (offset, i) => encoded.toString('utf8', offset, offset + lengths[i]));
}

export function quoteWord(word: string): string {
  if (/^[^\s"']+$/.test(word)) return word;
  const escaped = word.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r');
  return `"${escaped}"`;
}
