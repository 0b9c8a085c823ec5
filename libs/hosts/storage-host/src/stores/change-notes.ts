import { MAX_CHANGE_VALUE_BYTES } from '#libs/data/change-feed';
import { ABSENT, type EntryRef, EntryView, VALUE_TYPE } from '#libs/data/engine';
import { type EventBatch, writeChangeNote } from '#libs/data/events';
import { contentOf, type KeyChange } from '#libs/durability/conflicts';
import type { StoreShards } from './store-shards.js';

/** What an entry had before; `left out` where that is too long, or no string. */
export type OldValue = Uint8Array | 'left out' | undefined;

/**
 * Adds to events what would be lost otherwise: the value that an entry had before, where the store's feed has values or its conflicts
 * are merged, and the trace of a sampled operation.
 */
export class ChangeNotes {
  /** The trace id of the operation that is being executed, if it has one. */
  trace: Uint8Array | undefined;
  private readonly entry = new EntryView();

  constructor(private readonly batch: EventBatch) {}

  /** To be asked before the entry changes. */
  valueOf(store: StoreShards, ref: EntryRef): OldValue {
    if ((store.definition.changes !== 'values' && !store.isMerged) || ref === ABSENT) return undefined;
    const { entry } = this;
    store.engine.read(ref, entry);
    const { type, buffer, valueOffset, valueLength } = entry;
    if (type !== VALUE_TYPE.STRING || valueLength > MAX_CHANGE_VALUE_BYTES) return 'left out';
    return buffer.slice(valueOffset, valueOffset + valueLength);
  }

  /** What another node had made of an entry, and is lost; undefined where nobody is to hear of it. */
  lostValueOf(store: StoreShards, change: KeyChange): OldValue {
    if (store.definition.changes !== 'values') return undefined;
    const content = contentOf(change, undefined);
    if (content === undefined) return undefined;
    return content.type !== VALUE_TYPE.STRING || content.value.length > MAX_CHANGE_VALUE_BYTES
      ? 'left out'
      : content.value;
  }

  /** To be called right behind the event. */
  add(store: StoreShards, partition: number, old: OldValue): void {
    const { trace, batch } = this;
    if (trace === undefined && old === undefined && !store.isMerged) return;
    const isLeftOut = old === 'left out';
    const value = isLeftOut ? undefined : old;
    writeChangeNote(batch, store.definition.id, partition, store.nextSequence(partition), trace, value, isLeftOut);
  }
}
