/**
 * Stores the records of each shard in its own log: pages of up to 8 KiB that fill from front to back, with one open at
 * a time. An address is local to the shard: the page number, then a 13-bit offset. It is short enough to share a 4-byte
 * index slot with a tag, and a store can still exceed 4 GiB.
 *
 * A page starts small and grows as it is written, so hundreds of shards with partly filled pages waste little memory. A
 * removal leaves a hole. {@link PageCleaner} removes holes and keeps the records of a queue (page-table.ts) in
 * insertion order.
 *
 * Some policies keep bytes in front of each record. An address always points to the record's own first byte.
 */
import { type Arena, UNIT_BYTES, UNIT_WORDS } from '../memory/arena.js';
import type { ExpiryHeap } from '../expiry/expiry-heap.js';
import { ExaminedMarks } from './examined-marks.js';
import { FRONT_BYTES, type PageTable, QUEUES } from './page-table.js';
import type { PrefetchPlaces } from '../index/prefetch-places.js';
import { LOG_LIVE, LOG_OPEN, LOG_PAGES, type ShardState } from './shard-state.js';

export const PAGE_SHIFT = 13;
export const OFFSET_MASK = (1 << PAGE_SHIFT) - 1;
/** 28 address bits allow 256 MiB of records per shard, plus the data stored outside the log. A partition can have 33 shards. */
export const MAX_ADDRESS_BITS = 28;
export const MAX_PAGES = 1 << (MAX_ADDRESS_BITS - PAGE_SHIFT);
const FILL_MASK = OFFSET_MASK;
const LIVE_SHIFT = PAGE_SHIFT;
const BLOCKS_SHIFT = 2 * PAGE_SHIFT;
/**
 * A page consists of up to 32 blocks of this size, so the three numbers of its table entry fit a 31-bit small integer.
 */
const BLOCK_BYTES = 256;
const BLOCK_UNITS = BLOCK_BYTES / UNIT_BYTES;
/** A page doubles up to the first size, grows by it up to the second, and by twice as much from then on. */
const GROWTH_BYTES = 1024;
const COARSE_FROM_BYTES = 4096;

export class RecordLog {
  /** The segment and offset of the record from the last {@link append} or {@link locate}. */
  bytes: Uint8Array = new Uint8Array(0);
  at = 0;
  /** The same location as one number. It identifies the entry to callers until the store changes. */
  ref = 0;
  /** How new pages are laid out: an index of FRONT_BYTES. */
  layout = 0;
  /** Pages of all shards that hold something. */
  pagesInUse = 0;
  /** Bytes of page blocks. */
  blockBytes = 0;
  /** Bytes of page blocks that no record uses. */
  idleBytes = 0;
  /** The largest fill of a page. */
  readonly pageBytes: number;
  readonly examined: ExaminedMarks;
  private readonly segmentsPerByte: number;

  constructor(
    private readonly arena: Arena,
    private readonly state: ShardState,
    private readonly pages: PageTable,
    private readonly expiry: ExpiryHeap,
  ) {
    this.pageBytes = Math.min(FILL_MASK, arena.segmentBytes / 2);
    this.examined = new ExaminedMarks(pages);
    this.segmentsPerByte = 1 / arena.segmentBytes;
  }

  /** Bytes of pages and their tables. */
  get usedBytes(): number {
    return this.blockBytes + this.pages.usedBytes;
  }

  /** Reserves `length` bytes for the newest record of a queue. Returns its address, or -1 if memory is insufficient. */
  append(shard: number, queue: number, length: number, creditBytes: number): number {
    const open = this.state.words[shard + LOG_OPEN + queue];
    const front = FRONT_BYTES[this.layout];
    const taken = front + length;
    if (open === 0) return this.appendToNewPage(shard, queue, taken, creditBytes);
    const entry = this.entryOf(shard, open - 1);
    const table = this.tableOf(shard);
    const fill = table[entry + 1] & FILL_MASK;
    if (fill + taken > this.pageBytes) return this.appendToNewPage(shard, queue, taken, creditBytes);
    if (!this.ensureCapacity(table, entry, fill + taken, creditBytes)) return -1;
    this.use(shard, table, entry, fill, taken);
    return ((open - 1) << PAGE_SHIFT) | (fill + front);
  }

  /** Reserves `bytes` at the end of a page. Returns false if memory is insufficient or the page is full. */
  extend(shard: number, page: number, bytes: number): boolean {
    const table = this.tableOf(shard);
    const entry = this.entryOf(shard, page);
    const fill = table[entry + 1] & FILL_MASK;
    if (fill + bytes > this.pageBytes || !this.ensureCapacity(table, entry, fill + bytes, 0)) return false;
    this.use(shard, table, entry, fill, bytes);
    return true;
  }

  locate(shard: number, address: number): void {
    const { arena } = this;
    const page = this.tableOf(shard)[this.entryOf(shard, address >>> PAGE_SHIFT)];
    this.bytes = arena.bytes[page >>> arena.unitShift];
    this.at = (page & arena.unitMask) * UNIT_BYTES + (address & OFFSET_MASK);
    this.ref = page * UNIT_BYTES + (address & OFFSET_MASK);
  }

  /** Records the location of a record for prefetching, and returns its reference. */
  placeOf(shard: number, address: number, into: PrefetchPlaces): number {
    const page = this.tableOf(shard)[this.entryOf(shard, address >>> PAGE_SHIFT)];
    into.add(page, address & OFFSET_MASK);
    return page * UNIT_BYTES + (address & OFFSET_MASK);
  }

  /** Points `bytes` and `at` to a reference. */
  open(ref: number): void {
    const { arena } = this;
    // A reference can exceed 32 bits. Both operations are exact for it, because the segment size is a power of two.
    const bytes = arena.bytes[(ref * this.segmentsPerByte) | 0];
    if (this.bytes !== bytes) this.bytes = bytes;
    this.at = ref & (arena.segmentBytes - 1);
    this.ref = ref;
  }

  /** The view of `bytes`, after {@link locate} or {@link open}. */
  get view(): DataView {
    return this.arena.views[(this.ref * this.segmentsPerByte) | 0];
  }

  /** Returns the store-wide reference of the record that {@link locate} would find. */
  refOf(shard: number, address: number): number {
    const page = this.tableOf(shard)[this.entryOf(shard, address >>> PAGE_SHIFT)];
    return page * UNIT_BYTES + (address & OFFSET_MASK);
  }

  /** Accounts for `length` bytes of a page that have become a hole, and frees the page if it is empty. */
  release(shard: number, page: number, length: number): void {
    const table = this.tableOf(shard);
    const entry = this.entryOf(shard, page);
    table[entry + 1] -= length << LIVE_SHIFT;
    this.state.words[shard + LOG_LIVE] -= length;
    this.idleBytes += length;
    if (((table[entry + 1] >>> LIVE_SHIFT) & FILL_MASK) === 0) this.freePage(shard, page);
  }

  /** Whether the shard can have no further page, however much memory there is. */
  isFull(shard: number): boolean {
    return this.pages.isFull(shard);
  }

  /** The number of page numbers issued, including free ones. */
  pageCount(shard: number): number {
    return this.state.words[shard + LOG_PAGES];
  }

  /** Address of a page's memory, or 0 for a free number. */
  memoryOf(shard: number, page: number): number {
    const meta = this.metaOf(shard, page);
    return meta === 0 ? 0 : this.tableOf(shard)[this.entryOf(shard, page)];
  }

  /** Bytes in front of each record of a page. */
  frontOf(shard: number, page: number): number {
    return this.pages.frontOf(shard, page);
  }

  fillOf(shard: number, page: number): number {
    return this.metaOf(shard, page) & FILL_MASK;
  }

  liveOf(shard: number, page: number): number {
    return (this.metaOf(shard, page) >>> LIVE_SHIFT) & FILL_MASK;
  }

  /** Returns the bytes that rewriting the page would free. */
  gainOf(shard: number, page: number): number {
    const meta = this.metaOf(shard, page);
    if (meta === 0) return 0;
    return blockBytes(meta) - roundUp((meta >>> LIVE_SHIFT) & FILL_MASK);
  }

  /**
   * Allocates a replacement block for a page's `live` bytes, which {@link finishRewrite} installs. Returns 0 without
   * memory.
   */
  beginRewrite(shard: number, page: number, live: number): number {
    return this.arena.allocate(unitsFor(live), blockBytes(this.metaOf(shard, page)));
  }

  finishRewrite(shard: number, page: number, block: number, live: number): void {
    const table = this.tableOf(shard);
    const entry = this.entryOf(shard, page);
    const meta = table[entry + 1];
    const oldLive = (meta >>> LIVE_SHIFT) & FILL_MASK;
    const saved = blockBytes(meta) - roundUp(live);
    this.arena.free(table[entry], blockBytes(meta) / UNIT_BYTES);
    table[entry] = block;
    table[entry + 1] = metaFor(live, live, roundUp(live));
    this.blockBytes -= saved;
    this.idleBytes += oldLive - live - saved;
    this.state.words[shard + LOG_LIVE] -= oldLive - live;
    this.expiry.restart(shard, page);
  }

  /** Moves a page's block out of a segment that is being vacated. Returns whether it was in one. */
  relocate(shard: number, page: number): boolean {
    const { arena } = this;
    const table = this.tableOf(shard);
    const entry = this.entryOf(shard, page);
    if (!arena.isLeaving(table[entry])) return false;
    table[entry] = arena.relocate(table[entry], blockBytes(table[entry + 1]) / UNIT_BYTES);
    return true;
  }

  /** Frees all pages and the tables. */
  drop(shard: number): void {
    const { words } = this.state;
    const pages = words[shard + LOG_PAGES];
    for (let page = 0; page < pages; page++) if (this.metaOf(shard, page) !== 0) this.freeBlock(shard, page);
    this.pages.drop(shard);
    words[shard + LOG_LIVE] = 0;
    for (let queue = 0; queue < QUEUES; queue++) this.examined.delete(shard, queue);
    this.closePages(shard);
  }

  /** Makes later records start new pages. */
  closePages(shard: number): void {
    const { words } = this.state;
    for (let queue = 0; queue < QUEUES; queue++) words[shard + LOG_OPEN + queue] = 0;
  }

  private appendToNewPage(shard: number, queue: number, length: number, creditBytes: number): number {
    const { pages } = this;
    const page = pages.takeNumber(shard);
    if (page < 0) return -1;
    const block = this.arena.allocate(unitsFor(length), creditBytes);
    if (block === 0) {
      pages.giveNumber(shard, page);
      return -1;
    }
    const table = this.tableOf(shard);
    const entry = this.entryOf(shard, page);
    table[entry] = block;
    table[entry + 1] = metaFor(0, 0, roundUp(length));
    this.blockBytes += roundUp(length);
    this.idleBytes += roundUp(length);
    this.pagesInUse++;
    pages.enqueue(shard, queue, page, this.layout);
    this.state.words[shard + LOG_OPEN + queue] = page + 1;
    this.use(shard, table, entry, 0, length);
    return (page << PAGE_SHIFT) | FRONT_BYTES[this.layout];
  }

  /** Adds `length` bytes to the page's fill, and points at the record there. */
  private use(shard: number, table: Uint32Array, entry: number, fill: number, length: number): void {
    this.examined.pending?.add(shard);
    const { arena } = this;
    const page = table[entry];
    table[entry + 1] += length + (length << LIVE_SHIFT);
    this.state.words[shard + LOG_LIVE] += length;
    this.idleBytes -= length;
    this.bytes = arena.bytes[page >>> arena.unitShift];
    this.at = (page & arena.unitMask) * UNIT_BYTES + fill + FRONT_BYTES[this.layout];
  }

  /** Moves a page to a larger block if `wanted` bytes do not fit. */
  private ensureCapacity(table: Uint32Array, entry: number, wanted: number, creditBytes: number): boolean {
    const { arena } = this;
    const old = table[entry];
    const meta = table[entry + 1];
    const oldBytes = blockBytes(meta);
    if (wanted <= oldBytes) return true;
    let bytes = Math.min(grownBytes(oldBytes, wanted), roundUp(this.pageBytes));
    let block = arena.allocate(bytes / UNIT_BYTES, oldBytes + creditBytes);
    if (block === 0) {
      bytes = roundUp(wanted);
      block = arena.allocate(bytes / UNIT_BYTES, oldBytes + creditBytes);
    }
    if (block === 0) return false;
    const from = (old & arena.unitMask) * UNIT_WORDS;
    const source = arena.words[old >>> arena.unitShift];
    const target = arena.words[block >>> arena.unitShift];
    const to = (block & arena.unitMask) * UNIT_WORDS;
    const end = from + ((meta & FILL_MASK) + 3) / 4;
    if (source === target) target.copyWithin(to, from, end);
    else target.set(source.subarray(from, end), to);
    arena.free(old, oldBytes / UNIT_BYTES);
    table[entry] = block;
    table[entry + 1] = metaFor(meta & FILL_MASK, (meta >>> LIVE_SHIFT) & FILL_MASK, bytes);
    this.blockBytes += bytes - oldBytes;
    this.idleBytes += bytes - oldBytes;
    return true;
  }

  private freePage(shard: number, page: number): void {
    const { words } = this.state;
    const { pages } = this;
    for (let queue = 0; queue < QUEUES; queue++) {
      if (words[shard + LOG_OPEN + queue] === page + 1) words[shard + LOG_OPEN + queue] = 0;
    }
    if (this.examined.offsetIn(shard, page) >= 0) {
      const previous = pages.previous(shard, page);
      if (previous < 0) this.examined.delete(shard, pages.queueOf(shard, page));
      else this.examined.set(shard, previous, this.fillOf(shard, previous));
    }
    this.freeBlock(shard, page);
    pages.unlink(shard, page);
    pages.giveNumber(shard, page);
  }

  private freeBlock(shard: number, page: number): void {
    const meta = this.metaOf(shard, page);
    const bytes = blockBytes(meta);
    this.pagesInUse--;
    this.expiry.remove(shard, page);
    this.pages.setStale(shard, page, false);
    this.pages.setLoose(shard, page, false);
    this.blockBytes -= bytes;
    this.idleBytes -= bytes - ((meta >>> LIVE_SHIFT) & FILL_MASK);
    this.arena.free(this.tableOf(shard)[this.entryOf(shard, page)], bytes / UNIT_BYTES);
  }

  private metaOf(shard: number, page: number): number {
    return this.pages.metaOf(shard, page);
  }

  private tableOf(shard: number): Uint32Array {
    return this.pages.tableOf(shard);
  }

  private entryOf(shard: number, page: number): number {
    return this.pages.entryOf(shard, page);
  }
}

/** Returns the address bits needed for a log with this many pages. */
export function addressBits(pages: number): number {
  return PAGE_SHIFT + (pages < 2 ? 1 : 32 - Math.clz32(pages - 1));
}

function blockBytes(meta: number): number {
  return ((meta >>> BLOCKS_SHIFT) + 1) * BLOCK_BYTES;
}

function metaFor(fill: number, live: number, bytes: number): number {
  return fill | (live << LIVE_SHIFT) | ((bytes / BLOCK_BYTES - 1) << BLOCKS_SHIFT);
}

function roundUp(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}

function unitsFor(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_UNITS;
}

function grownBytes(oldBytes: number, wanted: number): number {
  if (wanted <= GROWTH_BYTES) return Math.max(roundUp(wanted), Math.min(oldBytes * 2, GROWTH_BYTES));
  const step = wanted <= COARSE_FROM_BYTES ? GROWTH_BYTES : 2 * GROWTH_BYTES;
  return Math.ceil(wanted / step) * step;
}
