import fc from 'fast-check';
import { LatencyHistogram } from './latency-histogram.js';

describe('LatencyHistogram', () => {
  it('returns 0 before anything was recorded', () => {
    expect(new LatencyHistogram('coarse').quantileMicros(0.99)).toBe(0);
  });

  it('returns quantiles within a factor of two', () => {
    const time = fc.double({ min: 0.0005, max: 2000, noNaN: true });
    fc.assert(
      fc.property(fc.array(time, { minLength: 1 }), fc.double({ min: 0, max: 1, noNaN: true }), (times, quantile) => {
        const histogram = new LatencyHistogram('coarse');
        for (const ms of times) histogram.record(ms, 1);
        const exact = times.toSorted((a, b) => a - b)[Math.max(0, Math.ceil(quantile * times.length) - 1)];
        const answer = histogram.quantileMicros(quantile) / 1000;
        expect(answer).toBeGreaterThanOrEqual(exact * 0.999);
        expect(answer).toBeLessThanOrEqual(exact * 2.001);
      }),
    );
  });

  it('weights by the operations of a batch, and accepts any duration', () => {
    const histogram = new LatencyHistogram('coarse');
    histogram.record(0, 90);
    histogram.record(1, 9);
    histogram.record(1e12, 1);
    expect(histogram.quantileMicros(0.5)).toBe(0.5);
    expect(histogram.quantileMicros(0.95)).toBe(1024);
    expect(histogram.quantileMicros(1)).toBe(2 ** 22);
  });

  it('counts a duration below 2^i half microseconds in the coarse bucket i, as HC.STOREREPORT shows it', () => {
    const histogram = new LatencyHistogram('coarse');
    for (let i = 0; i < 24; i++) histogram.record(0.0005 * 2 ** i * 0.99, i + 1);
    expect([...histogram.counts]).toEqual(Array.from({ length: 24 }, (_, i) => i + 1));
  });

  it('has fine buckets whose limit is above the value by at most an eighth', () => {
    for (let micros = 0.5; micros < 2 ** 30; micros = Math.floor(micros * 1.07) + 1.5) {
      const histogram = new LatencyHistogram('fine');
      histogram.record(micros / 1000, 1);
      const [[limit]] = histogram.buckets();
      expect(limit > micros && limit <= micros * 1.125 + 1).toBe(true);
    }
  });
});
