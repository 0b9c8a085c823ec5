/**
 * Builds the TypeBox schemas of bodies. A schema is the only description of its body: it gives the TypeScript type, the
 * check of a request, and the text and example in the OpenAPI document.
 */
import * as Type from '@sinclair/typebox';
import type { Static, TObject, TOptional, TProperties, TSchema, TUnsafe } from '@sinclair/typebox';

export type { Static, TSchema };
export type Schema<T> = TUnsafe<T>;
/** The schema of an object with known fields. */
export type Shape<T> = Schema<T> & { readonly properties: TProperties };

/** The encodings of bytes in JSON. */
export const TEXT_ENCODINGS = ['utf8', 'base64'] as const;
export type TextEncoding = (typeof TEXT_ENCODINGS)[number];

export const text = (description?: string, example?: string): Schema<string> =>
  Type.String(annotations(description, example));
export const flag = (description: string, example?: boolean): Schema<boolean> =>
  Type.Boolean(annotations(description, example));
export const decimal = (description?: string, example?: number): Schema<number> =>
  Type.Number(annotations(description, example));
export const integer = (description?: string, example?: number): Schema<number> =>
  Type.Integer(annotations(description, example));
export const count = (description: string, example?: number): Schema<number> =>
  having(integer(description, example), { minimum: 0 });
export const base64 = (description: string, example: string): Schema<string> =>
  having(text(description, example), { contentEncoding: 'base64' });
export const encoding = (description: string): Schema<TextEncoding> =>
  having(choice(TEXT_ENCODINGS, description, 'utf8'), { default: 'utf8' });

export function choice<Word extends string>(words: readonly Word[], description: string, example?: Word): Schema<Word> {
  return having(text(description, example), { enum: words }) as Schema<Word>;
}

export function list<T>(items: Schema<T>, description?: string, example?: readonly T[]): Schema<readonly T[]> {
  return Type.Array(items, annotations(description, example));
}

export function dictionary<T>(values: Schema<T>, description: string, example?: Record<string, T>) {
  const keywords = { type: 'object', additionalProperties: values, ...annotations(description, example) };
  return unchecked<Readonly<Record<string, T>>>(keywords);
}

/** A JSON Schema that only describes. A request cannot be checked against it. */
export const unchecked = <T>(keywords: object): Schema<T> => Type.Unsafe<T>(keywords);

/** Adds keywords of JSON Schema, such as `maximum`. */
export const having = <S extends TSchema>(schema: S, keywords: object): S => ({ ...schema, ...keywords });
export const between = (minimum: number, maximum: number, schema: Schema<number>): Schema<number> =>
  having(schema, { minimum, maximum });
export const nullable = <T>(schema: Schema<T>): Schema<T | null> => having(schema, { type: [schema.type, 'null'] });
export const optional = <S extends TSchema>(schema: S): TOptional<S> => Type.Optional(schema) as TOptional<S>;

export function allOptional<P extends TProperties>(fields: P): { [Name in keyof P]: TOptional<P[Name]> } {
  return Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, optional(field)])) as never;
}

export function object<P extends TProperties>(description: string, fields: P): Shape<Static<TObject<P>>> {
  return Type.Object(fields, { description, additionalProperties: false }) as never;
}

/** An object that the document lists under a name. */
export function model<P extends TProperties>(name: string, description: string, fields: P) {
  return having(object(description, fields), { $id: name });
}

type OrNull<T> = { [Name in keyof T]: undefined extends T[Name] ? T[Name] | null : T[Name] };

/** A model that clients send. Its optional fields may also be null. */
export function requestModel<P extends TProperties>(name: string, description: string, fields: P) {
  return model(name, description, fields) as unknown as Shape<OrNull<Static<TObject<P>>>>;
}

export const TTL_LEFT = nullable(integer('Remaining time to live in milliseconds; null if the entry does not expire.'));
export const NEXT_CURSOR = nullable(text('Null on the last page.'));
export const KEY_FIELDS = { key: text('The key.', 'user:1'), key_encoding: encoding('How the key is written.') };

function annotations(description: string | undefined, example: unknown): object {
  return { description, example };
}
