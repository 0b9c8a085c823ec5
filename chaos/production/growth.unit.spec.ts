import { growthByRole, type Reading } from './growth.js';

const MINUTE_MS = 60_000;

/** The readings of one run of a gateway, a minute apart. */
const run = (process: string, pid: number, fromMinute: number, values: readonly number[]): Reading[] =>
  values.map((heap, i) => {
    return {
      atMs: (fromMinute + i) * MINUTE_MS,
      role: 'gateway',
      process,
      pid,
      ageMs: i * MINUTE_MS,
      sample: { heap },
    };
  });

describe('growthByRole', () => {
  it('shows a rise that a restart has reset, without the warm-up', () => {
    const readings = [
      ...run('a', 1, 0, [1, 10, 20, 30]),
      ...run('a', 2, 4, [1, 4]),
      ...run('b', 3, 0, [5, 5, 5, 5, 5, 3]),
    ];
    expect(growthByRole(readings.sort((a, b) => a.atMs - b.atMs))).toEqual([
      { role: 'gateway', gauge: 'heap', first: 5, last: 4, peak: 30, rise: { amount: 20, overMs: 2 * MINUTE_MS } },
    ]);
  });

  it('gives no rise unless a run has two warm readings', () => {
    expect(growthByRole([...run('a', 1, 0, [1, 2]), ...run('a', 2, 2, [3, 4])])[0].rise).toBeUndefined();
  });
});
