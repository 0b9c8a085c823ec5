import { readClusterReport } from './cluster-report.js';

it.each([
  ['a cluster', { INFO: 'a:1' }, 'a:1'],
  ['a cluster that looks plain', { HEALTH: 'a:1' }, 'a:1'],
  ['a standalone server', {}, undefined],
  ['one that looks like a cluster', { INFO: 'a:1\r\nhypercache_mode:standalone\r\n' }, undefined],
])('recognizes %s', async (_, replies, report) => {
  expect(await readClusterReport(async (subcommand) => replies[subcommand])).toBe(report);
});
