import { ABSENT, type EntryRef } from '#libs/commands';
import type { StorageStatistics } from '../stats/statistics.js';
import type { EntryRemover } from '../stores/entry-remover.js';
import type { OperationScope } from './operation-scope.js';

/** Finds the entries of key arguments. It expires entries lazily and counts hits and misses. */
export class KeyLookup {
  /** The result of the last {@link forWrite}, and the engine's revision at that time. */
  private foundRef = ABSENT;
  private foundRevision = 0;

  constructor(
    private readonly scope: OperationScope,
    private readonly remover: EntryRemover,
    private readonly statistics: StorageStatistics,
  ) {}

  /** Counts a hit or a miss, and marks the entry as used for the eviction policy. */
  forRead(keyIndex: number): EntryRef {
    const { scope } = this;
    const ref = this.peek(keyIndex);
    if (ref !== ABSENT) this.touch(scope.partitionOf(keyIndex), ref);
    return ref;
  }

  /** Counts a hit or a miss, but does not mark the entry as used. */
  peek(keyIndex: number): EntryRef {
    const { scope } = this;
    const ref = this.findLive(scope.partitionOf(keyIndex), keyIndex, scope.database);
    if (ref === ABSENT) {
      this.statistics.misses++;
      scope.store.statistics.misses++;
    } else {
      this.statistics.hits++;
      scope.store.statistics.hits++;
    }
    return ref;
  }

  /** Marks the entry as used, but counts no hit or miss. */
  forWrite(keyIndex: number): EntryRef {
    const { scope } = this;
    const partition = scope.partitionOf(keyIndex);
    const ref = this.findLive(partition, keyIndex, scope.database);
    const { engine } = scope.store;
    if (ref !== ABSENT) this.touch(partition, ref);
    scope.foundIndex = keyIndex;
    this.foundRef = ref;
    this.foundRevision = engine.revision;
    return ref;
  }

  /** Whether {@link findAgain} needs no lookup. Index 0 can stand for any key, so its entry is not remembered. */
  isFound(keyIndex: number): boolean {
    const { scope } = this;
    return keyIndex === scope.foundIndex && keyIndex > 0 && scope.store.engine.revision === this.foundRevision;
  }

  /** Returns the live entry that {@link forWrite} has found, while that result is valid. */
  known(keyIndex: number): EntryRef | undefined {
    return this.isFound(keyIndex) && this.foundRef !== ABSENT ? this.foundRef : undefined;
  }

  /** Like {@link findLive} in the connection's database, but reuses the result of {@link forWrite} while it is valid. */
  findAgain(partition: number, keyIndex: number): EntryRef {
    return this.isFound(keyIndex) ? this.foundRef : this.findLive(partition, keyIndex, this.scope.database);
  }

  /** Returns the entry of a key, or ABSENT if it is missing or expired. A primary removes the expired entry. */
  findLive(partition: number, keyIndex: number, database: number): EntryRef {
    const { scope } = this;
    const { store } = scope;
    const { buffer, offsets, lengths } = scope.request;
    const ref = store.entries.find(partition, database, buffer, offsets[keyIndex], lengths[keyIndex]);
    if (ref === ABSENT && store.tier?.findsStubs === true) {
      const cold = store.tier.find(partition, database, buffer, offsets[keyIndex], lengths[keyIndex]);
      return cold === ABSENT || store.isExpired(partition, -cold, scope.nowMs) ? ABSENT : -cold;
    }
    if (ref === ABSENT || !store.isExpired(partition, ref, scope.nowMs)) return ref;
    // The transaction that has locked the key may have seen it before it expired.
    const isLocked =
      store.journal === undefined && store.transactions.isLocked(buffer, offsets[keyIndex], lengths[keyIndex]);
    if (isLocked || !scope.ownership.isServing(partition)) scope.hasMetExpired = true;
    else this.remover.remove(store, partition, ref, 'expired', database, buffer, offsets[keyIndex], lengths[keyIndex]);
    return ABSENT;
  }

  /** An entry on disk stays there, but is evicted from it later. */
  private touch(partition: number, ref: EntryRef): void {
    const { store, nowMs } = this.scope;
    if (ref > ABSENT) store.engine.touch(partition, ref, nowMs);
    else store.tier?.keys.touch(partition, -ref, nowMs);
  }
}
