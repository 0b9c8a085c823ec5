/**
 * Reads all histories slowly, after the start and then every hour, so that damage is found before the history is needed. It also
 * reads a shard at once after any other read of it has failed. Only two failures in a row count as damage.
 */
import {
  decodeChecked,
  isLargeValue,
  isPartKey,
  keyAfter,
  pagesOf,
  rangeOf,
  readPageKey,
  readVersion,
  versionKeyOfValue,
} from '#libs/data/history';
import { DecodeError, latin1Text } from '#libs/foundation/kernel';
import { HistoryWrites } from '../storage/history-writes.js';
import { compareKeys } from '../storage/layers/merged-rows.js';
import { largeValueRow } from '../storage/layers/run-writer.js';
import { ShardWriter } from '../storage/shard-writer.js';
import type { StoreHistory } from '../storage/store-history.js';
import { attempt, runTask, type Task, type TaskError, waitFor } from '../storage/task.js';
import type { HistoryParts } from '../storage/history-parts.js';

const PASS_EVERY_MS = 3_600_000;
/** A pass pauses after each step of this size, which limits it to 4 MiB per second. */
const STEP = { bytes: 128 * 1024, pauseMs: 32 };
/** A seek counts as this many bytes. */
const SEEK_BYTES = 8 * 1024;
/** How often a shard is read again while its disk returns errors. */
const RECHECK_MS = 5_000;
const ONE_ROW = { maxEntries: 1, maxBytes: 1 };

export interface HistoryCheckerParts extends HistoryParts {
  /** Whether this node waits for another owner's history of the store. */
  awaitsHistory(store: StoreHistory): boolean;
}

export class HistoryChecker {
  private passAtMs = 0;
  private passes = 0;
  private isPassing = false;
  private recheckAtMs = 0;
  private isRechecking = false;
  private stepBytes = 0;
  /** The stores whose stray runs wait for the end of their repairs. */
  private readonly unswept = new Set<StoreHistory>();

  constructor(private readonly parts: HistoryCheckerParts) {}

  /** Call this several times a second, while the history has caught up with the log. */
  step(): void {
    const nowMs = this.parts.clock.monotonicMs();
    if (!this.isRechecking) {
      const withUnreadable = nowMs >= this.recheckAtMs;
      if (withUnreadable) this.recheckAtMs = nowMs + RECHECK_MS;
      this.isRechecking = true;
      runTask(this.recheck(withUnreadable), () => (this.isRechecking = false));
    }
    for (const store of this.unswept) {
      const isKept = this.parts.historyIndex.stores.get(store.storeId) === store;
      if (isKept && this.parts.awaitsHistory(store)) continue;
      this.unswept.delete(store);
      if (isKept) runTask(this.dropStrayRuns(store), () => undefined);
    }
    if (this.isPassing || nowMs < this.passAtMs) return;
    this.passAtMs = nowMs + PASS_EVERY_MS;
    this.isPassing = true;
    runTask(this.pass(this.passes++ > 0), () => (this.isPassing = false));
  }

  /** Starts another pass soon, because damage rarely concerns one shard alone. */
  checkAll(): void {
    this.passAtMs = 0;
  }

  private *recheck(withUnreadable: boolean): Task {
    for (const store of this.parts.historyIndex.stores.values()) {
      for (let partition = 0; partition < store.shards.length; partition++) {
        const { health } = store.shards[partition];
        if (health === 'suspect' || (withUnreadable && health === 'unreadable'))
          yield* this.judge(new ShardWriter(this.parts, store, partition));
      }
    }
  }

  private *judge(writer: ShardWriter): Task {
    const { shard } = writer;
    const { layout } = shard;
    const error = yield* this.errorOf(this.read(writer, undefined));
    if (shard.layout !== layout) return;
    if (error !== undefined && shard.health === 'suspect') {
      this.parts.incidents.add('HistoryDamaged', writer, 'damaged');
      this.checkAll();
    }
    shard.health = error === undefined ? 'sound' : error instanceof DecodeError ? 'damaged' : 'unreadable';
  }

  /** The start has just verified the rows that are also in memory. Later passes write them again instead. */
  private *pass(rewrites: boolean): Task {
    const { historyIndex, disk } = this.parts;
    for (const store of Array.from(historyIndex.stores.values())) {
      for (const [partition, shard] of store.shards.entries()) {
        const writer = new ShardWriter(this.parts, store, partition);
        if (!writer.isCurrent || shard.health !== 'sound') continue;
        if (rewrites) historyIndex.recent.pack(shard);
        if (shard.sinceMs === 0) continue;
        if (rewrites) yield* waitFor((done) => new HistoryWrites().putShard(store, partition).applyTo(disk, [], done));
        const { layout } = shard;
        const values = new Set<string>();
        if (shard.runs.length > 0 || shard.loose.bytes > 0) {
          const error = yield* this.errorOf(this.read(writer, values));
          if (error !== undefined && shard.layout === layout) shard.suspect();
        }
        if (shard.health === 'sound' && shard.layout === layout) yield* attempt(this.tidyValues(writer, values));
      }
      yield* attempt(this.dropStrayRuns(store));
    }
  }

  /** With `values`, it reads slowly, and collects the keys of the large versions. Merges verify the runs that they replace. */
  private *read({ store, partition, shard }: ShardWriter, values: Set<string> | undefined): Task {
    const { disk, layers, historyIndex } = this.parts;
    const { runs, recent, layout } = shard;
    const sources = [
      ...runs.map((run) => ({ runs: [run] })),
      { runs: [], withLoose: shard.loose.bytes > 0, recent: recent?.rows.sorted() },
    ];
    yield* disk.whenWritten(shard.ticket);
    for (const source of sources) {
      const isChecked = source.runs.some(({ id }) => id >= historyIndex.recent.firstCheckedRun);
      if (shard.layout !== layout && !source.runs.some((run) => shard.runs.includes(run))) continue;
      for (const rows = layers.merge(store.storeId, partition, source); ; rows.advance()) {
        if (rows.needsDisk) yield* rows.load();
        const { row } = rows;
        if (row === undefined) break;
        if (row.isLarge) {
          values?.add(latin1Text(row.buffer, row.keyAt, row.keyLength));
          yield* layers.largeValue(row);
        } else if (!isChecked && !isPartKey(row.key())) readVersion(row.key(), row.value());
        if (values !== undefined && (this.stepBytes += row.size) >= STEP.bytes) yield* this.pause(0);
      }
    }
  }

  /** Gives a checksum to the large values of an old history, and removes those of replaced or unfinished runs. */
  private *tidyValues({ store, partition, shard }: ShardWriter, used: ReadonlySet<string>): Task {
    const { disk, layers } = this.parts;
    const { layout } = shard;
    for (let range = rangeOf('value', store.storeId, partition); ;) {
      const row = (yield* disk.page(range, ONE_ROW)).at(0);
      yield* this.pause(row?.value.length ?? SEEK_BYTES);
      if (row === undefined || compareKeys(row.key, range.from) < 0) return;
      range = { from: keyAfter(row.key), to: range.to };
      const key = versionKeyOfValue(row.key);
      const lacksChecksum = decodeChecked(row.key, row.value) === undefined;
      if (!lacksChecksum && used.has(latin1Text(key, 0, key.length))) continue;
      const version = (yield* layers.page({ from: key, to: keyAfter(key) }, ONE_ROW)).at(0);
      if (shard.layout !== layout || shard.pendingRuns > 0) return;
      if (version === undefined) yield* disk.write([{ key: row.key, value: undefined }]);
      else if (lacksChecksum && isLargeValue(version.value.length)) yield* disk.write([largeValueRow(version)]);
    }
  }

  /** Removes the pages that no shard has, as after damage to a shard's row. They stay until the repairs are over. */
  private *dropStrayRuns(store: StoreHistory): Task {
    const { disk, historyIndex } = this.parts;
    const { storeId, shards } = store;
    if (this.parts.awaitsHistory(store)) return void this.unswept.add(store);
    const known = new Set(shards.flatMap(({ runs }) => runs.map(({ id }) => id)));
    const to = pagesOf(storeId, historyIndex.recent.nextRun).from;
    for (let { from } = rangeOf('page', storeId); historyIndex.stores.get(storeId) === store;) {
      const page = (yield* disk.page({ from, to }, ONE_ROW)).at(0);
      if (page === undefined || compareKeys(page.key, from) < 0) return;
      const { run } = readPageKey(page.key);
      const isUsed =
        known.has(run) || shards.some(({ runs, pendingRuns }) => pendingRuns > 0 || runs.some(({ id }) => id === run));
      if (!isUsed) disk.dropRange(pagesOf(storeId, run));
      from = pagesOf(storeId, run).to;
      yield* this.pause(SEEK_BYTES);
    }
  }

  private *pause(bytes: number): Task {
    this.stepBytes += bytes;
    if (this.stepBytes < STEP.bytes) return;
    const pauseMs = Math.round((STEP.pauseMs * this.stepBytes) / STEP.bytes);
    this.stepBytes = 0;
    yield* waitFor((done) => this.parts.timers.after(pauseMs, done));
  }

  /** A task may end without using the disk, and a long series of those must not nest. */
  private errorOf(task: Task): Task<TaskError | undefined> {
    return waitFor((done) => this.parts.disk.run(task, (error) => this.parts.timers.after(0, () => done(error))));
  }
}
