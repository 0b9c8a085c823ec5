/**
 * Changes a part of a long string. It records only that part and, if possible, changes the entry in place. Where a reader of
 * the log needs more, it stores and records the whole value.
 */
import { type EntryRef, KEEP_TTL } from '#libs/commands';
import { MAX_CHANGE_VALUE_BYTES } from '#libs/data/change-feed';
import { EntryView } from '#libs/data/engine';
import { bodyWithRange, EVENT_KINDS, type RangeChange, writeRangeChange } from '#libs/data/events';
import type { KeyWriter, KeyWriterParts } from './key-writer.js';

/** For a history, one change in `length / BYTES_PER_RANGE` records the whole string, and at least one in MAX_RANGES. */
const BYTES_PER_RANGE = 128;
const MAX_RANGES = 65_536;
/** Multiples of the golden ratio are spread evenly, even if a key gets only every nth sequence. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

export class RangeWriter {
  private readonly entry = new EntryView();

  constructor(
    private readonly parts: KeyWriterParts,
    private readonly writer: KeyWriter,
  ) {}

  /** See `Keyspace.setRange`. */
  write(keyIndex: number, ref: EntryRef, start: number, bytes: Uint8Array): boolean {
    const { entry } = this;
    const { scope } = this.parts;
    const partition = scope.partitionOf(keyIndex);
    scope.store.read(ref, entry);
    const change = { previousLength: entry.valueLength, start, bytes };
    if (this.mayRecordRange(keyIndex) && this.recordAndApply(partition, ref, change)) return true;
    // A refused attempt may have moved the entry.
    scope.store.read(this.parts.lookup.findLive(partition, keyIndex, scope.database), entry);
    const body = bodyWithRange(entry.buffer, entry, change);
    const length = Math.max(change.previousLength, start + bytes.length);
    return this.writer.setString(keyIndex, body, body.length - length, length, KEEP_TTL);
  }

  private mayRecordRange(keyIndex: number): boolean {
    const { scope, events, expiry } = this.parts;
    const { tier, definition } = scope.store;
    // A replica of a tiered store may have the string on disk.
    if (!events.recordsRanges || tier !== undefined) return false;
    if (definition.historyMs > 0 && (!events.recordsRangesForHistory || this.isBaseDue(keyIndex))) return false;
    if (definition.changes === 'values' && this.entry.valueLength <= MAX_CHANGE_VALUE_BYTES) return false;
    // A range record keeps the expiry, but a lowered maximum TTL may have to shorten it.
    const partition = scope.partitionOf(keyIndex);
    const createdAtMs = expiry.creationTimeMs(partition, keyIndex);
    return expiry.forWrite(partition, keyIndex, KEEP_TTL, createdAtMs) === this.entry.expiresAtMs;
  }

  /** Bounds the ranges that GETAT has to replay, without a counter for each key. */
  private isBaseDue(keyIndex: number): boolean {
    const { scope } = this.parts;
    const draw = (scope.store.sequenceIn(scope.partitionOf(keyIndex)) * GOLDEN_RATIO) % 1;
    return draw * Math.min(this.entry.valueLength / BYTES_PER_RANGE, MAX_RANGES) < 1;
  }

  /** Returns false, with nothing changed, if the string needs a new block and memory must be freed for it. */
  private recordAndApply(partition: number, ref: EntryRef, change: RangeChange): boolean {
    const { entry } = this;
    const { scope, events, remover, admission } = this.parts;
    const { store } = scope;
    store.notifyObservers(partition, scope.database, entry.buffer, entry.keyOffset, entry.keyLength);
    store.journal?.saveRange(store, partition, ref, change.start, change.bytes.length);
    const sequence = store.nextSequence(partition);
    events.begin(EVENT_KINDS.entryRangeSet, 0, store.definition.id, partition, sequence);
    writeRangeChange(events.writer, entry.buffer, entry, change);
    if (!this.apply(partition, ref, sequence & 0xffff, change)) {
      events.cancel();
      store.returnSequence(partition);
      return false;
    }
    events.end();
    if (store.isNoted) {
      const needsOldValue = store.isMerged || store.definition.changes === 'values';
      remover.notes.add(store, partition, needsOldValue ? 'left out' : undefined);
    }
    store.statistics.sets++;
    admission.hasChanged = true;
    return true;
  }

  private apply(partition: number, ref: EntryRef, version: number, change: RangeChange): boolean {
    const { entry } = this;
    const { store, nowMs } = this.parts.scope;
    const { start, bytes } = change;
    const growth = Math.max(0, start + bytes.length - entry.valueLength);
    if (growth > 0 && entry.bodyLength + growth > store.marks.largestEntryBytes) return false;
    if (store.entries.setRange(partition, ref, version, start, bytes, nowMs)) return true;
    if (!store.hasCapacityFor(growth)) return false;
    const body = bodyWithRange(entry.buffer, entry, change);
    return store.entries.set(partition, version, body, 0, body.length, nowMs);
  }
}
