/**
 * Changes a part of a long string. It records only that part and, if possible, changes the entry in place. Where a reader of
 * the log needs more, it stores and records the whole value.
 */
import { ABSENT, type EntryRef, KEEP_TTL, NO_EXPIRY } from '#libs/commands';
import { MAX_CHANGE_VALUE_BYTES } from '#libs/data/change-feed';
import { EntryView, VALUE_TYPE } from '#libs/data/engine';
import { bodyWithRange, EVENT_KINDS, type RangeChange, writeRangeChange } from '#libs/data/events';
import { BOUNDS } from '#libs/foundation/kernel';
import type { AwaitableMemory } from '../memory/memory-waiters.js';
import type { KeyWriter, KeyWriterParts } from './key-writer.js';
import { ENTRY_OVERHEAD_BYTES } from './write-admission.js';

/** The most spare capacity that the engine gives a string that grows, as a share of its length. */
const SPARE_SHARE = 1 / 8;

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
    if (ref === ABSENT) return this.create(keyIndex, start, bytes);
    const { entry } = this;
    const { scope } = this.parts;
    const partition = scope.partitionOf(keyIndex);
    scope.store.read(ref, entry);
    const change = { previousLength: entry.valueLength, start, bytes };
    const length = Math.max(change.previousLength, start + bytes.length);
    if (this.mayRecordRange(keyIndex, length)) {
      if (this.recordAndApply(partition, ref, change, false)) return true;
      if (length >= BOUNDS.largeBytes && length > change.previousLength)
        return this.growUnderPressure(keyIndex, change);
    }
    // A refused attempt may have moved the entry.
    scope.store.read(this.parts.lookup.findLive(partition, keyIndex, scope.database), entry);
    const body = bodyWithRange(entry.buffer, entry, change);
    return this.writer.setString(keyIndex, body, body.length - length, length, KEEP_TTL);
  }

  /** Records an empty string and then the range, so that the zeros before it are neither logged nor replicated. */
  private create(keyIndex: number, start: number, bytes: Uint8Array): boolean {
    const { scope, lookup, admission } = this.parts;
    const length = start + bytes.length;
    const entryBytes = scope.request.lengths[keyIndex] + length + ENTRY_OVERHEAD_BYTES;
    const outcome = this.freeMemory(entryBytes);
    if (outcome !== 'made') return admission.refuse(outcome, entryBytes, keyIndex);
    if (!this.recordsRanges(keyIndex, 0, length)) {
      const whole = new Uint8Array(length);
      whole.set(bytes, start);
      return this.writer.setString(keyIndex, whole, 0, length, NO_EXPIRY);
    }
    if (!this.writer.setString(keyIndex, bytes, 0, 0, NO_EXPIRY)) return false;
    const ref = lookup.findLive(scope.partitionOf(keyIndex), keyIndex, scope.database);
    if (this.write(keyIndex, ref, start, bytes)) return true;
    this.writer.delete(keyIndex);
    return false;
  }

  /** Frees memory for the growth alone, because storing the whole value would copy, log and replicate all of it. */
  private growUnderPressure(keyIndex: number, change: RangeChange): boolean {
    const { scope, lookup, admission } = this.parts;
    const partition = scope.partitionOf(keyIndex);
    const length = change.start + change.bytes.length;
    const entryBytes = scope.request.lengths[keyIndex] + length + ENTRY_OVERHEAD_BYTES;
    if (entryBytes > scope.store.marks.largestEntryBytes) return admission.refuse('too large', entryBytes, keyIndex);
    const growth = length - change.previousLength + ENTRY_OVERHEAD_BYTES;
    let neededBytes = growth + Math.ceil(length * SPARE_SHARE);
    let outcome = this.freeMemory(neededBytes);
    if (outcome === 'none' || outcome === 'too large') outcome = this.freeMemory((neededBytes = growth));
    if (outcome !== 'made') return admission.refuse(outcome, neededBytes, keyIndex);
    const ref = lookup.findLive(partition, keyIndex, scope.database);
    // If the string itself was evicted, the command must start again.
    if (ref === ABSENT) return admission.refuse(admission.hasChanged ? 'none' : 'later', entryBytes, keyIndex);
    scope.store.read(ref, this.entry);
    return this.recordAndApply(partition, ref, change, true) || admission.refuse('none', growth, keyIndex);
  }

  private freeMemory(bytes: number): AwaitableMemory {
    const { scope, pressured, admission } = this.parts;
    return pressured.freeMemoryForAll(scope.store, bytes, 0, scope.nowMs, !admission.hasChanged);
  }

  /** Whether the store's readers can do without the whole value. `length` is that after the change. */
  private recordsRanges(keyIndex: number, previousLength: number, length: number): boolean {
    const { tier, definition } = this.parts.scope.store;
    // A replica of a tiered store may have the string on disk.
    if (tier !== undefined) return false;
    if (definition.historyMs > 0 && this.isBaseDue(keyIndex, length)) return false;
    return definition.changes !== 'values' || previousLength === 0 || previousLength > MAX_CHANGE_VALUE_BYTES;
  }

  private mayRecordRange(keyIndex: number, length: number): boolean {
    const { scope, expiry } = this.parts;
    if (!this.recordsRanges(keyIndex, this.entry.valueLength, length)) return false;
    // A range record keeps the expiry, but a lowered maximum TTL may have to shorten it.
    const partition = scope.partitionOf(keyIndex);
    const createdAtMs = expiry.creationTimeMs(partition, keyIndex);
    return expiry.forWrite(partition, keyIndex, KEEP_TTL, createdAtMs) === this.entry.expiresAtMs;
  }

  /** Bounds the ranges that GETAT has to replay, without a counter for each key. */
  private isBaseDue(keyIndex: number, length: number): boolean {
    const { scope } = this.parts;
    const draw = (scope.store.sequenceIn(scope.partitionOf(keyIndex)) * GOLDEN_RATIO) % 1;
    return draw * Math.min(length / BYTES_PER_RANGE, MAX_RANGES) < 1;
  }

  /** Returns false, with nothing changed, if the string needs a new block and memory must be freed for it. */
  private recordAndApply(partition: number, ref: EntryRef, change: RangeChange, isAdmitted: boolean): boolean {
    const { entry } = this;
    const { scope, events, remover, admission } = this.parts;
    const { store } = scope;
    store.notifyObservers(partition, scope.database, entry.buffer, entry.keyOffset, entry.keyLength);
    store.journal?.saveRange(store, partition, ref, change.start, change.bytes.length);
    const sequence = store.nextSequence(partition);
    events.begin(EVENT_KINDS.entryRangeSet, 0, store.definition.id, partition, sequence);
    writeRangeChange(events.writer, entry.buffer, entry, change);
    if (!this.apply(partition, ref, sequence & 0xffff, change, isAdmitted)) {
      events.cancel();
      store.returnSequence(partition);
      return false;
    }
    events.end();
    if (store.isNoted) {
      const needsOldValue = store.isMerged || store.definition.changes === 'values';
      remover.notes.add(store, partition, needsOldValue ? VALUE_TYPE.STRING : undefined);
    }
    store.statistics.sets++;
    admission.hasChanged = true;
    return true;
  }

  private apply(partition: number, ref: EntryRef, version: number, change: RangeChange, isAdmitted: boolean): boolean {
    const { entry } = this;
    const { store, nowMs } = this.parts.scope;
    const { start, bytes } = change;
    const growth = Math.max(0, start + bytes.length - entry.valueLength);
    if (growth > 0 && entry.bodyLength + growth > store.marks.largestEntryBytes) return false;
    if (store.entries.setRange(partition, ref, version, start, bytes, nowMs)) return true;
    if (!isAdmitted && !store.hasCapacityFor(growth)) return false;
    const body = bodyWithRange(entry.buffer, entry, change);
    return store.entries.set(partition, version, body, 0, body.length, nowMs);
  }
}
