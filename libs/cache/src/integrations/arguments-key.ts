/**
 * The text of an argument list in a cache key. Different arguments get different texts: types are kept, and so is the
 * order of properties, which can carry meaning (a sort order, for example). A value whose state cannot be read is an error.
 */
import { createHash } from 'node:crypto';
import { types } from 'node:util';
import { InvalidArgumentError } from '../errors.js';

/** A longer text is replaced by its hash. */
const MAX_TEXT_LENGTH = 160;
/** This limit also ends cycles. */
const MAX_DEPTH = 32;
/** Matches the source of a built-in class, or of one that uses `#private` fields, natively or as compilers emit them. */
const HIDDEN_STATE = /\[native code\]|\bthis\.#|_class_?private_?field|__privateGet/i;
/** A subclass can add state that the content of its built-in base does not show. */
const BUILT_IN =
  /^(?:Array|Date|RegExp|Map|Set|URLSearchParams|Buffer|DataView|(?:Shared)?ArrayBuffer|\w+\d(?:Clamped)?Array)$/;

const hidesStateByPrototype = new WeakMap<object, boolean>();

/** Returns a text such as `(7,"en")`, or `#` and a SHA-256 hash for a long one. */
export function argumentsKey(args: readonly unknown[]): string {
  const text = `(${listText(args, 0)})`;
  return text.length <= MAX_TEXT_LENGTH ? text : `#${createHash('sha256').update(text).digest('base64url')}`;
}

function listText(values: Iterable<unknown>, depth: number): string {
  return Array.from(values, (value) => valueText(value, depth + 1)).join(',');
}

function valueText(value: unknown, depth: number): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value === 'function' || typeof value === 'symbol') throw unsupported(`a ${typeof value}`);
  if (typeof value !== 'object' || value === null) return Object.is(value, -0) ? '-0' : String(value);
  if (depth > MAX_DEPTH) throw unsupported(`a cycle, or more than ${MAX_DEPTH} levels`);
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (types.isProxy(value)) throw unsupported('a proxy');
  if (hasExtraProperties(value)) throw unsupported('an array or another built-in object with added properties');
  if (prototype === Array.prototype) return `[${listText(value as unknown[], depth)}]`;
  if (prototype === null || prototype === Object.prototype) return propertiesText(value, Reflect.ownKeys(value), depth);
  const className = String(prototype.constructor?.name);
  const content = builtInContent(value);
  if (content !== undefined) {
    if (!BUILT_IN.test(className)) throw unsupported(`an instance of ${className}, which extends a built-in class`);
    return `${className}(${listText(content, depth)})`;
  }
  const { toJSON } = value as { toJSON?: unknown };
  if (typeof toJSON === 'function') {
    // `toJSON` reveals private state, but it may omit public properties, so the text has both.
    return `${className}(${valueText(toJSON.call(value), depth + 1)})${propertiesText(value, Object.keys(value), depth)}`;
  }
  if (hidesState(prototype))
    throw unsupported(`an instance of ${className}, which may have private state and has no toJSON`);
  return className + propertiesText(value, Reflect.ownKeys(value), depth);
}

function propertiesText(object: object, names: readonly (string | symbol)[], depth: number): string {
  const texts = names.map((name) => `${valueText(name, depth)}:${valueText(Reflect.get(object, name), depth + 1)}`);
  return `{${texts.join(',')}}`;
}

/** The values that make up an instance of a built-in class, or `undefined` for any other object. */
function builtInContent(value: object): Iterable<unknown> | undefined {
  if (types.isDate(value)) return [value.getTime()];
  if (types.isRegExp(value)) return [value.source, value.flags];
  if (Array.isArray(value) || types.isMap(value) || types.isSet(value) || value instanceof URLSearchParams)
    return value;
  if (types.isAnyArrayBuffer(value)) return [Buffer.from(value).toString('base64')];
  if (!ArrayBuffer.isView(value)) return undefined;
  return [Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64')];
}

function hasExtraProperties(value: object): boolean {
  // Indexes are listed first, so an added property is the last key.
  if (Array.isArray(value)) return /\D/.test(Object.keys(value).at(-1) ?? '');
  const isBuiltIn = types.isDate(value) || types.isRegExp(value) || types.isMap(value) || types.isSet(value);
  return isBuiltIn && Object.keys(value).length > 0;
}

/** Any getter or method can read state from a WeakMap or a closure, so only a class without them is plain data. */
function hidesState(prototype: object | null): boolean {
  if (prototype === null || prototype === Object.prototype) return false;
  let hides = hidesStateByPrototype.get(prototype);
  if (hides === undefined) {
    hides = Reflect.ownKeys(prototype).some(
      (name) => name !== 'constructor' || HIDDEN_STATE.test(String(prototype.constructor)),
    );
    hides ||= hidesState(Object.getPrototypeOf(prototype));
    hidesStateByPrototype.set(prototype, hides);
  }
  return hides;
}

function unsupported(what: string): InvalidArgumentError {
  return new InvalidArgumentError(`No key can be built from an argument that contains ${what}; pass the option "key"`);
}
