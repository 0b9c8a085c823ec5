/**
 * The hashes, lists, sets, sorted sets and streams of one store. A small collection is packed into its entry's value
 * (packed-reader.ts). A large one is stored in B+trees in the store's arena (node-layout.ts), and the entry's value is
 * their root record (collection-value.ts).
 *
 * Operations take the entry as a {@link CollectionSlot} and return what changed. They make no decisions about time,
 * expiry or events. When an entry is removed or overwritten as a whole, the engine calls {@link release} with its
 * value.
 */
import type { Arena } from '../memory/arena.js';
import { type BasicType, layoutOf, VALUE_TYPE } from '../records/record.js';
import { CollectionCursor } from './collection-cursor.js';
import { CollectionEditor } from './collection-editor.js';
import { CollectionForms } from './collection-forms.js';
import { CollectionRebuilder } from './collection-rebuilder.js';
import type { CollectionSlot, CollectionValue } from './collection-slot.js';
import { CollectionTrees } from './collection-trees.js';
import { type UnitPosition, UnitWriter } from './collection-units.js';
import {
  type CollectionType,
  countOf,
  isLargeHead,
  readU32,
  RootRecord,
  TREES_AT,
  writeU32,
} from './collection-value.js';
import type { DataType } from './data-type.js';
import { type FrozenCollection, FrozenCollections } from './frozen-collections.js';
import { Hash } from './hash.js';
import { KeyedCollection } from './keyed-collection.js';
import { ListCollection } from './list-collection.js';
import { OpenCollection } from './open-collection.js';
import { OrderedMap } from './ordered-map.js';
import { PackedStrings } from './packed-reader.js';
import { SortedSet } from './sorted-set.js';
import { TreeMemory } from './tree-memory.js';
import { TreeRelocator } from './tree-relocator.js';
import { estimateTreeBytes, measureTreeBytes, type SizeBudget } from './tree-size.js';

type Layout = Exclude<BasicType, typeof VALUE_TYPE.STRING>;

/** An operation that opens more collections than this allocates the rest. */
const MAX_POOLED_COLLECTIONS = 16;

export class Collections {
  readonly hashes: Hash;
  readonly sets: KeyedCollection;
  readonly sortedSets: SortedSet;
  readonly lists: ListCollection;
  readonly editor: CollectionEditor;
  readonly streams: OrderedMap;

  private readonly layouts: Readonly<Record<Layout, DataType>>;
  private readonly memory: TreeMemory;
  private readonly relocator: TreeRelocator;
  private readonly frozen: FrozenCollections;
  private readonly forms: CollectionForms;
  private readonly units: UnitWriter;
  private readonly rebuilder: CollectionRebuilder;
  private readonly root = new RootRecord();
  private readonly strings = new PackedStrings();
  private readonly opened: OpenCollection[] = [];

  /** `hashSeed` has 32 bits and must be the same on all nodes of a cluster, because scan cursors depend on it. */
  constructor(arena: Arena, hashSeed: number) {
    this.memory = new TreeMemory(arena);
    this.relocator = new TreeRelocator(this.memory);
    this.frozen = new FrozenCollections(this.memory);
    this.forms = new CollectionForms(new CollectionTrees(this.memory, hashSeed));
    this.hashes = new Hash(this.forms);
    this.sets = new KeyedCollection(this.forms, VALUE_TYPE.SET);
    this.sortedSets = new SortedSet(this.forms);
    this.lists = new ListCollection(this.forms);
    this.streams = new OrderedMap(this.forms);
    this.layouts = {
      [VALUE_TYPE.HASH]: this.hashes,
      [VALUE_TYPE.LIST]: this.lists,
      [VALUE_TYPE.SET]: this.sets,
      [VALUE_TYPE.ZSET]: this.sortedSets,
      [VALUE_TYPE.STREAM]: this.streams,
    };
    this.editor = new CollectionEditor(this.forms);
    this.units = new UnitWriter(this.forms);
    this.rebuilder = new CollectionRebuilder((slot, type, element) =>
      this.dataTypeOf(type as CollectionType).put(slot, element),
    );
  }

  /** Returns the implementation that stores collections of a type. */
  dataTypeOf(type: CollectionType): DataType {
    return this.layouts[layoutOf(type) as Layout];
  }

  /** Arena bytes used by large collections, including released ones that have not been freed yet. */
  get usedBytes(): number {
    return this.memory.usedBytes;
  }

  /**
   * Estimates the arena bytes of a collection's trees from a bounded sample, or measures them as far as `budget`
   * allows. Returns 0 for a packed value.
   */
  treeBytesOf(value: Uint8Array, offset: number, budget?: SizeBudget): number {
    if (!isLargeHead(value[offset])) return 0;
    let bytes = 0;
    for (const at of TREES_AT) {
      const root = readU32(value, offset + at);
      if (root === 0) continue;
      bytes +=
        budget === undefined ? estimateTreeBytes(this.memory, root) : measureTreeBytes(this.memory, root, budget);
    }
    return bytes;
  }

  /**
   * Whether the keys and values of a large collection are longer than `bytes` together. It copies nothing, reads no further
   * than `bytes`, and may return false without reading if the trees seem much smaller.
   */
  isLongerThan(slot: CollectionSlot, bytes: number): boolean {
    if (2 * this.treeBytesOf(slot.buffer, slot.valueOffset) <= bytes) return false;
    const cursor = this.cursor();
    let total = 0;
    for (let isMore = cursor.open(slot); isMore && total <= bytes; isMore = cursor.forward()) {
      const { keyLength, valueLength } = cursor.element;
      // Each element also needs at least one byte for a length.
      total += 1 + keyLength + valueLength;
    }
    return total > bytes;
  }

  /**
   * Returns a read-only view of a large collection as it is now, which the caller must release. The work does not
   * depend on the collection's size. Returns undefined if the operating system refuses the memory.
   */
  freeze(slot: CollectionValue): FrozenCollection | undefined {
    return this.frozen.freeze(slot);
  }

  /** The number of frozen collections that have not been released. */
  get frozenCount(): number {
    return this.frozen.count;
  }

  /** Creates a cursor that the caller owns and can reuse for any number of collections. */
  cursor(): CollectionCursor {
    return new CollectionCursor(this.forms);
  }

  /** Opens the `nth` collection of an operation for reading. The next operation reuses the result. */
  open(nth: number, type: CollectionType, value: CollectionValue): OpenCollection {
    const { opened } = this;
    const collection = nth < opened.length ? opened[nth] : new OpenCollection(this);
    if (nth === opened.length && nth < MAX_POOLED_COLLECTIONS) opened.push(collection);
    this.forms.reader.forgetFound();
    collection.open(type, value);
    return collection;
  }

  /** Locates the strings of a packed hash or set. The next call overwrites the result. */
  packedStrings({ buffer, valueOffset, valueLength }: CollectionValue): PackedStrings {
    const { reader } = this.forms;
    reader.open(buffer, valueOffset, valueLength);
    reader.locateAll(this.strings);
    return this.strings;
  }

  /** Whether a collection's value is the root record of trees, which is meaningful only within this process. */
  isLarge(value: Uint8Array, offset: number): boolean {
    return isLargeHead(value[offset]);
  }

  /** Returns the number of elements in the slot's collection, or 0 if it has none. */
  count(slot: CollectionValue): number {
    return countOf(slot.buffer, slot.valueOffset, slot.valueLength);
  }

  /** Like {@link count}, for an entry's value. */
  countOf(value: Uint8Array, offset: number, length: number): number {
    return countOf(value, offset, length);
  }

  /** Returns the stamp of a large collection, or -1 for a packed value, which has none. */
  stampOf(value: Uint8Array, offset: number): number {
    return isLargeHead(value[offset]) ? this.forms.trees.root.readStamp(value, offset) : -1;
  }

  /** Whether the value is a large collection with this stamp. */
  hasStamp(value: Uint8Array, offset: number, stamp: number): boolean {
    return this.stampOf(value, offset) === stamp;
  }

  /**
   * Sets the stamp of the slot's collection. A packed one is converted to trees first: the primary decides the form, and
   * element events apply only to trees. Returns false and changes nothing if memory is insufficient for that.
   */
  setStamp(slot: CollectionSlot, stamp: number): boolean {
    return this.forms.setStamp(slot, stamp);
  }

  /**
   * Makes an entry's root record forget its trees, which the {@link editor} has taken over. Overwriting or removing the
   * entry then releases nothing.
   */
  disown(value: Uint8Array, offset: number): void {
    for (const at of TREES_AT) writeU32(value, offset + at, 0);
  }

  /**
   * Releases the trees that a collection's value references; does nothing for a packed value. The memory counts as used
   * until {@link reclaim} frees it.
   */
  release(value: Uint8Array, offset: number): void {
    if (!isLargeHead(value[offset])) return;
    this.root.read(value, offset);
    this.memory.drop(this.root.tree);
    this.memory.drop(this.root.scores);
  }

  /** Frees up to `maxNodes` nodes of released collections, each 4 KiB plus the data it references. Returns how many. */
  reclaim(maxNodes: number): number {
    return this.memory.reclaim(maxNodes);
  }

  /** Continues moving a collection's trees out of segments that are being vacated. Returns true when finished. */
  relocate(buffer: Uint8Array, valueOffset: number): boolean {
    return this.relocator.relocate(buffer, valueOffset);
  }

  /** The trees and subtrees that {@link reclaim} has yet to free. */
  get releasedCount(): number {
    return this.memory.droppedCount;
  }

  /** Whether {@link reclaim} has something to free. */
  get hasReleased(): boolean {
    return this.memory.hasDropped;
  }

  /**
   * Returns the unit of the slot's collection at `position` and advances the position, or returns undefined at the end.
   * The bytes are valid until the next call.
   */
  nextUnit(slot: CollectionSlot, type: number, position: UnitPosition): Uint8Array | undefined {
    return this.units.next(slot, layoutOf(type), position) ? this.units.out.written() : undefined;
  }

  /** Begins to rebuild a collection from units. */
  beginRebuild(): void {
    this.rebuilder.reset();
  }

  /**
   * Adds a unit to a collection. Returns false if memory is insufficient, and throws DecodeError if the bytes are not a
   * valid unit. In both cases the caller must release the unfinished collection.
   */
  rebuild(slot: CollectionSlot, type: number, unit: Uint8Array, offset = 0, length = unit.length - offset): boolean {
    return this.rebuilder.append(slot, layoutOf(type), unit, offset, length);
  }

  /** Whether the units added so far end on an element boundary, and so form a complete collection. */
  get isRebuilt(): boolean {
    return this.rebuilder.isWhole;
  }
}
