/**
 * The numerics of a merging t-digest (Dunning and Ertl, "Computing Extremely Accurate Quantiles Using t-Digests", 2019).
 *
 * A *position* is a number of observations, from 0 to the total. A centroid of one observation has its value from its
 * start to its end, and a heavier one at its middle. Values between those points are interpolated.
 */
import { firstWhere } from '../base/sketch.js';

/** Centroids in the order of their means. */
export class Centroids {
  readonly means: number[] = [];
  readonly weights: number[] = [];
  total = 0;
  /** The position at which each centroid starts. */
  private readonly starts: number[] = [];

  /** One centroid for each of the values, which it sorts. */
  static of(values: Float64Array): Centroids {
    const centroids = new Centroids();
    for (const value of values.sort()) centroids.append(value, 1);
    return centroids;
  }

  get length(): number {
    return this.means.length;
  }

  append(mean: number, weight: number): void {
    this.means.push(mean);
    this.weights.push(weight);
    this.starts.push(this.total);
    this.total += weight;
  }

  /** Returns both lists as one, in which neighbours are joined as far as the compression allows. */
  mergedWith(other: Centroids, compression: number): Centroids {
    const merged = new Centroids();
    const total = this.total + other.total;
    let [mean, weight] = [0, 0];
    for (let i = 0, j = 0; i < this.length || j < other.length;) {
      const isOwn = j === other.length || (i < this.length && this.means[i] <= other.means[j]);
      const nextMean = isOwn ? this.means[i] : other.means[j];
      const nextWeight = isOwn ? this.weights[i++] : other.weights[j++];
      if (weight > 0 && !mayJoin(merged.total, weight + nextWeight, total, compression)) {
        merged.append(mean, weight);
        weight = 0;
      }
      mean = weight === 0 ? nextMean : between(mean, nextMean, nextWeight / (weight + nextWeight));
      weight += nextWeight;
    }
    if (weight > 0) merged.append(mean, weight);
    return merged;
  }

  /** The list must not be empty, as for the following methods. */
  valueAt(position: number): number {
    const next = firstWhere(this.length, (i) => this.edgeOf(i, 1) > position);
    if (next === this.length) return this.means[next - 1];
    const to = this.edgeOf(next, 0);
    if (next === 0 || position >= to) return this.means[next];
    const from = this.edgeOf(next - 1, 1);
    return between(this.means[next - 1], this.means[next], (position - from) / (to - from));
  }

  /** Estimates the number of observations below a value, plus half of those that equal it. */
  positionOf(value: number): number {
    const { means, starts, length } = this;
    const next = firstWhere(length, (i) => means[i] >= value);
    if (next === length) return this.total;
    const above = firstWhere(length, (i) => means[i] > value);
    if (above > next) return (starts[next] + (above === length ? this.total : starts[above])) / 2;
    if (next === 0) return 0;
    // Halving keeps a huge difference finite.
    const scale = Number.isFinite(means[next] - means[next - 1]) ? 1 : 0.5;
    const share = (scale * value - scale * means[next - 1]) / (scale * means[next] - scale * means[next - 1]);
    return between(this.edgeOf(next - 1, 1), this.edgeOf(next, 0), share);
  }

  /** Estimates the mean of the observations between two different positions. */
  meanBetween(from: number, to: number): number {
    // A power of two keeps the sum finite without rounding it.
    const scale = 2 ** -Math.ceil(Math.log2(to - from));
    let sum = 0;
    for (const [i, start] of this.starts.entries()) {
      const weight = Math.min(start + this.weights[i], to) - Math.max(start, from);
      if (weight > 0) sum += this.means[i] * (weight * scale);
    }
    return sum / ((to - from) * scale);
  }

  /** The first (0) or last (1) position at which a centroid has its own value. */
  private edgeOf(i: number, side: 0 | 1): number {
    return this.starts[i] + (this.weights[i] === 1 ? side : this.weights[i] / 2);
  }
}

/**
 * Whether a centroid from `start` on may have this weight. It must satisfy two of the paper's scale functions: k1 keeps
 * the centroids near the median small, and k2 those in the tails. The first and the last observation stay alone.
 */
function mayJoin(start: number, weight: number, total: number, compression: number): boolean {
  const fromEdge = Math.min(start, total - start - weight) / total;
  const variance = fromEdge * (1 - fromEdge);
  const share = (weight * compression) / total;
  return share <= Math.PI * Math.sqrt(variance) && share <= 4 * Math.log(total) * variance;
}

/** The result is exact for equal ends, and never outside them. */
function between(low: number, high: number, share: number): number {
  return Math.min(Math.max(low * (1 - share) + high * share, low), high);
}
