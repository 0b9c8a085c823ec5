import { parseFollowFlags } from './follow-flags.js';
import { startBackup, startRestore } from './start-job.js';
import { timeFlag } from './flags.js';

it.each([
  ['redis://host', {}, 'needs --follow'],
  ['dump.rdb', { verify: true }, '--verify: cannot be used without --follow'],
  ['dump.rdb', { follow: true }, 'must be redis://'],
  ['redis://host/1', { follow: true }, 'keeps all its databases'],
  ['redis://host', { follow: true, keyByKey: true }, '--key-by-key: cannot be used'],
])('export refuses %s with %j', (text, flags, problem) => {
  expect(() => parseFollowFlags(text, flags, {})).toThrow(problem);
});

it.each([
  [{ follow: true, keep: '700000' }, '--keep 700000: use a duration with its unit'],
  [{ follow: true, keep: '3M' }, '--keep 3M'],
  [{ follow: true, every: '0s' }, '--every 0s'],
  [{ follow: true, store: 'a' }, '--store: cannot be used with --follow'],
  [{ follow: true, consistency: 'one' }, '--consistency one'],
  [{ every: '10s' }, 'without --follow'],
  [{ sse: 'AES256' }, 'without s3://'],
  [{ at: 'now' }, '--at: cannot be used without --from-log'],
  [{ to: 'noon' }, '--to noon'],
])('backup and restore refuse %j', (flags, text) =>
  expect(() => ('to' in flags ? startRestore : startBackup)('folder', flags)).toThrow(text),
);

it.each([
  [{ match: ['a*'] }, '--match: add --missing'],
  [{ missing: true, overwrite: true }, '--overwrite: cannot be used with --missing'],
  [{ dryRun: true, overwrite: true }, '--dry-run: cannot be used without'],
  [{ match: ['a*'], overwrite: true, replaceUsers: true }, '--replace-users: cannot be used with --match'],
])('restore refuses %j', (flags, text) => expect(() => startRestore('file', flags)).toThrow(text));

it.each([
  ['file', {}, '--at: is needed to write a file'],
  [undefined, { at: 'now' }, '--at: needs a file'],
  [undefined, { match: ['a*'] }, '--match: cannot be used without --at'],
  ['file', { at: 'noon' }, '--at noon'],
  ['file', { at: 'now', follow: true }, '--follow: cannot be used with --from-log'],
])('backup --from-log refuses %s with %j', (path, flags, text) =>
  expect(startBackup(path, { fromLog: ['data'], ...flags })).rejects.toThrow(text),
);

describe('--to', () => {
  const read = (text: string) => timeFlag('--to', text, Date.parse('2027-01-03T13:00:00Z'));

  it.each(['2027-01-03 13:52:18', '2027-01-03T13:52', '2027-01-04', '20270103135218'])('refuses %s', (text) => {
    expect(() => read(text)).toThrow(/in the future|as Unix milliseconds/);
  });

  it.each([
    ['2027-01-03 12:52:18.5', 'read as UTC: 2027-01-03T12:52:18.500Z'],
    ['2027-01-03', 'read as UTC: 2027-01-03T00:00:00.000Z'],
    ['2027-01-03T13:52:18Z', 'is in the future'],
    ['2027-01-03T13:52-01', 'is in the future'],
    ['1800000000000', 'is in the future'],
  ])('warns of %s', (text, warning) => expect(read(text).warning).toContain(warning));

  it.each(['2027-01-03T13:52:18+01:00', '2027-01-03 UTC', '20270103T1200Z', 'now', 'now-10m', '1798000000000'])(
    'accepts %s',
    (text) => expect(read(text).warning).toBeUndefined(),
  );
});
