/** Estimates the memory of a collection's tree from a bounded sample of its nodes. */
import { UNIT_BYTES } from '../memory/arena.js';
import {
  belowOf,
  Cell,
  cellCount,
  childOf,
  elementsOf,
  isInner,
  isKeyOutside,
  isValueOutside,
  readCell,
  unitsOf,
} from './node-layout.js';
import type { TreeMemory } from './tree-memory.js';

/** The most leaves that one estimate reads. The result is exact for a tree of two levels with no more leaves. */
const SAMPLED_LEAVES = 32;
const cell = new Cell();

/** Returns the bytes of a node, its long keys and values, and the nodes below it. */
export function estimateTreeBytes(memory: TreeMemory, node: number, leaves = SAMPLED_LEAVES): number {
  const bytes = memory.bytesOf(node);
  const at = memory.offsetOf(node);
  const ownBytes = unitsOf(bytes, at) * UNIT_BYTES + outsideBytes(bytes, at);
  if (!isInner(bytes, at)) return ownBytes;
  const count = cellCount(bytes, at);
  const samples = Math.min(count, leaves);
  let sampledBytes = 0;
  let sampledElements = 0;
  for (let sample = 0; sample < samples; sample++) {
    const slot = Math.floor(((sample + 0.5) * count) / samples);
    sampledBytes += estimateTreeBytes(memory, childOf(bytes, at, slot), Math.floor(leaves / samples));
    sampledElements += belowOf(bytes, at, slot);
  }
  return ownBytes + Math.round((sampledBytes * elementsOf(bytes, at)) / sampledElements);
}

function outsideBytes(bytes: Uint8Array, at: number): number {
  let units = 0;
  for (let slot = cellCount(bytes, at) - 1; slot >= 0; slot--) {
    readCell(bytes, at, slot, cell);
    if (isKeyOutside(cell.keyLength)) units += Math.ceil(cell.keyLength / UNIT_BYTES);
    if (isValueOutside(bytes[at], cell.valueLength)) units += Math.ceil(cell.valueLength / UNIT_BYTES);
  }
  return units * UNIT_BYTES;
}
