/**
 * The base of policies that link records into lists. Only evictable entries are listed: those in partitions whose
 * evictions this node decides and, with scope 'volatile', only those that expire. A victim is therefore found
 * immediately, whatever else is stored.
 */
import { EXPIRY_FLAG } from '../records/record.js';
import { RecordLists } from '../records/record-lists.js';
import type { PolicySettings } from './eviction-policy.js';
import type { PolicyContext } from './policy-context.js';
import { QuietPolicy } from './quiet-policy.js';

export abstract class ListedPolicy extends QuietPolicy {
  override readonly mustLearn = true;
  protected readonly lists: RecordLists;
  private readonly onlyExpiring: boolean;

  constructor(
    protected readonly context: PolicyContext,
    settings: PolicySettings,
    override readonly layout: number,
    lists: number,
  ) {
    super();
    this.onlyExpiring = settings.scope === 'volatile';
    this.lists = new RecordLists(context.arena, context.log, layout, lists);
  }

  /** Lists a new record. */
  protected abstract enter(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number): void;
  /** Lists a record that was stored earlier. */
  protected abstract enterOld(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number): void;
  /** Takes a record out of its list. */
  protected abstract leave(shard: number, address: number, bytes: Uint8Array, at: number): void;
  /** A listed record was used. */
  protected abstract use(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number): void;

  override inserted(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number): void {
    if (this.mayEvict(shard, bytes, at)) this.enter(shard, address, bytes, at, nowMs);
    else this.lists.leaveOut(bytes, at);
  }

  override learn(
    shard: number,
    address: number,
    bytes: Uint8Array,
    at: number,
    nowMs: number,
    wasKnown: boolean,
  ): void {
    if (wasKnown && this.lists.isListed(bytes, at)) return;
    if (this.mayEvict(shard, bytes, at)) this.enterOld(shard, address, bytes, at, nowMs);
    else this.lists.leaveOut(bytes, at);
  }

  override hit(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number): void {
    const isListed = this.lists.isListed(bytes, at);
    // An overwritten entry may have gained or lost an expiry.
    const changes = address >= 0 && this.mayEvict(shard, bytes, at) !== isListed;
    if (!changes) {
      if (isListed) this.use(shard, address, bytes, at, nowMs);
    } else if (isListed) this.leave(shard, address, bytes, at);
    else this.enter(shard, address, bytes, at, nowMs);
  }

  override removing(shard: number, address: number, bytes: Uint8Array, at: number, isKnown: boolean): void {
    if (isKnown && this.lists.isListed(bytes, at)) this.leave(shard, address, bytes, at);
  }

  override pageMoved(
    shard: number,
    page: number,
    target: number,
    from: number,
    offsets: Uint16Array,
    isKnown: boolean,
  ): void {
    if (isKnown) this.lists.pageMoved(shard, page, target, from, offsets);
  }

  /**
   * Records that were omitted must now be listed. Listed records that are no longer evictable are dropped when found.
   */
  override evictableChanged(partition: number): void {
    const { evictable, state, log, pages } = this.context;
    if (evictable[partition] === 0) return;
    for (const shard of state.shardsOf(partition)) {
      for (let page = 0; page < log.pageCount(shard); page++) {
        if (log.memoryOf(shard, page) !== 0) pages.setLoose(shard, page, true);
      }
    }
  }

  protected mayEvict(shard: number, bytes: Uint8Array, at: number): boolean {
    const isOurs = this.context.evictable[this.context.state.partitionOf(shard)] !== 0;
    return isOurs && (!this.onlyExpiring || (bytes[at] & EXPIRY_FLAG) !== 0);
  }
}
