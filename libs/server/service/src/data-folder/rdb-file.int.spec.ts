import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Rig } from '../../../../../test/migration/rig.js';
import { until } from '../../../../../test/support/until.js';
import { RdbFileWatch } from './rdb-file.js';

const folder = mkdtempSync(join(tmpdir(), 'hc-rdb-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('reports an RDB file in the data folder, and warns at each save until it is gone', async () => {
  writeFileSync(join(folder, 'dump.rdb'), 'old');
  const [rig, watch] = [new Rig('standalone', { isKept: true }), new RdbFileWatch(folder)];
  let check!: () => void;
  await watch.start({ every: (_, callback) => void (check = callback) });
  rig.rdbFile = () => watch.name;
  const saveTwice = () => {
    expect([rig.call('SAVE'), rig.call('BGSAVE')]).toEqual(['+OK\r\n', '+Background saving started\r\n']);
    rig.advance(2_000);
    const warnings = rig.logger.lines.filter(({ message }) => message.includes('redis-cli --rdb'));
    return [warnings.length, rig.call('CLUSTER MEMBERS').includes('has_rdb_file')];
  };
  expect(saveTwice()).toEqual([2, true]);
  rmSync(join(folder, 'dump.rdb'));
  check();
  await until('the file is no longer seen', () => watch.name === undefined);
  expect(saveTwice()).toEqual([2, false]);
});
