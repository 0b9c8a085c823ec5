/** Resolves a conflict with another node's change on the primary, and records the result as ordinary events. */
import { type EntryContent, type KeyChange, settle, settleWrites, type SideOfKey } from '#libs/durability/conflicts';
import { ABSENT, encodeEntryBody, type EntryRef, EntryView, type ValueType } from '#libs/data/engine';
import {
  type ChangeOrigin,
  type EventBatch,
  joinCommandRecords,
  type OldValue,
  writeChangeOrigin,
} from '#libs/data/events';
import { ByteWriter } from '#libs/foundation/kernel';
import type { NodeStores } from '../node/node-stores.js';
import type { SettledOutcome } from '../stats/store-statistics.js';
import type { StoreShards } from '../stores/store-shards.js';

export class ConflictWriter {
  private readonly view = new EntryView();
  private readonly body = new ByteWriter();

  constructor(
    private readonly events: EventBatch,
    private readonly stores: NodeStores,
  ) {}

  /** Records the result in the current turn's events. */
  settle(store: StoreShards, ours: SideOfKey | undefined, theirs: KeyChange, nowMs: number): SettledOutcome {
    const { events } = this;
    const eventsAt = events.length;
    const outcome = events.signer.asServer('conflict-resolution', store.definition, () =>
      this.settleEntry(store, ours, theirs, nowMs),
    );
    const replies = settleWrites(theirs.writes, outcome === 'dropped' || outcome === 'no-room');
    for (const kept of replies) store.keepReply(events, kept, kept.reply);
    if (replies.length > 0) joinCommandRecords(events, eventsAt, store.definition.id, theirs.name.partition);
    return outcome;
  }

  private settleEntry(
    store: StoreShards,
    ours: SideOfKey | undefined,
    theirs: KeyChange,
    nowMs: number,
  ): SettledOutcome {
    const { notes } = this.stores.remover;
    const { partition, database, key } = theirs.name;
    if (!store.loadNow(partition, database, key)) return 'no-room';
    const ref = store.entries.find(partition, database, key, 0, key.length);
    const current = this.contentOf(store, partition, ref, nowMs);
    const { outcome, entry, origin } = settle(store.definition.conflicts, ours, theirs, current);
    if (outcome === 'dropped') return outcome;
    if (outcome === 'ours') {
      // The entry stays unchanged, but feed readers that receive values must see the losing value.
      const lost = notes.lostValueOf(store, theirs);
      if (lost === undefined || entry === undefined) return outcome;
      return this.set(store, theirs, entry, lost, origin, nowMs) ? outcome : 'no-room';
    }
    const isOver = entry !== undefined && entry.expiresAtMs !== 0 && entry.expiresAtMs <= nowMs;
    if (entry === undefined || isOver) {
      this.remove(store, theirs, ref, origin);
      return outcome;
    }
    const old = current === undefined ? undefined : notes.valueOf(store, ref);
    return this.set(store, theirs, entry, old, origin, nowMs) ? outcome : 'no-room';
  }

  private contentOf(store: StoreShards, partition: number, ref: EntryRef, nowMs: number): EntryContent | undefined {
    if (ref === ABSENT || store.isExpired(partition, ref, nowMs)) return undefined;
    const { view } = this;
    store.read(ref, view);
    const { type, buffer, valueOffset, valueLength, expiresAtMs } = view;
    return { type, value: buffer.slice(valueOffset, valueOffset + valueLength), expiresAtMs };
  }

  private set(
    store: StoreShards,
    { name }: KeyChange,
    { type, value, expiresAtMs }: EntryContent,
    old: OldValue,
    origin: ChangeOrigin,
    nowMs: number,
  ): boolean {
    const { body, stores } = this;
    const { partition, database, key } = name;
    body.reset();
    const kind = type as ValueType;
    encodeEntryBody(body, database, kind, expiresAtMs, key, 0, key.length, value, 0, value.length);
    if (stores.pressured.set(store, partition, body.buffer, 0, body.length, nowMs) !== 'made') return false;
    if (store.isNoted) stores.remover.notes.add(store, partition, old);
    this.note(store, partition, origin);
    return true;
  }

  /** Records the removal even if the key is absent, so that an older change that arrives later loses against it. */
  private remove(store: StoreShards, { name }: KeyChange, ref: EntryRef, origin: ChangeOrigin): void {
    const { events, stores } = this;
    const { partition, database, key } = name;
    if (ref !== ABSENT) stores.remover.remove(store, partition, ref, 'deleted', database, key, 0, key.length);
    else {
      const sequence = store.nextSequence(partition);
      events.entryRemoved(store.definition.id, partition, sequence, 'deleted', database, key, 0, key.length);
    }
    this.note(store, partition, origin);
  }

  private note(store: StoreShards, partition: number, origin: ChangeOrigin): void {
    writeChangeOrigin(this.events, store.definition.id, partition, store.nextSequence(partition), origin);
  }
}
