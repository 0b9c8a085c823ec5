// A standalone server in a folder that Redis has left.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { mock } from 'node:test';
import { createLogger } from '#libs/adapters/logger-pino';
import { RdbFileWriter } from '#libs/protocol/rdb';
import { encodeCommand } from '#libs/protocol/resp';
import { DEFAULT_REDIS_FILES, loadConfig } from '#libs/server/config';
import { startService } from '#libs/server/service';
import { withRaw } from '../../../../test/client-cases/target.js';
import { STANDALONE } from '../definition.js';
import { TEST_SETTINGS } from '../in-process.support.spec.js';
import { findRedisData } from './redis-data.js';

const MANIFEST = 'appendonlydir/appendonly.aof.manifest';
const logger = createLogger({ level: 'ERROR', bindings: { nodeId: 'test' } });

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'hc-first-start-'))));
afterEach(() => {
  mock.restoreAll();
  rmSync(folder, { recursive: true });
});

function write(name: string, content: string | Uint8Array = ''): void {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), content);
}

function rdbOf(values: Record<string, string>): Buffer {
  const writer = new RdbFileWriter();
  for (const [key, text] of Object.entries(values))
    writer.addKey(0, { key: Buffer.from(key), expiresAtMs: 0, value: { type: 'string', bytes: Buffer.from(text) } });
  return Buffer.from(writer.finish());
}

/** Starts a server, runs the commands as soon as its port is open, and stops it. A log line with `stopAt` interrupts the start. */
async function serve(flags: string[], commands: string[], stopAt?: string): Promise<unknown[]> {
  const env = { ...TEST_SETTINGS, HC_DATA_DIR: folder, HC_PARTITIONS: '4' };
  const config = loadConfig({ argv: flags, env, role: 'standalone' });
  const interruption = new AbortController();
  if (stopAt !== undefined)
    mock.method(logger, 'log', (_level, _component, text) => text.includes(stopAt) && interruption.abort());
  const service = await startService(STANDALONE, config, logger, undefined, interruption.signal);
  return withRaw(service.report.respPort, async (raw) => {
    const replies: unknown[] = [];
    for (const command of commands) replies.push(await raw.run(...command.split(' ')));
    return replies;
  }).finally(() => service.stop());
}

it('imports dump.rdb once, never changes it, and lets no save seem to renew it', async () => {
  const file = rdbOf({ a: 'old', b: 'old' });
  write('dump.rdb', file);
  const stale = expect.stringMatching(/^-ERR dump.rdb stays old/);
  const commands = ['GET a', 'AUTH secret', 'GET a', 'SET a new', 'DEL b', 'SAVE', 'BGSAVE'];
  expect(await serve(['--requirepass', 'secret'], commands)).toEqual([
    expect.stringContaining('NOAUTH'),
    ...['OK', 'old', 'OK', 1, stale, stale],
  ]);
  expect(await serve([], ['MGET a b', 'BGREWRITEAOF'])).toEqual([['new', null], expect.stringContaining('started')]);
  expect(readFileSync(join(folder, 'dump.rdb'))).toEqual(file);
  rmSync(join(folder, 'dump.rdb'));
  expect(await serve([], ['SAVE', 'GET a'])).toEqual(['OK', 'new']);
});

it('imports the append-only file instead, once it knows that Redis used it, with transactions of any size', async () => {
  write('dump.rdb', rdbOf({ a: 'snapshot' }));
  write(MANIFEST, 'file a.1.base.rdb seq 1 type b\nfile a.1.incr.aof seq 1 type i\n');
  write('appendonlydir/a.1.base.rdb', rdbOf({ a: 'base' }));
  const transaction = [['MULTI'], ...[...'+later'].map((char) => ['APPEND', 'a', char]), ['EXEC']];
  write('appendonlydir/a.1.incr.aof', Buffer.concat(transaction.map((words) => encodeCommand(words))));
  await expect(serve([], [])).rejects.toThrow(/has both dump.rdb and .*--appendonly yes or no/);
  const flags = ['--appendonly', 'yes', '--transactions-max-queued-commands', '3'];
  expect(await serve(flags, ['GET a', 'INFO keyspace'])).toEqual(['base+later', expect.not.stringContaining('db15')]);
});

it('refuses to start without all keys, and repeats an import that has failed or was interrupted', async () => {
  const large = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`k${i}`, 'x'.repeat(100_000)]));
  write('own.rdb', rdbOf(large));
  const flags = ['--dbfilename', 'own.rdb'];
  await expect(serve([...flags, '--maxmemory', '1mb'], [])).rejects.toThrow(/OOM.*does not start without this data/);
  write('own.rdb', rdbOf({ a: '1' }));
  await expect(serve(flags, [], 'Importing')).rejects.toThrow('aborted');
  expect(await serve(flags, ['KEYS *'])).toEqual([['a']]);
  expect(existsSync(join(folder, 'redis-import.unfinished'))).toBe(false);
});

it('turns off the commands of rename-command for clients and scripts, but not for its import', async () => {
  write('dump.rdb', rdbOf({ a: '1', b: '2' }));
  const names = 'FLUSHALL config SET RESTORE DEL XREAD DEBUG'.split(' ');
  const flags = names.flatMap((name) => ['--rename-command', name, '']);
  const refused = [
    'flushall',
    'CONFIG GET port',
    'SET a 3',
    'CONSISTENCY ONE DEL a',
    'XREAD STREAMS __changes__:default 0',
  ];
  const unknown = expect.stringMatching(/^-ERR unknown command/);
  const steps: [string, unknown][] = [
    ...refused.map((command) => [command, unknown]),
    ['MULTI', 'OK'],
    ['DEL a', unknown],
    ['EXEC', expect.stringMatching(/^-EXECABORT/)],
    ["EVAL return(redis.call('del',KEYS[1])) 1 a", expect.stringContaining('Unknown Redis command')],
    ["EVAL return(redis.call('flushall')) 0", expect.stringContaining('Unknown Redis command')],
    ['COMMAND INFO del config|get', [null, null]],
    ['COMMAND LIST FILTERBY PATTERN flush*', ['flushdb']],
    ['RENAME b c', 'OK'],
    ['MGET a b c', ['1', null, '2']],
  ];
  expect(
    await serve(
      flags,
      steps.map(([command]) => command),
    ),
  ).toEqual(steps.map(([, reply]) => reply));
});

it('refuses the keys of a server whose Redis files have other names', async () => {
  const first = ['--dbfilename', 'a.rdb'];
  expect(await serve(first, ['SET k a'])).toEqual(['OK']);
  for (const flags of [['--dbfilename', 'b.rdb'], []])
    await expect(serve(flags, [])).rejects.toThrow('holds the keys of a server with dbfilename "a.rdb". Give');
  await expect(serve([...first, '--appendfilename', 'b.aof'], [])).rejects.toThrow('appendfilename "appendonly.aof"');
  // A folder of an earlier release has no record either.
  rmSync(join(folder, 'redis-file-names'));
  expect(await serve(['--dbfilename', 'b.rdb'], ['GET k'])).toEqual(['a']);
});

it('starts empty once a damaged file has been moved away', async () => {
  write('dump.rdb', rdbOf({ a: '1' }).subarray(0, -3));
  await expect(serve([], [])).rejects.toThrow('the file ends before this record does');
  rmSync(join(folder, 'dump.rdb'));
  expect(await serve([], ['DBSIZE'])).toEqual([0]);
});

it('does not replace keys that were written since an import failed', async () => {
  const [marker, hidden] = [join(folder, 'redis-import.unfinished'), join(folder, 'hidden')];
  write('dump.rdb', rdbOf({ a: '1' }).subarray(0, -3));
  await expect(serve([], [])).rejects.toThrow('the file ends');
  // Earlier releases ignore the marker.
  renameSync(marker, hidden);
  expect(await serve([], ['SET a new'])).toEqual(['OK']);
  renameSync(hidden, marker);
  write('dump.rdb', rdbOf({ a: '1' }));
  await expect(serve([], [])).rejects.toThrow('To keep its keys, delete redis-import.unfinished');
  rmSync(marker);
  expect(await serve([], ['GET a'])).toEqual(['new']);
});

it('does not bring back old keys when the log is missing', async () => {
  write('dump.rdb', rdbOf({ a: '1' }));
  expect(await serve([], ['DEL a'])).toEqual([1]);
  rmSync(join(folder, 'events'), { recursive: true });
  await expect(serve([], [])).rejects.toThrow('the log in the folder events is missing');
  expect(await serve(['--persistence-accept-loss', 'yes'], ['GET a'])).toEqual([null]);
  expect(await serve([], ['GET a'])).toEqual([null]);
});

it('imports at every start without persistence, as Redis does', async () => {
  write('dump.rdb', rdbOf({ a: '1' }));
  for (let i = 0; i < 2; i++) expect(await serve(['--save', ''], ['INCR a'])).toEqual([2]);
});

describe('the file that Redis would have loaded', () => {
  const find = (names: string[], isAppendOnly: boolean | undefined) => {
    for (const name of names) write(name);
    return findRedisData(folder, { ...DEFAULT_REDIS_FILES, isAppendOnly })?.path.slice(folder.length + 1);
  };

  it.each([
    [['temp-12.rdb'], undefined, undefined],
    [['dump.rdb', MANIFEST], false, 'dump.rdb'],
    [['dump.rdb'], true, 'dump.rdb'],
    [['appendonly.aof'], undefined, 'appendonly.aof'],
    [['appendonly.aof', MANIFEST], true, MANIFEST],
  ])('among %j with appendonly %s is %s', (names, isAppendOnly, expected) => {
    expect(find(names, isAppendOnly)).toBe(expected);
  });

  it.each([
    [[MANIFEST], false, '--appendonly yes'],
    [['dump.rdb', 'appendonlydir/own.aof.manifest'], undefined, '--appendfilename'],
    [['own.rdb'], undefined, '--dbfilename'],
  ])('among %j with appendonly %s needs %s', (names, isAppendOnly, flag) => {
    expect(() => find(names, isAppendOnly)).toThrow(flag);
  });
});

it('serves after persistence was turned on or off, and still misses a deleted log', async () => {
  const [on, off] = ['true', 'false'].map((value) => ['--persistence', value]);
  expect(await serve(off, ['INCR a'])).toEqual([1]);
  expect(await serve(on, ['INCR a', 'INCR a'])).toEqual([1, 2]);
  expect(await serve(on, ['INCR a'])).toEqual([3]);
  expect(await serve(off, ['INCR a'])).toEqual([1]);
  expect(await serve(on, ['INCR a'])).toEqual([4]);
  rmSync(join(folder, 'events'), { recursive: true });
  await expect(serve(on, [])).rejects.toThrow('the log in the folder events is missing');
});
