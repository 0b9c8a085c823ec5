/** A position in a collection's tree: the nodes from the root to a leaf and a slot in each. One path serves many trees. */
import { compareBytes } from '#libs/foundation/kernel';
import { UNIT_BYTES } from '../memory/arena.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import type { ElementView } from './element-view.js';
import {
  BELOW_AT,
  CHILD_AT,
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
import { WordAccess } from './word-access.js';

const UNKNOWN_TOTAL: number = -1;
/** As a key's length, it stands for a key that is greater than all others with the same head. */
export const ABOVE_ALL_KEYS = -1;
/** After this many steps from its estimate, a search bisects. That bounds the cost of unevenly distributed heads. */
const MAX_STEPS = 16;
/** Among equal heads, a search tries this many slots in order before it bisects. */
const FIRST_PROBES = 2;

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

  /** During a search, the heads at about the first and the last slot of the node, and whether that node is the last of its level. */
  private lowHead = 0;
  private highHead = 0;
  private isRightmost = false;
  private readonly words = new WordAccess();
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
   * Moves to the element with {@link head} and this key, or to its insertion point. Returns whether it exists, in which
   * case the leaf has read its cell.
   */
  toKey(key: Uint8Array, offset: number, length: number): boolean {
    const { leaf, nodes, slots, views, unitShift, unitMask } = this;
    let address = this.root;
    this.depth = 0;
    if (address === 0) return false;
    this.isRightmost = true;
    let isBounded = false;
    let below = 0;
    let level = 0;
    for (; ; level++) {
      const view = views[address >>> unitShift];
      const at = (address & unitMask) * UNIT_BYTES;
      nodes[level] = address;
      const header = view.getInt32(at, true);
      if ((header & 0xff) !== SHAPE.INNER) break;
      const count = header >>> 16;
      const headsAt = at + HEADER_BYTES + HEAD_AT;
      const isFirst: boolean =
        count === 1 || (!isBounded && view.getFloat64(headsAt + INNER_SLOT_BYTES, true) >= this.head);
      let slot: number = isFirst ? 1 : this.findHead(view, headsAt, INNER_SLOT_BYTES, 1, count, isBounded);
      if (slot < count && view.getFloat64(headsAt + INNER_SLOT_BYTES * slot, true) === this.head) {
        leaf.open(address);
        const found = this.findKey(slot, count, key, offset, length);
        slot = found < 0 ? ~found : found + 1;
      }
      const slotAt = at + HEADER_BYTES + INNER_SLOT_BYTES * --slot;
      slots[level] = slot;
      isBounded = slot > 0 && slot + 1 < count;
      if (isBounded) {
        this.lowHead = view.getFloat64(slotAt + HEAD_AT, true);
        this.highHead = view.getFloat64(slotAt + HEAD_AT + INNER_SLOT_BYTES, true);
      }
      if (slot + 1 < count) this.isRightmost = false;
      address = view.getInt32(slotAt + CHILD_AT, true);
      below = view.getInt32(slotAt + BELOW_AT, true);
    }
    const { view, at, slotBytes } = leaf.open(address);
    // The parent knows a leaf's count, so the reads of the header and the slots can miss the cache together.
    const count = level === 0 ? leaf.count : below;
    this.depth = level + 1;
    let slot = 0;
    if (slotBytes !== PLAIN_SLOT_BYTES) {
      slot = this.findHead(view, at + HEADER_BYTES + HEAD_AT, slotBytes, 0, count, isBounded);
      this.slot = slot;
      if (slot === count || leaf.headOf(slot) !== this.head) return false;
    }
    const found = this.findKey(slot, count, key, offset, length);
    this.slot = found < 0 ? ~found : found;
    return found >= 0;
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
    if (leaf.shape === SHAPE.SCORES && this.fillShortMember(view)) return;
    leaf.read(slot);
    const { bytes, shape, keyLength, valueLength } = leaf;
    view.keyBuffer = bytes;
    view.keyOffset = leaf.keyAt;
    view.keyLength = keyLength;
    view.valueBuffer = bytes;
    view.valueOffset = leaf.valueAt;
    view.valueLength = valueLength;
    if (shape === SHAPE.SCORES) view.score = leaf.view.getFloat64(leaf.slotAt(slot) + HEAD_AT, true);
    else view.score = shape === SHAPE.MEMBERS ? leaf.score : 0;
    if (isKeyOutside(keyLength) || isValueOutside(valueLength)) this.fillOutside(view);
  }

  /** The common case of a sorted set's range. Returns false if the member's length takes more than one byte. */
  private fillShortMember(element: ElementView): boolean {
    const { bytes, view, at, end, slotBytes } = this.leaf;
    const slotAt = at + HEADER_BYTES + slotBytes * this.slot;
    const cellAt = end - view.getUint16(slotAt, true);
    const keyLength = view.getUint8(cellAt);
    if (element.keyBuffer !== bytes) element.keyBuffer = bytes;
    element.keyOffset = cellAt + 1;
    element.keyLength = keyLength;
    element.valueOffset = 0;
    element.valueLength = 0;
    element.score = view.getFloat64(slotAt + HEAD_AT, true);
    return keyLength < 0x80;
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

  /**
   * Returns the first slot from `from` up to `to` whose head is at least {@link head}, or `to`. It estimates the slot
   * by interpolation (Perl, Itai and Avni, "Interpolation Search", CACM 1978), and steps through the neighbours from
   * there. Without `isBounded`, it interpolates between the node's own heads, so the ends of a tree are found at once.
   */
  private findHead(
    view: DataView,
    headsAt: number,
    stride: number,
    from: number,
    to: number,
    isBounded: boolean,
  ): number {
    const { head } = this;
    const lowHead = isBounded ? this.lowHead : headAt(view, headsAt, stride, from);
    const highHead = isBounded ? this.highHead : headAt(view, headsAt, stride, to - 1);
    const share = (head - lowHead) / (highHead - lowHead);
    let slot = share > 0 ? (share < 1 ? from + ((share * (to - from)) | 0) : to - 1) : from;
    let low = from;
    let high = to;
    if (headAt(view, headsAt, stride, slot) < head) {
      low = Math.min(slot + MAX_STEPS, to);
      while (++slot < low) if (headAt(view, headsAt, stride, slot) >= head) return slot;
    } else {
      high = Math.max(slot - MAX_STEPS, from);
      while (--slot >= high) if (headAt(view, headsAt, stride, slot) < head) return slot + 1;
    }
    while (low < high) {
      slot = (low + high) >> 1;
      if (headAt(view, headsAt, stride, slot) < head) low = slot + 1;
      else high = slot;
    }
    return low;
  }

  /**
   * Returns the key's slot in the open node or, if it is not there, the complement of the slot of the next greater
   * element. The slot `from` is the first with {@link head}. Few slots usually have the same head, so the search tries
   * the first ones before it bisects. Before that, it tries the end of the tree, where streams grow.
   */
  private findKey(from: number, to: number, key: Uint8Array, offset: number, length: number): number {
    const { leaf: node, memory, head } = this;
    let low = from;
    let high = to;
    for (let probes = this.isRightmost ? -1 : 0; low < high; probes++) {
      const slot = probes < 0 ? high - 1 : probes < FIRST_PROBES ? low : (low + high) >> 1;
      let order = 1;
      if (node.headOf(slot) === head) {
        node.read(slot);
        const { keyAt, keyLength } = node;
        if (length === ABOVE_ALL_KEYS) order = -1;
        else if (isKeyOutside(keyLength)) {
          order = compareBytes(memory.keyBufferOf(node), memory.keyOffsetOf(node), keyLength, key, offset, length);
        } else order = this.words.compare(node.bytes, node.view, keyAt, keyLength, key, offset, length);
      }
      if (order === 0) return slot;
      if (order < 0) low = slot + 1;
      else high = slot;
    }
    return ~low;
  }
}

function headAt(view: DataView, headsAt: number, stride: number, slot: number): number {
  const at = headsAt + stride * slot;
  return stride === INTEGER_SLOT_BYTES ? view.getUint32(at, true) : view.getFloat64(at, true);
}
