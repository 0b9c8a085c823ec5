/** Reads a shard's versions as if each were a row of the ordered store, whichever layer has it. */
import {
  isLargeValue,
  keyAfter,
  type KeyRange,
  NO_ROWS,
  pageKey,
  pagesOf,
  rangeOf,
  readRows,
  readShard,
  Row,
  RowBuffer,
  type Rows,
  valueKey,
} from '#libs/data/history';
import { concatBytes, DecodeError } from '#libs/foundation/kernel';
import type { OrderedEntry, OrderedReadOptions } from '#libs/foundation/ports';
import { type HistoryDisk, isLastPage } from '../history-disk.js';
import type { HistoryIndex } from '../history-index.js';
import type { ShardHistory } from '../store-history.js';
import { type Task, waitFor } from '../task.js';
import type { Run } from './extent.js';
import { compareKeys, type Layer, MergedRows, type Segment } from './merged-rows.js';

const ALL_KEYS: KeyRange = { from: new Uint8Array(0), to: Uint8Array.of(0xff) };
const ONE_PAGE = { maxEntries: 1, maxBytes: 1 };
/** The limits of one read of a merge or a long scan. */
const LONG_READ = { maxEntries: 512, maxBytes: 128 * 1024 };
/** Holds a page of every run for all partitions that a restore reads at once. */
const MAX_CACHED_BYTES = 8 * 1024 * 1024;
const SEGMENT_OVERHEAD_BYTES = 512;

export class VersionLayers {
  /** The segment that was last read from each run, so that a scan in small steps reads each page once. Oldest first. */
  private readonly cached = new Map<Run, Segment>();
  private cachedBytes = 0;

  constructor(
    private readonly disk: HistoryDisk,
    private readonly historyIndex: HistoryIndex,
  ) {}

  /** Like {@link HistoryDisk.page}, for a range within the versions of one shard. Versions before `fromMs` may be left out. */
  *page(range: KeyRange, limits: OrderedReadOptions, fromMs = 0): Task<readonly OrderedEntry[]> {
    const { storeId, partition } = readShard(range.from);
    for (;;) {
      const shard = this.historyIndex.stores.get(storeId)?.shards.at(partition);
      if (shard === undefined || compareKeys(range.from, range.to) >= 0) return [];
      const { layout, ticket } = shard;
      const runs = shard.runs.filter(({ extent }) => extent.toMs >= fromMs);
      const layers = this.layersOf(storeId, { runs, loose: shard.loose, recent: shard.recent }, range, limits);
      yield* this.disk.whenWritten(ticket);
      const entries = yield* this.collect(new MergedRows(layers, range, limits.isReverse), limits);
      // A merge removes the pages of the runs that it replaces.
      if (shard.layout !== layout) continue;
      if (entries === undefined) throw new DecodeError('the history lacks a large value');
      return entries;
    }
  }

  /** Returns all rows of some runs of a shard, with its loose rows if `withLoose`. */
  merge(storeId: number, partition: number, runs: readonly Run[], withLoose: boolean): MergedRows {
    const range = rangeOf('version', storeId, partition);
    const layers = runs.map(({ id }): Layer => ({
      inMemory: () => undefined,
      read: (from) => this.readFrom(storeId, id, from, LONG_READ),
    }));
    return new MergedRows(withLoose ? [this.looseLayer(range, LONG_READ), ...layers] : layers, range);
  }

  /** Returns undefined if a large value is missing. */
  private *collect(rows: MergedRows, { maxEntries, maxBytes }: OrderedReadOptions): Task<OrderedEntry[] | undefined> {
    const entries: OrderedEntry[] = [];
    for (let bytes = 0; entries.length < maxEntries && bytes < maxBytes; rows.advance()) {
      if (rows.needsDisk) yield* rows.load();
      const { row } = rows;
      if (row === undefined) break;
      const key = row.key();
      const value = row.isLarge ? (row.largeValue ?? (yield* this.disk.get(valueKey(key)))) : row.value();
      if (value === undefined) return undefined;
      entries.push({ key, value });
      bytes += key.length + value.length;
    }
    return entries;
  }

  private layersOf(
    storeId: number,
    shard: Pick<ShardHistory, 'runs' | 'loose' | 'recent'>,
    range: KeyRange,
    limits: OrderedReadOptions,
  ): Layer[] {
    const layers = shard.runs.map((run) => this.runLayer(storeId, run, limits.isReverse === true));
    if (shard.loose.bytes > 0) layers.unshift(this.looseLayer(range, limits));
    if (shard.recent === undefined) return layers;
    const segment = { ...ALL_KEYS, rows: shard.recent.rows.sorted() };
    return [...layers, { inMemory: () => segment, read: () => waitFor((done) => done(segment)) }];
  }

  private looseLayer(range: KeyRange, limits: OrderedReadOptions): Layer {
    return { inMemory: () => undefined, read: (bound) => this.readLoose(range, bound, limits) };
  }

  private *readLoose(range: KeyRange, bound: Uint8Array, limits: OrderedReadOptions): Task<Segment> {
    const rest = limits.isReverse === true ? { ...range, to: bound } : { ...range, from: bound };
    const entries = yield* this.disk.page(rest, limits);
    const packed = new RowBuffer();
    const values = new Map<number, Uint8Array>();
    for (const { key, value } of entries) {
      if (isLargeValue(value.length)) values.set(packed.length, value);
      packed.add(key, value);
    }
    const segment = { ...rest, rows: packed.sorted(), values };
    if (isLastPage(entries, limits)) return segment;
    const { key } = entries[entries.length - 1];
    return limits.isReverse === true ? { ...segment, from: key } : { ...segment, to: keyAfter(key) };
  }

  private runLayer(storeId: number, run: Run, isReverse: boolean): Layer {
    const inMemory = (bound: Uint8Array): Segment | undefined => {
      const segment = this.cached.get(run);
      if (segment === undefined) return undefined;
      const [afterFrom, beforeTo] = [compareKeys(bound, segment.from), compareKeys(segment.to, bound)];
      return (isReverse ? afterFrom > 0 && beforeTo >= 0 : afterFrom >= 0 && beforeTo > 0) ? segment : undefined;
    };
    return { inMemory, read: (bound) => this.readRun(storeId, run, bound, isReverse) };
  }

  /** A scan that continues in a run reads twice as much each time, because every read waits for a turn of a busy event loop. */
  private *readRun(storeId: number, run: Run, bound: Uint8Array, isReverse: boolean): Task<Segment> {
    const previous = this.cached.get(run);
    const isContinued = previous !== undefined && compareKeys(bound, isReverse ? previous.from : previous.to) === 0;
    const maxBytes = isContinued ? Math.min(2 * sizeOf(previous), LONG_READ.maxBytes) : 1;
    const limits = { ...LONG_READ, maxBytes };
    // Pages are found by their last key, so the one that contains the bound follows it.
    let segment = yield* this.readFrom(storeId, run.id, bound, isReverse ? ONE_PAGE : limits);
    if (isReverse && compareKeys(segment.from, bound) >= 0) {
      const before = { from: pagesOf(storeId, run.id).from, to: pageKey(storeId, run.id, bound) };
      const rows = rowsOf((yield* this.disk.page(before, { ...limits, isReverse })).toReversed());
      segment = { rows, from: keyAt(rows, 0) ?? ALL_KEYS.from, to: bound };
    }
    this.remember(run, segment);
    return segment;
  }

  private *readFrom(storeId: number, id: number, from: Uint8Array, limits: OrderedReadOptions): Task<Segment> {
    const pages = yield* this.disk.page({ from: pageKey(storeId, id, from), to: pagesOf(storeId, id).to }, limits);
    const rows = rowsOf(pages);
    const [first = from, last] = [keyAt(rows, 0), keyAt(rows, -1)];
    if (last !== undefined && compareKeys(last, from) < 0) throw new DecodeError('a page of a history is misplaced');
    const to = last === undefined || isLastPage(pages, limits) ? ALL_KEYS.to : keyAfter(last);
    return { rows, from: compareKeys(first, from) < 0 ? first : from, to };
  }

  private remember(run: Run, segment: Segment): void {
    this.evict(run);
    this.cached.set(run, segment);
    this.cachedBytes += sizeOf(segment);
    for (const oldest of this.cached.keys()) {
      if (this.cachedBytes <= MAX_CACHED_BYTES) break;
      this.evict(oldest);
    }
  }

  private evict(run: Run): void {
    const segment = this.cached.get(run);
    if (segment !== undefined) this.cachedBytes -= sizeOf(segment);
    this.cached.delete(run);
  }
}

function rowsOf(pages: readonly OrderedEntry[]): Rows {
  if (pages.length === 0) return NO_ROWS;
  // LevelDB returns Buffers. Plain arrays keep the functions that read rows monomorphic.
  return readRows(concatBytes(pages.map(({ value }) => value)));
}

function keyAt({ buffer, starts }: Rows, index: number): Uint8Array | undefined {
  const start = starts.at(index);
  return start === undefined ? undefined : new Row().open(buffer, start).key();
}

function sizeOf({ rows, from, to }: Segment): number {
  return SEGMENT_OVERHEAD_BYTES + rows.buffer.length + from.length + to.length;
}
