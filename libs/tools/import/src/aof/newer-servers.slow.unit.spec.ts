// What Redis 8.10 and 8.12 and Valkey 9.2 write to an append-only file or send to a replica.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withChecksum, type Words } from '#libs/protocol/rdb';
import { encodeCommand } from '#libs/protocol/resp';
import { Rig } from '../../../../../test/migration/rig.js';
import { runAofImport } from './run-aof-import.js';

const LATER_MS = 4_000_000_000_000;
const folder = mkdtempSync(join(tmpdir(), 'hc-newer-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function replay(
  commands: readonly (string | Words)[],
  options = {},
  base = '',
  target = new Rig(),
): Promise<Rig> {
  const encoded = commands.map((words) => encodeCommand(typeof words === 'string' ? words.split(' ') : words));
  writeFileSync(join(folder, 'a.1.base.rdb'), base, 'latin1');
  writeFileSync(join(folder, 'a.1.incr.aof'), Buffer.concat(encoded));
  writeFileSync(join(folder, 'a.manifest'), 'file a.1.base.rdb seq 1 type b\nfile a.1.incr.aof seq 1 type i\n');
  await runAofImport(target.job, [folder], { store: 'default', ...options });
  return target;
}

it('replays LMOVEM, also across partitions', async () => {
  // The source starts as abcd, and another destination as xy.
  const cases = [
    ['LEFT RIGHT', 'bcd', 'xya'],
    ['LEFT LEFT COUNT 2 OBO', 'cd', 'baxy'],
    ['LEFT LEFT COUNT 2 BULK', 'cd', 'abxy'],
    ['LEFT RIGHT COUNT 2 OBO', 'cd', 'xyab'],
    ['LEFT RIGHT COUNT 2 BULK', 'cd', 'xyab'],
    ['RIGHT LEFT EXACTLY 2 OBO', 'ab', 'cdxy'],
    ['RIGHT LEFT EXACTLY 2 BULK', 'ab', 'cdxy'],
    ['right right count 2 obo', 'ab', 'xydc'],
    ['RIGHT RIGHT COUNT 2 BULK', 'ab', 'xycd'],
    ['LEFT RIGHT COUNT 9223372036854775807 BULK', '', 'xyabcd'],
    ['LEFT RIGHT EXACTLY 5 BULK', 'abcd', 'xy'],
    ['LEFT LEFT COUNT 2 OBO', 'bacd'],
    ['LEFT RIGHT COUNT 2 BULK', 'cdab'],
    ['LEFT LEFT COUNT 9 OBO', 'dcba'],
  ];
  const target = await replay(
    cases.flatMap(([options, , other], i) => [
      `RPUSH from${i} a b c d`,
      `PEXPIREAT from${i} ${LATER_MS}`,
      `RPUSH to${i} x y`,
      `LMOVEM from${i} ${other === undefined ? 'from' : 'to'}${i} ${options}`,
    ]),
  );
  const elements = (key: string) => target.call(`LRANGE ${key} 0 -1`).replace(/[^a-z]/g, '');
  expect(cases.map(([options], i) => [options, elements(`from${i}`), elements(`to${i}`)])).toEqual(
    cases.map(([options, source, other = 'xy']) => [options, source, other]),
  );
  expect(target.call(`PEXPIRETIME from${cases.length - 1}`)).toBe(`:${LATER_MS}\r\n`);
  await expect(replay(['LMOVEM a b LEFT LEFT ALL'])).rejects.toThrow('cannot apply LMOVEM');
});

it('replays MOVE with REPLACE', async () => {
  const target = await replay([
    'SELECT 3',
    'RPUSH k old',
    'SELECT 0',
    `SET k new PXAT ${LATER_MS}`,
    'MOVE k 3 replace',
  ]);
  expect([target.call('EXISTS k'), target.call('SELECT 3', 'GET k'), target.call('SELECT 3', 'PEXPIRETIME k')]).toEqual(
    [':0\r\n', '$3\r\nnew\r\n', `:${LATER_MS}\r\n`],
  );
});

it('stops at a path hash, and names the flag that leaves it out', async () => {
  const commands = ['PHSET p /a FIELDS 1 f v', 'PHMSET p /b FIELDS 1 f v', 'PHDEL p /a', 'PHDELPREFIX p /', 'SET k v'];
  await expect(replay(commands)).rejects.toThrow(/PHSET to the key "p".*--skip-unsupported/);
  expect((await replay(commands, { skipUnsupported: true })).call('KEYS *')).toBe('*1\r\n$1\r\nk\r\n');
});

it('says how to get a base that is not compressed', async () => {
  const base = 'VCS\x01\x01\0\x01\x04\x22\x4d\x18';
  await expect(replay([], {}, base)).rejects.toThrow(/lz4 or zstd .*rdbcompression yes.*BGREWRITEAOF/);
});

it('imports keys that are protected from eviction, but not into a cache', async () => {
  const base = `REDIS0016\xf8\x01\xf1\x00\x01k\x01v\xff${'\0'.repeat(8)}`;
  const payload = withChecksum(Buffer.from(`\xf1\x00\x01w\x10\0${'\0'.repeat(8)}`, 'latin1'));
  const target = await replay([['RESTORE', 'l', '0', payload]], {}, base);
  expect(target.call('MGET k l')).toBe('*2\r\n$1\r\nv\r\n$1\r\nw\r\n');
  target.call('FLUSHALL', 'STORE ALTER default POLICY lru');
  await expect(replay([], {}, base, target)).rejects.toThrow('--allow-eviction');
});
