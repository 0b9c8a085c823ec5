/** Decides whether a value would come back equal from JSON. */

/** The search stops at this depth, which also ends it in a cycle. */
const MAX_DEPTH = 100;

export function isExactInJson(value: unknown, depth = 0): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean';
  if (value === null) return true;
  if (depth === MAX_DEPTH || hasToJson(value)) return false;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) if (!isExactInJson(value[at], depth + 1)) return false;
    return true;
  }
  if (!isPlain(value) || Object.getOwnPropertySymbols(value).length > 0) return false;
  for (const name in value) if (!isExactInJson((value as Record<string, unknown>)[name], depth + 1)) return false;
  return true;
}

/** This also accepts the plain objects of another realm, such as a test runner's. */
export function isPlain(object: object): boolean {
  const prototype: object | null = Object.getPrototypeOf(object);
  return prototype === Object.prototype || (prototype !== null && Object.getPrototypeOf(prototype) === null);
}

export function hasToJson(object: object): object is { toJSON(key: string): unknown } {
  return typeof (object as { toJSON?: unknown }).toJSON === 'function';
}
