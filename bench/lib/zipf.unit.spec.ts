import { Xorshift } from './xorshift.js';
import { zipf } from './zipf.js';

describe('zipf', () => {
  it.each([0, 0.99, 2])('draws each rank with its probability at the exponent %d', (exponent) => {
    const draws = 50_000;
    const draw = zipf(10, exponent, new Xorshift(12_345));
    const counts = new Array(10).fill(0);
    for (let i = 0; i < draws; i++) counts[draw()]++;
    const weights = counts.map((_, rank) => 1 / (rank + 1) ** exponent);
    const total = weights.reduce((sum, weight) => sum + weight);
    expect(counts).toHaveLength(10);
    for (const [rank, count] of counts.entries()) {
      const expected = (draws * weights[rank]) / total;
      expect(Math.abs(count - expected)).toBeLessThan(4 * Math.sqrt(expected));
    }
  });
});
