/** Converts the value of a document's field into what its index stores. */
import { assertNever } from '#libs/foundation/kernel';
import { quoted, SEARCH_BOUNDS, SearchError } from '../bounds.js';
import { parsePoint, type Point } from '../language/points.js';
import type { Field, Schema } from '../language/schema.js';
import { changeCase, termsOf, trimmed } from '../language/text.js';
import { parseNumber } from '../values.js';
import { type Vector, vectorOfBlob, vectorOfNumbers } from '../vectors/vector.js';
import type { DocumentSource } from './document.js';

export type FieldInput =
  | { readonly kind: 'terms'; readonly texts: readonly (string | null)[] }
  | { readonly kind: 'numbers'; readonly values: readonly (number | Point)[] }
  | { readonly kind: 'vector'; readonly vector: Vector };

/** Returns undefined if the field is absent or null. Throws SearchError if the value does not suit the field. */
export function readField(source: DocumentSource, field: Field, schema: Schema): FieldInput | undefined {
  if (field.flags.has('NOINDEX')) return undefined;
  const matches = source.values(field.identifier).filter((value) => value !== null);
  if (matches.length === 0) return undefined;
  const isHash = schema.keyType === 'HASH';
  const values = isHash ? matches : matches.flat().filter((value) => value !== null);
  const invalid = (): never => {
    throw new SearchError(`ERR invalid ${field.type} value in the field ${quoted(field.name)}`);
  };
  const text = (value: unknown): string => (typeof value === 'string' ? value : invalid());
  checkSize(values, field);
  switch (field.type) {
    case 'TEXT': {
      const terms = (value: string): string[] =>
        value === '' && field.flags.has('INDEXEMPTY') ? [''] : termsOf(value, schema.stopWords);
      return { kind: 'terms', texts: values.flatMap((value) => [null, ...terms(text(value))]).slice(1) };
    }
    case 'TAG': {
      const texts = values.map((value) => (typeof value === 'boolean' ? String(value) : text(value)));
      return { kind: 'terms', texts: texts.flatMap((value) => tagsOf(value, field)) };
    }
    case 'NUMERIC': {
      const numbers = isHash ? values.map((value) => parseNumber(text(value))) : values;
      return { kind: 'numbers', values: numbers.map((value) => (typeof value === 'number' ? value : invalid())) };
    }
    case 'GEO':
      return { kind: 'numbers', values: values.map((value) => parsePoint(text(value)) ?? invalid()) };
    case 'VECTOR': {
      const vector = isHash ? vectorOfBlob(text(values[0]), field.vector!) : vectorOfNumbers(values, field.vector!);
      return { kind: 'vector', vector };
    }
    default:
      return assertNever(field.type);
  }
}

function checkSize(values: readonly unknown[], { name }: Field): void {
  const bytes = values.reduce<number>((sum, value) => sum + (typeof value === 'string' ? value.length || 1 : 8), 0);
  if (bytes > SEARCH_BOUNDS.maxFieldBytes)
    throw new SearchError(`ERR the field ${quoted(name)} has more than ${SEARCH_BOUNDS.maxFieldBytes} bytes`);
}

function tagsOf(value: string, { separator, flags }: Field): string[] {
  const tags = (separator === '' ? [value] : value.split(separator).map(trimmed)).filter(
    (tag) => tag !== '' || flags.has('INDEXEMPTY'),
  );
  return flags.has('CASESENSITIVE') ? tags : tags.map((tag) => changeCase(tag));
}
