/**
 * Finds records by hash, at four bytes per entry. Each shard has a linear hash table (Litwin, "Linear hashing", VLDB
 * 1980) that is addressed by the TOP bits of the hash. It grows and shrinks by splitting or merging one page at a time,
 * so no operation pays for the whole table. Pages are in hash order, so scans can use the hash as a cursor.
 *
 *     page table entry: address u32 | slots in use : 12, units : 9, address bits : 5
 *     slot:             tag (the hash bits after the page's own) | address (of the record in its shard's log)
 *
 * Slots are dense and sorted by tag. Hashes are uniform, so a lookup starts at the interpolated position and checks a
 * few neighbours. With a ten-bit tag, a miss compares about 0.2 records. When the log outgrows its address bits, a page
 * takes one bit from its tags. When a page is split, the tag bit that became part of the page number is given to the
 * addresses. Neither step reads a key. If the index grows faster than the log, addresses would gain unneeded bits until
 * none are left for tags. In that case a split reads the page's keys and rebuilds the tags with all the bits that the
 * log can spare.
 *
 * Checkpoints and snapshots deliver keys in hash order, which fills one page while the others are empty. An insertion
 * into a crowded page therefore splits further pages, until the table is as deep as that range of hashes needs.
 *
 * A page whose tags do not distinguish its records is slow but correct. It holds at most 4095 slots.
 */
import { type Arena, UNIT_BYTES, UNIT_WORDS } from '../memory/arena.js';
import { IndexPages } from './index-pages.js';
import { LINE_BYTES, type PrefetchPlaces } from './prefetch-places.js';
import { addressBits } from '../records/record-log.js';
import {
  ENTRIES,
  INDEX_LEVEL,
  INDEX_SPLIT,
  INDEX_TABLE,
  LOG_PAGES,
  PAIR_WORDS,
  SHARD_WORDS,
  type ShardState,
} from '../records/shard-state.js';
import {
  BITS_SHIFT,
  closeGap,
  COUNT_MASK,
  keepSlots,
  MEAN_SLOTS,
  mergeSlots,
  openGap,
  type PageCursor,
  SLOTS_PER_UNIT,
  splitSlots,
  unitsFor,
} from './slot-page.js';

/** Merging begins at this share of the mean, so that pages are not split and merged repeatedly. */
const MERGE_SHARE = 0.5;
const MAX_LEVEL = 24;
/** Uniform hashes never put this many slots in a page. */
const CROWDED_SLOTS = 1024;
/** While a page is crowded, the table doubles within this many insertions, long before the page is full. */
const INSERTS_PER_DOUBLING = 128;
const MERGES_PER_REMOVAL = 2;
/**
 * Tags are rebuilt if they have fewer bits than the first number and addresses have at least the second number of
 * excess bits. Addresses need at most 28 bits, so they never get more than 30.
 */
const GOOD_TAG_BITS = 10;
const SPARE_BITS = 3;
const HASHES = 2 ** 32;

export class SlotIndex extends IndexPages {
  /**
   * The result of {@link seek}: the first slot to check. Tags that match the sought hash equal `target` (a signed
   * number).
   */
  slot = 0;
  target = 0;

  /** How many hash bits all of the page's entries share. */
  private depth = 0;

  /** `hashAt` returns the hash of the record at an address in a shard. It must not use the index. */
  constructor(
    arena: Arena,
    state: ShardState,
    private readonly hashAt: (shard: number, address: number) => number,
  ) {
    super(arena, state);
  }

  /** Points at the first slot whose tag is not below the hash's. Returns false if the shard has no page. */
  seek(shard: number, hash: number): boolean {
    if (!this.enter(shard, hash)) {
      this.count = 0;
      this.slot = 0;
      return false;
    }
    this.load();
    const { words, base, count, tagMask } = this;
    const tag = hash << this.depth;
    const target = (tag & tagMask) >>> 0;
    let slot = Math.imul(tag >>> 16, count) >>> 16;
    while (slot < count && words[base + slot] < target) slot++;
    while (slot > 0 && words[base + slot - 1] >= target) slot--;
    this.slot = slot;
    this.target = target | 0;
    return true;
  }

  /** Records the location of the slots around the first one that {@link seek} reads. */
  placeOf(shard: number, hash: number, into: PrefetchPlaces): void {
    if (!this.enter(shard, hash)) return;
    const { table, entry } = this;
    const slot = Math.imul((hash << this.depth) >>> 16, table[entry + 1] & COUNT_MASK) >>> 16;
    into.add(table[entry], slot * Uint32Array.BYTES_PER_ELEMENT - LINE_BYTES / 2);
  }

  /** Reserves space for one more entry with the hash that was sought last. Returns false if memory is insufficient. */
  reserve(shard: number, hash: number): boolean {
    if (this.state.words[shard + INDEX_TABLE] === 0 && !(this.create(shard) && this.seek(shard, hash))) return false;
    if (this.count === COUNT_MASK) return false;
    return this.count < this.unitsHere() * SLOTS_PER_UNIT || this.resizePage(this.unitsHere() + 1);
  }

  /** Adds an entry at the slot that {@link reserve} found. */
  insert(shard: number, address: number): void {
    const { words, base, count, slot } = this;
    const at = base + slot;
    openGap(words, at, base + count);
    this.table[this.entry + 1]++;
    this.count++;
    if ((address & this.tagMask) !== 0) this.widen(shard);
    words[at] = (this.target & this.tagMask) | address;
    const { words: state } = this.state;
    const entries = ++state[shard + ENTRIES];
    const pages = this.pageCount(shard);
    if (count >= CROWDED_SLOTS) for (let left = pages / INSERTS_PER_DOUBLING; left > 0; left--) this.split(shard);
    else if (entries > pages * this.meanSlotsOf(shard)) this.split(shard);
  }

  /** Gives the entry at `slot` of the page that was sought another address. */
  replace(shard: number, slot: number, address: number): void {
    if ((address & this.tagMask) !== 0) this.widen(shard);
    const at = this.base + slot;
    this.words[at] = (this.words[at] & this.tagMask) | address;
  }

  /** The slot of a record in the page that this call seeks, or -1. */
  slotOf(shard: number, hash: number, address: number): number {
    if (!this.seek(shard, hash)) return -1;
    const { words, base, count, tagMask, target } = this;
    for (let slot = this.slot; slot < count && (words[base + slot] & tagMask) === target; slot++) {
      if ((words[base + slot] & ~tagMask) === address) return slot;
    }
    return -1;
  }

  /** Removes the entry at `slot` of the page that was sought. */
  remove(shard: number, slot: number): void {
    const { words, base, count, table, entry } = this;
    closeGap(words, base + slot, base + count);
    table[entry + 1]--;
    const units = this.unitsHere();
    if (units > 1 && count - 1 <= (units - 2) * SLOTS_PER_UNIT + SLOTS_PER_UNIT / 2)
      this.resizePage(unitsFor(count - 1));
    const entries = --this.state.words[shard + ENTRIES];
    if (entries === 0) this.drop(shard);
    else this.shrink(shard, MERGES_PER_REMOVAL);
  }

  /** Drops the entries whose addresses `keep` rejects. `keep` must not use the index. */
  filter(shard: number, keep: (address: number) => boolean): void {
    const { words: state } = this.state;
    const pages = this.pageCount(shard);
    for (let page = 0; page < pages; page++) {
      this.openPage(shard, page);
      const { count } = this;
      const kept = keepSlots(this, keep);
      this.table[this.entry + 1] -= count - kept;
      state[shard + ENTRIES] -= count - kept;
      if (unitsFor(kept) < this.unitsHere()) this.resizePage(unitsFor(kept));
    }
    if (state[shard + ENTRIES] === 0) this.drop(shard);
    else this.shrink(shard, Infinity);
  }

  /** Copies the result of {@link seek}, for a walk during which other code may seek. */
  cursor(): PageCursor {
    return { words: this.words, base: this.base, count: this.count, slot: this.slot, tagMask: this.tagMask };
  }

  /** The address in a slot of the page that was sought. */
  addressAt(slot: number): number {
    return this.words[this.base + slot] & ~this.tagMask;
  }

  /** Returns the first hash (0..2^32) after the current page, which must contain `hash` (unsigned). */
  endOfPage(hash: number): number {
    const span = 2 ** (32 - this.depth);
    return hash - (hash % span) + span;
  }

  /** Returns the lowest hash (unsigned) that a slot of the current page can have. The page must end at `end`. */
  lowestHashAt(slot: number, end: number): number {
    return end - 2 ** (32 - this.depth) + ((this.words[this.base + slot] & this.tagMask) >>> this.depth);
  }

  /** Returns a hash's relative position in the current page, in [0, 1). */
  shareOf(hash: number): number {
    return ((hash << this.depth) >>> 0) / HASHES;
  }

  /** Frees all pages and the table. */
  drop(shard: number): void {
    const { words: state } = this.state;
    const pages = this.pageCount(shard);
    for (let page = 0; page < pages; page++) {
      this.openPage(shard, page);
      this.freePage(this.table[this.entry], this.unitsHere());
    }
    this.resizeTable(shard, pages, 0);
    state[shard + INDEX_LEVEL] = 0;
    state[shard + INDEX_SPLIT] = 0;
    state[shard + ENTRIES] = 0;
  }

  /** Points at the page table entry for a hash. Returns false if the shard has no page. */
  private enter(shard: number, hash: number): boolean {
    const { words: state } = this.state;
    if (state[shard + INDEX_TABLE] === 0) return false;
    const split = state[shard + INDEX_SPLIT];
    let depth = state[shard + INDEX_LEVEL];
    let page = (hash >>> 1) >>> (31 - depth);
    if (page < split) page = (hash >>> 1) >>> (31 - ++depth);
    else page += split;
    this.depth = depth;
    this.pointAt(shard, page);
    return true;
  }

  private create(shard: number): boolean {
    if (!this.resizeTable(shard, 0, 1)) return false;
    const page = this.arena.allocate(1);
    if (page === 0) {
      this.resizeTable(shard, 1, 0);
      return false;
    }
    this.usedBytes += UNIT_BYTES;
    this.setPage(shard, 0, page, 0, 1, this.addressBits(shard));
    return true;
  }

  /** Splits the next page in turn if memory allows. Otherwise pages just get larger. */
  private split(shard: number): void {
    const { words: state } = this.state;
    const level = state[shard + INDEX_LEVEL];
    const split = state[shard + INDEX_SPLIT];
    const pages = this.pageCount(shard);
    if (level >= MAX_LEVEL) return;
    if (!this.resizeTable(shard, pages, pages + 1)) return;
    this.openPage(shard, 2 * split);
    const { words, base, count, table, entry } = this;
    const bits = table[entry + 1] >>> BITS_SHIFT;
    const old = table[entry];
    const oldUnits = this.unitsHere();
    let boundary = 0;
    while (boundary < count && words[base + boundary] < 0x80000000) boundary++;
    const left = this.arena.allocate(unitsFor(boundary), oldUnits * UNIT_BYTES);
    const right = left === 0 ? 0 : this.arena.allocate(unitsFor(count - boundary));
    if (right === 0) {
      if (left !== 0) this.arena.free(left, unitsFor(boundary));
      this.resizeTable(shard, pages + 1, pages);
      return;
    }
    this.usedBytes += (unitsFor(boundary) + unitsFor(count - boundary)) * UNIT_BYTES;
    splitSlots(words, base, boundary, this.arena, left, bits);
    splitSlots(words, base + boundary, count - boundary, this.arena, right, bits);
    table.copyWithin(entry + 2 * PAIR_WORDS, entry + PAIR_WORDS, entry + (pages - 2 * split) * PAIR_WORDS);
    this.setPage(shard, 2 * split, left, boundary, unitsFor(boundary), bits + 1);
    this.setPage(shard, 2 * split + 1, right, count - boundary, unitsFor(count - boundary), bits + 1);
    this.freePage(old, oldUnits);
    if (32 - (bits + 1) < GOOD_TAG_BITS && bits + 1 - this.addressBits(shard) >= SPARE_BITS) {
      this.renewTags(shard, 2 * split, level + 1);
      this.renewTags(shard, 2 * split + 1, level + 1);
    }
    const whole = split + 1 === 1 << level;
    state[shard + INDEX_SPLIT] = whole ? 0 : split + 1;
    if (whole) state[shard + INDEX_LEVEL]++;
  }

  /** Makes the tags of a page, which is `depth` bits deep, as long as the shard's addresses permit. */
  private renewTags(shard: number, page: number, depth: number): void {
    this.openPage(shard, page);
    const { words, base, count, table, entry, tagMask: oldMask } = this;
    const bits = this.addressBits(shard);
    const tagMask = -1 << bits;
    for (let slot = base; slot < base + count; slot++) {
      const address = words[slot] & ~oldMask;
      words[slot] = ((this.hashAt(shard, address) << depth) & tagMask) | address;
    }
    words.subarray(base, base + count).sort();
    table[entry + 1] -= ((table[entry + 1] >>> BITS_SHIFT) - bits) << BITS_SHIFT;
  }

  /** Merges pages, last split first, while there are far more than entries need. */
  private shrink(shard: number, maxMerges: number): void {
    const { words: state } = this.state;
    const wanted = this.meanSlotsOf(shard) * MERGE_SHARE;
    const least = Math.max(1, this.pageCount(shard) - maxMerges);
    for (let pages = this.pageCount(shard); pages > least && state[shard + ENTRIES] < (pages - 1) * wanted; pages--) {
      if (!this.merge(shard, pages)) return;
    }
  }

  private merge(shard: number, pages: number): boolean {
    const { arena } = this;
    const { words: state } = this.state;
    const whole = state[shard + INDEX_SPLIT] === 0;
    const level = state[shard + INDEX_LEVEL] - (whole ? 1 : 0);
    const split = (whole ? 1 << level : state[shard + INDEX_SPLIT]) - 1;
    this.openPage(shard, 2 * split);
    const { words: leftWords, base: leftBase, count: leftCount, table, entry } = this;
    const left = table[entry];
    const leftUnits = this.unitsHere();
    const leftBits = table[entry + 1] >>> BITS_SHIFT;
    this.openPage(shard, 2 * split + 1);
    const right = table[this.entry];
    const rightUnits = this.unitsHere();
    const rightBits = table[this.entry + 1] >>> BITS_SHIFT;
    const count = leftCount + this.count;
    if (count >= CROWDED_SLOTS) return false;
    const merged = arena.allocate(unitsFor(count), (leftUnits + rightUnits) * UNIT_BYTES);
    if (merged === 0) return false;
    this.usedBytes += unitsFor(count) * UNIT_BYTES;
    const bits = Math.max(leftBits - 1, rightBits - 1, this.addressBits(shard));
    const target = arena.words[merged >>> arena.unitShift];
    const base = (merged & arena.unitMask) * UNIT_WORDS;
    mergeSlots(leftWords, leftBase, leftCount, leftBits, target, base, bits, 0);
    mergeSlots(this.words, this.base, this.count, rightBits, target, base + leftCount, bits, 0x80000000);
    table.copyWithin(entry + PAIR_WORDS, entry + 2 * PAIR_WORDS, entry + (pages - 2 * split) * PAIR_WORDS);
    this.setPage(shard, 2 * split, merged, count, unitsFor(count), bits);
    this.freePage(left, leftUnits);
    this.freePage(right, rightUnits);
    state[shard + INDEX_LEVEL] = level;
    state[shard + INDEX_SPLIT] = split;
    this.resizeTable(shard, pages, pages - 1);
    return true;
  }

  /** Takes bits from the current page's tags until the shard's addresses fit. */
  private widen(shard: number): void {
    const { words, base, count, table, entry } = this;
    const bits = this.addressBits(shard);
    const old = table[entry + 1] >>> BITS_SHIFT;
    const cleared = ~((-1 << old) & ~(-1 << bits));
    for (let slot = 0; slot < count; slot++) words[base + slot] &= cleared;
    table[entry + 1] += (bits - old) << BITS_SHIFT;
    this.tagMask = -1 << bits;
    this.target &= this.tagMask;
  }

  private meanSlotsOf(shard: number): number {
    return MEAN_SLOTS[(shard / SHARD_WORDS) & (MEAN_SLOTS.length - 1)];
  }

  private addressBits(shard: number): number {
    return addressBits(this.state.words[shard + LOG_PAGES]);
  }
}
