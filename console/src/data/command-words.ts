/** Splits a command line into words, with the quoting rules of redis-cli. */
import { type Bytes, fromLatin1, latin1Of, utf8 } from './bytes.js';

const WORD = /([^ \t\r\n"']*)(?:"((?:[^"\\]|\\.)*)"|'((?:\\'|[^'])*)')?(?:[ \t\r\n]+|$)/sy;
const ESCAPES: Partial<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };

/** Throws if a quote is not closed, or is not followed by a space. */
export function commandWords(line: string): Bytes[] {
  const text = latin1Of(utf8(line.trim()));
  const words: Bytes[] = [];
  for (WORD.lastIndex = 0; WORD.lastIndex < text.length;) {
    const match = WORD.exec(text);
    if (match === null) throw new Error('A quote is not closed, or is not followed by a space.');
    const [, bare, doubleQuoted = '', singleQuoted = ''] = match;
    words.push(fromLatin1(bare + unescaped(doubleQuoted) + singleQuoted.replaceAll("\\'", "'")));
  }
  return words;
}

/**
 * Splits a pasted text into its commands, at the line breaks outside quotes. A text with a broken quote stays whole, so
 * that none of it runs.
 */
export function commandLines(pasted: string): string[] {
  const text = pasted.trim();
  const lines = [''];
  for (WORD.lastIndex = 0; WORD.lastIndex < text.length;) {
    const word = WORD.exec(text)?.[0];
    if (word === undefined) return [text];
    lines[lines.length - 1] += word;
    if (/[\r\n][ \t]*$/.test(word)) lines.push('');
  }
  return lines.map((line) => line.trim()).filter(Boolean);
}

function unescaped(text: string): string {
  return text.replace(/\\(?:x([\da-fA-F]{2})|(.))/gs, (_, hex: string | undefined, other: string) =>
    hex === undefined ? (ESCAPES[other] ?? other) : String.fromCharCode(parseInt(hex, 16)),
  );
}
