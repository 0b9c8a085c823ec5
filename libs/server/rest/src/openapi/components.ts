/** Turns TypeBox schemas into the named schemas and the examples of the OpenAPI document. */
import type { TSchema } from '../http/schema.js';

/** The schemas that {@link published} has met, by name. */
export const COMPONENTS: Record<string, object> = {};

/** Returns plain JSON Schema, in which each schema with a name is a reference to {@link COMPONENTS}. */
export function published(schema: object): object {
  const text = JSON.stringify(schema, (_, value: TSchema | null | undefined) => {
    if (value?.$id === undefined) return value;
    const { $id, ...unnamed } = value;
    COMPONENTS[$id] ??= published(unnamed);
    return { $ref: `#/components/schemas/${$id}` };
  });
  return JSON.parse(text) as object;
}

/** Composes an example from those of the fields. It leaves out an optional field that has none. */
export function exampleOf(schema: TSchema): unknown {
  if (schema.example !== undefined) return schema.example;
  if (schema.default !== undefined) return schema.default;
  if (schema.items?.properties !== undefined || schema.items?.example !== undefined) return [exampleOf(schema.items)];
  if (schema.type.includes('null')) return null;
  if (schema.properties === undefined) return schema.enum?.[0] ?? schema.minimum ?? EMPTY_VALUES[schema.type];
  const shown = Object.entries<TSchema>(schema.properties).filter(
    ([name, field]) => field.example !== undefined || schema.required?.includes(name),
  );
  return Object.fromEntries(shown.map(([name, field]) => [name, exampleOf(field)]));
}

const EMPTY_VALUES: Readonly<Record<string, unknown>> = {
  string: '',
  integer: 0,
  number: 0,
  boolean: false,
  array: [],
};
