/**
 * The arena blocks of all collection trees: nodes, and keys and values that are too long for a node. A change records
 * the blocks that it allocates and those that it supersedes. It ends with `commit`, which frees the old blocks, or
 * `rollback`, which frees the new ones. A dropped tree waits in a list to be freed in bounded steps, and counts as used
 * until then.
 *
 * Trees share blocks with frozen collections (frozen-collections.ts). A shared block is never changed, moved or freed:
 * a writer first replaces a shared node with {@link TreeMemory.ownChild}, and freeing only removes a reference. A root
 * node is never shared, so copying a path does not change a collection's root record.
 */
import { assert, copyBytes } from '#libs/foundation/kernel';
import { type Arena, UNIT_BYTES } from '../memory/arena.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import { readU32, writeU32 } from './collection-value.js';
import { blockBytesFor, isKeyOutside, isValueOutside } from './node-layout.js';
import { SharedBlocks } from './shared-blocks.js';
import { TreeNode } from './tree-node.js';

/** Two nodes and a separator per level, a new root, the element's own key and value. */
const MAX_NOTED_BLOCKS = 3 * COLLECTION_BOUNDS.maxDepth + 4;
/** A dropped node's link to the next one overwrites header fields that only changes need. */
const LINK_OFFSET = 4;

export class TreeMemory {
  /** Called when the operating system refuses the memory to copy a shared node. Must release all frozen collections. */
  onExhausted: () => void = () => undefined;

  private blockBytes = 0;
  private readonly shared: SharedBlocks;
  private readonly taken = new Int32Array(2 * MAX_NOTED_BLOCKS);
  private takenCount = 0;
  private takenBytes = 0;
  private readonly superseded = new Int32Array(2 * MAX_NOTED_BLOCKS);
  private supersededCount = 0;
  private supersededBytes = 0;
  /** The first node of the list of dropped ones, or 0. */
  private dropped = 0;
  /** The length of that list. */
  droppedCount = 0;
  private readonly node: TreeNode;

  constructor(readonly arena: Arena) {
    this.node = this.newNode();
    this.shared = new SharedBlocks(arena);
  }

  /** Bytes of all blocks, including those of dropped and frozen trees, and of the reference counts. */
  get usedBytes(): number {
    return this.blockBytes + this.shared.usedBytes;
  }

  get hasShared(): boolean {
    return this.shared.count > 0;
  }

  bytesOf(address: number): Uint8Array {
    return this.arena.bytes[address >>> this.arena.unitShift];
  }

  offsetOf(address: number): number {
    return (address & this.arena.unitMask) * UNIT_BYTES;
  }

  /** Returns an object that can open any node of the arena. */
  newNode(): TreeNode {
    return new TreeNode(this.arena);
  }

  /** Returns the memory that holds the key of the cell that the node has read. */
  keyBufferOf(node: TreeNode): Uint8Array {
    return isKeyOutside(node.keyLength) ? this.bytesOf(node.blockAt(node.keyAt)) : node.bytes;
  }

  keyOffsetOf(node: TreeNode): number {
    return isKeyOutside(node.keyLength) ? this.offsetOf(node.blockAt(node.keyAt)) : node.keyAt;
  }

  /**
   * Allocates a block for the current change. Returns 0 if memory is insufficient even after freeing some dropped
   * nodes.
   */
  private take(sizeBytes: number): number {
    const units = unitsFor(sizeBytes);
    let address = this.allocate(units);
    if (address === 0 && this.reclaim(COLLECTION_BOUNDS.reclaimedNodes) > 0) address = this.allocate(units);
    if (address === 0) return 0;
    assert(this.takenCount < MAX_NOTED_BLOCKS, 'a change takes too many blocks');
    this.taken[2 * this.takenCount] = address;
    this.taken[2 * this.takenCount + 1] = units;
    this.takenCount++;
    this.takenBytes += units * UNIT_BYTES;
    this.blockBytes += units * UNIT_BYTES;
    return address;
  }

  /** Allocates an empty node for the current change, and opens it with `node`. Returns false if memory is insufficient. */
  takeNode(node: TreeNode, shape: number, neededBytes: number): boolean {
    const sizeBytes = blockBytesFor(neededBytes);
    const address = this.take(sizeBytes);
    if (address !== 0) node.create(address, shape, sizeBytes);
    return address !== 0;
  }

  /** Allocates a block with a copy of the range, or returns 0. */
  takeCopy(source: Uint8Array, offset: number, length: number): number {
    const address = this.take(length);
    if (address !== 0) copyBytes(source, offset, this.bytesOf(address), this.offsetOf(address), length);
    return address;
  }

  /** Records a block that the current change will replace. Call before allocating its replacements. */
  supersede(address: number, sizeBytes: number): void {
    assert(this.supersededCount < MAX_NOTED_BLOCKS, 'a change leaves too many blocks');
    const units = unitsFor(sizeBytes);
    this.superseded[2 * this.supersededCount] = address;
    this.superseded[2 * this.supersededCount + 1] = units;
    this.supersededCount++;
    this.supersededBytes += units * UNIT_BYTES;
  }

  commit(): void {
    for (let i = 0; i < this.supersededCount; i++) this.free(this.superseded[2 * i], this.superseded[2 * i + 1]);
    this.forget();
  }

  rollback(): void {
    for (let i = 0; i < this.takenCount; i++) this.free(this.taken[2 * i], this.taken[2 * i + 1]);
    this.forget();
  }

  /** Frees a block outside any change. */
  release(address: number, sizeBytes: number): void {
    this.free(address, unitsFor(sizeBytes));
  }

  /**
   * Copies a node, which then shares its children and its long keys and values with the copy. The store's limit does
   * not apply, because a removal must not fail. Returns 0 if the operating system refuses the memory.
   */
  copyNode(address: number): number {
    const { node, shared } = this;
    const { sizeBytes } = node.open(address);
    const copy = this.arena.allocate(unitsFor(sizeBytes), sizeBytes);
    if (copy === 0) return 0;
    this.blockBytes += sizeBytes;
    copyBytes(node.bytes, node.at, this.bytesOf(copy), this.offsetOf(copy), sizeBytes);
    for (let slot = node.count - 1; slot >= 0; slot--) {
      node.read(slot);
      if (node.isInner) shared.retain(node.childOf(slot));
      if (isKeyOutside(node.keyLength)) shared.retain(node.blockAt(node.keyAt));
      if (isValueOutside(node.valueLength)) shared.retain(node.blockAt(node.valueAt));
    }
    return copy;
  }

  /** Returns a child that may be changed, after replacing it with a copy if it is shared. The parent must not be shared. */
  ownChild(parent: TreeNode, slot: number): number {
    const child = parent.childOf(slot);
    if (!this.shared.has(child)) return child;
    const copy = this.copyNode(child);
    if (copy === 0) {
      this.onExhausted();
      this.reclaim(Infinity);
      assert(!this.hasShared, 'only frozen collections share blocks');
      return child;
    }
    this.shared.release(child);
    parent.setChild(slot, copy);
    return copy;
  }

  /** Moves a block out of a segment that is being vacated, and returns its address. A shared block waits for a later pass. */
  relocate(address: number, sizeBytes: number): number {
    if (!this.arena.isLeaving(address) || this.shared.has(address)) return address;
    return this.arena.relocate(address, unitsFor(sizeBytes));
  }

  /** Like {@link relocate}, for a key or value outside its node whose address is stored at `at`. */
  relocateOutside(bytes: Uint8Array, at: number, sizeBytes: number): void {
    writeU32(bytes, at, this.relocate(readU32(bytes, at), sizeBytes));
  }

  /** Adds a tree (0 = none) to the list of trees to free. */
  drop(root: number): void {
    if (root === 0 || this.shared.release(root)) return;
    writeU32(this.bytesOf(root), this.offsetOf(root) + LINK_OFFSET, this.dropped);
    this.dropped = root;
    this.droppedCount++;
  }

  get hasDropped(): boolean {
    return this.dropped !== 0;
  }

  /** Frees up to `maxNodes` nodes of dropped trees, with their external keys and values, and returns how many. */
  reclaim(maxNodes: number): number {
    let nodes = 0;
    for (; nodes < maxNodes && this.dropped !== 0; nodes++) {
      const node = this.node.open(this.dropped);
      this.dropped = readU32(node.bytes, node.at + LINK_OFFSET);
      this.droppedCount--;
      for (let slot = 0, { count } = node; slot < count; slot++) {
        node.read(slot);
        if (node.isInner) this.drop(node.childOf(slot));
        this.releaseOutside(node);
      }
      this.release(node.address, node.sizeBytes);
    }
    return nodes;
  }

  /** Frees the blocks of the long parts of the cell that the node has read. */
  releaseOutside(node: TreeNode): void {
    if (isKeyOutside(node.keyLength)) this.release(node.blockAt(node.keyAt), node.keyLength);
    if (isValueOutside(node.valueLength)) this.release(node.blockAt(node.valueAt), node.valueLength);
  }

  private allocate(units: number): number {
    return this.arena.allocate(units, Math.max(0, this.supersededBytes - this.takenBytes));
  }

  private free(address: number, units: number): void {
    if (this.shared.release(address)) return;
    this.blockBytes -= units * UNIT_BYTES;
    this.arena.free(address, units);
  }

  private forget(): void {
    this.takenCount = 0;
    this.takenBytes = 0;
    this.supersededCount = 0;
    this.supersededBytes = 0;
  }
}

function unitsFor(sizeBytes: number): number {
  return Math.ceil(sizeBytes / UNIT_BYTES);
}
