/** Compares values, for filters and JSON.ARRINDEX. */
import { compareBytes } from '#libs/foundation/kernel';
import { TAG } from '../value/encoding.js';
import { readNumber } from '../value/numbers.js';
import { lengthOf } from '../value/span.js';
import { spend, spendBytes } from '../value/steps.js';
import { childCount, elementOf, forEachCounted, memberOf } from './children.js';
import type { JsonNode } from './node.js';

/** A number is parsed from its text each time. */
const STEPS_PER_NUMBER = 3;

/** Returns the sign of the order of two numbers, strings, booleans or nulls. For other values it returns NaN. */
export function compareScalars(a: JsonNode, b: JsonNode): number {
  if (a.isNumber && b.isNumber) {
    const left = readNumber(a.tag, a);
    const right = readNumber(b.tag, b);
    return Number(left > right) - Number(left < right);
  }
  if (a.type === b.type && (a.type === 'boolean' || a.type === 'null'))
    return Number(a.tag === TAG.TRUE) - Number(b.tag === TAG.TRUE);
  if (!a.isString || !b.isString) return Number.NaN;
  const left = a.text;
  const right = b.text;
  return compareBytes(left.buffer, left.start, lengthOf(left), right.buffer, right.start, lengthOf(right));
}

/** Counts one look at a value, without its children. */
export function spendOn(node: JsonNode): void {
  spendBytes(node.isString ? lengthOf(node.text) : 0);
  if (node.isNumber) spend(STEPS_PER_NUMBER);
}

/** The order of members does not matter. With `isTyped`, 1 differs from 1.0. */
export function areEqual(a: JsonNode, b: JsonNode, isTyped: boolean): boolean {
  spendOn(a);
  if (a.type !== b.type && (isTyped || !a.isNumber || !b.isNumber)) return false;
  if (a.isNumber || a.isString) return compareScalars(a, b) === 0;
  if (!a.isArray && !a.isObject) return a.tag === b.tag;
  if (childCount(a) !== childCount(b)) return false;
  // `b` may be a long argument without pages, in which a lookup takes linear time.
  return !forEachCounted(b, (child) => {
    const other = a.isArray ? elementOf(a, child.index) : memberOf(a, child.name);
    return other === undefined || !areEqual(other, child, isTyped);
  });
}
