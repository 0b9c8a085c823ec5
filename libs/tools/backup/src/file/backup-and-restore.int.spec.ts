import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Rig } from '../../../../../test/migration/rig.js';
import { ArchiveRig, mset } from '../archive/archive-rig.support.spec.js';
import { runRestore } from '../restore/run-restore.js';
import { runBackup } from './run-backup.js';

const folder = mkdtempSync(join(tmpdir(), 'hc-backup-'));
const file = join(folder, 'backup');
afterAll(() => rmSync(folder, { recursive: true }));

const restore = (target: Rig, options = {}) =>
  runRestore(target.job, file, { stores: [], replicas: new Map(), ...options });

describe('a flush on both sides of a cut', () => {
  function flushAfterCuts(rig: Rig, count: number): void {
    rig.call('FLUSHALL', mset(20, 'a'));
    rig.fault = (request, replies) => {
      if (request.includes('BEGIN') && count-- > 0) rig.call('FLUSHALL', 'SET after 1');
      return replies;
    };
  }

  it('makes a backup take another cut', async () => {
    const rig = new Rig();
    flushAfterCuts(rig, 1);
    await runBackup(rig.job, file, []);
    expect(rig.output).toMatch(/^Backing up\nBacked up 1 key,/);
  });

  it('gets a warning if it keeps happening', async () => {
    const rig = new Rig();
    flushAfterCuts(rig, Infinity);
    await runBackup(rig.job, file, []);
    expect(rig.output).toMatch(/flushed during each of 3 cuts[^]*Backed up/);
  });

  it('makes an archiver repeat a full point, and then warn', async () => {
    const rig = new ArchiveRig();
    flushAfterCuts(rig, Infinity);
    for (let i = 0; i < 2; i++) await expect(rig.point()).rejects.toThrow('flushed during the cut');
    await rig.point();
    expect(rig.output).toContain('point 1 can hold a part of a flush');
  });
});

it("names the settings that a restore changes, or keeps the target's", async () => {
  const source = new Rig();
  source.call('SET a 1', 'STORE CREATE other TTL 5000', 'FT.CREATE index SCHEMA field TAG');
  await runBackup(source.job, file, []);
  const [changed, kept, equal] = [new Rig(), new Rig(), new Rig()];
  for (const target of [changed, kept])
    target.call('STORE ALTER default MAXMEMORY 10485760 POLICY noeviction', 'STORE CREATE other TTLPREFIX a: 7000');
  const settings = kept.call('STORE LIST');
  await restore(changed);
  expect(changed.output).toMatch(
    /store default .*POLICY from noeviction to \S+, .*MAXMEMORY from 10485760 to \d+.*--keep-settings/,
  );
  expect(changed.output).toMatch(/store other .*TTL from 0 to 5000, TTLPREFIX from \["a:",7000] to \[]/);
  await restore(kept, { keepSettings: true });
  expect(kept.call('GET a')).toBe('$1\r\n1\r\n');
  expect(kept.call('FT.DROPINDEX index')).toBe('+OK\r\n');
  expect(kept.call('STORE LIST')).toBe(settings);
  await restore(equal);
  expect(kept.output + equal.output).not.toContain('--keep-settings');
});
