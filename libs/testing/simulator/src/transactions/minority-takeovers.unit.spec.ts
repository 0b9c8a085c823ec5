import { affects } from './minority-takeovers.js';

describe('a takeover of partition 3 that lost records between 100 and 200 ms', () => {
  const takeover = { partition: 3, fromMs: 100, untilMs: 200 };

  it.each([
    ['affects a request that ends in that time', 3, 90, 110, 'ok', true],
    ['affects a request that begins in that time', 3, 190, 210, 'ok', true],
    ['affects an earlier request with an unknown outcome', 3, 80, 90, 'unknown', true],
    ['does not affect another partition', 4, 140, 160, 'ok', false],
    ['does not affect an earlier request that succeeded', 3, 80, 90, 'ok', false],
    ['does not affect a later request', 3, 210, 220, 'unknown', false],
  ] as const)('%s', (_, partition, invokeMs, returnMs, outcome, expected) => {
    expect(affects(takeover, partition, { invokeMs, returnMs, outcome })).toBe(expected);
  });
});
