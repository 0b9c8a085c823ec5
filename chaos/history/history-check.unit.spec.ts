import { RespError } from '#libs/protocol/resp';
import type { Reply } from '../../bench/lib/command-client.js';
import { HistoryCheck, type HistoryCounts } from './history-check.js';
import { KeyVersions } from './key-versions.js';

const [FIXED, MOVED] = ['history:0:0', 'history:1:0'];
const MOVED_MS = 2_500;
const TRIMMED = new RespError('TRIMMED first=2400');

function versionsOf(key: string): KeyVersions {
  const versions = new KeyVersions(key);
  versions.writes.push(
    { value: 'a', sentMs: 1_000, acknowledgedMs: 1_200 },
    { value: 'b', sentMs: 2_000, acknowledgedMs: 2_200 },
    { value: '?', sentMs: 3_000, acknowledgedMs: Infinity },
    { value: 'c', sentMs: 4_000, acknowledgedMs: 4_200 },
  );
  return versions;
}

function expectOnly({ counts, findings }: HistoryCheck, verdict: keyof HistoryCounts): void {
  expect(counts).toEqual({ correct: 0, endedByMove: 0, wrong: 0, [verdict]: 1 });
  expect(findings).toHaveLength(counts.wrong);
}

describe('HistoryCheck', () => {
  it.each<[string, number, Reply, keyof HistoryCounts]>([
    [FIXED, 1_100, null, 'correct'],
    [FIXED, 2_100, 'a', 'correct'],
    [FIXED, 2_100, 'b', 'correct'],
    [FIXED, 3_500, 'b', 'correct'],
    [FIXED, 5_000, '?', 'correct'],
    [FIXED, 1_500, 'b', 'wrong'],
    [FIXED, 2_400, 'a', 'wrong'],
    [FIXED, 2_400, '?', 'wrong'],
    [FIXED, 1_500, TRIMMED, 'wrong'],
    [MOVED, 1_500, TRIMMED, 'endedByMove'],
    [MOVED, 1_500, null, 'wrong'],
    [MOVED, 2_600, TRIMMED, 'wrong'],
  ])('counts GETAT %s %d with the reply %j as %s', (key, atMs, reply, verdict) => {
    const check = new HistoryCheck(() => MOVED_MS);
    check.valueAt(versionsOf(key), atMs, reply);
    expectOnly(check, verdict);
  });

  it.each<[string, number, string, keyof HistoryCounts]>([
    [FIXED, 9, 'cba', 'correct'],
    [FIXED, 9, 'c?ba', 'correct'],
    [FIXED, 2, 'cb', 'correct'],
    [FIXED, 9, 'cb', 'wrong'],
    [FIXED, 2, 'ba', 'wrong'],
    [FIXED, 9, 'cab', 'wrong'],
    [FIXED, 9, 'c??ba', 'wrong'],
    [FIXED, 9, 'cxba', 'wrong'],
    [FIXED, 9, 'cba-', 'wrong'],
    [MOVED, 9, 'c', 'correct'],
    [MOVED, 9, '', 'wrong'],
    [MOVED, 9, 'ca', 'wrong'],
  ])('counts HISTORY %s COUNT %d with the versions %s as %s', (key, count, values, verdict) => {
    const check = new HistoryCheck(() => MOVED_MS);
    const reply = values
      .split('')
      .map((value) => (value === '-' ? ['cause', 'forgotten'] : ['cause', 'set', 'value', value]));
    check.list(versionsOf(key), count, reply);
    expectOnly(check, verdict);
  });

  it('lets no history end before the first change of prefixes', () => {
    const check = new HistoryCheck(() => undefined);
    check.valueAt(versionsOf(MOVED), 1_500, TRIMMED);
    expectOnly(check, 'wrong');
  });

  it('takes TRYAGAIN as a failed request, without a finding', () => {
    const check = new HistoryCheck(() => undefined);
    expect(check.list(versionsOf(FIXED), 9, new RespError('TRYAGAIN later'))).toBe('TRYAGAIN later');
    expect(check.findings).toEqual([]);
  });
});
