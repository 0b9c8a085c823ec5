/** Loads the histories that earlier processes have left, and ends those that the root does not vouch for. */
import { decodeCleared, keyAfter, MARK_KEY, rangeOf, readBlockKey, readShard } from '#libs/data/history';
import { crc32, DecodeError } from '#libs/foundation/kernel';
import type { OrderedEntry, OrderedRange } from '#libs/foundation/ports';
import { type HistoryDisk, isLastPage } from '../storage/history-disk.js';
import type { HistoryIndex } from '../storage/history-index.js';
import { decodeRoot, type HistoryRoot, MARK_BYTES } from '../storage/history-root.js';
import { compareKeys } from '../storage/layers/merged-rows.js';
import type { StoreHistory } from '../storage/store-history.js';
import type { Task } from '../storage/task.js';
import { beginChecks, moveOldMark } from './old-histories.js';

const LOAD_STEP = { maxEntries: 1_024, maxBytes: 256 * 1024 };

export class HistoryLoader {
  private root: HistoryRoot | undefined;
  /** The checksums of the shards, for each store whose row is intact. */
  private readonly expected = new Map<StoreHistory, readonly number[]>();
  private readonly orphans = new Set<number>();

  /** The index must have the stores that are to be loaded. The others are removed. */
  constructor(
    private readonly disk: HistoryDisk,
    private readonly index: HistoryIndex,
    private readonly nowMs: number,
  ) {}

  /** Throws DecodeError if nothing can be trusted. Nothing is discarded before all reads have succeeded. */
  *load(): Task {
    const { disk, index } = this;
    yield* moveOldMark(disk);
    for (const { key, value } of yield* this.all(rangeOf('garbage'))) {
      // A range without a start could remove every row, and with them all signs of the damage.
      if (key.length === 1) throw new DecodeError('a range of garbage in the histories has no start');
      disk.dropRange({ from: key.subarray(1), to: value });
      disk.apply([{ key, value: undefined }], () => undefined);
    }
    yield* disk.whenWritten(disk.lastTicket);
    const mark = (yield* this.all({ from: MARK_KEY, to: keyAfter(MARK_KEY) })).at(0)?.value;
    const root = (this.root = mark !== undefined && mark.length > MARK_BYTES ? decodeRoot(mark) : undefined);
    yield* this.each(rangeOf('store'), (entry) => this.restoreStore(entry));
    yield* this.each(rangeOf('cleared'), (entry) => this.restoreFlush(entry));
    yield* this.each(rangeOf('shard'), (entry) => this.restoreShard(entry));
    const hasShards = [...index.stores.values()].some(({ shards }) => shards.some(({ sinceMs }) => sinceMs > 0));
    if (mark === undefined && hasShards) throw new DecodeError('the histories lack their position in the log');
    yield* this.each(rangeOf('block'), (block) => {
      if (readBlockKey(block.key) < (root?.nextBlock ?? Infinity)) index.recent.restore(block, index.stores);
    });
    index.mark = root?.mark ?? mark;
    if (root !== undefined) {
      const { firstCheckedRun, nextRun, nextBlock } = root;
      Object.assign(index.recent, { firstCheckedRun, nextRun, nextBlock });
    }
    // Any write has a new root, which must not vouch for a shard that is yet to be ended.
    const garbage = [...index.stores.values()].flatMap((store) => this.verify(store));
    if (root === undefined && mark !== undefined) beginChecks(index).applyTo(disk, garbage);
    else if (garbage.length > 0) disk.discard(garbage);
    for (const id of this.orphans) index.drop(id);
  }

  /** Returns the ranges of the shards that it has ended. */
  private verify(store: StoreHistory): readonly OrderedRange[] {
    const expected = this.expected.get(store);
    const isKnown = this.root?.checksums.has(store.storeId) === true;
    return store.shards.flatMap((shard, partition) => {
      const checksum = expected?.at(partition) ?? (isKnown ? NaN : 0);
      const isDamaged = this.root !== undefined && shard.checksum !== checksum;
      // A history that an earlier process had not finished initializing may have gaps.
      if (!isDamaged && (shard.sinceMs > 0 || shard.bytes === 0)) return [];
      // A damaged row may name the runs of other shards. The background check removes the pages that no shard has.
      if (this.root !== undefined) shard.runs = [];
      if (isDamaged) shard.loss = 'damaged';
      return this.index.detach(store, partition, 'damaged');
    });
  }

  private *all(range: OrderedRange): Task<readonly OrderedEntry[]> {
    const entries: OrderedEntry[] = [];
    yield* this.each(range, (entry) => entries.push(entry));
    return entries;
  }

  /** With a root, a row that cannot be decoded is skipped, because the checksums show which shards lack it. */
  private *each(range: OrderedRange, visit: (entry: OrderedEntry) => void): Task {
    for (let { from } = range; ;) {
      const entries = yield* this.disk.page({ from, to: range.to }, LOAD_STEP);
      for (const entry of entries) {
        try {
          visit(entry);
        } catch (error) {
          if (!(error instanceof DecodeError) || this.root === undefined) throw error;
        }
      }
      if (isLastPage(entries, LOAD_STEP)) return;
      const { key } = entries[entries.length - 1];
      if (compareKeys(key, from) < 0) throw new DecodeError('the keys of the histories are out of order');
      from = keyAfter(key);
    }
  }

  private storeOf(key: Uint8Array): StoreHistory | undefined {
    if (key.length < 3) throw new DecodeError('a key of the history is truncated');
    const storeId = key[1] * 256 + key[2];
    if (!this.index.stores.has(storeId)) this.orphans.add(storeId);
    return this.index.stores.get(storeId);
  }

  private restoreStore({ key, value }: OrderedEntry): void {
    const store = this.storeOf(key);
    if (store === undefined || (this.root && this.root.checksums.get(store.storeId) !== crc32(value))) return;
    this.expected.set(store, store.decode(value));
  }

  private restoreFlush({ key, value }: OrderedEntry): void {
    const store = this.storeOf(key);
    store?.shards.at(readShard(key).partition)?.flushes.add(store.withSharedSignature(decodeCleared(key, value)));
  }

  private restoreShard({ key, value }: OrderedEntry): void {
    const store = this.storeOf(key);
    const shard = store?.shards.at(readShard(key).partition);
    if (store === undefined || shard === undefined) return;
    shard.decode(value, store.floorMs, this.nowMs);
    const { recent } = this.index;
    recent.nextBlock = Math.max(recent.nextBlock, shard.loadsFromBlock);
    recent.nextRun = Math.max(recent.nextRun, ...shard.runs.map(({ id }) => id + 1));
  }
}
