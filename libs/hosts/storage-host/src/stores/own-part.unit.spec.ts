import fc from 'fast-check';
import { OwnPart } from './own-part.js';

const PARTITIONS = 32;
const PRIMARIES = 3;
const LIMIT = 1_000_000;

/**
 * Returns how many entries each primary may evict, given each partition's entry count. Every node has all partitions.
 */
function excesses(counts: readonly number[], usedBytes: number): readonly number[] {
  return Array.from({ length: PRIMARIES }, (_, primary) => {
    const engine = {
      partitionCount: PARTITIONS,
      usedBytes,
      policy: { name: 'sieve', scope: 'all' } as const,
      count: (partition: number) => counts[partition] ?? 0,
      expiringCount: () => 0,
      collector: { isOwn: (partition: number) => partition % PRIMARIES === primary },
    };
    return new OwnPart(engine, new Float64Array(PARTITIONS), new Uint8Array(PARTITIONS).fill(1), true).excess(LIMIT);
  });
}

describe('the parts of several primaries in a store above its limit', () => {
  it('always leave one of them something to evict, however few partitions have entries', () => {
    const count = fc.oneof(fc.constant(0), { weight: 8, arbitrary: fc.nat(200) }, fc.nat(100_000));
    const counts = fc.array(count, { minLength: 1, maxLength: PARTITIONS, size: 'max' });
    fc.assert(
      fc.property(counts, fc.integer({ min: LIMIT + 1, max: 4 * LIMIT }), (entries, usedBytes) => {
        const total = entries.reduce((sum, count) => sum + count, 0);
        fc.pre(total > 0);
        const parts = excesses(entries, usedBytes);
        expect(Math.max(...parts)).toBeGreaterThan(0);
        expect(parts.reduce((sum, part) => sum + part, 0)).toBeLessThanOrEqual(total);
      }),
    );
  });

  it('follow the ordinary partitions if one partition is large', () => {
    const evicting = (ownCount: number): boolean[] => {
      const counts = Array.from({ length: PARTITIONS }, (_, i) => (i % PRIMARIES === 0 ? ownCount : 100));
      return excesses(counts.with(0, 3_000), LIMIT + 1).map((excess) => excess > 0);
    };
    expect(evicting(100)).toEqual([true, false, false]);
    expect(evicting(30)).toEqual([false, true, true]);
  });

  it('are evicted one at a time if there are few entries, so that some stay', () => {
    expect(excesses([1, 1, 1], 1.5 * LIMIT)).toEqual([1, 0, 0]);
    expect(excesses([0, 1, 1], 1.1 * LIMIT)).toEqual([0, 1, 0]);
  });
});
