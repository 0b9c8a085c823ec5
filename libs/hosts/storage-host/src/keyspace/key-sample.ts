/**
 * Samples a partition's entries in proportion to their size (threshold sampling; Duffield, Lund and Thorup, 2005). Each
 * entry draws a priority: its weight divided by a random number up to 1. The sample is the entries whose priority reaches
 * the threshold, which doubles whenever the sample is full. So an entry's chance is its weight divided by the final
 * threshold, and an entry at least that heavy is certain.
 *
 * The walk passes every record, because only that finds all large values. It skips the short ones that would be rejected.
 */
import { type KeyFilter, LARGE_VALUE_BYTES, type SampledEntry, type SampleSize } from '#libs/commands';
import { type EntryRef, EntryView, type SizeBudget, type StoreEngine } from '#libs/data/engine';
import { isStagingKey } from '#libs/data/events';
import type { StoreShards } from '../stores/store-shards.js';
import { readStubLength } from '../tier/stub.js';

/** Smaller entries all have this weight, so that the counts of small keys are estimated well too. */
const MIN_WEIGHT_BYTES = 1024;
/** At most this many short entries are shown to the filter for each one that the sample can hold. */
const MAX_FILTERED_PER_SAMPLE = 16;
/** After this many elements of a partition's large collections, the others are estimated. */
const MAX_MEASURED_ELEMENTS = 262_144;

export interface SampleRequest {
  readonly store: StoreShards;
  readonly partition: number;
  readonly nowMs: number;
  readonly size: SampleSize;
  readonly filter: KeyFilter;
}

interface Candidate {
  /** Negative for an entry on disk. */
  readonly ref: EntryRef;
  /** Its memory, or the length of its value on disk. 0 for a short entry, which is measured only if it stays in the sample. */
  readonly size: number;
  readonly priority: number;
}

export class KeySample {
  private candidates: Candidate[] = [];
  private readonly count: number;
  private readonly budget: SizeBudget = {
    elements: MAX_MEASURED_ELEMENTS,
    exactBelowBytes: LARGE_VALUE_BYTES,
    estimatedTrees: 0,
  };
  /** The collections whose size is an estimate. They are large, so all of them are candidates. */
  private readonly estimated = new Set<EntryRef>();
  private threshold = MIN_WEIGHT_BYTES;
  /** The seed is fixed, so an unchanged store gives the same figures again. */
  private randomState: number;

  constructor(private readonly request: SampleRequest) {
    const { store, partition, size } = request;
    const keys = store.count(partition);
    this.count = size(keys);
    const excess = keys / (this.count * MAX_FILTERED_PER_SAMPLE);
    while (this.threshold < Math.min(excess * MIN_WEIGHT_BYTES, LARGE_VALUE_BYTES)) this.threshold *= 2;
    this.randomState = Math.imul(partition + 1, 0x9e3779b1);
  }

  draw(visit: (entry: SampledEntry) => void): void {
    const { store, partition, nowMs } = this.request;
    const { engine, tier } = store;
    const view = new EntryView();
    this.walkMemory(engine);
    if (tier !== undefined) this.walkDisk(tier.keys);
    for (const { ref, size } of this.candidates) {
      store.readHead(ref, view);
      if (isStagingKey(view.buffer, view) || store.isExpired(partition, ref, nowMs)) continue;
      if (store.homes?.isStray(partition, view.buffer, view.keyOffset, view.keyLength) === true) continue;
      const standsFor = Math.max(1, this.threshold / Math.max(size, MIN_WEIGHT_BYTES));
      const expires = store.effectiveExpiryMs(partition, ref) !== 0;
      const isEstimated = this.estimated.has(ref);
      if (ref < 0)
        visit({ view, standsFor, expires, isEstimated, bytes: tier?.keys.bytesOf(-ref) ?? 0, diskBytes: size });
      else visit({ view, standsFor, expires, isEstimated, bytes: size || engine.bytesOf(ref), diskBytes: 0 });
    }
  }

  private walkMemory(engine: StoreEngine): void {
    const { partition, filter } = this.request;
    const records = engine.records(partition);
    let shortChance = MIN_WEIGHT_BYTES / this.threshold;
    records.shortToSkip = this.failuresAt(shortChance);
    while (records.next()) {
      const { isShort, ref } = records;
      records.readKey();
      if (filter.accepts(records)) {
        // A short entry that was not skipped has drawn a number below its chance.
        if (isShort) this.offer(ref, 0, shortChance * this.random());
        else this.offer(ref, this.measure(engine, ref), this.random());
      }
      if (!isShort) continue;
      shortChance = MIN_WEIGHT_BYTES / this.threshold;
      records.shortToSkip = this.failuresAt(shortChance);
    }
  }

  private measure(engine: StoreEngine, ref: EntryRef): number {
    const { estimatedTrees } = this.budget;
    const bytes = engine.bytesOf(ref, this.budget);
    if (this.budget.estimatedTrees > estimatedTrees) this.estimated.add(ref);
    return bytes;
  }

  private walkDisk(keys: StoreEngine): void {
    const { partition, filter } = this.request;
    for (const records = keys.records(partition); records.next();) {
      records.readKey();
      const size = readStubLength(records.buffer, records.keyOffset + records.keyLength);
      const drawn = this.random();
      if (priorityOf(size, drawn) >= this.threshold && filter.accepts(records)) this.offer(-records.ref, size, drawn);
    }
  }

  private offer(ref: EntryRef, size: number, drawn: number): void {
    const priority = priorityOf(size, drawn);
    if (priority < this.threshold) return;
    this.candidates.push({ ref, size, priority });
    while (this.candidates.length >= this.count && this.threshold < LARGE_VALUE_BYTES) {
      this.threshold *= 2;
      this.candidates = this.candidates.filter((each) => each.priority >= this.threshold);
    }
  }

  /** Draws the number of failures before the first success. */
  private failuresAt(chance: number): number {
    return chance === 1 ? 0 : (Math.log(this.random()) / Math.log(1 - chance)) | 0;
  }

  /** Returns a number above 0 and up to 1. */
  private random(): number {
    this.randomState = (Math.imul(this.randomState, 1664525) + 1013904223) | 0;
    return ((this.randomState >>> 8) + 1) / 2 ** 24;
  }
}

function priorityOf(size: number, drawn: number): number {
  return Math.max(size, MIN_WEIGHT_BYTES) / drawn;
}
