import {
  AFTER_ALL_KEYS,
  BEFORE_ALL_KEYS,
  encodeChecked,
  encodePage,
  isLargeValue,
  pageKey,
  Row,
  RowBuffer,
  trimTimeOf,
  valueKey,
} from '#libs/data/history';
import type { OrderedEntry, OrderedWrite } from '#libs/foundation/ports';
import { Extent, type Run } from './extent.js';

/** Reading one key costs a page of each run. Smaller pages would cost more rows of LevelDB. */
const PAGE_BYTES = 8 * 1024;
const SPARE_BYTES = 512;

/** Returns the row that holds the value of a large version. */
export function largeValueRow(version: OrderedEntry): OrderedEntry {
  const key = valueKey(version.key);
  return { key, value: encodeChecked(key, version.value) };
}

/** Packs versions into the pages of a new run. They must arrive in the order of their keys. */
export class RunWriter {
  readonly run: Run;
  /** The size of the writes that have not been taken. */
  pendingBytes = 0;
  private writes: OrderedWrite[] = [];
  private page = new RowBuffer(PAGE_BYTES + SPARE_BYTES);
  private lastStart = 0;
  /** The last key before the current page. */
  private after = BEFORE_ALL_KEYS;

  /** Versions up to `baseMs` form the run's base. */
  constructor(
    private readonly storeId: number,
    id: number,
    private readonly baseMs = 0,
  ) {
    this.run = { id, extent: new Extent() };
  }

  /** A large value must already be stored. */
  addRow(row: Row): void {
    this.lastStart = this.page.length;
    this.page.addRow(row);
    this.count(row);
  }

  add(entry: OrderedEntry): void {
    if (isLargeValue(entry.value.length)) this.push(largeValueRow(entry));
    this.lastStart = this.page.length;
    this.page.add(entry.key, entry.value);
    this.count(this.lastRow());
  }

  /** Leaves a page for a version whose value is known only after later rows. The returned function adds it. */
  reserve(key: Uint8Array): (value: Uint8Array) => void {
    this.endPage();
    const { after } = this;
    this.after = key;
    return (value) => {
      this.endPage();
      const last = this.after;
      this.after = after;
      this.add({ key, value });
      this.endPage();
      this.after = last;
    };
  }

  /** Returns the writes of the finished pages and their large values. */
  take(): readonly OrderedWrite[] {
    const { writes } = this;
    this.writes = [];
    this.pendingBytes = 0;
    return writes;
  }

  /** Like {@link take}, with the last page. That may be empty: it proves that no page follows. */
  finish(): readonly OrderedWrite[] {
    if (this.run.extent.bytes > 0) this.pushPage(AFTER_ALL_KEYS);
    return this.take();
  }

  private endPage(): void {
    if (this.page.length === 0) return;
    this.pushPage(this.lastRow().key());
    this.page = new RowBuffer(PAGE_BYTES + SPARE_BYTES);
  }

  private lastRow(): Row {
    return new Row().open(this.page.written(), this.lastStart);
  }

  private pushPage(lastKey: Uint8Array): void {
    const key = pageKey(this.storeId, this.run.id, lastKey);
    const rows = this.page.written();
    this.push({ key, value: encodePage(key, { rows, after: this.after }) });
    this.after = lastKey;
  }

  private count({ buffer, keyAt, keyLength, size }: Row): void {
    const ms = trimTimeOf(buffer, keyAt, keyLength);
    this.run.extent.add(size, ms <= this.baseMs ? 0 : ms);
    if (this.page.length >= PAGE_BYTES) this.endPage();
  }

  private push(row: OrderedEntry): void {
    this.writes.push(row);
    this.pendingBytes += row.value.length;
  }
}
