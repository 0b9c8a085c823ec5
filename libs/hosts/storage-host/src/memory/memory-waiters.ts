import type { StoreShards } from '../stores/store-shards.js';

/** Shorter entries make their room at once, however much the turn has evicted already. */
const LEAST_AWAITED_BYTES = 1024;
/** Evictions of one turn for entries that could wait, cleaned pages counted as such: a few milliseconds. */
const TURN_WORK = 1_024;
/** Writes that wait at most; what comes then is refused. */
const MAX_AWAITED = 4_096;
/** Entries that are tried again after one slice, in bytes; a larger one alone. */
const RETRIED_BYTES = 1024 * 1024;

/** Room is made for several of them at a time up to this share of their store. */
const RESERVED_SHARE = 1 / 8;

/** What came of asking for room: there is enough, some, none as things are, or the entry can never fit. */
export type MemoryGrant = 'made' | 'some' | 'none' | 'too large';

/** Evicts for entries, and counts what that took. */
interface MemoryReclaimer {
  readonly work: number;
  freeMemory(store: StoreShards, bytes: number, nowMs: number, turnWork: number): MemoryGrant;
}

interface AwaitedWrite {
  readonly store: StoreShards;
  readonly bytes: number;
}

/** What has become of a write that asked for room. */
export type MemoryOutcome = Exclude<MemoryGrant, 'some'>;

/** The same, or it is to be tried again when room has been made, unless too many are. */
export type AwaitableMemory = MemoryOutcome | 'later' | 'busy';

/**
 * Writes that wait for room. A large entry can displace so many small ones that evicting them takes seconds: a turn evicts a
 * bounded number, and slices of time the rest (memory-slices.ts), between which other operations have their turn. What waits is
 * held back from the store's memory meanwhile, so that the background evicts faster than others write.
 */
export class MemoryWaiters {
  /** Tries the operations that wait for a key again; whoever lets them wait sets it. */
  onCapacity: (name: string) => void = () => undefined;
  /** Begins with slices. */
  onAwaited: () => void = () => undefined;
  /** By the name of the key that is written. */
  private readonly writes = new Map<string, AwaitedWrite>();
  /** What this turn may still evict. */
  private workLeft = TURN_WORK;

  constructor(private readonly memory: MemoryReclaimer) {}

  get isEmpty(): boolean {
    return this.writes.size === 0;
  }

  /** The keys whose operations wait, by name. */
  get names(): Iterable<string> {
    return this.writes.keys();
  }

  /** The operations of a frame are done, or a slice is. */
  endTurn(): void {
    this.workLeft = TURN_WORK;
  }

  /** Makes room for an entry as far as this turn may. Where the answer is `later`, {@link add} must follow. */
  make(store: StoreShards, bytes: number, nowMs: number): AwaitableMemory {
    if (bytes < LEAST_AWAITED_BYTES || store.hasCapacityFor(bytes)) return 'made';
    const { memory } = this;
    const workBefore = memory.work;
    const grant = memory.freeMemory(store, bytes, nowMs, Math.max(this.workLeft, 0));
    this.workLeft -= memory.work - workBefore;
    if (grant !== 'some') return grant;
    return this.writes.size < MAX_AWAITED ? 'later' : 'busy';
  }

  add(name: string, store: StoreShards, bytes: number): void {
    this.take(name);
    this.writes.set(name, { store, bytes });
    this.reserve(store, bytes);
    this.onAwaited();
  }

  /** After a slice. `continues`: there is more to evict, so that what has no room yet may still get some. */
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

  /** Evicting goes on until the first of them has room, and others as well while that takes no more than a part of the store. */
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
