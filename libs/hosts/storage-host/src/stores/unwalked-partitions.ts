/** The progress of the walk in one partition. */
export interface WalkPlace {
  /** The next hash prefix. */
  prefix: number;
  /** When the walk first saw the partition. 0 until its next step. */
  sinceMs: number;
}

/**
 * The work queue of {@link LifetimeWalk}: partitions with entries to which the store's maximum TTL may not have been
 * applied yet.
 */
export class UnwalkedPartitions {
  private readonly places = new Map<number, WalkPlace>();
  private hasNew = false;

  get size(): number {
    return this.places.size;
  }

  has(partition: number): boolean {
    return this.places.has(partition);
  }

  /** Queues a partition from its beginning, even if it has been partly walked. */
  add(partition: number): void {
    this.places.set(partition, { prefix: 0, sinceMs: 0 });
    this.hasNew = true;
  }

  delete(partition: number): void {
    this.places.delete(partition);
  }

  clear(): void {
    this.places.clear();
  }

  /**
   * Returns the next partition, or undefined if none is left. Newly added partitions get `nowMs` as their start time.
   */
  next(nowMs: number): readonly [partition: number, place: WalkPlace] | undefined {
    if (this.hasNew) for (const place of this.places.values()) place.sinceMs ||= nowMs;
    this.hasNew = false;
    return this.places.entries().next().value;
  }
}
