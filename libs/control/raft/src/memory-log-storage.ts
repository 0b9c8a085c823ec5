/** Log storage in an array. A node reads from it and keeps it in step with its files; tests use it without files. */
import { assert } from '#libs/foundation/kernel';
import { NO_MEMBERS, type Configuration } from './configuration.js';
import { prefixWithin, type Entry } from './entry.js';
import { LOG_START, type HardState, type LogPosition, type LogStorage, type Snapshot } from './log-storage.js';

export interface StoredLog {
  readonly hardState: HardState;
  readonly snapshot: Snapshot;
  /** Contiguous. The first one's index is at most `snapshot.index + 1`. */
  readonly entries: readonly Entry[];
  /** The term of the entry before the first one. */
  readonly termBefore: number;
  /** See {@link LogStorage.floor}. */
  readonly floor: LogPosition;
}

export class MemoryLogStorage implements LogStorage {
  hardState: HardState = { term: 0, vote: 0 };
  floor = LOG_START;
  private newest: Snapshot;
  private kept: Entry[] = [];
  /** Index and term of the entry before the first one kept. */
  private base: { index: number; term: number } = { index: 0, term: 0 };

  /** `founders` is the initial configuration of all founding members. A node that joins later starts without one. */
  constructor(founders: Configuration = NO_MEMBERS) {
    this.newest = { index: 0, term: 0, configuration: founders, data: new Uint8Array(0) };
  }

  /** Creates the storage from a log that was loaded from files. */
  static from({ hardState, snapshot, entries, termBefore, floor }: StoredLog): MemoryLogStorage {
    const storage = new MemoryLogStorage();
    storage.hardState = hardState;
    storage.floor = floor;
    storage.newest = snapshot;
    storage.base = { index: entries.length > 0 ? entries[0].index - 1 : snapshot.index, term: termBefore };
    storage.kept = [...entries];
    assert(storage.base.index <= snapshot.index, 'entries are missing after the snapshot');
    assert(storage.lastIndex >= snapshot.index, 'the log ends before the snapshot');
    return storage;
  }

  get snapshot(): Snapshot {
    return this.newest;
  }

  get firstIndex(): number {
    return this.base.index + 1;
  }

  get lastIndex(): number {
    return this.base.index + this.kept.length;
  }

  term(index: number): number | undefined {
    return index === this.base.index ? this.base.term : this.kept[index - this.firstIndex]?.term;
  }

  entries(from: number, to: number, maxBytes: number, maxEntries: number): readonly Entry[] {
    assert(from >= this.firstIndex && to <= this.lastIndex, `entries ${from} to ${to} are not in the log`);
    return prefixWithin(this.kept.slice(from - this.firstIndex, to + 1 - this.firstIndex), maxBytes, maxEntries);
  }

  /** Appends entries, replacing all existing entries from the first one's index onwards. */
  append(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    const from = entries[0].index;
    assert(from > this.newest.index && from <= this.lastIndex + 1, `entry ${from} does not follow ${this.lastIndex}`);
    this.kept.length = from - this.firstIndex;
    for (const entry of entries) this.kept.push(entry);
  }

  /** Replaces the whole log with a snapshot from the leader. */
  install(snapshot: Snapshot): void {
    assert(snapshot.index > this.newest.index, `snapshot ${snapshot.index} is not newer than ${this.newest.index}`);
    this.newest = snapshot;
    this.kept = [];
    this.base = { index: snapshot.index, term: snapshot.term };
  }

  /** Records a snapshot of this node's own state. The log is kept until {@link compact}. */
  save(snapshot: Snapshot): void {
    assert(snapshot.index > this.newest.index, `snapshot ${snapshot.index} is not newer than ${this.newest.index}`);
    assert(this.term(snapshot.index) === snapshot.term, `snapshot ${snapshot.index} is not of this log`);
    this.newest = snapshot;
  }

  /** Drops the entries up to `index` (included), which the snapshot must cover. */
  compact(index: number): void {
    if (index <= this.base.index) return;
    assert(index <= this.newest.index, `entry ${index} is not covered by snapshot ${this.newest.index}`);
    const term = this.term(index) as number;
    this.kept = this.kept.slice(index - this.base.index);
    this.base = { index, term };
  }
}
