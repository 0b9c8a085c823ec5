/**
 * Reduces a value to what the lossless codec can store. It treats the rest as JSON does: an object is replaced by the result of
 * its `toJSON`, a class instance becomes a plain object, and functions and symbols are left out.
 */
import { types } from 'node:util';
import { hasToJson, isPlain } from './json-loss.js';

/** Receives what is not kept, such as `class User`, and the property that holds it. That is empty for the value itself. */
export type OnLoss = (kind: string, property: string) => void;

export const LEFT_OUT = Symbol('left out');

/** Returns a copy with the same cycles and shared parts, or {@link LEFT_OUT}. */
export function storableValue(root: unknown, onLoss: OnLoss | undefined): unknown {
  const copies = new Map<object, unknown>();

  function reduce(value: unknown, property: string): unknown {
    if (typeof value !== 'object' || value === null || isBuiltIn(value) || !hasToJson(value))
      return copy(value, property);
    if (copies.has(value)) return copies.get(value);
    onLoss?.('object with toJSON', property);
    const replacement = value.toJSON(property);
    return replacement === undefined ? LEFT_OUT : copy(replacement, property, value);
  }

  /** `original` is the object that `value` stands for. */
  function copy(value: unknown, property: string, original = value as object): unknown {
    if (typeof value === 'function' || typeof value === 'symbol') {
      onLoss?.(typeof value, property);
      return LEFT_OUT;
    }
    if (typeof value !== 'object' || value === null) return value;
    if (isBuiltIn(value)) return withoutOtherBytes(value);
    if (copies.has(original)) return copies.get(original);
    const noted = <T>(container: T): T => (copies.set(original, container), container);
    const element = (each: unknown): unknown => {
      const reduced = reduce(each, property);
      return reduced === LEFT_OUT ? null : reduced;
    };
    if (Array.isArray(value)) {
      const array = noted<unknown[]>([]);
      array.length = value.length;
      value.forEach((each, at) => (array[at] = element(each)));
      return array;
    }
    if (types.isMap(value)) {
      const map = noted(new Map<unknown, unknown>());
      for (const [key, each] of value) map.set(element(key), element(each));
      return map;
    }
    if (types.isSet(value)) {
      const set = noted(new Set<unknown>());
      for (const each of value) set.add(element(each));
      return set;
    }
    const hasPrototype = Object.getPrototypeOf(value) !== null;
    if (hasPrototype && !isPlain(value)) onLoss?.(`class ${value.constructor?.name}`, property);
    const object = noted<Record<string, unknown>>(hasPrototype ? {} : Object.create(null));
    for (const [name, each] of Object.entries(value)) {
      const reduced = reduce(each, name);
      if (reduced === LEFT_OUT) continue;
      // An assignment to `__proto__` would set the prototype.
      if (name !== '__proto__') object[name] = reduced;
      else
        Object.defineProperty(object, name, { value: reduced, enumerable: true, writable: true, configurable: true });
    }
    return object;
  }

  return reduce(root, '');
}

/** Whether devalue stores the object, and it holds no other values. */
function isBuiltIn(value: object): boolean {
  if (Array.isArray(value) || isPlain(value)) return false;
  if (types.isDate(value) || ArrayBuffer.isView(value) || types.isArrayBuffer(value) || types.isRegExp(value))
    return true;
  if (value instanceof URL || value instanceof URLSearchParams || types.isBoxedPrimitive(value)) return true;
  return 'Temporal' in globalThis && Object.prototype.toString.call(value).startsWith('[object Temporal.');
}

/** devalue stores all of a view's buffer, which can hold unrelated data of the process. */
function withoutOtherBytes(value: object): object {
  if (!ArrayBuffer.isView(value) || Buffer.isBuffer(value) || value.byteLength === value.buffer.byteLength)
    return value;
  const { buffer, byteOffset, byteLength } = value;
  return types.isDataView(value)
    ? new DataView(buffer.slice(byteOffset, byteOffset + byteLength))
    : (value as Uint8Array).slice();
}
