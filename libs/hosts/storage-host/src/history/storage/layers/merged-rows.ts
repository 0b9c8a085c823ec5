/** Reads several sorted layers of a shard as one sequence. Moving on allocates nothing until a layer needs the disk. */
import { compareRows, firstRowFrom, type KeyRange, NO_ROWS, Row, type Rows } from '#libs/data/history';
import { compareBytes } from '#libs/foundation/kernel';
import { all, type Task } from '../task.js';

/** All rows that a layer has in a range of keys, and possibly others. */
export interface Segment extends KeyRange {
  readonly rows: Rows;
  /** The large values that were read with the rows, by the start of their row. */
  readonly values?: ReadonlyMap<number, Uint8Array>;
}

/** Returns the segment that begins at a bound, or in reverse the one that ends there. It may be larger. */
export interface Layer {
  inMemory(bound: Uint8Array): Segment | undefined;
  read(bound: Uint8Array): Task<Segment>;
}

export function compareKeys(a: Uint8Array, b: Uint8Array): number {
  return compareBytes(a, 0, a.length, b, 0, b.length);
}

/** The current row of one layer. */
export class LayerRow extends Row {
  /** Where the next segment begins. Undefined after the last. */
  private bound: Uint8Array | undefined;
  private segment: Segment | undefined;
  private rows = NO_ROWS;
  private index = 0;
  private left = 0;

  constructor(
    private readonly layer: Layer,
    readonly rank: number,
    private readonly range: KeyRange,
    private readonly isReverse: boolean,
  ) {
    super();
    this.bound = isReverse ? range.to : range.from;
  }

  get isDone(): boolean {
    return this.bound === undefined;
  }

  /** The row's large value, if it has been read. */
  get largeValue(): Uint8Array | undefined {
    return this.segment?.values?.get(this.start);
  }

  /** Returns false if the layer is done or needs {@link load}. */
  next(): boolean {
    while (this.left === 0) {
      const segment = this.bound && this.layer.inMemory(this.bound);
      if (segment === undefined) return false;
      this.enter(segment, this.bound as Uint8Array);
    }
    this.left--;
    this.open(this.rows.buffer, this.rows.starts[this.isReverse ? --this.index : this.index++]);
    return true;
  }

  *load(): Task {
    const { bound } = this;
    if (bound !== undefined) this.enter(yield* this.layer.read(bound), bound);
  }

  private enter(segment: Segment, bound: Uint8Array): void {
    const { range, isReverse } = this;
    const first = firstRowFrom(segment.rows, isReverse ? range.from : bound);
    const end = firstRowFrom(segment.rows, isReverse ? bound : range.to);
    this.segment = segment;
    this.rows = segment.rows;
    this.index = isReverse ? end : first;
    this.left = Math.max(0, end - first);
    if (isReverse) this.bound = compareKeys(segment.from, range.from) > 0 ? segment.from : undefined;
    else this.bound = compareKeys(segment.to, range.to) < 0 ? segment.to : undefined;
  }
}

export class MergedRows {
  /** Receives each row that is hidden by a row of an earlier layer with the same key. */
  onHidden: ((hidden: LayerRow, shown: LayerRow) => void) | undefined;
  /** The layers that have a row, with the next row last. No two have the same key. */
  private readonly heads: LayerRow[] = [];
  private waiting: LayerRow[] = [];
  private readonly direction: number;

  constructor(layers: readonly Layer[], range: KeyRange, isReverse = false) {
    this.direction = isReverse ? -1 : 1;
    layers.forEach((layer, rank) => this.step(new LayerRow(layer, rank, range, isReverse)));
  }

  /** Whether {@link load} must run before {@link row} is used. */
  get needsDisk(): boolean {
    return this.waiting.length > 0;
  }

  /** Undefined at the end. The object is reused, but its buffer never changes. */
  get row(): LayerRow | undefined {
    return this.heads.at(-1);
  }

  advance(): void {
    this.step(this.heads.pop() as LayerRow);
  }

  *load(): Task {
    while (this.needsDisk) {
      const { waiting } = this;
      this.waiting = [];
      yield* all(waiting.map((row) => row.load()));
      for (const row of waiting) this.step(row);
    }
  }

  private step(row: LayerRow): void {
    if (row.next()) this.insert(row);
    else if (!row.isDone) this.waiting.push(row);
  }

  private insert(row: LayerRow): void {
    const { heads } = this;
    let low = 0;
    for (let high = heads.length; low < high;) {
      const middle = (low + high) >>> 1;
      const other = heads[middle];
      const order = this.direction * compareRows(other.buffer, other.start, row.buffer, row.start);
      if (order === 0) return this.resolveTie(middle, row);
      if (order > 0) low = middle + 1;
      else high = middle;
    }
    for (let i = heads.length; i > low; i--) heads[i] = heads[i - 1];
    heads[low] = row;
  }

  private resolveTie(at: number, row: LayerRow): void {
    const other = this.heads[at];
    const [shown, hidden] = row.rank < other.rank ? [row, other] : [other, row];
    this.heads[at] = shown;
    this.onHidden?.(hidden, shown);
    this.step(hidden);
  }
}
