// Writes an archive with `hypercache backup --follow`, and restores its points.
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { startProgram } from '../support/programs.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually } from '../support/until.js';
import { checksOf, expectChecks, expectContents, type Reading, restoreBackup, words, write } from './checks.js';
import { type ArchivedPoint, type Expected, hypercache } from './fixture.js';

export const ARCHIVE_FIXTURE = 'archive.tar.gz';
export const ARCHIVE_FOLDER = 'archive';

const POINT_LINE = /^Point \d+ at (\S+Z)\b.*$/m;
const STORE = 'points';
const FLUSHED_STORE = 'points-flushed';

/**
 * Runs the archiver of the build in `checkout` until it has added one point. It keeps no local state, so each run continues
 * the archive. Returns the time of the point, and the line that describes it.
 */
export async function addPoint(
  checkout: string,
  gateway: ServiceProcess,
  folder: string,
): Promise<{ time: string; line: string }> {
  const flags = ['--follow', folder, '--every', '1h', '--gateways', `127.0.0.1:${gateway.ports.respPort}`];
  const main = join(checkout, 'dist/apps/cli/src/main.js');
  const archiver = startProgram([process.execPath, main, 'backup', ...flags], checkout);
  try {
    await eventually('the archiver writes a point', async () => expect(archiver.output()).toMatch(POINT_LINE));
  } finally {
    await archiver.stop('SIGINT');
  }
  const [line, time] = POINT_LINE.exec(archiver.output())!;
  return { time, line };
}

/** For each point and store: the writes before the point, and the reads that must hold after its restore. */
const EARLIER_POINTS: Record<string, [writes: string[], reads: Reading[]]>[] = [
  {
    [STORE]: [
      ['MSET kept first changed first deleted first', 'RPUSH list first'],
      [
        [words('MGET kept changed deleted added'), ['first', 'first', 'first', null]],
        [words('LRANGE list 0 -1'), ['first']],
      ],
    ],
    [FLUSHED_STORE]: [['SET flushed first'], [[words('MGET flushed added'), ['first', null]]]],
  },
  {
    [STORE]: [
      ['MSET changed second added second', 'DEL deleted', 'RPUSH list second'],
      [
        [words('MGET kept changed deleted added'), ['first', 'second', null, 'second']],
        [words('LRANGE list 0 -1'), ['first', 'second']],
      ],
    ],
    [FLUSHED_STORE]: [['FLUSHDB', 'SET added second'], [[words('MGET flushed added'), [null, 'second']]]],
  },
];

/** Begins an archive with a full backup, and a point that has only changes, a deletion and a flush. */
export async function writeEarlierPoints(gateway: ServiceProcess, folder: string): Promise<ArchivedPoint[]> {
  const send = (store: string, lines: string[]): Promise<void> =>
    withRaw(gateway.ports.respPort, (raw) => write(raw, store, lines.map(words)));
  await send('0', [`STORE CREATE ${STORE}`, `STORE CREATE ${FLUSHED_STORE}`]);
  const points: ArchivedPoint[] = [];
  for (const stores of EARLIER_POINTS) {
    for (const [store, [writes]] of Object.entries(stores)) await send(store, writes);
    const { time, line } = await addPoint(gateway.release, gateway, folder);
    expect([line, line.includes('full')]).toEqual([line, points.length === 0]);
    const checks = Object.entries(stores).flatMap(([store, [, reads]]) => checksOf(store, reads));
    // Only the latest point has keys in this database.
    points.push({ time, checks: [...checks, ...checksOf('0', [[['DBSIZE'], 0]])] });
  }
  return points;
}

/** Verifies the archive, and restores each of its points with the gateway's own build. */
export async function expectPointsRestored(
  gateway: ServiceProcess,
  folder: string,
  expected: Expected,
  ...flags: string[]
): Promise<void> {
  const points = expected.earlierPoints!;
  const report = await hypercache(gateway.release, 'restore', folder, '--check');
  expect(report).toMatch(new RegExp(`has ${points.length + 1} points from [^]*is intact`));
  for (const { time, checks } of points) {
    await restoreBackup(gateway, folder, '--overwrite', '--to', time, ...flags);
    await expectChecks(gateway, checks);
  }
  await restoreBackup(gateway, folder, '--overwrite', ...flags);
  await expectContents(gateway, expected);
}
