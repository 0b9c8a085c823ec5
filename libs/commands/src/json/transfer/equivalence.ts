/**
 * Compares the documents that Redis and HyperCache have built from the same commands. Redis reorders the members of an
 * object when it deletes one, and can print the floats of an array with fewer digits than it was given.
 */
import { latin1Text } from '#libs/foundation/kernel';
import { forEachChild } from '../document/children.js';
import { type JsonNode, nodeOf } from '../document/node.js';
import { TAG } from '../value/encoding.js';
import { JsonError } from '../value/json-error.js';
import { parseJson } from '../value/parse-json.js';
import { resetScratch, type Span, spanOf } from '../value/span.js';
import { resetSteps } from '../value/steps.js';
import { canPrintAs } from './packed-floats.js';

/** Invalid text is equivalent to nothing. */
export function isEquivalent(a: Uint8Array, b: Uint8Array): boolean {
  resetScratch();
  resetSteps();
  try {
    return matches(nodeOf(parseJson(spanOf(a))), nodeOf(parseJson(spanOf(b))));
  } catch (error) {
    if (error instanceof JsonError) return false;
    throw error;
  }
}

function matches(a: JsonNode, b: JsonNode | undefined): boolean {
  if (a.tag !== b?.tag) return false;
  if (a.tag === TAG.ARRAY || a.tag === TAG.OBJECT) {
    const [left, right] = [a, b].map(childrenOf);
    if (left.length !== right.length) return false;
    if (a.isArray) return left.every((child, i) => matches(child, right[i]) || isSamePackedFloat(child, right[i]));
    const members = new Map(right.map((child) => [textOf(child.name), child]));
    return left.every((child) => matches(child, members.get(textOf(child.name))));
  }
  return textOf(a) === textOf(b);
}

function isSamePackedFloat(a: JsonNode, b: JsonNode): boolean {
  if (a.tag !== TAG.FLOAT || b.tag !== TAG.FLOAT) return false;
  const [x, y] = [a, b].map((node) => Number(textOf(node)));
  return canPrintAs(x, y) || canPrintAs(y, x);
}

function childrenOf(node: JsonNode): JsonNode[] {
  const children: JsonNode[] = [];
  forEachChild(node, (child) => void children.push(child));
  return children;
}

function textOf({ buffer, start, end }: Span): string {
  return latin1Text(buffer, start, end - start);
}
