/**
 * Returns memory that a store no longer uses to the process. Entries are removed one by one, so many segments end up
 * nearly empty but none completely. This vacates the emptiest ones. Their remaining blocks are found through their
 * owners and moved to other segments, shard by shard: the tables, the index pages, the log pages and the blocks that
 * their records reference. A page moves as a whole and only its table row changes. Vacating a segment takes about ten
 * milliseconds, in steps of a fraction of a millisecond. (Compare the "evacuation pauses" of G1: Detlefs et al.,
 * "Garbage-First Garbage Collection", ISMM 2004.)
 *
 * Pages also get lower numbers, so a store that has shrunk does not keep tables of its former size.
 *
 * The trees of a collection that is being built belong to no entry yet. Their segments stay but take no new blocks, and
 * a later pass finds them.
 */
import type { Arena } from './arena.js';
import { UNIT_BYTES } from './arena.js';
import type { OwnedTrees } from '../collections/owned-trees.js';
import type { EntryLocator } from '../index/entry-locator.js';
import type { ExpiryHeap } from '../expiry/expiry-heap.js';
import type { PageCleaner } from '../records/page-cleaner.js';
import { PageRecords } from '../records/page-records.js';
import type { PageTable } from '../records/page-table.js';
import type { RecordLog } from '../records/record-log.js';
import { ENTRIES, INDEX_TABLE, LOG_TABLE, SHARD_WORDS, SIDE_TABLE, type ShardState } from '../records/shard-state.js';
import type { SlotIndex } from '../index/slot-index.js';
import type { StoredEntries } from '../stored-entries.js';
import { TYPE_BITS } from '../records/record.js';
import { isOutside, outsideUnits, readAddress, writeAddress } from '../records/stored-record.js';

/**
 * The spare memory that a store may hold: this share of its used bytes plus this share of a segment. An empty store
 * holds none.
 */
export const SPARE_SHARE = 1 / 6;
export const SPARE_SEGMENT_SHARE = 1 / 4;
/** The number of fill classes used to find the emptiest segments. */
const FILL_CLASSES = 16;
/** Log pages that one step looks at, and how many index pages and free blocks count for one. */
const STEP_PAGES = 48;
const INDEX_PAGES_PER_PAGE = 8;
const FREE_BLOCKS_PER_PAGE = 8;
/** Tables are shrunk once they have more than twice as many rows as pages, plus an allowance per shard. */
const TABLE_ROW_BYTES = 16;
const LEAST_ROWS = 16;
/** The number of calls to skip after a pass that released nothing. */
const REST_CALLS = 64;

export class SegmentEvacuation {
  isRunning = false;
  /** The entries whose pages the passes have moved, and all entries of the shards that they have finished. */
  movedEntries = 0;
  passedEntries = 0;
  private rest = 0;
  /** The segments that this pass vacates, and how many of them have their free blocks out of the lists. */
  private leaving: number[] = [];
  private unlisted = 0;
  /** The position of the pass: a shard, and a page of its index and then of its log. */
  private shard = 0;
  private indexPage = 0;
  private page = 0;
  /** In that page, the collection that is being moved. */
  private recordOffset = 0;
  private renumbers = false;
  private readonly records: PageRecords;

  constructor(
    private readonly arena: Arena,
    private readonly state: ShardState,
    private readonly pages: PageTable,
    private readonly log: RecordLog,
    private readonly index: SlotIndex,
    private readonly heap: ExpiryHeap,
    private readonly locator: EntryLocator,
    private readonly entries: StoredEntries,
    private readonly trees: OwnedTrees,
    private readonly cleaner: PageCleaner,
  ) {
    this.records = new PageRecords(arena, log);
  }

  /** Performs one step and returns whether more work remains. */
  step(): boolean {
    const continues = this.evacuate();
    return this.arena.freed.step(this.arena.budget) || continues;
  }

  private evacuate(): boolean {
    if (!this.isRunning && !this.begin()) return false;
    let left = STEP_PAGES;
    while (left > 0 && this.unlisted < this.leaving.length) {
      if (!this.arena.unlist(this.leaving[this.unlisted], FREE_BLOCKS_PER_PAGE)) this.unlisted++;
      left--;
    }
    while (left > 0 && this.shard < this.state.words.length) left -= this.advance();
    if (this.shard === this.state.words.length) this.end();
    return this.isRunning;
  }

  private begin(): boolean {
    if (this.rest > 0) {
      this.rest--;
      return false;
    }
    this.chooseSegments();
    const leastRows = 2 * this.log.pagesInUse + LEAST_ROWS * this.state.count;
    if (this.leaving.length === 0 && this.pages.usedBytes <= leastRows * TABLE_ROW_BYTES) return false;
    this.heap.trim();
    this.isRunning = true;
    this.unlisted = 0;
    this.shard = 0;
    this.enterShard();
    return true;
  }

  private end(): void {
    this.isRunning = false;
    const left = this.leaving.filter((segment) => this.arena.segments[segment].isLeaving);
    // Changes between the steps may hide a page from a pass; the next one finds it.
    if (left.length > 0 && left.length === this.leaving.length) this.rest = REST_CALLS;
    this.leaving = left;
  }

  /** Vacates the emptiest segments until the free memory in the others is within the allowed spare. */
  private chooseSegments(): void {
    const { arena, leaving } = this;
    const { segments } = arena;
    let used = 0;
    let free = 0;
    for (const { usedUnits, touchedUnits, isLeaving } of segments) {
      if (isLeaving) continue;
      used += usedUnits;
      free += touchedUnits === 0 ? 0 : touchedUnits - usedUnits;
    }
    const spare = used === 0 ? 0 : used * SPARE_SHARE + (arena.segmentBytes / UNIT_BYTES) * SPARE_SEGMENT_SHARE;
    for (let fill = 1; fill < FILL_CLASSES && free > spare; fill++) {
      for (let segment = 1; segment < segments.length && free > spare; segment++) {
        const { usedUnits, touchedUnits, isLeaving } = segments[segment];
        if (isLeaving || touchedUnits === 0 || usedUnits * FILL_CLASSES > touchedUnits * fill) continue;
        // The segment's remaining blocks need space in other segments.
        free -= touchedUnits;
        arena.vacate(segment);
        leaving.push(segment);
      }
    }
  }

  private enterShard(): void {
    this.indexPage = 0;
    this.page = 0;
    this.recordOffset = 0;
    if (this.shard === this.state.words.length) return;
    const { state, log, index, shard } = this;
    state.relocateTable(shard, INDEX_TABLE, index.pageCount(shard));
    state.relocateTable(shard, LOG_TABLE, log.pageCount(shard));
    state.relocateTable(shard, SIDE_TABLE, log.pageCount(shard));
    const rows = log.pageCount(shard);
    this.renumbers = rows > LEAST_ROWS && rows > 2 * this.pages.trim(shard);
  }

  /** Continues in the current shard, or moves on to the next. Returns the work done, in pages. */
  private advance(): number {
    const { index, log, shard, indexPage, page } = this;
    const indexPages = index.pageCount(shard);
    if (indexPage < indexPages) {
      this.indexPage = Math.min(indexPage + INDEX_PAGES_PER_PAGE, indexPages);
      index.relocate(shard, indexPage, this.indexPage);
      return 1;
    }
    if (page < log.pageCount(shard)) {
      this.page++;
      if (log.memoryOf(shard, page) === 0) return 1 / INDEX_PAGES_PER_PAGE;
      if (log.relocate(shard, page)) {
        this.records.open(shard, page);
        while (this.records.next()) this.movedEntries++;
      }
      if (this.entries.outsideBytes + this.trees.usedBytes > 0) return this.relocateContents(shard, page);
      return 1;
    }
    if (this.renumbers && this.cleaner.renumber(shard)) return 4;
    this.passedEntries += this.state.words[shard + ENTRIES];
    this.shard += SHARD_WORDS;
    this.enterShard();
    return 1;
  }

  /**
   * Moves the blocks of long entries and the collection trees that a page's records reference. A large collection takes
   * several calls, which stay on this page until it is done.
   */
  private relocateContents(shard: number, page: number): number {
    const { records, trees, locator } = this;
    let moved = 0;
    records.open(shard, page);
    while (records.next()) {
      const { bytes, at, offset } = records;
      if (offset < this.recordOffset) continue;
      if (isOutside(bytes[at]) && this.relocateOutside(bytes, at)) moved++;
      if ((bytes[at] & TYPE_BITS) === 0 || trees.usedBytes === 0) continue;
      const header = locator.parse(bytes, at);
      if (trees.relocate(locator.buffer, header)) continue;
      this.page = page;
      this.recordOffset = offset;
      return STEP_PAGES;
    }
    this.recordOffset = 0;
    return 1 + moved;
  }

  private relocateOutside(bytes: Uint8Array, at: number): boolean {
    const { arena, locator } = this;
    const address = readAddress(bytes, at);
    if (!arena.isLeaving(address)) return false;
    writeAddress(bytes, at, arena.relocate(address, outsideUnits(bytes[at], locator.parse(bytes, at).bodyLength)));
    return true;
  }
}
