// Shared helpers for the collection specs: a slot without an engine, a store's memory, and a check of whole trees.
import { latin1Bytes, latin1Text, compareBytes, registerView } from '#libs/foundation/kernel';
import { Arena, MIN_SEGMENT_BYTES } from '../memory/arena.js';
import { MemoryBudget } from '../memory/memory-budget.js';
import { VALUE_TYPE, type ValueType } from '../records/record.js';
import type { CollectionSlot } from './collection-slot.js';
import { isLargeHead, RootRecord } from './collection-value.js';
import { Collections } from './collections.js';
import { ElementView } from './element-view.js';
import * as layout from './node-layout.js';
import { TreeNode } from './tree-node.js';

/** Holds one value. It can be set to reject every store that the contract allows it to reject. */
export class TestSlot implements CollectionSlot {
  buffer: Uint8Array = new Uint8Array(0);
  readonly valueOffset = 3;
  valueLength = 0;
  type = 0;
  refuses = false;

  store(type: ValueType, value: Uint8Array, offset: number, length: number): boolean {
    if (this.refuses && length !== this.valueLength) return false;
    this.type = type;
    this.buffer = new Uint8Array(length + 5).fill(0xee);
    this.buffer.set(value.subarray(offset, offset + length), this.valueOffset);
    this.valueLength = length;
    return true;
  }

  remove(): void {
    this.buffer = new Uint8Array(0);
    this.valueLength = 0;
  }

  get isLarge(): boolean {
    return this.valueLength > 0 && isLargeHead(this.buffer[this.valueOffset]);
  }
}

export class TestStore {
  readonly budget: MemoryBudget;
  readonly arena: Arena;
  readonly collections: Collections;
  readonly slot = new TestSlot();

  constructor(limitBytes = 1 << 26) {
    this.budget = new MemoryBudget(limitBytes);
    this.arena = new Arena(limitBytes < 1 << 20 ? MIN_SEGMENT_BYTES * 4 : 1 << 20, this.budget);
    this.collections = new Collections(this.arena, 0x5eed);
  }

  /** Checks that the arena and the collections agree on the used bytes. */
  checkAccounting(): void {
    expect(this.budget.usedBytes).toBe(this.collections.usedBytes);
  }

  releaseAll(): void {
    if (this.slot.valueLength > 0) this.collections.release(this.slot.buffer, this.slot.valueOffset);
    this.slot.remove();
    this.reclaimAll();
  }

  reclaimAll(): void {
    while (this.collections.hasReleased) expect(this.collections.reclaim(3)).toBeGreaterThan(0);
    expect(this.collections.reclaim(3)).toBe(0);
  }

  /** Checks order, counts and sizes of every node of the slot's trees. */
  checkTrees(): void {
    const { slot } = this;
    if (!slot.isLarge) return;
    const root = new RootRecord();
    root.read(slot.buffer, slot.valueOffset);
    expect(this.walk(root.tree, undefined, undefined)).toBe(root.count);
    if (root.scores === 0) return;
    const expiring = (): number => this.collections.hashes.countExpired(this.slot, 2 ** 47);
    expect(this.walk(root.scores, undefined, undefined)).toBe(
      root.type === VALUE_TYPE.HASH ? 2 * expiring() : root.count,
    );
  }

  /** Returns the number of elements below a node, whose keys must all be in [`low`, `high`). */
  private walk(address: number, low: Position | undefined, high: Position | undefined): number {
    const node = new TreeNode(this.arena).open(address);
    const { count, isInner, sizeBytes } = node;
    let leftmost = node;
    while (leftmost.isInner) leftmost = new TreeNode(this.arena).open(leftmost.childOf(0));
    const isKeyed = leftmost.shape !== layout.SHAPE.LIST;
    const keys = isKeyed ? Array.from({ length: count }, (_, slot) => this.positionOf(node, slot)) : [];
    const ordered = keys.slice(isInner ? 1 : 0);
    const isSorted = ordered.every((key, slot) => slot === 0 || compare(ordered[slot - 1], key) < 0);
    const isAbove = low === undefined || ordered.every((key) => compare(low, key) <= 0);
    const isBelow = high === undefined || ordered.every((key) => compare(key, high) < 0);
    let used = layout.HEADER_BYTES + node.slotBytes * count;
    let elements = isInner ? 0 : count;
    let areCounted = true;
    const ranges = holesOf(node);
    for (let slot = 0; slot < count; slot++) {
      node.read(slot);
      used += node.cellLength;
      ranges.push([node.cellAt, node.cellAt + node.cellLength]);
      if (!isInner) continue;
      const from = slot === 0 ? low : keys[slot];
      const below = this.walk(node.childOf(slot), from, slot + 1 < count ? keys[slot + 1] : high);
      areCounted &&= node.belowOf(slot) === below;
      elements += below;
    }
    const cellsAt = node.end - node.view.getUint16(node.at + layout.CELL_BYTES_AT, true);
    const areDisjoint = [
      [node.at, node.slotAt(count)],
      [cellsAt, cellsAt],
      ...ranges.sort((a, b) => a[0] - b[0]),
      [node.end],
    ].every(([start], index, all) => index === 0 || all[index - 1][1] <= start);
    expect({ isSorted, isAbove, isBelow, areCounted, areDisjoint, used }).toEqual({
      isSorted: true,
      isAbove: true,
      isBelow: true,
      areCounted: true,
      areDisjoint: true,
      used: node.neededBytes,
    });
    expect(count > 0 && sizeBytes <= 4096).toBe(true);
    return elements;
  }

  private positionOf(node: TreeNode, slot: number): Position {
    const head = node.headOf(slot);
    node.read(slot);
    const { keyAt, keyLength } = node;
    if (!layout.isKeyOutside(keyLength)) return { head, key: node.bytes.slice(keyAt, keyAt + keyLength) };
    const block = node.blockAt(keyAt);
    const offset = (block & this.arena.unitMask) * 64;
    return { head, key: this.arena.bytes[block >>> this.arena.unitShift].slice(offset, offset + keyLength) };
  }
}

/** What the elements of a tree are ordered by. */
interface Position {
  head: number;
  key: Uint8Array;
}

/** Returns the start and end of each hole. */
function holesOf({ view, at, end }: TreeNode): number[][] {
  const holes: number[][] = [];
  for (
    let offset = view.getUint16(at + layout.FIRST_HOLE_AT, true);
    offset > 0;
    offset = view.getUint16(end - offset, true)
  ) {
    holes.push([end - offset, end - offset + view.getUint16(end - offset + 2, true)]);
  }
  return holes;
}

/** Creates an element outside the engine's memory, with padding around each part. */
export function elementOf(key: string, value = '', score = 0): ElementView {
  const element = new ElementView();
  element.keyBuffer = latin1Bytes(`..${key}.`);
  // Trees compare and copy a key by words only if its buffer is registered.
  if (key.length % 2 === 0) registerView(element.keyBuffer);
  element.keyOffset = 2;
  element.keyLength = key.length;
  element.valueBuffer = latin1Bytes(`.${value}..`);
  element.valueOffset = 1;
  element.valueLength = value.length;
  element.score = score;
  return element;
}

export function keyText(view: ElementView): string {
  return latin1Text(view.keyBuffer, view.keyOffset, view.keyLength);
}

export function valueText(view: ElementView): string {
  return latin1Text(view.valueBuffer, view.valueOffset, view.valueLength);
}

export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function compare(a: Position, b: Position): number {
  return a.head === b.head ? compareBytes(a.key, 0, a.key.length, b.key, 0, b.key.length) : a.head - b.head;
}

/** Converts any number to a valid score for the type. A hash field's score is an expiry or 0. */
export function scoreFor(type: number, score: number): number {
  if (type !== VALUE_TYPE.HASH) return score;
  return score > 0 && score < 2 ** 47 ? Math.floor(score) : 0;
}
