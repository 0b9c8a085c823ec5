import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { slotPrefixesOf } from '#libs/control/cluster';
import { slotOfKey } from '#libs/foundation/kernel';
import { Rig } from '../../../../../test/migration/rig.js';
import { ArchiveRig } from '../archive/archive-rig.support.spec.js';
import { openObjects } from '../objects/open-objects.js';
import { runBackup } from '../file/run-backup.js';
import { runRestore } from './run-restore.js';

const folder = mkdtempSync(join(tmpdir(), 'hc-restore-keys-'));
const file = join(folder, 'backup');
afterAll(() => rmSync(folder, { recursive: true }));

const LATER_MS = 4_000_000_000_000;
/** So many elements make a collection that is written in two pieces. */
const MANY = Array.from({ length: 2_001 }, (_, i) => String(i));
/** Each writes a key, and reads it. */
const KINDS = {
  string: [(key) => [['SET', key, 'old']], (key) => ['GET', key]],
  hash: [(key) => [['HSET', key, 'field', 'old']], (key) => ['HGETALL', key]],
  list: [(key) => [['RPUSH', key, ...MANY]], (key) => ['LRANGE', key, '0', '-1']],
  zset: [(key) => [['ZADD', key, ...MANY.flatMap((n) => [n, n])]], (key) => ['ZRANGE', key, '0', '-1', 'WITHSCORES']],
} satisfies Record<string, [(key: string) => string[][], (key: string) => string[]]>;
const NAMES = Object.keys(KINDS);

const restore = (rig: Rig, options = {}, path = file) =>
  runRestore(rig.job, path, { stores: [], replicas: new Map(), ...options });
const contentsOf = (rig: Rig, prefix: string) =>
  NAMES.map((name) => [rig.call(KINDS[name][1](prefix + name)), rig.call(['PEXPIRETIME', prefix + name])]);

async function backedUp(...prefixes: string[]): Promise<Rig> {
  const rig = new Rig();
  for (const prefix of prefixes) for (const name of NAMES) rig.call(...KINDS[name][0](prefix + name));
  for (const name of NAMES) rig.call(`PEXPIREAT expiring:${name} ${LATER_MS}`);
  await runBackup(rig.job, file, []);
  rig.output = '';
  return rig;
}

describe.each(['', 'TTL 5000'])('in a store with "%s"', (settings) => {
  const alter = (rig: Rig) => settings === '' || expect(rig.call(`STORE ALTER default ${settings}`)).toBe('+OK\r\n');

  it('restores the missing keys that match, with their expiries, and nothing else', async () => {
    const rig = await backedUp('lasting:', 'expiring:', 'kept:', 'other:');
    const before = [contentsOf(rig, 'lasting:'), contentsOf(rig, 'expiring:')];
    rig.call('FLUSHALL', ...NAMES.map((name) => `SET kept:${name} new`), 'ACL SETUSER ann on');
    alter(rig);
    const definitions = [rig.call('STORE LIST'), rig.call('ACL LIST')];
    const options = { match: ['*ing:*', 'kept:*'], missing: true };
    await restore(rig, { ...options, dryRun: true });
    expect(rig.call('DBSIZE')).toBe(':4\r\n');
    await restore(rig, options);
    expect(rig.output).toMatch(/Would restore 8 keys .*, beside 4 existing keys\.\n.*\nRestored 8 keys .*beside 4 /);
    expect([contentsOf(rig, 'lasting:'), contentsOf(rig, 'expiring:')]).toEqual(before);
    expect(NAMES.map((name) => rig.call(`GET kept:${name}`))).toEqual(NAMES.map(() => '$3\r\nnew\r\n'));
    expect([rig.call('DBSIZE'), rig.call('STORE LIST'), rig.call('ACL LIST')]).toEqual([':12\r\n', ...definitions]);
  });

  it.each(NAMES)('keeps what a client writes to a %s after any step of the restore', async (name) => {
    const rig = await backedUp('a:');
    alter(rig);
    const key = `a:${name}`;
    let races = 0;
    for (let step = 0, steps = 1; step < steps; step++) {
      rig.call('FLUSHALL');
      let hasWritten = false;
      steps = 0;
      rig.fault = (_, replies) => {
        if (steps++ === step) hasWritten = rig.call(`SET ${key} client NX PXAT ${LATER_MS}`) === '+OK\r\n';
        return replies;
      };
      await restore(rig, { match: [key], missing: true });
      expect(rig.call('DBSIZE')).toBe(':1\r\n');
      if (!hasWritten) continue;
      races++;
      expect([rig.call(`GET ${key}`), rig.call(`PEXPIRETIME ${key}`)]).toEqual([
        '$6\r\nclient\r\n',
        `:${LATER_MS}\r\n`,
      ]);
      expect(rig.output).toMatch(/Restored 0 keys .*beside 1 existing key\.\n$/);
    }
    expect(races).toBeGreaterThan(3);
  });

  it('replaces only the matching keys of the backup with --overwrite', async () => {
    const rig = await backedUp('a:', 'b:');
    const before = contentsOf(rig, 'a:');
    rig.call('MSET a:string new a:list new a:later new b:string new', 'HSET a:hash more new', 'DEL a:zset');
    alter(rig);
    await restore(rig, { match: ['a:*'], overwrite: true, verify: true });
    expect(rig.output).toMatch(/Verified 4 keys\.\nRestored 4 keys .*, in place of 3 existing keys\./);
    expect(contentsOf(rig, 'a:')).toEqual(before);
    expect([rig.call('MGET a:later b:string'), rig.call('DBSIZE')]).toEqual([
      '*2\r\n$3\r\nnew\r\n$3\r\nnew\r\n',
      ':9\r\n',
    ]);
  });
});

it.each([{ missing: true }, { overwrite: true }])('outlasts the loss of any reply with %j', async (mode) => {
  const rig = await backedUp('a:');
  const before = contentsOf(rig, 'a:');
  for (const command of ['EXISTS', 'RESTORE', 'RPUSH', 'ZADD', 'PERSIST', 'RENAME']) {
    rig.call('FLUSHALL');
    let isLost = false;
    rig.fault = (request, replies) => (isLost || !(isLost = request.includes(command)) ? replies : undefined);
    await restore(rig, { match: ['*'], ...mode });
    expect([isLost, rig.call('DBSIZE'), contentsOf(rig, 'a:')]).toEqual([true, ':4\r\n', before]);
  }
});

it('leaves the old value if a replacement fails, and a temporary key only until it expires', async () => {
  const rig = await backedUp('a:');
  rig.call('FLUSHALL', 'SET a:list new');
  let temporary = '';
  rig.fault = (request, replies) => {
    if (!request.includes('LTRIM')) return replies;
    temporary = rig.call(['PTTL', /hypercache:restore:\S+/.exec(request)![0]]);
    return replies.replace('+OK', '-ERR refused');
  };
  await expect(restore(rig, { match: ['a:list'], overwrite: true })).rejects.toThrow(/key "a:list" .*ERR refused/);
  expect(temporary).toMatch(/^:\d{6}\r/);
  expect([rig.call('GET a:list'), rig.call('DBSIZE')]).toEqual(['$3\r\nnew\r\n', ':1\r\n']);
});

it.each([[[]], [['q:', '1']], [['']]])('assembles a key in its own slot with the prefixes %j', async (together) => {
  const rig = new Rig();
  const keys = ['plain', 'q:1', '{q:2}x', '{tag}x', 'odd}{', '{}x', ''];
  const options = together.length === 0 ? ['NOTOGETHER'] : ['TOGETHER', ...together];
  expect(rig.call(['STORE', 'CREATE', 'jobs', ...options])).toBe('+OK\r\n');
  for (const key of keys) rig.call('SELECT jobs 3', ['RPUSH', key, ...MANY]);
  await runBackup(rig.job, file, []);
  rig.call('SELECT jobs', 'FLUSHALL');
  const prefixes = slotPrefixesOf({ name: 'jobs', together, isPlacedByName: true });
  const slotOf = (key: string) => slotOfKey(Buffer.from(key), 0, key.length, prefixes);
  const distances: number[] = [];
  rig.fault = (request, replies) => {
    const [, , command, , from, , to] = request.split('\r\n');
    if (command === 'RENAMENX') distances.push(slotOf(from) - slotOf(to));
    return replies;
  };
  await restore(rig, { missing: true });
  expect(distances).toEqual(keys.map(() => 0));
  expect(rig.call('SELECT jobs 3', 'DBSIZE')).toBe(`:${keys.length}\r\n`);
});

it('refuses before any change if a chosen key has no store, and says if nothing matches', async () => {
  const source = new Rig();
  source.call('SET a 1', 'STORE CREATE gone', 'SELECT gone', 'SET b 1');
  await runBackup(source.job, file, []);
  const target = new Rig();
  await expect(restore(target, { missing: true })).rejects.toThrow(/key "b" .*no store gone.*Nothing was changed/);
  await restore(target, { match: ['c'], missing: true });
  expect([target.output, target.call('DBSIZE')]).toEqual([expect.stringContaining('No key of the backup'), ':0\r\n']);
  await restore(target, { match: ['a'], missing: true });
  expect(target.call('GET a')).toBe('$1\r\n1\r\n');
});

it('takes the keys from a point of an archive', async () => {
  const archive = join(folder, 'archive');
  const rig = new ArchiveRig(await openObjects(archive, new Rig().job));
  await rig.point('MSET a 1 b 1');
  await rig.point('MSET b 2 c 2');
  rig.call('DEL a b', 'SET c 3');
  await restore(rig, { missing: true }, archive);
  expect(rig.call('MGET a b c')).toBe('*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n');
});

it('restores a large string and a large stream without the default TTL of its store', async () => {
  const rig = new Rig();
  rig.call('SETRANGE large 1000000 x', ...[1, 2].map((id) => `XADD stream ${id} field ${'x'.repeat(300_000)}`));
  rig.call('XGROUP CREATE stream group 1');
  const stream = rig.call('DUMP stream');
  await runBackup(rig.job, file, []);
  rig.call('FLUSHALL', 'STORE ALTER default TTL 5000');
  await restore(rig, { missing: true });
  expect([rig.call('STRLEN large'), rig.call('TTL large')]).toEqual([':1000001\r\n', ':-1\r\n']);
  expect([rig.call('DUMP stream') === stream, rig.call('TTL stream')]).toEqual([true, ':-1\r\n']);
});

it('names the indexes that a flush has dropped', async () => {
  const rig = new Rig();
  rig.call('HSET a name ann', 'FT.CREATE people SCHEMA name TAG');
  await runBackup(rig.job, file, []);
  await restore(rig, { missing: true });
  expect(rig.output).not.toContain('FT.CREATE');
  rig.call('FLUSHALL');
  await restore(rig, { missing: true });
  expect([rig.output, rig.call('FT._LIST')]).toEqual([expect.stringContaining('FT.CREATE: people'), '*0\r\n']);
});
