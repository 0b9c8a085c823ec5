import { backoffMs } from './backoff.js';

it('doubles the first delay up to the limit', () => {
  expect([0, 1, 2, 3, 4].map((retries) => backoffMs(retries, 100, 500))).toEqual([100, 200, 400, 500, 500]);
});

it('stays a number after any count of retries', () => {
  expect([backoffMs(5000, 1, 60_000), backoffMs(5000, 0, 60_000)]).toEqual([60_000, 0]);
});
