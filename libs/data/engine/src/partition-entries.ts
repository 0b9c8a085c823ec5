/**
 * Spreads a large partition over several shards, because one shard's log can address only 256 MiB.
 *
 * A partition starts with its main shard. When that holds a quarter of what it can address, new keys go to a group of
 * overflow shards, among which the lowest bits of the hash choose. A key is therefore in one of two shards, and no entry
 * has to move when the group is added. The main shard's other three quarters let its entries grow, and leave its index
 * enough bits for tags. An entry that outgrows even those moves to its overflow shard.
 *
 * The placement is local to a node: events, snapshots and scan cursors do not depend on it.
 */
import { ALL_DATABASES } from '#libs/foundation/kernel';
import type { ActivePolicy } from './eviction/active-policy.js';
import type { EntryFinder } from './index/entry-finder.js';
import type { EntryTimes } from './records/entry-times.js';
import type { PageTable } from './records/page-table.js';
import type { EntryHeader } from './records/record.js';
import type { RecordLog } from './records/record-log.js';
import { ENTRIES, LOG_LIVE, OVERFLOW_SHARDS, SHARD_WORDS, type ShardState } from './records/shard-state.js';
import type { StoredEntries } from './stored-entries.js';

const MAIN_SHARE = 1 / 4;

export interface PartitionEntriesParts {
  readonly state: ShardState;
  readonly pages: PageTable;
  readonly log: RecordLog;
  readonly finder: EntryFinder;
  readonly entries: StoredEntries;
  readonly times: EntryTimes;
  readonly activePolicy: ActivePolicy;
}

export class PartitionEntries {
  private readonly state: ShardState;
  private readonly entries: StoredEntries;
  /** A main shard with this many bytes of records gets no new keys. */
  private readonly mainBytes: number;

  constructor(private readonly parts: PartitionEntriesParts) {
    this.state = parts.state;
    this.entries = parts.entries;
    this.mainBytes = Math.floor(parts.pages.shardPages * parts.log.pageBytes * MAIN_SHARE);
  }

  /** Like {@link StoredEntries.set}, in the shard that has the key or should get it. */
  set(
    partition: number,
    hash: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    header: EntryHeader,
    keepsTrees: boolean,
  ): boolean {
    const { state, entries } = this;
    const main = partition * SHARD_WORDS;
    const isSmall = state.overflow[partition] === 0 && state.words[main + LOG_LIVE] < this.mainBytes;
    const shard = isSmall ? main : this.chooseShard(partition, hash, body, header);
    if (entries.set(shard, hash, version, body, bodyOffset, header, keepsTrees)) return true;
    const isStored =
      shard === main &&
      this.parts.log.isFull(main) &&
      this.moveToOverflow(partition, hash, version, body, bodyOffset, header, keepsTrees);
    if (!isStored) state.releaseEmptyGroup(partition);
    return isStored;
  }

  /** `keepsTrees` means that the value's trees were already released. */
  remove(partition: number, ref: number, keepsTrees: boolean): void {
    const { state } = this;
    const shard = this.parts.finder.shardOf(partition, ref);
    this.entries.remove(shard, ref, keepsTrees);
    if (state.words[shard + ENTRIES] === 0) state.releaseEmptyGroup(partition);
  }

  /** Removes all entries of one database, or of {@link ALL_DATABASES}. */
  clear(partition: number, database: number): void {
    const { state, entries } = this;
    for (const shard of state.shardsOf(partition)) {
      const count = this.countIn(shard, database);
      if (count === 0) continue;
      if (count === state.words[shard + ENTRIES]) entries.clear(shard);
      else entries.clearDatabase(shard, database);
    }
    state.releaseEmptyGroup(partition);
  }

  count(partition: number, database: number): number {
    const first = this.state.overflow[partition];
    let count = this.countIn(partition * SHARD_WORDS, database);
    for (let i = 0; first !== 0 && i < OVERFLOW_SHARDS; i++) count += this.countIn(first + i * SHARD_WORDS, database);
    return count;
  }

  expiringCount(partition: number, database: number): number {
    let count = 0;
    for (const shard of this.state.shardsOf(partition))
      count += this.entries.expiringCounts.of(shard / SHARD_WORDS, database);
    return count;
  }

  /** Whether a new entry may be refused for lack of addresses. */
  isFull(partition: number): boolean {
    const { state, pages } = this.parts;
    const first = state.overflow[partition];
    const main = partition * SHARD_WORDS;
    if (first === 0) return pages.isFull(main) && !state.hasFreeGroup;
    for (let i = 0; i < OVERFLOW_SHARDS; i++) if (pages.isFull(first + i * SHARD_WORDS)) return true;
    return false;
  }

  private countIn(shard: number, database: number): number {
    if (database === ALL_DATABASES) return this.state.words[shard + ENTRIES];
    return this.entries.databaseCounts.of(shard / SHARD_WORDS, database);
  }

  private chooseShard(partition: number, hash: number, body: Uint8Array, header: EntryHeader): number {
    const { state, finder } = this.parts;
    const main = partition * SHARD_WORDS;
    const { database, keyOffset, keyLength } = header;
    if (state.words[main + LOG_LIVE] < this.mainBytes) {
      const shard = finder.overflowShard(partition, hash);
      return finder.find(shard, hash, database, body, keyOffset, keyLength) >= 0 ? shard : main;
    }
    const isInMain = finder.find(main, hash, database, body, keyOffset, keyLength) >= 0;
    return !isInMain && this.ensureGroup(partition) ? finder.overflowShard(partition, hash) : main;
  }

  /** Stores an entry for which the main shard has no page, and removes the key from there. It keeps its creation time. */
  private moveToOverflow(
    partition: number,
    hash: number,
    version: number,
    body: Uint8Array,
    bodyOffset: number,
    header: EntryHeader,
    keepsTrees: boolean,
  ): boolean {
    const { finder, entries, times, log } = this.parts;
    if (!this.ensureGroup(partition)) return false;
    const main = partition * SHARD_WORDS;
    const shard = finder.overflowShard(partition, hash);
    if (!entries.set(shard, hash, version, body, bodyOffset, header, keepsTrees)) return false;
    const { database, keyOffset, keyLength } = header;
    if (finder.find(main, hash, database, body, keyOffset, keyLength) < 0) return true;
    const old = log.ref;
    const createdAtMs = times.createdAtMs(partition, old);
    entries.remove(main, old, keepsTrees);
    finder.find(shard, hash, database, body, keyOffset, keyLength);
    if (createdAtMs !== 0) times.setCreated(partition, log.ref, createdAtMs);
    return true;
  }

  private ensureGroup(partition: number): boolean {
    const { state, entries, activePolicy } = this.parts;
    if (state.overflow[partition] !== 0) return true;
    if (!state.hasFreeGroup) return false;
    const { count } = state;
    state.assignGroup(partition);
    if (state.count === count) return true;
    entries.databaseCounts.growTo(state.count);
    entries.expiringCounts.growTo(state.count);
    activePolicy.shardsAdded();
    return true;
  }
}
