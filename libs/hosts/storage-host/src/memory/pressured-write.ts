import { EntryHeader, parseEntryBody } from '#libs/data/engine';
import { EVENT_KINDS, type EventBatch } from '#libs/data/events';
import { ByteWriter } from '#libs/foundation/kernel';
import type { AwaitableMemory, MemoryWaiters, MemoryOutcome } from './memory-waiters.js';
import type { NodeMemory } from './node-memory.js';
import type { StoreShards } from '../stores/store-shards.js';

/**
 * The most attempts to free memory for one write. Each asks for GRAIN_BYTES more, because pages and the index grow in
 * steps.
 */
const MAX_ROUNDS = 4;
const GRAIN_BYTES = 16 * 1024;
/** An overdraft is taken in smaller steps, because it is small. */
const OVERDRAFT_GRAIN_BYTES = 2 * 1024;
/** The buffer for a longer body is released after use. */
const KEPT_BYTES = 1024 * 1024;

/**
 * Writes an entry into a nearly full store: it evicts first, then records and applies the write. The evictions' events
 * must precede the entry's event, so the body is copied out of the batch meanwhile.
 */
export class PressuredWrite {
  private body = new ByteWriter();
  /** The writes that wait for background eviction. */
  readonly awaited: MemoryWaiters;

  constructor(
    private readonly batch: EventBatch,
    private readonly memory: NodeMemory,
  ) {
    this.awaited = memory.awaited;
  }

  /**
   * Returns `made` if the entry was stored. Otherwise nothing was stored or recorded. `mayWait` means that the
   * operation has changed nothing yet. It can then be retried later if eviction takes long, or be refused to leave
   * memory for writes that other primaries may have accepted.
   */
  set(
    store: StoreShards,
    partition: number,
    body: Uint8Array,
    bodyOffset: number,
    bodyLength: number,
    nowMs: number,
    mayWait = false,
    mayOverdraw = false,
  ): AwaitableMemory {
    this.body.reset();
    this.body.bytes(body, bodyOffset, bodyLength);
    if (store.observers.length > 0) this.notifyObservers(store, partition);
    const awaited = mayWait ? this.awaited.make(store, bodyLength, nowMs) : 'made';
    const apply = (): boolean => this.apply(store, partition, nowMs);
    let outcome = isPostponed(awaited) ? awaited : this.freeMemoryAndApply(store, bodyLength, nowMs, apply, mayWait);
    if (mayOverdraw && isRefused(outcome) && this.overdrawAndApply(store, bodyLength, nowMs, apply)) outcome = 'made';
    if (bodyLength > KEPT_BYTES) this.body = new ByteWriter();
    return outcome;
  }

  /** Frees memory for `bytes` until `apply` succeeds, a bounded number of times. For `isNew`, see {@link applyNew}. */
  freeMemoryAndApply(
    store: StoreShards,
    bytes: number,
    nowMs: number,
    apply: () => boolean,
    isNew = false,
  ): MemoryOutcome {
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const grant = this.memory.freeMemory(store, bytes + round * GRAIN_BYTES, nowMs);
      if (grant === 'too large') return round === 0 ? grant : 'none';
      if (isNew ? applyNew(store, apply) : apply()) return 'made';
      if (grant === 'none' || (isNew && store.engine.usedBytes >= store.acceptedBytes)) break;
    }
    return 'none';
  }

  /**
   * Like {@link freeMemoryAndApply}, for a replicated or replayed record. A store's limit binds only primaries.
   * Replicas may exceed it, up to the node's memory limit.
   */
  applyDecided(store: StoreShards, bytes: number, nowMs: number, apply: () => boolean): boolean {
    this.memory.compressFor(store, bytes, nowMs);
    const mayEvict = store.share.canShrink && store.ownPart.hasExcess(store.marks.evictBytes);
    const isApplied = mayEvict ? this.freeMemoryAndApply(store, bytes, nowMs, apply) === 'made' : apply();
    return (
      isApplied ||
      overcommitAndApply(bytes, GRAIN_BYTES, apply, (overcommitted) =>
        this.memory.overcommit(store, overcommitted, nowMs),
      )
    );
  }

  /**
   * Like {@link freeMemoryAndApply}, for an expiry, which makes an entry slightly longer. Even a full store accepts it,
   * because it frees memory later.
   */
  applyExpiry(store: StoreShards, bytes: number, nowMs: number, mayExceedNode: boolean, apply: () => boolean): boolean {
    const isApplied = this.freeMemoryAndApply(store, bytes, nowMs, apply) === 'made';
    const overdraw = (more: number): boolean => this.memory.overdraw(store, more, nowMs, mayExceedNode);
    return isApplied || overcommitAndApply(bytes, OVERDRAFT_GRAIN_BYTES, apply, overdraw);
  }

  /** Lets a full store grow by `bytes` for a write that it allows. Returns false if its overdraft is used up. */
  overdraw(store: StoreShards, bytes: number, nowMs: number): boolean {
    return this.memory.overdraw(store, bytes, nowMs);
  }

  /** Whether a node could not start again if the store, which does not evict, grew by `bytes`. */
  overdrawsNode(store: StoreShards, bytes: number): boolean {
    return store.keepsAllInMemory && bytes > this.memory.overdraftRoom();
  }

  private overdrawAndApply(store: StoreShards, bytes: number, nowMs: number, apply: () => boolean): boolean {
    return overcommitAndApply(bytes, OVERDRAFT_GRAIN_BYTES, apply, (more) => this.overdraw(store, more, nowMs));
  }

  /** Like {@link freeMemory}, for a replicated or replayed record. */
  freeMemoryForDecided(store: StoreShards, bytes: number, nowMs: number): boolean {
    return this.freeMemory(store, bytes, nowMs) || this.memory.overcommit(store, bytes, nowMs);
  }

  /** See {@link NodeMemory.awaitsCompression}. */
  awaitsCompression(store: StoreShards): boolean {
    return this.memory.awaitsCompression(store);
  }

  /** Returns the size of the largest entry that the store can currently accept. */
  largestNow(store: StoreShards): number {
    return this.memory.largestNow(store);
  }

  /** Frees memory for `bytes` if necessary. Returns false if that is impossible. */
  freeMemory(store: StoreShards, bytes: number, nowMs: number): boolean {
    if (store.hasCapacityFor(bytes)) return true;
    const { engine } = store;
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const grant = this.memory.freeMemory(store, bytes, nowMs);
      if (grant === 'none' || grant === 'too large') return false;
      if (engine.usedBytes + bytes <= engine.limitBytes) return true;
    }
    return false;
  }

  /**
   * Frees memory for several entries before the first is stored. `grainBytes` is their possible overhead in pages and
   * index. If the store can evict, each entry frees that overhead itself.
   */
  freeMemoryForAll(
    store: StoreShards,
    bytes: number,
    grainBytes: number,
    nowMs: number,
    mayWait: boolean,
  ): AwaitableMemory {
    const grant = mayWait ? this.awaited.make(store, bytes, nowMs) : 'made';
    if (isPostponed(grant) || grant === 'too large') return grant;
    const neededBytes = this.freeMemory(store, bytes, nowMs) ? bytes : bytes + grainBytes;
    return store.engine.usedBytes + neededBytes <= store.acceptedBytes ? 'made' : 'none';
  }

  /** Conflict resolution, repair and RESTORE-TO store entries only through {@link set}. */
  private notifyObservers(store: StoreShards, partition: number): void {
    const { buffer, length } = this.body;
    const header = new EntryHeader();
    parseEntryBody(buffer, 0, length, header);
    store.notifyObservers(partition, header.database, buffer, header.keyOffset, header.keyLength);
  }

  private apply(store: StoreShards, partition: number, nowMs: number): boolean {
    const { batch, body } = this;
    const sequence = store.nextSequence(partition);
    const at = batch.begin(EVENT_KINDS.entrySet, 0, store.definition.id, partition, sequence);
    batch.writer.bytes(body.buffer, 0, body.length);
    if (store.entries.set(partition, sequence & 0xffff, batch.writer.buffer, at, body.length, nowMs)) {
      batch.end();
      return true;
    }
    batch.cancel();
    store.returnSequence(partition);
    return false;
  }
}

/** In a store without eviction, leaves memory for writes that other primaries may have accepted meanwhile. */
function applyNew(store: StoreShards, apply: () => boolean): boolean {
  const { engine, acceptedBytes } = store;
  const { limitBytes } = engine;
  engine.setLimit(Math.max(0, acceptedBytes));
  const isApplied = apply();
  engine.setLimit(limitBytes);
  return isApplied;
}

/** Overcommits more each round until `apply` succeeds. Returns false if no more memory is available. */
function overcommitAndApply(
  bytes: number,
  grainBytes: number,
  apply: () => boolean,
  overcommit: (bytes: number) => boolean,
): boolean {
  for (let round = 1; round <= MAX_ROUNDS; round++) {
    if (!overcommit(bytes + round * grainBytes)) return false;
    if (apply()) return true;
  }
  return false;
}

export function isRefused(outcome: AwaitableMemory): boolean {
  return outcome === 'none' || outcome === 'too large';
}

function isPostponed(grant: AwaitableMemory): grant is 'later' | 'busy' {
  return grant === 'later' || grant === 'busy';
}
