/** The forms in which a value is held so that each caller gets its own copy. */
import type { Serializer } from './codecs.js';

/** Deeper values are decoded for each caller, so that a copy cannot overflow the stack. */
const MAX_TREE_DEPTH = 100;

/** A value that is decoded for each caller. */
export class Encoded {
  constructor(
    readonly data: string | Buffer,
    readonly serializer: Serializer,
  ) {}
}

/** Plain objects, arrays and dates without shared parts. Copying them is several times faster than decoding them. */
export class Tree {
  constructor(private readonly root: object) {}

  copy(): unknown {
    return copyOf(this.root);
  }
}

/** Decodes the value in any case, so that a later read cannot fail. */
export function hold(encoded: string | Buffer, serializer: Serializer): unknown {
  const value = serializer.decode(encoded);
  if (serializer.isBuiltIn) {
    if (typeof value !== 'object' || value === null) return value;
    if (isTree(value, new Set(), 0)) return new Tree(value);
  }
  // A Buffer from a socket can be a view that keeps a much larger one alive.
  return new Encoded(typeof encoded === 'string' ? encoded : Buffer.from(encoded), serializer);
}

/** Returns the value for one caller. What {@link hold} has not wrapped is immutable, or kept by reference. */
export function readHeld(held: unknown): unknown {
  if (held instanceof Tree) return held.copy();
  return held instanceof Encoded ? held.serializer.decode(held.data) : held;
}

function isTree(value: unknown, seen: Set<object>, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return true;
  if (depth === MAX_TREE_DEPTH || seen.has(value)) return false;
  seen.add(value);
  if (value instanceof Date) return true;
  const parts = Object.values(value);
  // An array with holes can be far longer than its encoding.
  const isCopied = Array.isArray(value)
    ? parts.length === value.length
    : Object.getPrototypeOf(value) === Object.prototype;
  return isCopied && parts.every((part) => isTree(part, seen, depth + 1));
}

function copyOf(value: object): object {
  if (Array.isArray(value)) {
    const array: unknown[] = value.slice();
    for (let at = 0; at < array.length; at++) {
      const part = array[at];
      if (typeof part === 'object' && part !== null) array[at] = copyOf(part);
    }
    return array;
  }
  if (value instanceof Date) return new Date(value.getTime());
  const object: Record<string, unknown> = { ...value };
  for (const name in object) {
    const part = object[name];
    if (typeof part === 'object' && part !== null) object[name] = copyOf(part);
  }
  return object;
}
