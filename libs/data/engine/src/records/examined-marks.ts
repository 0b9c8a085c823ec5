/**
 * Marks how far compression has examined each queue of pages, from its oldest record on. Records are only added at the
 * newest end and cleaning keeps their order, so each is examined once. Code that moves or frees a page moves its mark.
 */
import type { PageTable } from './page-table.js';

const OFFSET_BITS = 16;
const OFFSET_MASK = (1 << OFFSET_BITS) - 1;

export class ExaminedMarks {
  /** The shards that may have records after their marks, in the order of their turns. Undefined until compression begins. */
  pending: Set<number> | undefined = undefined;
  /** By shard plus queue, a page and an offset in it. A queue without a mark has not been examined. */
  private readonly marks = new Map<number, number>();

  constructor(private readonly pages: PageTable) {}

  /** Returns the page with the queue's mark, or its oldest page, or -1 if it is empty. */
  pageOf(shard: number, queue: number): number {
    const mark = this.marks.get(shard + queue);
    return mark === undefined ? this.pages.first(shard, queue) : mark >>> OFFSET_BITS;
  }

  /** Returns -1 if the page has no mark. */
  offsetIn(shard: number, page: number): number {
    if (this.pending === undefined) return -1;
    const mark = this.marks.get(shard + this.pages.queueOf(shard, page));
    return mark !== undefined && mark >>> OFFSET_BITS === page ? mark & OFFSET_MASK : -1;
  }

  /** Does nothing if the offset is -1. */
  set(shard: number, page: number, offset: number): void {
    if (offset >= 0) this.marks.set(shard + this.pages.queueOf(shard, page), (page << OFFSET_BITS) | offset);
  }

  delete(shard: number, queue: number): void {
    this.marks.delete(shard + queue);
  }

  /** Makes all records unexamined. */
  clear(): void {
    this.marks.clear();
    this.pending = undefined;
  }
}
