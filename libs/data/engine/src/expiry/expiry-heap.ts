/**
 * A binary heap of log pages, ordered by the earliest expiry that each may hold. An expiring entry therefore costs only
 * the time in its body. A page of a few hundred entries costs twelve bytes, and is read from its start when it is due
 * (expiry-collector.ts).
 *
 * A page's time may be too early, because removals do not update it. It can be slightly too late only if another node
 * removes its expired entries.
 */
import type { MemoryBudget } from '../memory/memory-budget.js';
import { MAX_HEAP_PLACE, type PageTable } from '../records/page-table.js';
import { SHARD_WORDS, type ShardState } from '../records/shard-state.js';

/** Pages per shard, see RecordLog. */
const PAGE_BITS = 15;
const PAGE_MASK = (1 << PAGE_BITS) - 1;
const ENTRY_BYTES = 12;
const MIN_ENTRIES = 16;
const SPARE_SHIFT = 3;
/** How many heap positions are searched for the best allowed page, and for any allowed page. */
const SEARCH = 64;
const MAX_SEARCH = 65_536;

export class ExpiryHeap {
  /** The heap's size in bytes. Each page's heap position is stored in its side table entry. */
  usedBytes = 0;
  /** The partly read page at which the collector continues. The shard is -1 if there is none. */
  openShard = -1;
  openPage = 0;
  openOffset = 0;

  /** The result of {@link findSoonest}. */
  soonestShard = 0;
  soonestPage = 0;

  private size = 0;
  private ids = new Uint32Array(0);
  private timesMs = new Float64Array(0);

  constructor(
    private readonly state: ShardState,
    private readonly pages: PageTable,
    private readonly budget: MemoryBudget,
  ) {}

  /** Reserves space for one more page. Returns false if memory is insufficient. */
  reserve(): boolean {
    return this.size < this.ids.length || this.grow();
  }

  /** Records that a page holds an entry with this expiry. Space must have been reserved. */
  add(shard: number, page: number, expiresAtMs: number): void {
    this.restart(shard, page);
    const position = this.positionOf(shard, page);
    if (position === 0) {
      this.size++;
      this.place(this.size - 1, ((shard / SHARD_WORDS) << PAGE_BITS) | page, expiresAtMs);
      this.rise(this.size - 1);
    } else if (expiresAtMs < this.timesMs[position - 1]) {
      this.timesMs[position - 1] = expiresAtMs;
      this.rise(position - 1);
    }
  }

  /** Returns the earliest expiry that a page may hold, or Infinity if it holds none. */
  timeOf(shard: number, page: number): number {
    const position = this.positionOf(shard, page);
    return position === 0 ? Infinity : this.timesMs[position - 1];
  }

  /** Changes a page's time. Infinity removes the page. */
  change(shard: number, page: number, timeMs: number): void {
    if (timeMs === Infinity) {
      this.remove(shard, page);
      return;
    }
    const position = this.positionOf(shard, page) - 1;
    if (position < 0) return;
    this.timesMs[position] = timeMs;
    this.sink(position);
    this.rise(this.positionOf(shard, page) - 1);
  }

  /** Forgets a page that is freed or holds nothing that expires. */
  remove(shard: number, page: number): void {
    if (shard === this.openShard && page === this.openPage) this.openShard = -1;
    const position = this.positionOf(shard, page) - 1;
    if (position < 0) return;
    this.setPosition(shard, page, 0);
    this.size--;
    if (position === this.size) return;
    const moved = this.ids[this.size];
    this.place(position, moved, this.timesMs[this.size]);
    this.sink(position);
    this.rise(this.positionOf((moved >>> PAGE_BITS) * SHARD_WORDS, moved & PAGE_MASK) - 1);
  }

  /** Call after a page and its side table row have been renumbered. */
  rename(shard: number, page: number, number: number): void {
    if (shard === this.openShard && page === this.openPage) this.openPage = number;
    const position = this.positionOf(shard, number);
    if (position !== 0) this.ids[position - 1] = ((shard / SHARD_WORDS) << PAGE_BITS) | number;
  }

  /** Shrinks the heap's memory if most of it is unused. */
  trim(): void {
    const entries = this.size + Math.max(this.size >>> SPARE_SHIFT, MIN_ENTRIES);
    if (this.ids.length <= 2 * entries) return;
    const bytes = (this.ids.length - entries) * ENTRY_BYTES;
    this.budget.charge(-bytes);
    this.usedBytes -= bytes;
    this.ids = this.ids.slice(0, entries);
    this.timesMs = this.timesMs.slice(0, entries);
  }

  /** Call after a page has been rewritten, so that the collector rereads it from the start. */
  restart(shard: number, page: number): void {
    if (shard === this.openShard && page === this.openPage) this.openOffset = 0;
  }

  /** Visits up to `maxPages` pages, evenly spread over the heap. The visitor also learns how many it will get. */
  sample(maxPages: number, visit: (shard: number, page: number, pages: number) => void): void {
    const pages = Math.min(maxPages, this.size);
    for (let i = 0; i < pages; i++) {
      const id = this.ids[Math.floor(((i + 0.5) * this.size) / pages)];
      visit((id >>> PAGE_BITS) * SHARD_WORDS, id & PAGE_MASK, pages);
    }
  }

  /** Whether {@link openDue} finds a page. */
  isDue(nowMs: number): boolean {
    return this.openShard >= 0 || (this.size > 0 && this.timesMs[0] <= nowMs);
  }

  /** Opens the first page that is due at `nowMs`, unless one is already open. Returns false if there is none. */
  openDue(nowMs: number): boolean {
    if (this.openShard >= 0) return true;
    if (this.size === 0 || this.timesMs[0] > nowMs) return false;
    const id = this.ids[0];
    this.openShard = (id >>> PAGE_BITS) * SHARD_WORDS;
    this.openPage = id & PAGE_MASK;
    this.openOffset = 0;
    return true;
  }

  /**
   * Finds the page with the earliest time in the partitions that `allowed` marks. The result is exact if all are
   * marked, and approximate if the heap's first pages are not. Returns false if there is none among the first {@link
   * MAX_SEARCH}.
   */
  findSoonest(allowed: Uint8Array): boolean {
    let best = -1;
    const end = Math.min(this.size, MAX_SEARCH);
    for (let place = 0; place < end && best !== 0 && (best < 0 || place < SEARCH); place++) {
      if (allowed[this.state.partitionOf((this.ids[place] >>> PAGE_BITS) * SHARD_WORDS)] === 0) continue;
      if (best < 0 || this.timesMs[place] < this.timesMs[best]) best = place;
    }
    if (best < 0) return false;
    this.soonestShard = (this.ids[best] >>> PAGE_BITS) * SHARD_WORDS;
    this.soonestPage = this.ids[best] & PAGE_MASK;
    return true;
  }

  private grow(): boolean {
    const entries = this.ids.length + Math.max(this.ids.length >>> SPARE_SHIFT, MIN_ENTRIES);
    if (entries > MAX_HEAP_PLACE) return false;
    const bytes = (entries - this.ids.length) * ENTRY_BYTES;
    if (!this.budget.charge(bytes)) return false;
    this.usedBytes += bytes;
    const ids = new Uint32Array(entries);
    ids.set(this.ids);
    this.ids = ids;
    const timesMs = new Float64Array(entries);
    timesMs.set(this.timesMs);
    this.timesMs = timesMs;
    return true;
  }

  private rise(from: number): void {
    let position = from;
    const id = this.ids[position];
    const timeMs = this.timesMs[position];
    while (position > 0) {
      const parent = (position - 1) >>> 1;
      if (this.timesMs[parent] <= timeMs) break;
      this.place(position, this.ids[parent], this.timesMs[parent]);
      position = parent;
    }
    this.place(position, id, timeMs);
  }

  private sink(from: number): void {
    let position = from;
    const id = this.ids[position];
    const timeMs = this.timesMs[position];
    for (let child = 2 * position + 1; child < this.size; child = 2 * position + 1) {
      if (child + 1 < this.size && this.timesMs[child + 1] < this.timesMs[child]) child++;
      if (this.timesMs[child] >= timeMs) break;
      this.place(position, this.ids[child], this.timesMs[child]);
      position = child;
    }
    this.place(position, id, timeMs);
  }

  private place(position: number, id: number, timeMs: number): void {
    this.ids[position] = id;
    this.timesMs[position] = timeMs;
    this.setPosition((id >>> PAGE_BITS) * SHARD_WORDS, id & PAGE_MASK, position + 1);
  }

  /** Returns a page's heap position plus one, or 0. */
  private positionOf(shard: number, page: number): number {
    return this.pages.heapPlaceOf(shard, page);
  }

  private setPosition(shard: number, page: number, position: number): void {
    this.pages.setHeapPlace(shard, page, position);
  }
}
