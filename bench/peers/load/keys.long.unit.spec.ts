import { drawKeys, keyRange, shuffledKeys } from './keys.js';

describe('key sequences', () => {
  it('shuffle every key exactly once', () => {
    expect(shuffledKeys(500)).not.toEqual(keyRange(0, 500));
    expect(shuffledKeys(500).toSorted()).toEqual(keyRange(0, 500));
  });

  it.each([
    ['uniform', 0, 0.005],
    ['Zipf', 0.11, 0.15],
  ])('give the most frequent of 1,000 %s keys a share from %d to %d', (distribution, least, most) => {
    const counts = new Array(1_000).fill(0);
    for (const key of drawKeys(distribution, 1_000, 20_000)) counts[key]++;
    expect(counts).toHaveLength(1_000);
    expect(Math.max(...counts) / 20_000).toBeGreaterThan(least);
    expect(Math.max(...counts) / 20_000).toBeLessThan(most);
  });
});
