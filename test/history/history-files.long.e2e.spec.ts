// An undo never uses a history whose files are damaged.
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { filesWith, flipBit } from '../support/file-damage.js';
import { ensureBuilt } from '../support/hypercache.js';
import { until } from '../support/until.js';
import { HistoryServer, KEYS, middleOf } from './history-server.js';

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
