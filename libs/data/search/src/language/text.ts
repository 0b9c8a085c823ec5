/** Splits text into terms, and compares terms. */
import { latin1Text, latin1Bytes, utf8Bytes, utf8Text } from '#libs/foundation/kernel';

export const DEFAULT_STOP_WORDS: ReadonlySet<string> = new Set(
  `a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to
  was will with`.split(/\s+/),
);

const WORDS = /(?:[\w\x80-\xff]+|\\[^])+/g;
export const SPACES = ' \t\r\n';
const NOT_ASCII = /[\x80-\xff]/;

/** Changes the case of UTF-8 text. Of other bytes, only ASCII letters change. */
export function changeCase(text: string, method: 'toLowerCase' | 'toUpperCase' = 'toLowerCase'): string {
  if (!NOT_ASCII.test(text)) return text[method]();
  const decoded = decode(text);
  if (decoded.includes('\ufffd')) return text.replaceAll(/[a-z]+/gi, (letters) => letters[method]());
  const bytes = utf8Bytes(decoded[method]());
  return latin1Text(bytes, 0, bytes.length);
}

export function decode(text: string): string {
  return NOT_ASCII.test(text) ? utf8Text(latin1Bytes(text)) : text;
}

export function unescaped(text: string): string {
  return text.includes('\\') ? text.replaceAll(/\\([^])/g, '$1') : text;
}

/** Removes only the backslashes before ASCII punctuation and white space, as Redis does in quoted tags and parameters. */
export function unescapedPunctuation(text: string): string {
  return text.replaceAll(/\\([\t-\r -/:-@[-`{-~])/g, '$1');
}

/** `String.trim` would also remove the byte A0, which ends many UTF-8 characters. */
export function trimmed(text: string): string {
  return stripped(text, SPACES);
}

/** Removes the given characters from both ends. */
export function stripped(text: string, characters: string): string {
  let [start, end] = [0, text.length];
  while (start < end && characters.includes(text[start])) start++;
  while (end > start && characters.includes(text[end - 1])) end--;
  return text.slice(start, end);
}

export function termsOf(text: string, stopWords: ReadonlySet<string>): string[] {
  return (changeCase(text).match(WORDS) ?? []).map(unescaped).filter((term) => !stopWords.has(term));
}

/** Replaces each word of a text. `term` is the word as {@link termsOf} returns it. */
export function replaceWords(text: string, replace: (word: string, term: string) => string): string {
  return text.replaceAll(WORDS, (word) => replace(word, unescaped(changeCase(word))));
}

/** Returns a test for the terms within a Levenshtein distance of this one, counted in characters. */
export function nearTo(term: string, maxEdits: number): (other: string) => boolean {
  const wanted = decode(term);
  const edits = new Int32Array(wanted.length + 1);
  return (other) => {
    const given = decode(other);
    if (Math.abs(given.length - wanted.length) > maxEdits) return false;
    for (let i = 0; i < edits.length; i++) edits[i] = i;
    for (let row = 0; row < given.length; row++) {
      let diagonal = edits[0]++;
      let least = edits[0];
      for (let i = 1; i < edits.length; i++) {
        const replaced = diagonal + Number(given[row] !== wanted[i - 1]);
        diagonal = edits[i];
        edits[i] = Math.min(replaced, diagonal + 1, edits[i - 1] + 1);
        least = Math.min(least, edits[i]);
      }
      if (least > maxEdits) return false;
    }
    return edits[wanted.length] <= maxEdits;
  };
}
