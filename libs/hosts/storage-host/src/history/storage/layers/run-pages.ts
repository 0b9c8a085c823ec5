/** Reads the pages and large values of runs. Each method throws DecodeError if what it needs is altered or missing. */
import {
  decodeChecked,
  decodePage,
  keyAfter,
  pageKey,
  pagesOf,
  readPageKey,
  readRows,
  type Row,
  valueKey,
} from '#libs/data/history';
import { concatBytes, DecodeError } from '#libs/foundation/kernel';
import type { OrderedEntry, OrderedReadOptions } from '#libs/foundation/ports';
import type { HistoryDisk } from '../history-disk.js';
import type { Task } from '../task.js';
import { compareKeys, type Segment } from './merged-rows.js';
import { uncheckedBefore, uncheckedFrom } from './old-layers.js';
import type { RecentVersions } from './recent-versions.js';

const MISSING = 'a page is missing';

export class RunPages {
  constructor(
    private readonly disk: HistoryDisk,
    private readonly formats: Pick<RecentVersions, 'firstCheckedRun'>,
  ) {}

  /** Reads from the page that has the key `from`. Pages are found by their last key, so that one follows it. */
  *from(storeId: number, id: number, from: Uint8Array, limits: OrderedReadOptions): Task<Segment> {
    const pages = yield* this.disk.page({ from: pageKey(storeId, id, from), to: pagesOf(storeId, id).to }, limits);
    if (id < this.formats.firstCheckedRun) return uncheckedFrom(pages, from, limits);
    const segment = linked(id, pages);
    if (compareKeys(segment.from, from) > 0 || compareKeys(segment.to, from) <= 0) throw new DecodeError(MISSING);
    return segment;
  }

  /** Reads the pages before the one that begins at `to`. */
  *before(storeId: number, id: number, to: Uint8Array, limits: OrderedReadOptions): Task<Segment> {
    const range = { from: pagesOf(storeId, id).from, to: pageKey(storeId, id, to) };
    const pages = (yield* this.disk.page(range, { ...limits, isReverse: true })).toReversed();
    if (id < this.formats.firstCheckedRun) return uncheckedBefore(pages, to);
    const segment = linked(id, pages);
    if (compareKeys(segment.to, to) !== 0) throw new DecodeError(MISSING);
    return segment;
  }

  *largeValue(row: Row): Task<Uint8Array> {
    const [key, length] = [valueKey(row.key()), row.valueLength];
    const stored = yield* this.disk.get(key);
    if (stored === undefined) throw new DecodeError('a large value is missing');
    // A value of an old history has no checksum, so its length is that of the row.
    const value = decodeChecked(key, stored) ?? (stored.length === length ? stored : undefined);
    if (value === undefined) throw new DecodeError('a large value has a wrong checksum');
    return value;
  }
}

/** Verifies that the pages are intact and adjacent, and returns them with the range that they cover. */
function linked(id: number, entries: readonly OrderedEntry[]): Segment {
  const pages = entries.map(({ key, value }) => ({ ...decodePage(key, value), ...readPageKey(key) }));
  const hasGap = pages.some(
    ({ run, after }, i) => run !== id || (i > 0 && compareKeys(after, pages[i - 1].lastKey) !== 0),
  );
  if (hasGap || pages.length === 0) throw new DecodeError(MISSING);
  // LevelDB returns Buffers. Plain arrays keep the functions that read rows monomorphic.
  const rows = readRows(concatBytes(pages.map((page) => page.rows)));
  return { rows, from: keyAfter(pages[0].after), to: keyAfter(pages[pages.length - 1].lastKey) };
}
