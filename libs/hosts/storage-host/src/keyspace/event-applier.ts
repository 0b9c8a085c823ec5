import { ABSENT, checkEntryValue, EntryView, VALUE_TYPE } from '#libs/data/engine';
import {
  bodyWithRange,
  type EntryBodyReader,
  EventDecoder,
  type EventRecord,
  type EventVisitor,
  KEPT_REPLY_HEAD_BYTES,
  type KeyedBody,
  type KeyedBodyReader,
  noKeptReplyHead,
  readKeptReplyHead,
  readRangeChange,
  readTransactionRecord,
} from '#libs/data/events';
import { assert, BOUNDS, DecodeError, hasHeadroom } from '#libs/foundation/kernel';
import { ArrivingCollections } from '../types/arriving-collections.js';
import { ElementApplier, type ElementOutcome } from '../types/element-applier.js';
import { applyRelink } from '../types/relinker.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StoreShards } from '../stores/store-shards.js';

/**
 * Applies events that were decided elsewhere or earlier: records from a primary, a snapshot or this node's log. It makes no decisions.
 * A record may be applied twice, provided that all later records are applied again as well; the result is the same.
 *
 * Call {@link apply}, not the visitor methods. Each returns false if the change does not fit in memory. Replay and replication run
 * this code for every event, so it creates objects only under memory pressure and for large values.
 */
export class EventApplier implements EventVisitor<boolean, number> {
  /**
   * Set when a record is skipped because its collection does not have the stamp that it follows. That is expected during
   * replay and snapshots. The caller that needs it clears it.
   */
  hasMetMismatch = false;
  private readonly decoder = new EventDecoder<boolean, number>(this);
  private readonly elements: ElementApplier;
  private readonly keptHead = noKeptReplyHead();
  private readonly entry = new EntryView();
  private readonly collections: ArrivingCollections;
  /**
   * The store of the current record; unset between records, so that a dropped store can be collected. The record's time is the
   * decoder's context instead of a field, because V8 would allocate a number each time such a field is passed to the engine.
   */
  private currentStore: StoreShards | undefined;

  constructor(private readonly pressured: PressuredWrite) {
    this.elements = new ElementApplier(pressured);
    this.collections = new ArrivingCollections(pressured);
  }

  /**
   * Applies a record that happened at `timeMs`. Returns false if it does not fit in the node's memory, even after eviction.
   * Throws DecodeError for an invalid record.
   */
  apply(store: StoreShards, record: EventRecord, timeMs: number): boolean {
    this.currentStore = store;
    const isApplied = this.decoder.decode(record, timeMs);
    this.currentStore = undefined;
    return isApplied;
  }

  /** Passes the body on unparsed, because the engine parses and validates it. */
  onEntrySet(record: EventRecord, _body: EntryBodyReader, timeMs: number): boolean {
    const { store } = this;
    const { partition, sequence, buffer, bodyOffset, bodyLength } = record;
    checkEntryValue(buffer, bodyOffset, bodyLength);
    if (store.engine.usedBytes < store.marks.backPressureBytes) {
      const version = sequence & 0xffff;
      const isZeroCopy =
        bodyLength >= BOUNDS.largeBytes &&
        // The entry would also keep the memory of the records before it.
        bodyOffset < BOUNDS.largeBytes &&
        bodyOffset + bodyLength === buffer.length &&
        hasHeadroom(buffer) &&
        store.tier === undefined;
      const isStored = isZeroCopy
        ? store.entries.setKept(partition, version, buffer, bodyOffset, bodyLength, timeMs)
        : store.entries.set(partition, version, buffer, bodyOffset, bodyLength, timeMs);
      if (isStored) return true;
    }
    return this.setUnderPressure(store, record, timeMs);
  }

  onCollectionUnit(record: EventRecord, body: EntryBodyReader, timeMs: number): boolean {
    const { store } = this;
    return this.noteOutcome(this.collections.apply(store, record, body.readEntry(), timeMs));
  }

  onElementsChanged(record: EventRecord, body: EntryBodyReader, timeMs: number): boolean {
    return this.noteOutcome(this.elements.apply(this.store, record, body.readEntry(), timeMs));
  }

  onCollectionRelinked(record: EventRecord, body: EntryBodyReader, timeMs: number): boolean {
    return this.noteOutcome(applyRelink(this.store, record, body.readEntry(), timeMs));
  }

  /** Skips a key that is missing, shorter or no string: a snapshot has yet to deliver it, or a later record replaces it. */
  onEntryRangeSet(record: EventRecord, body: EntryBodyReader, timeMs: number): boolean {
    const { store, entry } = this;
    const { partition, sequence, buffer } = record;
    const header = body.readEntry();
    const change = readRangeChange(buffer, header);
    const ref = store.engine.find(partition, header.database, buffer, header.keyOffset, header.keyLength);
    if (ref === ABSENT) return true;
    store.engine.read(ref, entry);
    if (entry.type !== VALUE_TYPE.STRING || entry.valueLength < change.previousLength) return true;
    if (store.entries.setRange(partition, ref, sequence & 0xffff, change.start, change.bytes, timeMs)) return true;
    const whole = bodyWithRange(entry.buffer, entry, change);
    const set = (): boolean => store.entries.set(partition, sequence & 0xffff, whole, 0, whole.length, timeMs);
    const hasFreeMemory = store.engine.usedBytes < store.marks.backPressureBytes;
    return (hasFreeMemory && set()) || this.pressured.applyDecided(store, whole.length, timeMs, set);
  }

  onEntryRemoved(record: EventRecord, body: KeyedBodyReader): boolean {
    const { store } = this;
    const { partition, buffer } = record;
    const keyed = body.readKeyed();
    const { database, keyOffset, keyLength } = keyed;
    const ref = find(store, record, keyed);
    if (ref !== ABSENT) store.entries.remove(partition, ref, database, buffer, keyOffset, keyLength);
    else store.tier?.forgetKey(partition, database, buffer, keyOffset, keyLength);
    return true;
  }

  onEntryExpirySet(record: EventRecord, body: KeyedBodyReader, timeMs: number): boolean {
    const { store } = this;
    const keyed = body.readKeyed();
    store.engine.times.setChangeTime(timeMs);
    return setExpiry(store, record, keyed) || this.setExpiryUnderPressure(store, record, keyed, timeMs);
  }

  onShardCleared({ partition }: EventRecord, database: number, timeMs: number): boolean {
    this.store.flush(partition, database);
    this.store.noteFlush(partition, timeMs);
    return true;
  }

  onFlushNoted({ partition }: EventRecord, timeMs: number): boolean {
    this.store.noteFlush(partition, timeMs);
    return true;
  }

  /** The key was absent already. */
  onDeletionMissed(): boolean {
    return true;
  }

  /** Restores the creation time, so that a transfer or a restart does not extend the maximum TTL. The sender's clock may be ahead. */
  onEntryCreated(record: EventRecord, body: KeyedBodyReader, timeMs: number): boolean {
    const { store } = this;
    const keyed = body.readKeyed();
    const ref = find(store, record, keyed);
    if (ref !== ABSENT) store.engine.times.setCreated(record.partition, ref, Math.min(keyed.timeMs, timeMs));
    return true;
  }

  onEntryModified(record: EventRecord, body: KeyedBodyReader, timeMs: number): boolean {
    const { store } = this;
    const keyed = body.readKeyed();
    const ref = find(store, record, keyed);
    if (ref !== ABSENT) store.engine.times.setModified(record.partition, ref, Math.min(keyed.timeMs, timeMs));
    return true;
  }

  /** A note describes the previous event and changes no entry. */
  onChangeNoted(): boolean {
    return true;
  }

  onReplyKept(record: EventRecord): boolean {
    const { buffer, bodyOffset, bodyLength } = record;
    readKeptReplyHead(record, this.keptHead);
    if (record.group === 0) this.store.hasCopiedReplies = true;
    this.store.keptReplies.add(
      this.keptHead,
      buffer,
      bodyOffset + KEPT_REPLY_HEAD_BYTES,
      bodyLength - KEPT_REPLY_HEAD_BYTES,
    );
    return true;
  }

  onTransactionAdvanced(record: EventRecord): boolean {
    this.store.transactions.apply(readTransactionRecord(record));
    return true;
  }

  /** Replay and replication handle this record themselves, and a snapshot must not contain it. */
  onEpochStarted(record: EventRecord): never {
    return reject(record);
  }

  /** Valid only in a node's own log, where replay handles it. */
  onPartitionDropped(record: EventRecord): never {
    return reject(record);
  }

  /** Valid only in a node's own log, where replay handles it. */
  onSnapshotBegun(record: EventRecord): never {
    return reject(record);
  }

  /** Valid only in a node's own log, where replay handles it. */
  onSnapshotEnded(record: EventRecord): never {
    return reject(record);
  }

  /** Skipping the record would let this node's data diverge unnoticed. */
  onUnknownKind(record: EventRecord): never {
    return reject(record);
  }

  private noteOutcome(outcome: ElementOutcome): boolean {
    if (outcome === 'mismatch') this.hasMetMismatch = true;
    return outcome !== 'no-memory';
  }

  /** Evicts entries, if the store allows it, until the record fits. Separate, so that only this path allocates the closure. */
  private setUnderPressure(store: StoreShards, record: EventRecord, timeMs: number): boolean {
    const { partition, sequence, buffer, bodyOffset, bodyLength } = record;
    return this.pressured.applyDecided(store, bodyLength, timeMs, () =>
      store.entries.set(partition, sequence & 0xffff, buffer, bodyOffset, bodyLength, timeMs),
    );
  }

  /** Adding an expiry makes an entry longer, so it can need eviction too. */
  private setExpiryUnderPressure(store: StoreShards, record: EventRecord, keyed: KeyedBody, timeMs: number): boolean {
    return this.pressured.applyDecided(store, record.bodyLength, timeMs, () => setExpiry(store, record, keyed));
  }

  private get store(): StoreShards {
    assert(this.currentStore !== undefined, 'a visitor method was called outside apply()');
    return this.currentStore;
  }
}

function find(store: StoreShards, { partition, buffer }: EventRecord, keyed: KeyedBody): number {
  return store.engine.find(partition, keyed.database, buffer, keyed.keyOffset, keyed.keyLength);
}

function setExpiry(store: StoreShards, record: EventRecord, keyed: KeyedBody): boolean {
  const { partition, sequence, buffer } = record;
  const { database, timeMs: expiresAtMs, keyOffset, keyLength } = keyed;
  const version = sequence & 0xffff;
  const ref = find(store, record, keyed);
  if (ref !== ABSENT) return store.engine.applyExpiry(partition, ref, version, expiresAtMs);
  return store.tier?.setExpiry(partition, version, expiresAtMs, database, buffer, keyOffset, keyLength) ?? true;
}

function reject({ kind }: EventRecord): never {
  throw new DecodeError(`event of unknown kind ${kind}`);
}
