import { leaseRisk, measureCpuShare } from './pause-guard.js';

describe('the pause guard', () => {
  it.each([
    ['cpu', 1, false],
    ['cpu', 0.5, false],
    ['cpu', 0.25, true],
    ['heap', 0.25, false],
    ['heap', 0, true],
  ] as const)('judges a %s profile at a CPU share of %d', (type, share, isRefused) => {
    expect(leaseRisk(type, share)).toEqual(isRefused ? expect.stringContaining(`only ${share * 100} %`) : undefined);
  });

  it('measures a share of one core', async () => {
    const share = await measureCpuShare();
    expect(share).toBeGreaterThan(0);
    expect(share).toBeLessThanOrEqual(1);
  });
});
