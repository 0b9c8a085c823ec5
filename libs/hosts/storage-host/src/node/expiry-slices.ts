import type { Clock, TimerHandle, Timers } from '#libs/foundation/ports';
import type { FieldExpiryWalk } from '../keyspace/field-expiry-walk.js';
import type { NodeStores } from './node-stores.js';
import type { StorageOptions } from '../context/options.js';
import type { StoreShards } from '../stores/store-shards.js';

/** What a node gives of its time, about, to entries that have expired while many of them wait: a quarter, as Redis does. */
const TIME_SHARE = 1 / 4;
/** How long one slice takes, give or take a step, and the rest before the next one. */
const SLICE_MS = 2;
const REST_PER_SLICE = (1 - TIME_SHARE) / TIME_SHARE;
/** Where the node's turns are longer than a rest, the slices between them have their share of that, up to this time. */
const LONGEST_SLICE_MS = 4;
/** Entries of a store between two looks at the time. */
const STEP_ENTRIES = 64;

export interface ExpirySlicesParts {
  readonly ports: { readonly clock: Clock; readonly timers: Timers };
  readonly stores: NodeStores;
  readonly fields: Pick<FieldExpiryWalk, 'step'>;
  /** While the log takes no more, expired entries wait, as operations do. */
  readonly durability: { readonly isFull: boolean };
  readonly options: Pick<StorageOptions, 'expirySweepEntries'>;
  shardTimeMs(): number;
  /** Called after each slice: the end of a turn, whose events are complete. */
  afterSlice(): void;
}

/**
 * Active expiry in slices of time: one with each sweep, and while expired entries are left, further ones with rests in between. So
 * they go as fast as they come, and operations have most of the time. The walk of {@link LifetimeWalk} has its steps in them too.
 */
export class ExpirySlices {
  private next: TimerHandle | undefined;
  private isStopped = false;

  constructor(private readonly parts: ExpirySlicesParts) {}

  /** Runs a slice, unless one is due anyway. */
  run(): void {
    if (this.next === undefined && !this.isStopped) this.slice(SLICE_MS);
  }

  stop(): void {
    this.isStopped = true;
    this.next?.cancel();
  }

  private slice(durationMs: number): void {
    const { ports, durability, shardTimeMs, afterSlice } = this.parts;
    const { clock, timers } = ports;
    const endMs = clock.monotonicMs() + durationMs;
    const continues = !durability.isFull && this.collect(shardTimeMs(), () => clock.monotonicMs() >= endMs);
    this.next = undefined;
    afterSlice();
    if (!continues || this.isStopped) return;
    const endedAtMs = clock.monotonicMs();
    this.next = timers.after(SLICE_MS * REST_PER_SLICE, () => {
      const restedMs = clock.monotonicMs() - endedAtMs;
      this.slice(Math.min(restedMs / REST_PER_SLICE, LONGEST_SLICE_MS));
    });
  }

  /** A step for each store at least; whether there is more to do. */
  private collect(nowMs: number, isOver: () => boolean): boolean {
    const { stores, options } = this.parts;
    let unfinished: readonly StoreShards[] = [...stores.byId.values()];
    for (let left = options.expirySweepEntries; left > 0 && unfinished.length > 0; left -= STEP_ENTRIES) {
      const step = Math.min(left, STEP_ENTRIES);
      unfinished = unfinished.filter((store) => this.step(store, step, nowMs));
      if (isOver()) break;
    }
    return unfinished.length > 0;
  }

  /** Whether the store has more. */
  private step(store: StoreShards, maxEntries: number, nowMs: number): boolean {
    const { remover, lifetimes, tier } = this.parts.stores;
    const isFull = remover.collectExpired(store, maxEntries, nowMs) === maxEntries;
    const isWalking = lifetimes.step(store, maxEntries, nowMs);
    const hasFields = this.parts.fields.step(store, maxEntries, nowMs);
    const hasMore = isFull || isWalking || hasFields || store.engine.collector.isDue(nowMs);
    if (store.tier === undefined || tier === undefined || !tier.disk.keepsUp) return hasMore;
    remover.collectExpiredOnDisk(store, maxEntries, nowMs);
    return hasMore || store.tier.keys.collector.isDue(nowMs);
  }
}
