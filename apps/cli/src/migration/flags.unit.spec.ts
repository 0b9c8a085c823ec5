import { parseFollowFlags } from './follow-flags.js';
import { startBackup, startRestore } from './start-job.js';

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
  [{ to: 'noon' }, '--to noon'],
])('backup and restore refuse %j', (flags, text) =>
  expect(() => ('to' in flags ? startRestore : startBackup)('folder', flags)).toThrow(text),
);
