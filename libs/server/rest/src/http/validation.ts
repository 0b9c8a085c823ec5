/**
 * Validates a client's input against its schema. Only the schema's own fields are copied, so no input reaches an
 * object's prototype. An unknown field is refused, because silently dropping a misspelt `ttl` would store an entry
 * forever. Errors follow the order of the schema's fields, and list the allowed values.
 */
import { setImmediate } from 'node:timers/promises';
import * as Type from '@sinclair/typebox';
import { Check } from '@sinclair/typebox/value';
import { type ValueFault, invalid, invalidField, shortened } from '../problems/problem.js';
import { having, type Schema, type Shape, type TSchema } from './schema.js';

const MAX_FAULTS = 10;
/** The name of an unknown field is repeated in the error only up to this length. */
const MAX_NAME_CHARS = 128;
const ENTRIES_PER_TURN = 64;

/** A symbol keeps a field's rule out of the OpenAPI document. */
const RULE = Symbol('rule');

interface Rule {
  readonly allowed: string;
  readonly accepts: (value: unknown) => boolean;
}

/** Gives a field the text that lists its allowed values, and optionally a check that replaces that of its schema. */
export function allowing<S extends TSchema>(allowed: string, field: S, accepts = acceptsOf(field)): S {
  return having(field, { [RULE]: { allowed, accepts } satisfies Rule });
}

/** For a field of which only the JSON type is checked here, because other code checks the value. */
export function checkedAs<T>(type: Schema<T>, allowed: string, field: TSchema): Schema<T> {
  return allowing(allowed, field, acceptsOf(type)) as Schema<T>;
}

export const ANY_LIST: Schema<readonly unknown[]> = Type.Array(Type.Unknown());
export const ANY_OBJECT: Schema<object> = Type.Object({});

/** Returns a copy of the input. Throws a 400 that names each error under `path`. */
export function validated<T>(shape: Shape<T>, input: unknown, path = ''): T {
  const faults: ValueFault[] = [];
  const copy = checked(shape, input, path, faults);
  if (faults.length > 0) throw invalid(faults);
  return copy;
}

/**
 * Returns a copy of each element of the list, and reports at most {@link MAX_FAULTS} errors. It yields to other work
 * during a long list.
 */
export async function validatedList<T>(shape: Shape<T>, inputs: readonly unknown[], path: string): Promise<T[]> {
  const faults: ValueFault[] = [];
  const copies: T[] = [];
  for (let index = 0; index < inputs.length && faults.length < MAX_FAULTS; index++) {
    if (index > 0 && index % ENTRIES_PER_TURN === 0) await setImmediate();
    copies.push(checked(shape, inputs[index], `${path}[${index}]`, faults));
  }
  if (faults.length > 0) throw invalid(faults.slice(0, MAX_FAULTS));
  return copies;
}

function checked<T>({ properties, required }: Shape<T>, input: unknown, path: string, faults: ValueFault[]): T {
  if (typeof input !== 'object' || input === null || Array.isArray(input)) {
    throw invalidField(path === '' ? 'body' : path, input, 'an object');
  }
  const refuse = (name: string, value: unknown, allowed: string): void => {
    faults.push({ field: path === '' ? name : `${path}.${name}`, value: shortened(value), allowed });
  };
  const copy: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(input)) {
    if (Object.hasOwn(properties, name)) copy[name] = value;
    else if (faults.length < MAX_FAULTS)
      refuse(name.slice(0, MAX_NAME_CHARS), value, `only the fields ${Object.keys(properties).join(', ')}`);
  }
  for (const name in properties) {
    if (copy[name] == null && required?.includes(name) !== true) continue;
    const { allowed, accepts } = ruleOf(properties[name]);
    if (!accepts(copy[name])) refuse(name, copy[name], allowed);
  }
  return copy as T;
}

/** Only a flag, a choice and a text can do without {@link allowing}. */
function ruleOf(field: TSchema & { readonly [RULE]?: Rule }): Rule {
  if (field[RULE] !== undefined) return field[RULE];
  const allowed = field.type === 'boolean' ? 'true or false' : (field.enum?.join(' or ') ?? 'a text');
  return { allowed, accepts: acceptsOf(field) };
}

/** TypeBox ignores the keyword `enum`. */
function acceptsOf(field: TSchema): Rule['accepts'] {
  return (value) => Check(field, value) && field.enum?.includes(value) !== false;
}
