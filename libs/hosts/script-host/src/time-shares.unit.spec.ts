import { TimeShares } from './time-shares.js';

/** Returns the part of a minute that each busy store gets. The store 0 has one instant command per `visitMs`. */
function partsOf(runsMs: readonly number[], visitMs = Infinity): number[] {
  const shares = new TimeShares();
  const usedMs = runsMs.map(() => 0);
  for (let nowMs = 0, visitAtMs = visitMs; nowMs < 60_000; nowMs += 0.25) {
    runsMs.forEach((runMs, i) => {
      shares.enter(i + 1);
      if (shares.pauseMs(nowMs) > 0) return;
      shares.onEnd((nowMs += runMs));
      usedMs[i] += runMs;
    });
    if (nowMs < visitAtMs) continue;
    shares.enter(0);
    visitAtMs = nowMs + visitMs;
  }
  return usedMs.map((ms) => ms / 60_000);
}

it.each([1, 50, 1_100])('never pauses a store that is alone, with runs of %i ms', (runMs) => {
  expect(partsOf([runMs])[0]).toBeGreaterThanOrEqual(runMs / (runMs + 0.25));
});

it.each([1, 50, 1_100])('gives half of the time to runs of %i ms while another store waits', (runMs) => {
  expect(partsOf([runMs], 10)[0]).toBeCloseTo(0.5, 1);
});

it('takes little from short runs for a store that is rarely used', () => {
  expect(partsOf([5], 5_000)[0]).toBeGreaterThan(0.9);
});

it('leaves time for a third store beside two with long runs', () => {
  const [first, second] = partsOf([1_100, 1_100], 10);
  expect(first + second).toBeLessThan(0.7);
});
