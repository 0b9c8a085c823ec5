/**
 * Adopts pages for a new policy one at a time: converts them to its layout and registers their records with it. It goes
 * from newest to oldest, among a shard's stale pages and within a page, because a policy treats each learned record as
 * older than those it knows. Shards take turns.
 */
import { type Arena, UNIT_BYTES } from '../memory/arena.js';
import type { EntryLocator } from '../index/entry-locator.js';
import { FRONT_BYTES, type PageTable, QUEUES } from '../records/page-table.js';
import type { ActivePolicy } from './active-policy.js';
import { PAGE_SHIFT, type RecordLog } from '../records/record-log.js';
import type { RecordMover } from '../records/record-mover.js';
import { carryTimes } from '../records/record-times.js';
import { SHARD_WORDS, type ShardState } from '../records/shard-state.js';
import { copyRecord, isHole, storedLength, STUB_BYTES } from '../records/stored-record.js';

/** The most pages to skip in one search for a stale page. The queue's next search continues there. */
const MAX_STEPS_BACK = 64;
const MAX_RECORDS = Math.ceil((1 << PAGE_SHIFT) / STUB_BYTES);
/** The offsets of a page's records, and the new location of the record at each offset. All stores share them. */
const OFFSETS = new Uint16Array(MAX_RECORDS);
const MOVED_TO = new Uint16Array(1 << PAGE_SHIFT);

export class PageAdopter {
  private shard = 0;
  /** By shard plus queue, the page at which the search continues. It may have been freed or reused since. */
  private readonly cursors = new Map<number, number>();
  private readonly offsets = OFFSETS;
  private readonly movedTo = MOVED_TO;

  constructor(
    private readonly arena: Arena,
    private readonly log: RecordLog,
    private readonly pages: PageTable,
    private readonly mover: RecordMover,
    private readonly locator: EntryLocator,
    private readonly activePolicy: ActivePolicy,
    private readonly state: ShardState,
  ) {}

  get hasWork(): boolean {
    return this.pages.stalePages + this.pages.loosePages > 0;
  }

  /** Adopts one page. Returns false if none is left or memory is insufficient. */
  step(): boolean {
    for (let left = this.state.words.length; left > 0 && this.hasWork; left -= SHARD_WORDS) {
      this.shard += SHARD_WORDS;
      if (this.shard >= this.state.words.length) this.shard = 0;
      for (let queue = 0; queue < QUEUES; queue++) {
        const page = this.find(this.shard, queue);
        if (page >= 0) return this.adopt(this.shard, page);
      }
    }
    return false;
  }

  private find(shard: number, queue: number): number {
    const { pages, log, cursors } = this;
    let page = cursors.get(shard + queue) ?? -1;
    const isInUse = page >= 0 && page < log.pageCount(shard) && log.memoryOf(shard, page) !== 0;
    if (!isInUse || pages.queueOf(shard, page) !== queue) page = pages.last(shard, queue);
    for (let steps = 0; page >= 0 && steps < MAX_STEPS_BACK && !pages.needsAdoption(shard, page); steps++) {
      page = pages.previous(shard, page);
    }
    const isFound = page >= 0 && pages.needsAdoption(shard, page);
    const next = isFound ? pages.previous(shard, page) : page;
    if (next < 0) cursors.delete(shard + queue);
    else cursors.set(shard + queue, next);
    return isFound ? page : -1;
  }

  private adopt(shard: number, page: number): boolean {
    const { pages, log } = this;
    if (!pages.isStale(shard, page)) {
      this.learn(shard, page, true);
      pages.setLoose(shard, page, false);
      return true;
    }
    if (pages.frontOf(shard, page) < FRONT_BYTES[log.layout]) return this.moveAll(shard, page);
    if (pages.frontOf(shard, page) > FRONT_BYTES[log.layout] && !this.narrow(shard, page)) return false;
    pages.setStale(shard, page, false);
    this.learn(shard, page, false);
    return true;
  }

  /** Registers the page's records with the policy, newest first. */
  private learn(shard: number, page: number, wasKnown: boolean): void {
    const { arena, log, activePolicy } = this;
    const count = this.listRecords(shard, page);
    const memory = log.memoryOf(shard, page);
    const bytes = arena.bytes[memory >>> arena.unitShift];
    const start = (memory & arena.unitMask) * UNIT_BYTES;
    for (let i = count - 1; i >= 0; i--) {
      activePolicy.learn(shard, (page << PAGE_SHIFT) | this.offsets[i], bytes, start + this.offsets[i], wasKnown);
    }
  }

  /** Moves all records to pages with the current layout. Records stay if memory is insufficient. */
  private moveAll(shard: number, page: number): boolean {
    const { mover, pages } = this;
    const queue = pages.queueOf(shard, page);
    for (let i = this.listRecords(shard, page) - 1; i >= 0; i--) {
      const old = (page << PAGE_SHIFT) | this.offsets[i];
      const address = mover.copy(shard, old, queue);
      if (address < 0) return false;
      this.activePolicy.learn(shard, address, mover.bytes, mover.at, false);
      this.log.locate(shard, old);
      this.activePolicy.removing(shard, old, this.log.bytes, this.log.at);
      mover.discard(shard, old);
    }
    return true;
  }

  /** Rewrites a page whose records have more bytes in front of them than the current layout needs. */
  private narrow(shard: number, page: number): boolean {
    const { arena, log, pages, offsets, movedTo } = this;
    const count = this.listRecords(shard, page);
    const { layout } = log;
    const oldLayout = pages.layoutOf(shard, page);
    const front = FRONT_BYTES[layout];
    const live = log.liveOf(shard, page) - (pages.frontOf(shard, page) - front) * count;
    const block = log.beginRewrite(shard, page, live);
    if (block === 0) return false;
    const memory = log.memoryOf(shard, page);
    const bytes = arena.bytes[memory >>> arena.unitShift];
    const start = (memory & arena.unitMask) * UNIT_BYTES;
    const target = arena.bytes[block >>> arena.unitShift];
    const targetStart = (block & arena.unitMask) * UNIT_BYTES;
    let written = 0;
    for (let i = 0; i < count; i++) {
      const at = start + offsets[i];
      const length = storedLength(bytes, at);
      written += front;
      // Until the policy writes the bytes in front, they must not look like a hole or like the policy's data.
      carryTimes(oldLayout, bytes, at, layout, target, targetStart + written);
      copyRecord(bytes, at, target, targetStart + written, length);
      this.locator.redirect(shard, bytes, at, (page << PAGE_SHIFT) | offsets[i], (page << PAGE_SHIFT) | written);
      movedTo[offsets[i]] = written;
      written += length;
    }
    log.finishRewrite(shard, page, block, live);
    if (log.examined.offsetIn(shard, page) > 0) log.examined.set(shard, page, 0);
    pages.setLayout(shard, page, layout);
    this.activePolicy.pageMoved(shard, page, page, 0, movedTo);
    return true;
  }

  /** Records the offsets of the page's live records and returns how many there are. */
  private listRecords(shard: number, page: number): number {
    const { arena, log } = this;
    const memory = log.memoryOf(shard, page);
    const bytes = arena.bytes[memory >>> arena.unitShift];
    const start = (memory & arena.unitMask) * UNIT_BYTES;
    const front = this.pages.frontOf(shard, page);
    const fill = log.fillOf(shard, page);
    let count = 0;
    for (let offset = 0; offset < fill; offset += storedLength(bytes, start + offset)) {
      if (isHole(bytes[start + offset])) continue;
      offset += front;
      this.offsets[count++] = offset;
    }
    return count;
  }
}
