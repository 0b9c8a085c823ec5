/** Argument checks that the integrations share. */
import { InvalidArgumentError } from '../errors.js';
import { isObject, type Rule, rule } from '../rules.js';

export const BOOLEAN = rule('a boolean', (value) => typeof value === 'boolean');

/** Accepts an object that has the given method. */
export const objectWith = (method: string, expected: string): Rule =>
  rule(expected, (value) => isObject(value) && typeof value[method] === 'function');

const CACHE = objectWith('observe', 'a cache from createCache');

export function checkCache(cache: unknown): void {
  if (!CACHE.accepts(cache)) throw new InvalidArgumentError(`The cache must be ${CACHE.expected}`);
}
