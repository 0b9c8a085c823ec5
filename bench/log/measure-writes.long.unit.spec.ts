import { shareOfOff, type WriteRuns } from './measure-writes.js';

const runsOf = (...rates: number[]): WriteRuns['runs'] =>
  rates.map((perSecond) => ({ perSecond, cpuMicros: 1, writtenBytes: 1 }));

describe('the share that a server keeps of its throughput without a log', () => {
  it('is the median of the shares of each round', () => {
    const results: readonly WriteRuns[] = [
      { server: 'redis', sync: 'off', runs: runsOf(1, 1, 1) },
      { server: 'hypercache', sync: 'off', runs: runsOf(100, 10, 1_000) },
      { server: 'hypercache', sync: 'everysec', runs: runsOf(90, 5, 800) },
    ];
    expect(shareOfOff(results, 'hypercache', 'everysec')).toBe(0.8);
    expect(shareOfOff(results, 'hypercache', 'off')).toBe(1);
  });
});
