/**
 * Background work that keeps a store's memory in line with its contents: cleaning pages, freeing the nodes of released
 * collections, and adopting pages for a new policy. Each step is bounded.
 */
import type { OwnedTrees } from './collections/owned-trees.js';
import type { PageAdopter } from './eviction/page-adopter.js';
import type { MemoryBudget } from './memory/memory-budget.js';
import type { PassedPages } from './eviction/passed-pages.js';
import type { PageCleaner } from './records/page-cleaner.js';
import type { RecordLog } from './records/record-log.js';

/** How many pages one operation may clean before it is rejected, and the minimum gain of each. */
const MAX_CLEANINGS = 16;
const MIN_GAIN_BYTES = 128;
/**
 * When a quarter of the log is idle, beyond about a page per shard, every change cleans a page with this minimum gain.
 */
const IDLE_SHARE = 4;
const IDLE_SLACK_BYTES = 1024 * 1024;
const EAGER_GAIN_BYTES = 2048;
/**
 * A page is cleaned after a number of evictions. A page that a hand has left is preferred, if it frees the first
 * minimum gain. Otherwise, if the store is nearly full, any page that frees the second one is cleaned. Emptier pages
 * are cheaper to clean.
 */
const NEARLY_FULL_SHARE = 0.95;
const EVICTIONS_PER_CLEANING = 8;
const PASSED_GAIN_BYTES = 768;
const EVICTION_GAIN_BYTES = 1024;
/** How many pages are adopted for a new policy by each eviction call, and by each change. */
const ADOPTIONS_PER_EVICTION = 4;
/** Nodes of released collections whose freeing takes about as long as cleaning a page. */
const NODES_PER_PAGE = 16;

export class Housekeeping {
  /** Evictions since the last page was cleaned for them. */
  private evictions = 0;

  constructor(
    private readonly log: RecordLog,
    private readonly cleaner: PageCleaner,
    private readonly adopter: PageAdopter,
    private readonly budget: MemoryBudget,
    private readonly trees: OwnedTrees,
    private readonly passed: PassedPages,
  ) {}

  /** Call after a change has been refused memory `refusals` times. Returns whether memory was freed for a retry. */
  freeMemory(refusals: number): boolean {
    if (refusals >= MAX_CLEANINGS) return false;
    return this.trees.reclaim(NODES_PER_PAGE) > 0 || this.cleaner.step(MIN_GAIN_BYTES);
  }

  /** Call after a change that stored data. Returns whether records may have moved. */
  afterChange(): boolean {
    const { log } = this;
    const hasStalePages = this.adopter.hasWork;
    if (hasStalePages) this.adopter.step();
    const isWasteful = (log.idleBytes - IDLE_SLACK_BYTES) * IDLE_SHARE > log.usedBytes;
    return (isWasteful && this.cleaner.step(EAGER_GAIN_BYTES)) || hasStalePages;
  }

  beforeEvictions(): void {
    for (let left = ADOPTIONS_PER_EVICTION; left > 0 && this.adopter.step(); left--);
  }

  afterEvictions(victims: number): void {
    this.evictions += victims;
    for (; this.evictions >= EVICTIONS_PER_CLEANING; this.evictions -= EVICTIONS_PER_CLEANING) {
      if (this.cleanPassed() || !this.isNearlyFull) continue;
      this.cleaner.step(EVICTION_GAIN_BYTES);
    }
  }

  private get isNearlyFull(): boolean {
    return this.budget.usedBytes >= this.budget.limitBytes * NEARLY_FULL_SHARE;
  }

  /** Cleans a page that a hand has left, if one frees enough. */
  private cleanPassed(): boolean {
    const { passed, cleaner } = this;
    while (passed.take()) if (cleaner.cleanPage(passed.shard, passed.page, PASSED_GAIN_BYTES)) return true;
    return false;
  }

  get hasUpkeep(): boolean {
    return this.trees.hasReleased || this.adopter.hasWork;
  }

  /** See StoreEngine.reclaim. */
  reclaim(maxPages: number, minGainBytes = EAGER_GAIN_BYTES): number {
    let done = 0;
    while (done < maxPages && this.trees.reclaim(NODES_PER_PAGE) > 0) done++;
    while (done < maxPages && this.adopter.step()) done++;
    while (done < maxPages && this.cleaner.step(minGainBytes)) done++;
    return done;
  }
}
