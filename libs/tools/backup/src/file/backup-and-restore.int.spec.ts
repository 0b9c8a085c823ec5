import { mkdtempSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { RespError } from '#libs/protocol/resp';
import { Connection } from '#libs/tools/client';
import { listStores } from '#libs/tools/keys';
import { Rig } from '../../../../../test/migration/rig.js';
import { ArchiveRig, mset } from '../archive/archive-rig.support.spec.js';
import { runRestore } from '../restore/run-restore.js';
import { encodeBackup } from './backup-file.js';
import { readManifest, runBackup } from './run-backup.js';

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

it('keeps the users of a store that it drops and creates anew', async () => {
  const rig = new Rig();
  rig.call('STORE CREATE team');
  await runBackup(rig.job, file, ['team']);
  rig.call('ACL SETUSER ann on >pw store=team ~* +@all');
  let isDropped = false;
  rig.fault = (request, replies) => ((isDropped ||= request.includes('DROP') && !request.includes('DRYRUN')), replies);
  await restore(rig, { overwrite: true });
  expect([isDropped, rig.call('ACL LIST')]).toEqual([true, expect.stringContaining('user ann on ')]);
});

it('does not claim to have dropped the store of a confined user', async () => {
  const rig = new Rig();
  rig.call('STORE CREATE team');
  await runBackup(rig.job, file, ['team']);
  rig.call('ACL SETUSER default resetstores store=team');
  await restore(rig, { stores: ['team'], isOwnStore: true });
  expect(rig.output).toContain('Restored 0 keys, 1 store');
  expect(rig.output).not.toContain('dropped');
});

it('replaces a store at a server without KEEPUSERS', async () => {
  const rig = new Rig();
  rig.call('STORE CREATE team');
  await runBackup(rig.job, file, ['team']);
  rig.call('SELECT team', 'SET later 1');
  const { reply } = Connection.prototype;
  const old = mock.method(Connection.prototype, 'reply', async function (words, place) {
    if (words.includes('KEEPUSERS')) return new RespError("ERR wrong number of arguments for 'store|drop' command");
    return reply.call(this, words, place);
  });
  await restore(rig, { overwrite: true }).finally(() => old.mock.restore());
  expect(rig.call('SELECT team', 'DBSIZE')).toBe(':0\r\n');
});

it("names the settings that a restore changes, or keeps the target's", async () => {
  const source = new Rig();
  source.call('SET a 1', 'STORE CREATE other TTL 5000', 'FT.CREATE index SCHEMA field TAG');
  await runBackup(source.job, file, []);
  const [changed, kept, equal] = [new Rig(), new Rig(), new Rig()];
  for (const target of [changed, kept])
    target.call('STORE ALTER default MAXMEMORY 10485760 POLICY lru', 'STORE CREATE other TTLPREFIX a: 7000');
  const settings = kept.call('STORE LIST');
  await restore(changed);
  expect(changed.output).toMatch(
    /store default .*POLICY from lru to \S+, .*MAXMEMORY from 10485760 to \d+.*--keep-settings/,
  );
  expect(changed.output).toMatch(/store other .*TTL from 0 to 5000, TTLPREFIX from \["a:",7000] to \[]/);
  await restore(kept, { keepSettings: true });
  expect(kept.call('GET a')).toBe('$1\r\n1\r\n');
  expect(kept.call('FT.DROPINDEX index')).toBe('+OK\r\n');
  expect(kept.call('STORE LIST')).toBe(settings);
  await restore(equal);
  expect(kept.output + equal.output).not.toContain('--keep-settings');
});

describe('the settings of a restored store', () => {
  const WEAK = 'POLICY sieve CONSISTENCY one FAILOVER available TTL 5000';
  const WEAK_FIELDS = { policy: 'sieve', consistency: 'one', failover: 'available', default_ttl_ms: 5000 };
  const SAFE_FIELDS = { policy: 'noeviction', consistency: 'quorum', failover: 'safe', default_ttl_ms: 5000 };
  const storesOf = async ({ job }: Rig) =>
    Object.fromEntries((await Connection.use(job.server, job, listStores)).map((store) => [store.name, store]));

  /** The stores have no keys, because the one node of a rig is no majority of three replicas. */
  async function backUp(mode: 'cluster' | 'standalone', ...commands: string[]): Promise<Rig> {
    const source = new Rig(mode);
    for (const command of commands) expect(source.call(command)).toBe('+OK\r\n');
    await runBackup(source.job, file, []);
    return source;
  }

  function clusterWithFactor(factor: number): Rig {
    const rig = new Rig();
    const setting = `*2\r\n$26\r\ncluster.replication_factor\r\n$1\r\n${factor}\r\n`;
    rig.fault = (request, replies) => (request.includes('replication_factor') ? setting : replies);
    rig.call('STORE ALTER default CONSISTENCY quorum');
    return rig;
  }

  it('are no weaker than those of a durable store, unless a flag allows it', async () => {
    await backUp('standalone', `STORE CREATE jobs ${WEAK}`);
    const target = new Rig('cluster', { isKept: true });
    expect(target.call('STORE CREATE jobs DURABLE yes')).toMatch(/^\+OK/);
    await restore(target, { stores: ['jobs'], overwrite: true });
    expect((await storesOf(target)).jobs).toMatchObject({ ...SAFE_FIELDS, replicas: 3, durable: 1 });
    expect(target.output).toContain('The store jobs changes TTL from 0 to 5000.');
    expect(target.output).toMatch(
      /has REPLICAS 3 instead of 1, DURABLE yes instead of no, POLICY noeviction .*--allow-weaker/,
    );
    await restore(target, { stores: ['jobs'], overwrite: true, allowWeaker: true });
    expect((await storesOf(target)).jobs).toMatchObject({ policy: 'sieve', replicas: 1, durable: 0 });
    expect(target.output).toContain('DURABLE from yes to no');
  });

  it('keep the level, the failover mode and noeviction, also against a store of sessions', async () => {
    await backUp('cluster', `STORE ALTER default ${WEAK}`, 'STORE CREATE web TYPE session CONSISTENCY one');
    const target = new Rig();
    target.call('STORE ALTER default POLICY noeviction CONSISTENCY quorum', 'STORE CREATE web CONSISTENCY all');
    await restore(target);
    const web = { type: 'session', policy: 'noeviction', idle_ttl_ms: 0, consistency: 'all' };
    expect(await storesOf(target)).toMatchObject({ default: SAFE_FIELDS, web });
    await restore(target, { allowWeaker: true });
    expect(await storesOf(target)).toMatchObject({ default: WEAK_FIELDS, web: { policy: 'session' } });
  });

  it('keep a history, whose store is flushed and not dropped', async () => {
    await backUp('cluster', 'STORE CREATE jobs HISTORY 1m');
    const target = new Rig();
    target.call(
      'STORE ALTER default HISTORY 1h MAXHISTORY 2gb',
      'STORE CREATE jobs HISTORY 1h',
      'SELECT jobs',
      'SET a 1',
    );
    let isDropped = false;
    target.fault = (request, replies) => ((isDropped ||= request.includes('DROP')), replies);
    await restore(target, { overwrite: true });
    const history = { history_ms: 3_600_000 };
    expect(await storesOf(target)).toMatchObject({
      default: { ...history, max_history_bytes: 2 ** 31 },
      jobs: history,
    });
    expect([isDropped, target.call('SELECT jobs', 'DBSIZE')]).toEqual([false, ':0\r\n']);
  });

  it.each([
    ['standalone', true, { replicas: 3, consistency: 'quorum', failover: 'safe' }],
    ['standalone', false, { replicas: 3, consistency: 'quorum', failover: 'safe' }],
    ['cluster', true, { replicas: 1, consistency: 'one', failover: 'available' }],
  ] as const)("are the cluster's only for a standalone backup (%s, named: %s)", async (mode, isNamed, expected) => {
    const { job } = await backUp(mode, `STORE CREATE cache ${WEAK}`, `STORE CREATE chosen ${WEAK}`);
    if (!isNamed) {
      // Releases up to 0.7.0 did not record the origin.
      const { isStandalone: _, ...manifest } = await Connection.use(job.server, job, (each) => readManifest(each, []));
      await writeFile(file, encodeBackup(manifest, (async function* () {})()));
    }
    const target = clusterWithFactor(3);
    await restore(target, { stores: ['cache', 'chosen'], replicas: new Map([['chosen', 2]]) });
    expect(await storesOf(target)).toMatchObject({ cache: { ...expected, policy: 'sieve' }, chosen: { replicas: 2 } });
  });
});

it('restores a key in database 249 of a named store, after a restart of its source', async () => {
  const [source, target] = [true, false].map((isKept) => new Rig('cluster', { isKept, databases: 250 }));
  source.call('STORE CREATE team', 'SELECT team 249', 'SET k high', 'SELECT team 9', 'SET k low');
  source.restart();
  await runBackup(source.job, file, []);
  await restore(target);
  const values = ['team 249', 'team 9', 'team 0', 'default 249'].map((place) =>
    target.call(`SELECT ${place}`, 'GET k'),
  );
  expect(values).toEqual(['$4\r\nhigh\r\n', '$3\r\nlow\r\n', '$-1\r\n', '$-1\r\n']);
});
