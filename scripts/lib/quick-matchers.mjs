// Shortcuts for Jest's matchers, used by quick-expect.mjs. A shortcut returns true only if Jest would certainly agree. False means
// "ask Jest", so a shortcut may ignore any case that is rare or subtle.

/** Deeper values, and so cyclic ones, are left to Jest. */
const MAX_DEPTH = 12;

const isObject = (value) => typeof value === 'object' && value !== null;
const isPrimitive = (value) => !isObject(value) && typeof value !== 'function';
const isOfClass = (value, { prototype }) => isObject(value) && Object.getPrototypeOf(value) === prototype;
const areNumbers = (a, b) => typeof a === 'number' && typeof b === 'number';
const areStrings = (a, b) => typeof a === 'string' && typeof b === 'string';
const hasLength = (value) => typeof value === 'string' || Array.isArray(value) || value instanceof Uint8Array;

/** Compares primitives, bytes, arrays and plain objects. Anything else, such as an asymmetric matcher, gives false. */
function areEqual(a, b, depth = 0) {
  if (isPrimitive(a) || isPrimitive(b)) return Object.is(a, b);
  if (depth > MAX_DEPTH || Object.getPrototypeOf(a) !== Object.getPrototypeOf(b)) return false;
  if (a instanceof Uint8Array) return Buffer.compare(a, b) === 0;
  const isArray = isOfClass(a, Array);
  if (isArray ? a.length !== b.length : !isOfClass(a, Object)) return false;
  if (Object.getOwnPropertySymbols(a).length > 0 || Object.getOwnPropertySymbols(b).length > 0) return false;
  const keys = Object.keys(a);
  const otherKeys = Object.keys(b);
  if (keys.length !== otherKeys.length) return false;
  return keys.every((key, i) => key === otherKeys[i] && areEqual(a[key], b[key], depth + 1));
}

/** Matcher name → whether `expect(actual).matcher(expected)` certainly passes. */
export const CERTAINLY_HOLDS = {
  toBe: (actual, expected) => Object.is(actual, expected),
  toEqual: (actual, expected) => areEqual(actual, expected),
  toBeUndefined: (actual, expected) => actual === undefined && expected === undefined,
  toBeDefined: (actual, expected) => actual !== undefined && expected === undefined,
  toBeNull: (actual, expected) => actual === null && expected === undefined,
  toBeGreaterThan: (actual, expected) => areNumbers(actual, expected) && actual > expected,
  toBeGreaterThanOrEqual: (actual, expected) => areNumbers(actual, expected) && actual >= expected,
  toBeLessThan: (actual, expected) => areNumbers(actual, expected) && actual < expected,
  toBeLessThanOrEqual: (actual, expected) => areNumbers(actual, expected) && actual <= expected,
  toHaveLength: (actual, expected) => hasLength(actual) && actual.length === expected,
  toContain: (actual, expected) =>
    areStrings(actual, expected) ? actual.includes(expected) : Array.isArray(actual) && actual.indexOf(expected) >= 0,
  toMatch: (actual, expected) =>
    typeof actual === 'string' && expected instanceof RegExp && new RegExp(expected).test(actual),
};

/** Matcher name → whether `expect(actual).not.matcher(expected)` certainly passes. */
export const CERTAINLY_FAILS = {
  toBe: (actual, expected) => !Object.is(actual, expected),
  toEqual: (actual, expected) => isPrimitive(actual) && isPrimitive(expected) && !Object.is(actual, expected),
  toContain: (actual, expected) =>
    areStrings(actual, expected) ? !actual.includes(expected) : Array.isArray(actual) && !actual.includes(expected),
};
