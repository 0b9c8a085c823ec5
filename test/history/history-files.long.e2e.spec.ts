// An undo never uses a history whose files are damaged, and expired versions leave the files.
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { bytesIn, filesWith, flipBit } from '../support/file-damage.js';
import { ensureBuilt } from '../support/hypercache.js';
import { until } from '../support/until.js';
import { HistoryServer, KEYS, middleOf } from './history-server.js';

const MIB = 1024 * 1024;

let server: HistoryServer;

beforeEach(() => {
  ensureBuilt();
  server = new HistoryServer();
});
afterEach(() => server.remove());

const DAMAGES = [
  ['a flipped bit', '.ldb'],
  ['a flipped bit', '.log'],
  ['the removal', '.ldb'],
];

it.each(DAMAGES)('refuses an undo after %s of a %s file, says why, and keeps recording', async (how, ending) => {
  await server.start('1h');
  const values = await server.fill(1_000);
  // LevelDB skips the rest of a damaged part of its log, but continues after it.
  await server.all([
    ['SET', 'padding', randomBytes(60_000)],
    ['HISTORY', 'padding'],
  ]);
  if (ending === '.ldb') await server.service.terminate().then(() => server.service.start());
  const fromMs = Date.now() + 50;
  await until('that time has passed', () => Date.now() > fromMs + 50);
  expect(await server.run('DEL', ...KEYS)).toBe(KEYS.length);
  await server.run('HISTORY', KEYS[0]);
  await server.service.terminate();
  const part = values.map(middleOf).find((each) => filesWith(server.folder, each).length > 0)!;
  for (const file of filesWith(server.folder, part)) {
    expect(file).toContain(ending);
    if (how === 'the removal') rmSync(file);
    else flipBit(file, readFileSync(file).indexOf(part));
  }
  await server.service.start();
  await server.untilBegun();
  await until('the loss is logged', () => /has lost the versions.*damaged/.test(server.service.stdout));
  expect(await server.run('UNDO', 'FROM', `${fromMs}`, 'MATCH', '*')).toMatch(/^-TRIMMED/);
  expect(
    await server.all([
      ['GET', KEYS[0]],
      ['SET', KEYS[0], 'new'],
      ['GETAT', KEYS[0], '-0s'],
    ]),
  ).toEqual([null, 'OK', 'new']);
});

it('removes expired versions from the files, beside a longer history, and an ended history across a restart', async () => {
  await server.start('2s');
  expect(await server.run('STORE', 'CREATE', 'other', 'MAXMEMORY', '16mb', 'HISTORY', '1h')).toBe('OK');
  await server.untilBegun('other');
  const [kept] = await server.fill(1_000, 'other');
  const [deleted] = await server.fill(20_000);
  const filledMs = Date.now();
  await until('the values are older than the retention', () => Date.now() > filledMs + 4_000);
  expect(await server.run('DEL', ...KEYS)).toBe(KEYS.length);
  await server.untilGone(deleted);
  await until('the space is free', () => bytesIn(server.folder) < 2 * MIB);
  await until(
    'the size is reported',
    async () => Number((await server.info()).history_disk_bytes) === bytesIn(server.folder),
  );
  expect(await server.all([['GETAT', KEYS[0], '-0s']], 'other')).toEqual([kept.toString('latin1')]);

  expect(await server.run('STORE', 'ALTER', 'other', 'HISTORY', 'OFF')).toBe('OK');
  await server.service.kill();
  await server.service.start();
  await server.untilGone(kept);
});
