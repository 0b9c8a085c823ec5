import { ABSENT, argumentBytes, type EntryRef, type RemovalCause } from '#libs/commands';
import { encodeEntryBody, EntryView, isCollectionRoot, VALUE_TYPE, type ValueType } from '#libs/data/engine';
import { EVENT_KINDS, type EventBatch } from '#libs/data/events';
import { ALL_DATABASES, BOUNDS } from '#libs/foundation/kernel';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { EntryRemover } from '../stores/entry-remover.js';
import { LargeCopier, placeOf } from '../types/large-copier.js';
import { CreationTimes } from './creation-times.js';
import type { KeyExpiry } from './key-expiry.js';
import type { KeyLookup } from './key-lookup.js';
import type { OperationScope } from './operation-scope.js';
import type { WriteAdmission } from './write-admission.js';
import { ZeroCopyWriter } from './zero-copy-writer.js';

/** From this length on, memory for a value is freed before its event is encoded, because encoding it is expensive. */
const EARLY_ADMISSION_BYTES = 16 * 1024;

export interface KeyWriterParts {
  readonly scope: OperationScope;
  readonly lookup: KeyLookup;
  readonly expiry: KeyExpiry;
  readonly admission: WriteAdmission;
  readonly events: EventBatch;
  readonly remover: EntryRemover;
  readonly pressured: PressuredWrite;
}

/**
 * The write path. Every change is admitted, recorded as an event and then applied. The event is encoded once, into the
 * turn's batch, and the engine copies the entry from there.
 */
export class KeyWriter {
  private readonly scope: OperationScope;
  private readonly lookup: KeyLookup;
  private readonly expiry: KeyExpiry;
  private readonly admission: WriteAdmission;
  private readonly batch: EventBatch;
  private readonly remover: EntryRemover;
  private readonly pressured: PressuredWrite;
  private readonly zeroCopy: ZeroCopyWriter;
  private readonly largeCopier: LargeCopier;
  private readonly creationTimes: CreationTimes;
  private readonly old = new EntryView();
  /** Whether the last write may have evicted entries, possibly the previous entry of its own key. */
  private mayHaveEvicted = false;

  constructor({ scope, lookup, expiry, admission, events, remover, pressured }: KeyWriterParts) {
    this.scope = scope;
    this.lookup = lookup;
    this.expiry = expiry;
    this.admission = admission;
    this.batch = events;
    this.remover = remover;
    this.pressured = pressured;
    this.zeroCopy = new ZeroCopyWriter(scope, events, admission);
    this.largeCopier = new LargeCopier(events, pressured);
    this.creationTimes = new CreationTimes(scope, events);
  }

  setString(keyIndex: number, value: Uint8Array, offset: number, length: number, requestedExpiryMs: number): boolean {
    const { scope, expiry } = this;
    const { database } = scope;
    const partition = scope.partitionOf(keyIndex);
    const createdAtMs = expiry.creationTimeMs(partition, keyIndex);
    const expiresAtMs = expiry.forWrite(partition, keyIndex, requestedExpiryMs, createdAtMs);
    const isSet = this.setEntry(partition, database, VALUE_TYPE.STRING, keyIndex, value, offset, length, expiresAtMs);
    if (!isSet) return false;
    if (createdAtMs !== scope.nowMs && this.mayHaveEvicted) {
      this.creationTimes.inherit(partition, keyIndex, database, createdAtMs);
    } else if (scope.store.definition.timestamps) this.creationTimes.recordIfNew(partition, keyIndex, database);
    return true;
  }

  remove(keyIndex: number, ref: EntryRef, cause: RemovalCause): void {
    const { store, request, database } = this.scope;
    const { buffer, offsets, lengths } = request;
    const partition = this.scope.partitionOf(keyIndex);
    this.admission.hasChanged = true;
    if (ref < 0) this.remover.removeFromDisk(store, store.tier!, partition, -ref, cause);
    else this.remover.remove(store, partition, ref, cause, database, buffer, offsets[keyIndex], lengths[keyIndex]);
  }

  /** Deletes a key from memory or, in a tiered store, from disk. Returns false if it has no live entry. */
  delete(keyIndex: number): boolean {
    const { store, request, database, nowMs } = this.scope;
    const partition = this.scope.partitionOf(keyIndex);
    const ref = this.lookup.findLive(partition, keyIndex, database);
    if (ref !== ABSENT) {
      this.remove(keyIndex, ref, 'deleted');
      return true;
    }
    if (store.tier === undefined) return false;
    const offset = request.offsets[keyIndex];
    const length = request.lengths[keyIndex];
    return this.remover.deleteOnDisk(store, store.tier, partition, database, request.buffer, offset, length, nowMs);
  }

  clear(extent: 'database' | 'store'): void {
    const { store, partitions, partitionCount } = this.scope;
    const database = extent === 'store' ? ALL_DATABASES : this.scope.database;
    // A change of prefixes is not in the feed, so a reader may know a key in a partition that it has left.
    const mayHaveMoved = store.definition.changes !== 'off' && (store.definition.placement?.switches ?? 0) > 0;
    for (let i = 0; i < partitionCount; i++) {
      const partition = partitions[i];
      const count = extent === 'store' ? store.count(partition) : store.count(partition, database);
      store.flushSeenAtMs.set(partition, this.scope.nowMs);
      // A prepared transaction may have keys that the shard does not show yet.
      if (count === 0 && store.transactions.locks.size === 0 && !mayHaveMoved) continue;
      this.admission.hasChanged = true;
      store.noteFlush(partition, this.scope.nowMs);
      if (store.journal?.isRecording === true) this.removeAll(partition, database);
      else {
        this.batch.shardCleared(store.definition.id, partition, store.nextSequence(partition), database);
        store.flush(partition, database);
      }
    }
  }

  /** Clears a shard key by key, which a transaction can undo. */
  private removeAll(partition: number, database: number): void {
    const { store, entry } = this.scope;
    const found: { database: number; key: Uint8Array }[] = [];
    store.engine.forEach(partition, (ref) => {
      store.readHead(ref, entry);
      if (database !== ALL_DATABASES && entry.database !== database) return;
      found.push({
        database: entry.database,
        key: entry.buffer.slice(entry.keyOffset, entry.keyOffset + entry.keyLength),
      });
    });
    for (const { database: own, key } of found) {
      const ref = store.engine.find(partition, own, key, 0, key.length);
      this.remover.remove(store, partition, ref, 'deleted', own, key, 0, key.length);
    }
    if (store.definition.historyMs === 0) return;
    this.batch.begin(EVENT_KINDS.flushNoted, 0, store.definition.id, partition, store.nextSequence(partition));
    this.batch.close();
  }

  /** With `isMove`, a large collection's source is left without its trees, and the caller must remove it. */
  copy(sourceIndex: number, ref: EntryRef, targetIndex: number, targetDatabase: number, isMove: boolean): boolean {
    const { store, entry } = this.scope;
    store.read(ref, entry);
    const { type, buffer, valueOffset: offset, valueLength: length, expiresAtMs } = entry;
    const partition = this.scope.partitionOf(targetIndex);
    // The target inherits the creation time, so renaming a key does not extend its maximum TTL.
    const createdAtMs = store.engine.times.createdAtMs(this.scope.partitionOf(sourceIndex), ref);
    const isCopied = isCollectionRoot(buffer, entry)
      ? this.copyLargeCollection(sourceIndex, targetIndex, targetDatabase, isMove)
      : this.setEntry(partition, targetDatabase, type as ValueType, targetIndex, buffer, offset, length, expiresAtMs);
    if (isCopied && createdAtMs !== 0) this.creationTimes.inherit(partition, targetIndex, targetDatabase, createdAtMs);
    return isCopied;
  }

  private copyLargeCollection(
    sourceIndex: number,
    targetIndex: number,
    targetDatabase: number,
    isMove: boolean,
  ): boolean {
    const { scope, largeCopier } = this;
    const { store, request, database, nowMs } = scope;
    if (this.admission.isKeyTooLong(targetIndex)) return false;
    const source = placeOf(request, sourceIndex, scope.partitionOf(sourceIndex), database);
    const target = placeOf(request, targetIndex, scope.partitionOf(targetIndex), targetDatabase);
    if (largeCopier.isLongerThan(store, source, scope.spareBytes)) return this.admission.refuseForTransaction();
    if (isMove) scope.beforeChange(source.partition, database, sourceIndex);
    scope.beforeChange(target.partition, targetDatabase, targetIndex);
    const [outcome, bytes] = largeCopier.copy(store, { source, target, isMove }, nowMs);
    if (outcome !== 'made') return this.admission.refuse(outcome, bytes, targetIndex);
    this.remover.notes.addCopy(store, target.partition, targetDatabase, argumentBytes(request, targetIndex));
    this.admission.hasChanged = true;
    store.statistics.sets++;
    return true;
  }

  /** Stores an entry. If the store has a change feed or merges conflicts, a change note follows the entry's event. */
  private setEntry(
    partition: number,
    database: number,
    type: ValueType,
    keyIndex: number,
    value: Uint8Array,
    offset: number,
    length: number,
    expiresAtMs: number,
  ): boolean {
    const { store } = this.scope;
    const isKnown = store.journal !== undefined && database === this.scope.database;
    this.scope.beforeChange(partition, database, keyIndex, isKnown ? this.lookup.known(keyIndex) : undefined);
    if (!store.isNoted) {
      return this.recordAndApply(partition, database, type, keyIndex, value, offset, length, expiresAtMs);
    }
    const { notes } = this.remover;
    const needsOldValue = store.isMerged || store.definition.changes === 'values';
    const old = needsOldValue ? notes.valueOf(store, this.lookup.findLive(partition, keyIndex, database)) : undefined;
    const isSet = this.recordAndApply(partition, database, type, keyIndex, value, offset, length, expiresAtMs);
    if (isSet) notes.add(store, partition, old);
    return isSet;
  }

  private recordAndApply(
    partition: number,
    database: number,
    type: ValueType,
    keyIndex: number,
    value: Uint8Array,
    offset: number,
    length: number,
    expiresAtMs: number,
  ): boolean {
    const { scope, batch, admission } = this;
    const { store, request, nowMs } = scope;
    if (admission.isKeyTooLong(keyIndex)) return false;
    const isLarge = length >= EARLY_ADMISSION_BYTES && value === request.buffer;
    if (isLarge) {
      if (!admission.admitLarge(keyIndex, length)) return false;
      const mayAvoidCopy = length >= BOUNDS.largeBytes && type === VALUE_TYPE.STRING && scope.partition >= 0;
      // Avoiding the copy overwrites the bytes before the value, which a transaction may need again.
      if (
        mayAvoidCopy &&
        store.journal === undefined &&
        this.zeroCopy.set(keyIndex, database, offset, length, expiresAtMs)
      )
        return this.stored(true);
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
    const isUnderPressure = engine.usedBytes >= marks.pressureBytes || bodyLength > marks.largestEntryBytes;
    const { buffer: records } = batch.writer;
    const version = sequence & 0xffff;
    const isStored =
      !isUnderPressure &&
      ((type === VALUE_TYPE.STRING &&
        database === scope.database &&
        this.overwriteFound(partition, keyIndex, version, expiresAtMs, length)) ||
        entries.set(partition, version, records, bodyAt, bodyLength, nowMs));
    if (isStored) {
      batch.end();
      return this.stored(isLarge);
    }

    // The events of evictions must precede the entry's event, so withdraw it and write it again after them.
    batch.cancel();
    store.returnSequence(partition);
    const mayWait = !admission.hasChanged;
    const outcome = this.pressured.set(
      store,
      partition,
      records,
      bodyAt,
      bodyLength,
      nowMs,
      mayWait,
      scope.mayOverdraw,
    );
    return outcome === 'made' ? this.stored(true) : admission.refuse(outcome, bodyLength, keyIndex);
  }

  /** Copies the string that ends the current event over the entry that the command has looked up, if that is alike. */
  private overwriteFound(
    partition: number,
    keyIndex: number,
    version: number,
    expiresAtMs: number,
    length: number,
  ): boolean {
    const { lookup, old } = this;
    const ref = lookup.isFound(keyIndex) ? lookup.findAgain(partition, keyIndex) : ABSENT;
    if (ref === ABSENT) return false;
    const { store, nowMs } = this.scope;
    const { buffer, length: end } = this.batch.writer;
    const { STRING } = VALUE_TYPE;
    store.engine.readHead(ref, old);
    return store.entries.setValue(
      partition,
      ref,
      old,
      version,
      STRING,
      expiresAtMs,
      buffer,
      end - length,
      length,
      nowMs,
    );
  }

  private stored(mayHaveEvicted: boolean): true {
    this.scope.store.statistics.sets++;
    this.mayHaveEvicted = mayHaveEvicted;
    this.admission.hasChanged = true;
    return true;
  }
}
