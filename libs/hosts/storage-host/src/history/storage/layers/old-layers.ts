/**
 * Reads the layers of old histories. Releases up to 0.4.0 gave each version a loose row of the ordered store. Below feature
 * level 7, the pages of runs held only their rows, without a checksum or a link to the page before.
 */
import {
  AFTER_ALL_KEYS,
  BEFORE_ALL_KEYS,
  isLargeValue,
  keyAfter,
  type KeyRange,
  readRows,
  Row,
  RowBuffer,
  type Rows,
} from '#libs/data/history';
import { concatBytes, DecodeError } from '#libs/foundation/kernel';
import type { OrderedEntry, OrderedReadOptions } from '#libs/foundation/ports';
import { type HistoryDisk, isLastPage } from '../history-disk.js';
import type { Task } from '../task.js';
import { compareKeys, type Layer, type Segment } from './merged-rows.js';

export function looseLayer(disk: HistoryDisk, range: KeyRange, limits: OrderedReadOptions): Layer {
  return { inMemory: () => undefined, read: (bound) => readLoose(disk, range, bound, limits) };
}

function* readLoose(disk: HistoryDisk, range: KeyRange, bound: Uint8Array, limits: OrderedReadOptions): Task<Segment> {
  const rest = limits.isReverse === true ? { ...range, to: bound } : { ...range, from: bound };
  const entries = yield* disk.page(rest, limits);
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

/** Decodes the pages that a read from the key `from` has returned. Throws DecodeError. */
export function uncheckedFrom(pages: readonly OrderedEntry[], from: Uint8Array, limits: OrderedReadOptions): Segment {
  const rows = readRows(concatBytes(pages.map(({ value }) => value)));
  const [first = from, last] = [keyAt(rows, 0), keyAt(rows, -1)];
  if (last !== undefined && compareKeys(last, from) < 0) throw new DecodeError('a page of a history is misplaced');
  const to = last === undefined || isLastPage(pages, limits) ? AFTER_ALL_KEYS : keyAfter(last);
  return { rows, from: compareKeys(first, from) < 0 ? first : from, to };
}

/** Decodes the pages that end at the key `to`. Throws DecodeError. */
export function uncheckedBefore(pages: readonly OrderedEntry[], to: Uint8Array): Segment {
  const rows = readRows(concatBytes(pages.map(({ value }) => value)));
  return { rows, from: keyAt(rows, 0) ?? BEFORE_ALL_KEYS, to };
}

function keyAt({ buffer, starts }: Rows, index: number): Uint8Array | undefined {
  const start = starts.at(index);
  return start === undefined ? undefined : new Row().open(buffer, start).key();
}
