/** One store's part of a cut. It observes the store's changes, and passes them to the shards that the cut covers. */
import { EntryView } from '#libs/data/engine';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import type { ChangeObserver } from '../stores/change-observer.js';
import type { StoreShards } from '../stores/store-shards.js';
import { CUT_BOUNDS } from './cut-bounds.js';
import { CutFailure, type CutTime, EntryEncoder } from './entry-encoder.js';
import { SettledKeys } from './settled-keys.js';
import { ShardCut, type ShardCutParts } from './shard-cut.js';

export interface StoreCutParts extends Pick<ShardCutParts, 'store' | 'charge' | 'guard'> {
  readonly time: CutTime;
  readonly hashSeed: number;
  covers(partition: number): boolean;
}

export class StoreCut implements ChangeObserver {
  readonly store: StoreShards;
  private readonly shared: ShardCutParts;
  /** Created on first use, which keeps the pause short. */
  private readonly shards = new Map<number, ShardCut>();
  /** The epoch and the sequence of each partition's last record at the cut, alternating. */
  private readonly positions: Float64Array;
  private readonly keyCounts: Float64Array;
  private readonly flushSeenAtMs: ReadonlyMap<number, number>;
  private readonly flushedLater = new Set<number>();
  private flushedEntries = 0;

  constructor(private readonly parts: StoreCutParts) {
    const { store, time, hashSeed } = parts;
    const settled = new SettledKeys(store.engine.partitionCount, hashSeed);
    this.store = store;
    this.shared = { ...parts, encoder: new EntryEncoder(store, time), settled };
    this.positions = new Float64Array(2 * store.engine.partitionCount);
    this.keyCounts = new Float64Array(store.engine.partitionCount);
    this.flushSeenAtMs = new Map(store.flushSeenAtMs);
    for (let partition = 0; partition < store.engine.partitionCount; partition++) {
      this.positions[2 * partition] = store.logEpochIn(partition);
      this.positions[2 * partition + 1] = store.sequenceIn(partition);
      if (parts.covers(partition)) this.keyCounts[partition] = store.keyCount(partition);
    }
    store.observers = [...store.observers, this];
  }

  /** The positions of `Cuts.logs`. An unreplicated group can lose the end of its log unnoticed, so it reports no epochs. */
  logText(partition: number): string {
    const { positions, store } = this;
    const atCut = { epoch: positions[2 * partition], sequence: positions[2 * partition + 1] };
    const ends = store.factor > 1 ? store.epochEndsIn(partition) : [];
    return [atCut, ...ends].map(({ epoch, sequence }) => `${epoch}:${sequence}`).join(' ');
  }

  /** The details of `Cuts.logs`. */
  detailText(partition: number): string {
    const flushMs = this.flushSeenAtMs.get(partition);
    return [
      `keys=${this.keyCounts[partition]}`,
      `inherited=${Number(this.store.hasInheritedLog(partition))}`,
      ...(flushMs === undefined ? [] : [`flush_age_ms=${Math.max(0, Math.round(this.parts.time.nowMs - flushMs))}`]),
      ...(this.flushedLater.has(partition) ? ['flushed_later=1'] : []),
    ].join(' ');
  }

  isAwaiting(partition: number): boolean {
    return this.shards.get(partition)?.isAwaiting === true;
  }

  shard(partition: number): ShardCut {
    let shard = this.shards.get(partition);
    if (shard === undefined) this.shards.set(partition, (shard = new ShardCut(this.shared, partition)));
    return shard;
  }

  beforeChange(partition: number, database: number, key: Uint8Array, isEvicted: boolean): void {
    if (this.parts.covers(partition)) this.parts.guard(() => this.shard(partition).save(database, key, isEvicted));
  }

  beforeClear(partition: number, database: number): void {
    this.flushedLater.add(partition);
    if (this.parts.covers(partition)) this.parts.guard(() => this.saveAll(partition, database));
  }

  release(): void {
    this.store.observers = this.store.observers.filter((observer) => observer !== this);
    for (const shard of this.shards.values()) shard.release();
  }

  private saveAll(partition: number, database: number): void {
    const { store } = this;
    const shard = this.shard(partition);
    if (shard.isScanned) return;
    this.flushedEntries += store.count(partition, database);
    // A flush also removes the changes of prepared transactions.
    if (this.flushedEntries > CUT_BOUNDS.maxFlushedEntries || shard.isAwaiting) {
      throw new CutFailure(`the store ${store.definition.name} was flushed`);
    }
    const entry = new EntryView();
    const found: { readonly database: number; readonly key: Uint8Array }[] = [];
    store.forEach(partition, (ref) => {
      store.readHead(ref, entry);
      if (database !== ALL_DATABASES && entry.database !== database) return;
      found.push({
        database: entry.database,
        key: entry.buffer.slice(entry.keyOffset, entry.keyOffset + entry.keyLength),
      });
    });
    for (const each of found) shard.save(each.database, each.key, false);
  }
}
