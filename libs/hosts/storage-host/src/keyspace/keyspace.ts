import type { EntryRef, EntryView, Keyspace, RemovalCause, Request } from '#libs/commands';
import { ABSENT, KEEP_TTL, NO_EXPIRY } from '#libs/commands';
import {
  encodeEntryBody,
  EntryView as EngineView,
  isCollectionRoot,
  VALUE_TYPE,
  type ValueType,
} from '#libs/data/engine';
import { EVENT_KINDS, type EventBatch } from '#libs/data/events';
import { ALL_DATABASES, assert, BOUNDS, CURSOR_PREFIX_SPAN, slotOfKey } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { EntryRemover } from '../stores/entry-remover.js';
import { ExpiryWriter } from './expiry-writer.js';
import { setKept } from './kept-write.js';
import { LargeCopier, placeOf } from '../types/large-copier.js';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { StoreShards } from '../stores/store-shards.js';
import { WriteAdmission } from './write-admission.js';

const RANDOM_TRIES = 16;
/** Room for an entry with a longer value is made before its event is written, which takes time by itself. */
const LARGE_VALUE_BYTES = 16 * 1024;

/**
 * The keys that one operation may touch. Every change goes decide → event record → apply: the record is encoded once
 * into the turn's batch, and the engine copies the entry out of it. One instance serves all operations, see {@link aim}.
 */
export class StorageKeyspace implements Keyspace {
  store!: StoreShards;
  /** As a replica this node has met an entry whose time is over, about which its primary decides. */
  hasMetExpired = false;
  private request!: Request;
  private database = 0;
  private nowMs = 0;
  /** The operation's only partition, or -1 where {@link partitions} holds several. */
  private partition = 0;
  partitions: Uint16Array = new Uint16Array(16);
  private partitionCount = 0;
  private readonly entry = new EngineView();
  /** Whether entries may have been evicted for the one that was stored last, an earlier one of its key among them. */
  private wasTight = false;
  private readonly largeCopier: LargeCopier;
  private readonly admission: WriteAdmission;
  private readonly expiries: ExpiryWriter;

  constructor(
    private readonly batch: EventBatch,
    reply: ReplyWriter,
    readonly ownership: PartitionOwnership,
    private readonly rng: Rng,
    private readonly statistics: StorageStatistics,
    protected readonly remover: EntryRemover,
    private readonly pressured: PressuredWrite,
  ) {
    this.expiries = new ExpiryWriter(batch, pressured);
    this.largeCopier = new LargeCopier(batch, pressured);
    this.admission = new WriteAdmission(reply, pressured, (keyIndex) => this.partitionOf(keyIndex));
  }

  /** Points at an operation with one partition; more follow by {@link addPartition}. */
  aim(store: StoreShards, request: Request, database: number, partition: number, nowMs: number): void {
    this.store = store;
    this.request = request;
    this.database = database;
    this.nowMs = nowMs;
    this.admission.aim(store, request, database);
    this.partition = partition;
    this.partitions[0] = partition;
    this.partitionCount = 1;
  }

  /** The operation is to run again once there is room: nothing of it has happened, and what it answered does not count. */
  get awaitsRoom(): boolean {
    return this.admission.awaitsRoom;
  }

  addPartition(partition: number): void {
    if (this.partitionCount === this.partitions.length) {
      const grown = new Uint16Array(this.partitions.length * 2);
      grown.set(this.partitions);
      this.partitions = grown;
    }
    this.partitions[this.partitionCount++] = partition;
    this.partition = -1;
  }

  lookup(keyIndex: number): EntryRef {
    const ref = this.peek(keyIndex);
    if (ref !== ABSENT) this.store.engine.touch(this.partitionOf(keyIndex), ref, this.nowMs);
    return ref;
  }

  peek(keyIndex: number): EntryRef {
    const ref = this.lookupInDatabase(keyIndex, this.database);
    if (ref === ABSENT) {
      this.statistics.misses++;
      this.store.statistics.misses++;
    } else {
      this.statistics.hits++;
      this.store.statistics.hits++;
    }
    return ref;
  }

  lookupForWrite(keyIndex: number): EntryRef {
    const ref = this.lookupInDatabase(keyIndex, this.database);
    if (ref !== ABSENT) this.store.engine.touch(this.partitionOf(keyIndex), ref, this.nowMs);
    return ref;
  }

  filterCopy(knownVersion: string, maxBytes: number): Uint8Array | 'same' | undefined {
    return this.store.entries.filterCopy(this.partitions[0], knownVersion, maxBytes);
  }

  lookupInDatabase(keyIndex: number, database: number): EntryRef {
    return this.findLive(this.partitionOf(keyIndex), keyIndex, database);
  }

  goesAtMs(keyIndex: number, ref: EntryRef): number {
    return this.store.goesAtMs(this.partitionOf(keyIndex), ref);
  }

  createdAtMs(keyIndex: number, ref: EntryRef): number {
    return this.store.engine.times.createdAtMs(this.partitionOf(keyIndex), ref);
  }

  modifiedAtMs(keyIndex: number, ref: EntryRef): number {
    return this.store.engine.times.modifiedAtMs(this.partitionOf(keyIndex), ref);
  }

  view(ref: EntryRef): EntryView {
    this.store.read(ref, this.entry);
    return this.entry;
  }

  share(ref: EntryRef): boolean {
    return this.store.tier === undefined && this.store.engine.share(ref);
  }

  setString(keyIndex: number, value: Uint8Array, offset: number, length: number, expiresAtMs: number): boolean {
    const partition = this.partitionOf(keyIndex);
    const { database } = this;
    const createdAtMs = this.creationOf(partition, keyIndex, database);
    const expiry =
      expiresAtMs === KEEP_TTL
        ? this.currentExpiry(keyIndex, partition, createdAtMs)
        : this.expiryOfWrite(keyIndex, expiresAtMs, createdAtMs);
    if (!this.setEntry(partition, database, VALUE_TYPE.STRING, keyIndex, value, offset, length, expiry)) return false;
    if (createdAtMs !== this.nowMs && this.wasTight) this.setCreation(partition, keyIndex, database, createdAtMs);
    return true;
  }

  remove(keyIndex: number, ref: EntryRef, cause: RemovalCause): void {
    const { buffer, offsets, lengths } = this.request;
    const partition = this.partitionOf(keyIndex);
    const { store, database } = this;
    this.admission.hasChanged = true;
    this.remover.remove(store, partition, ref, cause, database, buffer, offsets[keyIndex], lengths[keyIndex]);
  }

  delete(keyIndex: number): boolean {
    const { store, database, nowMs } = this;
    const partition = this.partitionOf(keyIndex);
    const ref = this.findLive(partition, keyIndex, database);
    if (ref !== ABSENT) this.remove(keyIndex, ref, 'deleted');
    if (ref !== ABSENT || store.tier === undefined) return ref !== ABSENT;
    const { buffer, offsets, lengths } = this.request;
    const [offset, length] = [offsets[keyIndex], lengths[keyIndex]];
    return this.remover.deleteOnDisk(store, store.tier, partition, database, buffer, offset, length, nowMs);
  }

  setExpiry(keyIndex: number, ref: EntryRef, expiresAtMs: number): boolean {
    const { store, nowMs, database } = this;
    const { buffer, offsets, lengths } = this.request;
    const partition = this.partitionOf(keyIndex);
    const expiry = store.ttlRules.atMost(expiresAtMs, store.engine.times.createdAtMs(partition, ref) || nowMs);
    const offset = offsets[keyIndex];
    const length = lengths[keyIndex];
    const isSet = this.expiries.set(store, partition, ref, expiry, nowMs, database, buffer, offset, length);
    if (!isSet) return this.admission.refuseExpiry();
    this.admission.hasChanged = true;
    return true;
  }

  admitPairs(): boolean {
    return this.admission.admitPairs(this.nowMs, this.ownership.partitionCount);
  }

  size(): number {
    let total = 0;
    for (let i = 0; i < this.partitionCount; i++) total += this.store.count(this.partitions[i], this.database);
    return total;
  }

  clear(scope: 'database' | 'store'): void {
    const database = scope === 'store' ? ALL_DATABASES : this.database;
    for (let i = 0; i < this.partitionCount; i++) {
      const partition = this.partitions[i];
      if (this.store.count(partition) === 0) continue;
      this.admission.hasChanged = true;
      this.batch.shardCleared(this.store.definition.id, partition, this.store.nextSequence(partition), database);
      this.store.entries.clear(partition, scope === 'store' ? undefined : database);
    }
  }

  random(): EntryRef {
    const total = this.size();
    if (total === 0) return ABSENT;
    for (let attempt = 0; attempt < RANDOM_TRIES; attempt++) {
      const partition = this.partitionAtRank(this.rng.nextU32() % total);
      const ref = this.store.randomEntry(partition, this.rng.nextU32());
      if (ref !== ABSENT && this.isVisible(partition, ref)) return ref;
    }
    return this.firstVisible();
  }

  scan(cursor: number, count: number, visit: (view: EntryView) => void): number {
    let partition = Math.floor(cursor / CURSOR_PREFIX_SPAN);
    let prefix = cursor % CURSOR_PREFIX_SPAN;
    let seen = 0;
    const visitLive = (ref: EntryRef): void => {
      seen++;
      if (this.isVisible(partition, ref)) visit(this.entry);
    };
    while (partition < this.ownership.partitionCount) {
      const next = this.store.scan(partition, this.database, prefix, count - seen, visitLive);
      if (next >= 0) return partition * CURSOR_PREFIX_SPAN + next;
      partition++;
      prefix = 0;
      if (seen >= count || !this.ownership.decides(partition, this.store.factor)) break;
    }
    return partition >= this.ownership.partitionCount ? 0 : partition * CURSOR_PREFIX_SPAN;
  }

  forEach(visit: (view: EntryView) => void): void {
    for (let i = 0; i < this.partitionCount; i++) {
      const partition = this.partitions[i];
      this.store.forEach(partition, (ref) => {
        if (this.isVisible(partition, ref)) visit(this.entry);
      });
    }
  }

  copy(sourceIndex: number, ref: EntryRef, targetIndex: number, targetDatabase: number): boolean {
    this.view(ref);
    const { type, buffer, valueOffset: offset, valueLength: length, expiresAtMs } = this.entry;
    const partition = this.partitionOf(targetIndex);
    // An entry that gets another name is as old as before.
    const createdAtMs = this.store.engine.times.createdAtMs(partition, ref);
    const isDone = isCollectionRoot(buffer, this.entry)
      ? this.copyLarge(partition, sourceIndex, targetIndex, targetDatabase)
      : this.setEntry(partition, targetDatabase, type as ValueType, targetIndex, buffer, offset, length, expiresAtMs);
    if (isDone && createdAtMs !== 0) this.setCreation(partition, targetIndex, targetDatabase, createdAtMs);
    return isDone;
  }

  private copyLarge(partition: number, sourceIndex: number, targetIndex: number, targetDatabase: number): boolean {
    const { store, request, database, largeCopier, nowMs } = this;
    if (this.admission.isKeyTooLong(targetIndex)) return false;
    const [source, target] = [placeOf(request, sourceIndex, database), placeOf(request, targetIndex, targetDatabase)];
    const [room, bytes] = largeCopier.copy(store, partition, source, target, nowMs);
    if (room !== 'made') return this.admission.refuse(room, bytes, targetIndex);
    this.admission.hasChanged = true;
    store.statistics.sets++;
    return true;
  }

  protected setEntry(
    partition: number,
    database: number,
    type: ValueType,
    keyIndex: number,
    value: Uint8Array,
    offset: number,
    length: number,
    expiresAtMs: number,
  ): boolean {
    const { store, batch, request, nowMs } = this;
    if (this.admission.isKeyTooLong(keyIndex)) return false;
    const isLarge = length >= LARGE_VALUE_BYTES && value === request.buffer;
    if (isLarge && !this.admission.admitLarge(keyIndex, length, this.nowMs)) return false;
    if (length >= BOUNDS.largeBytes && type === VALUE_TYPE.STRING && value === request.buffer && this.partition >= 0) {
      const place = [keyIndex, partition, database, offset, length] as const;
      if (setKept(store, batch, request, this.admission, ...place, expiresAtMs, this.nowMs)) return this.stored(true);
    }
    const sequence = store.nextSequence(partition);
    const bodyAt = batch.begin(EVENT_KINDS.entrySet, 0, store.definition.id, partition, sequence);
    const bodyLength = encodeEntryBody(
      batch.writer,
      database,
      type,
      expiresAtMs,
      request.buffer,
      request.offsets[keyIndex],
      request.lengths[keyIndex],
      value,
      offset,
      length,
    );
    const { engine, entries, marks } = store;
    const isTight = engine.usedBytes >= marks.tightBytes || bodyLength > marks.largestEntryBytes;
    const { buffer: records } = batch.writer;
    if (!isTight && entries.set(partition, sequence & 0xffff, records, bodyAt, bodyLength, this.nowMs)) {
      batch.end();
      return this.stored(isLarge);
    }
    batch.cancel();
    store.returnSequence(partition);
    this.wasTight = true;
    const room = this.pressured.set(store, partition, records, bodyAt, bodyLength, nowMs, !this.admission.hasChanged);
    return room === 'made' ? this.stored(true) : this.admission.refuse(room, bodyLength, keyIndex);
  }

  private stored(wasTight: boolean): true {
    this.store.statistics.sets++;
    this.wasTight = wasTight;
    this.admission.hasChanged = true;
    return true;
  }

  /** The entry of a key, or ABSENT; one whose time is over is removed. */
  protected findLive(partition: number, keyIndex: number, database: number): EntryRef {
    const { store, request } = this;
    const { buffer, offsets, lengths } = request;
    const ref = store.entries.find(partition, database, buffer, offsets[keyIndex], lengths[keyIndex]);
    if (ref === ABSENT || !this.store.isExpired(partition, ref, this.nowMs)) return ref;
    if (!this.ownership.isServing(partition)) this.hasMetExpired = true;
    else this.remover.remove(store, partition, ref, 'expired', database, buffer, offsets[keyIndex], lengths[keyIndex]);
    return ABSENT;
  }

  private partitionOf(keyIndex: number): number {
    if (this.partition >= 0) return this.partition;
    const { buffer, offsets, lengths } = this.request;
    const partition = slotOfKey(buffer, offsets[keyIndex], lengths[keyIndex]) >>> this.ownership.partitionShift;
    assert(this.ownership.isServing(partition), 'a key lies in a partition that this node does not serve');
    return partition;
  }

  /** When the live entry of a key was created, or now: from then on the store's longest lifetime counts. */
  private creationOf(partition: number, keyIndex: number, database: number): number {
    const { store, nowMs } = this;
    if (!store.ttlRules.needCreation) return nowMs;
    const ref = this.findLive(partition, keyIndex, database);
    return ref === ABSENT ? nowMs : store.engine.times.createdAtMs(partition, ref) || nowMs;
  }

  private setCreation(partition: number, keyIndex: number, database: number, createdAtMs: number): void {
    const { store, request } = this;
    const { engine } = store;
    const ref = engine.find(partition, database, request.buffer, request.offsets[keyIndex], request.lengths[keyIndex]);
    engine.times.setCreated(partition, ref, createdAtMs);
  }

  private currentExpiry(keyIndex: number, partition: number, createdAtMs: number): number {
    const { buffer, offsets, lengths } = this.request;
    const { engine, entries } = this.store;
    const ref = entries.find(partition, this.database, buffer, offsets[keyIndex], lengths[keyIndex]);
    const isGone = ref === ABSENT || this.store.isExpired(partition, ref, this.nowMs);
    if (isGone) return this.expiryOfWrite(keyIndex, NO_EXPIRY, createdAtMs);
    return this.store.ttlRules.atMost(engine.expiresAtMs(ref), createdAtMs);
  }

  private expiryOfWrite(keyIndex: number, expiresAtMs: number, createdAtMs: number): number {
    const { ttlRules } = this.store;
    if (!ttlRules.apply) return expiresAtMs;
    const { buffer, offsets, lengths } = this.request;
    return ttlRules.expiryOfWrite(expiresAtMs, this.nowMs, createdAtMs, buffer, offsets[keyIndex], lengths[keyIndex]);
  }

  /** Of this database and not expired; leaves the entry in the view. */
  private isVisible(partition: number, ref: EntryRef): boolean {
    this.store.read(ref, this.entry);
    return this.entry.database === this.database && !this.store.isExpired(partition, ref, this.nowMs);
  }

  private partitionAtRank(rank: number): number {
    let rest = rank;
    for (let i = 0; i < this.partitionCount; i++) {
      rest -= this.store.count(this.partitions[i], this.database);
      if (rest < 0) return this.partitions[i];
    }
    return this.partitions[0];
  }

  private firstVisible(): EntryRef {
    let found: EntryRef = ABSENT;
    for (let i = 0; i < this.partitionCount && found === ABSENT; i++) {
      const partition = this.partitions[i];
      this.store.forEach(partition, (ref) => {
        if (found === ABSENT && this.isVisible(partition, ref)) found = ref;
      });
    }
    return found;
  }
}
