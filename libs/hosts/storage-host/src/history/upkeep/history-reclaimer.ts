/**
 * Removes deleted rows from the files, which LevelDB does only when new data happens to reach them. A round rewrites the tables that
 * have such rows. That is expensive, so it runs only after versions have been removed, or when the files outgrow the limits.
 */
import type { OrderedRange } from '#libs/foundation/ports';
import { densestGroups, type SizedRange } from './dense-ranges.js';
import { compareKeys } from '../storage/layers/merged-rows.js';
import type { StoreHistory } from '../storage/store-history.js';
import { all, attempt, runTask, type Task, waitFor } from '../storage/task.js';
import type { HistoryParts } from '../storage/history-parts.js';

const MIB = 1024 * 1024;
/** A round begins this long after a start, an erasure, the end of a history, or a round that has failed. */
const MIN_DELAY_MS = 10_000;
/** After a trim, the delay is this share of the retention, or the time of rewriting the files at this rate. */
const DELAY_SHARE = 1 / 16;
const REWRITE_BYTES_PER_MS = 2_048;
/** No deleted row waits longer. */
const MAX_DELAY_MS = 3_600_000;
/** The interval of measuring the files. It grows with their number, and is longer while nothing is written or much room is left. */
const MEASURE = { minMs: 250, bytesPerMs: MIB, idleFactor: 8, roomBytes: 256 * MIB } as const;
/** Above this multiple of the limits, the files are crowded, and the ranges that free the most are purged. */
const CROWDED_FACTOR = 1.2;
/** Writers are then limited to this rate. It is halved for each step by which the files grow, which is a share of the limits. */
const WRITE_RATE = { bytesPerMs: 16_384, minBytesPerMs: 256, stepShare: 0.05, minStepBytes: 8 * MIB } as const;
/** Above this multiple, trims wait for the purges, because they write before they free anything. */
const FULL_FACTOR = 1.3;
/** This much does not count, because the blocks and LevelDB's logs and newest tables take it with any limit. */
const FIXED_BYTES = 64 * MIB;
/** Files that exceed the counted size by less than this share of the limits are not crowded, as during a restore. */
const MIN_DEAD_SHARE = 1 / 8;
/** The pause after a purge, as a multiple of its duration. Trims and the recorder can only write meanwhile. */
const PAUSE_FACTORS = { usual: 4, crowded: 1 } as const;
const SIZED_AT_ONCE = 128;
const ALL_KEYS = { from: Uint8Array.of(0), to: Uint8Array.of(255) };

/** Sums over a store's shards, which change when versions are trimmed, and when they are erased or discarded. */
interface Removals {
  readonly trimmed: number;
  readonly erased: number;
}

export class HistoryReclaimer {
  /** The size of the files. */
  diskBytes = 0;
  private isCrowded = false;
  private isFull = false;
  private hasRoom = false;
  private onRoom: (() => void) | undefined;
  private bytesPerMs = Infinity;
  private measured = { atMs: -Infinity, ticket: 0 };
  private removals = new Map<StoreHistory, Removals>();
  private dueAtMs = Infinity;
  private retryAtMs = 0;
  private isInRound = false;
  /** The rounds that purge all deleted rows are numbered. These are the last that began and the last that succeeded. */
  private lastBegun = 0;
  private lastPurged = 0;
  private pause: { readonly fromMs: number; readonly purgeMs: number; readonly end: () => void } | undefined;

  constructor(private readonly parts: HistoryParts) {}

  /** The rate to which writers are limited. That is pointless while purges fail. */
  get writeBytesPerMs(): number {
    return this.parts.clock.monotonicMs() < this.retryAtMs ? Infinity : this.bytesPerMs;
  }

  *whenRoom(): Task {
    if (this.isFull && this.isInRound) yield* waitFor((done) => (this.onRoom = done));
  }

  /** Call this when it is unknown what has been deleted, as after a restart. */
  purgeAll(): void {
    this.parts.disk.dead.add(ALL_KEYS);
    this.schedule(MIN_DELAY_MS);
  }

  /** Asks for a round. Returns a function that tells whether the rows deleted so far have left the files. */
  purgeSoon(): () => boolean {
    const { lastBegun } = this;
    this.schedule(MIN_DELAY_MS);
    return () => this.lastPurged > lastBegun;
  }

  /** Call this several times a second. */
  step(): void {
    const { disk, clock } = this.parts;
    const { pause } = this;
    const nowMs = clock.monotonicMs();
    const ticket = disk.lastTicket;
    const intervalMs = Math.max(MEASURE.minMs, this.diskBytes / MEASURE.bytesPerMs);
    if (
      nowMs - this.measured.atMs >=
      intervalMs * (ticket === this.measured.ticket || this.hasRoom ? MEASURE.idleFactor : 1)
    ) {
      this.measured.atMs = Infinity;
      this.noteRemovals();
      runTask(this.measure(), () => (this.measured = { atMs: nowMs, ticket }));
    }
    if (!this.isFull || !this.isInRound) this.onRoom?.();
    const factor = this.isCrowded ? PAUSE_FACTORS.crowded : PAUSE_FACTORS.usual;
    if (pause !== undefined && nowMs >= pause.fromMs + factor * pause.purgeMs) pause.end();
    if (this.isInRound || nowMs < this.retryAtMs || disk.fault !== undefined) return;
    const isDue = nowMs >= this.dueAtMs;
    if (!isDue && (!this.isCrowded || disk.dead.isEmpty)) return;
    if (isDue) this.dueAtMs = Infinity;
    this.isInRound = true;
    runTask(isDue ? this.purgeDead() : this.purgeDensest(), (error) => {
      this.isInRound = false;
      if (error === undefined) return;
      this.retryAtMs = clock.monotonicMs() + MIN_DELAY_MS;
      this.schedule(MIN_DELAY_MS);
    });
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
    const { disk, historyIndex, stores, clock } = this.parts;
    this.diskBytes = (yield* attempt(disk.fileBytes())) ?? this.diskBytes;
    const bytes = this.diskBytes - FIXED_BYTES;
    let [limit, counted] = [0, 0];
    for (const [id, store] of historyIndex.stores) {
      // A restore or a damaged shard keeps a history from being trimmed to its limit.
      const isHeld =
        store.hold.heldMs(clock.monotonicMs()) !== Infinity || store.shards.some(({ needsRepair }) => needsRepair);
      const shards = stores.byId.get(id);
      limit += Math.max(shards === undefined ? 0 : this.parts.limits.bytesOf(shards), isHeld ? store.bytes : 0);
      counted += store.bytes;
    }
    this.isCrowded = bytes > Math.max(CROWDED_FACTOR * limit, counted + MIN_DEAD_SHARE * limit);
    this.hasRoom = limit - bytes > MEASURE.roomBytes;
    this.isFull = this.isCrowded && bytes > FULL_FACTOR * limit;
    const { bytesPerMs, minBytesPerMs, stepShare, minStepBytes } = WRITE_RATE;
    const steps = (bytes - CROWDED_FACTOR * limit) / Math.max(stepShare * limit, minStepBytes);
    this.bytesPerMs = steps > 0 ? Math.max(minBytesPerMs, bytesPerMs / 2 ** steps) : Infinity;
  }

  private *purgeDead(): Task {
    const { disk, historyIndex } = this.parts;
    const number = ++this.lastBegun;
    yield* historyIndex.packAll();
    yield* disk.whenWritten(disk.lastTicket);
    let ranges = disk.dead.take();
    try {
      while (ranges.length > 0) {
        ranges = yield* this.purgeStart(ranges);
        if (this.isCrowded) yield* this.purgeDensest();
      }
      this.lastPurged = number;
    } finally {
      for (const range of ranges) disk.dead.add(range);
    }
  }

  private *purgeDensest(): Task {
    const { dead } = this.parts.disk;
    let left = dead.take();
    try {
      const sized = (left = yield* this.withSizes(left));
      for (const group of densestGroups(sized)) {
        for (let rest: readonly OrderedRange[] = group; rest.length > 0;) rest = yield* this.purgeStart(rest);
        left.splice(left.indexOf(group[0]), group.length);
      }
    } finally {
      for (const range of left) dead.add(range);
    }
  }

  private *withSizes(ranges: readonly OrderedRange[]): Task<SizedRange[]> {
    const { disk } = this.parts;
    const sized: SizedRange[] = [];
    const tasks = ranges.map(function* ({ from, to }, i): Task {
      const gapBytes = i === 0 ? 0 : yield* disk.bytesOf({ from: ranges[i - 1].to, to: from });
      sized[i] = { from, to, gapBytes, bytes: yield* disk.bytesOf({ from, to }) };
    });
    while (tasks.length > 0) yield* all(tasks.splice(0, SIZED_AT_ONCE));
    return sized;
  }

  /** Purges a first part of the sorted ranges, pauses, and returns the rest. */
  private *purgeStart(ranges: readonly OrderedRange[]): Task<OrderedRange[]> {
    const { disk, clock } = this.parts;
    const beganMs = clock.monotonicMs();
    const reached = yield* disk.purge({ from: ranges[0].from, to: ranges[ranges.length - 1].to });
    const fromMs = clock.monotonicMs();
    yield* this.measure();
    yield* waitFor((end) => (this.pause = { fromMs, purgeMs: fromMs - beganMs, end }));
    this.pause = undefined;
    return rangesFrom(ranges, reached);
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
