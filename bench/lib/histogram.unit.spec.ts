import { Histogram } from './histogram.js';
import { percentile } from './statistics.js';
import { Xorshift } from './xorshift.js';

function histogramOf(values) {
  const histogram = new Histogram();
  for (const ms of values) histogram.record(ms);
  return histogram;
}

describe('Histogram', () => {
  it('is exact below 256 µs', () => {
    const histogram = histogramOf([0.001, 0.127, 0.128, 0.255]);
    expect([25, 50, 75, 100].map((percent) => histogram.percentileMs(percent))).toEqual([0.001, 0.127, 0.128, 0.255]);
  });

  it('is never below the exact percentile, and at most 1 % above it', () => {
    const rng = new Xorshift(99);
    const values = Array.from({ length: 2_001 }, () => Math.round(10 ** (8 * rng.next())) / 1_000);
    const histogram = histogramOf(values);
    for (const percent of [0, 1, 10, 30, 50, 70, 90, 99, 99.9, 100]) {
      const exact = percentile(values, percent);
      expect(histogram.percentileMs(percent)).toBeGreaterThanOrEqual(exact);
      expect(histogram.percentileMs(percent)).toBeLessThanOrEqual(1.01 * exact);
    }
  });

  it('leaves exactly one of 1,000 values above the p99.9', () => {
    expect(histogramOf([...new Array(999).fill(0.1), 50]).percentileMs(99.9)).toBe(0.1);
    expect(histogramOf([...new Array(998).fill(0.1), 0.2, 50]).percentileMs(99.9)).toBe(0.2);
  });

  it('counts values outside its range', () => {
    const histogram = histogramOf([-1, 1e12]);
    expect(histogram.count).toBe(2);
    expect(histogram.percentileMs(50)).toBe(0);
    expect(histogram.percentileMs(100)).toBeGreaterThan(2_000_000);
  });

  it('adds the counts of another histogram', () => {
    const histogram = histogramOf([0.1]);
    histogram.add(new Histogram(histogramOf([0.2, 0.2]).counts));
    expect([histogram.count, histogram.percentileMs(50)]).toEqual([3, 0.2]);
  });

  it('has no percentile without values', () => {
    expect(() => new Histogram().percentileMs(50)).toThrow(RangeError);
  });
});
