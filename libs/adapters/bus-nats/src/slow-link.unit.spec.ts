import { mock } from 'node:test';
import { SlowLinkWatch } from './slow-link.js';

/** Runs a watch on a mocked clock. `delayOf` gives the delay of each ping, by its number. */
function watching(delayOf: (ping: number) => number) {
  const seen = { pings: 0, reports: 0 };
  const flush = () => {
    const delayMs = delayOf(seen.pings++);
    return delayMs === 0 ? Promise.resolve() : new Promise((resolve) => setTimeout(resolve, delayMs));
  };
  const connection = { flush, getServer: () => 'n1', isClosed: () => false };
  const watch = new SlowLinkWatch(
    () => connection,
    () => seen.reports++,
  );
  /** With long turns, the timers of a whole turn fire together. */
  const run = async (ms: number, turnMs = 10): Promise<void> => {
    for (let left = ms; left > 0; left -= turnMs) {
      mock.timers.tick(turnMs);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  watch.suspect();
  return { watch, seen, run };
}

beforeEach(() => mock.timers.enable({ apis: ['setTimeout'] }));
afterEach(() => mock.timers.reset());

it.each([
  ['a slow link', () => 200],
  ['a link that loses packets', (ping: number) => (ping % 10 === 0 ? 200 : 0)],
])('reports %s, and stops pinging once it has recovered', async (_, delayOf) => {
  let isHealed = false;
  const { watch, seen, run } = watching((ping) => (isHealed ? 0 : delayOf(ping)));
  await run(3_000);
  expect(watch.delayMs).toBe(0);
  await run(5_000);
  expect(watch.delayMs).toBeGreaterThanOrEqual(190);
  expect(seen.reports).toBeGreaterThan(0);
  isHealed = true;
  await run(3_000);
  expect(watch.delayMs).toBe(0);
  await run(11_000);
  const { pings } = seen;
  await run(2_000);
  expect(seen.pings).toBe(pings);
});

it('does not take rare pauses for a relapse', async () => {
  let delayOf = (_ping: number) => 200;
  const { watch, seen, run } = watching((ping) => delayOf(ping));
  await run(8_000);
  delayOf = (ping) => (ping % 140 === 0 ? 200 : 0);
  await run(12_000);
  const { reports } = seen;
  await run(20_000);
  expect([watch.delayMs, seen.reports]).toEqual([0, reports]);
});

it.each([
  ['a single pause', (ping: number) => (ping === 0 ? 2_000 : 0), 10],
  ['long turns of this process', () => 1, 500],
])('ignores %s', async (_, delayOf, turnMs) => {
  const { watch, seen, run } = watching(delayOf);
  await run(1_500 * turnMs, turnMs);
  expect([watch.delayMs, seen.reports]).toEqual([0, 0]);
});
