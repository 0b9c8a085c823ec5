/**
 * Saves entries before a transaction changes them, so that it can be rolled back within the same turn. Checkpoints, replicas
 * and other operations run only between turns, so they never see a change that is rolled back.
 *
 * A short entry is copied before each change, unless the previous change was to the same key. A large collection is frozen and a large value is pinned, once per
 * transaction, so the cost does not depend on their size. A rollback restores the images from the last to the first.
 *
 * Freezing and then changing a collection copies a path of its tree, which costs more than most commands. A frozen view
 * is therefore *carried* from a committed transaction to the following ones of the turn. Rolling one of those back restores
 * the view, and repeats the key's records up to that transaction.
 */
import {
  ABSENT,
  EntryHeader,
  type EntryRef,
  EntryView,
  type FrozenCollection,
  isCollectionRoot,
  parseEntryBody,
  type StoreEngine,
  VALUE_TYPE,
} from '#libs/data/engine';
import { bodyWithRange } from '#libs/data/events';
import { assert, BOUNDS, ByteWriter, equalBytes } from '#libs/foundation/kernel';
import type { FilteredEngine } from './filtered-engine.js';

/** A longer entry is saved only before its first change. */
const SHORT_ENTRY_BYTES = 8 * 1024;

interface JournaledStore {
  readonly engine: StoreEngine;
  readonly entries: FilteredEngine;
}

/** The records of one key between two offsets of the turn's batch. */
export interface KeyRecords {
  readonly partition: number;
  readonly database: number;
  readonly key: Uint8Array;
  readonly from: number;
  readonly to: number;
}

export interface TurnRecords {
  /** The end of the records so far. */
  readonly length: number;
  /** Whether the records since the first carried view can be applied again key by key. */
  areRepeatable(): boolean;
  repeat(records: KeyRecords, nowMs: number): void;
}

/** The journal reuses this many images, and carries no more. */
const KEPT_IMAGES = 256;

/** The state of a key before a change. */
class Image {
  kind: 'absent' | 'entry' | 'range' | 'expiry' | 'carried' = 'absent';
  partition = 0;
  database = 0;
  /** The location in the journal's buffer of the body of an `entry`, and otherwise of the key. */
  offset = 0;
  length = 0;
  /** The location of the key in the journal's buffer. */
  keyOffset = 0;
  keyLength = 0;
  /** For a large collection, the view that replaces the root record at the end of the saved body. */
  frozen: FrozenCollection | undefined = undefined;
  /** For `carried`, the image of an earlier transaction that has the view. */
  earlier: Image | undefined = undefined;
  /** For a large collection, the length of the turn's records when the image was made. */
  recordsAt = 0;
  /** For a long entry or a large collection, the last transaction that has saved it. */
  transaction = 0;
  /** A large body or a range of a string, which is not in the journal's buffer. */
  bytes: Uint8Array | undefined = undefined;
  /** The index of the saved range in its string, and the length of that string. */
  start = 0;
  valueLength = 0;
  expiresAtMs = 0;
  version = 0;
  createdAtMs = 0;
  modifiedAtMs = 0;
}

export class RollbackJournal {
  /** False for a transaction that is never undone. The journal then saves nothing. */
  isRecording = true;
  private readonly saved: ByteWriter;
  private readonly images: Image[] = [];
  private count = 0;
  /** The images, and their bytes, that committed transactions have left. */
  private carriedCount = 0;
  private carriedBytes = 0;
  /** Counts the commits since the journal was empty. */
  private transaction = 0;
  /** Whether a long entry has been saved that is no large collection. */
  private hasLongEntry = false;
  /** The images of long entries and large collections, by the hash of the key. After a collision, a key is saved again. */
  private readonly longImages = new Map<number, Image>();
  private readonly entry = new EntryView();
  private readonly header = new EntryHeader();

  /** Without `records`, no views are carried. */
  constructor(
    capacityBytes?: number,
    private readonly records?: TurnRecords,
  ) {
    this.saved = new ByteWriter(capacityBytes);
  }

  /** The length of the copied entries. */
  get bytes(): number {
    return this.saved.length - this.carriedBytes;
  }

  get isCarrying(): boolean {
    return this.carriedCount > 0;
  }

  /** Call this before the key's entry is stored, changed or removed. It moves no entry. `found` saves the lookup. */
  save(
    { engine }: JournaledStore,
    partition: number,
    database: number,
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
    found?: EntryRef,
  ): void {
    if (!this.isRecording) return;
    const { entry, saved, count } = this;
    if (
      count > this.carriedCount &&
      this.restores(this.images[count - 1], partition, database, key, keyOffset, keyLength)
    )
      return;
    const ref = found ?? engine.find(partition, database, key, keyOffset, keyLength);
    if (ref === ABSENT) {
      this.noteKey(this.add('absent', partition, database, keyLength), saved.length, keyLength);
      return saved.bytes(key, keyOffset, keyLength);
    }
    engine.read(ref, entry);
    const { buffer, bodyOffset, bodyLength } = entry;
    const isRoot = isCollectionRoot(buffer, entry);
    const isLong = isRoot || bodyLength > SHORT_ENTRY_BYTES;
    const hash = isLong ? hashOf(engine, entry) : 0;
    const earlier = isLong ? this.longImages.get(hash) : undefined;
    if (earlier !== undefined && this.restores(earlier, partition, database, key, keyOffset, keyLength)) {
      if (earlier.transaction === this.transaction || this.carry(engine, ref, earlier)) return;
    }
    const image = this.addEntry(engine, ref, this.add('entry', partition, database, bodyLength));
    if (isLong) {
      image.transaction = this.transaction;
      image.recordsAt = this.records?.length ?? 0;
      this.hasLongEntry ||= !isRoot;
      this.longImages.set(hash, image);
    }
    if (bodyLength >= BOUNDS.largeBytes && engine.share(ref)) {
      image.bytes = buffer.subarray(bodyOffset, bodyOffset + bodyLength);
      this.noteKey(image, saved.length, keyLength);
      saved.bytes(key, keyOffset, keyLength);
    } else {
      this.noteKey(image, saved.length + entry.keyOffset - bodyOffset, keyLength);
      saved.bytes(buffer, bodyOffset, bodyLength);
    }
    if (!isRoot) return;
    image.frozen = engine.collections.freeze(entry);
    if (image.frozen !== undefined) return;
    this.count--;
    this.longImages.delete(hash);
    throw new RangeError('no memory to save a collection before a transaction changes it');
  }

  /** Like {@link save}, for a change of `length` bytes from `start` on, which may extend the string. */
  saveRange({ engine }: JournaledStore, partition: number, ref: EntryRef, start: number, length: number): void {
    if (!this.isRecording) return;
    const { entry, saved } = this;
    engine.read(ref, entry);
    const { database, buffer, keyOffset, keyLength, valueOffset, valueLength } = entry;
    if (this.hasWhole(engine, partition)) return;
    const image = this.addEntry(engine, ref, this.add('range', partition, database, keyLength));
    saved.bytes(buffer, keyOffset, keyLength);
    image.start = Math.min(start, valueLength);
    image.valueLength = valueLength;
    image.bytes = buffer.slice(valueOffset + image.start, valueOffset + Math.min(start + length, valueLength));
  }

  /** Like {@link save}, for a change of the expiry. Returns false, with nothing saved, unless the entry is a long string. */
  saveExpiry({ engine }: JournaledStore, partition: number, ref: EntryRef): boolean {
    const { entry } = this;
    if (!this.isRecording || ref <= ABSENT) return false;
    engine.readHead(ref, entry);
    if (entry.type !== VALUE_TYPE.STRING || entry.bodyLength <= SHORT_ENTRY_BYTES) return false;
    if (this.hasWhole(engine, partition)) return true;
    this.addEntry(engine, ref, this.add('expiry', partition, entry.database, entry.keyLength)).expiresAtMs =
      entry.expiresAtMs;
    this.saved.bytes(entry.buffer, entry.keyOffset, entry.keyLength);
    return true;
  }

  /** Restores every saved entry. The store's memory limit must be lifted. */
  undo(store: JournaledStore, nowMs: number): void {
    const { images } = this;
    try {
      for (let i = this.count - 1; i >= this.carriedCount; i--) this.restore(store, images[i], nowMs);
    } finally {
      this.clear();
    }
  }

  /** Keeps the changes, and carries the frozen views until {@link clear} or {@link undo}. */
  commit(): void {
    const { images } = this;
    let count = this.longImages.size === 0 ? 0 : this.count;
    while (count > 0 && images[count - 1].frozen === undefined) count--;
    if (count === 0 || count > KEPT_IMAGES || this.hasLongEntry) return this.clear();
    for (let i = this.carriedCount; i < this.count; i++) images[i].bytes = images[i].earlier = undefined;
    const { offset, length } = images[count - 1];
    this.count = this.carriedCount = count;
    this.saved.length = this.carriedBytes = offset + length;
    this.transaction++;
  }

  /** Keeps the changes, and releases all views. */
  clear(): void {
    const { images, count } = this;
    if (count === 0) return;
    for (let i = 0; i < count; i++) {
      const image = images[i];
      image.frozen?.release();
      image.frozen = image.bytes = image.earlier = undefined;
    }
    if (count > KEPT_IMAGES) images.length = KEPT_IMAGES;
    this.count = this.carriedCount = this.carriedBytes = this.transaction = 0;
    this.hasLongEntry = false;
    if (this.longImages.size > 0) this.longImages.clear();
    this.saved.reset();
  }

  /** Lets the current transaction use the view of an earlier one. Returns false if that is not possible. */
  private carry(engine: StoreEngine, ref: EntryRef, earlier: Image): boolean {
    const { records } = this;
    if (earlier.frozen?.isReleased !== false || records?.areRepeatable() !== true) return false;
    const image = this.addEntry(engine, ref, this.add('carried', earlier.partition, earlier.database, 0));
    this.noteKey(image, earlier.keyOffset, earlier.keyLength);
    image.earlier = earlier;
    image.recordsAt = records.length;
    earlier.transaction = this.transaction;
    return true;
  }

  /** Whether this transaction has saved the long entry in {@link entry}. Its later changes are then not saved, so no part may be. */
  private hasWhole(engine: StoreEngine, partition: number): boolean {
    const { database, buffer, keyOffset, keyLength } = this.entry;
    const earlier = this.longImages.get(hashOf(engine, this.entry));
    const isCurrent = earlier?.transaction === this.transaction;
    return isCurrent && this.restores(earlier, partition, database, buffer, keyOffset, keyLength);
  }

  /** Whether the image restores this key, so that it also undoes a later change. */
  private restores(
    image: Image,
    partition: number,
    database: number,
    key: Uint8Array,
    offset: number,
    length: number,
  ): boolean {
    const isAlike = image.keyLength === length && image.partition === partition && image.database === database;
    const isWhole = image.kind !== 'range' && image.kind !== 'expiry';
    return isAlike && isWhole && equalBytes(key, offset, this.saved.buffer, image.keyOffset, length);
  }

  private noteKey(image: Image, offset: number, length: number): void {
    image.keyOffset = offset;
    image.keyLength = length;
  }

  /** The image's bytes must be the next ones in the buffer. */
  private add(kind: Image['kind'], partition: number, database: number, length: number): Image {
    const { images } = this;
    if (this.count === images.length) images.push(new Image());
    const image = images[this.count++];
    image.kind = kind;
    image.partition = partition;
    image.database = database;
    image.offset = this.saved.length;
    image.length = length;
    return image;
  }

  private addEntry({ times }: StoreEngine, ref: EntryRef, image: Image): Image {
    image.version = this.entry.version;
    image.createdAtMs = times.createdAtMs(image.partition, ref);
    image.modifiedAtMs = times.modifiedAtMs(image.partition, ref);
    return image;
  }

  private restore(store: JournaledStore, image: Image, nowMs: number): void {
    const { engine, entries } = store;
    const { kind, partition, database, offset, length, createdAtMs, modifiedAtMs } = image;
    const bytes = this.saved.buffer.subarray(offset, offset + length);
    if (kind === 'absent') {
      const ref = engine.find(partition, database, bytes, 0, length);
      if (ref !== ABSENT) entries.remove(partition, ref, database, bytes, 0, length);
      return;
    }
    let key: Uint8Array;
    if (kind === 'carried') key = this.restoreCarried(store, image, nowMs);
    else if (kind === 'entry') key = this.restoreEntry(store, image, bytes, nowMs);
    else if (kind === 'expiry') key = restoreExpiry(store, image, bytes);
    else key = this.restoreRange(store, image, bytes, nowMs);
    if (createdAtMs === 0 && modifiedAtMs === 0) return;
    const ref = engine.find(partition, database, key, 0, key.length);
    if (createdAtMs !== 0) engine.times.setCreated(partition, ref, createdAtMs);
    if (modifiedAtMs !== 0) engine.times.setModified(partition, ref, modifiedAtMs);
  }

  private restoreCarried(store: JournaledStore, { earlier, recordsAt: to }: Image, nowMs: number): Uint8Array {
    const { partition, database, offset, length, recordsAt: from } = earlier as Image;
    const key = this.restoreEntry(store, earlier as Image, this.saved.buffer.subarray(offset, offset + length), nowMs);
    this.records?.repeat({ partition, database, key, from, to }, nowMs);
    return key;
  }

  /** Returns the entry's key. */
  private restoreEntry({ entries }: JournaledStore, image: Image, saved: Uint8Array, nowMs: number): Uint8Array {
    const { header } = this;
    const { partition, version, frozen } = image;
    const body = image.bytes?.slice() ?? saved;
    if (frozen !== undefined) {
      assert(!frozen.isReleased, 'the process has run out of memory, so a collection cannot be restored');
      body.set(frozen.buffer, body.length - frozen.buffer.length);
    }
    assert(entries.setBuilt(partition, version, body, body.length, nowMs), 'a saved entry fits in its partition');
    frozen?.thaw();
    parseEntryBody(body, 0, body.length, header);
    return body.subarray(header.keyOffset, header.keyOffset + header.keyLength);
  }

  private restoreRange({ engine, entries }: JournaledStore, image: Image, key: Uint8Array, nowMs: number): Uint8Array {
    const { entry } = this;
    const { partition, database, version, start, valueLength } = image;
    const bytes = image.bytes as Uint8Array;
    const ref = engine.find(partition, database, key, 0, key.length);
    if (entries.setRange(partition, ref, version, start, bytes, nowMs, valueLength)) return key;
    engine.read(ref, entry);
    entry.valueLength = valueLength;
    const body = bodyWithRange(entry.buffer, entry, { previousLength: valueLength, start, bytes });
    assert(entries.set(partition, version, body, 0, body.length, nowMs), 'a saved string fits in its partition');
    return key;
  }
}

function restoreExpiry({ engine }: JournaledStore, image: Image, key: Uint8Array): Uint8Array {
  const { partition, database, version, expiresAtMs } = image;
  const ref = engine.find(partition, database, key, 0, key.length);
  assert(engine.applyExpiry(partition, ref, version, expiresAtMs), 'a saved string fits in its partition');
  return key;
}

/** Returns 30 bits, which V8 stores without allocating. */
function hashOf(engine: StoreEngine, { database, buffer, keyOffset, keyLength }: EntryView): number {
  return engine.hashOf(database, buffer, keyOffset, keyLength) >>> 2;
}
