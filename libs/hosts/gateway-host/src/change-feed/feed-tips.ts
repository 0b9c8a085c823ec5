/**
 * Readers that wait for the next change of a store. One question for each store goes round for all of them, so that waiting costs the
 * same however many wait.
 */
import { type ChangeId, earlierId } from '#libs/data/change-feed';
import type { Timers } from '#libs/foundation/ports';
import type { NodeClient } from './node-client.js';

const POLL_MS = 20;

interface Tip {
  after: ChangeId;
  readonly waiting: Set<() => void>;
}

export class FeedTips {
  private readonly tips = new Map<number, Tip>();

  constructor(
    private readonly nodeClient: NodeClient,
    private readonly timers: Timers,
  ) {}

  /** Calls `wake` once, when there is something behind `after`, or when there may be; answers how to give up. */
  wait(storeId: number, after: ChangeId, wake: () => void): () => void {
    let tip = this.tips.get(storeId);
    if (tip === undefined) {
      tip = { after, waiting: new Set() };
      this.tips.set(storeId, tip);
      this.pollLater(storeId, tip);
    }
    tip.after = earlierId(tip.after, after);
    tip.waiting.add(wake);
    const { waiting } = tip;
    return () => void waiting.delete(wake);
  }

  private pollLater(storeId: number, tip: Tip): void {
    this.timers.after(POLL_MS, () => this.poll(storeId, tip));
  }

  private poll(storeId: number, tip: Tip): void {
    if (tip.waiting.size === 0) return void this.tips.delete(storeId);
    const asked = tip.after;
    this.nodeClient.changes(storeId, asked, (merged) => {
      const hasNews = merged !== undefined && (!merged.ok || merged.count > 0);
      // Somebody may have come meanwhile who waits for earlier ones.
      if (merged?.ok === true && tip.after === asked) tip.after = merged.upTo;
      if (hasNews) {
        const woken = [...tip.waiting];
        tip.waiting.clear();
        for (const wake of woken) wake();
      }
      this.pollLater(storeId, tip);
    });
  }
}
