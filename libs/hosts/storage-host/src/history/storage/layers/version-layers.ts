/** Reads a shard's versions as if each were a row of the ordered store, whichever layer has it. */
import { AFTER_ALL_KEYS, BEFORE_ALL_KEYS, type KeyRange, rangeOf, readShard, type Rows } from '#libs/data/history';
import type { OrderedEntry, OrderedReadOptions } from '#libs/foundation/ports';
import type { HistoryDisk } from '../history-disk.js';
import type { HistoryIndex } from '../history-index.js';
import type { ShardHistory } from '../store-history.js';
import { outcomeOf, type Task, waitFor } from '../task.js';
import type { Run } from './extent.js';
import { compareKeys, type Layer, type LayerRow, MergedRows, type Segment } from './merged-rows.js';
import { looseLayer } from './old-layers.js';
import { RunPages } from './run-pages.js';

const ONE_PAGE = { maxEntries: 1, maxBytes: 1 };
/** The limits of one read of a merge or a long scan. */
const LONG_READ = { maxEntries: 512, maxBytes: 128 * 1024 };
/** Holds a page of every run for all partitions that a restore reads at once. */
const MAX_CACHED_BYTES = 8 * 1024 * 1024;
const SEGMENT_OVERHEAD_BYTES = 512;

/** Some layers of a shard. */
export interface LayerChoice {
  readonly runs: readonly Run[];
  readonly withLoose?: boolean;
  readonly recent?: Rows | undefined;
}

export class VersionLayers {
  private readonly pages: RunPages;
  /** The segment that was last read from each run, so that a scan in small steps reads each page once. Oldest first. */
  private readonly cached = new Map<Run, Segment>();
  private cachedBytes = 0;

  constructor(
    private readonly disk: HistoryDisk,
    private readonly historyIndex: HistoryIndex,
  ) {
    this.pages = new RunPages(disk, historyIndex.recent);
  }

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
      const entries = yield* outcomeOf(this.collect(new MergedRows(layers, range, limits.isReverse), limits));
      // A merge removes the pages of the runs that it replaces.
      if (shard.layout !== layout) continue;
      if (!(entries instanceof Error)) return entries;
      shard.suspect();
      throw entries;
    }
  }

  /** Returns all rows of some layers of a shard. It does not use the cache. */
  merge(storeId: number, partition: number, { runs, withLoose, recent }: LayerChoice): MergedRows {
    const range = rangeOf('version', storeId, partition);
    const layers = runs.map(({ id }): Layer => ({
      inMemory: () => undefined,
      read: (from) => this.pages.from(storeId, id, from, LONG_READ),
    }));
    if (recent !== undefined) layers.push(memoryLayer(recent));
    return new MergedRows(withLoose === true ? [looseLayer(this.disk, range, LONG_READ), ...layers] : layers, range);
  }

  *largeValue(row: LayerRow): Task<Uint8Array> {
    return row.largeValue ?? (yield* this.pages.largeValue(row));
  }

  private *collect(rows: MergedRows, { maxEntries, maxBytes }: OrderedReadOptions): Task<OrderedEntry[]> {
    const entries: OrderedEntry[] = [];
    for (let bytes = 0; entries.length < maxEntries && bytes < maxBytes; rows.advance()) {
      if (rows.needsDisk) yield* rows.load();
      const { row } = rows;
      if (row === undefined) break;
      const key = row.key();
      const value = row.isLarge ? yield* this.largeValue(row) : row.value();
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
    if (shard.loose.bytes > 0) layers.unshift(looseLayer(this.disk, range, limits));
    return shard.recent === undefined ? layers : [...layers, memoryLayer(shard.recent.rows.sorted())];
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
    let segment = yield* this.pages.from(storeId, run.id, bound, isReverse ? ONE_PAGE : limits);
    if (isReverse && compareKeys(segment.from, bound) >= 0)
      segment = yield* this.pages.before(storeId, run.id, bound, limits);
    this.remember(run, segment);
    return segment;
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

function memoryLayer(rows: Rows): Layer {
  const segment = { from: BEFORE_ALL_KEYS, to: AFTER_ALL_KEYS, rows };
  return { inMemory: () => segment, read: () => waitFor((done) => done(segment)) };
}

function sizeOf({ rows, from, to }: Segment): number {
  return SEGMENT_OVERHEAD_BYTES + rows.buffer.length + from.length + to.length;
}
