import { EVENT_KINDS, type EventBatch } from '#libs/data/events';
import { ByteWriter } from '#libs/foundation/kernel';
import type { AwaitableMemory, MemoryWaiters, MemoryOutcome } from './memory-waiters.js';
import type { NodeMemory } from './node-memory.js';
import type { StoreShards } from '../stores/store-shards.js';

/** How often room is made for one write, each time for so much more: pages and index have a grain of their own. */
const MAX_ROUNDS = 4;
const GRAIN_BYTES = 16 * 1024;
/** An expiry makes room for itself in smaller steps: there is little to use. */
const EXPIRY_GRAIN_BYTES = 2 * 1024;
/** A longer body's copy is not kept for the next time. */
const KEPT_BYTES = 1024 * 1024;

/**
 * Writes an entry into a store that is nearly full: evicts first what the write needs, then records and applies it. The
 * evictions' events go before the entry's own, so the body, which lies in the batch, is set aside meanwhile.
 */
export class PressuredWrite {
  private body = new ByteWriter();
  /** Writes for which room is made while others have their turn. */
  readonly awaited: MemoryWaiters;

  constructor(
    private readonly batch: EventBatch,
    private readonly memory: NodeMemory,
  ) {
    this.awaited = memory.awaited;
  }

  /**
   * `made`: the entry is stored. Else nothing of it is, and no event says so. `mayWait`: nothing of the operation has happened yet, so it
   * can be tried again later, where making room takes long, or be refused for what other nodes may have accepted.
   */
  set(
    store: StoreShards,
    partition: number,
    body: Uint8Array,
    bodyOffset: number,
    bodyLength: number,
    nowMs: number,
    mayWait = false,
  ): AwaitableMemory {
    this.body.reset();
    this.body.bytes(body, bodyOffset, bodyLength);
    const awaited = mayWait ? this.awaited.make(store, bodyLength, nowMs) : 'made';
    const outcome = isPostponed(awaited)
      ? awaited
      : this.freeMemoryAndApply(store, bodyLength, nowMs, () => this.apply(store, partition, nowMs), mayWait);
    if (bodyLength > KEPT_BYTES) this.body = new ByteWriter();
    return outcome;
  }

  /** Makes room for `bytes` until `apply` succeeds, a bounded number of times. `isNew`: see {@link applyNew}. */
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
   * The same for what another node has decided, or this one before it ended. A store's own limit bounds those who decide; copies may
   * lie above it, and only the memory of the whole node refuses them.
   */
  applyDecided(store: StoreShards, bytes: number, nowMs: number, apply: () => boolean): boolean {
    const mayEvict = store.share.canShrink && store.ownPart.hasExcess(store.marks.evictBytes);
    const isApplied = mayEvict ? this.freeMemoryAndApply(store, bytes, nowMs, apply) === 'made' : apply();
    return (
      isApplied ||
      overcommitAndApply(bytes, GRAIN_BYTES, apply, (overcommitted) =>
        this.memory.overcommit(store, overcommitted, nowMs),
      )
    );
  }

  /** The same for an expiry, which makes an entry a little longer: it says when there will be room, so a full store takes it. */
  applyExpiry(store: StoreShards, bytes: number, nowMs: number, apply: () => boolean): boolean {
    const isApplied = this.freeMemoryAndApply(store, bytes, nowMs, apply) === 'made';
    const overcommit = (overcommitted: number): boolean => this.memory.overcommitForExpiry(store, overcommitted, nowMs);
    return isApplied || overcommitAndApply(bytes, EXPIRY_GRAIN_BYTES, apply, overcommit);
  }

  /** As {@link freeMemory}, for what {@link applyDecided} is for. */
  freeMemoryForDecided(store: StoreShards, bytes: number, nowMs: number): boolean {
    return this.freeMemory(store, bytes, nowMs) || this.memory.overcommit(store, bytes, nowMs);
  }

  /** The largest entry that a store takes as things are. */
  largestNow(store: StoreShards): number {
    return this.memory.largestNow(store);
  }

  /** Makes room for `bytes` where there is too little; false where there can be none. */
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
   * Makes room for several entries together, before the first of them is stored. `grainBytes`: what they may take beyond their
   * bytes, in pages and index; where entries can be evicted, each makes room for that itself.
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

/** Leaves room for what other primaries may have accepted meanwhile, where the store may not evict. */
function applyNew(store: StoreShards, apply: () => boolean): boolean {
  const { engine, acceptedBytes } = store;
  const { limitBytes } = engine;
  engine.setLimit(Math.max(0, acceptedBytes));
  const isApplied = apply();
  engine.setLimit(limitBytes);
  return isApplied;
}

/** Lends more each time until `apply` succeeds; false where there is no more. */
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

function isPostponed(grant: AwaitableMemory): grant is 'later' | 'busy' {
  return grant === 'later' || grant === 'busy';
}
