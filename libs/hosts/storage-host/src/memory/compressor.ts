import type { Clock } from '#libs/foundation/ports';
import type { EntryRemover } from '../stores/entry-remover.js';
import type { StoreShards } from '../stores/store-shards.js';
import { evictsEarly } from './eviction-plan.js';

/** Compression that could evict instead earns these shares of all time and of idle time, and may save up this much. */
const TIME_SHARE = 1 / 8;
const IDLE_SHARE = 1 / 2;
const MAX_CREDIT_MICROS = 500_000;
/** It leaves this share of the store plain: the newest values, which are the most likely to be written again. */
const PLAIN_SHARE = 1 / 16;
/** The longest step in one shard. */
const STEP_MICROS = 500;
/** A store holds less than it did if its target falls below this share. */
const LOWERED_SHARE = 0.99;

/**
 * Decides when stores compress. A store that evicts is *paced*: it compresses for a bounded share of the time, more while
 * the node is idle, and evicts what that leaves. Any other store compresses for as long as it needs, and so does a store that
 * must hold what it has accepted: in a replay, above its target, and after its limit was lowered.
 */
export class Compressor {
  private creditMicros = MAX_CREDIT_MICROS;
  private creditedAtMs = 0;
  private creditedIdleMs = 0;
  /** The stores whose target has been lowered, until they are below their eviction level again. */
  private readonly lowered = new WeakSet<StoreShards>();

  constructor(
    private readonly remover: Pick<EntryRemover, 'isReadingLog'>,
    private readonly clock: Pick<Clock, 'monotonicMs' | 'idleMs'>,
  ) {}

  /** Call this after the store's marks have been set. */
  follow(store: StoreShards): void {
    const { engine, share, marks } = store;
    const { compression } = engine;
    if (compression === undefined) return;
    if (engine.usedBytes <= marks.evictBytes || !compression.hasWork) this.lowered.delete(store);
    else if (share.targetBytes < compression.targetBytes * LOWERED_SHARE) this.lowered.add(store);
    compression.targetBytes = share.targetBytes;
    compression.arrivalBytes = evicts(store) ? share.targetBytes : marks.backPressureBytes;
    // Near the eviction level, the oldest values are about to be evicted, so compressing only those would gain nothing.
    compression.finishesShards = evicts(store) && engine.usedBytes > (marks.cleanBytes + marks.evictBytes) / 2;
  }

  /** Whether the store will compress further without a pause. */
  isBusyWith(store: StoreShards): boolean {
    const { engine, marks } = store;
    return engine.compression?.hasWork === true && engine.usedBytes > marks.cleanBytes && !this.isPaced(store);
  }

  /** Compresses until at most `goalBytes` are used, for about `maxMicros` at most. Returns whether it could go on now. */
  shrink(store: StoreShards, goalBytes: number, maxMicros: number, nowMs: number): boolean {
    const { engine } = store;
    const { compression } = engine;
    if (compression === undefined) return false;
    const endMicros = compression.workMicros + Math.max(maxMicros, STEP_MICROS);
    while (engine.usedBytes > goalBytes && compression.hasWork) {
      const isPaced = this.isPaced(store);
      if (isPaced && (compression.plainBytes <= store.share.targetBytes * PLAIN_SHARE || !this.hasCredit(nowMs)))
        return false;
      if (compression.workMicros >= endMicros) return true;
      this.step(store, isPaced);
    }
    return false;
  }

  /** Like {@link shrink}, for entries that were accepted elsewhere or earlier. It may save more than new writes could. */
  shrinkAccepted(store: StoreShards, goalBytes: number, maxMicros: number, nowMs: number): void {
    const { compression } = store.engine;
    if (compression === undefined) return;
    compression.savesAll = true;
    this.shrink(store, goalBytes, maxMicros, nowMs);
    compression.savesAll = false;
  }

  /** Runs one step of the background work: replacing dictionaries, or compressing above the first pressure level. */
  work(store: StoreShards, nowMs: number): boolean {
    if (this.shrink(store, store.marks.cleanBytes, STEP_MICROS, nowMs)) return true;
    if (store.engine.compression?.isRenewing !== true || !this.hasCredit(nowMs)) return false;
    this.step(store, true);
    return true;
  }

  private step({ engine }: StoreShards, isPaced: boolean): void {
    const startMs = this.clock.monotonicMs();
    const estimatedMicros = engine.compress(STEP_MICROS);
    // The estimate is too low on a slow or throttled machine, and a simulated clock stands still during a turn.
    if (isPaced) this.creditMicros -= Math.max(estimatedMicros, 1_000 * (this.clock.monotonicMs() - startMs));
  }

  private isPaced(store: StoreShards): boolean {
    const isBehind = store.engine.usedBytes > store.share.targetBytes || this.lowered.has(store);
    return !isBehind && !this.remover.isReadingLog && evicts(store);
  }

  private hasCredit(nowMs: number): boolean {
    if (nowMs !== this.creditedAtMs) {
      const idleMs = this.clock.idleMs?.() ?? 0;
      const earnedMs =
        Math.max(0, nowMs - this.creditedAtMs) * TIME_SHARE + (idleMs - this.creditedIdleMs) * IDLE_SHARE;
      this.creditMicros = Math.min(this.creditMicros + 1_000 * earnedMs, MAX_CREDIT_MICROS);
      this.creditedAtMs = nowMs;
      this.creditedIdleMs = idleMs;
    }
    return this.creditMicros > 0;
  }
}

/** Whether eviction can keep the store below its levels. */
function evicts(store: StoreShards): boolean {
  return store.definition.policy !== 'noeviction' && evictsEarly(store, 0);
}
