/**
 * One cut on this node: open, then paused, then taken. It can fail at any stage, and then keeps only the reason.
 *
 * Invariant: a partition is read only in the epoch in which it was paused. This node has then been its primary
 * throughout, and has observed every change.
 */
import type { WantedKey } from '#libs/commands';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import type { StoreShards } from '../stores/store-shards.js';
import { CUT_BOUNDS } from './cut-bounds.js';
import { CutFailure, type CutTime } from './entry-encoder.js';
import type { ShardCut } from './shard-cut.js';
import { StoreCut } from './store-cut.js';

export interface CutParts {
  readonly stores: ReadonlyMap<number, StoreShards>;
  /** Empty for all stores. */
  readonly storeIds: readonly number[];
  /** The id of the store if the cut is for one of its confined users. */
  readonly owner: number | undefined;
  readonly hashSeed: number;
  /** Called when {@link Cut.savedBytes} has grown. It may fail any cut. */
  onGrowth(): void;
  onFailed(error: Error): void;
}

/** A follower gets expired entries too, because the replay feed removes them later, or may still change them. */
const BEFORE_ALL_EXPIRIES: CutTime = { nowMs: 0, aheadMs: 0 };

export class Cut {
  stage: 'open' | 'paused' | 'taken' | 'failed' = 'open';
  failure = '';
  savedBytes = 0;
  /** The monotonic times of the pause and of the last request. */
  pausedAtMs = 0;
  usedAtMs = 0;
  /** The epoch of each partition that has been paused. */
  private readonly epochs = new Map<number, number>();
  /** The last sequence of each partition that {@link fix} has added. */
  private readonly sequences = new Map<number, number>();
  private readonly storeCuts = new Map<number, StoreCut>();

  constructor(private readonly parts: CutParts) {}

  get owner(): number | undefined {
    return this.parts.owner;
  }

  /** Throws unless this node has the entries of all stores in the partitions, and all nodes agree on their keys' homes. */
  checkHeld(partitions: readonly number[], ownership: PartitionOwnership): void {
    for (const { factor, definition } of this.stores()) {
      checkSettled(definition);
      if (partitions.every((partition) => ownership.decides(partition, factor))) continue;
      throw new CutFailure(`a partition of the store ${definition.name} is unavailable`);
    }
  }

  /** A gateway may send a node's partitions in several operations. Returns the decisions in all of them so far. */
  pause(partitions: readonly number[], ownership: PartitionOwnership, nowMs: number): string[] {
    if (this.stage === 'taken') throw new CutFailure('it has been taken already');
    this.checkHeld(partitions, ownership);
    if (this.stage === 'open') this.pausedAtMs = nowMs;
    this.stage = 'paused';
    for (const partition of partitions) this.epochs.set(partition, ownership.epochs[partition]);
    return this.decisions();
  }

  /** Fixes the state of all paused partitions, unless an earlier operation has done so. */
  take(decided: ReadonlySet<string>, time: CutTime): void {
    if (this.stage !== 'paused') return;
    // An operation that was waiting for something else before the pause can still run during it.
    if (!this.decisions().every((name) => decided.has(name))) throw new CutFailure('a transaction was decided late');
    for (const store of this.stores()) {
      checkSettled(store.definition);
      const cut = this.observe(store, time);
      for (const { stage, partition, id } of store.transactions.all()) {
        if (stage === 'prepared' && decided.has(nameOf(store, id))) cut.shard(partition).await(id);
      }
    }
    this.stage = 'taken';
  }

  /** See `Cuts.fix`. A partition that has been fixed already keeps its state. */
  fix(partitions: readonly number[], ownership: PartitionOwnership, keys: readonly WantedKey[]): string[] {
    const stores = this.stores();
    if (stores.length !== 1 || this.epochs.size !== this.sequences.size)
      throw new CutFailure('its store or its id is wrong');
    this.checkHeld(partitions, ownership);
    this.stage = 'taken';
    const [store] = stores;
    const cut = this.storeCuts.get(store.definition.id) ?? this.observe(store, BEFORE_ALL_EXPIRIES);
    return partitions.flatMap((partition) => {
      const wanted = keys.filter((key) => key.partition === partition);
      if (keys.length > 0 && wanted.length === 0) return [];
      if (!this.epochs.has(partition)) {
        this.epochs.set(partition, ownership.epochs[partition]);
        this.sequences.set(partition, store.sequenceIn(partition));
        if (wanted.length > 0) cut.shard(partition).limitTo(wanted);
      }
      return [`${partition} ${this.epochs.get(partition)} ${this.sequences.get(partition)}`];
    });
  }

  checkEpochs(partitions: readonly number[], { epochs }: PartitionOwnership): void {
    const changed = partitions.find((partition) => this.epochs.get(partition) !== epochs[partition]);
    if (changed !== undefined) throw new CutFailure(`partition ${changed} has moved or failed over`);
  }

  /** See `Cuts.logs`. */
  logs(storeId: number, partitions: readonly number[], run: number): string[] | string {
    const cut = this.storeCuts.get(storeId);
    if (cut === undefined) throw new CutFailure('it does not cover the store');
    if (partitions.some((partition) => cut.isAwaiting(partition))) return 'TRYAGAIN a transaction is being finished';
    return partitions.map(
      (partition) =>
        `${partition} ${this.epochs.get(partition)} ${run} ${cut.logText(partition)} ${cut.detailText(partition)}`,
    );
  }

  shardToRead(store: StoreShards, partition: number, nowMs: number): ShardCut {
    const cut = this.storeCuts.get(store.definition.id);
    if (cut?.store !== store) throw new CutFailure(`it does not cover the store ${store.definition.name}`);
    const shard = cut.shard(partition);
    if (nowMs - this.pausedAtMs > CUT_BOUNDS.maxResolutionWaitMs && shard.isAwaiting) {
      throw new CutFailure(`a transaction in partition ${partition} is not being finished`);
    }
    return shard;
  }

  /** Runs the action unless the cut has failed. An exception fails the cut, and never the write that called. */
  guard(action: () => void): void {
    if (this.stage === 'failed') return;
    try {
      action();
    } catch (error) {
      this.fail(error instanceof Error ? error : new Error(String(error)));
    }
  }

  fail(error: Error): void {
    if (this.stage === 'failed') return;
    this.failure = error.message;
    this.release();
    this.parts.onFailed(error);
  }

  release(): void {
    this.stage = 'failed';
    this.savedBytes = 0;
    for (const cut of this.storeCuts.values()) cut.release();
    this.storeCuts.clear();
  }

  private observe(store: StoreShards, time: CutTime): StoreCut {
    const cut = new StoreCut({
      store,
      time,
      hashSeed: this.parts.hashSeed,
      covers: (partition) => this.epochs.has(partition),
      charge: (bytes) => this.charge(bytes),
      guard: (action) => this.guard(action),
    });
    this.storeCuts.set(store.definition.id, cut);
    return cut;
  }

  private charge(bytes: number): void {
    this.savedBytes += bytes;
    if (bytes > 0) this.parts.onGrowth();
    if (this.stage === 'failed') throw new CutFailure(this.failure);
  }

  private stores(): StoreShards[] {
    const { stores, storeIds } = this.parts;
    return [...stores.values()].filter(({ definition }) => storeIds.length === 0 || storeIds.includes(definition.id));
  }

  private decisions(): string[] {
    return this.stores().flatMap((store) =>
      store.transactions
        .all()
        .filter(({ stage, partition }) => stage === 'decided' && this.epochs.has(partition))
        .map(({ id }) => nameOf(store, id)),
    );
  }
}

/** While a relocation is pending here, another node may have applied its switch. */
function checkSettled({ name, placement }: StoreShards['definition']): void {
  if (placement?.pending !== undefined) throw new CutFailure(`the prefixes of the store ${name} are being changed`);
}

function nameOf({ definition }: StoreShards, transactionId: string): string {
  return `${definition.id}/${transactionId}`;
}
