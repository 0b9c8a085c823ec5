import { availableParallelism } from 'node:os';
import { hasSpareMemory, jestWorkers } from '../../scripts/lib/test-workers.mjs';
import { STRIDE } from '../support/free-port.js';

const GIB = 2 ** 30;

it.each([
  [2, 23.5, 0, true],
  [2, 23.5, 8, false],
  [4, 15.6, 0, false],
])('%i cores with %d GiB and a limit of %i GiB have spare memory: %s', (cores, memoryGib, limitGib, expected) => {
  expect(hasSpareMemory({ cores, memoryBytes: memoryGib * GIB, limitBytes: limitGib * GIB })).toBe(expected);
});

describe('the number of Jest workers', () => {
  it.each([
    { cores: 1, memoryGib: 24, limitGib: 0, workers: 1 },
    { cores: 2, memoryGib: 23.5, limitGib: 0, workers: 2 },
    { cores: 2, memoryGib: 23.5, limitGib: 2 ** 34, workers: 2 },
    { cores: 4, memoryGib: 15.6, limitGib: 0, workers: 4 },
    { cores: 8, memoryGib: 7.7, limitGib: 0, workers: 2 },
    { cores: 8, memoryGib: 7.7, limitGib: 64, workers: 2 },
    { cores: 64, memoryGib: 256, limitGib: 8, workers: 2 },
    { cores: 64, memoryGib: 256, limitGib: 2, workers: 1 },
  ])('is $workers with $cores cores, $memoryGib GiB and a limit of $limitGib GiB', (row) => {
    const machine = { cores: row.cores, memoryBytes: row.memoryGib * GIB, limitBytes: row.limitGib * GIB };
    expect(jestWorkers(machine)).toBe(row.workers);
  });

  it('leaves each worker its own ports on a large machine', () => {
    expect(jestWorkers({ cores: 256, memoryBytes: 1024 * GIB, limitBytes: 0 })).toBe(STRIDE);
  });

  it('is taken from this machine by default', () => {
    expect(jestWorkers()).toBeGreaterThanOrEqual(1);
    expect(jestWorkers()).toBeLessThanOrEqual(availableParallelism());
  });
});
