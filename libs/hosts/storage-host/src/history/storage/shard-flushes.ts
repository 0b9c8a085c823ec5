/** The flushes in a shard's history. Every read needs them, so they are all in memory. */
import {
  checksumOfRow,
  type Cleared,
  clearedKey,
  clearsDatabase,
  encodeCleared,
  isAfter,
  NO_DATABASE,
} from '#libs/data/history';
import { ALL_DATABASES, MAX_DATABASES } from '#libs/foundation/kernel';

/** What a flush counts for against the history's limit. It is several times its size, because it also takes memory. */
export const FLUSH_BYTES = 256;
/** Beyond this number, flushes that removed nothing are left out. Up to it, they help to tell flushes apart across partitions. */
const FEW_FLUSHES = 256;

export class ShardFlushes {
  /** Of all flushes, in any order. */
  checksum = 0;
  private list: Cleared[] = [];
  private readonly byDatabase = new Map<number, readonly Cleared[]>();
  /** One bit for each database that may have changed since its last flush. Before the first flush, all may have. */
  private changed: Uint8Array | undefined = undefined;

  /** Oldest first. */
  get all(): readonly Cleared[] {
    return this.list;
  }

  /** Returns the flushes of a database, oldest first. The result never changes. */
  of(database: number): readonly Cleared[] {
    const flushes = this.byDatabase.get(database) ?? this.list.filter((each) => clearsDatabase(each, database));
    this.byDatabase.set(database, flushes);
    return flushes;
  }

  countUpTo(ms: number): number {
    let low = 0;
    for (let high = this.list.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.list[middle].ms > ms) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  onChange(database: number): void {
    if (this.changed !== undefined) this.changed[database >> 3] |= 1 << (database & 7);
  }

  /** Takes a flush of the log, and returns whether it is worth keeping. */
  onFlush({ database }: Cleared): boolean {
    if (database === NO_DATABASE) return true;
    const changed = (this.changed ??= new Uint8Array(Math.ceil(MAX_DATABASES / 8)).fill(0xff));
    const bit = 1 << (database & 7);
    const hasChanged = database === ALL_DATABASES ? changed.some(Boolean) : (changed[database >> 3] & bit) !== 0;
    if (database === ALL_DATABASES) changed.fill(0);
    else changed[database >> 3] &= ~bit;
    return hasChanged || this.list.length < FEW_FLUSHES;
  }

  /** Returns false if the flush is known. When a history is transferred, earlier flushes can arrive after later ones. */
  add(cleared: Cleared): boolean {
    const at = 1 + this.list.findLastIndex((each) => isAfter(cleared, each));
    if (at < this.list.length && !isAfter(this.list[at], cleared)) return false;
    this.list.splice(at, 0, cleared);
    this.toggle(cleared);
    return true;
  }

  /** Returns those of the flushes that were there. */
  remove(flushes: readonly Cleared[]): readonly Cleared[] {
    const unwanted = new Set(flushes);
    const removed = this.list.filter((each) => unwanted.has(each));
    this.list = this.list.filter((each) => !unwanted.has(each));
    for (const cleared of removed) this.toggle(cleared);
    return removed;
  }

  private toggle(cleared: Cleared): void {
    this.checksum ^= checksumOfRow(clearedKey(0, 0, cleared), encodeCleared(cleared));
    this.byDatabase.clear();
  }
}
