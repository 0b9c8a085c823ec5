/**
 * Tracks the leases that owners have granted this node. For each partition that it leads, the holder knows until when a
 * majority of owners is certain not to seal. A lease counts from the time its request was sent, on this node's clock.
 */
import { OWNERSHIP_BOUNDS, type OwnershipTimes } from './bounds.js';
import type { OwnershipRules } from './rules.js';

const { maxOwners, maxRounds } = OWNERSHIP_BOUNDS;

/** A promise is ignored unless it is this much newer than the last one, because under load every frame brings one. */
const GRAIN_MS = 5;

interface Led {
  readonly partition: number;
  readonly epoch: number;
  readonly owners: readonly string[];
}

export class LeaseHolder {
  /**
   * By partition: reads that must see all committed writes may be served before this time. -Infinity if this node does
   * not lead the partition.
   */
  readonly validUntilMs: Float64Array;
  /** For each owner of a partition, the send time of the newest request that it has acknowledged. */
  private readonly sentAtMs: Float64Array;
  private readonly led = new Map<number, Led>();
  private readonly roundStartsMs = new Float64Array(maxRounds);
  private round = 0;
  private readonly sorted = new Float64Array(maxOwners);

  constructor(
    partitionCount: number,
    private readonly times: OwnershipTimes,
    private readonly rules: OwnershipRules,
  ) {
    this.validUntilMs = new Float64Array(partitionCount).fill(-Infinity);
    this.sentAtMs = new Float64Array(partitionCount * maxOwners);
  }

  /** Starts leading a partition, without any lease yet. */
  lead(partition: number, epoch: number, owners: readonly string[]): void {
    this.led.set(partition, { partition, epoch, owners });
    this.sentAtMs.fill(-Infinity, partition * maxOwners, (partition + 1) * maxOwners);
    this.validUntilMs[partition] = -Infinity;
  }

  resign(partition: number): void {
    this.led.delete(partition);
    this.validUntilMs[partition] = -Infinity;
  }

  /** Whether leases from a majority of the owners are valid. Costs one array lookup. */
  holds(partition: number, nowMs: number): boolean {
    return nowMs < this.validUntilMs[partition];
  }

  /** Records that an owner acknowledged a message sent at `sentAtMs`. Other epochs and non-owners are ignored. */
  onPromise(partition: number, epoch: number, owner: string, sentAtMs: number, nowMs: number): void {
    const led = this.led.get(partition);
    if (led === undefined || led.epoch !== epoch) return;
    const slot = led.owners.indexOf(owner);
    if (slot < 0) return;
    const at = partition * maxOwners + slot;
    const fromMs = this.rules.promisedFrom(sentAtMs, nowMs);
    if (fromMs < this.sentAtMs[at] + GRAIN_MS) return;
    this.sentAtMs[at] = fromMs;
    this.validUntilMs[partition] =
      this.atMajority(partition, led.owners.length) + this.rules.reliesOnFor(this.times.leaseMs);
  }

  /** Returns all partitions that this node leads, for a round of renewals. */
  partitions(): IterableIterator<Led> {
    return this.led.values();
  }

  /** Returns the latest send time that a majority of the owners has acknowledged. */
  private atMajority(partition: number, owners: number): number {
    const { sorted, sentAtMs } = this;
    for (let slot = 0; slot < owners; slot++) {
      const ms = sentAtMs[partition * maxOwners + slot];
      let at = slot;
      for (; at > 0 && sorted[at - 1] < ms; at--) sorted[at] = sorted[at - 1];
      sorted[at] = ms;
    }
    return sorted[owners >>> 1];
  }

  /** Starts a round of renewals and returns the number that its requests carry. */
  beginRound(nowMs: number): number {
    this.round = (this.round + 1) >>> 0;
    this.roundStartsMs[this.round % maxRounds] = nowMs;
    return this.round;
  }

  /** Returns when a round was sent, or undefined if the round is too old or never existed. */
  roundStart(round: number): number | undefined {
    const age = this.round - round;
    return age < 0 || age >= maxRounds || round === 0 ? undefined : this.roundStartsMs[round % maxRounds];
  }
}
