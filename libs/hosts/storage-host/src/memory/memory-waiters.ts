import type { StoreShards } from '../stores/store-shards.js';

/** Shorter entries free their memory at once, however much the turn has already evicted. */
export const MIN_AWAITED_BYTES = 1024;
/** The eviction budget per turn for writes that could wait, including cleaned pages. It takes a few milliseconds. */
const TURN_WORK = 1_024;
/** The most writes that may wait. */
const MAX_AWAITED = 4_096;
/** While no more writes may wait, those that need up to this much free it at once, and larger ones are refused. */
const MAX_UNQUEUED_BYTES = 256 * 1024;
/** The most entry bytes that are retried after one slice. A larger entry is retried alone. */
const RETRIED_BYTES = 1024 * 1024;

/** Memory is reserved for several waiting writes at once, up to this share of their store. */
const RESERVED_SHARE = 1 / 8;

/** The result of a request for memory: enough was freed, some was, none can be now, or the entry can never fit. */
export type MemoryGrant = 'made' | 'some' | 'none' | 'too large';

/** Evicts to free memory for entries, and counts the work. */
interface MemoryReclaimer {
  readonly work: number;
  freeMemory(store: StoreShards, bytes: number, nowMs: number, turnWork: number): MemoryGrant;
}

interface AwaitedWrite {
  readonly store: StoreShards;
  readonly bytes: number;
}

/** The final result of a write's request for memory. */
export type MemoryOutcome = Exclude<MemoryGrant, 'some'>;

/** Adds `later` (retry once memory is free) and `busy` (too many writes are waiting). */
export type AwaitableMemory = MemoryOutcome | 'later' | 'busy';

/**
 * Writes that wait for memory. A large entry can displace so many small ones that evicting them takes seconds. So a
 * turn evicts a bounded number, and time slices (memory-slices.ts) evict the rest while other operations run in
 * between. The awaited bytes are reserved in the store meanwhile, so that background eviction outpaces other writers.
 */
export class MemoryWaiters {
  /** Retries the operations that wait for a key. Set by the component that holds them. */
  onCapacity: (name: string) => void = () => undefined;
  /** Starts the eviction slices. */
  onAwaited: () => void = () => undefined;
  /** By the name of the key that is written. */
  private readonly writes = new Map<string, AwaitedWrite>();
  /** The remaining eviction budget of this turn. */
  private workLeft = TURN_WORK;

  constructor(private readonly memory: MemoryReclaimer) {}

  get isEmpty(): boolean {
    return this.writes.size === 0;
  }

  get isFull(): boolean {
    return this.writes.size >= MAX_AWAITED;
  }

  /** The names of the keys whose operations wait. */
  get names(): Iterable<string> {
    return this.writes.keys();
  }

  /** Call this after a frame's operations or a slice. */
  endTurn(): void {
    this.workLeft = TURN_WORK;
  }

  /**
   * Frees memory for an entry within this turn's budget. After `later`, call {@link add}. After `made`, the caller frees
   * whatever the entry still lacks.
   */
  make(store: StoreShards, bytes: number, nowMs: number): AwaitableMemory {
    if (bytes < MIN_AWAITED_BYTES || store.hasCapacityFor(bytes)) return 'made';
    const { memory } = this;
    const workBefore = memory.work;
    const grant = memory.freeMemory(store, bytes, nowMs, Math.max(this.workLeft, 0));
    this.workLeft -= memory.work - workBefore;
    if (grant !== 'some') return grant;
    if (!this.isFull) return 'later';
    return bytes <= MAX_UNQUEUED_BYTES ? 'made' : 'busy';
  }

  add(name: string, store: StoreShards, bytes: number): void {
    this.take(name);
    this.writes.set(name, { store, bytes });
    this.reserve(store, bytes);
    this.onAwaited();
  }

  /** Call this after a slice. `continues` means that eviction goes on, so writes that do not fit yet keep waiting. */
  retry(continues: boolean): void {
    let retriedBytes = 0;
    for (const [name, { store, bytes }] of [...this.writes]) {
      if (continues && !store.hasCapacityFor(bytes)) continue;
      if (retriedBytes > 0 && retriedBytes + bytes > RETRIED_BYTES) return;
      retriedBytes += bytes;
      this.take(name);
      this.onCapacity(name);
    }
  }

  private take(name: string): void {
    const write = this.writes.get(name);
    if (write === undefined) return;
    this.writes.delete(name);
    this.reserve(write.store, -write.bytes);
  }

  /**
   * Reserves memory for the store's first waiting write, and for further ones up to {@link RESERVED_SHARE} of the
   * store.
   */
  private reserve(store: StoreShards, changeBytes: number): void {
    const { marks, share } = store;
    marks.awaitedBytes += changeBytes;
    let firstBytes = 0;
    for (const write of this.writes.values()) {
      if (write.store !== store) continue;
      firstBytes = write.bytes;
      break;
    }
    marks.reservedBytes = Math.max(firstBytes, Math.min(marks.awaitedBytes, share.targetBytes * RESERVED_SHARE));
  }
}
