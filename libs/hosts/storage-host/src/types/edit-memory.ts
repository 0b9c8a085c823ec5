/** Estimates the memory that element operations need, so that it can be freed before the first of them is applied. */
import { VALUE_TYPE } from '#libs/data/engine';

/** A cell's lengths, slot and hash or score prefix, less what its operation already counts. */
const ELEMENT_OVERHEAD_BYTES = 16;
/** A node that has just been split is half empty. */
const SLACK_FACTOR = 2;
/** An insertion into a full node makes its block grow by about this much. */
const NODE_GROWTH_BYTES = 320;
/** Collections whose nodes hold fewer elements than this have long elements, for which the slack covers the growth. */
const ELEMENTS_PER_NODE = 8;
/** A log page and an index page for the entry, or a packed value that is converted to trees. */
export const GRAIN_BYTES = 12 * 1024;

/** `count` operations of `bytes` in total store an element each, in a collection that has `elementCount` elements. */
export function editMemoryBytes(type: number, count: number, bytes: number, elementCount: number): number {
  const growingNodes = Math.min(count, Math.ceil(elementCount / ELEMENTS_PER_NODE));
  const treeBytes = SLACK_FACTOR * (bytes + count * ELEMENT_OVERHEAD_BYTES) + growingNodes * NODE_GROWTH_BYTES;
  // A sorted set stores each element in two trees.
  return (type === VALUE_TYPE.ZSET ? 2 : 1) * treeBytes + GRAIN_BYTES;
}
