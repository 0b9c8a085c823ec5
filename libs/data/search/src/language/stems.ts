/** The languages of an index or a query, and the stems of their words. */
import { stem } from 'porter2';
import { latin1Text, utf8Bytes } from '#libs/foundation/kernel';
import { SEARCH_BOUNDS } from '../bounds.js';
import { decode } from './text.js';

export const LANGUAGES = [
  'ARABIC',
  'ARMENIAN',
  'DANISH',
  'DUTCH',
  'ENGLISH',
  'FINNISH',
  'FRENCH',
  'GERMAN',
  'GREEK',
  'HINDI',
  'HUNGARIAN',
  'INDONESIAN',
  'IRISH',
  'ITALIAN',
  'LITHUANIAN',
  'NEPALI',
  'NORWEGIAN',
  'PORTUGUESE',
  'ROMANIAN',
  'RUSSIAN',
  'SERBIAN',
  'SPANISH',
  'SWEDISH',
  'TAMIL',
  'TURKISH',
] as const;
export type Language = (typeof LANGUAGES)[number];

/** The port of the same name, for the languages other than English. Its strings are Unicode. */
export interface Stemmers {
  stem(language: string, word: string): string;
}

/** A term is its own stem if it is too long, is not UTF-8, consists only of an ending, or has no stemmer. */
export function stemOf(term: string, language: Language, stemmers: Stemmers | undefined): string {
  const { maxWordChars } = SEARCH_BOUNDS;
  if (language === 'ENGLISH') return term.length > maxWordChars ? term : stem(term);
  const word = decode(term);
  if (stemmers === undefined || word.length > maxWordChars || word.includes('\ufffd')) return term;
  const bytes = utf8Bytes(stemmers.stem(language.toLowerCase(), word));
  return bytes.length === 0 ? term : latin1Text(bytes, 0, bytes.length);
}
