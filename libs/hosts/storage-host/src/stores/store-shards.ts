import { lastMarkerMs, STORE_LIMITS, outOfMemoryText, slotPrefixesOf, type TableStore } from '#libs/control/cluster';
import {
  ABSENT,
  BudgetShare,
  DEFAULT_POLICY,
  type EntryRef,
  type EntryView,
  type PlainValues,
  type PolicyOptions,
  StoreEngine,
} from '#libs/data/engine';
import { type EventBatch, type KeptReplyHead, writeKeptReply } from '#libs/data/events';
import { groupOf, GroupPositions } from '#libs/durability/replication';
import { ALL_DATABASES, partitionShift, slotOfKey, type SlotPrefixes } from '#libs/foundation/kernel';
import { CONSISTENCY, type Consistency, partitionCell } from '#libs/protocol/wire';
import { KeyLeases, NO_CELL } from '../leases/key-leases.js';
import { ChangeDescriber } from './change-describer.js';
import type { ChangeObserver } from './change-observer.js';
import { CleaningPace } from './cleaning-pace.js';
import { FilteredEngine } from './filtered-engine.js';
import { KeptReplies } from './kept-replies.js';
import { KeyHomes } from './key-homes.js';
import { OwnGrowth } from './own-growth.js';
import { OwnPart } from './own-part.js';
import { PressureMarks, type Pressure } from './pressure-marks.js';
import { ShardCopies } from './shard-copies.js';
import { LabelIndex } from './label-index.js';
import { ShardTransactions } from './shard-transactions.js';
import { StoreOverdraft } from './store-overdraft.js';
import type { KeyPatterns } from './limited-readers.js';
import { StoreStatistics } from '../stats/store-statistics.js';
import { StoreTier } from '../tier/store-tier.js';
import type { ValueDisk } from '../tier/value-disk.js';
import { TtlRules } from './ttl-rules.js';
import type { RollbackJournal } from './rollback-journal.js';
import { UnloggedReplies } from './unlogged-replies.js';
import { UnwalkedPartitions } from './unwalked-partitions.js';

/** The share that a store without eviction leaves free, because entries may be packed less densely after a restart. */
export const REPACKING_SHARE = 1 / 128;
/** The further share that it leaves free for its search indexes, which grow after a write has been accepted. */
const INDEXING_SHARE = 1 / 32;

/** A write may need this much beyond its own bytes, because pages and the index grow in steps. */
const WRITE_GRAIN_BYTES = 16 * 1024;

/** One store on this node: its engine, the event sequences of its shards and its share of the node's memory. */
export class StoreShards {
  readonly engine: StoreEngine;
  /** The engine behind the store's filter. Use it to find, add and remove keys, so that the filter stays current. */
  readonly entries: FilteredEngine;
  /** The store's disk tier. Undefined if the store uses memory only. */
  readonly tier: StoreTier | undefined;
  readonly keptReplies = new KeptReplies();
  readonly unloggedReplies = new UnloggedReplies();
  readonly transactions = new ShardTransactions();
  readonly copies = new ShardCopies();
  /** Undefined until a change of the store's prefixes has begun. */
  homes: KeyHomes | undefined = undefined;
  /** The memory beyond its limit that the store may use for the copies of a relocation. */
  copyRoomBytes = 0;
  /** The cuts of the backups in progress, and the freeze of a relocation. */
  observers: readonly ChangeObserver[] = [];
  /** The partitions whose group this node follows without applying this store's records. */
  readonly leftOut = new Set<number>();
  /** In a store with a history, the time of the last flush that this process has applied to each partition. */
  readonly flushedAtMs = new Map<number, number>();
  /** When a flush last reached each partition, even an empty one. A cut uses it to detect a flush in progress. */
  readonly flushSeenAtMs = new Map<number, number>();
  /** Set while a transaction runs. Every change must first save its entry here. */
  journal: RollbackJournal | undefined = undefined;
  /** During a step of a draft or a read for a lease, the earliest expiry of the live entries and fields that it has met. Otherwise none is earlier. */
  nextExpiryMs = -Infinity;
  /** The patterns of the users that may write here without reading all keys. KeyZones maintains it. */
  limitedReaders: readonly KeyPatterns[] = [];
  readonly statistics = new StoreStatistics();
  /** The store's share of the node's memory. NodeMemory maintains it and {@link marks}. */
  readonly share = new BudgetShare();
  readonly marks = new PressureMarks();
  readonly growth = new OwnGrowth();
  readonly overdraft = new StoreOverdraft();
  /** True during {@link storeAgain}. */
  isStoringAgain = false;
  readonly ownPart: OwnPart;
  /** By partition, 1 if this node holds a replica of the store. */
  readonly heldPartitions: Uint8Array;
  /** Whether change notes follow events. Change feeds and conflict merging need them. */
  isNoted: boolean;
  /** Whether a client reads the store's replay feed. */
  isFollowed = false;
  /** Whether the store has a feed of values. The log then also describes the changes of collections. */
  hasCompleteFeed: boolean;
  readonly labels: LabelIndex;
  readonly cleaning: CleaningPace;
  readonly describer: ChangeDescriber;
  /** Whether conflicts are merged. A note then also records that a key had no previous entry. */
  isMerged: boolean;
  /** The replication factor in effect. Only a raise changes it. */
  factor: number;
  /** The consistency level of operations that do not specify one. */
  consistency: Consistency;
  /** A copy of the definition's field, for the request path. */
  isDurable: boolean;
  /** The error line for a write that does not fit. */
  outOfMemoryText: string;
  /** Whether the store is durable, and this node leads a partition in which it has no second replica. */
  refusesWrites = false;
  /** Whether writes are deferred, because the store's history cannot keep up. */
  awaitsHistory = false;
  ttlRules: TtlRules;
  readonly unwalked = new UnwalkedPartitions();
  /** 0 if idle entries do not expire. */
  private idleTtlMs: number;
  /** Whether the warning that eviction is falling behind has been logged. */
  isShort = false;
  /** The number of operations on this store in the current frame. */
  frameOperations = 0;
  /** The time of the latest marker whose erased values are in none of this node's files. NodeErasure maintains it. */
  erasedAtMs = 0;
  /** Set when a snapshot brings a kept reply, which may have an erased value. NodeErasure resets it. */
  hasCopiedReplies = false;
  /** Whether memory is reserved for writes that other primaries have accepted, because nothing can be evicted. */
  private isBounded = false;
  /** What compression had saved when the current frame began. */
  private savedBeforeFrame = 0;
  /** The time of the latest HISTORY-FORGET for which this process has replaced the dictionaries. */
  private forgottenAtMs = 0;
  /** The cell of the last entry that eviction has skipped because of a lease. */
  private skippedCell = NO_CELL;
  private prefixes: SlotPrefixes | undefined;
  private readonly partitionShift: number;

  constructor(
    public definition: TableStore,
    partitionCount: number,
    hashSeed: number,
    nodeMemoryBytes: number,
    private readonly positions = new GroupPositions(partitionCount),
    disk?: ValueDisk,
    plainValues?: PlainValues,
    readonly leases = new KeyLeases({ monotonicMs: () => 0 }),
  ) {
    const { memoryLimitBytes } = definition;
    // This limit fixes the size of the segments, which must also suit a later one. NodeMemory then sets the exact limit.
    const limitBytes = Math.min(Math.max(memoryLimitBytes || Infinity, STORE_LIMITS.minMemoryBytes), nodeMemoryBytes);
    this.engine = new StoreEngine({
      partitionCount,
      hashSeed,
      limitBytes,
      policy: policyOf(definition, definition.engine === 'tiered' && disk !== undefined),
      keepsTimes: keepsTimes(definition),
      plainValues,
    });
    this.tier = definition.engine === 'tiered' && disk !== undefined ? new StoreTier(this, hashSeed, disk) : undefined;
    this.entries = new FilteredEngine(this.engine);
    this.labels = new LabelIndex(this.engine);
    this.cleaning = new CleaningPace(this.engine);
    this.describer = new ChangeDescriber(this.engine.collections);
    this.factor = definition.replicas;
    this.prefixes = slotPrefixesOf(definition);
    this.partitionShift = partitionShift(partitionCount);
    this.heldPartitions = new Uint8Array(partitionCount);
    this.ownPart = new OwnPart(this.engine, this.entries.storedAtMs, this.heldPartitions, this.sharesEviction);
    this.consistency = CONSISTENCY[definition.consistency];
    this.isDurable = definition.durable;
    this.outOfMemoryText = outOfMemoryText(definition);
    this.entries.configure(definition.filter);
    this.isMerged = isMerged(definition);
    this.isNoted = this.isMerged || definition.changes !== 'off';
    this.hasCompleteFeed = definition.changes === 'values';
    this.ttlRules = new TtlRules(definition);
    this.idleTtlMs = idleTtlOf(definition);
    this.share.ownLimitBytes = memoryLimitBytes;
    for (let partition = 0; partition < partitionCount; partition++) this.setDecides(partition, false);
    this.followPlacement();
  }

  setCopyRoom(bytes: number): void {
    const { memoryLimitBytes } = this.definition;
    this.copyRoomBytes = bytes;
    this.share.ownLimitBytes = memoryLimitBytes && memoryLimitBytes + bytes;
  }

  private followPlacement(): void {
    if (this.definition.placement === undefined) this.homes = undefined;
    else (this.homes ??= new KeyHomes(this)).follow(this.definition);
    if (!this.keepsAllInMemory)
      this.setCopyRoom(Math.max(this.copyRoomBytes, this.homes?.placement.pending?.bytes ?? 0));
  }

  slotOf(buffer: Uint8Array, offset: number, length: number): number {
    return slotOfKey(buffer, offset, length, this.prefixes);
  }

  partitionOfSlot(slot: number): number {
    return slot >>> this.partitionShift;
  }

  /** Returns the partition of a key in this store. */
  partitionOf(buffer: Uint8Array, offset: number, length: number): number {
    return slotOfKey(buffer, offset, length, this.prefixes) >>> this.partitionShift;
  }

  /** Applies a changed definition. NodeMemory enforces a lower limit gradually. */
  redefine(definition: TableStore): void {
    const { policy, evictionScope, idleTtlMs, maxTtlMs } = this.definition;
    const keptTimes = keepsTimes(this.definition);
    if (definition !== this.definition) this.prefixes = slotPrefixesOf(definition);
    this.definition = definition;
    this.followPlacement();
    this.isDurable = definition.durable;
    this.outOfMemoryText = outOfMemoryText(definition);
    if (definition.raises !== undefined) this.factor = definition.replicas;
    this.ownPart.hasOtherPrimaries = this.sharesEviction;
    this.isMerged = isMerged(definition);
    this.isNoted = this.isMerged || definition.changes !== 'off';
    this.hasCompleteFeed = definition.changes === 'values';
    this.consistency = CONSISTENCY[definition.consistency];
    this.ttlRules = new TtlRules(definition);
    this.idleTtlMs = idleTtlOf(definition);
    this.setCopyRoom(this.copyRoomBytes);
    this.entries.configure(definition.filter);
    const isSame =
      policy === definition.policy &&
      evictionScope === definition.evictionScope &&
      idleTtlMs === definition.idleTtlMs &&
      keptTimes === keepsTimes(definition);
    if (!isSame) this.engine.setPolicy(policyOf(definition, this.tier !== undefined), keepsTimes(definition));
    if (maxTtlMs !== definition.maxTtlMs) this.restartWalk();
  }

  /** Sets this node's role in a partition. A sealed partition's primary is not serving. */
  setRole(partition: number, isServing: boolean, isPrimary: boolean): void {
    // Moving an entry to disk does not change it, so a replica may do that too.
    this.engine.setEvictable(partition, isServing || this.tier !== undefined);
    this.tier?.keys.setEvictable(partition, isServing);
    if (isServing) this.tier?.loader.settle(partition);
    this.setDecides(partition, isServing);
    this.entries.setServed(partition, isPrimary);
  }

  /** Whether entries leave memory only when they expire or are deleted. */
  get keepsAllInMemory(): boolean {
    return this.definition.policy === 'noeviction' && this.tier === undefined;
  }

  /** Whether other primaries decide what leaves a part of this node's memory. */
  private get sharesEviction(): boolean {
    return this.factor > 1 && this.tier === undefined;
  }

  /** Blocks to bring a key of a tiered store into memory. Returns false if its value cannot be read. */
  loadNow(partition: number, database: number, key: Uint8Array, offset = 0, length = key.length): boolean {
    return this.tier?.loader.loadNow({ partition, database, key: key.subarray(offset, offset + length) }) ?? true;
  }

  /** Whether this node may expire and evict the entries of a partition. */
  decides(partition: number): boolean {
    return this.engine.collector.isOwn(partition);
  }

  private setDecides(partition: number, isDecided: boolean): void {
    if (isDecided !== this.decides(partition)) this.homes?.onRoleChanged(partition, isDecided);
    if (!isDecided) this.unwalked.delete(partition);
    else if (this.ttlRules.needCreation && !this.decides(partition)) this.unwalked.add(partition);
    this.engine.collector.setOwn(partition, isDecided);
    this.tier?.keys.collector.setOwn(partition, isDecided);
  }

  private restartWalk(): void {
    this.unwalked.clear();
    if (!this.ttlRules.needCreation) return;
    for (let partition = 0; partition < this.engine.partitionCount; partition++) {
      if (this.decides(partition)) this.unwalked.add(partition);
    }
  }

  /** A primary calls this before it stores, changes or removes a key's entry. It moves no entry. `found` is the entry, if it is known. */
  beforeChange(
    partition: number,
    database: number,
    key: Uint8Array,
    offset: number,
    length: number,
    found?: EntryRef,
  ): void {
    this.notifyObservers(partition, database, key, offset, length);
    this.journal?.save(this, partition, database, key, offset, length, found);
  }

  /** The part of {@link beforeChange} for a change that no transaction undoes, or that the journal saves in another way. */
  notifyObservers(
    partition: number,
    database: number,
    key: Uint8Array,
    offset: number,
    length: number,
    isEvicted = false,
  ): void {
    this.leases.beforeChange(this.definition.id, partition, key, offset, length);
    if (this.observers.length === 0) return;
    for (const observer of this.observers)
      observer.beforeChange(partition, database, key.subarray(offset, offset + length), isEvicted);
  }

  /** Removes the entries of one database, or of all (ALL_DATABASES), from a shard for a client. */
  flush(partition: number, database: number): void {
    for (const observer of this.observers) observer.beforeClear(partition, database);
    this.entries.clear(partition, database);
    this.homes?.strays.clear(partition, database);
    this.transactions.flush(partition, database);
    this.unloggedReplies.clear(partition);
    if (database === ALL_DATABASES) this.keptReplies.flush(partition);
    if (database === ALL_DATABASES || this.engine.savedBytes === 0) this.engine.compression?.renew();
  }

  /** Dictionaries hold pieces of values, so they are replaced after HISTORY-FORGET, and again if the node restarts. */
  followForgetMarkers(): void {
    if (this.latestForgetMs <= this.forgottenAtMs) return;
    this.forgottenAtMs = this.latestForgetMs;
    this.engine.compression?.renew();
  }

  /** Whether a dictionary may still hold pieces of flushed or forgotten values. */
  get isRenewing(): boolean {
    return this.latestForgetMs > this.forgottenAtMs || this.engine.compression?.isRenewing === true;
  }

  private get latestForgetMs(): number {
    return lastMarkerMs(this.definition);
  }

  noteFlush(partition: number, timeMs: number): void {
    this.flushSeenAtMs.set(partition, timeMs);
    if (this.definition.historyMs > 0) this.flushedAtMs.set(partition, timeMs);
  }

  /** Keeps a reply as the shard's primary, and records it. */
  keepReply(events: EventBatch, head: KeptReplyHead, reply: Uint8Array, offset = 0, length = reply.length): void {
    this.keptReplies.add(head, reply, offset, length);
    writeKeptReply(events, this.definition.id, this.nextSequence(head.partition), head, reply, offset, length);
    // The record changes no entry.
    events.count--;
  }

  /** Discards everything that this node has of a shard. */
  discard(partition: number): void {
    for (const observer of this.observers) observer.beforeClear(partition, ALL_DATABASES);
    this.entries.clear(partition);
    this.transactions.clear(partition);
    this.keptReplies.clear(partition);
    this.unloggedReplies.clear(partition);
    this.leftOut.delete(partition);
  }

  /** Counts the entries in memory and on disk, including expired ones. */
  count(partition: number, database?: number): number {
    const { engine, tier } = this;
    const count = engine.count(partition, database);
    return tier === undefined ? count : count + tier.keys.count(partition, database);
  }

  /** Returns the databases that have entries in any partition, in ascending order. */
  databases(): readonly number[] {
    const { engine, tier } = this;
    if (tier === undefined) return engine.databases();
    return [...new Set([...engine.databases(), ...tier.keys.databases()])].toSorted((a, b) => a - b);
  }

  /** Like {@link count}, without the strays that this node knows of. */
  keyCount(partition: number, database: number = ALL_DATABASES): number {
    return Math.max(0, this.count(partition, database) - (this.homes?.strays.of(partition, database) ?? 0));
  }

  /** Whether only a command may change the entry: a transaction has locked it, or it is between partitions. */
  isPinned(partition: number, key: Uint8Array, offset: number, length: number): boolean {
    return (
      this.transactions.isLocked(key, offset, length) || this.homes?.isPinned(partition, key, offset, length) === true
    );
  }

  /** Whether a key cannot be evicted yet, because a gateway may have its value. That lease is then revoked. */
  isLeased(partition: number, key: Uint8Array, offset: number, length: number): boolean {
    const { leases } = this;
    const isInherited = leases.inherited.size > 0 && leases.inherited.has(partition);
    const cell = isInherited ? partitionCell(partition) : leases.revokeKey(this.definition.id, key, offset, length);
    if (cell !== NO_CELL) this.skippedCell = cell;
    return cell !== NO_CELL;
  }

  /** Returns a key's entry, or ABSENT. An entry on disk has a negative reference. */
  find(partition: number, database: number, key: Uint8Array): EntryRef {
    const onDisk = this.tier?.find(partition, database, key, 0, key.length) ?? ABSENT;
    return onDisk === ABSENT ? this.engine.find(partition, database, key, 0, key.length) : -onDisk;
  }

  /** Like {@link StoreEngine.scan}. Entries on disk have negative references. */
  scan(
    partition: number,
    database: number,
    fromPrefix: number,
    maxEntries: number,
    visit: (ref: EntryRef) => void,
  ): number {
    return (this.tier ?? this.engine).scan(partition, database, fromPrefix, maxEntries, visit);
  }

  /** Visits all entries of a shard. Entries on disk have negative references. */
  forEach(partition: number, visit: (ref: EntryRef) => void): void {
    this.engine.forEach(partition, visit);
    this.tier?.keys.forEach(partition, (ref) => visit(-ref));
  }

  /** Returns a random entry of a shard. */
  randomEntry(partition: number, randomU32: number): EntryRef {
    const { engine, tier } = this;
    const isOnDisk = tier !== undefined && randomU32 % this.count(partition) >= engine.count(partition);
    return isOnDisk ? -tier.keys.randomEntry(partition, randomU32) : engine.randomEntry(partition, randomU32);
  }

  /** Reads an entry into the view. For an entry on disk, only the type and length of the value are available. */
  read(ref: EntryRef, view: EntryView): void {
    if (ref >= 0 || this.tier === undefined) this.engine.read(ref, view);
    else this.tier.read(-ref, view);
  }

  /** Like {@link read}, for callers that need no more than {@link StoreEngine.readHead} shows. */
  readHead(ref: EntryRef, view: EntryView): void {
    if (ref >= 0) this.engine.readHead(ref, view);
    else this.read(ref, view);
  }

  /** The memory in use, excluding what cleaning can reclaim. */
  get heldBytes(): number {
    return this.engine.usedBytes - this.engine.reclaimableBytes;
  }

  /** Runs a change that stores removed entries again. They are compressed until `savedBytes` are saved, as before their removal. */
  storeAgain(savedBytes: number, change: () => void): void {
    const { engine } = this;
    const { limitBytes, compression } = engine;
    // The entries need as much memory as before, but the space that they have left may be reclaimed only later.
    engine.setLimit(Infinity);
    if (compression !== undefined) compression.keptSavingBytes = savedBytes;
    this.isStoringAgain = true;
    try {
      change();
    } finally {
      this.isStoringAgain = false;
      if (compression !== undefined) compression.keptSavingBytes = 0;
      engine.setLimit(limitBytes);
    }
  }

  /** Like {@link heldBytes}, as if the frame had compressed nothing, because other owners may compress less. */
  get grownBytes(): number {
    return this.heldBytes + this.engine.savedBytes - this.savedBeforeFrame;
  }

  /** Call this before the store's first operation in a frame. */
  beginFrame(): void {
    const { growth, marks, share } = this;
    this.savedBeforeFrame = this.engine.savedBytes;
    growth.beginFrame(this.heldBytes);
    this.isBounded = growth.others > 0 && !this.hasEvictable();
    marks.setFull(this.isBounded ? growth.fullBytes(share.targetBytes) : Infinity);
  }

  /**
   * The usage up to which this node accepts new entries as a primary. It is below the engine's limit if other primaries
   * may have used part of the store's memory.
   */
  get acceptedBytes(): number {
    const { growth, share, ownAcceptedBytes } = this;
    if (!this.isBounded) return ownAcceptedBytes;
    return Math.min(ownAcceptedBytes, growth.mostBytes(this.grownBytes, share.targetBytes));
  }

  /** Like {@link acceptedBytes}, without the reserve for other primaries. */
  private get ownAcceptedBytes(): number {
    const { share, engine, definition } = this;
    const keepsFree = definition.indexes !== undefined && definition.policy === 'noeviction';
    const limitBytes = keepsFree
      ? Math.min(engine.limitBytes, share.targetBytes * (1 - REPACKING_SHARE - INDEXING_SHARE))
      : engine.limitBytes;
    // Use the target: while other stores release memory, the limit covers only the next entry.
    return this.keepsAllInMemory ? Math.min(limitBytes, share.targetBytes * (1 - REPACKING_SHARE)) : limitBytes;
  }

  /**
   * Whether a refused write of `bytes` may fit once the other primaries have received this node's earlier writes, or gateways
   * have given up the keys that are to be evicted.
   */
  awaitsPeers(bytes: number): boolean {
    if (this.leases.isRevoking(this.skippedCell)) return true;
    if (!this.isBounded) return false;
    const { growth, share, engine } = this;
    const neededBytes = engine.usedBytes + bytes + WRITE_GRAIN_BYTES;
    return (
      neededBytes > growth.mostBytes(this.grownBytes, share.targetBytes) &&
      neededBytes <= Math.min(this.ownAcceptedBytes, growth.settledBytes(share.targetBytes))
    );
  }

  /** Whether eviction can free memory, for a store that evicts nothing or only entries with an expiry. */
  private hasEvictable(): boolean {
    const { engine, definition } = this;
    if (definition.policy === 'noeviction') return false;
    for (let partition = 0; partition < engine.partitionCount; partition++) {
      if (engine.expiringCount(partition) > 0) return true;
    }
    return false;
  }

  get pressure(): Pressure {
    return this.marks.pressureAt(this.engine.usedBytes);
  }

  /** Whether this many additional bytes fit without eviction. */
  hasCapacityFor(bytes: number): boolean {
    const { engine, marks } = this;
    return engine.usedBytes + bytes <= Math.min(marks.pressureBytes, engine.limitBytes);
  }

  /** Returns the earliest of an entry's expiry, idle timeout and maximum TTL, or 0 if it has none of them. */
  effectiveExpiryMs(partition: number, ref: EntryRef): number {
    if (ref < 0 && this.tier !== undefined) return this.tier.keys.expiresAtMs(-ref);
    const { engine, idleTtlMs, ttlRules } = this;
    const expiresAtMs = engine.expiresAtMs(ref);
    if (!this.isSession && !ttlRules.needCreation) return expiresAtMs;
    const createdAtMs = engine.times.createdAtMs(partition, ref);
    const endsAtMs = createdAtMs === 0 ? expiresAtMs : ttlRules.atMost(expiresAtMs, createdAtMs);
    const usedAtMs = idleTtlMs === 0 ? 0 : engine.times.idleSinceMs(partition, ref);
    if (usedAtMs === 0) return endsAtMs;
    const idleAtMs = usedAtMs + idleTtlMs;
    return endsAtMs === 0 ? idleAtMs : Math.min(endsAtMs, idleAtMs);
  }

  isExpired(partition: number, ref: EntryRef, nowMs: number): boolean {
    return this.hasPassed(this.effectiveExpiryMs(partition, ref), nowMs);
  }

  /** Whether an expiry, which is 0 if there is none, has been reached. It maintains {@link nextExpiryMs}. */
  hasPassed(expiryMs: number, nowMs: number): boolean {
    if (expiryMs <= nowMs) return expiryMs !== 0;
    if (expiryMs < this.nextExpiryMs) this.nextExpiryMs = expiryMs;
    return false;
  }

  /** Whether the policy tracks when entries were last used. */
  private get isSession(): boolean {
    return this.definition.policy === 'session';
  }

  /** Returns the store's replication group in a partition. Stores with the same replication factor share it. */
  groupIn(partition: number): number {
    return groupOf(partition, this.factor);
  }

  /** Whether a change of this time was made in a former group, so that its sequence says nothing about the present one. */
  isBeforeRaise(ms: number): boolean {
    return ms <= (this.definition.raises?.at(-1)?.atMs ?? -1);
  }

  /** Returns the last event sequence of the store's group. */
  sequenceIn(partition: number): number {
    return this.positions.sequences[this.groupIn(partition)];
  }

  /** Returns the last record of each known epoch in the log of the store's group, in ascending order. */
  epochEndsIn(partition: number): ReturnType<GroupPositions['vector']> {
    return this.positions.vector(this.groupIn(partition));
  }

  /** Returns the epoch of the record that {@link sequenceIn} counts. */
  logEpochIn(partition: number): number {
    return this.positions.epochs[this.groupIn(partition)];
  }

  /** Whether the partition's log has records from before this process led it. */
  hasInheritedLog(partition: number): boolean {
    return this.positions.inherited[this.groupIn(partition)] === 1;
  }

  /** Adopts the sequence of a partition that has moved here. */
  continueFrom(partition: number, sequence: number): void {
    const group = this.groupIn(partition);
    this.positions.set(group, this.positions.epochs[group], sequence);
  }

  nextSequence(partition: number): number {
    return ++this.positions.sequences[this.groupIn(partition)];
  }

  /** Undoes {@link nextSequence} after its event was refused. */
  returnSequence(partition: number): void {
    this.positions.sequences[this.groupIn(partition)]--;
  }
}

function policyOf({ policy, evictionScope, idleTtlMs }: TableStore, hasTier: boolean): PolicyOptions {
  // Moving a value to disk is no eviction.
  if (hasTier && policy === 'noeviction') return DEFAULT_POLICY;
  return { name: policy, scope: evictionScope, idleTtlMs };
}

/** Conflicts can occur only in a replicated store. */
function isMerged({ conflicts, replicas }: TableStore): boolean {
  return conflicts === 'merge' && replicas > 1;
}

/** The maximum TTL needs creation times. The session policy already tracks them. */
function keepsTimes({ timestamps, maxTtlMs, policy }: TableStore): boolean {
  return timestamps || (maxTtlMs > 0 && policy !== 'session');
}

/** Only the session policy tracks when an entry was last used. */
function idleTtlOf({ policy, idleTtlMs }: TableStore): number {
  return policy === 'session' ? idleTtlMs : 0;
}
