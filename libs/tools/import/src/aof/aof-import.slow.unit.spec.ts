// The import of append-only files, and through it the replay of commands that `--follow` shares.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc64, encodeFunctions, RdbFileWriter, type Words } from '#libs/protocol/rdb';
import { encodeCommand } from '#libs/protocol/resp';
import { Rig } from '../../../../../test/migration/rig.js';
import { type ReplayOptions, runRestoreExpiries } from '../replay/replay-target.js';
import { isAppendOnly } from './aof-files.js';
import { runAofImport } from './run-aof-import.js';

const LATER_MS = 4_000_000_000_000;
const YEAR_9999_MS = 253_402_300_799_000;
const MARKER = 'hypercache:import:0';

let folder: string;
let target: Rig;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hc-aof-'));
  target = new Rig();
});
afterEach(() => rmSync(folder, { recursive: true }));

const resp = (...commands: (string | Words)[]) =>
  Buffer.concat(commands.map((words) => encodeCommand(typeof words === 'string' ? words.split(' ') : words)));
const library = (name: string) => `#!lua name=${name}\nredis.register_function('${name}', function() return 1 end)`;
const get = (key: string, database = 0) => target.call(`SELECT ${database}`, `GET ${key}`).split('\r\n')[1];
const expiryOf = (key: string) => Number(target.call(`PEXPIRETIME ${key}`).slice(1));

function file(name: string, ...parts: (string | Uint8Array)[]): string {
  const path = join(folder, name);
  writeFileSync(path, Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part))));
  return path;
}

/** An RDB file with the key `base`, which has expired long ago. `auxiliary` has further records of its header. */
function snapshot(auxiliary = ''): Buffer {
  const writer = new RdbFileWriter();
  writer.addKey(0, { key: Buffer.from('base'), expiresAtMs: 5, value: { type: 'string', bytes: Buffer.from('1') } });
  const plain = Buffer.from(writer.finish());
  const bytes = Buffer.concat([
    plain.subarray(0, 9),
    Buffer.from(`${auxiliary}\xfa\x08aof-base\xc0\x01`, 'latin1'),
    plain.subarray(9),
  ]);
  bytes.writeBigUInt64LE(crc64(bytes.subarray(0, -8)), bytes.length - 8);
  return bytes;
}

const load = (path: string, options: Partial<ReplayOptions> = {}) =>
  runAofImport(target.job, [path], { store: 'default', ...options });
const replay = (commands: (string | Words)[], options: Partial<ReplayOptions> = {}) =>
  load(file('appendonly.aof', resp(...commands)), options);

it('refuses a store that evicts, unless that is allowed', async () => {
  target.call('STORE ALTER default POLICY lru');
  await expect(replay(['SET job 1'])).rejects.toThrow('run STORE ALTER default POLICY noeviction');
  await replay(['SET job 1'], { allowEviction: true });
  expect(get('job')).toBe('1');
});

describe('the files', () => {
  it('are read in the order of the manifest, without its history', async () => {
    file('my log.2.base.rdb', snapshot());
    file('a.2.incr.aof', resp('INCR base', 'PERSIST base', 'SELECT 1', 'SET k 1'));
    file('a.3.incr.aof', '#TS:1700000000\r\n', resp('APPEND base 0'));
    const lines = ['file a.1.incr.aof seq 1 type h', 'file a.2.incr.aof seq 2 type i', '# comment'];
    lines.push('file "my\\x20log.2.base.rdb" seq 2 type b', 'file a.3.incr.aof seq 3 type i startoffset 7');
    const manifest = file('a.manifest', lines.join('\n'));
    expect(await Promise.all([folder, manifest].map(isAppendOnly))).toEqual([true, true]);
    await load(folder);
    expect([get('base'), get('k', 1), get(MARKER, 15)]).toEqual(['20', '1', '']);
    expect(target.output).toContain('Imported 1 key and 4 later commands.');
  });

  it('can be one file that starts with a snapshot, and ends inside a transaction', async () => {
    const path = file('appendonly.aof', snapshot(), resp('PERSIST base', 'MULTI', 'INCR base'), '*1\r\n$4');
    const others = [file('only.aof', snapshot()), file('dump.rdb', new RdbFileWriter().finish()), join(folder, 'none')];
    expect(await Promise.all([path, ...others].map(isAppendOnly))).toEqual([true, false, false, false]);
    await load(path);
    expect([get('base'), target.output]).toEqual(['1', expect.stringContaining('its 45 bytes are left out')]);
  });

  it('import nothing if they are damaged or incomplete', async () => {
    const refuses = (path: string, problem: string) => expect(load(path)).rejects.toThrow(problem);
    await refuses(folder, 'without the *.manifest file');
    await refuses(
      file('bad.aof', resp('SET k 1'), '\0\0'),
      'at offset 27: this is not the start of a command. No keys',
    );
    await refuses(file('a.1.incr.aof', resp('SET k 1', 'MULTI')), 'is only a part');
    await refuses(file('a.manifest', 'file ../a.1.incr.aof seq 1 type i'), 'line 1 does not describe a file');
    await refuses(file('a.manifest', ''), 'must list at least one file');
    await refuses(file('a.manifest', 'file a.1.incr.aof seq 1 type i\nfile a.2.incr.aof seq 2 type i'), 'ENOENT');
    file('a.2.incr.aof');
    await refuses(folder, 'a.1.incr.aof ends inside the command or transaction at offset 27');
    await refuses((file('b.manifest'), folder), 'has several manifests');
    expect(target.call('DBSIZE')).toBe(':0\r\n');
  });
});

describe('the files of several primaries', () => {
  const merge = (histories: string[][], options = {}) =>
    runAofImport(
      target.job,
      histories.map((commands, i) => file(`${i}.aof`, resp(...commands))),
      { store: 'default', ...options },
    );

  it.each([
    [0, 1, 2],
    [2, 1, 0],
    [1, 0, 2],
  ])('each contribute their result, in the order %i, %i, %i', async (...order) => {
    const histories = [
      ['SET moved old', 'DEL moved', 'RPUSH back 2', `PEXPIREAT back ${LATER_MS}`, 'SET {f}half 1', 'SET a{}b} 1'],
      ['SET flushed 1', 'SET a{}b} 0', 'FLUSHALL', 'APPEND moved new', 'RPUSH back 1', 'DEL back', 'SET b 1'],
      ['SET b 0', 'TRIMSLOTS RANGES 1 0 16383', 'SET {f}other 1', 'SELECT 15', 'MSET x 1 b 2'],
    ];
    target.call('SET mine 1', 'SET b stale');
    await merge(
      order.map((i) => histories[i]),
      { overwrite: true },
    );
    const strings = ['moved', '{f}half', '{f}other', 'b', 'a{}b}'].map((key) => get(key));
    expect([strings, get('b', 15)]).toEqual([['new', '1', '1', '1', '1'], '2']);
    expect([target.call('LRANGE back 0 -1'), expiryOf('back')]).toEqual(['*1\r\n$1\r\n2\r\n', LATER_MS]);
    expect([target.call('DBSIZE'), target.call('SELECT 15', 'DBSIZE')]).toEqual([':6\r\n', ':2\r\n']);
  });

  it('survive the loss of the replies to the renames', async () => {
    let renames = 0;
    target.fault = (request, replies) => (request.includes('RENAMENX') && renames++ % 2 === 0 ? undefined : replies);
    await merge([['SET k 1'], ['SET k 2', 'DEL k']]);
    expect([get('k'), target.call('DBSIZE'), renames]).toEqual(['1', ':1\r\n', 4]);
  });

  it('must be whole, and must not end with the same key', async () => {
    const paths = [file('a.aof', resp('SET k 1')), file('a.1.base.rdb', snapshot())];
    await expect(runAofImport(target.job, paths, { store: 'default' })).rejects.toThrow('is only a part');
    await expect(merge([['SET k 1'], ['SWAPDB 0 1']])).rejects.toThrow(/1.aof has SWAPDB.*No keys were imported/);
    await expect(merge([['SET k 1'], ['SET k 2']])).rejects.toThrow('"k" in database 0 is also in an earlier file');
  });
});

describe('a replay', () => {
  it('lets no key or field expire before the last command', async () => {
    const valkeyHash = Buffer.from('\x16\x01\x01f\x01v\x05\0\0\0\0\0\0\0\x50\0\0\0\0\0\0\0\0\0', 'latin1');
    valkeyHash.writeBigUInt64LE(crc64(valkeyHash.subarray(0, -8)), valkeyHash.length - 8);
    await replay([
      ...['SET a 1 PXAT 5', 'INCR a', 'RENAME a renamed', `PEXPIREAT renamed ${LATER_MS} GT`],
      ...['SET over 1 EXAT 5', 'INCR over', `SET never 1 PXAT ${YEAR_9999_MS}`, 'SETEX relative 100 1'],
      ...[`SET sooner 1 PXAT ${YEAR_9999_MS}`, `EXPIREAT sooner ${LATER_MS / 1000} LT`],
      ...[
        'HSETEX h PXAT 5 FIELDS 3 PX 1 kept 2 over 3',
        'HPERSIST h FIELDS 1 PX',
        `HPEXPIREAT h ${LATER_MS} GT FIELDS 1 kept`,
      ],
      ['RESTORE', 'restored', '5', valkeyHash, 'ABSTTL'],
      ...['PERSIST restored', 'HPERSIST restored FIELDS 1 f'],
    ]);
    expect([get('renamed'), get('over')]).toEqual(['2', '']);
    expect(['renamed', 'never', 'sooner'].map(expiryOf)).toEqual([LATER_MS, YEAR_9999_MS, LATER_MS]);
    expect(Math.abs(expiryOf('relative') - Date.now())).toBeLessThan(3_600_000);
    expect(target.call('HPEXPIRETIME h FIELDS 3 PX kept over')).toBe(`*3\r\n:-1\r\n:${LATER_MS}\r\n:-2\r\n`);
    expect(target.call('HGET restored f')).toBe('$1\r\nv\r\n');
  });

  it('shortens the expiries that are later than the target accepts', async () => {
    const never = '9223372036854775807';
    await replay([
      ...['MSET a 1 b 1', `PEXPIREAT a ${never}`, 'EXPIREAT b 9223372036854775', `SET c 1 PXAT ${never}`],
      ...[`MSETEX 1 d 1 PXAT ${never}`, `HSETEX h PXAT ${never} FIELDS 1 f 1`, 'HSET h g 1'],
      `HPEXPIREAT h ${never} FIELDS 1 g`,
      ['RESTORE', 'e', never, Buffer.from('\0\x011\x0b\0\0\0\0\0\0\0\0\0', 'latin1'), 'ABSTTL'],
    ]);
    expect(['a', 'b', 'c', 'd', 'e'].map(expiryOf)).toEqual(new Array(5).fill(2 ** 48 - 1));
    expect(target.call('HPEXPIRETIME h FIELDS 2 f g')).toBe(`*2\r\n${':70368657777664\r\n'.repeat(2)}`);
  });

  it.each([
    ['Redis 7', '\xfa\x09redis-ver\x057.4.0', true],
    ['Redis 8', '\xfa\x09redis-ver\x058.0.0', false],
    ['Valkey 9', '\xfa\x0avalkey-ver\x059.1.0', true],
    ['an unknown server', '', true],
  ])('treats a document that JSON.DEL empties by the rule of %s', async (_, version, isKept) => {
    const commands = resp(
      ...['JSON.SET object $ {"a":1}', `PEXPIREAT object ${LATER_MS}`, 'JSON.DEL object $.a'],
      ...['JSON.SET array $ [1,2]', 'JSON.FORGET array $[*]', 'JSON.DEL missing a'],
      ...['JSON.SET root $ [1]', 'JSON.DEL root $', 'JSON.SET legacy $ [1]', 'JSON.DEL legacy .'],
      ...['JSON.SET rest $ {"a":{"b":1},"c":2}', 'JSON.DEL rest c', 'JSON.DEL rest $.a.b'],
    );
    await load(file('appendonly.aof', snapshot(version), commands));
    const texts = ['object', 'array', 'rest'].map((key) => target.call(`JSON.GET ${key}`).split('\r\n')[1]);
    expect(texts).toEqual([...(isKept ? ['{}', '[]'] : ['', '']), '{"a":{}}']);
    expect(['object', 'array'].map(expiryOf)).toEqual(isKept ? [LATER_MS, -1] : [-2, -2]);
    expect(target.call('EXISTS missing root legacy')).toBe(':0\r\n');
    expect(target.output.split('Assuming that JSON.DEL keeps')).toHaveLength(version === '' ? 2 : 1);
  });

  it('accepts the forms that only a primary sends', async () => {
    await replay([
      ...['XADD s MAXLEN = 5 LIMIT 9 1-0 LIMIT 1', 'XADD s IDMP p i 2-0 f v', 'XADD s ACKED IDMPAUTO p 3-0 f v'],
      ...['XIDMPRECORD s p i 2-0', 'XTRIM s MINID = 0 LIMIT 9', 'MSET a 1 b 2 c 3', 'UNLINK a b', 'PING'],
    ]);
    expect(target.call('XRANGE s - 1')).toContain('LIMIT');
    expect([target.call('XLEN s'), target.call('EXISTS a b c')]).toEqual([':3\r\n', ':1\r\n']);
  });

  it('remembers the messages of idempotent producers, and adds nothing for a duplicate', async () => {
    const [first, second, third] = [0, 1, 2].map((sequence) => `${LATER_MS}-${sequence}`);
    await replay([
      ...[`XADD s IDMP p trimmed MAXLEN 0 ${first} f v`, `XADD s IDMP p m ${second} f v`, 'XADD s IDMP p m * f v'],
      ...[`XADD s ${third} f v`, `XIDMPRECORD s p recorded ${third}`],
    ]);
    const ids = ['trimmed', 'm', 'recorded'].map((name) => target.call(`XADD s IDMP p ${name} * f v`).split('\r\n')[1]);
    expect([ids, target.call('XLEN s')]).toEqual([[first, second, third], ':2\r\n']);
  });

  it('applies the slot migrations in the history of a primary', async () => {
    const payload = Buffer.from('\0\x011\x0b\0\0\0\0\0\0\0\0\0', 'latin1');
    await replay([
      ['RESTORE-ASKING', 'a', '0', payload],
      ...['INCR a', 'CLUSTER SYNCSLOTS ACK', 'SET b 1', 'SET f 1', 'TRIMSLOTS RANGES 2 0 3168 3300 3300', 'SET {b}2 1'],
    ]);
    expect(['a', 'b', 'f', '{b}2'].map((key) => get(key))).toEqual(['2', '', '', '1']);
    await expect(replay(['TRIMSLOTS RANGES 1 5'], { overwrite: true })).rejects.toThrow('its ranges are not valid');
  });

  it('flushes slots in all databases, with one scan for consecutive commands', async () => {
    let scans = 0;
    target.fault = (request, replies) => {
      if (request.includes('SCAN\r\n$1\r\n0\r\n')) scans++;
      return replies;
    };
    await replay([
      ...['MSET a 1 b 1 f 1', 'SELECT 15', 'SET b 1'],
      ...Array.from({ length: 3_301 }, (_, slot) => `cluster flushslot ${slot} async`),
      ...['SET {b}2 1', 'SET f 1', 'CLUSTER FLUSHSLOT 3168', 'CLUSTER SETSLOT 3300 STABLE', 'SCRIPT FLUSH'],
    ]);
    expect(['a', 'b', 'f'].map((key) => get(key))).toEqual(['1', '', '']);
    expect([['{b}2', 'b', 'f'].map((key) => get(key, 15)), scans]).toEqual([['1', '', ''], 4]);
  });

  it.each([
    ['CLUSTER FLUSHSLOT', 'CLUSTER FLUSHSLOT: its slot is not valid'],
    ['CLUSTER FLUSHSLOT 16384', 'CLUSTER FLUSHSLOT: its slot is not valid'],
    ['CLUSTER RESET', 'CLUSTER RESET: its effect on the keys is unknown'],
    ['SCRIPT RUN x', 'SCRIPT RUN: its effect'],
    ['REPLCONF', 'REPLCONF: its effect'],
    ['SFLUSH 0 16383', 'SFLUSH: its effect'],
  ])('stops at %s, even in a database that is left out', async (command, problem) => {
    const commands = ['VADD vectors VALUES 1 1 a', 'XGROUP CREATE s g 0 MKSTREAM', command];
    await expect(replay(commands, { database: 1, skipUnsupported: true })).rejects.toThrow(`cannot apply ${problem}`);
  });

  it('flushes databases and mirrors libraries, but keeps other libraries', async () => {
    target.call(['FUNCTION', 'LOAD', library('own')]);
    await replay([
      ...['SET a 1', 'MULTI', 'FLUSHALL', 'SET b 1', 'EXEC', 'SELECT 15', 'SET c 1', 'FLUSHDB ASYNC', 'SET d 1'],
      ['FUNCTION', 'LOAD', library('flushed')],
      'FUNCTION FLUSH',
      ['FUNCTION', 'RESTORE', encodeFunctions(['kept', 'deleted'].map((name) => Buffer.from(library(name))))],
      'FUNCTION DELETE deleted',
    ]);
    expect([get('a'), get('b'), get('c', 15), get('d', 15)]).toEqual(['', '1', '', '1']);
    const isLoaded = (name: string) => target.call(`FCALL ${name} 0`) === ':1\r\n';
    expect(['own', 'flushed', 'kept', 'deleted'].filter(isLoaded)).toEqual(['own', 'kept']);
  });

  it('takes one database into a named store', async () => {
    target.call('STORE CREATE jobs', 'SET mine 1');
    const commands = [
      'SET other 1',
      'SELECT 20',
      'MSET a 1 b 2',
      'MOVE a 3',
      'COPY b c DB 20',
      'COPY b d DB 3',
      'SWAPDB 1 2',
    ];
    await expect(replay(commands, { store: 'jobs' })).rejects.toThrow(
      /uses database 20, but the target has 0 to 15; raise the setting databases.* No keys were imported/,
    );
    const options = { store: 'jobs', database: 20, overwrite: true };
    await replay(commands, options);
    expect([target.call('SELECT jobs', 'DBSIZE'), target.call('SELECT jobs', 'EXISTS b c'), get('mine')]).toEqual([
      ':2\r\n',
      ':2\r\n',
      '1',
    ]);
    for (const command of ['MOVE other 20', 'SWAPDB 0 20']) {
      await expect(replay([command], options)).rejects.toThrow('a database that --database leaves out');
    }
  });

  it('replays all databases into a named store', async () => {
    target = new Rig('standalone', { databases: 250 });
    target.call('STORE CREATE jobs POLICY noeviction');
    const commands = ['SELECT 40', 'SET gone 1', 'FLUSHALL', 'SELECT 249', 'MSET a 1 b 2', 'MOVE a 3', 'SWAPDB 3 100'];
    await replay(commands, { store: 'jobs' });
    const sizes = [0, 3, 40, 100, 249].map((n) => target.call(`SELECT jobs ${n}`, 'DBSIZE').trim());
    expect([sizes, target.call('HC.DBSIZES')]).toEqual([[':0', ':0', ':0', ':1', ':1'], '*0\r\n']);
  });

  it('refuses a target that has keys, or lifetimes of its own', async () => {
    target.call('SET mine 1', 'STORE CREATE sessions TYPE session IDLE 60000');
    await expect(replay(['INCR mine'])).rejects.toThrow('has 1 key, and commands need an empty target');
    await expect(replay(['INCR a'], { store: 'sessions' })).rejects.toThrow('would expire keys');
    await replay(['INCR mine'], { overwrite: true });
    expect(get('mine')).toBe('1');
  });

  it('stops at a command that the target refuses, without a part of its transaction', async () => {
    const commands = [
      `SET a 1 PXAT ${LATER_MS}`,
      'MULTI',
      'INCR a',
      'VADD doc VALUES 1 1 a',
      'EXEC',
      'SET b 1',
      'JSON.SET j $ [1]',
    ];
    await expect(replay(commands)).rejects.toThrow('cannot apply VADD to the key "doc" in database 0: ERR unknown');
    expect([get('a'), get('b'), expiryOf('a')]).toEqual(['1', '', LATER_MS]);
    await replay(commands, { overwrite: true, skipUnsupported: true });
    expect([get('a'), get('b')]).toEqual(['2', '1']);
    expect(target.call('JSON.ARRLEN j')).toBe(':1\r\n');
    await expect(replay(['SET a 1', 'LPUSH a 1'], { overwrite: true })).rejects.toThrow(/LPUSH .*"a".*: WRONGTYPE/);
  });

  it.each([
    ['the connection breaks', () => undefined],
    ['EXEC times out', (replies: string) => replies.replace(/\*\d+\r\n(?:[+:].*\r\n){4}/, '-TIMEOUT no reply\r\n')],
  ])('applies a batch once if %s after the commit', async (_, fault) => {
    let faults = 0;
    target.fault = (request, replies) => (request.includes('INCR') && faults++ === 0 ? fault(replies) : replies);
    await replay(['INCR count']);
    expect([get('count'), faults, target.output]).toEqual(['1', 1, expect.stringContaining('Retrying')]);
  });

  describe.each(['cluster', 'standalone'] as const)('to a %s', (mode) => {
    beforeEach(() => void (target = new Rig(mode)));

    it.each([
      ['alone', ['LPUSH a 1']],
      ['in a transaction', ['MULTI', 'PUBLISH news 1', 'SELECT 1', 'SET b 1', 'SELECT 0', 'LPUSH a 1', 'EXEC']],
    ])('stops at a command that fails %s, although the reply is lost', async (_, failing) => {
      let faults = 0;
      target.fault = (request, replies) => (request.includes('LPUSH') && faults++ === 0 ? undefined : replies);
      await expect(replay(['SET a 1', 'INCR a', ...failing, 'SET c 1'])).rejects.toThrow(
        'cannot apply LPUSH to the key "a" in database 0: WRONGTYPE',
      );
      expect([get('a'), get('b', 1), get('c')]).toEqual(['2', '', '']);
    });
  });

  it('repeats a batch whose marker was touched before it arrived', async () => {
    let batches = 0;
    let isTouched = false;
    target.fault = (request, replies) => {
      if (request.includes('INCR')) batches++;
      if (request.includes('WATCH\r\n$') && !isTouched)
        isTouched = target.call('SELECT 15', ['APPEND', MARKER, '']) !== '';
      return replies;
    };
    await replay(['INCR count']);
    expect([get('count'), batches]).toEqual(['1', 2]);
  });

  it('says how to restore the expiries if the target is lost', async () => {
    let isDown = false;
    target.fault = (request, replies) => {
      isDown ||= request.includes('PXAT');
      return isDown ? undefined : replies;
    };
    const path = file('appendonly.aof', resp(`SET a 1 PXAT ${LATER_MS}`));
    const options = { store: 'default' };
    await expect(runAofImport({ ...target.job, retryMs: 0 }, [path], options)).rejects.toThrow(
      'The copy is incomplete',
    );
    expect([target.output, expiryOf('a') > LATER_MS]).toEqual([expect.stringContaining('--restore-expiries'), true]);
    target.fault = (_, replies) => replies;
    await runRestoreExpiries(target.job, options);
    expect([expiryOf('a'), get(MARKER, 15)]).toEqual([LATER_MS, '']);
  });
});
