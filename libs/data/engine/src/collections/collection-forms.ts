/**
 * Converts a collection between its two forms. A packed collection that outgrows its limits becomes trees. Trees that
 * shrink to a single leaf with half of those limits are packed again. Each conversion costs time proportional to one
 * packed value.
 */
import { assert, copyBytes, viewedBytes } from '#libs/foundation/kernel';
import { VALUE_TYPE, type ValueType, varintLength } from '../records/record.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import { CHANGE, type Change, type CollectionSlot, type CollectionValue } from './collection-slot.js';
import type { CollectionTrees } from './collection-trees.js';
import { countOf, hasPairs, isLargeHead, ROOT_BYTES } from './collection-value.js';
import { ElementView } from './element-view.js';
import { PackedReader } from './packed-reader.js';
import { begin, PackedWriter, writeElement } from './packed-writer.js';

const { packedBytes, packedElements, repackBytes, repackElements, inlineKeyBytes, inlineValueBytes, reclaimedNodes } =
  COLLECTION_BOUNDS;

export class CollectionForms {
  readonly reader = new PackedReader();
  readonly writer = new PackedWriter();
  private readonly element = new ElementView();
  /** A root record on its way to a slot. */
  private readonly rootBytes = viewedBytes(ROOT_BYTES);

  constructor(readonly trees: CollectionTrees) {}

  /** Opens the slot's packed value with the reader, or reads the root of a large collection and returns true. */
  open(slot: CollectionValue): boolean {
    if (isLargeHead(slot.buffer[slot.valueOffset])) {
      this.trees.root.read(slot.buffer, slot.valueOffset);
      return true;
    }
    this.reader.open(slot.buffer, slot.valueOffset, slot.valueLength);
    return false;
  }

  count(slot: CollectionValue): number {
    return countOf(slot.buffer, slot.valueOffset, slot.valueLength);
  }

  /** Stores a new collection with this one element in the slot. */
  create(slot: CollectionSlot, type: ValueType, element: ElementView): Change {
    const { writer, trees } = this;
    if (mayFit(type, element) && writer.encode(type, element) + 2 <= packedBytes) {
      writer.single(type);
      return this.storePacked(slot, type) ? CHANGE.ADDED : CHANGE.REFUSED;
    }
    trees.root.clear(type);
    if (trees.put(element) === CHANGE.REFUSED || !this.storeRoot(slot)) return this.giveUp();
    return CHANGE.ADDED;
  }

  /**
   * Whether a packed value of `count` elements fits after adding the element and removing `cutBytes`. If so, the writer
   * holds the encoded element.
   */
  fits(count: number, element: ElementView, cutBytes: number): boolean {
    const { reader, writer } = this;
    if (reader.type !== VALUE_TYPE.LIST && count > packedElements) return false;
    if (!mayFit(reader.type, element)) return false;
    const elementBytes = writer.encode(reader.type, element);
    return 1 + varintLength(count) + reader.end - reader.bodyOffset - cutBytes + elementBytes <= packedBytes;
  }

  /** Replaces the value of the reader's current element in place. Returns false if the packed value must be rebuilt. */
  overwrite(slot: CollectionSlot, { valueBuffer, valueOffset, valueLength, score }: ElementView): boolean {
    const { reader } = this;
    if (slot.isWritable !== true || reader.valueLength !== valueLength || reader.score !== score) return false;
    copyBytes(valueBuffer, valueOffset, reader.buffer, reader.valueOffset, valueLength);
    return true;
  }

  /** Stores the writer's output. */
  storePacked(slot: CollectionSlot, type: number): boolean {
    const { out } = this.writer;
    return slot.store(type as ValueType, out.buffer, 0, out.length);
  }

  /** Removes the reader's current packed element. Removing the last element removes the entry. */
  removePacked(slot: CollectionSlot): Change {
    const { reader, writer } = this;
    if (reader.count === 1) {
      slot.remove();
      return CHANGE.REMOVED;
    }
    writer.splice(reader, reader.count - 1, reader.at, reader.next, -1);
    return this.storePacked(slot, reader.type) ? CHANGE.REMOVED : CHANGE.REFUSED;
  }

  /** Removes the entry of a collection, and releases its trees if it has any. */
  removeAll(slot: CollectionSlot): Change {
    if (this.open(slot)) this.trees.drop();
    slot.remove();
    return CHANGE.REMOVED;
  }

  /** Sets the stamp, after converting a packed collection to trees. Returns false if memory is insufficient. */
  setStamp(slot: CollectionSlot, stamp: number): boolean {
    const isLarge = this.open(slot);
    if (!isLarge && !this.unpack()) return false;
    if (this.storeRoot(slot, stamp)) return true;
    assert(!isLarge, 'a root takes the place of a root');
    this.giveUp();
    return false;
  }

  /**
   * Builds trees from the packed value that the reader has open, without storing them. Returns false if memory is
   * insufficient.
   */
  unpack(): boolean {
    const { reader, trees, element } = this;
    trees.root.clear(reader.type);
    for (reader.rewind(); reader.forward();) {
      reader.fill(element);
      if (trees.put(element) !== CHANGE.REFUSED) continue;
      this.giveUp();
      return false;
    }
    return true;
  }

  /** Stores the root of the trees from {@link unpack} if the change succeeded. Otherwise releases them. */
  storeUnpacked(slot: CollectionSlot, change: Change): Change {
    if (change !== CHANGE.REFUSED && this.storeRoot(slot)) return change;
    return this.giveUp();
  }

  /** Stores the root of a large collection that has changed. */
  update(slot: CollectionSlot): void {
    const { root } = this.trees;
    const { buffer, valueOffset, valueLength } = slot;
    assert(valueLength === ROOT_BYTES, 'a root takes the place of a root');
    if (slot.isWritable === true) root.write(buffer, valueOffset);
    else assert(this.storeRoot(slot, root.readStamp(buffer, valueOffset)), 'a slot accepts a value of the same length');
  }

  /** Call after removing elements from a large collection. Stores its root, packs it again or removes its entry. */
  settle(slot: CollectionSlot): void {
    const { root } = this.trees;
    if (root.count === 0) slot.remove();
    else if (root.count > repackElements || !this.repack(slot)) this.update(slot);
  }

  private storeRoot(slot: CollectionSlot, stamp = 0): boolean {
    const { rootBytes } = this;
    const { root } = this.trees;
    root.write(rootBytes, 0);
    root.writeStamp(rootBytes, 0, stamp, 0);
    return slot.store(root.type as ValueType, rootBytes, 0, ROOT_BYTES);
  }

  private giveUp(): Change {
    this.trees.drop();
    this.trees.memory.reclaim(reclaimedNodes);
    return CHANGE.REFUSED;
  }

  /** Stores the collection in packed form if it is a single small leaf. Returns false otherwise. */
  private repack(slot: CollectionSlot): boolean {
    const { trees, writer, element } = this;
    const { path, root, memory } = trees;
    // A packed hash is ordered by expiry, and its trees are not.
    if (root.type === VALUE_TYPE.HASH && root.scores !== 0) return false;
    if (!trees.findRank(0) || path.depth !== 1 || path.leaf.neededBytes > repackBytes) return false;
    const { out } = writer;
    begin(out, root.type, root.count);
    do {
      trees.fillRanked(path, element);
      if (element.keyLength > inlineKeyBytes || element.valueLength > inlineValueBytes) return false;
      writeElement(out, root.type, element);
      // The leaf's size is no bound: an element can take more bytes when it is packed.
      if (out.length > repackBytes) return false;
    } while (path.forward());
    const { tree, scores } = root;
    if (!this.storePacked(slot, root.type)) return false;
    memory.drop(tree);
    memory.drop(scores);
    memory.reclaim(reclaimedNodes);
    return true;
  }
}

/** Whether an element is short enough to be packed. This avoids copying a long element only to find that it is not. */
function mayFit(type: number, { keyLength, valueLength }: ElementView): boolean {
  const isKeyed = type !== VALUE_TYPE.LIST;
  const isValued = type === VALUE_TYPE.LIST || hasPairs(type);
  return (isKeyed ? keyLength : 0) + (isValued ? valueLength : 0) <= packedBytes;
}
