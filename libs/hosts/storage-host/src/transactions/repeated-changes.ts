/**
 * Applies the turn's records of one key again. The rollback journal uses this to bring a collection that was frozen for an
 * earlier transaction up to the state before the current one.
 */
import { EVENT_KINDS, type EventBatch, EventReader, keyOfRecord, roleOfKind } from '#libs/data/events';
import { assert, compareBytes } from '#libs/foundation/kernel';
import { EventApplier } from '../keyspace/event-applier.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { KeyRecords, TurnRecords } from '../stores/rollback-journal.js';

/** One bit for each kind of record that depends on no other key than its own, or changes no entry. */
const REPEATABLE_KINDS =
  (1 << EVENT_KINDS.entrySet) |
  (1 << EVENT_KINDS.entryRemoved) |
  (1 << EVENT_KINDS.entryExpirySet) |
  (1 << EVENT_KINDS.entryCreated) |
  (1 << EVENT_KINDS.elementsChanged) |
  (1 << EVENT_KINDS.entryRangeSet) |
  (1 << EVENT_KINDS.changeNoted) |
  (1 << EVENT_KINDS.deletionMissed) |
  (1 << EVENT_KINDS.replyKept);

export class RepeatedChanges implements TurnRecords {
  private readonly reader = new EventReader();
  private readonly applier: EventApplier;
  private store: StoreShards | undefined = undefined;
  private batchNumber = 0;
  /** The records from the start of the series up to this offset are repeatable. */
  private checkedTo = 0;

  constructor(
    private readonly events: EventBatch,
    pressured: PressuredWrite,
  ) {
    this.applier = new EventApplier(pressured);
  }

  get length(): number {
    return this.events.length;
  }

  /** Starts a series of transactions at the end of the batch. */
  begin(store: StoreShards): void {
    this.store = store;
    this.batchNumber = this.events.number;
    this.checkedTo = this.events.length;
  }

  end(): void {
    this.store = undefined;
  }

  /** Whether a transaction on this store can join the series. */
  continuesWith(store: StoreShards): boolean {
    return store === this.store && this.batchNumber === this.events.number;
  }

  areRepeatable(): boolean {
    const { reader, events } = this;
    reader.open(events.writer.buffer, this.checkedTo, events.length - this.checkedTo);
    for (; reader.advance(); this.checkedTo += reader.recordLength) {
      if (reader.kind > 31 || (REPEATABLE_KINDS & (1 << reader.kind)) === 0) return false;
    }
    return true;
  }

  repeat({ partition, database, key, from, to }: KeyRecords, nowMs: number): void {
    const { reader, applier } = this;
    const store = this.store as StoreShards;
    const { buffer } = this.events.writer;
    for (reader.open(buffer, from, to - from); reader.advance();) {
      const isInShard = reader.storeId === store.definition.id && reader.partition === partition;
      const named = isInShard && roleOfKind(reader.kind) === 'data' ? keyOfRecord(reader) : undefined;
      if (named?.database !== database) continue;
      if (compareBytes(buffer, named.keyOffset, named.keyLength, key, 0, key.length) !== 0) continue;
      applier.hasMetMismatch = false;
      assert(applier.apply(store, reader, nowMs) && !applier.hasMetMismatch, 'a change can be applied again');
    }
  }
}
