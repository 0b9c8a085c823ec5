/**
 * The current eviction policy, as the rest of the engine sees it. Changing the policy does not touch the records.
 * Instead, pages become stale if the new policy must first learn them or needs another layout. A policy that tracks
 * records is not notified about those in stale pages. Until a page is adopted (page-adopter.ts), its records are
 * evicted first.
 */
import { FRONT_BYTES, type PageTable, QUEUES } from '../records/page-table.js';
import { recordBytes } from './entry-costs.js';
import type { EvictionPolicy, VictimVisitor } from './eviction-policy.js';
import type { PolicyContext } from './policy-context.js';
import { POLICIES, type PolicyOptions } from './registry.js';
import { EXPIRY_FLAG } from '../records/record.js';
import {
  createdAt,
  keepsModification,
  keepsCreation,
  layoutFor,
  setModifiedAt,
  setCreatedAt,
} from '../records/record-times.js';
import { PAGE_SHIFT } from '../records/record-log.js';
import { SHARD_WORDS } from '../records/shard-state.js';

const INDEX_SLOT_BYTES = 4;

export class ActivePolicy {
  /** Whether the current write only stores another encoding of an entry, which is not a use. */
  isRecoding = false;
  /** The latest time that the engine has been given, in milliseconds since 1970. */
  nowMs = 0;
  /** The time of the current change. It is before {@link nowMs} if the change is replayed from a log. */
  changeMs = 0;
  options: PolicyOptions;
  private policy: EvictionPolicy;
  private readonly pages: PageTable;
  /** The next place to evict stale records from: a shard and its page, or -1 for its oldest page. */
  private staleTurn = 0;
  private stalePage = -1;

  /** `keepsTimes`: whether each record is preceded by its creation and modification times, under any policy. */
  constructor(
    private readonly context: PolicyContext,
    options: PolicyOptions,
    public keepsTimes: boolean,
  ) {
    this.pages = context.pages;
    this.options = options;
    this.policy = this.install(options);
  }

  change(options: PolicyOptions, keepsTimes: boolean): void {
    this.policy.dispose();
    this.options = options;
    this.keepsTimes = keepsTimes;
    this.policy = this.install(options);
  }

  /** Part of the used bytes. */
  get memoryBytes(): number {
    return this.policy.memoryBytes;
  }

  /** 0 leaves both times unchanged. */
  observeTime(nowMs: number): void {
    if (nowMs === 0) return;
    this.changeMs = Math.floor(nowMs);
    if (this.changeMs > this.nowMs) this.nowMs = this.changeMs;
  }

  queueFor(hash: number, bodyLength: number): number {
    return this.policy.queueFor(hash, bodyLength);
  }

  missed(hash: number): void {
    this.policy.missed(hash);
  }

  inserted(shard: number, address: number, bytes: Uint8Array, at: number): void {
    this.policy.inserted(shard, address, bytes, at, this.nowMs);
    const { layout } = this.context.log;
    if (!keepsCreation(layout)) return;
    setCreatedAt(layout, bytes, at, this.changeMs);
    setModifiedAt(layout, bytes, at, this.changeMs);
  }

  learn(shard: number, address: number, bytes: Uint8Array, at: number, wasKnown: boolean): void {
    if (this.policy.mustLearn) this.policy.learn(shard, address, bytes, at, this.nowMs, wasKnown);
    const { layout } = this.context.log;
    if (!this.keepsTimes || createdAt(layout, bytes, at) !== 0) return;
    setCreatedAt(layout, bytes, at, this.nowMs);
    setModifiedAt(layout, bytes, at, this.nowMs);
  }

  /** Reports a use of a record in a known page. The address is -1 if the caller does not have it. */
  hit(shard: number, address: number, bytes: Uint8Array, at: number): void {
    if (!this.isRecoding) this.policy.hit(shard, address, bytes, at, this.nowMs);
  }

  /** Reports that a record was changed in place. */
  modified(shard: number, address: number, bytes: Uint8Array, at: number): void {
    if (!this.keepsTimes) return;
    const layout = this.layoutOf(shard, address >>> PAGE_SHIFT);
    if (keepsModification(layout)) setModifiedAt(layout, bytes, at, this.changeMs);
  }

  resizing(shard: number, address: number, bytes: Uint8Array, at: number, sign: 1 | -1): void {
    if (!this.isUnknown(shard, address >>> PAGE_SHIFT)) this.policy.resizing(shard, address, bytes, at, sign);
  }

  removing(shard: number, address: number, bytes: Uint8Array, at: number): void {
    this.policy.removing(shard, address, bytes, at, !this.isUnknown(shard, address >>> PAGE_SHIFT));
  }

  shardsAdded(): void {
    this.policy.shardsAdded();
  }

  cleared(shard: number): void {
    this.policy.cleared(shard);
  }

  pageMoved(shard: number, page: number, target: number, from: number, offsets: Uint16Array): void {
    this.policy.pageMoved(shard, page, target, from, offsets, !this.isUnknown(shard, page));
  }

  setEvictable(partition: number, isEvictable: boolean): void {
    const { evictable } = this.context;
    if ((evictable[partition] !== 0) === isEvictable) return;
    evictable[partition] = isEvictable ? 1 : 0;
    this.policy.evictableChanged(partition);
  }

  evict(maxEntries: number, visit: VictimVisitor): number {
    const victims = this.hasUnknown ? this.evictUnknown(maxEntries, visit) : 0;
    return victims > 0 ? victims : this.policy.evict(maxEntries, this.nowMs, visit);
  }

  collectIdle(maxEntries: number, visit: VictimVisitor): number {
    return this.policy.collectIdle(maxEntries, this.nowMs, visit);
  }

  idleSinceMs(bytes: Uint8Array, at: number): number {
    return this.policy.idleSinceMs(bytes, at);
  }

  frequencyOf(ref: number): number | undefined {
    const { log } = this.context;
    log.open(ref);
    return this.policy.frequencyOf(log.bytes, log.at);
  }

  /** The memory of a string entry: its record or `plainBytes`, the bytes that the policy keeps in front of it, and its index slot. */
  bytesOf(ref: number, plainBytes?: number): number {
    const { log } = this.context;
    log.open(ref);
    return (plainBytes ?? recordBytes(this.context, log.bytes, log.at)) + FRONT_BYTES[log.layout] + INDEX_SLOT_BYTES;
  }

  /** Reports that a record was just rewritten at another address. It keeps its age. */
  succeeds(shard: number, old: number, address: number): void {
    const { log } = this.context;
    if (this.isRecoding && !this.isUnknown(shard, old >>> PAGE_SHIFT)) this.policy.recoded(shard, address, old);
    if (!keepsCreation(log.layout)) return;
    log.locate(shard, old);
    const createdAtMs = createdAt(this.layoutOf(shard, old >>> PAGE_SHIFT), log.bytes, log.at);
    log.locate(shard, address);
    if (createdAtMs !== 0) setCreatedAt(log.layout, log.bytes, log.at, createdAtMs);
  }

  /** Returns a page's record layout. A page that has not been adopted yet may differ from new pages. */
  layoutOf(shard: number, page: number): number {
    return this.pages.stalePages === 0 ? this.context.log.layout : this.pages.layoutOf(shard, page);
  }

  /** Whether some pages may have a different layout from new ones. */
  get hasStale(): boolean {
    return this.pages.stalePages > 0;
  }

  /** Whether there are records that the policy does not know. */
  get hasUnknown(): boolean {
    return this.pages.stalePages > 0 && this.policy.mustLearn;
  }

  isUnknown(shard: number, page: number): boolean {
    return this.hasUnknown && this.pages.isStale(shard, page);
  }

  /**
   * Offers records of stale pages. It empties the oldest page of each shard in turn, because holes spread over many
   * pages free no memory.
   */
  private evictUnknown(maxEntries: number, visit: VictimVisitor): number {
    const { state, evictable } = this.context;
    let victims = 0;
    for (let passed = 0; passed <= state.count && victims < maxEntries;) {
      const partition = state.partitionOf(this.staleTurn);
      if (partition >= 0 && evictable[partition] !== 0 && this.offerStale(partition, this.staleTurn, visit)) {
        victims++;
        continue;
      }
      this.stalePage = -1;
      this.staleTurn = (this.staleTurn + SHARD_WORDS) % state.words.length;
      passed++;
    }
    return victims;
  }

  /** Offers the oldest record of the current page. Returns false if the page is finished or may not be evicted. */
  private offerStale(partition: number, shard: number, visit: VictimVisitor): boolean {
    const { order, log } = this.context;
    for (let queue = 0; queue < QUEUES; queue++) {
      const address = order.first(shard, queue);
      const page = address >>> PAGE_SHIFT;
      if (address < 0 || !this.pages.isStale(shard, page) || (this.stalePage >= 0 && page !== this.stalePage)) continue;
      log.locate(shard, address);
      if (this.options.scope === 'volatile' && (log.bytes[log.at] & EXPIRY_FLAG) === 0) continue;
      this.stalePage = page;
      visit(partition, log.ref);
      return true;
    }
    return false;
  }

  /**
   * Creates a policy and marks the pages that it does not know as stale. The work is one look at each page's table row.
   */
  private install(options: PolicyOptions): EvictionPolicy {
    const { context, pages } = this;
    const { log } = context;
    const policy = POLICIES[options.name].create(context, options);
    const shardsEnd = context.state.words.length;
    const layout = layoutFor(policy.layout, this.keepsTimes);
    const begins = policy.mustLearn || layout !== log.layout;
    log.layout = layout;
    for (let shard = 0; shard < shardsEnd; shard += SHARD_WORDS) {
      if (begins || !policy.usesBothQueues) log.closePages(shard);
      if (!policy.usesBothQueues) pages.joinQueues(shard);
      for (let page = 0; page < log.pageCount(shard); page++) {
        if (log.memoryOf(shard, page) === 0) continue;
        pages.setStale(shard, page, policy.mustLearn || pages.layoutOf(shard, page) !== layout);
        pages.setLoose(shard, page, false);
      }
    }
    return policy;
  }
}
