import { runLimits } from './execution-limits.js';

it.each([
  [0, { runMs: 10_000, acrossMs: 30_000 }],
  [100, { runMs: 100, luaMs: 1_000, acrossMs: 7_000 }],
])('derives the limits from a max_run_ms of %i', (maxRunMs, limits) => {
  expect(runLimits({ maxRunMs, lockWaitMs: 5_000 })).toMatchObject(limits);
});
