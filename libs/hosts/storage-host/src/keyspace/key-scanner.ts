import { ABSENT, type Collection, type EntryRef, type EntryView, type LabelChoice } from '#libs/commands';
import { CURSOR_PREFIX_SPAN } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import { isStagingKey } from '#libs/data/events';
import type { OperationScope } from './operation-scope.js';

/** Random picks before {@link KeyScanner.random} falls back to a linear search. */
const MAX_RANDOM_ATTEMPTS = 16;

/** Counts, samples and iterates the entries of the operation's database. It never changes an entry. */
export class KeyScanner {
  constructor(
    private readonly scope: OperationScope,
    private readonly rng: Rng,
  ) {}

  /** The count includes expired entries that have not been removed yet. */
  size(database = this.scope.database): number {
    const { store, partitions, partitionCount } = this.scope;
    let total = 0;
    for (let i = 0; i < partitionCount; i++) total += store.keyCount(partitions[i], database);
    return total;
  }

  sizes(): [database: number, keys: number][] {
    const sizes = this.scope.store.databases().map((database): [number, number] => [database, this.size(database)]);
    return sizes.filter(([, keys]) => keys > 0);
  }

  random(): EntryRef {
    const total = this.size();
    if (total === 0) return ABSENT;
    for (let attempt = 0; attempt < MAX_RANDOM_ATTEMPTS; attempt++) {
      const partition = this.partitionAtRank(this.rng.nextU32() % total);
      const ref = this.scope.store.randomEntry(partition, this.rng.nextU32());
      if (ref !== ABSENT && this.isVisible(partition, ref)) return ref;
    }
    return this.firstVisible();
  }

  /** Returns the next cursor. */
  scan(cursor: number, count: number, visit: (view: EntryView) => void): number {
    const { store, database, ownership, entry } = this.scope;
    let partition = Math.floor(cursor / CURSOR_PREFIX_SPAN);
    let prefix = cursor % CURSOR_PREFIX_SPAN;
    let seen = 0;
    const visitLive = (ref: EntryRef): void => {
      seen++;
      if (this.isVisible(partition, ref)) visit(entry);
    };
    for (const following of this.partitionsAfter(partition)) {
      const next = store.scan(partition, database, prefix, count - seen, visitLive);
      if (next >= 0) return partition * CURSOR_PREFIX_SPAN + next;
      partition = following;
      prefix = 0;
      if (seen >= count) break;
    }
    return partition >= ownership.partitionCount ? 0 : partition * CURSOR_PREFIX_SPAN;
  }

  /**
   * A scan continues in the operation's later partitions, which are in ascending order. If it has only one, the scan continues
   * for as long as this node serves the next. The last result is not scanned.
   */
  private *partitionsAfter(first: number): Iterable<number> {
    const { store, ownership, partitions, partitionCount } = this.scope;
    if (partitionCount > 1) {
      for (let i = 0; i < partitionCount; i++) if (partitions[i] > first) yield partitions[i];
      return yield ownership.partitionCount;
    }
    // A draft's changes to other partitions are not visible here.
    const isDraft = store.journal !== undefined;
    for (let next = first + 1; next <= ownership.partitionCount; next++) {
      yield next;
      if (isDraft || next === ownership.partitionCount || !ownership.decides(next, store.factor)) return;
    }
  }

  forEach(visit: (view: EntryView) => void, slot?: number): void {
    const { store, partitions, partitionCount, database, entry } = this.scope;
    for (let i = 0; i < partitionCount; i++) {
      const partition = partitions[i];
      if (store.count(partition, database) === 0) continue;
      if (slot !== undefined && partition !== store.partitionOfSlot(slot)) continue;
      store.forEach(partition, (ref) => {
        if (!this.isVisible(partition, ref)) return;
        if (slot === undefined || slot === store.slotOf(entry.buffer, entry.keyOffset, entry.keyLength)) visit(entry);
      });
    }
  }

  forEachLabelled(choices: readonly LabelChoice[], visit: (key: string, elements: Collection) => void): void {
    const { store, partitions, partitionCount, database, ownership } = this.scope;
    const own =
      partitionCount === ownership.partitionCount ? undefined : new Set(partitions.subarray(0, partitionCount));
    for (const series of store.labels.candidates(database, choices)) {
      const ref = own?.has(series.partition) === false ? ABSENT : store.labels.find(series);
      const elements = ref !== ABSENT && this.isVisible(series.partition, ref) ? store.labels.open(ref) : undefined;
      if (elements !== undefined) visit(series.key, elements);
    }
  }

  /** Whether the entry is live and in the operation's database. Leaves the entry in the scope's view. */
  private isVisible(partition: number, ref: EntryRef): boolean {
    const { store, entry, database, nowMs } = this.scope;
    store.readHead(ref, entry);
    if (store.homes?.isStray(partition, entry.buffer, entry.keyOffset, entry.keyLength) === true) return false;
    return entry.database === database && !isStagingKey(entry.buffer, entry) && !store.isExpired(partition, ref, nowMs);
  }

  /** Returns the partition that holds entry number `rank`, counting through the operation's partitions in order. */
  private partitionAtRank(rank: number): number {
    const { store, partitions, partitionCount, database } = this.scope;
    let rest = rank;
    for (let i = 0; i < partitionCount; i++) {
      rest -= store.keyCount(partitions[i], database);
      if (rest < 0) return partitions[i];
    }
    return partitions[0];
  }

  private firstVisible(): EntryRef {
    const { store, partitions, partitionCount, database } = this.scope;
    let found: EntryRef = ABSENT;
    for (let i = 0; i < partitionCount && found === ABSENT; i++) {
      const partition = partitions[i];
      if (store.count(partition, database) === 0) continue;
      store.forEach(partition, (ref) => {
        if (found === ABSENT && this.isVisible(partition, ref)) found = ref;
      });
    }
    return found;
  }
}
