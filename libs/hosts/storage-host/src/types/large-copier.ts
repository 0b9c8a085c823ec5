import type { Request } from '#libs/commands';
import { CollectionDraft, type CollectionEntry, encodeEntryBody, type ValueType } from '#libs/data/engine';
import type { EventBatch } from '#libs/data/events';
import { ByteWriter } from '#libs/foundation/kernel';
import type { MemoryOutcome } from '../memory/memory-waiters.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StoreShards } from '../stores/store-shards.js';
import { logUnits } from './unit-records.js';

/** The memory freed per byte of the units, because trees take somewhat more than their content. */
const MEMORY_PER_BYTE = 1.5;
const GRAIN_BYTES = 16 * 1024;

/** A key of a database, as a range of bytes outside the store. */
export interface KeyPlace {
  readonly partition: number;
  readonly database: number;
  readonly buffer: Uint8Array;
  readonly offset: number;
  readonly length: number;
}

export interface LargeCopy {
  readonly source: KeyPlace;
  readonly target: KeyPlace;
  /** Whether the target takes over the source's trees. The caller must then remove the source. */
  readonly isMove: boolean;
}

/** Returns the location of an argument's key. */
export function placeOf(
  { buffer, offsets, lengths }: Request,
  keyIndex: number,
  partition: number,
  database: number,
): KeyPlace {
  return { partition, database, buffer, offset: offsets[keyIndex], length: lengths[keyIndex] };
}

/**
 * Copies a large collection to another key of its store. Its value is the root of trees, so the trees are rebuilt from
 * their units. They are built outside any entry first, so nothing changes if memory is short. Replicas receive the
 * units, of which the first replaces the target.
 *
 * A move keeps the trees instead. It frees the memory for a copy all the same, because replicas and replay build one.
 */
export class LargeCopier {
  private readonly body = new ByteWriter();

  constructor(
    private readonly batch: EventBatch,
    private readonly pressured: PressuredWrite,
  ) {}

  /** See `Collections.isLongerThan`. The source must exist and be large. */
  isLongerThan({ engine }: StoreShards, source: KeyPlace, bytes: number): boolean {
    const entry = engine.collectionEntry();
    bind(entry, source);
    return engine.collections.isLongerThan(entry, bytes);
  }

  /** Returns the outcome and the bytes needed. The source must exist, be large, and differ from the target. */
  copy(store: StoreShards, { source, target, isMove }: LargeCopy, nowMs: number): [MemoryOutcome, number] {
    const { partition } = target;
    const entry = store.engine.collectionEntry();
    bind(entry, source);
    const type = entry.type as ValueType;
    const { expiresAtMs } = entry;
    const { count, bytes } = this.measure(store, entry);
    const neededBytes = Math.ceil(bytes * MEMORY_PER_BYTE) + GRAIN_BYTES;
    const hasMemory =
      this.pressured.freeMemory(store, neededBytes, nowMs) ||
      (isMove && this.pressured.overdraw(store, neededBytes, nowMs));
    if (!hasMemory) return ['none', neededBytes];
    bind(entry, source);
    // Freeing memory may have evicted the collection itself.
    if (!entry.isPresent) return ['none', neededBytes];
    const stamp = store.sequenceIn(partition) + 1;
    const draft = isMove ? this.restamp(store, entry, stamp) : this.build(store, entry, type, stamp);
    if (draft === undefined) return ['none', neededBytes];
    const version = (store.sequenceIn(partition) + count) & 0xffff;
    if (!this.store(store, partition, version, type, expiresAtMs, target, draft, nowMs)) {
      if (!isMove) store.engine.collections.release(draft.buffer, 0);
      return ['none', neededBytes];
    }
    if (isMove) {
      bind(entry, source);
      store.engine.disown(source.partition, entry);
    }
    bind(entry, target);
    logUnits(this.batch, store, partition, entry);
    return ['made', neededBytes];
  }

  /** Counts the records that a collection needs, and the bytes of its units. */
  private measure({ engine }: StoreShards, entry: CollectionEntry): { count: number; bytes: number } {
    const position = { index: 0, offset: 0 };
    let count = 0;
    let bytes = 0;
    for (;;) {
      const unit = engine.collections.nextUnit(entry, entry.type, position);
      if (unit === undefined) return { count, bytes };
      if (position.offset === 0) count++;
      bytes += unit.length;
    }
  }

  /** Returns the entry's root with another stamp. */
  private restamp({ engine }: StoreShards, entry: CollectionEntry, stamp: number): CollectionDraft {
    const draft = new CollectionDraft();
    draft.store(entry.type as ValueType, entry.buffer, entry.valueOffset, entry.valueLength);
    engine.collections.setStamp(draft, stamp);
    return draft;
  }

  /**
   * Builds a duplicate of the collection without an entry. Returns undefined, and leaves nothing allocated, if memory
   * is short.
   */
  private build(
    { engine }: StoreShards,
    entry: CollectionEntry,
    type: ValueType,
    stamp: number,
  ): CollectionDraft | undefined {
    const { collections } = engine;
    const draft = new CollectionDraft();
    const position = { index: 0, offset: 0 };
    collections.beginRebuild();
    for (;;) {
      const unit = collections.nextUnit(entry, type, position);
      if (unit === undefined && collections.setStamp(draft, stamp)) return draft;
      if (unit !== undefined && collections.rebuild(draft, type, unit)) continue;
      if (draft.valueLength > 0) collections.release(draft.buffer, 0);
      return undefined;
    }
  }

  private store(
    store: StoreShards,
    partition: number,
    version: number,
    type: ValueType,
    expiresAtMs: number,
    { database, buffer, offset, length }: KeyPlace,
    draft: CollectionDraft,
    nowMs: number,
  ): boolean {
    const { body } = this;
    body.reset();
    const { buffer: value, valueLength } = draft;
    encodeEntryBody(body, database, type, expiresAtMs, buffer, offset, length, value, 0, valueLength);
    return store.entries.setBuilt(partition, version, body.buffer, body.length, nowMs);
  }
}

function bind(entry: CollectionEntry, { partition, database, buffer, offset, length }: KeyPlace): void {
  entry.bind(partition, database, buffer, offset, length);
}
