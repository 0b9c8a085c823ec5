/**
 * Receives the histories that arrive with partition moves. A history takes effect once this node serves the partition
 * and has all of it. Otherwise the partition's history starts again from the entries in memory.
 */
import { ByteReader } from '#libs/foundation/kernel';
import type { NodeState } from '../../context/node-state.js';
import type { HybridClock } from '../../persistence/hybrid-clock.js';
import type { HistoryIndex } from './history-index.js';
import { HistoryWrites } from './history-writes.js';
import type { StoreHistory } from './store-history.js';
import type { HistoryDisk } from './history-disk.js';
import type { LogRecorder } from './log-recorder.js';
import { readPieceEntries, readPieceHead } from './history-transfer.js';

/** The most bytes that may wait for the disk. A history that arrives faster is abandoned. */
const MAX_UNWRITTEN_BYTES = 32 * 1024 * 1024;

interface Inheritance {
  readonly store: StoreHistory;
  /** The shard's `resets` when the first piece arrived. */
  readonly resets: number;
  pieces: number;
  /** 0 until the whole history has arrived. */
  reachMs: number;
  hasGap: boolean;
}

export interface InheritedHistoriesParts {
  readonly disk: HistoryDisk;
  readonly historyIndex: HistoryIndex;
  readonly recorder: LogRecorder;
  readonly hybridClock: HybridClock;
  readonly state: NodeState;
}

export class InheritedHistories {
  /** By partition and store. */
  private readonly arriving = new Map<number, Map<number, Inheritance>>();
  private unwrittenBytes = 0;

  constructor(private readonly parts: InheritedHistoriesParts) {}

  /** Whether the start of the partition's histories is still undecided. */
  isAwaited(partition: number): boolean {
    return this.arriving.has(partition);
  }

  /** Takes a {@link HistoryTransfer} piece. Throws DecodeError. */
  take(partition: number, frame: Uint8Array, offset: number): void {
    const reader = new ByteReader(frame, offset);
    const { latestMs, storeId, index, reachMs } = readPieceHead(reader);
    // Date future writes after everything in the history.
    this.parts.hybridClock.witness(latestMs, 0);
    const store = this.parts.historyIndex.stores.get(storeId);
    if (store === undefined || partition >= store.shards.length) return;
    const inheritance = this.inheritanceOf(store, partition);
    inheritance.reachMs = reachMs;
    inheritance.hasGap ||= index !== inheritance.pieces++ || this.unwrittenBytes > MAX_UNWRITTEN_BYTES;
    if (inheritance.hasGap) return;
    const { versions, clears } = readPieceEntries(reader, storeId, partition);
    const writes = new HistoryWrites();
    for (const version of versions) writes.putVersion(store, partition, version);
    for (const cleared of clears) writes.putCleared(store, partition, cleared);
    const { bytes } = writes;
    this.unwrittenBytes += bytes;
    this.parts.disk.apply(writes.finish(), () => {
      this.unwrittenBytes -= bytes;
    });
  }

  /** Discards the histories of an aborted move. */
  forget(partition: number): void {
    const { historyIndex, recorder } = this.parts;
    for (const { store } of this.arriving.get(partition)?.values() ?? []) {
      if (historyIndex.stores.get(store.storeId) === store) recorder.end(store, partition);
    }
    this.arriving.delete(partition);
  }

  /** Activates the histories of partitions that this node now serves. */
  settle(): void {
    const { historyIndex, disk, recorder } = this.parts;
    const { ownership } = this.parts.state;
    const writes = new HistoryWrites();
    for (const [partition, inheritances] of this.arriving) {
      if (!ownership.isServing(partition)) continue;
      this.arriving.delete(partition);
      for (const { store, resets, reachMs, hasGap } of inheritances.values()) {
        if (historyIndex.stores.get(store.storeId) !== store) continue;
        const shard = store.shards[partition];
        if (reachMs === 0 || hasGap || shard.resets !== resets) recorder.end(store, partition);
        else {
          shard.sinceMs = reachMs;
          writes.touch(store, partition);
        }
      }
    }
    const changes = writes.finish();
    if (changes.length > 0) disk.apply(changes, () => undefined);
  }

  private inheritanceOf(store: StoreHistory, partition: number): Inheritance {
    const stores = this.arriving.get(partition) ?? new Map<number, Inheritance>();
    this.arriving.set(partition, stores);
    const known = stores.get(store.storeId);
    if (known?.store === store) return known;
    const made = { store, resets: store.shards[partition].resets, pieces: 0, reachMs: 0, hasGap: false };
    stores.set(store.storeId, made);
    return made;
  }
}
