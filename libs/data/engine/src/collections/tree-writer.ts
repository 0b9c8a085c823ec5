/**
 * Inserts elements into a collection's tree. A node with enough space is changed in place. A full node is copied
 * to a larger block or split, and its parent is updated, level by level. No old node is modified before all new ones
 * are allocated, so a failed allocation leaves the tree unchanged.
 */
import { copyWords } from '#libs/foundation/kernel';
import { writeVarint } from '../records/record.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import { commonPrefix } from './common-prefix.js';
import type { ElementView } from './element-view.js';
import {
  blockBytesFor,
  cellLengthOf,
  HAS_KEY,
  HAS_SCORE,
  HAS_VALUE,
  HEADER_BYTES,
  INNER_SLOT_BYTES,
  isKeyOutside,
  isValueOutside,
  keyBytesIn,
  SHAPE,
  slotBytesOf,
} from './node-layout.js';
import type { TreeMemory } from './tree-memory.js';
import { SCRATCH_BYTES, TreeNode } from './tree-node.js';
import type { TreePath } from './tree-path.js';
import { WordAccess } from './word-access.js';

const { nodeBytes, maxDepth, inlineKeyBytes } = COLLECTION_BOUNDS;
const SEPARATOR_BYTES = blockBytesFor(HEADER_BYTES + INNER_SLOT_BYTES + cellLengthOf(SHAPE.INNER, inlineKeyBytes, 0));

/** A node with a change that is too large for one block. */
const image = TreeNode.scratch();
/** After a split, its only slot is the parent's slot for the right half. */
const separator = TreeNode.scratch(SEPARATOR_BYTES);

export class TreeWriter {
  /** The cell of the element that is being put, and the blocks of its long parts or 0. */
  private cellLength = 0;
  private keyBlock = 0;
  private valueBlock = 0;
  /** The left half of the last split. */
  private leftChild = 0;
  private leftBelow = 0;
  private readonly words = new WordAccess();
  private readonly parent: TreeNode;
  private readonly left: TreeNode;
  private readonly right: TreeNode;

  constructor(private readonly memory: TreeMemory) {
    this.parent = memory.newNode();
    this.left = memory.newNode();
    this.right = memory.newNode();
  }

  /**
   * Inserts an element of this shape at the path's position, with the path's head. Returns false and changes nothing if
   * memory is insufficient. Afterwards the path has the new root and no valid position.
   */
  insert(path: TreePath, shape: number, element: ElementView): boolean {
    const keyLength = (shape & HAS_KEY) === 0 ? 0 : element.keyLength;
    const valueLength = (shape & HAS_VALUE) === 0 ? 0 : element.valueLength;
    const { leaf, depth } = path;
    const cellLength = cellLengthOf(shape, keyLength, valueLength);
    this.cellLength = cellLength;
    path.own();
    const isInline = !isKeyOutside(keyLength) && !isValueOutside(valueLength);
    if (!isInline || depth === 0 || leaf.neededBytes + leaf.slotBytes + cellLength > leaf.sizeBytes) {
      return this.allocateAndPut(path, shape, element, false);
    }
    this.writeElement(leaf, path.slot, path, element);
    path.countAbove(depth - 1, 1);
    return true;
  }

  /** Like {@link insert}, but replaces the element at the position, which has the same key. */
  replace(path: TreePath, element: ElementView): boolean {
    const { leaf } = path;
    const { valueLength } = element;
    path.own();
    leaf.read(path.slot);
    if (leaf.shape === SHAPE.MEMBERS) leaf.view.setFloat64(leaf.valueAt, element.score + 0, true);
    else if (leaf.valueLength === valueLength && !isValueOutside(valueLength)) {
      this.words.copy(element.valueBuffer, element.valueOffset, leaf.bytes, leaf.view, leaf.valueAt, valueLength);
    } else {
      if (isKeyOutside(leaf.keyLength)) this.memory.supersede(leaf.blockAt(leaf.keyAt), leaf.keyLength);
      if (isValueOutside(leaf.valueLength)) this.memory.supersede(leaf.blockAt(leaf.valueAt), leaf.valueLength);
      this.cellLength = cellLengthOf(leaf.shape, element.keyLength, valueLength);
      return this.allocateAndPut(path, leaf.shape, element, true);
    }
    return true;
  }

  private allocateAndPut(path: TreePath, shape: number, element: ElementView, isReplacing: boolean): boolean {
    const isPut =
      this.takeOutside(shape, element) &&
      (path.depth === 0 ? this.plant(path, shape, element) : this.change(path, element, isReplacing));
    if (isPut) this.memory.commit();
    else this.memory.rollback();
    return isPut;
  }

  /** Copies a long key or value to a block of its own. */
  private takeOutside(shape: number, element: ElementView): boolean {
    const { memory } = this;
    if ((shape & HAS_KEY) !== 0 && isKeyOutside(element.keyLength)) {
      this.keyBlock = memory.takeCopy(element.keyBuffer, element.keyOffset, element.keyLength);
      if (this.keyBlock === 0) return false;
    }
    if ((shape & HAS_VALUE) === 0 || !isValueOutside(element.valueLength)) return true;
    this.valueBlock = memory.takeCopy(element.valueBuffer, element.valueOffset, element.valueLength);
    return this.valueBlock !== 0;
  }

  private writeElement(node: TreeNode, slot: number, path: TreePath, element: ElementView): void {
    const { bytes, view, shape } = node;
    const { keyLength, valueLength } = element;
    let at = node.insert(slot, this.cellLength);
    node.setHead(slot, path.head);
    if ((shape & HAS_KEY) !== 0) at = writeVarint(bytes, at, keyLength);
    if ((shape & HAS_VALUE) !== 0) at = writeVarint(bytes, at, valueLength);
    if ((shape & HAS_KEY) !== 0) {
      if (isKeyOutside(keyLength)) view.setInt32(at, this.keyBlock, true);
      else this.words.copy(element.keyBuffer, element.keyOffset, bytes, view, at, keyLength);
      at += keyBytesIn(keyLength);
    }
    if ((shape & HAS_SCORE) !== 0) view.setFloat64(at, element.score + 0, true);
    if ((shape & HAS_VALUE) === 0) return;
    if (isValueOutside(valueLength)) view.setInt32(at, this.valueBlock, true);
    else this.words.copy(element.valueBuffer, element.valueOffset, bytes, view, at, valueLength);
  }

  /** Creates the first leaf. */
  private plant(path: TreePath, shape: number, element: ElementView): boolean {
    const { left } = this;
    if (!this.memory.takeNode(left, shape, HEADER_BYTES + slotBytesOf(shape) + this.cellLength)) return false;
    this.writeElement(left, 0, path, element);
    path.root = left.address;
    return true;
  }

  private change(path: TreePath, element: ElementView, isReplacing: boolean): boolean {
    const { memory } = this;
    let node = path.leaf;
    let level = path.depth - 1;
    let neededBytes = node.neededBytes + this.cellLength + (isReplacing ? -node.cellLength : node.slotBytes);
    while (neededBytes > nodeBytes) {
      if (!this.split(path, level, node, element, isReplacing)) return false;
      if (--level < 0) return this.raise(path);
      node = this.parent.open(path.nodes[level]);
      neededBytes = node.neededBytes + separator.neededBytes - HEADER_BYTES;
    }
    if (neededBytes > node.sizeBytes) {
      memory.supersede(node.address, node.sizeBytes);
      if (!memory.takeNode(this.left, node.shape, neededBytes)) return false;
      this.left.copy(node);
      node = this.left;
      path.replaceNode(level, node.address);
    }
    this.apply(path, level, node, element, isReplacing);
    if (!isReplacing) path.countAbove(level, 1);
    return true;
  }

  /** Changes a node with enough space. A leaf takes the element, and an inner node the halves of its split child. */
  private apply(path: TreePath, level: number, node: TreeNode, element: ElementView, isReplacing: boolean): void {
    if (node.isInner) {
      const slot = path.slots[level];
      node.setChild(slot, this.leftChild);
      node.setBelow(slot, this.leftBelow);
      node.insertCopy(slot + 1, separator, 0);
      return;
    }
    if (isReplacing) node.remove(path.slot);
    this.writeElement(node, path.slot, path, element);
  }

  /**
   * Distributes the changed node over {@link left} and {@link right}, and prepares their separator. An insertion at an
   * end of the tree is likely to be followed by more, so it leaves the old node full.
   */
  private split(path: TreePath, level: number, node: TreeNode, element: ElementView, isReplacing: boolean): boolean {
    const { left, right, memory } = this;
    const isAtEnd = !isReplacing && path.isAtEnd;
    if (!node.isInner && (isAtEnd || (!isReplacing && path.isAtStart))) {
      (isAtEnd ? left : right).open(node.address);
      return this.addLeaf(path, isAtEnd ? right : left, element) && this.separateLeaves();
    }
    memory.supersede(node.address, node.sizeBytes);
    image.create(0, node.shape, SCRATCH_BYTES).copy(node);
    this.apply(path, level, image, element, isReplacing);
    const { count, shape, slotBytes, isInner, neededBytes } = image;
    let slot = 0;
    let leftBytes = HEADER_BYTES;
    while (slot < count - 1 && (isAtEnd || leftBytes < neededBytes >>> 1)) {
      image.read(slot++);
      leftBytes += slotBytes + image.cellLength;
    }
    if (!memory.takeNode(left, shape, leftBytes)) return false;
    if (!memory.takeNode(right, shape, HEADER_BYTES + neededBytes - leftBytes)) return false;
    left.append(image, 0, slot);
    if (!isInner) {
      right.append(image, slot, count);
      return this.separateLeaves();
    }
    // The separator of the right half's first child moves up.
    right.insertChild(0, image.childOf(slot), image.belowOf(slot));
    right.append(image, slot + 1, count);
    separator.create(0, SHAPE.INNER, SEPARATOR_BYTES).insertCopy(0, image, slot);
    return this.noteHalves();
  }

  /** Creates a leaf for an element at an end of the tree. In a large tree, it has space for those that will follow. */
  private addLeaf(path: TreePath, leaf: TreeNode, element: ElementView): boolean {
    const { shape, slotBytes } = path.leaf;
    const elementBytes = slotBytes + this.cellLength;
    const count = path.hasManyLeaves ? Math.floor((nodeBytes - HEADER_BYTES) / elementBytes) : 1;
    const isTaken =
      this.memory.takeNode(leaf, shape, HEADER_BYTES + count * elementBytes) ||
      (count > 1 && this.memory.takeNode(leaf, shape, HEADER_BYTES + elementBytes));
    if (isTaken) this.writeElement(leaf, 0, path, element);
    return isTaken;
  }

  private separateLeaves(): boolean {
    const { left, right, memory } = this;
    const head = right.headOf(0);
    left.read(left.count - 1);
    right.read(0);
    const key = memory.keyBufferOf(right);
    const keyOffset = memory.keyOffsetOf(right);
    let length = 0;
    if ((right.shape & HAS_KEY) !== 0 && left.headOf(left.count - 1) === head) {
      const before = memory.keyBufferOf(left);
      length = commonPrefix(before, memory.keyOffsetOf(left), left.keyLength, key, keyOffset, right.keyLength) + 1;
    }
    const { bytes, view } = separator.create(0, SHAPE.INNER, SEPARATOR_BYTES);
    const at = writeVarint(bytes, separator.insert(0, cellLengthOf(SHAPE.INNER, length, 0)), length);
    separator.setHead(0, head);
    if (isKeyOutside(length)) {
      const block = memory.takeCopy(key, keyOffset, length);
      if (block === 0) return false;
      view.setInt32(at, block, true);
    } else copyWords(key, keyOffset, bytes, view, at, length);
    return this.noteHalves();
  }

  private noteHalves(): true {
    const { left, right } = this;
    this.leftChild = left.address;
    this.leftBelow = left.elements;
    separator.setChild(0, right.address);
    separator.setBelow(0, right.elements);
    return true;
  }

  /** Puts a new root above the two halves of the old one. */
  private raise(path: TreePath): boolean {
    const { parent: root } = this;
    const neededBytes = separator.neededBytes + INNER_SLOT_BYTES + 1;
    if (path.depth >= maxDepth || !this.memory.takeNode(root, SHAPE.INNER, neededBytes)) return false;
    root.insertChild(0, this.leftChild, this.leftBelow);
    root.insertCopy(1, separator, 0);
    path.root = root.address;
    return true;
  }
}
