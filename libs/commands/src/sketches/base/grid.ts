/**
 * The matrix of a count-min sketch or a Top-K list, in which an item has one cell per row.
 *
 * A page holds 8 columns of a band of up to 5 rows. An item uses one page per band, so it costs a fifth of the lookups
 * that independent rows would. The rows of a band share their page's load, but an item still collides in all of them
 * less often than the 2^-rows that a count-min sketch promises. With more rows or fewer columns per page, it would not.
 */
import type { Request } from '../../arguments/request.js';
import { ITEM } from '../../bloom/bloom-type.js';
import { ItemHash } from '../../bloom/item-hash.js';
import type { ArgumentDoc } from '../../table/command-row.js';
import { integerIn, MAX_PAGES, Sketch } from './sketch.js';

const COLUMN_BITS = 3;
const COLUMNS = 2 ** COLUMN_BITS;
const MAX_BAND_ROWS = 5;
/** Enough for any probability that a double can express. It bounds the work per item. */
const MAX_DEPTH = 2048;

/** The first fields of the header. */
export const GRID_FIELDS = { width: integerIn(1), depth: integerIn(1, MAX_DEPTH) };
type GridField = keyof typeof GRID_FIELDS;

/** What the rows of both types' commands share. */
export const PER_ITEM = 'O(D log N) per item, for a depth of D and N pages.';
export const INCREMENTS: readonly ArgumentDoc[] = [
  { name: 'items', type: 'block', multiple: true, arguments: [ITEM, { name: 'increment', type: 'integer' }] },
];
export const GRID_DIFFERENCES = `The sketch takes its memory as items are added. Its depth is at most ${MAX_DEPTH}.`;

/** Whether a grid can have this size. Both numbers must be positive integers. */
export function fitsGrid(width: number, depth: number): boolean {
  return depth <= MAX_DEPTH && Math.ceil(width / COLUMNS) * Math.ceil(depth / MAX_BAND_ROWS) <= MAX_PAGES;
}

export abstract class Grid<Field extends string> extends Sketch<GridField | Field> {
  protected abstract readonly cellBytes: number;
  protected readonly hash = new ItemHash();
  private bandRows = 0;
  private bandPages = 0;
  private row = 0;
  /** The offset of the current row in its page, and the columns of the band's remaining rows. */
  private rowAt = 0;
  private columns = 0;

  protected override layOut(): void {
    const { width, depth } = this.head;
    const bands = Math.ceil(depth / MAX_BAND_ROWS);
    this.bandRows = Math.ceil(depth / bands);
    this.bandPages = Math.ceil(width / COLUMNS);
    this.pageBytes = this.bandRows * COLUMNS * this.cellBytes;
    this.pageCount = bands * this.bandPages;
  }

  /** Starts the walk over the cells of the item in an argument. */
  protected beginItem({ buffer, offsets, lengths }: Request, index: number): void {
    this.hash.absorb(buffer, offsets[index], lengths[index]);
    this.hash.beginLayer(0);
    this.row = 0;
  }

  /** Returns the offset in `copies` of the item's cell in the next row. */
  protected nextCell(): number {
    const { hash, bandRows, bandPages, cellBytes } = this;
    const row = this.row++;
    if (row % bandRows === 0) {
      this.rowAt = this.page((row / bandRows) * bandPages + hash.next(bandPages));
      this.columns = hash.next(COLUMNS ** MAX_BAND_ROWS);
    }
    const at = this.rowAt + (this.columns & (COLUMNS - 1)) * cellBytes;
    this.rowAt += COLUMNS * cellBytes;
    this.columns >>>= COLUMN_BITS;
    return at;
  }
}
