/** Creates and connects the components of an engine. */
import { Arena } from './memory/arena.js';
import { OwnedTrees } from './collections/owned-trees.js';
import { limitsOf, type StoreEngineOptions } from './engine-options.js';
import { EntryExpiry } from './expiry/entry-expiry.js';
import { EntryFinder } from './index/entry-finder.js';
import { EntryLocator } from './index/entry-locator.js';
import { EntryTimes } from './records/entry-times.js';
import { ExpiryCollector } from './expiry/expiry-collector.js';
import { ExpiringHashes } from './expiry/expiring-hashes.js';
import { ExpiryHeap } from './expiry/expiry-heap.js';
import { Housekeeping } from './housekeeping.js';
import { KeyHasher } from './index/key-hash.js';
import { LogOrder } from './records/log-order.js';
import { MemoryBudget } from './memory/memory-budget.js';
import { PageAdopter } from './eviction/page-adopter.js';
import { PageCleaner } from './records/page-cleaner.js';
import { PageTable } from './records/page-table.js';
import { DEFAULT_POLICY } from './eviction/registry.js';
import { ActivePolicy } from './eviction/active-policy.js';
import { PartitionEntries } from './partition-entries.js';
import { PassedPages } from './eviction/passed-pages.js';
import { Prefetcher } from './index/prefetcher.js';
import { RecordLog } from './records/record-log.js';
import { RecordMover } from './records/record-mover.js';
import { ScanRun } from './index/scan-run.js';
import { SegmentEvacuation } from './memory/segment-evacuation.js';
import { ShardState } from './records/shard-state.js';
import { ShardWalk } from './index/shard-walk.js';
import { SlotIndex } from './index/slot-index.js';
import { StoredEntries } from './stored-entries.js';

export class EngineParts {
  readonly partitionCount: number;
  readonly budget: MemoryBudget;
  readonly arena: Arena;
  readonly state: ShardState;
  readonly hasher: KeyHasher;
  readonly pages: PageTable;
  readonly heap: ExpiryHeap;
  readonly log: RecordLog;
  readonly index: SlotIndex;
  readonly prefetcher: Prefetcher;
  readonly finder: EntryFinder;
  readonly locator: EntryLocator;
  readonly entries: StoredEntries;
  readonly partitions: PartitionEntries;
  readonly times: EntryTimes;
  readonly expiry: EntryExpiry;
  readonly activePolicy: ActivePolicy;
  readonly cleaner: PageCleaner;
  readonly housekeeping: Housekeeping;
  readonly trees: OwnedTrees;
  readonly evacuation: SegmentEvacuation;
  readonly mover: RecordMover;
  readonly collector: ExpiryCollector;
  readonly walk: ShardWalk;

  constructor(options: StoreEngineOptions) {
    const { partitionCount, hashSeed, limitBytes, segmentBytes, shardPages } = limitsOf(options);
    const budget = new MemoryBudget(limitBytes);
    const arena = new Arena(segmentBytes, budget);
    const state = new ShardState(arena, partitionCount);
    const hasher = new KeyHasher(hashSeed);
    const pages = new PageTable(arena, state, shardPages);
    const heap = new ExpiryHeap(state, pages, budget);
    const log = new RecordLog(arena, state, pages, heap);
    const index = new SlotIndex(arena, state, (shard, address): number => {
      log.locate(shard, address);
      return locator.hashOf(log.bytes, log.at);
    });
    const locator = new EntryLocator(arena, index, hasher);
    const finder = new EntryFinder(state, log, index, locator);
    const order = new LogOrder(arena, pages, log);
    const mover = new RecordMover(log, pages, heap, locator);
    const evictable = new Uint8Array(partitionCount).fill(1);
    const passed = new PassedPages();
    const context = {
      arena,
      budget,
      state,
      pages,
      log,
      order,
      heap,
      mover,
      locator,
      passed,
      partitionCount,
      evictable,
    };
    const activePolicy = new ActivePolicy(context, options.policy ?? DEFAULT_POLICY, options.keepsTimes ?? false);
    this.partitionCount = partitionCount;
    this.budget = budget;
    this.arena = arena;
    this.state = state;
    this.hasher = hasher;
    this.pages = pages;
    this.heap = heap;
    this.log = log;
    this.index = index;
    this.prefetcher = new Prefetcher(arena, hasher, index, log);
    this.finder = finder;
    this.locator = locator;
    this.times = new EntryTimes(log, index, finder, activePolicy);
    this.activePolicy = activePolicy;
    this.trees = new OwnedTrees(arena, locator, hashSeed);
    this.entries = new StoredEntries(
      arena,
      state,
      pages,
      log,
      index,
      heap,
      locator,
      finder,
      budget,
      activePolicy,
      this.trees,
      new ExpiringHashes(this.partitionCount),
    );
    const { entries, times } = this;
    this.partitions = new PartitionEntries({ state, pages, log, finder, entries, times, activePolicy });
    this.expiry = new EntryExpiry(log, heap, locator, activePolicy);
    this.cleaner = new PageCleaner(arena, log, pages, heap, locator, activePolicy, state);
    this.mover = mover;
    const adopter = new PageAdopter(arena, log, pages, mover, locator, activePolicy, state);
    this.housekeeping = new Housekeeping(log, this.cleaner, adopter, budget, this.trees, passed);
    this.evacuation = new SegmentEvacuation(
      arena,
      state,
      pages,
      log,
      index,
      heap,
      locator,
      this.entries,
      this.trees,
      this.cleaner,
    );
    this.collector = new ExpiryCollector(arena, log, heap, locator, state);
    this.walk = new ShardWalk(state, log, index, new ScanRun(log, locator, hasher));
  }
}
