/**
 * Receives the histories that arrive with partition moves. A history takes effect once this node serves the partition
 * and has all of it. Otherwise the partition's history starts again from the entries in memory.
 */
import { ByteReader } from '#libs/foundation/kernel';
import type { StoreHistory } from '../storage/store-history.js';
import type { RecordedParts } from '../recording/log-recorder.js';
import { readPieceEntries, readPieceHead } from './history-piece.js';
import { FetchedRun } from './fetched-run.js';
import { ShardWriter } from '../storage/shard-writer.js';

/** The most bytes that may wait for the disk. A history that arrives faster is abandoned. */
const MAX_UNWRITTEN_BYTES = 32 * 1024 * 1024;

interface Inheritance {
  readonly writer: ShardWriter;
  readonly run: FetchedRun;
  pieces: number;
  /** 0 until the whole history has arrived. */
  reachMs: number;
  hasGap: boolean;
}

export class InheritedHistories {
  /** By partition and store. */
  private readonly arriving = new Map<number, Map<number, Inheritance>>();
  private unwrittenBytes = 0;

  constructor(private readonly parts: RecordedParts) {}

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
    if (inheritance.hasGap || !inheritance.writer.isCurrent) return;
    const bytes = reader.remaining;
    // This stays if the piece is malformed.
    inheritance.hasGap = true;
    inheritance.run.add(readPieceEntries(reader, storeId, partition));
    inheritance.run.write(() => (this.unwrittenBytes -= bytes));
    inheritance.hasGap = false;
    this.unwrittenBytes += bytes;
  }

  /** Discards the histories of an aborted move. */
  forget(partition: number): void {
    for (const inheritance of this.arriving.get(partition)?.values() ?? []) this.discard(inheritance);
    this.arriving.delete(partition);
  }

  /** Activates the histories of partitions that this node now serves. */
  settle(): void {
    for (const [partition, inheritances] of this.arriving) {
      if (!this.parts.state.ownership.isServing(partition)) continue;
      this.arriving.delete(partition);
      for (const inheritance of inheritances.values()) {
        const { writer, run, reachMs, hasGap } = inheritance;
        if (reachMs === 0 || hasGap || !writer.isCurrent) this.discard(inheritance);
        else run.commit(reachMs);
        run.end();
      }
    }
  }

  private discard({ writer: { store, partition }, run }: Inheritance): void {
    const { historyIndex, recorder } = this.parts;
    run.end();
    if (historyIndex.stores.get(store.storeId) === store) recorder.end(store, partition, 'not-supplied');
  }

  private inheritanceOf(store: StoreHistory, partition: number): Inheritance {
    const stores = this.arriving.get(partition) ?? new Map<number, Inheritance>();
    this.arriving.set(partition, stores);
    const known = stores.get(store.storeId);
    if (known?.writer.store === store) return known;
    const writer = new ShardWriter(this.parts, store, partition);
    const made = { writer, run: new FetchedRun(this.parts, writer, 'prepend'), pieces: 0, reachMs: 0, hasGap: false };
    stores.set(store.storeId, made);
    return made;
  }
}
