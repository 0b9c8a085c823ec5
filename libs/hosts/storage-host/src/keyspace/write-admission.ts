import { ABSENT } from '#libs/commands';
import { STORE_LIMITS } from '#libs/control/cluster';
import { EntryView } from '#libs/data/engine';
import { BOUNDS, errorText, type ErrorCode } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { AwaitableMemory } from '../memory/memory-waiters.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import { keyName } from '../stores/key-name.js';
import type { OperationScope } from './operation-scope.js';

/** Upper bound of the memory that an entry needs besides its key and value. */
export const ENTRY_OVERHEAD_BYTES = 64;
/** Upper bound of the further memory that new entries need in each partition: a log page and an index page. */
const PARTITION_GRAIN_BYTES = 8 * 1024;
/** The size of an entry's expiry time. */
const EXPIRY_BYTES = 8;

/**
 * Frees memory for a write before any of it is stored. That is needed for a large value, whose event is expensive to
 * encode, and for several entries that must be stored atomically. An overwritten entry needs memory only for its
 * growth. If memory is short, the operation either waits or gets an error reply.
 */
export class WriteAdmission {
  /** Whether the operation has changed anything. Once it has, it can no longer wait and be retried. */
  hasChanged = false;
  /** Whether the operation must run again once memory is free. */
  awaitsMemory = false;
  /** Whether it waits only for the memory that is reserved for writes which are being replicated. */
  awaitsReplication = false;
  private readonly entry = new EntryView();

  constructor(
    private readonly scope: OperationScope,
    private readonly reply: ReplyWriter,
    private readonly pressured: PressuredWrite,
  ) {}

  /** Prepares for the next operation. */
  reset(): void {
    this.hasChanged = false;
    this.awaitsMemory = false;
    this.awaitsReplication = false;
  }

  /** Also writes the error reply if the key is too long. */
  isKeyTooLong(keyIndex: number): boolean {
    if (this.scope.request.lengths[keyIndex] <= BOUNDS.maxKeyBytes) return false;
    this.reply.error(`ERR key exceeds ${BOUNDS.maxKeyBytes} bytes`);
    return true;
  }

  /** Admits one large value of the request. */
  admitLarge(keyIndex: number, valueLength: number): boolean {
    if (this.hasChanged) return true;
    const { store, request, nowMs } = this.scope;
    const payloadBytes = request.lengths[keyIndex] + valueLength;
    const bytes = payloadBytes + ENTRY_OVERHEAD_BYTES;
    // Check the whole entry first, so that nothing is evicted for an entry that can never fit.
    if (bytes > store.marks.largestEntryBytes) return this.refuse('too large', payloadBytes, keyIndex);
    if (store.hasCapacityFor(bytes)) return true;
    const growth = this.growthOf(keyIndex, valueLength);
    const outcome = growth === 0 ? 'made' : this.pressured.awaited.make(store, growth, nowMs);
    // The entry may fit even if nothing can be evicted.
    if (outcome === 'made' || outcome === 'none') return true;
    return this.refuse(outcome, outcome === 'too large' ? payloadBytes : growth, keyIndex);
  }

  /** Admits all key-value pairs in the arguments from `first` up to `end`, or none of them. */
  admitPairs(first: number, end: number, setsExpiry: boolean): boolean {
    const { store, request, ownership, nowMs } = this.scope;
    const { lengths } = request;
    let bytes = 0;
    for (let i = first; i < end; i += 2) {
      if (this.isKeyTooLong(i)) return false;
      const payloadBytes = lengths[i] + lengths[i + 1];
      const entryBytes = payloadBytes + ENTRY_OVERHEAD_BYTES;
      if (entryBytes > store.marks.largestEntryBytes) return this.refuse('too large', payloadBytes, i);
      bytes += entryBytes;
    }
    if (store.hasCapacityFor(bytes)) return true;

    let totalGrowth = 0;
    let growingEntries = 0;
    for (let i = first; i < end; i += 2) {
      // An expiry can make an entry longer, even if its value keeps its length.
      const growth = this.growthOf(i, lengths[i + 1] + (setsExpiry ? EXPIRY_BYTES : 0));
      totalGrowth += growth;
      if (growth > 0) growingEntries++;
    }
    if (totalGrowth === 0) return true;
    const grainBytes = Math.min(growingEntries, ownership.partitionCount) * PARTITION_GRAIN_BYTES;
    const outcome = this.pressured.freeMemoryForAll(store, totalGrowth, grainBytes, nowMs, !this.hasChanged);
    return outcome === 'made' || this.refuse(outcome, totalGrowth, first, 'ENTRIES_TOO_LARGE');
  }

  /** Handles a write of `bytes` that does not fit: makes the operation wait, or writes the error reply. */
  refuse(outcome: AwaitableMemory, bytes: number, keyIndex: number, tooLarge: ErrorCode = 'ENTRY_TOO_LARGE'): false {
    const { scope, reply } = this;
    const { store, request, database } = scope;
    const { definition, statistics } = store;
    const mayWait = outcome === 'none' && !this.hasChanged && store.journal === undefined;
    if (outcome === 'later' || (mayWait && this.pressured.awaitsCompression(store))) {
      const { buffer, offsets, lengths } = request;
      const name = keyName(definition.id, database, buffer, offsets[keyIndex], lengths[keyIndex]);
      this.pressured.awaited.add(name, store, bytes);
      this.awaitsMemory = true;
    } else if (mayWait && store.awaitsPeers(bytes)) {
      this.awaitsMemory = this.awaitsReplication = true;
    } else if (outcome === 'busy') {
      reply.error(errorText('NODE_BUSY'));
    } else {
      statistics.refusals++;
      const maxBytes = Math.max(0, this.pressured.largestNow(store) - ENTRY_OVERHEAD_BYTES);
      const details = `${bytes} bytes, and store '${definition.name}' takes up to ${maxBytes} on this node`;
      const full = store.engine.isFull(scope.partitionOf(keyIndex))
        ? errorText('PARTITION_FULL')
        : store.outOfMemoryText;
      // Under a limit that holds almost nothing, the size of the entry is not the cause.
      const isTiny =
        definition.memoryLimitBytes > 0 && Math.max(definition.memoryLimitBytes, bytes) < STORE_LIMITS.minMemoryBytes;
      reply.error(outcome === 'too large' && !isTiny ? `${errorText(tooLarge)}: ${details}` : full);
    }
    return false;
  }

  /** Refuses a write whose records would exceed the size limit of its transaction, which then fails as a whole. */
  refuseForTransaction(): false {
    this.scope.isTooLarge = true;
    this.reply.error(errorText('TRANSACTION_TOO_LARGE'));
    return false;
  }

  /** Writes the error reply for an entry that cannot grow even by the few bytes of an expiry. */
  refuseExpiry(): false {
    this.scope.store.statistics.refusals++;
    this.reply.error(`${errorText('OUT_OF_MEMORY')} What the store keeps for expiries is used up too.`);
    return false;
  }

  /** Returns the additional bytes that the key needs for a value of this length. A compressed entry frees only its stored bytes. */
  private growthOf(keyIndex: number, valueLength: number): number {
    const { scope, entry } = this;
    const { engine } = scope.store;
    const { buffer, offsets, lengths } = scope.request;
    const ref = engine.find(scope.partitionOf(keyIndex), scope.database, buffer, offsets[keyIndex], lengths[keyIndex]);
    if (ref === ABSENT) return lengths[keyIndex] + valueLength + ENTRY_OVERHEAD_BYTES;
    engine.readStored(ref, entry);
    const growth = valueLength - entry.valueLength;
    return growth <= 0 ? 0 : growth + ENTRY_OVERHEAD_BYTES;
  }
}
