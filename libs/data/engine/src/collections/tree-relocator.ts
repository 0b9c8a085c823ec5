/**
 * Moves the blocks of a collection's trees out of segments that are being vacated, a bounded number of nodes at a time.
 * The tree may change between calls. A later pass finds any node that is missed as a result.
 */
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import { readU32, TREES_AT, writeU32 } from './collection-value.js';
import { isKeyOutside, isValueOutside } from './node-layout.js';
import type { TreeMemory } from './tree-memory.js';
import type { TreeNode } from './tree-node.js';

/** The most nodes that one call visits. */
const MAX_NODES = 64;

export class TreeRelocator {
  /** Where the last call stopped: in which of the collection's trees, and at which slot of each level. */
  private tree = 0;
  private readonly slots = new Int32Array(COLLECTION_BOUNDS.maxDepth);
  private left = 0;
  private isPaused = false;
  /** One for each level that has been visited. */
  private readonly nodes: TreeNode[] = [];

  constructor(private readonly memory: TreeMemory) {}

  /** Starts over with another collection. */
  restart(): void {
    this.tree = 0;
    this.slots.fill(0);
  }

  /** Continues with the collection whose root record is at `rootOffset`. Returns true when finished. */
  relocate(buffer: Uint8Array, rootOffset: number): boolean {
    this.left = MAX_NODES;
    this.isPaused = false;
    for (; this.tree < TREES_AT.length; this.tree++) {
      const at = rootOffset + TREES_AT[this.tree];
      const root = readU32(buffer, at);
      if (root !== 0) writeU32(buffer, at, this.visit(root, 0));
      if (this.isPaused) return false;
    }
    this.restart();
    return true;
  }

  /** Moves a node and its subtree, and returns the node's new address. */
  private visit(address: number, level: number): number {
    const { memory, slots } = this;
    const node = (this.nodes[level] ??= memory.newNode());
    const { isInner, count } = node.open(memory.relocate(address, node.open(address).sizeBytes));
    this.left--;
    for (let slot = slots[level]; slot < count; slot++) {
      node.read(slot);
      if (isKeyOutside(node.keyLength)) memory.relocateOutside(node.bytes, node.keyAt, node.keyLength);
      if (isValueOutside(node.valueLength)) memory.relocateOutside(node.bytes, node.valueAt, node.valueLength);
      if (!isInner) continue;
      node.setChild(slot, this.visit(node.childOf(slot), level + 1));
      if (!this.isPaused && (this.left > 0 || slot + 1 === count)) continue;
      slots[level] = this.isPaused ? slot : slot + 1;
      this.isPaused = true;
      return node.address;
    }
    slots[level] = 0;
    return node.address;
  }
}
