import type { Sample } from './aggregators.js';
import { Samples } from './chunk-codec.js';
import { FIRST_CHUNK, series } from './series.js';

export type Direction = 1 | -1;

/** Walks over the samples of the open series in either direction, and decodes one chunk at a time. */
export class SampleCursor {
  /** The current chunk, and the cursor's place in it. */
  readonly samples = new Samples();
  index = 0;
  private rank = -1;
  private appended: ArrayLike<number> | undefined = undefined;

  /** `appended` is the time and value of a sample after the newest one. */
  open(appended?: ArrayLike<number>): this {
    this.appended = appended;
    this.rank = -1;
    return this;
  }

  /** Moves to the sample at a time, or else to the next one in the direction. Returns false if there is none. */
  seek(time: number, direction: Direction): boolean {
    this.load(series.rankAt(time));
    this.index = direction === 1 ? this.samples.countBelow(time) : this.samples.countBelow(time + 1) - 1;
    return this.settle(direction);
  }

  /** Call this after changing {@link index}. Continues in the next chunk if necessary, and returns false at the end. */
  settle(direction: Direction): boolean {
    while (this.index < 0 || this.index >= this.samples.count) {
      const rank = this.rank + direction;
      if (rank < FIRST_CHUNK || rank > series.endRank) return false;
      this.load(rank);
      this.index = direction === 1 ? 0 : this.samples.count - 1;
    }
    return true;
  }

  /** Returns the sample that {@link seek} finds, or with `skipsNaN` the next one that is a number. */
  sampleFrom(time: number, direction: Direction, skipsNaN = false): Sample | undefined {
    for (let isFound = this.seek(time, direction); isFound; isFound = this.settle(direction)) {
      const value = this.samples.values[this.index];
      if (!skipsNaN || !Number.isNaN(value)) return { time: this.samples.times[this.index], value };
      this.index += direction;
    }
    return undefined;
  }

  private load(rank: number): void {
    const { samples, appended } = this;
    if (rank === this.rank) return;
    this.rank = rank;
    samples.count = 0;
    series.decode(rank, samples);
    if (rank === series.endRank && appended !== undefined) samples.add(appended[0], appended[1]);
  }
}

/** Serves a lookup or a walk that needs no other cursor meanwhile. */
export const cursor = new SampleCursor();
