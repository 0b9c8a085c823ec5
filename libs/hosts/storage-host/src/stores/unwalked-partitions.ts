/** How far a partition has been looked through. */
export interface WalkPlace {
  /** The hash prefix that comes next. */
  prefix: number;
  /** When the walk heard of it; 0 until its next step. */
  sinceMs: number;
}

/** Partitions with entries that may have no end yet by their store's longest lifetime: what {@link LifetimeWalk} has before it. */
export class UnwalkedPartitions {
  private readonly places = new Map<number, WalkPlace>();
  private hasNew = false;

  get size(): number {
    return this.places.size;
  }

  /** From its beginning, also where it has been looked through in part. */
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

  /** The partition that is next; undefined where none is left. All of them are known from `nowMs` on. */
  next(nowMs: number): readonly [partition: number, place: WalkPlace] | undefined {
    if (this.hasNew) for (const place of this.places.values()) place.sinceMs ||= nowMs;
    this.hasNew = false;
    return this.places.entries().next().value;
  }
}
