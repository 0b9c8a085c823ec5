/** A position in a collection's tree: the nodes from the root to a leaf and a slot in each. One path serves many trees. */
import { compareBytes } from '#libs/foundation/kernel';
import { UNIT_BYTES } from '../memory/arena.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import type { ElementView } from './element-view.js';
import {
  BELOW_AT,
  COUNT_AT,
  HEAD_AT,
  HEADER_BYTES,
  INNER_SLOT_BYTES,
  INTEGER_SLOT_BYTES,
  isKeyOutside,
  isValueOutside,
  PLAIN_SLOT_BYTES,
  SHAPE,
} from './node-layout.js';
import type { TreeMemory } from './tree-memory.js';
import type { TreeNode } from './tree-node.js';

const UNKNOWN_TOTAL: number = -1;
/** As a key's length, it stands for a key that is greater than all others with the same head. */
export const ABOVE_ALL_KEYS = -1;
/** After this many steps from its estimate, a search bisects. That bounds the cost of unevenly distributed heads. */
const MAX_STEPS = 16;

export class TreePath {
  /** The tree's root, or 0 if it is empty. Changes to the tree store the new root here. */
  root = 0;
  /** Levels from the root (0) to the leaf (depth - 1); 0 in an empty tree. */
  depth = 0;
  /** The head that {@link toKey} searches for, and that an element gets if it is put at the position. */
  head = 0;
  readonly nodes = new Int32Array(COLLECTION_BOUNDS.maxDepth);
  readonly slots = new Int32Array(COLLECTION_BOUNDS.maxDepth);
  /** The last node of the path, and the slot in it. */
  readonly leaf: TreeNode;
  slot = 0;

  private readonly other: TreeNode;
  private readonly views: readonly DataView[];
  private readonly unitShift: number;
  private readonly unitMask: number;

  constructor(readonly memory: TreeMemory) {
    this.leaf = memory.newNode();
    this.other = memory.newNode();
    ({ views: this.views, unitShift: this.unitShift, unitMask: this.unitMask } = memory.arena);
  }

  /**
   * Moves to the element with {@link head} and this key, or to its insertion point. Returns whether it exists.
   *
   * While no greater element is known, the search tries a node's last slot, and then likewise its first. The ends of a
   * tree therefore cost one comparison per level. Otherwise it interpolates between the nearest heads seen so far
   * (Perl, Itai and Avni, "Interpolation Search", CACM 1978), and steps through the neighbouring slots from there.
   */
  toKey(key: Uint8Array, offset: number, length: number): boolean {
    const { leaf: node, nodes, slots, head } = this;
    let address = this.root;
    this.depth = 0;
    if (address === 0) return false;
    let hasLow = false;
    let hasHigh = false;
    let lowHead = head;
    let highHead = head;
    let below = 0;
    for (let level = 0; ; level++) {
      const { view, at, slotBytes } = node.open(address);
      const isInner = slotBytes === INNER_SLOT_BYTES;
      nodes[level] = address;
      let low = isInner ? 1 : 0;
      // The parent knows a leaf's count, so the reads of the header and the slots can miss the cache together.
      let high = isInner || level === 0 ? view.getUint16(at + COUNT_AT, true) : below;
      let isFound = false;
      for (let slot = 0, steps = 0; low < high;) {
        if (!hasHigh) slot = high - 1;
        else if (!hasLow) slot = low;
        else if (steps++ === 0) {
          const share = (head - lowHead) / (highHead - lowHead);
          if (share > 0 && share < 1) slot = low + ((share * (high - low)) | 0);
          else {
            slot = (low + high) >> 1;
            steps = MAX_STEPS;
          }
        } else if (steps > MAX_STEPS) slot = (low + high) >> 1;
        const headAt = at + HEADER_BYTES + HEAD_AT + slotBytes * slot;
        let other = head;
        if (slotBytes === INTEGER_SLOT_BYTES) other = view.getInt32(headAt, true);
        else if (slotBytes !== PLAIN_SLOT_BYTES) other = view.getFloat64(headAt, true);
        const order = other < head ? -1 : other > head ? 1 : this.compareKey(slot, key, offset, length);
        if (order > 0) {
          high = slot--;
          highHead = other;
          hasHigh = true;
        } else if (order < 0 || isInner) {
          low = ++slot;
          lowHead = other;
          hasLow = true;
        } else {
          low = slot;
          isFound = true;
          break;
        }
      }
      if (!isInner) {
        this.depth = level + 1;
        this.slot = low;
        return isFound;
      }
      slots[level] = low - 1;
      address = node.childOf(low - 1);
      below = node.belowOf(low - 1) | 0;
    }
  }

  /**
   * Moves to the element with this zero-based rank. Returns false if there is none. With `total`, the number of elements
   * in the tree, the last ranks are found as fast as the first ones.
   */
  toRank(rank: number, total = UNKNOWN_TOTAL): boolean {
    return this.descend(rank, total, 1);
  }

  /** Moves to the insertion point for an element of this rank. */
  toGap(rank: number, total: number): void {
    this.descend(rank, total, 0);
  }

  /** Replaces the path's shared nodes with copies. Call before changing any of its nodes. */
  own(): void {
    if (this.memory.hasShared && this.depth > 1) this.copyShared();
  }

  /** Adds to the number of elements below each of the path's slots above a level. */
  countAbove(level: number, growth: number): void {
    const { nodes, slots, views, unitShift, unitMask } = this;
    for (let above = 0; above < level; above++) {
      const address = nodes[above];
      const view = views[address >>> unitShift];
      const at = (address & unitMask) * UNIT_BYTES + HEADER_BYTES + BELOW_AT + INNER_SLOT_BYTES * slots[above];
      view.setInt32(at, view.getInt32(at, true) + growth, true);
    }
  }

  /** Makes a node's parent, or the path's root, point to the block that takes the node's place. */
  replaceNode(level: number, block: number): void {
    if (level === 0) this.root = block;
    else this.other.open(this.nodes[level - 1]).setChild(this.slots[level - 1], block);
  }

  /** The rank of the position. For `total`, see {@link toRank}. */
  rank(total = UNKNOWN_TOTAL): number {
    if (this.depth === 0) return 0;
    let rank = this.slot;
    for (let level = 0, elements = total; level < this.depth - 1; level++) {
      const node = this.other.open(this.nodes[level]);
      const { count } = node;
      const slot = this.slots[level];
      if (elements === UNKNOWN_TOTAL || 2 * slot < count) for (let i = 0; i < slot; i++) rank += node.belowOf(i);
      else {
        rank += elements;
        for (let i = slot; i < count; i++) rank -= node.belowOf(i);
      }
      elements = node.belowOf(slot);
    }
    return rank;
  }

  /**
   * If the position is past a leaf's last element, moves to the start of the next leaf. Returns false if there is none.
   */
  settle(): boolean {
    return this.depth > 0 && (this.slot < this.leaf.count || this.leave(1));
  }

  /** Moves to the next element. Returns false if there is none, which invalidates the position. */
  forward(): boolean {
    return ++this.slot < this.leaf.count || this.leave(1);
  }

  /** Like {@link forward}, but moves to the previous element. */
  backward(): boolean {
    return --this.slot >= 0 || this.leave(-1);
  }

  /** Whether an element inserted here would be the tree's first one. */
  get isAtStart(): boolean {
    if (this.slot > 0) return false;
    for (let level = this.depth - 2; level >= 0; level--) if (this.slots[level] > 0) return false;
    return true;
  }

  /** Whether an element inserted here would be the tree's last one. */
  get isAtEnd(): boolean {
    if (this.slot < this.leaf.count) return false;
    for (let level = this.depth - 2; level >= 0; level--) {
      if (this.slots[level] + 1 < this.countAt(level)) return false;
    }
    return true;
  }

  /** Whether the tree is so large that unused space in its first and last leaf does not matter. */
  get hasManyLeaves(): boolean {
    return this.depth > 2 || (this.depth === 2 && this.countAt(0) >= COLLECTION_BOUNDS.manyLeaves);
  }

  /** Fills the view with the element at the position. The score is 0 in a shape without one. */
  fill(view: ElementView): void {
    const { leaf, slot } = this;
    leaf.read(slot);
    const { bytes, shape, keyLength, valueLength } = leaf;
    view.keyBuffer = bytes;
    view.keyOffset = leaf.keyAt;
    view.keyLength = keyLength;
    view.valueBuffer = bytes;
    view.valueOffset = leaf.valueAt;
    view.valueLength = valueLength;
    if (shape === SHAPE.SCORES) view.score = leaf.view.getFloat64(leaf.slotAt(slot) + HEAD_AT, true);
    else view.score = shape === SHAPE.MEMBERS ? leaf.view.getFloat64(leaf.valueAt, true) : 0;
    if (isKeyOutside(keyLength) || isValueOutside(valueLength)) this.fillOutside(view);
  }

  private fillOutside(view: ElementView): void {
    const { leaf, memory } = this;
    if (isKeyOutside(leaf.keyLength)) {
      view.keyBuffer = memory.bytesOf(leaf.blockAt(leaf.keyAt));
      view.keyOffset = memory.offsetOf(leaf.blockAt(leaf.keyAt));
    }
    if (isValueOutside(leaf.valueLength)) {
      view.valueBuffer = memory.bytesOf(leaf.blockAt(leaf.valueAt));
      view.valueOffset = memory.offsetOf(leaf.blockAt(leaf.valueAt));
    }
  }

  private countAt(level: number): number {
    const address = this.nodes[level];
    return this.views[address >>> this.unitShift].getUint16((address & this.unitMask) * UNIT_BYTES + COUNT_AT, true);
  }

  private copyShared(): void {
    const { memory, nodes, slots, depth, other } = this;
    for (let level = 1; level < depth; level++) {
      nodes[level] = memory.ownChild(other.open(nodes[level - 1]), slots[level - 1]);
    }
    this.leaf.open(nodes[depth - 1]);
  }

  /**
   * Descends into the first child with more elements than the remaining rank (`spare` 1), or at least as many (0). Each
   * node is read from its nearer end.
   */
  private descend(rank: number, total: number, spare: number): boolean {
    const { leaf: node, nodes, slots } = this;
    this.depth = 0;
    if (this.root === 0) return false;
    let rest = rank;
    let level = 0;
    for (let address = this.root, elements = total; ; level++) {
      nodes[level] = address;
      if (!node.open(address).isInner) break;
      const last = node.count - 1;
      let slot = 0;
      if (elements === UNKNOWN_TOTAL || 2 * rest < elements) {
        elements = node.belowOf(0);
        for (; slot < last && elements < rest + spare; elements = node.belowOf(++slot)) rest -= elements;
      } else {
        rest -= elements;
        slot = last + 1;
        do {
          elements = node.belowOf(--slot);
          rest += elements;
        } while (slot > 0 && rest + spare <= 0);
      }
      slots[level] = slot;
      address = node.childOf(slot);
    }
    const { count } = node;
    this.depth = level + 1;
    this.slot = rest < count ? rest | 0 : count;
    return rest < count;
  }

  /** Moves to the next leaf (step 1) or the previous one (-1). */
  private leave(step: number): boolean {
    const { leaf: node, nodes, slots, depth } = this;
    let level = depth - 2;
    while (level >= 0 && slots[level] === (step > 0 ? this.countAt(level) - 1 : 0)) level--;
    if (level < 0) return false;
    let slot = slots[level] + step;
    for (node.open(nodes[level]); level < depth - 1;) {
      slots[level++] = slot;
      nodes[level] = node.childOf(slot);
      node.open(nodes[level]);
      slot = step > 0 ? 0 : node.count - 1;
    }
    this.slot = slot;
    return true;
  }

  /** Compares the key of a slot of the open node with another key. */
  private compareKey(slot: number, key: Uint8Array, offset: number, length: number): number {
    const { leaf: node, memory } = this;
    if (length === ABOVE_ALL_KEYS) return -1;
    node.read(slot);
    if (!isKeyOutside(node.keyLength)) return compareBytes(node.bytes, node.keyAt, node.keyLength, key, offset, length);
    const block = node.blockAt(node.keyAt);
    return compareBytes(memory.bytesOf(block), memory.offsetOf(block), node.keyLength, key, offset, length);
  }
}
