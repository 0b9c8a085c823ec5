import { LogPosition, maySplitFlush } from './log-position.js';

it.each([
  ['no flush', 'keys=5', 'keys=5', false],
  ['a complete flush', 'keys=1 flush_age_ms=20', 'keys=1 flush_age_ms=25', false],
  ['a flush that has not reached a node', 'keys=0 flush_age_ms=20', 'keys=5', true],
  ['the same after an earlier flush', 'keys=0 flush_age_ms=20', 'keys=5 flush_age_ms=5000', true],
  [
    'a flush that reached a node after the cut',
    'keys=0 flush_age_ms=20',
    'keys=5 flush_age_ms=90 flushed_later=1',
    true,
  ],
  ['a flush only after the cut', 'keys=5 flushed_later=1', 'keys=5', false],
  ['an old flush that a restarted node does not know', 'keys=5 flush_age_ms=60000', 'keys=5', false],
])('judges %s', (_, first, second, isSplit) => {
  expect(maySplitFlush([first, second].map((details) => new LogPosition(`1 7 0:9 ${details}`)))).toBe(isSplit);
});

it.each([
  ['more writes', '1 7 1:200 1:200 inherited=0', false],
  ['a failover', '2 8 2:105 1:100 2:105 inherited=1', false],
  ['a restart from a checkpoint', '2 8 2:105 2:105 inherited=1', false],
  ['an older copy of the folder', '2 8 2:51 1:50 2:51 inherited=1', true],
  ['an empty folder and many writes', '2 8 2:500 2:500 inherited=0', true],
])('knows whether a replicated log has lost records after %s', (_, line, hasLost) => {
  expect(new LogPosition(line).hasLostRecordsOf(new LogPosition('1 7 1:100'))).toBe(hasLost);
});
