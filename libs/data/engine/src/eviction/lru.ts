/**
 * Exact LRU over the whole store. One list links all records, at ten bytes each. Every use moves an entry to the newest
 * end of the list, which touches up to four records.
 */
import type { PolicySettings, VictimVisitor } from './eviction-policy.js';
import { ListedPolicy } from './listed-policy.js';
import type { PolicyContext } from './policy-context.js';

/** The most records that one call drops from the list because they are no longer evictable. */
const MAX_DROPPED = 4096;
/** LRU uses a single list. */
export const LIST = 0;

export class LruPolicy extends ListedPolicy {
  constructor(context: PolicyContext, settings: PolicySettings, layout = 1) {
    super(context, settings, layout, 1);
  }

  override evict(maxEntries: number, nowMs: number, visit: VictimVisitor): number {
    return this.offerOldest(maxEntries, Infinity, nowMs, visit);
  }

  override recoded(shard: number, address: number, old: number): void {
    const { lists } = this;
    const { log } = this.context;
    log.locate(shard, old);
    if (!lists.isListed(log.bytes, log.at)) return;
    const idleSinceMs = this.idleSinceMs(log.bytes, log.at);
    log.locate(shard, address);
    if (!lists.isListed(log.bytes, log.at)) return;
    this.use(shard, address, log.bytes, log.at, idleSinceMs);
    lists.moveAfter(LIST, shard, address, old);
  }

  /** Offers the oldest entries, as long as they were last used before `usedBeforeMs`. */
  protected offerOldest(maxEntries: number, usedBeforeMs: number, nowMs: number, visit: VictimVisitor): number {
    const { lists, context } = this;
    let victims = 0;
    for (let dropped = 0; victims < maxEntries && dropped < MAX_DROPPED && lists.oldest(LIST);) {
      const { shard, address, bytes, at } = lists;
      if (context.evictable[context.state.partitionOf(shard)] === 0) {
        dropped++;
        lists.remove(LIST, bytes, at);
        continue;
      }
      if (usedBeforeMs !== Infinity && this.idleSinceMs(bytes, at) >= usedBeforeMs) break;
      victims++;
      visit(context.state.partitionOf(shard), context.log.refOf(shard, address));
      // An entry that the visitor keeps counts as used, so that it is not offered again immediately.
      if (lists.oldest(LIST) && lists.address === address && lists.shard === shard) {
        this.use(shard, address, bytes, at, nowMs);
      }
    }
    return victims;
  }

  protected override enter(shard: number, address: number, bytes: Uint8Array, at: number, _nowMs: number): void {
    this.lists.addNewest(LIST, shard, address, bytes, at);
  }

  /** A learned record is older than all known ones. */
  protected override enterOld(shard: number, address: number, bytes: Uint8Array, at: number, _nowMs: number): void {
    this.lists.addOldest(LIST, shard, address, bytes, at);
  }

  protected override leave(_shard: number, _address: number, bytes: Uint8Array, at: number): void {
    this.lists.remove(LIST, bytes, at);
  }

  protected override use(_shard: number, _address: number, bytes: Uint8Array, at: number, _nowMs: number): void {
    this.lists.refresh(LIST, bytes, at);
  }
}
