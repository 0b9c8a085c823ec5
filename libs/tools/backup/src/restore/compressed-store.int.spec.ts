import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DEFLATE_CODEC } from '#libs/testing/test-ports';
import { Rig } from '../../../../../test/migration/rig.js';
import { compressible } from '../../../../../test/support/values.js';
import { runBackup } from '../file/run-backup.js';
import { runRestore } from './run-restore.js';

const MIB = 2 ** 20;
const folder = mkdtempSync(join(tmpdir(), 'hc-backup-'));
const file = join(folder, 'backup');
afterAll(() => rmSync(folder, { recursive: true }));

function limited(limitBytes: number, compresses = true): Rig {
  const rig = new Rig('cluster', { codec: compresses ? DEFLATE_CODEC : undefined });
  expect(rig.call(`STORE ALTER default MAXMEMORY ${Math.round(limitBytes)}`)).toBe('+OK\r\n');
  return rig;
}

const restore = (target: Rig, verify = true) =>
  runRestore(target.job, file, { stores: [], replicas: new Map(), keepSettings: true, verify });
const usedBytes = (rig: Rig): number => Number(/used_bytes\r\n:(\d+)/.exec(rig.call('HSTATS default'))?.[1]);

describe('the backup of a full store with compressed values', () => {
  const LIMIT = 1.5 * MIB;
  /** It shrinks to less than half, but not to the fifth at which a store stops compressing. */
  const valueOf = (seed: number): string => compressible(seed, 0, 5_000) + randomBytes(1_000).toString('base64');

  beforeAll(async () => {
    const source = limited(LIMIT);
    // The hash is restored in pieces, and last, because its database is the last.
    source.call('SELECT 1', ['HSET', 'large', ...Array.from({ length: 5_000 }, (_, i) => String(i))]);
    source.call('SELECT 1', ['SET', 'expiring', compressible(0), 'EX', '9000']);
    for (let i = 0; source.call(['SET', `key:${i}`, valueOf(i)]) === '+OK\r\n';) i++;
    await runBackup(source.job, file, []);
  });

  it('is restored whole if the target needs a little more memory', async () => {
    const target = limited(0.95 * LIMIT);
    await restore(target);
    expect(usedBytes(target)).toBeGreaterThan(0.95 * LIMIT);
    expect(target.call('SELECT 1', 'HLEN large')).toBe(':2500\r\n');
  });

  it('is refused by a store that is too small, which stays within an eighth of its limit', async () => {
    const target = limited(0.8 * LIMIT);
    await expect(restore(target)).rejects.toThrow(/cannot write .*OOM/);
    expect(usedBytes(target)).toBeLessThanOrEqual(0.9 * LIMIT);
  });

  it('does not exceed the limit of a store that does not compress', async () => {
    const target = limited(LIMIT, false);
    await expect(restore(target)).rejects.toThrow(/cannot write .*OOM/);
    expect(usedBytes(target)).toBeLessThanOrEqual(LIMIT);
  });
});

it('restores a cache without evictions, although it arrives faster than the cache compresses', async () => {
  const [source, target] = [limited(64 * MIB), limited(3 * MIB)];
  const pairs = Array.from({ length: 20_000 }, (_, i) => [`key:${i}`, compressible(i, 0, 200)]);
  while (pairs.length > 0) source.call(['MSET', ...pairs.splice(0, 1_000).flat()]);
  await runBackup(source.job, file, []);
  target.call('STORE ALTER default POLICY sieve');
  // The target's time passes only while the restore waits.
  target.fault = (request, replies) => {
    if (request.includes('HSTATS')) target.advance(100);
    return replies;
  };
  await restore(target, false);
  expect(target.call('DBSIZE')).toBe(':20000\r\n');
}, 60_000);
