/**
 * Off-heap memory in segments. It allocates and frees blocks in O(1), and merges free neighbours immediately.
 *
 * An address counts 64-byte units: the segment number, then the unit within the segment. It is below 2^31 so that V8
 * keeps it unboxed (128 GiB per arena), and 0 means no address. A used block has no header, so the caller must pass its
 * size to free it. Each segment begins with a bitmap that marks the first and last unit of every free block, and a free
 * block stores its size at both ends. A freed block can therefore find free neighbours on either side. The bitmap costs
 * 1/512 of the memory.
 *
 *     free block: size u32 | next u32 | prev u32 | ... | size u32
 *
 * A block larger than half a segment gets its own segment of exactly its size. So does already filled memory that is
 * adopted without a copy ({@link Arena.takeOver}) and never written again. {@link FreedMemory} releases all empty
 * segments but one. A segment can be vacated: nothing more is allocated in it, {@link Arena.relocate} moves its
 * remaining blocks, and it is released with its last block. Its free blocks are in no list (`prev` is UNLISTED), but
 * are still merged.
 *
 * An arena begins with small segments, because a full one makes a huge page of 2 MiB resident however little it holds.
 * They stay when they are empty, until they are vacated.
 */
import { assert, NO_BYTES, registerView } from '#libs/foundation/kernel';
import { FreedMemory } from './freed-memory.js';
import type { MemoryBudget } from './memory-budget.js';
import { isMarked, mark, nextMarked, tryAllocate, unmark } from './segment-memory.js';
import { SegmentState } from './segment-state.js';
import { CLASS_COUNT, ClassSet, classForRequest, classOfBlock, unitsOfClass } from './size-classes.js';

export const UNIT_BYTES = 64;
/** 32-bit words per unit. */
export const UNIT_WORDS = UNIT_BYTES / 4;
const ADDRESS_BITS = 31;
export const MIN_SEGMENT_BYTES = 4096;
const MAX_SEGMENT_BYTES = 256 * 1024 * 1024;
/** The size of the small segments, and the memory from which an arena adds full ones. */
const SMALL_SEGMENT_BYTES = 128 * 1024;
const SMALL_ARENA_BYTES = 2 * 1024 * 1024;
/** Units that a unit of bitmap covers. */
const BITMAP_RATIO = UNIT_BYTES * 8;
/** How many blocks of the request's own class, which may be too small, are tried before a new segment is allocated. */
const MAX_TRIES = 8;
/** The number of allocations between decisions on whether to avoid small remainders. */
const REVIEW_EVERY = 256;
/** Small remainders are avoided once they make up this share of all memory (0.5 %). */
const REST_SHARE = 1 / 200;
/** A free block is useful if it could hold more than this share of the blocks in use, counting from the smallest. */
const USEFUL_SHARE = 1 / 100;
const UNLISTED = 0xffffffff;
const NO_WORDS = new Uint32Array(0);
const NO_VIEW: DataView = new DataView(NO_WORDS.buffer);

export class Arena {
  /** The blocks that {@link relocate} has moved, and those for which it found no space. */
  readonly relocations = { done: 0, failed: 0 };
  /** Per segment its memory as bytes and as 32-bit words. Number 0 is never used, so no address is 0. */
  readonly bytes: Uint8Array[] = [NO_BYTES];
  readonly words: Uint32Array[] = [NO_WORDS];
  readonly views: DataView[] = [NO_VIEW];
  /** segment = address >>> unitShift; unit in it = address & unitMask. */
  readonly unitShift: number;
  readonly unitMask: number;

  /** The state of each segment. A segment for a single large block counts as having no memory here. */
  readonly segments: SegmentState[] = [new SegmentState()];
  /** The memory of removed segments. That of a shared segment is left to its readers. */
  readonly freed = new FreedMemory();

  private readonly segmentUnits: number;
  private readonly maxSegments: number;
  /** The units of a full segment without its bitmap. */
  private readonly blockUnits: number;
  private readonly largestShared: number;
  private readonly heads = new Uint32Array(CLASS_COUNT);
  private readonly freeUnitsOfClass = new Float64Array(CLASS_COUNT);
  /** Shared blocks in use, by size. */
  private readonly blocksOfClass = new Uint32Array(CLASS_COUNT);
  private blocks = 0;
  private readonly classes = new ClassSet();
  /**
   * The minimum remainder of a free block that does not fit exactly, in units. It is 0 while small remainders are rare.
   */
  private leastRest = 0;
  private untilReview = REVIEW_EVERY;
  private readonly vacantSegments: number[] = [];
  /** Small segments do not count. */
  private emptySegments = 0;

  constructor(
    readonly segmentBytes: number,
    readonly budget: MemoryBudget,
  ) {
    assert(segmentBytes >= MIN_SEGMENT_BYTES && segmentBytes <= MAX_SEGMENT_BYTES, 'segment size out of range');
    assert((segmentBytes & (segmentBytes - 1)) === 0, 'segment size must be a power of two');
    this.segmentUnits = segmentBytes / UNIT_BYTES;
    this.blockUnits = this.segmentUnits - bitmapUnits(this.segmentUnits);
    this.largestShared = this.segmentUnits / 2;
    this.unitShift = 31 - Math.clz32(this.segmentUnits);
    this.unitMask = this.segmentUnits - 1;
    this.maxSegments = 2 ** (ADDRESS_BITS - this.unitShift);
  }

  /**
   * Returns the address of a new block of `units`, or 0 if the limit or the machine does not allow it. The caller frees
   * `creditBytes` right afterwards, so an exchange that does not grow is allowed despite the limit.
   */
  allocate(units: number, creditBytes = 0): number {
    if (units > this.largestShared) return this.allocateDedicated(units, creditBytes);
    if (--this.untilReview === 0) this.reviewRests();
    const bytes = units * UNIT_BYTES;
    const { budget } = this;
    if (!budget.allows(bytes, creditBytes)) return 0;
    const found = this.findFree(units);
    const address = found === 0 ? this.addSegment(bytes) : found;
    if (address === 0) return 0;
    this.carve(address, units);
    this.segments[address >>> this.unitShift].take((address & this.unitMask) + units, units);
    this.blocksOfClass[classOfBlock(units)]++;
    this.blocks++;
    budget.usedBytes += bytes;
    return address;
  }

  /**
   * Turns filled memory into a block without copying it. Returns 0 if the limit does not allow it or segment numbers
   * are scarce. The memory may have other readers, so it is never written again; see {@link isShared}.
   */
  takeOver(memory: Uint8Array, creditBytes: number): number {
    const bytes = memory.length;
    assert(bytes % UNIT_BYTES === 0, 'a block is whole units');
    if (this.bytes.length - this.vacantSegments.length > this.maxSegments / 2) return 0;
    if (!this.budget.allows(bytes, creditBytes)) return 0;
    const segment = this.enter(memory, NO_WORDS);
    if (segment === 0) return 0;
    this.budget.usedBytes += bytes;
    return segment << this.unitShift;
  }

  /** Whether others may be reading the block's memory. */
  isShared(address: number): boolean {
    return this.words[address >>> this.unitShift] === NO_WORDS;
  }

  /**
   * Lets others read a block indefinitely: when it is freed, its memory is left to them. Returns false unless the block
   * has its own segment. Code that overwrites blocks in place must check {@link isShared} first. The engine does so
   * only for blocks of at least BOUNDS.largeBytes, so smaller blocks must not be shared.
   */
  share(address: number, units: number): boolean {
    if (units > this.largestShared) this.words[address >>> this.unitShift] = NO_WORDS;
    return this.isShared(address);
  }

  /** Frees the end of a block in place. Returns false for a block that has its own segment. */
  shorten(address: number, oldUnits: number, units: number): boolean {
    if (oldUnits > this.largestShared) return false;
    // To free the end as a block of its own, it is counted as one first.
    this.blocksOfClass[classOfBlock(oldUnits)]--;
    this.blocksOfClass[classOfBlock(units)]++;
    this.blocksOfClass[classOfBlock(oldUnits - units)]++;
    this.blocks++;
    this.free(address + units, oldUnits - units);
    return true;
  }

  /** Frees a block. `units` must be its allocated size. */
  free(address: number, units: number): void {
    this.budget.usedBytes -= units * UNIT_BYTES;
    const segment = address >>> this.unitShift;
    const words = this.words[segment];
    if (units > this.largestShared || words === NO_WORDS) {
      this.dropSegment(segment, units * UNIT_BYTES);
      return;
    }
    this.blocksOfClass[classOfBlock(units)]--;
    this.blocks--;
    const state = this.segments[segment];
    state.usedUnits -= units;
    let start = address & this.unitMask;
    let end = start + units;
    if (isMarked(words, start - 1)) {
      start -= words[UNIT_WORDS * start - 1];
      this.takeOut(words, start, segment);
    }
    if (end < state.endUnit && isMarked(words, end)) {
      const next = end;
      end += words[UNIT_WORDS * next];
      this.takeOut(words, next, segment);
    }
    const isEmptyAndFullSize = end - start === this.blockUnits;
    if (state.isLeaving ? state.usedUnits === 0 : isEmptyAndFullSize && this.emptySegments > 0) {
      this.dropSegment(segment, words.byteLength);
      return;
    }
    if (isEmptyAndFullSize) this.emptySegments++;
    this.putIn(words, start, end - start, segment);
  }

  /** Stops allocating in a segment. The caller must then remove its free blocks from the lists with {@link unlist}. */
  vacate(segment: number): void {
    const state = this.segments[segment];
    if (state.usedUnits > 0) {
      state.isLeaving = true;
      state.unlistedUnits = state.firstUnit;
      return;
    }
    this.takeOut(this.words[segment], state.firstUnit, segment);
    if (state.endUnit === this.segmentUnits) this.emptySegments--;
    this.dropSegment(segment, state.endUnit * UNIT_BYTES);
  }

  /** Removes up to `maxBlocks` free blocks of a vacating segment from the lists. Returns whether more remain. */
  unlist(segment: number, maxBlocks: number): boolean {
    const state = this.segments[segment];
    if (!state.isLeaving) return false;
    const words = this.words[segment];
    for (let blocks = 0; blocks < maxBlocks; blocks++) {
      const start = nextMarked(words, state.unlistedUnits, state.endUnit);
      if (start === state.endUnit) return false;
      this.takeOut(words, start, segment);
      this.putIn(words, start, words[UNIT_WORDS * start], segment);
      state.unlistedUnits = start + words[UNIT_WORDS * start];
    }
    return true;
  }

  isLeaving(address: number): boolean {
    return this.segments[address >>> this.unitShift].isLeaving;
  }

  /**
   * Moves a block out of a vacating segment and returns its new address, or the old one if the machine has no memory.
   */
  relocate(address: number, units: number): number {
    const target = this.allocate(units, units * UNIT_BYTES);
    this.relocations[target === 0 ? 'failed' : 'done']++;
    if (target === 0) return address;
    const source = this.words[address >>> this.unitShift];
    const from = (address & this.unitMask) * UNIT_WORDS;
    const to = (target & this.unitMask) * UNIT_WORDS;
    this.words[target >>> this.unitShift].set(source.subarray(from, from + units * UNIT_WORDS), to);
    this.free(address, units);
    return target;
  }

  /**
   * Returns the free bytes in pieces too small for 99 % of the blocks in use. Ignoring the smallest 1 % prevents one
   * tiny block from making every piece count as useful.
   */
  unusableBytes(): number {
    const end = this.firstUsefulClass();
    let units = 0;
    for (let sizeClass = 0; sizeClass < end; sizeClass++) units += this.freeUnitsOfClass[sizeClass];
    return units * UNIT_BYTES;
  }

  /** Returns the class of the smallest blocks in use, ignoring the smallest 1 %, or 0 if none are in use. */
  private firstUsefulClass(): number {
    const { blocks } = this;
    let smaller = 0;
    for (let sizeClass = 0; smaller < blocks; sizeClass++) {
      smaller += this.blocksOfClass[sizeClass];
      if (smaller > blocks * USEFUL_SHARE) return sizeClass;
    }
    return 0;
  }

  private reviewRests(): void {
    this.untilReview = REVIEW_EVERY;
    const isCrowded = this.unusableBytes() > this.budget.reservedBytes * REST_SHARE;
    this.leastRest = isCrowded ? unitsOfClass(this.firstUsefulClass()) : 0;
  }

  /**
   * Returns a free block of at least `units`, or 0. Small remainders fragment the memory. While there are many, it
   * picks a block that fits exactly or leaves enough for another block.
   */
  private findFree(units: number): number {
    const { classes, heads } = this;
    const nearest = classes.firstFrom(classForRequest(units));
    if (nearest >= 0) {
      if (this.leastRest === 0 || nearest === classOfBlock(units)) return heads[nearest];
      const larger = classes.firstFrom(classForRequest(units + this.leastRest));
      return heads[larger >= 0 ? larger : nearest];
    }
    let address = this.heads[classOfBlock(units)];
    for (let tries = 0; address !== 0 && tries < MAX_TRIES; tries++) {
      const words = this.words[address >>> this.unitShift];
      const at = UNIT_WORDS * (address & this.unitMask);
      if (words[at] >= units) return address;
      address = words[at + 1];
    }
    return 0;
  }

  private allocateDedicated(units: number, creditBytes: number): number {
    const bytes = units * UNIT_BYTES;
    if (!this.budget.allows(bytes, creditBytes)) return 0;
    const segment = this.takeSegment(bytes);
    if (segment === 0) return 0;
    this.budget.usedBytes += bytes;
    return segment << this.unitShift;
  }

  /** Returns the address of a new segment's one free block, which holds `blockBytes`, or 0. */
  private addSegment(blockBytes: number): number {
    const { segmentBytes } = this;
    const isSmall =
      SMALL_SEGMENT_BYTES < segmentBytes &&
      blockBytes <= SMALL_SEGMENT_BYTES / 2 &&
      this.budget.reservedBytes < Math.min(SMALL_ARENA_BYTES, segmentBytes);
    const segment = isSmall
      ? this.takeSegment(SMALL_SEGMENT_BYTES)
      : this.reuseSegment() || this.takeSegment(segmentBytes);
    if (segment === 0) return 0;
    const units = this.bytes[segment].length / UNIT_BYTES;
    const firstUnit = bitmapUnits(units);
    this.segments[segment] = new SegmentState(firstUnit, units);
    if (!isSmall) this.emptySegments++;
    this.putIn(this.words[segment], firstUnit, units - firstUnit, segment);
    return (segment << this.unitShift) + firstUnit;
  }

  /** Returns the number of a segment in freed memory, or 0. Only its bitmap must be zero. */
  private reuseSegment(): number {
    const buffer = this.freed.reuse(this.segmentBytes);
    if (buffer === undefined) return 0;
    const bitmapBytes = bitmapUnits(this.segmentUnits) * UNIT_BYTES;
    return this.enter(new Uint8Array(buffer).fill(0, 0, bitmapBytes), new Uint32Array(buffer));
  }

  /** Allocates a segment and returns its number, or 0 if there is no memory. */
  private takeSegment(bytes: number): number {
    const memory = tryAllocate(bytes);
    return memory === undefined ? 0 : this.enter(memory, new Uint32Array(memory.buffer));
  }

  /** Registers memory as a segment and returns its number, or 0 if there are too many. */
  private enter(memory: Uint8Array, words: Uint32Array): number {
    const segment = this.vacantSegments.at(-1) ?? this.bytes.length;
    if (segment >= this.maxSegments) return 0;
    if (segment < this.bytes.length) this.vacantSegments.pop();
    this.views[segment] = new DataView(memory.buffer, memory.byteOffset, memory.byteLength);
    registerView(memory, this.views[segment]);
    this.bytes[segment] = memory;
    this.words[segment] = words;
    this.segments[segment] = new SegmentState();
    this.budget.reservedBytes += memory.length;
    return segment;
  }

  private dropSegment(segment: number, bytes: number): void {
    const words = this.words[segment];
    const { touchedUnits, endUnit } = this.segments[segment];
    // A small segment is left to garbage collection, so that it does not hide a full one from `reuseSegment`.
    const isSmall = endUnit > 0 && endUnit < this.segmentUnits;
    // A segment for a single block has no touched units, and is resident as a whole.
    if (words !== NO_WORDS && !isSmall) this.freed.add(words.buffer, touchedUnits * UNIT_BYTES || bytes);
    this.segments[segment] = this.segments[0];
    this.bytes[segment] = NO_BYTES;
    this.words[segment] = NO_WORDS;
    this.views[segment] = NO_VIEW;
    this.vacantSegments.push(segment);
    this.budget.reservedBytes -= bytes;
  }

  /** Takes the first `units` of the free block at `address`; the rest of the block stays free. */
  private carve(address: number, units: number): void {
    const segment = address >>> this.unitShift;
    const words = this.words[segment];
    const start = address & this.unitMask;
    const size = words[UNIT_WORDS * start];
    const rest = size - units;
    if (size === this.blockUnits) this.emptySegments--;
    if (rest > 0 && words[UNIT_WORDS * start + 2] === 0 && classOfBlock(rest) === classOfBlock(size)) {
      this.carveFront(words, start, units, segment);
      return;
    }
    this.takeOut(words, start, segment);
    if (rest > 0) this.putIn(words, start + units, rest, segment);
  }

  /** Takes `units` from the front of the first block of its class, which stays in its class: the frequent case. */
  private carveFront(words: Uint32Array, oldStart: number, units: number, segment: number): void {
    const start = oldStart + units;
    const size = words[UNIT_WORDS * oldStart] - units;
    const next = words[UNIT_WORDS * oldStart + 1];
    const address = (segment << this.unitShift) + start;
    const sizeClass = classOfBlock(size);
    words[oldStart >>> 5] &= ~(1 << (oldStart & 31));
    words[start >>> 5] |= 1 << (start & 31);
    words[UNIT_WORDS * start] = size;
    words[UNIT_WORDS * start + 1] = next;
    words[UNIT_WORDS * start + 2] = 0;
    words[UNIT_WORDS * (start + size) - 1] = size;
    if (next !== 0) this.words[next >>> this.unitShift][UNIT_WORDS * (next & this.unitMask) + 2] = address;
    this.heads[sizeClass] = address;
    this.freeUnitsOfClass[sizeClass] -= units;
  }

  /** Makes the units a free block: marks, sizes, free list. */
  private putIn(words: Uint32Array, start: number, size: number, segment: number): void {
    const last = start + size - 1;
    words[UNIT_WORDS * start] = size;
    words[UNIT_WORDS * (last + 1) - 1] = size;
    mark(words, start, last);
    const state = this.segments[segment];
    if (state.isLeaving) {
      words[UNIT_WORDS * start + 2] = UNLISTED;
      // {@link unlist} must not resume in the middle of a block.
      if (start < state.unlistedUnits && start + size > state.unlistedUnits) state.unlistedUnits = start + size;
      return;
    }
    const sizeClass = classOfBlock(size);
    this.freeUnitsOfClass[sizeClass] += size;
    const address = (segment << this.unitShift) + start;
    const head = this.heads[sizeClass];
    words[UNIT_WORDS * start + 1] = head;
    words[UNIT_WORDS * start + 2] = 0;
    if (head === 0) this.classes.add(sizeClass);
    else this.words[head >>> this.unitShift][UNIT_WORDS * (head & this.unitMask) + 2] = address;
    this.heads[sizeClass] = address;
  }

  /** The inverse of {@link putIn}. */
  private takeOut(words: Uint32Array, start: number, segment: number): void {
    const size = words[UNIT_WORDS * start];
    const last = start + size - 1;
    unmark(words, start, last);
    const previous = words[UNIT_WORDS * start + 2];
    if (previous === UNLISTED) return;
    const sizeClass = classOfBlock(size);
    this.freeUnitsOfClass[sizeClass] -= size;
    const next = words[UNIT_WORDS * start + 1];
    if (next !== 0) this.words[next >>> this.unitShift][UNIT_WORDS * (next & this.unitMask) + 2] = previous;
    if (previous !== 0) this.words[previous >>> this.unitShift][UNIT_WORDS * (previous & this.unitMask) + 1] = next;
    else {
      assert(this.heads[sizeClass] === (segment << this.unitShift) + start, 'free list is broken');
      this.heads[sizeClass] = next;
      if (next === 0) this.classes.remove(sizeClass);
    }
  }
}

function bitmapUnits(segmentUnits: number): number {
  return Math.ceil(segmentUnits / BITMAP_RATIO);
}
