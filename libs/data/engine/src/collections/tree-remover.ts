/**
 * Removes elements from a collection's tree. Removal never fails: a small node is merged with a neighbour or moved to a
 * smaller block only if memory allows. Nodes may therefore be smaller than in a textbook B+tree, but are never empty.
 */
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import { HEADER_BYTES } from './node-layout.js';
import type { TreeMemory } from './tree-memory.js';
import type { TreeNode } from './tree-node.js';
import type { TreePath } from './tree-path.js';

const { joinBelowBytes, joinedBytes, manyLeaves, nodeStepBytes } = COLLECTION_BOUNDS;
/** A node moves to a smaller block if that saves at least this many bytes. */
const WORTHWHILE_BYTES = 3 * nodeStepBytes;

export class TreeRemover {
  private readonly node: TreeNode;
  private readonly parent: TreeNode;
  private readonly left: TreeNode;
  private readonly right: TreeNode;
  /** The node in a new block. */
  private readonly target: TreeNode;

  constructor(private readonly memory: TreeMemory) {
    this.node = memory.newNode();
    this.parent = memory.newNode();
    this.left = memory.newNode();
    this.right = memory.newNode();
    this.target = memory.newNode();
  }

  /**
   * Removes `count` elements of one leaf, starting at the path's position. Afterwards the path has the new root and no
   * valid position.
   */
  remove(path: TreePath, count = 1): void {
    const { leaf, slot } = path;
    const level = path.depth - 1;
    path.own();
    this.dropSlots(leaf, slot, slot + count);
    path.countAbove(level, -count);
    const { neededBytes } = leaf;
    if (neededBytes >= joinBelowBytes && leaf.sizeBytes - neededBytes < WORTHWHILE_BYTES) return;
    // The rest of a leaf at the end of a queue will soon be removed too, so it is not worth copying.
    if (neededBytes > HEADER_BYTES && (path.isAtStart || path.isAtEnd) && path.hasManyLeaves) return;
    this.tidy(path, level);
  }

  /**
   * Removes `count` elements, starting at a rank, from a tree of `total` elements. Each pass drops the largest whole
   * subtrees that begin at the rank. They are freed later, so the work depends on the tree's depth, not on `count`.
   */
  removeRange(path: TreePath, rank: number, count: number, total: number): void {
    for (let rest = count; rest > 0;) {
      path.toRank(rank, total - count + rest);
      const inLeaf = path.leaf.count - path.slot;
      if (path.slot > 0 || rest < inLeaf || path.depth === 1) {
        this.remove(path, Math.min(rest, inLeaf));
        rest -= inLeaf;
      } else rest -= this.removeSubtrees(path, rest);
    }
  }

  /** Drops subtrees that begin with the path's leaf and hold at most `count` elements. Returns how many they held. */
  private removeSubtrees(path: TreePath, count: number): number {
    const { node } = this;
    const { nodes, slots } = path;
    let level = path.depth - 2;
    while (level > 0 && slots[level] === 0 && node.open(nodes[level - 1]).belowOf(slots[level - 1]) <= count) level--;
    path.depth = level + 1;
    path.own();
    node.open(nodes[level]);
    let removed = 0;
    let slot = slots[level];
    for (; slot < node.count && removed + node.belowOf(slot) <= count; slot++) {
      removed += node.belowOf(slot);
      this.memory.drop(node.childOf(slot));
    }
    this.dropSlots(node, slots[level], slot);
    path.countAbove(level, -removed);
    this.tidy(path, level);
    return removed;
  }

  /** Removes the slots from `from` up to `to`, with their cells and the blocks of their long parts. */
  private dropSlots(node: TreeNode, from: number, to: number): void {
    for (let slot = from; slot < to; slot++) {
      node.read(slot);
      this.memory.releaseOutside(node);
      node.freeCell();
    }
    node.removeSlots(from, to);
  }

  /** Frees, joins or shrinks a node that has lost slots, and then each parent that loses a slot as a result. */
  private tidy(path: TreePath, fromLevel: number): void {
    const { node, parent } = this;
    for (let level = fromLevel; level > 0; level--) {
      const slot = path.slots[level - 1];
      node.open(path.nodes[level]);
      parent.open(path.nodes[level - 1]);
      if (node.count === 0) {
        this.memory.release(node.address, node.sizeBytes);
        this.dropSlots(parent, slot, slot + 1);
      } else if (node.neededBytes >= joinBelowBytes || !(this.join(slot) || this.join(slot - 1))) {
        return this.shrink(path, level);
      }
    }
    this.tidyRoot(path);
  }

  /** Lowers the root while it has only one child. A tree that has become small gives up the spare space at its ends. */
  private tidyRoot(path: TreePath): void {
    const { node, memory } = this;
    while (node.open(path.root).count <= (node.isInner ? 1 : 0)) {
      path.root = node.count === 0 ? 0 : memory.ownChild(node, 0);
      this.dropSlots(node, 0, node.count);
      memory.release(node.address, node.sizeBytes);
      if (path.root === 0) return;
    }
    const { isInner, count } = node;
    const elements = isInner && count < manyLeaves ? node.elements : 0;
    this.shrink(path, 0);
    if (elements === 0) return;
    this.shrinkLeaf(path, 0, elements);
    this.shrinkLeaf(path, elements - 1, elements);
  }

  private shrinkLeaf(path: TreePath, rank: number, total: number): void {
    path.toRank(rank, total);
    if (path.leaf.sizeBytes - path.leaf.neededBytes < WORTHWHILE_BYTES) return;
    path.own();
    this.node.open(path.leaf.address);
    this.shrink(path, path.depth - 1);
  }

  /** Merges the child at a slot of {@link parent} with the next one, if both are small. Returns whether it did. */
  private join(slot: number): boolean {
    const { memory, parent, left, right, target } = this;
    if (slot < 0 || slot + 1 >= parent.count) return false;
    let neededBytes = left.open(parent.childOf(slot)).neededBytes + right.open(parent.childOf(slot + 1)).neededBytes;
    if (neededBytes > joinedBytes) return false;
    left.open(memory.ownChild(parent, slot));
    right.open(memory.ownChild(parent, slot + 1));
    parent.read(slot + 1);
    right.read(0);
    // The first child of the right node takes the parent's separator in place of its own, which was ignored.
    neededBytes += (right.isInner ? parent.cellLength - right.cellLength : 0) - HEADER_BYTES;
    memory.supersede(left.address, left.sizeBytes);
    memory.supersede(right.address, right.sizeBytes);
    if (!memory.takeNode(target, left.shape, neededBytes)) {
      memory.rollback();
      return false;
    }
    memory.releaseOutside(right.isInner ? right : parent);
    target.copy(left);
    if (right.isInner) {
      target.insertCopy(left.count, parent, slot + 1);
      target.setChild(left.count, right.childOf(0));
      target.setBelow(left.count, right.belowOf(0));
    }
    target.append(right, right.isInner ? 1 : 0, right.count);
    parent.setChild(slot, target.address);
    parent.setBelow(slot, target.elements);
    parent.remove(slot + 1);
    memory.commit();
    return true;
  }

  /** Moves {@link node}, the path's node at a level, to a smaller block if that saves enough memory. */
  private shrink(path: TreePath, level: number): void {
    const { memory, node, target } = this;
    const { address, sizeBytes, neededBytes } = node;
    if (sizeBytes - neededBytes < WORTHWHILE_BYTES) return;
    memory.supersede(address, sizeBytes);
    if (!memory.takeNode(target, node.shape, neededBytes)) return memory.rollback();
    target.copy(node);
    path.replaceNode(level, target.address);
    memory.commit();
  }
}
