import type { Clock, TimerHandle, Timers } from '#libs/foundation/ports';
import type { FieldExpiryWalk } from '../keyspace/field-expiry-walk.js';
import { sweepStrays } from '../keyspace/stray-sweep.js';
import type { NodeStores } from './node-stores.js';
import type { StorageOptions } from '../context/options.js';
import type { StoreShards } from '../stores/store-shards.js';

/** The approximate share of time that active expiry gets while it has a backlog: a quarter, as in Redis. */
const TIME_SHARE = 1 / 4;
/** The duration of one slice, which may overrun by a step. */
const SLICE_MS = 2;
const PAUSE_PER_SLICE = (1 - TIME_SHARE) / TIME_SHARE;
/** If long turns delay a slice, it gets its share of the delay too, up to this duration. */
const LONGEST_SLICE_MS = 4;
/** The entries per store between two clock readings. */
const STEP_ENTRIES = 64;

export interface ExpirySlicesParts {
  readonly ports: { readonly clock: Clock; readonly timers: Timers };
  readonly stores: NodeStores;
  readonly fields: Pick<FieldExpiryWalk, 'step'>;
  /** While the log is full, expiry waits, as operations do. On a full disk it waits too, to spare the reserve. */
  readonly durability: { readonly isFull: boolean; readonly disk?: { readonly isFull: boolean } | undefined };
  readonly options: Pick<StorageOptions, 'expirySweepEntries'>;
  shardTimeMs(): number;
  /** Called after each slice to end the turn. */
  afterSlice(): void;
}

/**
 * Runs active expiry in time slices: one per sweep, and further ones with pauses in between while expired entries
 * remain. So expiry keeps up and operations still get most of the time. The slices also run the steps of {@link
 * LifetimeWalk} and of {@link sweepStrays}.
 */
export class ExpirySlices {
  private next: TimerHandle | undefined;
  private isStopped = false;

  constructor(private readonly parts: ExpirySlicesParts) {}

  /** Runs a slice, unless one is already scheduled. */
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
    const mustWait = durability.isFull || durability.disk?.isFull === true || this.parts.stores.fullGroups.size > 0;
    const continues = !mustWait && this.collect(shardTimeMs(), () => clock.monotonicMs() >= endMs);
    this.next = undefined;
    afterSlice();
    if (!continues || this.isStopped) return;
    this.parts.stores.statistics.cappedExpirySlices++;
    const endedAtMs = clock.monotonicMs();
    this.next = timers.after(SLICE_MS * PAUSE_PER_SLICE, () => {
      const pausedMs = clock.monotonicMs() - endedAtMs;
      this.slice(Math.min(pausedMs / PAUSE_PER_SLICE, LONGEST_SLICE_MS));
    });
  }

  /** Runs at least one step per store. Returns true if work remains. */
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

  /** Returns true if work remains in the store. */
  private step(store: StoreShards, maxEntries: number, nowMs: number): boolean {
    const { remover, lifetimes, tier } = this.parts.stores;
    const isFull = remover.collectExpired(store, maxEntries, nowMs) === maxEntries;
    const isWalking = lifetimes.step(store, maxEntries, nowMs);
    const hasFields = this.parts.fields.step(store, maxEntries, nowMs);
    const hasMore =
      sweepStrays(store, this.parts.stores.events) ||
      isFull ||
      isWalking ||
      hasFields ||
      store.engine.collector.isDue(nowMs);
    if (store.tier === undefined || tier === undefined || !tier.disk.keepsUp) return hasMore;
    remover.collectExpiredOnDisk(store, maxEntries, nowMs);
    return hasMore || store.tier.keys.collector.isDue(nowMs);
  }
}
