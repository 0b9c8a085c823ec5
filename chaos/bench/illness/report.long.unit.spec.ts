import { type Latencies, recoveryMs } from './report.js';

describe('the time to recover', () => {
  it.each([
    ['ignores a single fast second', [400, 9, 400, 20, 9, 9], 3_000],
    ['ignores a single slow second afterwards', [400, 9, 9, 9, 50, 9], 1_000],
    ['does not end before the illness takes effect', [9, 9, 9, 400, 400, 400], Infinity],
  ])('%s', (_title, p99BySecondMs, expectedMs) => {
    expect(recoveryMs({ healthy: { p99Ms: 10 }, p99BySecondMs } as Latencies)).toBe(expectedMs);
  });
});
