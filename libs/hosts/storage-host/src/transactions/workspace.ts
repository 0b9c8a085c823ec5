/**
 * The part of a turn in which a transaction changes a store in place. It ends in the same turn, either by keeping the
 * changes or by undoing them together with their events and notifications.
 *
 * Meanwhile nothing is evicted and the store's limit is lifted. A transaction therefore never loses a key halfway, and its
 * records are adjacent in the batch. The caller frees memory first and bounds the size of the changes.
 */
import { blankChangeId, type EventBatch, EventReader, joinRecords, nameLocalChange } from '#libs/data/events';
import { assert, shortLivedCopy } from '#libs/foundation/kernel';
import type { ReceivedCommand } from '#libs/protocol/wire';
import type { NodeStores } from '../node/node-stores.js';
import type { ChangeMark, HeldNotification, UndoneChanges } from '../stores/draft-changes.js';
import type { StoreShards } from '../stores/store-shards.js';
import { RollbackJournal } from '../stores/rollback-journal.js';
import { RepeatedChanges } from './repeated-changes.js';

const JOURNAL_BYTES = 8 * 1024;
const NO_NOTIFICATIONS: readonly HeldNotification[] = [];

export interface WorkspaceParts {
  readonly events: EventBatch;
  readonly stores: NodeStores;
}

export class Workspace {
  private readonly journal: RollbackJournal;
  private readonly series: RepeatedChanges;
  private readonly reader = new EventReader();
  private store: StoreShards | undefined;
  private isSerial = false;
  private nowMs = 0;
  private limitBytes = 0;
  private heldBytes = 0;
  private savedBytes = 0;
  private eventsAt = 0;
  private eventCount = 0;
  /** The offset of the first record that does not repeat a draft's, and the length of that draft's records. */
  private changesAt = 0;
  private draftBytes = 0;
  /** Records of changes that the journal does not cover. They stay in the batch when the rest is undone. */
  private permanent: Uint8Array[] = [];

  constructor(private readonly parts: WorkspaceParts) {
    this.series = new RepeatedChanges(parts.events, parts.stores.pressured);
    this.journal = new RollbackJournal(JOURNAL_BYTES, this.series);
  }

  get isOpen(): boolean {
    return this.store !== undefined;
  }

  get isReversible(): boolean {
    return this.journal.isRecording;
  }

  /** The length of the transaction's records so far. */
  get recordBytes(): number {
    return this.draftBytes + this.parts.events.length - this.changesAt;
  }

  /** The amount of what {@link takeChanges} would return. */
  get mark(): ChangeMark {
    const { events, stores } = this.parts;
    return { recordBytes: events.length - this.changesAt, notifications: stores.keyspaceEvents?.heldCount ?? 0 };
  }

  /**
   * Whether the changes must be undone, because they have taken a store without eviction beyond the node's overdraft, or
   * beyond its own if they use that.
   */
  isOverdrawn(usesStoreOverdraft: boolean): boolean {
    const store = this.store as StoreShards;
    const { memory } = this.parts.stores;
    if (!store.keepsAllInMemory || this.excessBytes <= 0) return false;
    return (usesStoreOverdraft && memory.isOverdrawn(store)) || memory.overdraftRoom() < 0;
  }

  /** By how much the changes have taken the store above its target, or above its earlier usage if that was higher. */
  get excessBytes(): number {
    const { heldBytes, share } = this.store as StoreShards;
    return this.isReversible ? heldBytes - Math.max(this.heldBytes, share.targetBytes) : 0;
  }

  get journalBytes(): number {
    return this.journal.bytes;
  }

  /** Whether views of large collections are kept for further transactions. */
  get isCarrying(): boolean {
    return this.journal.isCarrying;
  }

  /** Releases those views. Call this at the end of the turn, and before memory may be needed. */
  endSeries(): void {
    this.journal.clear();
    this.series.end();
  }

  /** With `isSerial`, every change has a record, so the transaction may share views with its neighbours. */
  begin(store: StoreShards, nowMs: number, isReversible: boolean, isSerial = false): void {
    assert(this.store === undefined, 'transactions do not nest');
    const { events, stores } = this.parts;
    const { journal, series } = this;
    this.isSerial = isSerial && isReversible && store.tier === undefined;
    if (journal.isCarrying && !(this.isSerial && series.continuesWith(store))) journal.clear();
    if (!journal.isCarrying) series.begin(store);
    stores.keyspaceEvents?.hold();
    this.store = store;
    this.nowMs = nowMs;
    this.eventsAt = this.changesAt = events.tentativeAt = events.length;
    this.draftBytes = 0;
    this.eventCount = events.count;
    this.limitBytes = store.engine.limitBytes;
    this.heldBytes = store.heldBytes;
    this.savedBytes = store.engine.savedBytes;
    this.journal.isRecording = isReversible;
    store.journal = this.journal;
    store.engine.setLimit(Infinity);
    store.marks.suspend();
    stores.remover.isPaused = true;
  }

  /** States that the changes so far belong to a draft whose records have this length. They are not reported again. */
  continueDraft(draftBytes: number): void {
    this.parts.stores.keyspaceEvents?.skipEvents();
    this.changesAt = this.parts.events.length;
    this.draftBytes = draftBytes;
  }

  /** Signs the following records with an item's pair of keys, and with the number of its change in a shared commit. */
  signAs(item: ReceivedCommand | undefined): void {
    const { signer } = this.parts.events;
    signer.pair = item?.pair;
    if (signer.author !== undefined)
      signer.changeId = item?.isPlain === true ? undefined : blankChangeId(item?.change ?? 0);
  }

  /** Makes the records from this offset on survive an undo. */
  makePermanent(from: number): void {
    const { writer, length } = this.parts.events;
    if (this.isOpen && length > from) this.permanent.push(writer.buffer.slice(from, length));
  }

  /** Keeps the changes, and joins their records. `earlier` are the notifications of a draft that has been applied. */
  keep(earlier = NO_NOTIFICATIONS): void {
    const { events, stores } = this.parts;
    if (events.signer.changeId !== undefined)
      nameLocalChange(events.writer.buffer, this.eventsAt, events.length - this.eventsAt);
    joinRecords(events, this.eventsAt);
    if (this.isSerial) this.journal.commit();
    else this.journal.clear();
    const held = stores.keyspaceEvents?.takeHeld() ?? NO_NOTIFICATIONS;
    stores.keyspaceEvents?.publish(earlier);
    stores.keyspaceEvents?.publish(held);
    this.end();
  }

  /** Undoes the changes, and returns those that are not in a draft yet. */
  takeChanges(): UndoneChanges {
    const { writer, length } = this.parts.events;
    const records = shortLivedCopy(writer.buffer, this.changesAt, length - this.changesAt);
    return { records, notifications: this.undo() };
  }

  /** Undoes the changes. Returns the notifications that they would have caused. */
  undo(): readonly HeldNotification[] {
    const { reader, eventsAt } = this;
    const { events, stores } = this.parts;
    const store = this.store as StoreShards;
    try {
      store.storeAgain(this.savedBytes, () => this.journal.undo(store, this.nowMs));
      reader.open(events.writer.buffer, eventsAt, events.length - eventsAt);
      while (reader.advance()) store.returnSequence(reader.partition);
      events.truncate(eventsAt, this.eventCount);
      for (const records of this.permanent) this.recordAgain(store, records);
      return stores.keyspaceEvents?.takeHeld() ?? NO_NOTIFICATIONS;
    } finally {
      this.end();
    }
  }

  private recordAgain(store: StoreShards, records: Uint8Array): void {
    const { reader } = this;
    const { events } = this.parts;
    for (reader.open(records); reader.advance();)
      events.repeat(reader, reader.storeId, store.nextSequence(reader.partition));
  }

  private end(): void {
    const store = this.store as StoreShards;
    store.journal = undefined;
    this.parts.events.tentativeAt = -1;
    store.engine.setLimit(this.limitBytes);
    store.marks.resume();
    this.parts.stores.remover.isPaused = this.parts.stores.remover.onlyRecords = false;
    this.store = undefined;
    if (this.permanent.length > 0) this.permanent = [];
  }
}
