/** Reports expired entries page by page, in the order of the expiry heap and in bounded steps. */
import { type Arena, UNIT_BYTES } from '../memory/arena.js';
import type { EntryLocator } from '../index/entry-locator.js';
import type { ExpiryHeap } from './expiry-heap.js';
import { EXPIRY_FLAG, readExpiry } from '../records/record.js';
import { PageRecords } from '../records/page-records.js';
import type { RecordLog } from '../records/record-log.js';
import type { ShardState } from '../records/shard-state.js';
import { expiryOffset, isHole, storedLength } from '../records/stored-record.js';

/** The number of records that one pass may examine without reporting them. */
const MIN_WORK = 256;
const WORK_PER_VISIT = 16;
/** The delay before rechecking a page whose expired entries another node removes. */
const OTHERS_RETRY_MS = 100;
/** The bounds of a sample: its pages, the records that it reads, and the expiring entries among them. */
const SAMPLE_PAGES = 128;
const SAMPLE_RECORDS = 8192;
const SAMPLE_ENTRIES = 512;

export class ExpiryCollector {
  /** By partition, 0 if another node removes its expired entries, so they are not reported here. */
  private readonly own: Uint8Array;
  private work = 0;
  private visitsLeft = 0;
  /** When the open page must be checked again: the earliest expiry among the records that were read and remain. */
  private laterMs = Infinity;

  constructor(
    private readonly arena: Arena,
    private readonly log: RecordLog,
    private readonly heap: ExpiryHeap,
    private readonly locator: EntryLocator,
    private readonly state: ShardState,
  ) {
    this.own = new Uint8Array(state.overflow.length).fill(1);
  }

  /** Whether this node removes a partition's expired entries. Defaults to true. */
  isOwn(partition: number): boolean {
    return this.own[partition] !== 0;
  }

  setOwn(partition: number, isOwn: boolean): void {
    this.own[partition] = isOwn ? 1 : 0;
  }

  /** Whether there are pages that {@link collect} has to look at. */
  isDue(nowMs: number): boolean {
    return this.heap.isDue(nowMs);
  }

  /** Visits a sample of the entries that have an expiry, whether it has passed or not. */
  sample(visit: (database: number, expiresAtMs: number) => void): void {
    const records = new PageRecords(this.arena, this.log);
    this.heap.sample(SAMPLE_PAGES, (shard, page, pages) => {
      records.open(shard, page);
      let wanted = SAMPLE_ENTRIES / pages;
      for (let left = SAMPLE_RECORDS / pages; left > 0 && wanted > 0 && records.next(); left--) {
        const { bytes, at } = records;
        if ((bytes[at] & EXPIRY_FLAG) === 0) continue;
        wanted--;
        visit(this.locator.parse(bytes, at).database, this.expiryOf(bytes, at));
      }
    });
  }

  /** See StoreEngine.collectExpired. */
  collect(nowMs: number, maxEntries: number, visit: (partition: number, ref: number) => void): number {
    this.work = MIN_WORK + maxEntries * WORK_PER_VISIT;
    this.visitsLeft = maxEntries;
    while (this.work > 0 && this.visitsLeft > 0 && this.heap.openDue(nowMs)) {
      if (this.isOwn(this.state.partitionOf(this.heap.openShard))) this.readPage(nowMs, visit);
      else this.postpone(nowMs + OTHERS_RETRY_MS);
    }
    return maxEntries - this.visitsLeft;
  }

  /** Continues reading the open page, and closes it at its end. */
  private readPage(nowMs: number, visit: (partition: number, ref: number) => void): void {
    const { arena, log, heap } = this;
    const { openShard: shard, openPage: page } = heap;
    const memory = log.memoryOf(shard, page);
    const bytes = arena.bytes[memory >>> arena.unitShift];
    const start = (memory & arena.unitMask) * UNIT_BYTES;
    const front = log.frontOf(shard, page);
    if (heap.openOffset === 0) this.laterMs = Infinity;
    while (heap.openOffset < log.fillOf(shard, page)) {
      if (this.work <= 0 || this.visitsLeft <= 0) return;
      this.work--;
      const offset = heap.openOffset;
      const hole = isHole(bytes[start + offset]);
      const at = hole ? start + offset : start + offset + front;
      heap.openOffset = at - start + storedLength(bytes, at);
      if (hole || (bytes[at] & EXPIRY_FLAG) === 0) continue;
      const expiresAtMs = this.expiryOf(bytes, at);
      if (expiresAtMs > nowMs) {
        this.laterMs = Math.min(this.laterMs, expiresAtMs);
        continue;
      }
      this.visitsLeft--;
      visit(this.state.partitionOf(shard), memory * UNIT_BYTES + (at - start));
      if (heap.openShard !== shard) return;
      if (!isHole(bytes[start + offset])) this.laterMs = Math.min(this.laterMs, nowMs + 1);
    }
    heap.openShard = -1;
    heap.change(shard, page, this.laterMs);
  }

  private postpone(untilMs: number): void {
    const { heap } = this;
    const { openShard: shard, openPage: page } = heap;
    this.work -= WORK_PER_VISIT;
    heap.openShard = -1;
    heap.change(shard, page, untilMs);
  }

  private expiryOf(bytes: Uint8Array, at: number): number {
    const { locator } = this;
    locator.open(bytes, at);
    const { buffer, bodyOffset } = locator;
    return readExpiry(buffer, expiryOffset(buffer, bodyOffset), buffer[bodyOffset]);
  }
}
