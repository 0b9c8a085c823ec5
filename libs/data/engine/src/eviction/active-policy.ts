/**
 * The policy that is in force, as the rest of the engine sees it. A change of policy does not touch the records: the pages
 * that the new one must first learn, or that are laid out for another, become stale. A policy that keeps accounts hears
 * nothing of what lies in a stale page; until a page has been taken over (page-adopter.ts), its records are those that
 * are evicted first.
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
  /** The latest time that the engine has heard of, in milliseconds since 1970. */
  nowMs = 0;
  /** The time of the current change. It is before {@link nowMs} if the change is replayed from a log. */
  private changeMs = 0;
  options: PolicyOptions;
  private policy: EvictionPolicy;
  private readonly pages: PageTable;
  /** Where stale records are evicted: a partition, and its page, or -1 for the oldest one. */
  private staleTurn = 0;
  private stalePage = -1;

  /** `keepsTimes`: whether records have the times of creation and last change in front of them, whatever the policy. */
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
  hear(nowMs: number): void {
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

  /** A record in a page that is known was used; its address is -1 where only that is known. */
  hit(shard: number, address: number, bytes: Uint8Array, at: number): void {
    this.policy.hit(shard, address, bytes, at, this.nowMs);
  }

  /** A record has been changed where it is. */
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

  /** The memory of a string entry: its record, the bytes that the policy keeps in front of it, and its index slot. */
  bytesOf(ref: number): number {
    const { log } = this.context;
    log.open(ref);
    return recordBytes(this.context, log.bytes, log.at) + FRONT_BYTES[log.layout] + INDEX_SLOT_BYTES;
  }

  /** A record has just been written anew at another address: it is as old as before. */
  succeeds(shard: number, old: number, address: number): void {
    const { log } = this.context;
    if (!keepsCreation(log.layout)) return;
    log.locate(shard, old);
    const createdAtMs = createdAt(this.layoutOf(shard, old >>> PAGE_SHIFT), log.bytes, log.at);
    log.locate(shard, address);
    if (createdAtMs !== 0) setCreatedAt(log.layout, log.bytes, log.at, createdAtMs);
  }

  /** How a page's records are laid out, in a page that is not taken over yet otherwise than in new ones. */
  layoutOf(shard: number, page: number): number {
    return this.pages.stalePages === 0 ? this.context.log.layout : this.pages.layoutOf(shard, page);
  }

  /** Whether pages may be laid out otherwise than new ones. */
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
   * Offers records of stale pages: of each shard in turn all that the oldest page holds, since holes that are spread over many pages give
   * no memory back.
   */
  private evictUnknown(maxEntries: number, visit: VictimVisitor): number {
    const { partitionCount, evictable } = this.context;
    let victims = 0;
    for (let passed = 0; passed <= partitionCount && victims < maxEntries;) {
      if (evictable[this.staleTurn] !== 0 && this.offerStale(this.staleTurn, visit)) {
        victims++;
        continue;
      }
      this.stalePage = -1;
      this.staleTurn = (this.staleTurn + 1) % partitionCount;
      passed++;
    }
    return victims;
  }

  /** The oldest record of the page whose turn it is; false where that is done, or may not go. */
  private offerStale(partition: number, visit: VictimVisitor): boolean {
    const { order, log } = this.context;
    const shard = partition * SHARD_WORDS;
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

  /** Makes a policy, and stale what it does not know; takes no longer than looking at every page's row. */
  private install(options: PolicyOptions): EvictionPolicy {
    const { context, pages } = this;
    const { log } = context;
    const policy = POLICIES[options.name].create(context, options);
    const shardsEnd = context.partitionCount * SHARD_WORDS;
    const layout = layoutFor(policy.layout, this.keepsTimes);
    const begins = policy.mustLearn || layout !== log.layout;
    log.layout = layout;
    pages.maxPages = policy.maxPages;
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
