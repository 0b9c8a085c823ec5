/** Builds the schemas of queries. The document shows a value as a number or a flag, but it arrives as a text. */
import type { TProperties } from '@sinclair/typebox';
import { MAX_DATABASES } from '#libs/foundation/kernel';
import { allOptional, between, flag, having, integer, object, type Schema, text, type TSchema } from './schema.js';
import { allowing, checkedAs } from './validation.js';

export const query = <P extends TProperties>(fields: P) => object('A query.', allOptional(fields));

export function matching(pattern: RegExp, allowed: string, field: TSchema): Schema<string> {
  return checkedAs(having(text(), { pattern: pattern.source }), allowed, field);
}

export function queryFlag(description: string, example = false): Schema<string> {
  return matching(/^(?:true|false)$/, 'true or false', having(flag(description, example), { default: false }));
}

export function queryCount(description: string, maximum: number, keywords: { default: number } | { example: number }) {
  const field: TSchema = having(between(1, maximum, integer(description)), keywords);
  const accepts = (value: unknown): boolean =>
    typeof value === 'string' && /^[1-9][0-9]*$/.test(value) && Number(value) <= maximum;
  return allowing(`an integer from 1 to ${maximum}`, field, accepts) as Schema<string>;
}

export function queryDatabase(description: string): Schema<string> {
  const field = between(0, MAX_DATABASES - 1, integer(description, 0));
  return matching(/^(?:0|[1-9][0-9]{0,2})$/, 'the number of a database', field);
}

export const DATABASE = having(queryDatabase('A database below the setting `databases`.'), { default: 0 });
export const DatabaseQuery = query({ database: DATABASE });
