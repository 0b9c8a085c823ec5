// Fills filters to their capacity, and counts the false positives among items that were never added.
import { StorageBench } from '../testing/storage-bench.support.spec.js';

const BATCH = 5_000;

/** Returns how many of the items get the reply 1. */
function countOnes(bench: StorageBench, command: string, prefix: string, from: number, count: number): number {
  let ones = 0;
  for (let start = from; start < from + count; start += BATCH) {
    const items = Array.from({ length: Math.min(BATCH, from + count - start) }, (_, i) => `${prefix}:${start + i}`);
    ones += bench.runWords([command, 'f', ...items]).split(':1').length - 1;
  }
  return ones;
}

describe('the measured error rate', () => {
  const filters = [
    { rate: 0.25, capacity: 20_000, option: 'NONSCALING', items: 20_000, probes: 20_000 },
    { rate: 0.01, capacity: 100, option: 'NONSCALING', items: 100, probes: 50_000 },
    { rate: 0.01, capacity: 100_000, option: 'NONSCALING', items: 100_000, probes: 100_000 },
    { rate: 0.001, capacity: 50_000, option: 'NONSCALING', items: 50_000, probes: 500_000 },
    { rate: 0.01, capacity: 100, option: 'EXPANSION 2', items: 102_300, probes: 100_000 },
    { rate: 0.01, capacity: 1_000, option: 'EXPANSION 1', items: 20_000, probes: 50_000 },
    { rate: 0.001, capacity: 1_000, option: 'EXPANSION 4', items: 85_000, probes: 200_000 },
  ];

  it.each(filters)(
    'is within $rate for $items items, from a capacity of $capacity with $option',
    ({ rate, capacity, option, items, probes }) => {
      const bench = new StorageBench(16 * 1024 * 1024);
      bench.run(`BF.RESERVE f ${rate} ${capacity} ${option}`);
      let offered = 0;
      for (let missing = items; missing > 0;) {
        const added = countOnes(bench, 'BF.MADD', 'user', offered, missing);
        offered += missing;
        missing -= added;
      }
      expect(bench.run('BF.INFO f CAPACITY')).toBe(`*1\r\n:${items}\r\n`);
      expect(countOnes(bench, 'BF.MEXISTS', 'user', 0, offered)).toBe(offered);
      const measured = countOnes(bench, 'BF.MEXISTS', 'user', offered, probes) / probes;
      expect(measured).toBeLessThanOrEqual(rate);
      // A much lower rate would mean wasted memory.
      expect(measured).toBeGreaterThan(rate / 4);
    },
    60_000,
  );
});
