/**
 * Removes holes from log pages. It copies a page's live records in order to a block of exactly their size or, if few
 * are left, to the end of the previous page, which preserves insertion order. A step cleans one page and moves at most
 * 16 KiB, so there are no pauses.
 *
 * The cleaner samples a few dozen pages in turn across all shards and picks the one with the largest gain. Sampling
 * finds pages nearly as empty as a sorted list would, and needs no memory.
 */
import type { Arena } from '../memory/arena.js';
import { UNIT_BYTES } from '../memory/arena.js';
import type { EntryLocator } from '../index/entry-locator.js';
import type { ExpiryHeap } from '../expiry/expiry-heap.js';
import type { PageTable } from './page-table.js';
import type { ActivePolicy } from '../eviction/active-policy.js';
import { PageRecords } from './page-records.js';
import { PAGE_SHIFT, type RecordLog } from './record-log.js';
import { copyRecord, isHole, storedLength } from './stored-record.js';
import { SHARD_WORDS, type ShardState } from './shard-state.js';

/** The number of pages with some gain among which the best is chosen. */
const SAMPLE_PAGES = 48;
/** Pages that one choice looks at. */
const MAX_SCANNED = 256;
/** A page whose live records are at most this share of its size is merged into the previous page. */
const JOIN_SHARE = 0.25;
/** The new location of the record at each offset of the page being moved. All stores share it. */
const NEW_OFFSETS = new Uint16Array(1 << PAGE_SHIFT);

export class PageCleaner {
  /** Records moved so far, in bytes: the cost of cleaning. */
  movedBytes = 0;
  private shard = 0;
  private page = 0;
  private bestShard = 0;
  private bestPage = -1;
  private readonly offsets = NEW_OFFSETS;

  private readonly records: PageRecords;

  constructor(
    private readonly arena: Arena,
    private readonly log: RecordLog,
    private readonly pages: PageTable,
    private readonly expiry: ExpiryHeap,
    private readonly locator: EntryLocator,
    private readonly activePolicy: ActivePolicy,
    private readonly state: ShardState,
  ) {
    this.records = new PageRecords(arena, log);
  }

  /** Cleans one page that frees at least `minGainBytes`. Returns false if it found none or has no working memory. */
  step(minGainBytes: number): boolean {
    return this.choose(minGainBytes) && this.clean(this.bestShard, this.bestPage);
  }

  /**
   * Cleans this page if that frees at least `minGainBytes`. Returns false otherwise, or if it has no working memory.
   */
  cleanPage(shard: number, page: number, minGainBytes: number): boolean {
    if (page >= this.log.pageCount(shard) || this.log.gainOf(shard, page) < minGainBytes) return false;
    return this.clean(shard, page);
  }

  /**
   * Gives the highest-numbered page a lower free number, so the shard's tables can shrink. Returns false if there is
   * none.
   */
  renumber(shard: number): boolean {
    const { log, pages, offsets } = this;
    const inUse = pages.trim(shard);
    if (log.pageCount(shard) === inUse) return false;
    const page = log.pageCount(shard) - 1;
    const number = pages.takeNumber(shard);
    pages.rename(shard, page, number);
    log.examined.set(shard, number, log.examined.offsetIn(shard, page));
    this.expiry.rename(shard, page, number);
    this.records.open(shard, number);
    while (this.records.next()) {
      const { bytes, at, offset } = this.records;
      this.locator.redirect(shard, bytes, at, (page << PAGE_SHIFT) | offset, (number << PAGE_SHIFT) | offset);
      offsets[offset] = offset;
    }
    this.activePolicy.pageMoved(shard, page, number, 0, offsets);
    pages.forget(shard, page);
    return true;
  }

  private choose(minGainBytes: number): boolean {
    const { log } = this;
    let best = Math.max(minGainBytes, 1) - 1;
    let found = 0;
    this.bestPage = -1;
    let emptyShards = this.state.count;
    for (let scanned = 0; scanned < MAX_SCANNED && found < SAMPLE_PAGES && emptyShards >= 0;) {
      if (this.page >= log.pageCount(this.shard)) {
        this.page = 0;
        this.shard += SHARD_WORDS;
        if (this.shard >= this.state.words.length) this.shard = 0;
        emptyShards--;
        continue;
      }
      scanned++;
      const gain = log.gainOf(this.shard, this.page);
      if (gain > 0) found++;
      if (gain > best) {
        best = gain;
        this.bestShard = this.shard;
        this.bestPage = this.page;
      }
      this.page++;
    }
    return this.bestPage >= 0;
  }

  private clean(shard: number, page: number): boolean {
    if (this.isSparse(shard, page) && this.join(shard, this.pages.previous(shard, page), page)) return true;
    if (!this.rewrite(shard, page)) return false;
    const next = this.pages.next(shard, page);
    if (next >= 0 && this.isSparse(shard, next)) this.join(shard, page, next);
    return true;
  }

  private isSparse(shard: number, page: number): boolean {
    return this.log.liveOf(shard, page) <= this.log.pageBytes * JOIN_SHARE;
  }

  /**
   * Moves all records of a page to the end of the previous page, and frees the page. Returns false if they do not fit.
   */
  private join(shard: number, target: number, page: number): boolean {
    const { log, pages, expiry } = this;
    if (target < 0 || !pages.isAlike(shard, target, page)) return false;
    const live = log.liveOf(shard, page);
    const offset = log.fillOf(shard, target);
    if (!log.extend(shard, target, live)) return false;
    this.copyLive(shard, page, target, log.memoryOf(shard, target), offset);
    const timeMs = expiry.timeOf(shard, page);
    this.activePolicy.pageMoved(shard, page, target, offset, this.offsets);
    log.release(shard, page, live);
    // Releasing the page has freed its heap position.
    if (timeMs !== Infinity) expiry.add(shard, target, timeMs);
    return true;
  }

  /** Moves a page to a block of the size of its live records. */
  private rewrite(shard: number, page: number): boolean {
    const { log } = this;
    const live = log.liveOf(shard, page);
    const block = log.beginRewrite(shard, page, live);
    if (block === 0) return false;
    this.copyLive(shard, page, page, block, 0);
    log.finishRewrite(shard, page, block, live);
    this.activePolicy.pageMoved(shard, page, page, 0, this.offsets);
    return true;
  }

  /** Copies a page's live records to an offset in another page's memory, and updates the index. */
  private copyLive(shard: number, page: number, target: number, targetMemory: number, targetOffset: number): void {
    const { arena, log, offsets } = this;
    const memory = log.memoryOf(shard, page);
    const bytes = arena.bytes[memory >>> arena.unitShift];
    const start = (memory & arena.unitMask) * UNIT_BYTES;
    const targetBytes = arena.bytes[targetMemory >>> arena.unitShift];
    const targetStart = (targetMemory & arena.unitMask) * UNIT_BYTES;
    const front = this.pages.frontOf(shard, page);
    const fill = log.fillOf(shard, page);
    const mark = log.examined.offsetIn(shard, page);
    let movedMark = targetOffset;
    let written = targetOffset;
    for (let offset = 0; offset < fill;) {
      const at = start + offset;
      if (isHole(bytes[at])) {
        offset += storedLength(bytes, at);
        continue;
      }
      const record = offset + front;
      const length = front + storedLength(bytes, at + front);
      copyRecord(bytes, at, targetBytes, targetStart + written, length);
      const moved = written + front;
      if (moved !== record || target !== page) {
        this.locator.redirect(shard, bytes, at + front, (page << PAGE_SHIFT) | record, (target << PAGE_SHIFT) | moved);
      }
      offsets[record] = moved;
      written += length;
      if (offset < mark) movedMark = written;
      offset += length;
    }
    if (mark >= 0) log.examined.set(shard, target, movedMark);
    this.movedBytes += written - targetOffset;
  }
}
