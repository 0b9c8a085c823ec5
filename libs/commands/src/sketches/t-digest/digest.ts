/**
 * A t-digest as an array of little-endian f64: the mean and weight of each centroid, and then a buffer of observations.
 * An add appends to the buffer. A full buffer is merged into the centroids, and a read merges it without storing the result.
 */
import { FIELD_BYTES, integerIn, Sketch } from '../base/sketch.js';
import { Centroids } from './centroids.js';

/** Such a digest has 5 MB, which bounds the work of a read. */
export const MAX_COMPRESSION = 100_000;
const PAGE_NUMBERS = 8;
/** At a very low compression, the tails of many observations can have more centroids than the capacity. */
const SPARE_CENTROIDS = 256;
const FIELDS = {
  compression: integerIn(1, MAX_COMPRESSION),
  centroids: integerIn(0),
  buffered: integerIn(0),
  mergedWeight: integerIn(0),
  merges: integerIn(0),
  min: Number.isFinite,
  max: Number.isFinite,
};

class Digest extends Sketch<keyof typeof FIELDS> {
  /** The centroids and observations at which the buffer is merged. It is the same as in Redis. */
  get capacity(): number {
    return 6 * this.head.compression + 10;
  }

  get observations(): number {
    return this.head.mergedWeight + this.head.buffered;
  }

  add(value: number): void {
    const { head } = this;
    if (head.centroids + head.buffered >= this.capacity) this.setCentroids(this.centroids());
    if (this.observations === 0 || value < head.min) head.min = value;
    if (this.observations === 0 || value > head.max) head.max = value;
    this.write(2 * head.centroids + head.buffered++, value);
  }

  /** Returns the centroids of all observations. */
  centroids(): Centroids {
    const stored = this.storedCentroids();
    if (this.head.buffered === 0) return stored;
    return stored.mergedWith(Centroids.of(this.buffered()), this.head.compression);
  }

  /** Replaces the centroids, and empties the buffer. Its pages keep their bytes until they are used again. */
  setCentroids({ means, weights, length, total }: Centroids): void {
    for (let i = 0; i < length; i++) {
      this.write(2 * i, means[i]);
      this.write(2 * i + 1, weights[i]);
    }
    const [min, max] = [means.at(0) ?? 0, means.at(-1) ?? 0];
    Object.assign(this.head, { centroids: length, buffered: 0, mergedWeight: total, min, max });
    this.head.merges++;
  }

  override hasValidPages(): boolean {
    const { means, weights, total } = this.storedCentroids();
    const isInRange = (value: number): boolean => value >= this.head.min && value <= this.head.max;
    return (
      total === this.head.mergedWeight &&
      weights.every((weight) => Number.isInteger(weight) && weight > 0) &&
      means.every((mean, i) => isInRange(mean) && (i === 0 || mean >= means[i - 1])) &&
      this.buffered().every(isInRange)
    );
  }

  protected override layOut(): void {
    this.pageBytes = PAGE_NUMBERS * FIELD_BYTES;
    this.pageCount = Math.ceil((2 * (this.capacity + SPARE_CENTROIDS) + 1) / PAGE_NUMBERS);
  }

  protected override hasConsistentHeader(): boolean {
    const { centroids, buffered } = this.head;
    const fits = centroids <= this.capacity + SPARE_CENTROIDS && buffered <= Math.max(1, this.capacity - centroids);
    return fits && Number.isSafeInteger(this.observations);
  }

  private storedCentroids(): Centroids {
    const numbers = this.read(0, 2 * this.head.centroids);
    const centroids = new Centroids();
    for (let i = 0; i < numbers.length; i += 2) centroids.append(numbers[i], numbers[i + 1]);
    return centroids;
  }

  private buffered(): Float64Array {
    return this.read(2 * this.head.centroids, this.head.buffered);
  }

  private read(first: number, count: number): Float64Array {
    const numbers = new Float64Array(count);
    for (let i = 0, at = 0; i < count; i++, at += FIELD_BYTES) {
      if (i === 0 || (first + i) % PAGE_NUMBERS === 0) at = this.offsetOf(first + i);
      numbers[i] = this.copies.view.getFloat64(at, true);
    }
    return numbers;
  }

  private write(index: number, value: number): void {
    const at = this.offsetOf(index);
    this.copies.view.setFloat64(at, value, true);
    this.touch(at);
  }

  private offsetOf(index: number): number {
    return this.page(Math.floor(index / PAGE_NUMBERS)) + (index % PAGE_NUMBERS) * FIELD_BYTES;
  }
}

export const digest = new Digest(FIELDS);
export const source = new Digest(FIELDS);
