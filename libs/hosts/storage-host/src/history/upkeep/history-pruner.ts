/**
 * Decides when shards are trimmed and their runs merged. Trimming rewrites a shard's oldest layers, so it waits until that
 * frees a good share of them, or until versions have outlived the retention by too much.
 */
import { type ForgetMarker, retentionAt, type StoreDefinition } from '#libs/control/cluster';
import { DecodeError } from '#libs/foundation/kernel';
import type { ForgettableKeys } from '../reading/forgettable-keys.js';
import { HistoryWrites } from '../storage/history-writes.js';
import type { Run } from '../storage/layers/extent.js';
import { RunMerge } from './run-merge.js';
import { ShardTrim, type TrimPlan } from './shard-trim.js';
import { neededBytesOf } from './needed-bytes.js';
import { hasOldLayers } from './old-histories.js';
import { FLUSH_BYTES } from '../storage/shard-flushes.js';
import { ShardWriter } from '../storage/shard-writer.js';
import type { ShardHistory, StoreHistory } from '../storage/store-history.js';
import { outcomeOf, runTask, type Task, waitFor } from '../storage/task.js';
import type { HistoryParts } from '../storage/history-parts.js';

/** One visit converts about this much of a history from the formats of earlier releases. */
const CONVERTED_BYTES = 4 * 1024 * 1024;
/** A restore delays trimming until the history is this many times its limit. */
const MAX_HELD_FACTOR = 3;
/** A transfer counts as running for this long after its last read. */
const TRANSFER_MS = 10_000;
/** A shard is trimmed once this share of what must be rewritten is due. Any trim costs as much as rewriting `TRIM_COST_BYTES`. */
const WORTHWHILE_SHARE = 1 / 4;
const TRIM_COST_BYTES = 64 * 1024;
/** A deletion is small, but frees an old value. So a shard is also trimmed once all of it is due, if the base is this many times the store's size. */
const SHRUNK_FACTOR = 4;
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

export interface HistoryPrunerParts extends HistoryParts {
  readonly forgettable: ForgettableKeys;
  /** Waits until the disk has room for a rewrite. */
  whenRoom(): Task;
}

/** What one visit trims in a store. */
interface Visit {
  /** Versions are due up to this time, and overdue up to the second. Up to the third, the size limit makes them go. */
  readonly dueMs: number;
  readonly overdueMs: number;
  readonly forcedMs: number;
  /** The start of the retention. */
  readonly retainedMs: number;
  readonly hasShrunk: boolean;
  convertedBytes: number;
  hasErased: boolean;
  /** Returns the earliest time that a restore needs. */
  heldMs(): number;
}

export class HistoryPruner {
  /**
   * The stores that have no history because their current values alone exceed its limit. By id, the sizes at that time.
   */
  readonly tooLarge = new Map<
    number,
    { readonly usedBytes: number; readonly maxHistoryBytes: number; readonly limitBytes: number }
  >();
  /** The share of the time for which each store's writers pause, until the running visit ends. */
  private readonly pauseShares = new Map<StoreHistory, number>();
  /** The stores that were above their limit after their last visit, and the shards whose last merge found bad data. */
  private readonly oversized = new WeakSet<StoreHistory>();
  private readonly undecodable = new WeakSet<ShardHistory>();
  private isBusy = false;

  constructor(private readonly parts: HistoryPrunerParts) {}

  /** Starts a visit of every shard, unless one is running. */
  step(): void {
    const stores = [...this.parts.historyIndex.stores.values()];
    for (const store of this.parts.stores.byId.values())
      if (store.definition.historyMs > 0) this.parts.limits.sample(store);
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
  isCutShort({ floorMs, cutMs }: StoreHistory, { historyMs }: StoreDefinition): boolean {
    return cutMs === floorMs && floorMs > Math.max(0, this.parts.shardTimeMs() - historyMs);
  }

  /** A damaged shard cannot be merged, so pausing the writers would not help. */
  private shareOfLimits(store: StoreHistory): number {
    if (store.shards.some(({ health }) => health !== 'sound')) return 0;
    const limitBytes = this.limitOf(store);
    return store.shards.reduce((most, { runs }) => Math.max(most, runs.length / MAX_RUNS), store.bytes / limitBytes);
  }

  private limitOf({ storeId }: StoreHistory): number {
    const store = this.parts.stores.byId.get(storeId);
    return store === undefined ? Infinity : this.parts.limits.bytesOf(store);
  }

  private *pruneAll(stores: readonly StoreHistory[]): Task {
    for (const store of stores) {
      const definition = this.parts.stores.byId.get(store.storeId)?.definition;
      if (definition !== undefined) yield* this.prune(store, definition);
    }
  }

  private *prune(store: StoreHistory, definition: StoreDefinition): Task {
    const visit = this.plan(store, definition);
    const isHopeless = baseBytesOf(store) > this.limitOf(store);
    let isAllTrimmed = true;
    for (const [partition, shard] of store.shards.entries()) {
      if (this.parts.historyIndex.stores.get(store.storeId) !== store) return;
      const isAvailable = (): boolean => shard.fetch === 'none' && shard.health === 'sound';
      if (!isAvailable() || (shard.sinceMs > 0 && !(yield* this.pruneShard(store, partition, visit))))
        isAllTrimmed = false;
      while (shard.runs.length > MAX_RUNS && isAvailable()) {
        const writer = new ShardWriter(this.parts, store, partition);
        if (!(yield* this.guard(writer, this.mergeSmallest(writer)))) break;
      }
    }
    if (visit.hasErased) yield* this.parts.historyIndex.packAll();
    const limitBytes = this.limitOf(store);
    if (store.bytes > limitBytes) this.oversized.add(store);
    else this.oversized.delete(store);
    // The base was too large before, so everything was due, and it still is.
    if (isHopeless && isAllTrimmed && visit.heldMs() === Infinity && baseBytesOf(store) > limitBytes)
      this.giveUp(store);
  }

  private plan(store: StoreHistory, definition: StoreDefinition): Visit {
    const { clock, shardTimeMs, latestMs } = this.parts;
    const { bytes } = store;
    const shards = this.parts.stores.byId.get(store.storeId);
    const limitBytes = this.limitOf(store);
    const historyMs = retentionAt(definition, clock.wallMs());
    const retainedMs = shardTimeMs() - historyMs;
    const forcedMs = sizeHorizonMs(store, limitBytes, latestMs(), !this.oversized.has(store));
    const isHoldRespected = bytes <= MAX_HELD_FACTOR * limitBytes;
    return {
      retainedMs,
      forcedMs,
      dueMs: Math.max(forcedMs, retainedMs),
      overdueMs: retainedMs - Math.max(OVERDUE_SHARE * historyMs, bytes / IDLE_REWRITE_BYTES_PER_MS),
      hasShrunk: shards !== undefined && baseBytesOf(store) > SHRUNK_FACTOR * neededBytesOf(shards),
      convertedBytes: 0,
      hasErased: false,
      heldMs: () => (isHoldRespected ? store.hold.heldMs(clock.monotonicMs()) : Infinity),
    };
  }

  /** Returns false if a trim was due and has not happened. */
  private *pruneShard(store: StoreHistory, partition: number, visit: Visit): Task<boolean> {
    const writer = new ShardWriter(this.parts, store, partition);
    const { shard } = writer;
    const markers = store.dueMarkers(partition);
    if (markers.length > 0 && !(yield* this.guard(writer, this.forget(writer, markers, visit)))) return false;
    const { overdueMs, forcedMs } = visit;
    const horizonMs = Math.min(visit.dueMs, visit.heldMs());
    const { oldestMs, residueMs } = shard;
    const isOverdue = Math.min(oldestMs, residueMs || Infinity) <= Math.min(overdueMs, horizonMs);
    if (isOverdue || (oldestMs <= horizonMs && (oldestMs <= forcedMs || isWorthTrimming(shard, horizonMs, visit)))) {
      // All chains get a base together, so that each does not cause a trim of its own.
      const plan = { horizonMs, overdueMs: isOverdue ? horizonMs : overdueMs };
      return yield* this.guard(writer, this.trim(writer, plan, horizonMs, visit));
    }
    if (!hasOldLayers(shard, this.parts.historyIndex) || visit.convertedBytes >= CONVERTED_BYTES) return true;
    visit.convertedBytes += shard.bytes;
    return yield* this.guard(writer, this.trim(writer, { horizonMs: store.floorMs }, Infinity, visit));
  }

  /** Returns false if the task has failed. A history whose merges keep finding bad data could never shrink, so it is damaged. */
  private *guard(writer: ShardWriter, task: Task<boolean>): Task<boolean> {
    const { shard } = writer;
    const { layout } = shard;
    const outcome = yield* outcomeOf(task);
    const hasFailedBefore = this.undecodable.delete(shard);
    if (outcome instanceof Error && shard.layout === layout) {
      shard.suspect();
      if (outcome instanceof DecodeError && !hasFailedBefore) this.undecodable.add(shard);
      else if (outcome instanceof DecodeError) {
        shard.health = 'damaged';
        this.parts.incidents.add('HistoryDamaged', writer, 'damaged');
      }
    }
    // A task may end without using the disk, and a long series of those must not delay operations.
    if (writer.isCurrent) yield* waitFor((done) => this.parts.disk.apply([], done));
    yield* this.parts.whenRoom();
    return outcome === true;
  }

  /** Applies markers. Most match nothing in a shard, and then cost only a few seeks. */
  private *forget(writer: ShardWriter, due: readonly ForgetMarker[], visit: Visit): Task<boolean> {
    const { store, partition, shard } = writer;
    const { lateChanges, rewrites } = shard;
    const { atMs } = due[due.length - 1];
    const markers: ForgetMarker[] = [];
    for (const marker of due) if (yield* this.parts.forgettable.hasAny(store, partition, marker)) markers.push(marker);
    const trims = Number(markers.length > 0);
    visit.hasErased ||= trims > 0;
    if (trims > 0 && !(yield* this.trim(writer, { horizonMs: store.floorMs, markers }, atMs, visit))) return false;
    if (!writer.isCurrent || shard.lateChanges !== lateChanges || shard.rewrites !== rewrites + trims) return false;
    shard.forgottenMs = atMs;
    new HistoryWrites().touch(store, partition).applyTo(this.parts.disk);
    return true;
  }

  /** Rewrites the layers that have versions up to `upToMs`. */
  private *trim(writer: ShardWriter, plan: Omit<TrimPlan, 'runs'>, upToMs: number, visit: Visit): Task<boolean> {
    const { store, shard } = writer;
    const lastMs = Math.max(upToMs, plan.horizonMs);
    if (this.isBeingSent(shard)) return false;
    if ((shard.recent?.extent.fromMs ?? Infinity) <= lastMs) this.parts.historyIndex.recent.pack(shard);
    return yield* new ShardTrim(this.parts, writer, { ...plan, runs: shard.runsUpTo(lastMs) }).run((floorMs) => {
      if (floorMs > Math.max(store.floorMs, visit.heldMs()) || this.isBeingSent(shard)) return false;
      if (floorMs > Math.max(store.floorMs, visit.retainedMs)) this.cut(store, floorMs, visit);
      return true;
    });
  }

  /** A history at its limit is cut again and again, so only the first cut is an incident. */
  private cut(store: StoreHistory, floorMs: number, { retainedMs }: Visit): void {
    if (store.cutMs <= Math.max(0, retainedMs))
      for (const partition of begunIn(store))
        this.parts.incidents.add('HistoryLost', { store, partition }, 'size-limit', floorMs);
    store.cutMs = floorMs;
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
    const { historyIndex, incidents, stores, latestMs } = this.parts;
    const { storeId } = history;
    const store = stores.byId.get(storeId);
    if (store === undefined || historyIndex.stores.get(storeId) !== history) return;
    const { maxHistoryBytes } = store.definition;
    this.tooLarge.set(storeId, {
      usedBytes: store.engine.usedBytes,
      maxHistoryBytes,
      limitBytes: this.limitOf(history),
    });
    for (const partition of begunIn(history))
      incidents.add('HistoryLost', { store: history, partition }, 'too-large', latestMs());
    historyIndex.drop(storeId);
  }
}

function begunIn({ shards }: StoreHistory): readonly number[] {
  return shards.flatMap(({ sinceMs }, partition) => (sinceMs > 0 ? partition : []));
}

/** Estimates the time up to which versions must go for the history to fit its limit. Returns 0 if it fits. */
function sizeHorizonMs(store: StoreHistory, limitBytes: number, latestMs: number, flushesFreeBase: boolean): number {
  const excess = store.bytes - limitBytes;
  if (excess <= 0) return 0;
  const wanted = excess + Math.min(HEADROOM_SHARE * limitBytes, Math.max(0, limitBytes - baseBytesOf(store)) / 2);
  let low = store.shards.reduce((ms, { oldestMs }) => Math.min(ms, oldestMs), latestMs);
  for (let high = latestMs; low < high;) {
    const middle = Math.floor((low + high) / 2);
    if (store.shards.reduce((sum, shard) => sum + dueBytesOf(shard, middle, flushesFreeBase), 0) >= wanted)
      high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Estimates what a trim can remove at most. A flush may remove the base too, which is assumed until a trim has freed too little. */
function dueBytesOf(shard: ShardHistory, horizonMs: number, flushesFreeBase: boolean): number {
  const flushes = shard.flushes.countUpTo(horizonMs);
  const freesBase = flushesFreeBase && flushes > 0;
  return (
    FLUSH_BYTES * flushes + shard.sum((extent) => extent.bytesUpTo(horizonMs) + (freesBase ? extent.baseBytes : 0))
  );
}

function isWorthTrimming(shard: ShardHistory, horizonMs: number, { hasShrunk }: Visit): boolean {
  if (hasShrunk && shard.sum(({ toMs }) => Number(toMs > horizonMs)) === 0) return true;
  const rewritten = shard.sum(({ bytes, baseBytes, fromMs }) => (baseBytes > 0 || fromMs <= horizonMs ? bytes : 0));
  return shard.sum((extent) => extent.bytesUpTo(horizonMs)) >= WORTHWHILE_SHARE * (rewritten + TRIM_COST_BYTES);
}

function baseBytesOf({ shards }: StoreHistory): number {
  return shards.reduce((sum, shard) => sum + shard.sum(({ baseBytes }) => baseBytes), 0);
}

function bytesOf(runs: readonly Run[]): number {
  return runs.reduce((sum, { extent }) => sum + extent.bytes, 0);
}
