import { MAX_CHANGE_VALUE_BYTES } from '#libs/data/change-feed';
import { ABSENT, type EntryRef, EntryView, VALUE_TYPE } from '#libs/data/engine';
import { type EventBatch, type OldValue, writeChangeNote } from '#libs/data/events';
import { contentOf, type KeyChange } from '#libs/durability/conflicts';
import type { ByteWriter } from '#libs/foundation/kernel';
import type { StoreShards } from './store-shards.js';

/**
 * Adds notes to events with information that would otherwise be lost: an entry's previous value, if the store's feed
 * has values or it merges conflicts, the description of a change to a collection, and the trace id of a sampled operation.
 */
export class ChangeNotes {
  /** The trace id of the operation that is being executed, if it has one. */
  trace: Uint8Array | undefined;
  private readonly entry = new EntryView();

  constructor(private readonly batch: EventBatch) {}

  /** Call this before the entry changes. */
  valueOf(store: StoreShards, ref: EntryRef): OldValue {
    if ((store.definition.changes !== 'values' && !store.isMerged) || ref === ABSENT) return undefined;
    const { entry } = this;
    store.engine.read(ref, entry);
    const { type, buffer, valueOffset, valueLength } = entry;
    if (type !== VALUE_TYPE.STRING || valueLength > MAX_CHANGE_VALUE_BYTES) return type;
    return buffer.slice(valueOffset, valueOffset + valueLength);
  }

  /** Returns the value of another node's losing change. Undefined if there is none or the feed has no values. */
  lostValueOf(store: StoreShards, change: KeyChange): OldValue {
    if (store.definition.changes !== 'values') return undefined;
    const content = contentOf(change, undefined);
    if (content === undefined) return undefined;
    return content.type !== VALUE_TYPE.STRING || content.value.length > MAX_CHANGE_VALUE_BYTES
      ? content.type
      : content.value;
  }

  /** Call this directly after the event. */
  add(store: StoreShards, partition: number, old: OldValue): void {
    const { trace, batch } = this;
    if (trace === undefined && old === undefined && !store.isMerged) return;
    writeChangeNote(batch, store.definition.id, partition, store.nextSequence(partition), trace, old);
  }

  /** Like {@link add}, for a change to a collection of this type. */
  addDescription(store: StoreShards, partition: number, type: number, description: ByteWriter): void {
    const sequence = store.nextSequence(partition);
    writeChangeNote(this.batch, store.definition.id, partition, sequence, this.trace, type, description);
  }

  /** Call this directly after the units or the relink of a large collection, from which a feed cannot read its elements. */
  addCopy(store: StoreShards, partition: number, database: number, key: Uint8Array): void {
    if (!store.hasCompleteFeed) return;
    const { entry } = this;
    store.engine.read(store.engine.find(partition, database, key, 0, key.length), entry);
    const description = store.describer.ofCopy(entry);
    if (description !== undefined) this.addDescription(store, partition, entry.type, description);
  }
}
