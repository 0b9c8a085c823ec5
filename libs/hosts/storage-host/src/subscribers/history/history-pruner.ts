/**
 * Decides when shards are trimmed and their runs merged. Trimming rewrites a shard's oldest layers, so it waits until that
 * frees a good share of them, or until versions have outlived the retention by too much.
 */
import { DecodeError } from '#libs/foundation/kernel';
import type { Clock, Logger } from '#libs/foundation/ports';
import type { NodeStores } from '../../node/node-stores.js';
import { HistoryWrites } from './history-writes.js';
import type { Run } from './layers/extent.js';
import { RunMerge } from './layers/run-merge.js';
import { ShardTrim, type ShardTrimParts } from './layers/shard-trim.js';
import type { LogRecorder } from './log-recorder.js';
import { ShardWriter } from './shard-writer.js';
import type { ShardHistory, StoreHistory } from './store-history.js';
import { runTask, type Task, waitFor } from './task.js';

/** The most flushes that a shard keeps. The history before the oldest kept flush is pruned. */
const MAX_CLEARS = 256;
/** A restore delays trimming until the history is this many times its limit. */
const MAX_HELD_FACTOR = 3;
/** A transfer counts as running for this long after its last read. */
const TRANSFER_MS = 10_000;
/** A shard is trimmed once this share of what must be rewritten is due. Any trim costs as much as rewriting `TRIM_COST_BYTES`. */
const WORTHWHILE_SHARE = 1 / 4;
const TRIM_COST_BYTES = 64 * 1024;
/** Otherwise, versions may be overdue by this share of the retention, or by the time of rewriting the history at this rate. */
const OVERDUE_SHARE = 1 / 16;
const IDLE_REWRITE_BYTES_PER_MS = 256;
/** A history above its limit is trimmed to this share below it. */
const HEADROOM_SHARE = 1 / 8;
/** Every read visits all runs of a shard. Above this number, some adjacent ones are merged. */
const MAX_RUNS = 32;
const MERGED_RUNS = 8;
/**
 * Beyond this multiple of its limit of bytes or runs, a history grows faster than it is pruned. Its writers then pause for a share
 * of each period, which equals the excess.
 */
const BEHIND_FACTOR = 1.25;
const PAUSE_PERIOD_MS = 500;
const MAX_PAUSE_SHARE = 0.9;

export interface HistoryPrunerParts extends ShardTrimParts {
  readonly stores: NodeStores;
  readonly recorder: LogRecorder;
  readonly logger: Logger;
  readonly clock: Clock;
  nowMs(): number;
  /** Returns the latest time of any event so far. */
  latestMs(): number;
}

interface Limits {
  readonly historyMs: number;
  readonly maxHistoryBytes: number;
}

export class HistoryPruner {
  /**
   * The stores that have no history because their current values alone exceed its limit. By id, the sizes at that time.
   */
  readonly tooLarge = new Map<number, { readonly usedBytes: number; readonly maxHistoryBytes: number }>();
  /** The share of the time for which each store's writers pause, until the running visit ends. */
  private readonly pauseShares = new Map<StoreHistory, number>();
  private isBusy = false;

  constructor(private readonly parts: HistoryPrunerParts) {}

  /** Starts a visit of every shard, unless one is running. */
  step(): void {
    const stores = [...this.parts.historyIndex.stores.values()];
    if (this.isBusy) {
      for (const store of stores)
        this.pauseShares.set(store, Math.min(this.shareOfLimits(store) - BEHIND_FACTOR, MAX_PAUSE_SHARE));
      return;
    }
    this.isBusy = true;
    runTask(this.pruneAll(stores), () => {
      this.isBusy = false;
      this.pauseShares.clear();
    });
  }

  pausesWriters(store: StoreHistory): boolean {
    return this.parts.clock.monotonicMs() % PAUSE_PERIOD_MS < PAUSE_PERIOD_MS * (this.pauseShares.get(store) ?? 0);
  }

  /** Whether the size limit has trimmed what the retention would keep. A retention that has just been raised does not count. */
  isCutShort({ floorMs, bytes }: StoreHistory, { historyMs, maxHistoryBytes }: Limits): boolean {
    return floorMs > this.parts.nowMs() - historyMs && bytes > maxHistoryBytes / 2;
  }

  private shareOfLimits(store: StoreHistory): number {
    const limitBytes = this.parts.stores.byId.get(store.storeId)?.definition.maxHistoryBytes ?? Infinity;
    return store.shards.reduce((most, { runs }) => Math.max(most, runs.length / MAX_RUNS), store.bytes / limitBytes);
  }

  private *pruneAll(stores: readonly StoreHistory[]): Task {
    for (const store of stores) {
      const definition = this.parts.stores.byId.get(store.storeId)?.definition;
      if (definition !== undefined) yield* this.prune(store, definition);
    }
  }

  private *prune(store: StoreHistory, limits: Limits): Task {
    const { historyIndex, nowMs, latestMs } = this.parts;
    const { bytes } = store;
    const forcedMs = Math.max(excessFlushMs(store), sizeHorizonMs(store, limits.maxHistoryBytes, latestMs()));
    const dueMs = Math.max(forcedMs, nowMs() - limits.historyMs);
    const overdueMs = Math.max(OVERDUE_SHARE * limits.historyMs, bytes / IDLE_REWRITE_BYTES_PER_MS);
    const isHoldRespected = bytes <= MAX_HELD_FACTOR * limits.maxHistoryBytes;
    const heldMs = (): number => (isHoldRespected ? store.hold.heldMs(this.parts.clock.monotonicMs()) : Infinity);
    const isHopeless = baseBytesOf(store) > limits.maxHistoryBytes;
    let isAllTrimmed = true;
    for (const [partition, shard] of store.shards.entries()) {
      if (historyIndex.stores.get(store.storeId) !== store) return;
      if (shard.fetch !== 'none') {
        isAllTrimmed = false;
        continue;
      }
      const horizonMs = Math.min(dueMs, heldMs());
      const { oldestMs } = shard;
      const isUrgent = oldestMs <= forcedMs || oldestMs <= horizonMs - overdueMs;
      if (shard.sinceMs > 0 && oldestMs <= horizonMs && (isUrgent || isWorthTrimming(shard, horizonMs))) {
        const writer = new ShardWriter(this.parts, store, partition);
        if (!(yield* this.guard(writer, this.trim(writer, horizonMs, heldMs)))) isAllTrimmed = false;
      }
      while (shard.runs.length > MAX_RUNS) {
        const writer = new ShardWriter(this.parts, store, partition);
        if (!(yield* this.guard(writer, this.mergeSmallest(writer)))) break;
      }
    }
    // The base was too large before, so everything was due, and it still is.
    if (isHopeless && isAllTrimmed && heldMs() === Infinity && baseBytesOf(store) > limits.maxHistoryBytes)
      this.giveUp(store);
  }

  /** Returns false if the task has failed. A history that cannot be decoded could never shrink, so it starts again. */
  private *guard(writer: ShardWriter, task: Task<boolean>): Task<boolean> {
    const outcome = yield* waitFor<Error | boolean>((done) => {
      // A task may end without using the disk, and a long series of those must not nest.
      runTask(task, (error, isDone) => this.parts.disk.apply([], () => done(error ?? isDone)));
    });
    if (outcome instanceof DecodeError && writer.isCurrent) {
      const message = `the history of partition ${writer.partition} does not read, and begins anew`;
      this.parts.logger.log('ERROR', 'STORAGE_ENGINE', message, { error: outcome });
      this.parts.recorder.end(writer.store, writer.partition);
    }
    return outcome === true;
  }

  private *trim(writer: ShardWriter, horizonMs: number, heldMs: () => number): Task<boolean> {
    const { disk, historyIndex } = this.parts;
    const { shard } = writer;
    if (this.isBeingSent(shard)) return false;
    if (shard.recent !== undefined && shard.recent.extent.fromMs <= horizonMs) {
      const writes = new HistoryWrites();
      historyIndex.recent.toRun(shard.recent, writes);
      writes.applyTo(disk);
      historyIndex.recent.dropBlocks();
    }
    const mayTrim = (floorMs: number): boolean => floorMs <= heldMs() && !this.isBeingSent(shard);
    return yield* new ShardTrim(this.parts, writer, horizonMs).run(mayTrim);
  }

  /** A transfer could get a version as a change, and then miss the chain that a new base has replaced. */
  private isBeingSent({ sentAtMs }: ShardHistory): boolean {
    return this.parts.latestMs() < sentAtMs + TRANSFER_MS;
  }

  /** The oldest run is left out, because only a trim knows which of its versions are the base. */
  private mergeSmallest(writer: ShardWriter): Task<boolean> {
    const { runs } = writer.shard;
    const windows = runs.slice(MERGED_RUNS).map((_, i) => runs.slice(i + 1, i + 1 + MERGED_RUNS));
    const smallest = windows.reduce((best, each) => (bytesOf(each) < bytesOf(best) ? each : best));
    const always = (): boolean => true;
    return new RunMerge(this.parts, writer, smallest).run(always, always);
  }

  private giveUp(history: StoreHistory): void {
    const { historyIndex, logger, stores } = this.parts;
    const { storeId } = history;
    const store = stores.byId.get(storeId);
    if (store === undefined || historyIndex.stores.get(storeId) !== history) return;
    const { name, maxHistoryBytes } = store.definition;
    this.tooLarge.set(storeId, { usedBytes: store.engine.usedBytes, maxHistoryBytes });
    historyIndex.drop(storeId);
    const why = 'its present values alone exceed its limit';
    logger.log('WARN', 'STORAGE_ENGINE', `the history of store '${name}' is given up: ${why}`);
  }
}

/** Returns the time of the latest flush that a shard has too many, or 0. */
function excessFlushMs({ shards }: StoreHistory): number {
  return shards.reduce((ms, { clears }) => Math.max(ms, clears.at(-MAX_CLEARS - 1)?.ms ?? 0), 0);
}

/** Estimates the time up to which versions must go for the history to fit its limit. Returns 0 if it fits. */
function sizeHorizonMs(store: StoreHistory, limitBytes: number, latestMs: number): number {
  const excess = store.bytes - limitBytes;
  if (excess <= 0) return 0;
  const wanted = excess + Math.min(HEADROOM_SHARE * limitBytes, Math.max(0, limitBytes - baseBytesOf(store)) / 2);
  let low = store.shards.reduce((ms, { oldestMs }) => Math.min(ms, oldestMs), latestMs);
  for (let high = latestMs; low < high;) {
    const middle = Math.floor((low + high) / 2);
    if (store.shards.reduce((sum, shard) => sum + dueBytesOf(shard, middle), 0) >= wanted) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Estimates what a trim can remove at most. A flush may remove the base too. */
function dueBytesOf(shard: ShardHistory, horizonMs: number): number {
  const isFlushed = (shard.clears.at(0)?.ms ?? Infinity) <= horizonMs;
  return shard.sum((extent) => extent.bytesUpTo(horizonMs) + (isFlushed ? extent.baseBytes : 0));
}

function isWorthTrimming(shard: ShardHistory, horizonMs: number): boolean {
  const rewritten = shard.sum(({ bytes, baseBytes, fromMs }) => (baseBytes > 0 || fromMs <= horizonMs ? bytes : 0));
  return shard.sum((extent) => extent.bytesUpTo(horizonMs)) >= WORTHWHILE_SHARE * (rewritten + TRIM_COST_BYTES);
}

function baseBytesOf({ shards }: StoreHistory): number {
  return shards.reduce((sum, shard) => sum + shard.sum(({ baseBytes }) => baseBytes), 0);
}

function bytesOf(runs: readonly Run[]): number {
  return runs.reduce((sum, { extent }) => sum + extent.bytes, 0);
}
