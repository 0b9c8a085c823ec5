/**
 * Removes deleted rows from the files, which LevelDB does only when new data happens to reach them. A round rewrites the tables that
 * have such rows. That is expensive, so it runs only after versions have been removed, or when the files outgrow the limits.
 */
import type { Clock, OrderedRange } from '#libs/foundation/ports';
import type { NodeStores } from '../../node/node-stores.js';
import type { HistoryDisk } from './history-disk.js';
import type { HistoryIndex } from './history-index.js';
import { compareKeys } from './layers/merged-rows.js';
import type { StoreHistory } from './store-history.js';
import { attempt, runTask, type Task, waitFor } from './task.js';

const MIB = 1024 * 1024;
/** A round begins this long after a start, an erasure, the end of a history, or a round that has failed. */
const MIN_DELAY_MS = 10_000;
/** After a trim, the delay is this share of the retention, or the time of rewriting the files at this rate. */
const DELAY_SHARE = 1 / 16;
const REWRITE_BYTES_PER_MS = 2_048;
/** No deleted row waits longer. */
const MAX_DELAY_MS = 3_600_000;
const MEASURE_MS = 250;
/** The files are crowded above the first multiple of the limits. Above the second, a round hardly pauses for writes. */
const CROWDED_FACTOR = 1.25;
const URGENT_FACTOR = 1.4;
/** This much does not count, because the blocks and LevelDB's logs and newest tables take it with any limit. */
const FIXED_BYTES = 64 * MIB;
/** Files that exceed the counted size by less than this share of the limits are not crowded, as during a restore. */
const MIN_DEAD_SHARE = 1 / 8;
/** The pause after a purge, as a multiple of its duration. */
const PAUSE_FACTORS = { none: 4, crowded: 1, urgent: 0 } as const;
const ALL_KEYS = { from: Uint8Array.of(0), to: Uint8Array.of(255) };

export interface HistoryReclaimerParts {
  readonly disk: HistoryDisk;
  readonly historyIndex: HistoryIndex;
  readonly stores: NodeStores;
  readonly clock: Clock;
}

/** Sums over a store's shards, which change when versions are trimmed, and when they are erased or discarded. */
interface Removals {
  readonly trimmed: number;
  readonly erased: number;
}

export class HistoryReclaimer {
  /** The size of the files. */
  diskBytes = 0;
  private pressure: keyof typeof PAUSE_FACTORS = 'none';
  private measureAtMs = 0;
  private removals = new Map<StoreHistory, Removals>();
  private dueAtMs = Infinity;
  private retryAtMs = 0;
  private isInRound = false;
  private pause: { readonly fromMs: number; readonly purgeMs: number; readonly end: () => void } | undefined;

  constructor(private readonly parts: HistoryReclaimerParts) {}

  /** Call this when it is unknown what has been deleted, as after a restart. */
  purgeAll(): void {
    this.parts.disk.dead.add(ALL_KEYS);
    this.schedule(MIN_DELAY_MS);
  }

  /** Call this several times a second. */
  step(): void {
    const { disk, clock } = this.parts;
    const { pause } = this;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.measureAtMs) {
      this.measureAtMs = Infinity;
      this.noteRemovals();
      runTask(this.measure(), () => (this.measureAtMs = nowMs + MEASURE_MS));
    }
    if (pause !== undefined && nowMs >= pause.fromMs + PAUSE_FACTORS[this.pressure] * pause.purgeMs) pause.end();
    if (this.isInRound || nowMs < this.retryAtMs || disk.fault !== undefined) return;
    const isDue = nowMs >= this.dueAtMs;
    if (!isDue && (this.pressure === 'none' || disk.dead.isEmpty)) return;
    if (isDue) this.dueAtMs = Infinity;
    this.isInRound = true;
    runTask(this.round(isDue), () => (this.isInRound = false));
  }

  private schedule(delayMs: number): void {
    const boundedMs = Math.min(Math.max(delayMs, MIN_DELAY_MS), MAX_DELAY_MS);
    this.dueAtMs = Math.min(this.dueAtMs, this.parts.clock.monotonicMs() + boundedMs);
  }

  private noteRemovals(): void {
    const { historyIndex, stores, disk } = this.parts;
    const earlier = this.removals;
    this.removals = new Map(Array.from(historyIndex.stores.values(), (store) => [store, removalsOf(store)]));
    for (const [store, { trimmed, erased }] of earlier) {
      const now = this.removals.get(store);
      const historyMs = stores.byId.get(store.storeId)?.definition.historyMs ?? 0;
      if (now?.erased !== erased) this.schedule(MIN_DELAY_MS);
      else if (now.trimmed !== trimmed)
        this.schedule(Math.max(DELAY_SHARE * historyMs, this.diskBytes / REWRITE_BYTES_PER_MS));
    }
    if (!disk.dead.isEmpty) this.schedule(MAX_DELAY_MS);
  }

  private *measure(): Task {
    const { disk, historyIndex, stores } = this.parts;
    this.diskBytes = (yield* attempt(disk.fileBytes())) ?? this.diskBytes;
    const bytes = this.diskBytes - FIXED_BYTES;
    let [limit, counted] = [0, 0];
    for (const [id, store] of bytes > 0 ? historyIndex.stores : []) {
      limit += stores.byId.get(id)?.definition.maxHistoryBytes ?? 0;
      counted += store.bytes;
    }
    if (bytes <= Math.max(CROWDED_FACTOR * limit, counted + MIN_DEAD_SHARE * limit)) this.pressure = 'none';
    else this.pressure = bytes > URGENT_FACTOR * limit ? 'urgent' : 'crowded';
  }

  private *round(withBlocks: boolean): Task {
    const { disk, historyIndex, clock } = this.parts;
    if (withBlocks) yield* historyIndex.packAll();
    yield* disk.whenWritten(disk.lastTicket);
    for (let ranges = disk.dead.take(); ranges.length > 0;) {
      const beganMs = clock.monotonicMs();
      const reached = yield* attempt(disk.purge({ from: ranges[0].from, to: ranges[ranges.length - 1].to }));
      const fromMs = clock.monotonicMs();
      if (reached === undefined) {
        for (const range of ranges) disk.dead.add(range);
        this.retryAtMs = fromMs + MIN_DELAY_MS;
        return this.schedule(MIN_DELAY_MS);
      }
      ranges = rangesFrom(ranges, reached);
      yield* this.measure();
      yield* waitFor((end) => (this.pause = { fromMs, purgeMs: fromMs - beganMs, end }));
      this.pause = undefined;
    }
  }
}

function removalsOf({ shards }: StoreHistory): Removals {
  let [trimmed, erased] = [0, 0];
  for (const { rewrites, resets, forgottenMs } of shards) {
    trimmed += rewrites;
    erased += resets + (forgottenMs >>> 0);
  }
  return { trimmed, erased };
}

function rangesFrom(ranges: readonly OrderedRange[], key: Uint8Array): OrderedRange[] {
  return ranges
    .filter(({ to }) => compareKeys(to, key) > 0)
    .map(({ from, to }) => ({ from: compareKeys(from, key) < 0 ? key : from, to }));
}
