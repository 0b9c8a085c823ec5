import { LogPosition } from '#libs/tools/keys';
import { restMs } from './schedule.js';

describe('an archiver', () => {
  it('lengthens the interval after a slow point', () => {
    expect([1_000, 8_000, 600_000].map((tookMs) => restMs(tookMs, { everyMs: 10_000, keepMs: 0 }))).toEqual([
      9_000, 8_000, 60_000,
    ]);
  });

  it.each([
    ['the same primary', '3 7 3:12', true],
    ['a restart in the same epoch', '3 8 3:12 3:12', false],
    ['a failover', '4 8 4:20 3:10 4:20', true],
    ['a failover that lost a write', '4 8 4:20 3:9 4:20', false],
    ['a primary that does not know the epoch', '5 8 5:20 4:15 5:20', false],
  ])('knows whether it can continue after %s', (_, line, continues) => {
    expect(new LogPosition(line).continues(new LogPosition('3 7 3:10'))).toBe(continues);
  });
});
