/**
 * The memory of one store on one node: all its entries, in shards by partition. Entries and index pages are stored
 * off the JavaScript heap, in arenas of segments under one budget. The store's limit therefore bounds their sum, and no
 * operation allocates an object.
 *
 * The engine makes no decisions. The primary decides whether an entry has expired, what is evicted and which version an
 * event has. The engine only applies events, identically on every owner.
 *
 * A reference is valid until the next mutation of any shard of the store. A partition number must be below
 * partitionCount. Visitors must not mutate the store unless their method allows it.
 */
import { ALL_DATABASES, BOUNDS, ByteWriter, DecodeError, assert, MAX_EXPIRES_AT_MS } from '#libs/foundation/kernel';
import { CollectionEntry } from './collections/collection-entry.js';
import type { Collections } from './collections/collections.js';
import { isRoot, type OwnedTrees } from './collections/owned-trees.js';
import type { SizeBudget } from './collections/tree-size.js';
import { Compression } from './compression/compression.js';
import type { Dictionary } from './compression/dictionaries.js';
import type { StoreEngineOptions } from './engine-options.js';
import { EngineParts } from './engine-parts.js';
import type { EntryFinder } from './index/entry-finder.js';
import { ABSENT, type EntryRef } from './records/entry-ref.js';
import type { EntryTimes } from './records/entry-times.js';
import { EntryView } from './records/entry-view.js';
import type { ExpiringHashes } from './expiry/expiring-hashes.js';
import type { ExpiryCollector } from './expiry/expiry-collector.js';
import type { Housekeeping } from './housekeeping.js';
import type { KeyHasher } from './index/key-hash.js';
import type { MemoryBudget } from './memory/memory-budget.js';
import type { VictimVisitor } from './eviction/eviction-policy.js';
import type { PolicyOptions } from './eviction/registry.js';
import type { ActivePolicy } from './eviction/active-policy.js';
import type { PartitionEntries } from './partition-entries.js';
import type { PrefetchBatch } from './index/prefetch-batch.js';
import type { Prefetcher } from './index/prefetcher.js';
import {
  entryBodyLength,
  type EntryHeader,
  parseEntryBody,
  PLAIN,
  TRAILER_BYTES,
  VALUE_TYPE,
} from './records/record.js';
import type { RecordLog } from './records/record-log.js';
import { RecordWalk } from './records/record-walk.js';
import { EXPIRING, SHARD_WORDS, type ShardState } from './records/shard-state.js';
import { copyRecord, writeVersion } from './records/stored-record.js';
import { SCAN_END, type ShardWalk } from './index/shard-walk.js';
import { readStats, readUpkeep, type StoreStats, type UpkeepStats } from './store-stats.js';
import type { StoredEntries } from './stored-entries.js';

/** Learns of every change to the entries, whatever its cause. Of the engine, it may call only {@link StoreEngine.overcommit}. */
export interface EntryObserver {
  /** The entry has been stored or has got another expiry, or is about to be removed. */
  onChanged(partition: number, buffer: Uint8Array, header: EntryHeader, isRemoved: boolean): void;
  onCleared(partition: number, database: number): void;
}

/** Learns only of the entries of one type, and not of their replacement by another type. */
export interface TypeObserver extends EntryObserver {
  readonly type: number;
  /** True if it need not learn of removals. */
  readonly isEmpty: boolean;
}

export class StoreEngine {
  readonly partitionCount: number;
  /** The entries' last access, creation and modification times. */
  readonly times: EntryTimes;
  /** Tracks which entries are due to expire, and in which partitions {@link collectExpired} reports them. */
  readonly collector: ExpiryCollector;
  /**
   * By partition, a time before which no hash field expires. Storing a hash lowers it. The caller that removes expired
   * fields raises it again.
   */
  readonly nextFieldExpiryMs: Float64Array;
  readonly expiringHashes: ExpiringHashes;
  /** Undefined if the engine has no codec. */
  readonly compression: Compression | undefined;
  /** Changes whenever an entry may have been added, moved or removed. References stay valid as long as it does not. */
  revision = 0;
  observer: EntryObserver | undefined = undefined;
  typeObserver: TypeObserver | undefined = undefined;
  /** The number of further calls of {@link touch} that the eviction policy is not told of. */
  ignoredTouches = 0;

  private readonly parts: EngineParts;
  private readonly budget: MemoryBudget;
  private readonly state: ShardState;
  private readonly finder: EntryFinder;
  private readonly entries: StoredEntries;
  private readonly partitions: PartitionEntries;
  private readonly log: RecordLog;
  private readonly housekeeping: Housekeeping;
  private readonly trees: OwnedTrees;
  private readonly activePolicy: ActivePolicy;
  private readonly hasher: KeyHasher;
  private readonly prefetcher: Prefetcher;
  private expectedKey = 0;
  private expectedEnd = 0;
  private prefetchedRevision = 0;
  /** The entry that the last search has found. The partition is -1 once the reference may be invalid. */
  private lastPartition = -1;
  /** References exceed V8's small integers. Starting with one would make it discard the engine's compiled code later. */
  private lastRef = NaN;
  /** Its address in the partition's main shard, or -1 if that is not known. */
  private lastAddress = -1;
  private readonly incoming = new EntryView();
  private readonly walk: ShardWalk;
  private readonly scratch = new ByteWriter();
  private attachedBytes = 0;
  private readonly observed = new EntryView();

  constructor(options: StoreEngineOptions) {
    const parts = new EngineParts(options);
    this.parts = parts;
    this.partitionCount = parts.partitionCount;
    this.nextFieldExpiryMs = new Float64Array(parts.partitionCount).fill(Infinity);
    this.expiringHashes = parts.entries.expiringHashes;
    this.compression = options.plainValues && new Compression(parts, options.plainValues);
    this.times = parts.times;
    this.budget = parts.budget;
    this.state = parts.state;
    this.hasher = parts.hasher;
    this.log = parts.log;
    this.prefetcher = parts.prefetcher;
    this.finder = parts.finder;
    this.entries = parts.entries;
    this.partitions = parts.partitions;
    this.activePolicy = parts.activePolicy;
    this.housekeeping = parts.housekeeping;
    this.trees = parts.trees;
    this.collector = parts.collector;
    this.walk = parts.walk;
  }

  /** Returns the key's entry, even if it has expired, or {@link ABSENT}. */
  find(partition: number, database: number, keyBuffer: Uint8Array, keyOffset: number, keyLength: number): EntryRef {
    const address = this.findExpected(partition, database, keyBuffer, keyOffset, keyLength);
    let { ref } = this.log;
    if (address < 0) {
      const isRepeated =
        partition === this.lastPartition && this.finder.hasKey(this.lastRef, database, keyBuffer, keyOffset, keyLength);
      if (isRepeated) return this.lastRef;
      const hash = this.hasher.hash(database, keyBuffer, keyOffset, keyLength);
      ref = this.findHashed(partition, hash, database, keyBuffer, keyOffset, keyLength);
    }
    this.lastPartition = ref === ABSENT ? -1 : partition;
    this.lastAddress = address;
    this.lastRef = ref;
    return ref;
  }

  /**
   * Returns a key's signed 32-bit hash, for {@link findHashed} and filters. {@link hashLow} then holds 32 more bits.
   */
  hashOf(database: number, keyBuffer: Uint8Array, keyOffset: number, keyLength: number): number {
    return this.hasher.hash(database, keyBuffer, keyOffset, keyLength);
  }

  /** The second 32 bits (signed) of the last {@link hashOf}. Valid until the next call to the engine. */
  get hashLow(): number {
    return this.hasher.low;
  }

  /** Like {@link find}, for a caller that already has the key's hash. */
  findHashed(
    partition: number,
    hash: number,
    database: number,
    keyBuffer: Uint8Array,
    keyOffset: number,
    keyLength: number,
  ): EntryRef {
    const slot = this.finder.find(partition * SHARD_WORDS, hash, database, keyBuffer, keyOffset, keyLength);
    if (slot >= 0) return this.log.ref;
    if (this.state.overflow[partition] !== 0) {
      const shard = this.finder.overflowShard(partition, hash);
      if (this.finder.find(shard, hash, database, keyBuffer, keyOffset, keyLength) >= 0) return this.log.ref;
    }
    this.missed(hash);
    return ABSENT;
  }

  /** Records a client's miss on a key with this hash, if the caller determined it without {@link find}. */
  missed(hash: number): void {
    this.activePolicy.missed(hash);
  }

  /** Loads the memory that `find` and `applySet` will read for these keys into the CPU cache. Changes nothing. */
  prefetch(batch: PrefetchBatch, keyBuffer: Uint8Array): void {
    this.prefetcher.prefetch(batch, keyBuffer);
    this.prefetchedRevision = this.revision;
  }

  /**
   * Hints that the next calls of `find` or `applySet` are for this range of keys of the last {@link prefetch}, in order. A
   * wrong hint only costs time.
   */
  expectPrefetched(from: number, to: number): void {
    this.expectedKey = from;
    this.expectedEnd = to;
  }

  /** Returns the key's address, with the log at its record, if that is the one that the prefetch has found. Otherwise returns -1. */
  private findExpected(partition: number, database: number, key: Uint8Array, offset: number, length: number): number {
    const { expectedKey, prefetcher } = this;
    if (expectedKey >= this.expectedEnd || this.revision !== this.prefetchedRevision) return -1;
    this.expectedKey = expectedKey + 1;
    if (prefetcher.shards[expectedKey] !== partition * SHARD_WORDS) return -1;
    const isFound = this.finder.hasKey(prefetcher.refs[expectedKey], database, key, offset, length);
    return isFound ? prefetcher.addresses[expectedKey] : -1;
  }

  /** Fills a reusable view with the locations of the entry's parts. A compressed entry is shown as a plain copy. */
  read(ref: EntryRef, view: EntryView): void {
    this.finder.read(ref, view);
    if (view.dictionary !== PLAIN) this.compression?.expand(view);
  }

  /**
   * Like {@link read}, but never decompresses. Of the value, the caller may use only the length, and a collection's form,
   * count and earliest field expiry.
   */
  readHead(ref: EntryRef, view: EntryView): void {
    this.finder.read(ref, view);
    view.valueLength += view.savedBytes;
    view.bodyLength += view.savedBytes;
  }

  /** Shows the body as it is stored. Returns its dictionary if it is compressed. */
  readStored(ref: EntryRef, view: EntryView): Dictionary | undefined {
    this.finder.read(ref, view);
    return view.isCompressed ? this.entries.dictionaries.of(view) : undefined;
  }

  /**
   * Returns the memory that an entry takes if it is plain. A collection's tree is estimated, unless `budget` allows reading
   * it whole.
   */
  bytesOf(ref: EntryRef, budget?: SizeBudget): number {
    const { log } = this;
    log.open(ref);
    const { dictionary, database, keyLength, valueLength, savedBytes, expiresAtMs, type } = this.parts.locator.parse(
      log.bytes,
      log.at,
    );
    if (dictionary !== PLAIN) {
      const bodyLength = entryBodyLength(database, keyLength, valueLength + savedBytes, expiresAtMs, type);
      return this.activePolicy.bytesOf(ref, this.entries.recordBytesFor(bodyLength));
    }
    return this.trees.bytesAt(log.bytes, log.at, budget) + this.activePolicy.bytesOf(ref);
  }

  /** Returns an estimate of the entry's recent uses, or undefined if the policy does not count them. */
  frequencyOf(ref: EntryRef): number | undefined {
    return this.activePolicy.frequencyOf(ref);
  }

  /** Returns the entry's expiry time, or 0 if it does not expire. */
  expiresAtMs(ref: EntryRef): number {
    return this.finder.expiresAtMs(ref);
  }

  /**
   * Inserts or replaces the entry for the body's database and key. Returns false if the memory limit does not allow it,
   * and throws DecodeError if the body is not exactly one EntrySet; in both cases no entry changes. The body must not
   * be in this engine's own memory. `nowMs` is the time of the client's write, for policies that use it.
   */
  applySet(
    partition: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    bodyLength: number,
    nowMs = 0,
  ): boolean {
    const header = this.incoming;
    parseEntryBody(body, bodyOffset, bodyLength, header);
    if (header.bodyLength !== bodyLength) throw new DecodeError('bytes behind the entry');
    if (isRoot(body, header)) throw new DecodeError('the root of a collection of another process');
    return this.store(partition, version, body, bodyOffset, nowMs, false);
  }

  /**
   * Like {@link applySet}, for a body in memory that is never written to again. A large body is not copied: the entry
   * takes ownership of its memory, including up to 66 bytes after it.
   */
  applyKept(
    partition: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    bodyLength: number,
    nowMs = 0,
  ): boolean {
    const { entries } = this;
    entries.mayKeepBody = true;
    try {
      return this.applySet(partition, version, body, bodyOffset, bodyLength, nowMs);
    } finally {
      entries.mayKeepBody = false;
    }
  }

  /** Like {@link applySet}, for a body that {@link readStored} has shown, and a dictionary with the same bytes. */
  applyCompressed(
    partition: number,
    version: number,
    body: Uint8Array,
    dictionary: Dictionary,
    nowMs: number,
  ): boolean {
    const { scratch, incoming } = this;
    const { dictionaries } = this.entries;
    scratch.reset();
    scratch.bytes(body);
    parseEntryBody(scratch.buffer, 0, body.length, incoming, true);
    if (this.compression === undefined || !incoming.isCompressed || incoming.bodyLength !== body.length)
      throw new DecodeError('bad compressed entry');
    if (!dictionaries.retain(dictionary)) {
      incoming.buffer = scratch.buffer;
      incoming.bodyOffset = 0;
      this.compression.expand(incoming, dictionary);
      return this.applySet(partition, version, incoming.buffer, incoming.bodyOffset, incoming.bodyLength, nowMs);
    }
    scratch.buffer[body.length - TRAILER_BYTES] = incoming.dictionary = dictionary.number;
    const isStored = this.store(partition, version, scratch.buffer, 0, nowMs, false);
    dictionaries.release(dictionary);
    return isStored;
  }

  /**
   * Lets the caller keep reading a large entry's value even if the entry later changes or is removed. Returns false if
   * the value must be copied instead.
   */
  share(ref: EntryRef): boolean {
    return this.readStored(ref, this.observed) === undefined && this.finder.share(ref);
  }

  /**
   * Like {@link applySet}, for a body whose value {@link collections} built outside any entry. On success the entry
   * owns the trees. On failure the caller still owns them and must release them.
   */
  applyBuilt(partition: number, version: number, body: Uint8Array, bodyLength: number, nowMs: number): boolean {
    parseEntryBody(body, 0, bodyLength, this.incoming);
    return this.store(partition, version, body, 0, nowMs, false);
  }

  /** Hashes, lists, sets and sorted sets of this store. */
  get collections(): Collections {
    return this.trees.collections;
  }

  /** Creates an entry slot for {@link collections}, which the caller owns and can reuse for any number of keys. */
  collectionEntry(): CollectionEntry {
    return new CollectionEntry({
      find: (...key) => this.find(...key),
      read: (ref, view) => this.read(ref, view),
      set: (partition, version, body, bodyLength, nowMs) => {
        parseEntryBody(body, 0, bodyLength, this.incoming);
        return this.store(partition, version, body, 0, nowMs, true);
      },
      remove: (partition, ref) => {
        this.notify(partition, ref, true);
        this.revise();
        this.partitions.remove(partition, ref, true);
      },
    });
  }

  /** Notifies the eviction policy that a client read or changed an entry. {@link applySet} does this itself. */
  touch(partition: number, ref: EntryRef, nowMs: number): void {
    const { activePolicy, log } = this;
    activePolicy.observeTime(nowMs);
    if (this.ignoredTouches > 0) return void this.ignoredTouches--;
    if (!this.times.isKnown(partition, ref)) return;
    log.open(ref);
    // Without an address, policies use the shard only to find the partition.
    activePolicy.hit(partition * SHARD_WORDS, -1, log.bytes, log.at);
  }

  /**
   * Offers up to `maxEntries` victims in the policy's order and returns how many. The visitor removes each with {@link
   * applyRemove}; an entry that it keeps may be offered again later. The work is bounded, so a call may offer fewer
   * victims than exist, but 0 means that nothing can be evicted now. If the store is nearly full, the call also cleans
   * some of the space that evictions left, so that the used bytes decrease.
   */
  evict(maxEntries: number, nowMs: number, visit: VictimVisitor): number {
    const { activePolicy } = this;
    activePolicy.observeTime(nowMs);
    this.revise();
    this.housekeeping.beforeEvictions();
    const victims = activePolicy.evict(maxEntries, visit);
    this.housekeeping.afterEvictions(victims);
    this.revise();
    return victims;
  }

  /** Sets whether this node decides evictions in the partition (the default). {@link evict} skips other partitions. */
  setEvictable(partition: number, isEvictable: boolean): void {
    this.activePolicy.setEvictable(partition, isEvictable);
  }

  /**
   * Switches the eviction policy, and turns the recording of entry times on or off. Stored entries stay, and nothing is
   * rewritten immediately. An entry that had no times gets the time at which its page is rewritten.
   */
  setPolicy(options: PolicyOptions, keepsTimes = this.activePolicy.keepsTimes): void {
    this.revise();
    this.log.examined.clear();
    this.activePolicy.change(options, keepsTimes);
  }

  get policy(): PolicyOptions {
    return this.activePolicy.options;
  }

  /**
   * Overwrites a part of a long string in place. Returns false, with nothing changed, if that is not possible; the
   * caller must then store the whole value.
   */
  applyRange(
    partition: number,
    ref: EntryRef,
    version: number,
    start: number,
    range: Uint8Array,
    nowMs: number,
    keptLength = Infinity,
  ): boolean {
    this.activePolicy.observeTime(nowMs);
    return this.entries.overwriteRange(this.finder.shardOf(partition, ref), ref, version, start, range, keptLength);
  }

  /**
   * Overwrites the value of an entry with one of the same length, without a lookup or an allocation. `entry` must show
   * the entry, which must be plain and too short to be shared. A large collection's new root takes over the old root's trees. The
   * value may be the entry's own, if that has been changed in place.
   */
  applyValue(
    partition: number,
    ref: EntryRef,
    entry: EntryView,
    version: number,
    value: Uint8Array,
    offset: number,
    nowMs: number,
  ): void {
    const { buffer, valueOffset, valueLength } = entry;
    assert(entry.bodyLength < BOUNDS.largeBytes && !entry.isCompressed, 'the view shows bytes that may be changed');
    if (value !== buffer || offset !== valueOffset) {
      this.expiringHashes.track(partition, buffer, entry, -1);
      copyRecord(value, offset, buffer, valueOffset, valueLength);
      this.expiringHashes.track(partition, buffer, entry, 1);
    }
    writeVersion(buffer, valueOffset + valueLength, version);
    this.touch(partition, ref, nowMs);
    this.times.noteModified(partition, ref);
    this.afterStore(partition, buffer, entry);
  }

  /** Takes a large collection's trees from its entry, so that removing or replacing the entry does not release them. */
  disown(partition: number, entry: EntryView): void {
    this.expiringHashes.track(partition, entry.buffer, entry, -1);
    this.collections.disown(entry.buffer, entry.valueOffset);
  }

  /** Removes an entry of this partition. */
  applyRemove(partition: number, ref: EntryRef): void {
    this.notify(partition, ref, true);
    this.revise();
    this.partitions.remove(partition, ref, false);
  }

  /** Sets an entry's expiry, or removes it if 0. Returns false and changes no entry if the limit does not allow it. */
  applyExpiry(partition: number, ref: EntryRef, version: number, expiresAtMs: number): boolean {
    assert(expiresAtMs >= 0 && expiresAtMs <= MAX_EXPIRES_AT_MS, 'expiry out of range');
    const { scratch } = this;
    const { expiry } = this.parts;
    const isLast = partition === this.lastPartition && ref === this.lastRef && this.lastAddress >= 0;
    const shard = this.finder.shardOf(partition, ref);
    const address = isLast ? this.lastAddress : this.finder.addressOf(shard, ref);
    if (expiry.change(shard, address, ref, version, expiresAtMs)) {
      this.notify(partition, ref, false);
      return true;
    }
    scratch.reset();
    expiry.encode(ref, expiresAtMs, scratch);
    parseEntryBody(scratch.buffer, 0, scratch.length, this.incoming, true);
    return this.store(partition, version, scratch.buffer, 0, 0, true);
  }

  /** Removes all entries of one database, or of all ({@link ALL_DATABASES}), from one partition. */
  applyClear(partition: number, database: number): void {
    this.observer?.onCleared(partition, database);
    this.typeObserver?.onCleared(partition, database);
    this.revise();
    if (this.count(partition, database) > 0) this.partitions.clear(partition, database);
  }

  /**
   * Visits, in ascending order, the entries of one database or of {@link ALL_DATABASES} whose 39-bit hash prefix is at
   * least `fromPrefix`. Visits at least `maxEntries` unless the partition ends, and always all entries that share a prefix.
   * Returns the prefix at which to resume, or {@link SCAN_END}. An entry that exists throughout a scan is visited at
   * least once, whatever changes between calls.
   */
  scan(
    partition: number,
    database: number,
    fromPrefix: number,
    maxEntries: number,
    visit: (ref: EntryRef) => void,
  ): number {
    if (this.count(partition, database) === 0) return SCAN_END;
    return this.walk.scan(partition, database, fromPrefix, maxEntries, visit);
  }

  /** Visits all entries of a partition. */
  forEach(partition: number, visit: (ref: EntryRef) => void): void {
    this.walk.forEach(partition, visit);
  }

  /** Returns a walk over all entries of a partition in the order of memory. */
  records(partition: number): RecordWalk {
    return new RecordWalk(this.parts, partition);
  }

  /**
   * Visits up to `maxEntries` entries that expire at or before `nowMs` and returns how many. The visitor may remove the
   * entry it receives; an entry that it keeps is visited again once the clock has advanced. The work is bounded, and
   * later calls visit the rest.
   */
  collectExpired(nowMs: number, maxEntries: number, visit: (partition: number, ref: EntryRef) => void): number {
    this.activePolicy.observeTime(nowMs);
    this.revise();
    const expired = this.collector.collect(Math.floor(nowMs), maxEntries, visit);
    const idle = this.activePolicy.collectIdle(maxEntries - expired, visit);
    this.housekeeping.afterEvictions(expired + idle);
    this.revise();
    return expired + idle;
  }

  /**
   * Cleans up to `maxPages` log pages that each free at least `minGainBytes` (by default a quarter of a page), or frees
   * nodes of released collections instead. Returns the work done, in pages. Call it when idle, because otherwise only
   * writes that store data trigger cleaning.
   */
  reclaim(maxPages: number, minGainBytes?: number): number {
    this.revise();
    return this.housekeeping.reclaim(maxPages, minGainBytes);
  }

  /**
   * Performs one step of returning the store's unused memory to the process (see segment-evacuation.ts). A step takes a
   * fraction of a millisecond. Returns whether more work remains. Must not be called during an operation, because it
   * moves collections.
   */
  compact(): boolean {
    this.revise();
    return this.parts.evacuation.step();
  }

  /** Compresses some of the oldest plain values, as {@link Compression.step} describes. */
  compress(maxMicros: number): number {
    this.revise();
    return this.compression?.step(maxMicros) ?? 0;
  }

  /** By how much the compressed values are shorter than they would be plain. */
  get savedBytes(): number {
    return this.entries.dictionaries.savedBytes;
  }

  /** The plain size of all keys and values. Cleaning and compression do not change it. */
  get contentBytes(): number {
    return this.entries.payloadBytes + this.savedBytes + this.trees.usedBytes;
  }

  /** Whether {@link reclaim} has collection nodes to free, which recovers memory without evicting anything. */
  get hasReleased(): boolean {
    return this.trees.hasReleased;
  }

  /** Whether {@link reclaim} has collection nodes to free, or pages to adopt for a new policy. */
  get hasUpkeep(): boolean {
    return this.housekeeping.hasUpkeep;
  }

  /** Picks an entry of the partition almost uniformly, given a random number below 2^32. {@link ABSENT} if it is empty. */
  randomEntry(partition: number, randomU32: number): EntryRef {
    return this.count(partition) === 0 ? ABSENT : this.walk.random(partition, randomU32);
  }

  /** Returns the databases that have entries, in ascending order. */
  databases(): readonly number[] {
    // This call frees the counts of the databases that no longer have expiring entries.
    this.entries.expiringCounts.used();
    return this.entries.databaseCounts.used();
  }

  /** Returns the number of entries in a partition, including expired ones, optionally for one database only. */
  count(partition: number, database: number = ALL_DATABASES): number {
    return this.partitions.count(partition, database);
  }

  /**
   * Whether a partition has used every page that it may have, so that new entries may be rejected despite free memory.
   */
  isFull(partition: number): boolean {
    return this.partitions.isFull(partition);
  }

  /** Returns the number of entries in a partition that have an expiry, optionally for one database only. */
  expiringCount(partition: number, database: number = ALL_DATABASES): number {
    return database === ALL_DATABASES
      ? this.state.total(partition, EXPIRING)
      : this.partitions.expiringCount(partition, database);
  }

  /** The number of entries in all partitions that have an expiry. */
  get expiringEntries(): number {
    return this.entries.expiring;
  }

  /**
   * Estimates the memory of the entries without an expiry. Trees are not measured by entry, so all of them count if any
   * collection has no expiry.
   */
  get persistentBytes(): number {
    const { count, expiring, payloadBytes, expiringPayloadBytes, persistentCollections } = this.entries;
    const treeBytes = this.trees.usedBytes;
    const overheadBytes = this.usedBytes - this.reclaimableBytes - payloadBytes - treeBytes;
    const recordBytes = payloadBytes - expiringPayloadBytes + (overheadBytes * (count - expiring)) / Math.max(count, 1);
    return persistentCollections > 0 ? recordBytes + treeBytes : recordBytes;
  }

  /** Sets the memory limit for future writes. Nothing is removed. */
  setLimit(limitBytes: number): void {
    assert(limitBytes >= 0, 'limit must not be negative');
    this.budget.limitBytes = limitBytes;
  }

  /**
   * Charges memory that the store uses outside the engine, such as its filter, or releases it if negative. Returns
   * false and charges nothing if the limit does not allow it.
   */
  charge(bytes: number): boolean {
    if (!this.budget.charge(bytes)) return false;
    this.attachedBytes += bytes;
    return true;
  }

  /** Like {@link charge}, but ignores the limit. */
  overcommit(bytes: number): void {
    this.budget.overcommit(bytes);
    this.attachedBytes += bytes;
  }

  get usedBytes(): number {
    return this.budget.usedBytes;
  }

  get limitBytes(): number {
    return this.budget.limitBytes;
  }

  /** Used bytes that no record occupies: space that cleaning can free, and pages that are still being filled. */
  get reclaimableBytes(): number {
    return this.log.idleBytes;
  }

  stats(): StoreStats {
    return readStats(this.parts, this.attachedBytes);
  }

  upkeep(): UpkeepStats {
    return readUpkeep(this.parts);
  }

  /** Stores the body that `incoming` describes. With `keepsTrees`, the new value inherits the old value's trees. */
  private store(
    partition: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    nowMs: number,
    keepsTrees: boolean,
  ): boolean {
    const { entries, incoming: header } = this;
    this.activePolicy.observeTime(nowMs);
    const shard = partition * SHARD_WORDS;
    const address = this.findExpected(partition, header.database, body, header.keyOffset, header.keyLength);
    if (address < 0 || !entries.overwriteString(shard, address, version, body, bodyOffset, header)) {
      if (header.dictionary !== PLAIN) return this.storeCompressed(partition, version, body);
      const compressed = this.compression?.onArrival(body, header);
      if (compressed === undefined) {
        if (!this.place(partition, version, body, bodyOffset, header, keepsTrees)) return false;
      } else {
        const isPlaced = this.place(partition, version, compressed.buffer, 0, compressed, keepsTrees);
        entries.dictionaries.release(entries.dictionaries.of(compressed));
        if (!isPlaced) return false;
      }
    }
    this.afterStore(partition, body, header);
    return true;
  }

  /** Like {@link store}, for a body at offset 0 that is compressed already. */
  private storeCompressed(partition: number, version: number, body: Uint8Array): boolean {
    const { incoming } = this;
    const { dictionaries } = this.entries;
    // The entry that it replaces may be the dictionary's last user.
    const dictionary = dictionaries.of(incoming);
    dictionaries.retain(dictionary);
    const isPlaced = this.place(partition, version, body, 0, incoming, false);
    dictionaries.release(dictionary);
    if (!isPlaced) return false;
    incoming.buffer = body;
    incoming.bodyOffset = 0;
    if (this.observer !== undefined) this.compression?.expand(incoming);
    this.afterStore(partition, incoming.buffer, incoming);
    return true;
  }

  /** Puts a body into its partition, and cleans pages if that is refused. */
  private place(
    partition: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    header: EntryHeader,
    keepsTrees: boolean,
  ): boolean {
    const { entries, partitions, housekeeping } = this;
    const hash = this.hasher.hash(header.database, body, header.keyOffset, header.keyLength);
    const { placements } = entries;
    for (
      let refusals = 0;
      !partitions.set(partition, hash, version, body, bodyOffset, header, keepsTrees);
      refusals++
    ) {
      this.revise();
      if (!housekeeping.freeMemory(refusals)) return false;
    }
    if (entries.placements !== placements) this.revise();
    return true;
  }

  private afterStore(partition: number, body: Uint8Array, header: EntryHeader): void {
    this.observer?.onChanged(partition, body, header, false);
    if (header.type === this.typeObserver?.type) this.typeObserver.onChanged(partition, body, header, false);
    if (header.type === VALUE_TYPE.HASH) this.noteFieldExpiry(partition, body, header);
    if (this.housekeeping.afterChange()) this.revise();
  }

  private notify(partition: number, ref: EntryRef, isRemoved: boolean): void {
    const { observer, typeObserver, observed } = this;
    if (isRemoved && typeObserver?.isEmpty === false) {
      this.readHead(ref, observed);
      if (observed.type === typeObserver.type) typeObserver.onChanged(partition, observed.buffer, observed, true);
    }
    if (observer === undefined) return;
    this.read(ref, observed);
    observer.onChanged(partition, observed.buffer, observed, isRemoved);
  }

  private revise(): void {
    this.revision = (this.revision + 1) | 0;
    this.lastPartition = -1;
  }

  private noteFieldExpiry(partition: number, body: Uint8Array, { valueOffset, valueLength }: EntryHeader): void {
    const timeMs = this.collections.hashes.nextExpiryMs(body, valueOffset, valueLength);
    if (timeMs !== 0 && timeMs < this.nextFieldExpiryMs[partition]) this.nextFieldExpiryMs[partition] = timeMs;
  }
}
