/**
 * A t-digest as an array of little-endian f64: the mean and weight of each centroid, and then a buffer of observations.
 * An add appends to the buffer. A full buffer is merged into the centroids, and a read merges it without storing the result.
 */
import { FIELD_BYTES, Sketch } from '../base/sketch.js';
import { Centroids } from './centroids.js';

/** The fields of the header. */
export const COMPRESSION = 0;
export const CENTROIDS = 1;
export const BUFFERED = 2;
export const MERGED_WEIGHT = 3;
export const MERGES = 4;
export const MIN = 5;
export const MAX = 6;

/** The start of every error of the type, as in Redis. */
export const ERR = 'ERR T-Digest:';
/** Such a digest has 5 MB, which bounds the work of a read. */
export const MAX_COMPRESSION = 100_000;
const PAGE_NUMBERS = 8;
/** At a very low compression, the tails of many observations can have more centroids than the capacity. */
const SPARE_CENTROIDS = 256;

export class Digest extends Sketch {
  constructor() {
    super(MAX + 1);
  }

  /** The centroids and observations at which the buffer is merged. It is the same as in Redis. */
  get capacity(): number {
    return 6 * this.get(COMPRESSION) + 10;
  }

  get observations(): number {
    return this.get(MERGED_WEIGHT) + this.get(BUFFERED);
  }

  add(value: number): void {
    if (this.get(CENTROIDS) + this.get(BUFFERED) >= this.capacity) this.setCentroids(this.centroids());
    const isFirst = this.observations === 0;
    if (isFirst || value < this.get(MIN)) this.set(MIN, value);
    if (isFirst || value > this.get(MAX)) this.set(MAX, value);
    this.write(2 * this.get(CENTROIDS) + this.get(BUFFERED), value);
    this.set(BUFFERED, this.get(BUFFERED) + 1);
  }

  /** Returns the centroids of all observations. */
  centroids(): Centroids {
    const stored = this.storedCentroids();
    if (this.get(BUFFERED) === 0) return stored;
    return stored.mergedWith(Centroids.of(this.buffered()), this.get(COMPRESSION));
  }

  /** Replaces the centroids, and empties the buffer. Its pages keep their bytes until they are used again. */
  setCentroids({ means, weights, length, total }: Centroids): void {
    for (let i = 0; i < length; i++) {
      this.write(2 * i, means[i]);
      this.write(2 * i + 1, weights[i]);
    }
    this.set(CENTROIDS, length);
    this.set(BUFFERED, 0);
    this.set(MERGED_WEIGHT, total);
    this.set(MERGES, this.get(MERGES) + 1);
    this.set(MIN, means.at(0) ?? 0);
    this.set(MAX, means.at(-1) ?? 0);
  }

  override hasValidPages(): boolean {
    const { means, weights, total } = this.storedCentroids();
    const isInRange = (value: number): boolean => value >= this.get(MIN) && value <= this.get(MAX);
    return (
      total === this.get(MERGED_WEIGHT) &&
      weights.every((weight) => Number.isInteger(weight) && weight > 0) &&
      means.every((mean, i) => isInRange(mean) && (i === 0 || mean >= means[i - 1])) &&
      this.buffered().every(isInRange)
    );
  }

  protected override layOut(): void {
    this.pageBytes = PAGE_NUMBERS * FIELD_BYTES;
    this.pageCount = Math.ceil((2 * (this.capacity + SPARE_CENTROIDS) + 1) / PAGE_NUMBERS);
  }

  protected override hasValidHeader(): boolean {
    return (
      this.isInteger(COMPRESSION, 1, MAX_COMPRESSION) &&
      this.isInteger(CENTROIDS, 0, this.capacity + SPARE_CENTROIDS) &&
      this.isInteger(BUFFERED, 0, Math.max(1, this.capacity - this.get(CENTROIDS))) &&
      this.isInteger(MERGED_WEIGHT, 0, Number.MAX_SAFE_INTEGER - this.get(BUFFERED)) &&
      this.isInteger(MERGES, 0) &&
      Number.isFinite(this.get(MIN)) &&
      Number.isFinite(this.get(MAX))
    );
  }

  private storedCentroids(): Centroids {
    const numbers = this.read(0, 2 * this.get(CENTROIDS));
    const centroids = new Centroids();
    for (let i = 0; i < numbers.length; i += 2) centroids.append(numbers[i], numbers[i + 1]);
    return centroids;
  }

  private buffered(): Float64Array {
    return this.read(2 * this.get(CENTROIDS), this.get(BUFFERED));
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

export const digest = new Digest();
