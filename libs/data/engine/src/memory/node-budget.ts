/**
 * The memory of a storage node, shared by its stores: a store may use what the others do not, and gives it back when
 * they want it.
 *
 * Two rounds of {@link fill}. First what the stores want: what they use and some room to grow. Then what is left over,
 * so that no store evicts while the node has room. That is each store's target. What a store that cannot shrink uses beyond its
 * own limit is nobody's to have, so it is taken off before: else the others' targets would be more than there is, and the first
 * to fill the node would never be above its own.
 *
 * Two more rounds say what may hold at once: a store above its target shrinks by evicting, in steps, and keeps a limit of
 * just what it uses until then; nobody else gets those bytes before they are free. What there is without them again goes to those who want it first: a store that cannot
 * shrink may stay above its target for ever, and idle stores must not reserve meanwhile what busy ones need.
 *
 * Invariant: after {@link NodeBudget.balance} the sum over the stores of max(limit, used) is at most the node's limit;
 * or, where more is used already (the node's limit was lowered), no limit is above what its store uses. So the node stays within its limit, although each store compares only with its own.
 *
 * (Memcached's slab rebalancer and Redis's single maxmemory were the alternatives: the one moves fixed pages by
 * heuristics, the other lets one store push out all others.)
 */
import { assert } from '#libs/foundation/kernel';
import type { BudgetShare } from './budget-share.js';
import { fill } from './water-filling.js';

/** Room to grow, as a share of what is used, and at least so many bytes of a node's limit. */
const HEADROOM_SHARE = 1 / 8;
const MIN_HEADROOM_SHARE = 1 / 256;
const MAX_FIXED_HEADROOM_BYTES = 1024 * 1024;

export class NodeBudget {
  private readonly shares: BudgetShare[] = [];
  private limit: number;

  constructor(limitBytes: number) {
    assert(limitBytes >= 0, 'limit must not be negative');
    this.limit = limitBytes;
  }

  get limitBytes(): number {
    return this.limit;
  }

  /** Takes effect with the next {@link balance}. */
  setLimit(limitBytes: number): void {
    assert(limitBytes >= 0, 'limit must not be negative');
    this.limit = limitBytes;
  }

  /** What all stores use, as they said last. */
  get usedBytes(): number {
    let sum = 0;
    for (const share of this.shares) sum += share.usedBytes;
    return sum;
  }

  add(share: BudgetShare): void {
    this.shares.push(share);
  }

  remove(share: BudgetShare): void {
    const at = this.shares.indexOf(share);
    assert(at >= 0, 'removal of a share that is not there');
    this.shares.splice(at, 1);
  }

  /** Sets every share's target and limit by its inputs. */
  balance(): void {
    this.setTargets();
    this.setLimits();
  }

  /** What a store could have if it were alone on the node. */
  mostOf(share: BudgetShare): number {
    return share.ownLimitBytes === 0 ? this.limit : Math.min(share.ownLimitBytes, this.limit);
  }

  private setTargets(): void {
    const { shares } = this;
    let beyondBytes = 0;
    for (const share of shares) {
      const mostBytes = this.mostOf(share);
      share.wantedBytes = this.wanted(share);
      share.floor = share.canShrink ? 0 : Math.min(share.usedBytes, mostBytes);
      share.cap = mostBytes;
      if (!share.canShrink) beyondBytes += Math.max(0, share.usedBytes - mostBytes);
    }
    this.shareOut(Math.max(0, this.limit - beyondBytes));
    for (const share of shares) share.targetBytes = share.filled;
  }

  private setLimits(): void {
    const { shares } = this;
    for (const share of shares) {
      const isAbove = share.usedBytes >= share.targetBytes;
      share.floor = share.usedBytes + share.copiedBytes;
      share.cap = isAbove ? share.floor : Math.max(share.targetBytes, share.floor);
    }
    this.shareOut(this.limit);
    for (const share of shares) {
      const mayKeepAll = share.canShrink || share.copiedBytes > 0;
      share.limitBytes = mayKeepAll ? share.filled : Math.min(share.filled, share.targetBytes);
    }
  }

  /** Fills the shares with `totalBytes` up to what they want, and with what is left over then up to their caps. */
  private shareOut(totalBytes: number): void {
    const { shares } = this;
    for (const share of shares) {
      share.most = share.cap;
      share.cap = Math.min(Math.max(share.wantedBytes, share.floor), share.most);
    }
    if (!fill(shares, totalBytes)) return;
    for (const share of shares) {
      share.floor = share.filled;
      share.cap = share.most;
    }
    fill(shares, totalBytes);
  }

  private wanted(share: BudgetShare): number {
    const fixed = Math.min(this.limit * MIN_HEADROOM_SHARE, MAX_FIXED_HEADROOM_BYTES);
    return Math.floor(share.usedBytes + share.askedBytes + Math.max(fixed, share.usedBytes * HEADROOM_SHARE));
  }
}
