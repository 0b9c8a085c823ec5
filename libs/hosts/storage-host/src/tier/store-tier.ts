/**
 * The part of a store that is on disk. Its keys stay in memory, in a separate engine, each with its expiry, version and
 * stub. So all questions about keys are answered from memory, and a miss never touches the disk.
 *
 * Invariants:
 *
 * - An entry is in the store's memory or in {@link StoreTier.keys}, never in both. In contexts that mix both, references
 *   to entries here are negative.
 * - An entry in memory has a stub in `copies` only if it has not changed since it was loaded.
 */
import { SERIES_TYPE } from '#libs/commands';
import type { TableStore } from '#libs/control/cluster';
import {
  ABSENT,
  type CollectionEntry,
  ElementView,
  encodeEntryBody,
  EntryHeader,
  type EntryObserver,
  EntryView,
  type EntryRef,
  isCollectionRoot,
  parseEntryBody,
  prefixOf,
  SCAN_END,
  StoreEngine,
  VALUE_TYPE,
} from '#libs/data/engine';
import { type EventRecord, isPartialStamp } from '#libs/data/events';
import { ALL_DATABASES, ByteWriter, crc32, DecodeError, MAX_EXPIRES_AT_MS } from '#libs/foundation/kernel';
import { type DeferredChange, DeferredChanges, type DeferredKey } from './deferred-changes.js';
import { encodeDiskValue, storeDiskValue } from './disk-value.js';
import { readStub, type Stub, STUB_BYTES, writeStub } from './stub.js';
import { TierLoader, type WantedValue } from './tier-loader.js';
import type { ValueDisk } from './value-disk.js';

/** The share of the store's memory that the keys of values on disk may use. */
const MAX_KEYS_SHARE = 0.6;
/** The entries per eviction from disk, and the most such evictions for one demotion. */
const EVICTED_AT_ONCE = 4;
const MAX_EVICTIONS = 16;
/** A collection whose trees take more memory stays there, because it moves in one step. */
const MAX_TREE_BYTES = 4 * 1024 * 1024;
/** A string above this share of the store's memory may be demoted during a write, which would not fit otherwise. */
const PINNED_SHARE = 1 / 4;
const SEGMENT_BYTES = 1024 * 1024;
/** Above this share of unused memory among the stubs, each new stub cleans a page that frees this many bytes. */
const MAX_IDLE_SHARE = 1 / 6;
const MIN_GAIN_BYTES = 1024;
/** The approximate memory of an element of a Map with two large numbers. */
const FIELD_EXPIRY_BYTES = 64;

/** The result of demoting an entry from memory. */
export type Demotion = 'on disk' | 'kept' | 'refused';

/** What a tier needs to know of its store. */
export interface TieredStore {
  readonly engine: StoreEngine;
  readonly definition: TableStore;
  readonly share: { readonly targetBytes: number };
}

export class StoreTier implements EntryObserver {
  /** How often eviction has offered an entry that stayed in memory. */
  pinnedOffers = 0;
  readonly keys: StoreEngine;
  readonly loader: TierLoader;
  readonly deferred = new DeferredChanges();
  /** The total length of the values that are only on disk. */
  usedBytes = 0;
  /** Entries moved to disk, entries loaded back on request, and operations whose value could not be read. */
  readonly statistics = { demotions: 0, hits: 0, errors: 0 };
  /** Evicts one of the oldest entries entirely, with an event. */
  onEvict: (partition: number, ref: EntryRef) => void = () => undefined;
  /** Whether this node should evict entries that it leads, given the share of the tier's limit that is used. */
  mayEvict: (fill: number) => boolean = () => true;
  /** Applies a deferred change to its collection in memory, without evicting. */
  applyChange: (partition: number, change: DeferredChange) => void = () => undefined;
  /** Whether even the longest pinned strings stay in memory. */
  pinsAll = false;
  /** The value of the current GET, if its entry stays on disk. */
  unpromoted: Uint8Array | undefined = undefined;
  /** Whether lookups of the current operation also return entries on disk. */
  findsStubs = false;
  /** By stub id, for the hashes here in which every field has an expiry: the last of those times. It is not saved. */
  private readonly fieldExpiries = new Map<number, number>();
  /** The field expiries of the hashes up to this stub id are unknown, because an earlier process wrote them. */
  private lastRestoredId = 0;
  /** The hashes of the keys that the current operation or record needs in memory. */
  private pins = new Set<number>();
  private readonly memory: StoreEngine;
  private readonly copies: StoreEngine;
  private total = 0;
  private copyCount = 0;
  /** The memory of `keys` and `copies` that the store has been charged. */
  private chargedBytes = 0;
  /** Set while an entry changes tiers, which is no change to the entry. */
  private isMoving = false;
  private readonly hot: CollectionEntry;
  private readonly entry = new EntryView();
  private readonly header = new EntryHeader();
  private readonly writer = new ByteWriter();
  private readonly stubBytes = new Uint8Array(STUB_BYTES);

  constructor(
    private readonly store: TieredStore,
    hashSeed: number,
    readonly disk: ValueDisk,
  ) {
    const { partitionCount } = store.engine;
    this.memory = store.engine;
    this.memory.observer = this;
    this.hot = this.memory.collectionEntry();
    const options = { partitionCount, hashSeed, limitBytes: Infinity, segmentBytes: SEGMENT_BYTES };
    this.keys = new StoreEngine(options);
    this.copies = new StoreEngine(options);
    this.loader = new TierLoader(this, hashSeed);
  }

  get count(): number {
    return this.total;
  }

  /** Whether the store never evicts, and has reached its disk limit or the limit of its keys. */
  get refusesGrowth(): boolean {
    return this.store.definition.policy === 'noeviction' && this.fillWith(0) >= 1;
  }

  /** Keeps a key of any database in memory until {@link unpinAll}. */
  pin(key: Uint8Array, offset: number, length: number): void {
    this.pins.add(this.keys.hashOf(0, key, offset, length));
  }

  unpinAll(): void {
    if (this.pins.size > 0) this.pins = new Set();
  }

  /**
   * Moves an entry from memory to disk. If it does not fit even after evictions here, the result is `refused` if the
   * caller `mayDrop` it. Otherwise the tier exceeds its limit.
   */
  demote(partition: number, ref: EntryRef, mayDrop: boolean): Demotion {
    const { hot, memory, copies, disk } = this;
    memory.read(ref, hot);
    const isLarge = isCollectionRoot(hot.buffer, hot);
    const copy = this.findCopy(partition, hot.buffer, hot);
    if ((copy === ABSENT && disk.isFull) || this.mustStay(isLarge)) return this.keep();
    let stub = copy === ABSENT ? undefined : this.stubIn(copies, copy);
    if (stub === undefined) {
      const value = encodeDiskValue(memory, hot);
      if (!this.makeRoom(value.length) && mayDrop) return 'refused';
      stub = { type: hot.type, isLarge, length: value.length, checksum: crc32(value), id: disk.add(value) };
    }
    if (!this.storeStub(this.keys, partition, hot, stub)) {
      if (copy === ABSENT) disk.release(stub);
      return mayDrop ? 'refused' : this.keep();
    }
    if (copy !== ABSENT) this.removeCopy(partition, copy);
    if (hot.type === VALUE_TYPE.HASH) this.noteFieldExpiry(stub);
    this.isMoving = true;
    memory.applyRemove(partition, ref);
    this.isMoving = false;
    this.note(stub, 1);
    this.statistics.demotions++;
    return 'on disk';
  }

  /** Moves an entry into memory, without evicting. Returns false, with nothing changed, if it does not fit. */
  promote(partition: number, ref: EntryRef, value: Uint8Array, nowMs: number): boolean {
    const stub = this.stubOf(ref);
    const head = this.entry;
    this.isMoving = true;
    const isStored = storeDiskValue(this.memory, { partition, head, stub }, value, nowMs);
    this.isMoving = false;
    if (!isStored) return false;
    const deferred = this.deferred.take(stub);
    if (deferred === undefined && this.storeStub(this.copies, partition, head, stub)) this.copyCount++;
    else this.disk.release(stub);
    this.keys.applyRemove(partition, ref);
    this.note(stub, -1);
    if (deferred !== undefined) this.applyDeferred(deferred, head.version, head.expiresAtMs);
    return true;
  }

  /** Runs an action without the store's memory limit. Background eviction restores the limit later. */
  beyondLimit(action: () => boolean): boolean {
    const { limitBytes } = this.memory;
    this.memory.setLimit(Infinity);
    try {
      return action();
    } finally {
      this.memory.setLimit(limitBytes);
    }
  }

  /** Adds an entry from a checkpoint's stub record. Returns false if its partition is full. Throws DecodeError. */
  restore({ partition, sequence, buffer, bodyOffset, bodyLength }: EventRecord): boolean {
    const { header, memory } = this;
    parseEntryBody(buffer, bodyOffset, bodyLength, header);
    if (header.valueLength !== STUB_BYTES) throw new DecodeError(`a stub of ${header.valueLength} bytes`);
    const { database, keyOffset, keyLength } = header;
    const partial = memory.find(partition, database, buffer, keyOffset, keyLength);
    if (partial !== ABSENT) memory.applyRemove(partition, partial);
    this.forgetKey(partition, database, buffer, keyOffset, keyLength);
    const stub = readStub(buffer, header.valueOffset);
    this.disk.restore(stub);
    this.lastRestoredId = Math.max(this.lastRestoredId, stub.id);
    if (!this.keys.applySet(partition, sequence & 0xffff, buffer, bodyOffset, bodyLength)) return false;
    this.note(stub, 1);
    return true;
  }

  find(partition: number, database: number, key: Uint8Array, keyOffset: number, keyLength: number): EntryRef {
    return this.total === 0 ? ABSENT : this.keys.find(partition, database, key, keyOffset, keyLength);
  }

  stubOf(ref: EntryRef): Stub {
    return this.stubIn(this.keys, ref);
  }

  /** Whether only the entry's value can tell the result of {@link isEmptyHash}. */
  hidesFieldExpiries({ id, type }: Stub): boolean {
    return type === VALUE_TYPE.HASH && id <= this.lastRestoredId && !this.fieldExpiries.has(id);
  }

  /** Whether the entry is a hash whose fields have all expired. Pass its value if it {@link hidesFieldExpiries}. */
  isEmptyHash(wanted: WantedValue, value: Uint8Array | undefined, nowMs: number): boolean {
    const { stub } = wanted;
    if (this.deferred.byId.has(stub.id)) return false;
    if (value === undefined) return (this.fieldExpiries.get(stub.id) ?? Infinity) <= nowMs;
    this.keys.read(this.loader.current(wanted), this.entry);
    const { engine, entry } = this.loader.open(this.entry, stub, value);
    return this.lastFieldExpiryMs(engine, entry) <= nowMs;
  }

  /** Call this after each operation. */
  endOperation(): void {
    this.findsStubs = false;
    this.unpromoted = undefined;
  }

  /** Reads the entry without its value, of which only the type and length are known. */
  read(ref: EntryRef, view: EntryView): void {
    this.keys.read(ref, view);
    const { type, length } = readStub(view.buffer, view.valueOffset);
    view.type = type;
    view.valueLength = length;
  }

  /** Points a view at the {@link unpromoted} value, if there is one. The view then has no key. */
  viewUnpromoted(view: EntryView): void {
    if (this.unpromoted === undefined) return;
    view.buffer = this.unpromoted;
    view.valueOffset = view.keyOffset = view.keyLength = 0;
  }

  /** Drops an entry that was removed or has a newer version in memory. */
  forget(partition: number, ref: EntryRef): void {
    const stub = this.stubOf(ref);
    this.keys.applyRemove(partition, ref);
    this.release(stub);
  }

  /** As {@link forget}, for a key that may be here. */
  forgetKey(partition: number, database: number, key: Uint8Array, keyOffset: number, keyLength: number): void {
    const ref = this.find(partition, database, key, keyOffset, keyLength);
    if (ref !== ABSENT) this.forget(partition, ref);
  }

  /** Applies a replicated or replayed expiry to a key that may be here. */
  setExpiry(
    partition: number,
    version: number,
    expiresAtMs: number,
    database: number,
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
  ): boolean {
    const ref = this.find(partition, database, key, keyOffset, keyLength);
    return ref === ABSENT || this.applyExpiry(partition, ref, version, expiresAtMs);
  }

  /** As {@link StoreEngine.applyExpiry}. The store is charged for the longer entry. */
  applyExpiry(partition: number, ref: EntryRef, version: number, expiresAtMs: number): boolean {
    const isApplied = this.keys.applyExpiry(partition, ref, version, expiresAtMs);
    this.charge();
    return isApplied;
  }

  /** A change in memory outdates the key's value on disk. */
  onChanged(partition: number, buffer: Uint8Array, header: EntryHeader, isRemoved: boolean): void {
    if (this.isMoving) return;
    const copy = this.findCopy(partition, buffer, header);
    if (copy !== ABSENT) {
      this.disk.release(this.stubIn(this.copies, copy));
      this.removeCopy(partition, copy);
    } else if (!isRemoved) this.forgetKey(partition, header.database, buffer, header.keyOffset, header.keyLength);
  }

  onCleared(partition: number, database: number): void {
    const clear = (engine: StoreEngine, release: (stub: Stub) => void): void => {
      if (engine.count(partition, database) === 0) return;
      engine.forEach(partition, (ref) => {
        const stub = this.stubIn(engine, ref);
        if (database === ALL_DATABASES || this.entry.database === database) release(stub);
      });
      engine.applyClear(partition, database);
    };
    this.copyCount -= this.copies.count(partition, database);
    clear(this.copies, (stub) => this.disk.release(stub));
    clear(this.keys, (stub) => this.release(stub));
    this.charge();
  }

  /**
   * As {@link StoreEngine.scan}, over the entries in memory and those here. The range does not depend on which entries
   * are in memory, so all owners get the same one.
   */
  scan(
    partition: number,
    database: number,
    fromPrefix: number,
    maxEntries: number,
    visit: (ref: EntryRef) => void,
  ): number {
    const found: { readonly ref: EntryRef; readonly prefix: number }[] = [];
    const collect = (engine: StoreEngine, sign: number): number =>
      engine.scan(partition, database, fromPrefix, maxEntries, (ref) => {
        found.push({ ref: sign * ref, prefix: this.prefixOf(engine, ref) });
      });
    const ends = [collect(this.memory, 1), collect(this.keys, -1)].filter((end) => end !== SCAN_END);
    found.sort((a, b) => a.prefix - b.prefix);
    const last = found[maxEntries - 1]?.prefix ?? Infinity;
    const end = Math.min(...ends, found.find(({ prefix }) => prefix > last)?.prefix ?? Infinity);
    for (const { ref, prefix } of found) if (prefix < end) visit(ref);
    return end === Infinity ? SCAN_END : end;
  }

  resetStatistics(): void {
    Object.assign(this.statistics, { demotions: 0, hits: 0, errors: 0 });
  }

  /** Gradually returns memory that the keys no longer need. Call it only between operations. */
  sweep(): void {
    this.unpinAll();
    for (const engine of [this.keys, this.copies]) if (engine.reclaim(1) === 0) engine.compact();
    this.charge();
  }

  private keep(): Demotion {
    this.pinnedOffers++;
    return 'kept';
  }

  /** Whether `hot` is pinned, too large, a collection whose units are still arriving, or a series, which its labels must find. */
  private mustStay(isLarge: boolean): boolean {
    const { buffer, keyOffset, keyLength, valueOffset, valueLength } = this.hot;
    const isPinned = this.pins.size > 0 && this.pins.has(this.keys.hashOf(0, buffer, keyOffset, keyLength));
    if (isPinned && (this.pinsAll || valueLength <= PINNED_SHARE * this.store.share.targetBytes)) return true;
    if (this.hot.type === SERIES_TYPE) return true;
    if (!isLarge) return false;
    const { collections } = this.memory;
    const isPartial = isPartialStamp(collections.stampOf(buffer, valueOffset));
    return isPartial || collections.treeBytesOf(buffer, valueOffset) > MAX_TREE_BYTES;
  }

  private noteFieldExpiry({ id }: Stub): void {
    const lastMs = this.lastFieldExpiryMs(this.memory, this.hot);
    if (lastMs < Infinity) this.fieldExpiries.set(id, lastMs);
  }

  /** Returns Infinity if a field has no expiry. */
  private lastFieldExpiryMs({ collections: { hashes } }: StoreEngine, hash: CollectionEntry): number {
    if (hashes.nextExpiryMs(hash.buffer, hash.valueOffset, hash.valueLength) === 0) return Infinity;
    const count = hashes.count(hash);
    // A large hash is searched for the next millisecond, which must be a valid expiry too.
    if (hashes.countExpired(hash, MAX_EXPIRES_AT_MS - 1) < count) return Infinity;
    const field = new ElementView();
    hashes.readExpiring(hash, count - 1, field);
    return field.score;
  }

  /** Each change sets the expiry of its time, and the stub had the latest one. */
  private applyDeferred(
    { partition, database, key, changes }: DeferredKey,
    version: number,
    expiresAtMs: number,
  ): void {
    for (const change of changes) this.applyChange(partition, change);
    const ref = this.memory.find(partition, database, key, 0, key.length);
    if (ref !== ABSENT) this.beyondLimit(() => this.memory.applyExpiry(partition, ref, version, expiresAtMs));
  }

  private findCopy(partition: number, buffer: Uint8Array, { database, keyOffset, keyLength }: EntryHeader): EntryRef {
    return this.copyCount === 0 ? ABSENT : this.copies.find(partition, database, buffer, keyOffset, keyLength);
  }

  private removeCopy(partition: number, ref: EntryRef): void {
    this.copies.applyRemove(partition, ref);
    this.copyCount--;
  }

  /** Also reads the stub's entry into `entry`. */
  private stubIn(engine: StoreEngine, ref: EntryRef): Stub {
    engine.read(ref, this.entry);
    return readStub(this.entry.buffer, this.entry.valueOffset);
  }

  private storeStub(engine: StoreEngine, partition: number, head: EntryView, stub: Stub): boolean {
    const { writer, stubBytes } = this;
    const { database, buffer, keyOffset, keyLength, version } = head;
    const expiresAtMs = engine === this.keys ? head.expiresAtMs : 0;
    const { STRING } = VALUE_TYPE;
    writeStub(stubBytes, stub);
    writer.reset();
    encodeEntryBody(writer, database, STRING, expiresAtMs, buffer, keyOffset, keyLength, stubBytes, 0, STUB_BYTES);
    if (engine.reclaimableBytes > MAX_IDLE_SHARE * engine.usedBytes) engine.reclaim(1, MIN_GAIN_BYTES);
    return engine.applySet(partition, version, writer.buffer, 0, writer.length);
  }

  private prefixOf(engine: StoreEngine, ref: EntryRef): number {
    const { entry } = this;
    engine.read(ref, entry);
    const high = engine.hashOf(entry.database, entry.buffer, entry.keyOffset, entry.keyLength);
    return prefixOf(high, engine.hashLow);
  }

  /** Returns the used share of the disk limit after adding a value, or that of the keys' limit if it is higher. */
  private fillWith(valueLength: number): number {
    const { definition, share } = this.store;
    const { usedBytes, reclaimableBytes } = this.keys;
    const ofDisk = definition.maxDiskBytes === 0 ? 0 : (this.usedBytes + valueLength) / definition.maxDiskBytes;
    return Math.max(ofDisk, (usedBytes - reclaimableBytes) / Math.max(1, share.targetBytes * MAX_KEYS_SHARE));
  }

  /** Evicts the oldest entries while a limit would be exceeded. Returns false if it should evict more, but cannot. */
  private makeRoom(valueLength: number): boolean {
    for (let tries = 0; ; tries++) {
      const fill = this.fillWith(valueLength);
      if (fill <= 1 || !this.mayEvict(fill)) return true;
      if (tries === MAX_EVICTIONS || this.keys.evict(EVICTED_AT_ONCE, 0, this.onEvict) === 0) return false;
    }
  }

  private release(stub: Stub): void {
    this.deferred.take(stub);
    this.disk.release(stub);
    this.note(stub, -1);
  }

  private note({ id, length }: Stub, sign: 1 | -1): void {
    if (sign < 0) this.fieldExpiries.delete(id);
    this.total += sign;
    this.usedBytes += sign * length;
    this.charge();
  }

  /** Even a full store pays for stubs, because no entry could leave its memory otherwise. */
  private charge(): void {
    const bytes = this.keys.usedBytes + this.copies.usedBytes + this.fieldExpiries.size * FIELD_EXPIRY_BYTES;
    if (bytes !== this.chargedBytes) this.memory.overcommit(bytes - this.chargedBytes);
    this.chargedBytes = bytes;
  }
}
