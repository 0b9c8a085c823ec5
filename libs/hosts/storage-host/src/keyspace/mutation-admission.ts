/** Decides whether a command's mutations may be applied, and frees the memory that they need. */
import { ABSENT, type EntryRef } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';
import { MIN_AWAITED_BYTES } from '../memory/memory-waiters.js';
import { isRefused, type PressuredWrite } from '../memory/pressured-write.js';
import { editMemoryBytes, GRAIN_BYTES } from '../types/edit-memory.js';
import type { KeyMutation } from './key-mutation.js';
import type { OperationScope } from './operation-scope.js';
import type { WriteAdmission } from './write-admission.js';

/** An event's value also holds a header and a packed collection. */
const MAX_OPERATIONS_BYTES = BOUNDS.maxConfigurableValueBytes - 8 * 1024;
/** The estimate for the common case, in which the collection's size is not looked up. */
const ANY_ELEMENT_COUNT = Infinity;

export class MutationAdmission {
  constructor(
    private readonly scope: OperationScope,
    private readonly admission: WriteAdmission,
    private readonly pressured: PressuredWrite,
  ) {}

  /** Admits a mutation and those linked to it. Returns false if the error reply has been written or the operation must run again. */
  admit(first: KeyMutation): boolean {
    let mostBytes = 0;
    for (let mutation: KeyMutation | undefined = first; mutation !== undefined; mutation = mutation.next) {
      if (!this.isAllowed(mutation)) return false;
      mostBytes += this.bytesOf(mutation, ANY_ELEMENT_COUNT);
    }
    return mostBytes === 0 || this.scope.store.hasCapacityFor(mostBytes) || this.freeMemory(first);
  }

  private isAllowed(mutation: KeyMutation): boolean {
    const { admission } = this;
    const { operations, keyIndex } = mutation;
    const { length } = operations.out;
    if (length > MAX_OPERATIONS_BYTES) return admission.refuse('too large', length, keyIndex);
    if (mutation.exceedsStoreLimit) {
      const bytes = editMemoryBytes(
        mutation.type,
        operations.storeCount,
        operations.storeBytes,
        this.elementCount(mutation),
      );
      if (this.pressured.overdrawsNode(this.scope.store, bytes)) return admission.refuse('none', bytes, keyIndex);
    }
    return operations.storeCount === 0 || !admission.isKeyTooLong(keyIndex);
  }

  private freeMemory(first: KeyMutation): boolean {
    const { admission } = this;
    const { store, nowMs } = this.scope;
    const counts = this.elementCounts(first);
    const bytes = this.totalBytes(first, counts);
    // Few writes really need their grain, so it does not make a small write wait like a large one.
    const mayWait = !admission.hasChanged && bytes - GRAIN_BYTES >= MIN_AWAITED_BYTES;
    const outcome = this.pressured.freeMemoryForAll(store, bytes, 0, nowMs, mayWait);
    const isOverdrawn = isRefused(outcome) && this.scope.mayOverdraw && this.pressured.overdraw(store, bytes, nowMs);
    if (outcome !== 'made' && !isOverdrawn) return admission.refuse(outcome, bytes, first.keyIndex);
    if (this.elementCounts(first).every((count, nth) => count === counts[nth])) return true;
    // A collection was evicted for its own change. The command has decided on stale elements, so it runs again.
    return admission.refuse(admission.hasChanged ? 'none' : 'later', bytes, first.keyIndex);
  }

  /** Entries of one partition share their pages, so the number of partitions bounds how often the grain counts. */
  private totalBytes(first: KeyMutation, elementCounts: readonly number[]): number {
    let total = 0;
    let nth = 0;
    for (let mutation: KeyMutation | undefined = first; mutation !== undefined; mutation = mutation.next, nth++) {
      const bytes = this.bytesOf(mutation, elementCounts[nth]);
      total += bytes > 0 && nth > this.scope.ownership.partitionCount ? bytes - GRAIN_BYTES : bytes;
    }
    return total;
  }

  private elementCounts(first: KeyMutation): number[] {
    const counts: number[] = [];
    for (let mutation: KeyMutation | undefined = first; mutation !== undefined; mutation = mutation.next) {
      counts.push(this.elementCount(mutation));
    }
    return counts;
  }

  private bytesOf(mutation: KeyMutation, elementCount: number): number {
    if (!mutation.mayGrow || mutation.operations.storeCount === 0) return 0;
    const { request } = this.scope;
    const { storeCount, storeBytes } = mutation.operations;
    return request.lengths[mutation.keyIndex] + editMemoryBytes(mutation.type, storeCount, storeBytes, elementCount);
  }

  /** Returns the number of elements on which the mutation builds. */
  private elementCount(mutation: KeyMutation): number {
    if (mutation.isReplacing) return 0;
    const ref = this.find(mutation.keyIndex);
    if (ref === ABSENT) return 0;
    const { store, entry } = this.scope;
    store.engine.readHead(ref, entry);
    return store.engine.collections.countOf(entry.buffer, entry.valueOffset, entry.valueLength);
  }

  private find(keyIndex: number): EntryRef {
    const { scope } = this;
    const { buffer, offsets, lengths } = scope.request;
    return scope.store.engine.find(
      scope.partitionOf(keyIndex),
      scope.database,
      buffer,
      offsets[keyIndex],
      lengths[keyIndex],
    );
  }
}
