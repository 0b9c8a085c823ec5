/**
 * Reference counts for tree blocks that have more than one parent. A block without a count has exactly one.
 *
 * Counts are stored beside the arena, in one table per segment. A table exists only while its segment has a shared
 * block, and is charged to the store for that time. A store in which nothing is frozen has no tables in use.
 */
import { type Arena, UNIT_BYTES } from '../memory/arena.js';

/** Every tree block has at least four units, so no two blocks begin in the same group of four. */
const GROUP_SHIFT = 2;
/** Spare tables are not charged. Each has a sixty-fourth of a segment's size. */
const MAX_SPARE_TABLES = 4;

interface SegmentCounts {
  /** For each group of units, the references beyond the first to the block that begins there. */
  readonly extra: Uint32Array;
  sharedBlocks: number;
}

export class SharedBlocks {
  /** The number of blocks that have more than one reference. */
  count = 0;
  /** Bytes of the tables. */
  usedBytes = 0;
  private readonly segments = new Map<number, SegmentCounts>();
  /** Tables that are all zero again. Each transaction freezes collections, and allocating a table would dominate its cost. */
  private readonly spares: Uint32Array[] = [];

  constructor(private readonly arena: Arena) {}

  has(address: number): boolean {
    if (this.count === 0) return false;
    const counts = this.segments.get(address >>> this.arena.unitShift);
    return counts !== undefined && counts.extra[this.groupOf(address)] > 0;
  }

  /** Adds a reference to a block. */
  retain(address: number): void {
    const segment = address >>> this.arena.unitShift;
    const counts = this.segments.get(segment) ?? this.addTable(segment);
    if (counts.extra[this.groupOf(address)]++ > 0) return;
    counts.sharedBlocks++;
    this.count++;
  }

  /** Removes a reference from a shared block. Returns false if the block was not shared, so the caller must free it. */
  release(address: number): boolean {
    if (this.count === 0) return false;
    const segment = address >>> this.arena.unitShift;
    const counts = this.segments.get(segment);
    const group = this.groupOf(address);
    if (counts === undefined || counts.extra[group] === 0) return false;
    if (--counts.extra[group] > 0) return true;
    this.count--;
    if (--counts.sharedBlocks > 0) return true;
    this.segments.delete(segment);
    this.charge(-counts.extra.byteLength);
    if (counts.extra.length > 1 && this.spares.length < MAX_SPARE_TABLES) this.spares.push(counts.extra);
    return true;
  }

  private groupOf(address: number): number {
    return (address & this.arena.unitMask) >>> GROUP_SHIFT;
  }

  private addTable(segment: number): SegmentCounts {
    const { segments, segmentBytes } = this.arena;
    const isOneBlock = segments[segment].endUnit === 0;
    const groups = isOneBlock ? 1 : (segmentBytes / UNIT_BYTES) >>> GROUP_SHIFT;
    const spare = groups > 1 ? this.spares.pop() : undefined;
    const counts = { extra: spare ?? new Uint32Array(groups), sharedBlocks: 0 };
    this.segments.set(segment, counts);
    this.charge(counts.extra.byteLength);
    return counts;
  }

  private charge(bytes: number): void {
    this.usedBytes += bytes;
    this.arena.budget.overcommit(bytes);
  }
}
