/** A list of arena locations that are loaded into the CPU cache together. */
import { type Arena, UNIT_BYTES } from '../memory/arena.js';
import { PREFETCH_KEYS } from './prefetch-batch.js';

export const LINE_BYTES = 64;
/** The distance between the first and the last byte that a location can load. */
const REACH_BYTES = 2 * LINE_BYTES;
/** Further locations are ignored. Together they would not fit the L1 cache. */
const MAX_PLACES = 4 * PREFETCH_KEYS;

/** All lists share these, because V8 compiles a constant array's address into the code. A list is loaded before another is filled. */
const SEGMENTS = new Int32Array(MAX_PLACES);
const OFFSETS = new Int32Array(MAX_PLACES);

export class PrefetchPlaces {
  /** A combination of the loaded bytes. It is observable, so the compiler cannot eliminate the loads. */
  trace = 0;
  private count = 0;

  constructor(private readonly arena: Arena) {}

  /** Adds the byte at `offset` from an allocated block. A location near or beyond an end of the segment is moved inwards. */
  add(block: number, offset: number): void {
    const { count } = this;
    if (count === MAX_PLACES) return;
    const { bytes, unitShift, unitMask } = this.arena;
    const segment = block >>> unitShift;
    const at = Math.min((block & unitMask) * UNIT_BYTES + offset, bytes[segment].length - 1 - REACH_BYTES);
    SEGMENTS[count] = segment;
    OFFSETS[count] = Math.max(at, 0);
    this.count = count + 1;
  }

  /**
   * Loads three bytes from each location on, at most {@link LINE_BYTES} apart, and empties the list. The shorter this loop is,
   * the more of its cache misses the processor overlaps.
   */
  load(stepBytes: number): void {
    const { count } = this;
    const { views } = this.arena;
    let trace = 0;
    for (let i = 0; i < count; i++) {
      const view = views[SEGMENTS[i]];
      const at = OFFSETS[i];
      trace ^= view.getUint8(at) ^ view.getUint8((at + stepBytes) | 0) ^ view.getUint8((at + 2 * stepBytes) | 0);
    }
    this.trace = trace;
    this.count = 0;
  }
}
