/** Reads the pages and large values of runs. Each method throws DecodeError if what it needs is altered or missing. */
import {
  AFTER_ALL_KEYS,
  BEFORE_ALL_KEYS,
  decodeChecked,
  decodePage,
  keyAfter,
  NO_ROWS,
  pageKey,
  pagesOf,
  readPageKey,
  readRows,
  Row,
  type Rows,
  valueKey,
} from '#libs/data/history';
import { concatBytes, DecodeError } from '#libs/foundation/kernel';
import type { OrderedEntry, OrderedReadOptions } from '#libs/foundation/ports';
import { type HistoryDisk, isLastPage } from '../history-disk.js';
import type { Task } from '../task.js';
import { compareKeys, type Segment } from './merged-rows.js';
import type { RecentVersions } from './recent-versions.js';

const MISSING = 'a page is missing';

export class RunPages {
  constructor(
    private readonly disk: HistoryDisk,
    private readonly formats: Pick<RecentVersions, 'firstCheckedRun' | 'isChecked'>,
  ) {}

  /** Reads from the page that has the key `from`. Pages are found by their last key, so that one follows it. */
  *from(storeId: number, id: number, from: Uint8Array, limits: OrderedReadOptions): Task<Segment> {
    const pages = yield* this.disk.page({ from: pageKey(storeId, id, from), to: pagesOf(storeId, id).to }, limits);
    if (id >= this.formats.firstCheckedRun) {
      const segment = linked(id, pages);
      if (compareKeys(segment.from, from) > 0 || compareKeys(segment.to, from) <= 0) throw new DecodeError(MISSING);
      return segment;
    }
    const rows = rowsOf(pages.map(({ value }) => value));
    const [first = from, last] = [keyAt(rows, 0), keyAt(rows, -1)];
    if (last !== undefined && compareKeys(last, from) < 0) throw new DecodeError('a page of a history is misplaced');
    const to = last === undefined || isLastPage(pages, limits) ? AFTER_ALL_KEYS : keyAfter(last);
    return { rows, from: compareKeys(first, from) < 0 ? first : from, to };
  }

  /** Reads the pages before the one that begins at `to`. */
  *before(storeId: number, id: number, to: Uint8Array, limits: OrderedReadOptions): Task<Segment> {
    const range = { from: pagesOf(storeId, id).from, to: pageKey(storeId, id, to) };
    const pages = (yield* this.disk.page(range, { ...limits, isReverse: true })).toReversed();
    if (id >= this.formats.firstCheckedRun) {
      const segment = linked(id, pages);
      if (compareKeys(segment.to, to) !== 0) throw new DecodeError(MISSING);
      return segment;
    }
    const rows = rowsOf(pages.map(({ value }) => value));
    return { rows, from: keyAt(rows, 0) ?? BEFORE_ALL_KEYS, to };
  }

  *largeValue(row: Row): Task<Uint8Array> {
    const [key, length] = [valueKey(row.key()), row.valueLength];
    const stored = yield* this.disk.get(key);
    if (stored === undefined) throw new DecodeError('a large value is missing');
    if (!this.formats.isChecked) return stored;
    // A value from below level 7 has no checksum, so its length is that of the row.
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
  const rows = rowsOf(pages.map((page) => page.rows));
  return { rows, from: keyAfter(pages[0].after), to: keyAfter(pages[pages.length - 1].lastKey) };
}

function rowsOf(pages: readonly Uint8Array[]): Rows {
  // LevelDB returns Buffers. Plain arrays keep the functions that read rows monomorphic.
  return pages.length === 0 ? NO_ROWS : readRows(concatBytes(pages));
}

function keyAt({ buffer, starts }: Rows, index: number): Uint8Array | undefined {
  const start = starts.at(index);
  return start === undefined ? undefined : new Row().open(buffer, start).key();
}
