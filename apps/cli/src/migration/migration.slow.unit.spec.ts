import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { MODULE_FORMATS } from '#libs/commands';
import { ByteStrings, crc64, encodePayload, RdbFileWriter } from '#libs/protocol/rdb';
import { type RestoreOptions, runBackup, runRestore } from '#libs/tools/backup';
import { runExport } from '#libs/tools/export';
import { type ImportOptions, runImport } from '#libs/tools/import';
import { createStore, openMemcachedSource, openRdbSource, openRedisSource } from '#libs/tools/keys';
import { explorationSize } from '../../../../test/support/long-run.js';
import { parseReplicas, parseSource } from './flags.js';
import { Rig } from '../../../../test/migration/rig.js';

const LATER_MS = 4_000_000_000_000;
const LIBRARY = "#!lua name=one\nredis.register_function('one', function() return 1 end)";
/** Six such elements make a collection that is written in two pieces. */
const LONG = 'x'.repeat(110_000);
const RESTORE_RIGHTS = '+@read +@write +@connection +store +hstats +acl|whoami +acl|dryrun';
const SIX = [1, 2, 3, 4, 5, 6];

let folder: string;
let stateFile: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hc-migration-'));
  stateFile = join(folder, 'state.json');
});
afterEach(() => rmSync(folder, { recursive: true }));

function importFile(
  rig: Rig,
  path: string,
  options: Partial<ImportOptions> = {},
  allowsAofBase = false,
): Promise<void> {
  const needsAllKeys = () => options.skipUnsupported !== true;
  const openSource = () => openRdbSource(path, { needsAllKeys, allowsAofBase, warn: (line) => (rig.output += line) });
  return runImport(rig.job, { sourceName: path, openSource, store: 'default', stateFile, ...options });
}

function importLive(rig: Rig, source: Rig, options: Partial<ImportOptions> = {}): Promise<void> {
  const openSource = () =>
    openRedisSource(source.server, { retryMs: 0, serverAt: () => source.server, warn: () => {} });
  return runImport(rig.job, { sourceName: 'source', openSource, store: 'default', stateFile, ...options });
}

function restore(rig: Rig, path: string, options: Partial<RestoreOptions> = {}): Promise<void> {
  return runRestore(rig.job, path, { stores: [], replicas: new Map(), ...options });
}

/** Writes a file of strings. Each key is a database, a name and a value. */
function rdbFile(keys: readonly (readonly [number, string, string, number?])[]): string {
  const writer = new RdbFileWriter();
  for (const [database, name, text, expiresAtMs = 0] of keys) {
    writer.addKey(database, {
      key: Buffer.from(name),
      expiresAtMs,
      value: { type: 'string', bytes: Buffer.from(text) },
    });
  }
  const path = join(folder, 'dump.rdb');
  writeFileSync(path, writer.finish());
  return path;
}

/** Writes a file from the bytes of its records, as Latin-1 text. */
function rawFile(name: string, records: string): string {
  const body = Buffer.from(`REDIS0010${records}\xff`, 'latin1');
  const checksum = Buffer.alloc(8);
  checksum.writeBigUInt64LE(crc64(body));
  writeFileSync(join(folder, name), Buffer.concat([body, checksum]));
  return join(folder, name);
}

function withEveryType(padding = ''): Rig {
  const rig = new Rig();
  for (const i of SIX) {
    const text = i + padding;
    rig.call(`RPUSH list ${text}`, `SADD set ${text}`, `ZADD zset ${i / 3} ${text}`, `HSET hash f${i} ${text}`);
    rig.call(`XADD stream ${i}-1 field ${text}`, `XADD stream ${i}-2 field short`);
  }
  rig.call(
    'XGROUP CREATE stream readers 0',
    'XREADGROUP GROUP readers first COUNT 3 STREAMS stream >',
    'XDEL stream 1-2',
  );
  rig.call(`HPEXPIREAT hash ${LATER_MS} FIELDS 1 f6`, `PEXPIREAT list ${LATER_MS}`, 'ZADD zset -inf lowest');
  rig.call(['FUNCTION', 'LOAD', LIBRARY], 'SELECT 5', `SET text hello PXAT ${LATER_MS}`);
  return rig;
}

const READS = ['LRANGE list 0 -1', 'PEXPIRETIME list', 'SCARD set', 'ZRANGE zset 0 -1 WITHSCORES', 'HGET hash f6'];
const STREAM_READS = ['XINFO STREAM stream', 'XINFO GROUPS stream', 'XPENDING stream readers'];

function contentOf(rig: Rig): string[] {
  const replies = [...READS, ...STREAM_READS, 'FCALL one 0'].map((read) => rig.call(read).replaceAll(LONG, '...'));
  return [...replies, rig.call('SELECT 5', 'PEXPIRETIME text')];
}

describe('import', () => {
  it('is warned by the export that a stream lacks its idempotent producers', async () => {
    const source = new Rig();
    source.call('XADD plain * f v', 'XADD once IDMP producer message * f v');
    await runExport(source.job, join(folder, 'producers.rdb'), 'default');
    expect(source.output).toContain('lacks the idempotent producers and XCFGSET settings of 1 stream.');
  });

  it('loads an export with every type, which loses only the expiries of fields', async () => {
    const [source, target] = [withEveryType(), new Rig()];
    const path = join(folder, 'export.rdb');
    await runExport(source.job, path, 'default', { fieldExpiries: 'none' });
    expect(source.output).toContain('The fields of 1 hash will not expire');
    await importFile(target, path, { verify: true });
    expect(target.call('HPEXPIRETIME hash FIELDS 1 f6')).toBe('*1\r\n:-1\r\n');
    expect(target.output).toContain('Imported 6 keys and 1 function library.');
    expect(contentOf(target)).toEqual(contentOf(source));

    target.call('PERSIST list', 'SREM set 1', 'DEL zset', 'SET hash 1');
    await expect(importFile(target, path, { verifyOnly: true })).rejects.toThrow('failed for 4 of 6 keys');
    for (const difference of ['"list" in database 0 has another expiry', '"set" in database 0 has another value']) {
      expect(target.output).toContain(difference);
    }
  });

  it.each(['redis', 'valkey'] as const)(
    'loads an export with the field expiries of %s, without JSON on request',
    async (fieldExpiries) => {
      const [source, target] = [new Rig(), new Rig()];
      source.call(
        'HSET hash a 1 b 2',
        `HPEXPIREAT hash ${LATER_MS} FIELDS 1 b`,
        'JSON.SET one $ 1',
        'JSON.SET two $ 2',
      );
      const path = join(folder, 'export.rdb');
      await runExport(source.job, path, 'default', { fieldExpiries });
      expect(source.output).toMatch(/The file has 2 JSON keys.*--skip-json/);
      await runExport(source.job, path, 'default', { fieldExpiries, skipJson: true });
      expect(source.output).toMatch(/Exported 1 key.*\nLeft out 2 JSON keys\.\n$/);
      await importFile(target, path);
      expect(target.call('HPEXPIRETIME hash FIELDS 2 a b')).toBe(`*2\r\n:-1\r\n:${LATER_MS}\r\n`);
    },
  );

  it('reads and writes large collections in pieces, and repeats pieces whose outcome is unknown', async () => {
    const [source, target] = [withEveryType(LONG), new Rig()];
    source.fault = (request, replies) => {
      expect(request).not.toContain('DUMP');
      return request.includes('USAGE') ? replies.replaceAll(/:\d+/g, ':9999999') : replies;
    };
    const seen = new Set<string>();
    target.fault = (request, replies) => {
      if (!/RPUSH|XADD/.test(request) || seen.has(request)) return replies;
      seen.add(request);
      return seen.size % 2 === 0
        ? undefined
        : replies.replace(/^.*(?:\r\n\d+-\d+)?/, '-TIMEOUT the outcome is unknown');
    };
    await importLive(target, source);
    expect(seen.size).toBe(4);
    expect(contentOf(target)).toEqual(contentOf(source));
    expect(target.call('HPEXPIRETIME hash FIELDS 2 f5 f6')).toBe(`*2\r\n:-1\r\n:${LATER_MS}\r\n`);

    target.fault = (request, replies) => (request.includes('SCARD') ? ':5\r\n' : replies);
    await expect(importLive(target, source, { overwrite: true })).rejects.toThrow(
      'key "set" in database 0: it lacks some of its 6 elements',
    );
    expect(target.call('EXISTS set')).toBe(':0\r\n');
  });

  it('names the key that a target refuses as text, and resumes there', async () => {
    const target = new Rig();
    const path = rdbFile([
      [0, 'first', '1'],
      [1, 'gone', '1', 5],
      [2, '\u001b[2J\u009b', '1'],
    ]);
    target.fault = (request, replies) => (request.includes('[2J') ? '-OOM no room\r\n' : replies);
    await expect(importFile(target, path)).rejects.toThrow(
      'cannot write key "\\u001b[2J\\u009b" in database 2: OOM no room. Imported 1 key before that. Repeat the command with --resume',
    );
    await expect(importFile(target, path, { database: 2 })).rejects.toThrow('state.json belongs to the import of');
    target.fault = (_, replies) => replies;
    target.call('SET first changed');
    await expect(importFile(target, path)).rejects.toThrow(
      'an earlier run of this import has not finished; --resume continues that run, --overwrite deletes',
    );
    await importFile(target, path, { resume: true, overwrite: true });
    expect(target.output).toContain('Imported 2 keys');
    expect([target.call('GET first'), existsSync(stateFile)]).toEqual(['$7\r\nchanged\r\n', false]);
  });

  it('starts again on resume if the target was flushed', async () => {
    const target = new Rig();
    const path = rdbFile([
      [0, 'first', '1', LATER_MS],
      [1, 'second', '1'],
    ]);
    target.fault = (request, replies) => (request.includes('second') ? '-OOM no room\r\n' : replies);
    await expect(importFile(target, path)).rejects.toThrow('--resume');
    target.fault = (_, replies) => replies;
    target.call('FLUSHALL');
    await importFile(target, path, { resume: true, verify: true });
    expect(target.output).toMatch(/lacks keys that were imported earlier.*Verified 2 keys/s);
  });

  it('says which writes the base of an append-only file lacks, and imports it only on request', async () => {
    const target = new Rig();
    const path = rawFile('appendonly.aof.2.base.rdb', '\xfa\x08aof-base\xc0\x01\x00\x01k\x01v');
    await expect(importFile(target, path)).rejects.toThrow('lacks the later writes in its *.incr.aof files');
    writeFileSync(join(folder, 'appendonly.aof.2.incr.aof'), '*1\r\n$8\r\nFLUSHALL\r\n');
    const missing = 'lacks the later writes in appendonly.aof.2.incr.aof (18 bytes)';
    await expect(importFile(target, path)).rejects.toThrow(missing);
    expect(target.call('DBSIZE')).toBe(':0\r\n');
    await importFile(target, path, {}, true);
    expect([target.output, target.call('DBSIZE')]).toEqual([expect.stringContaining(missing), ':1\r\n']);
    writeFileSync(join(folder, 'appendonly.aof.2.incr.aof'), '');
    await importFile(target, path, { overwrite: true });
    await importFile(target, rawFile('dump.rdb', '\xfa\x08aof-base\xc0\x00'), { overwrite: true });
  });

  it('leaves out an invalid key on request, but not the keys of a damaged file', async () => {
    const target = new Rig();
    const path = rawFile('dump.rdb', '\x02\x03bad\x02\x01a\x01a\x02\x05empty\x00\x00\x01k\x01v');
    await expect(importFile(target, path)).rejects.toThrow('occurs twice; --skip-unsupported leaves such keys out');
    await importFile(target, path, { skipUnsupported: true });
    expect(target.output).toContain('Imported 1 key and 0 function libraries. Left out 1 unsupported key.');
    writeFileSync(path, readFileSync(path, 'latin1').replace('bad', 'sad'), 'latin1');
    for (const skipUnsupported of [false, true]) {
      await expect(importFile(target, path, { skipUnsupported })).rejects.toThrow('the checksum is wrong');
    }
  });

  it.each([
    ['small', '', 6],
    ['large', LONG, 6],
    ['large', LONG, 7],
  ])('keeps a %s stream with released entries and a last id below a deleted id (%#)', async (_, text, last) => {
    const id = (ms: number) => ({ ms, sequence: 0 });
    const strings = new ByteStrings();
    for (const i of SIX) for (const each of ['f', i + text]) strings.add(Buffer.from(each));
    const entries = SIX.map((i) => ({ id: id(i), start: 2 * i - 2, end: 2 * i }));
    const consumers = [{ name: '', seenAtMs: 0, activeAtMs: undefined }];
    const pending = [{ id: id(1), consumer: '', deliveredAtMs: 0, deliveries: 1 }];
    const groups = [{ name: 'g', lastId: id(1), entriesRead: 1, consumers, pending }];
    const value = { type: 'stream', entries, strings, lastId: id(last), maxDeletedId: id(9), entriesAdded: 9, groups };
    const writer = new RdbFileWriter();
    writer.addKey(0, { key: Buffer.from('s'), expiresAtMs: 0, value });
    const path = join(folder, 'dump.rdb');
    writeFileSync(path, writer.finish());
    const [first, second] = [new Rig(), new Rig()];
    await importFile(first, path, { verify: true });
    if (text !== '') first.fault = (request, replies) => (request.includes('USAGE') ? ':9999999\r\n' : replies);
    await importLive(second, first, { verify: true });
    for (const rig of [first, second]) {
      expect(rig.call('XINFO STREAM s')).toMatch(
        new RegExp(`last-generated-id\\s+\\S+\\s+${last}-0\\s+\\S+\\s+max-deleted-entry-id\\s+\\S+\\s+9-0`),
      );
      expect(rig.call('XINFO CONSUMERS s g')).toBe('*0\r\n');
      expect(rig.call('XCLAIM s g c 1000 1-0 JUSTID')).toBe('*1\r\n$3\r\n1-0\r\n');
    }
  });

  it('refuses a target with keys, unless it may delete them or merge with them', async () => {
    const target = new Rig();
    const path = rdbFile([[0, 'a', 'old']]);
    const values = () => target.call('MGET a b').match(/old|new/g);
    target.call('MSET a new b new');
    await expect(importFile(target, path)).rejects.toThrow(/default has 2 keys; --overwrite deletes.*No keys were/);
    await expect(importFile(target, rawFile('bad', '\x28\x01k'), { overwrite: true })).rejects.toThrow(
      'RDB type 40 is not supported; import from a running server instead',
    );
    expect(values()).toEqual(['new', 'new']);
    await importFile(target, path, { merge: true });
    expect(values()).toEqual(['old', 'new']);
    await importFile(target, rdbFile([[1, 'a', 'old']]), { database: 1, overwrite: true });
    expect(values()).toEqual(['old', 'new']);
    await importFile(target, rdbFile([[0, 'a', 'old']]), { overwrite: true });
    expect([values(), target.call('SELECT 1', 'DBSIZE')]).toEqual([['old'], ':0\r\n']);
  });

  it('replaces other code of a function library only on request', async () => {
    const [source, target] = [new Rig(), new Rig()];
    source.call(['FUNCTION', 'LOAD', LIBRARY]);
    target.call(['FUNCTION', 'LOAD', LIBRARY.replace('return 1', 'return 2')]);
    await expect(importLive(target, source)).rejects.toThrow('the function library one has other code');
    expect(target.call('FCALL one 0')).toBe(':2\r\n');
    await importLive(target, source, { overwrite: true });
    await importLive(target, source);
    expect(target.call('FCALL one 0')).toBe(':1\r\n');
  });

  it.each([
    ['noeviction', 'lru', 'POLICY noeviction'],
    ['noeviction', 'lru SCOPE volatile', 'POLICY noeviction'],
    ['lru SCOPE volatile', 'sieve', 'SCOPE volatile'],
  ])('refuses a source with %s for a store with %s, and names the fix', async (own, other, fix) => {
    const [source, target] = [new Rig(), new Rig()];
    source.call(`STORE ALTER default POLICY ${own}`, 'SET job 1');
    target.call(`STORE ALTER default POLICY ${other}`);
    await expect(importLive(target, source)).rejects.toThrow(
      `run STORE ALTER default ${fix}, or pass --allow-eviction`,
    );
    expect(target.call('DBSIZE')).toBe(':0\r\n');
    await importLive(target, source, { allowEviction: true });
    target.call(`STORE ALTER default ${fix}`);
    await importLive(target, source, { overwrite: true, verify: true });
  });

  it('takes a file for that of a cache only if it has the usage of its keys', async () => {
    const target = new Rig();
    target.call('STORE ALTER default POLICY lru');
    await expect(importFile(target, rdbFile([[0, 'a', '1']]))).rejects.toThrow('is not known to be a cache');
    await importFile(target, rawFile('lru.rdb', '\xf8\x05\x00\x01k\x01v'), { verify: true });
  });

  it('warns if the source lacks the chosen database', async () => {
    const target = new Rig();
    await importFile(target, rdbFile([[0, 'a', '1']]), { database: 7, verifyOnly: true });
    expect(target.output).toContain('The source has no keys in database 7.');
  });

  it('does not let the default TTL expire a collection between its pieces', async () => {
    const [source, target] = [withEveryType(LONG), new Rig()];
    target.call('STORE CREATE short TTL 30');
    target.fault = (_, replies) => {
      target.advance(50);
      return replies;
    };
    await importLive(target, source, { store: 'short', database: 0, verify: true });
    expect(target.output).toContain('Verified 5 keys');
  });

  it('says what was imported when the source dies', async () => {
    const [source, target] = [withEveryType(), new Rig()];
    source.fault = (request, replies) => (request.includes('text') ? undefined : replies);
    await expect(importLive(target, source)).rejects.toThrow('the connection was closed. Imported 5 keys before that.');
  });

  it('fails when a full store evicts, and keeps keys free of the default TTL', async () => {
    const target = new Rig();
    target.call('STORE CREATE small POLICY sieve MAXMEMORY 1mb TTL 60000');
    const source = new Rig();
    source.call('STORE ALTER default POLICY lru', ...Array.from({ length: 12 }, (_, i) => `SET key${i} ${LONG}`));
    await expect(importLive(target, source, { store: 'small' })).rejects.toThrow(
      /the store small is full and has evicted.*with --overwrite to start again/,
    );
    await importFile(target, rdbFile([[3, 'plain', '1']]), { store: 'small', allowEviction: true, merge: true });
    expect(target.call('SELECT small', 'TTL plain')).toBe(':-1\r\n');
  });

  it('imports nothing from a file that is damaged or does not fit the databases', async () => {
    const target = new Rig();
    const path = rdbFile([
      [0, 'a', 'first'],
      [16, 'b', 'second'],
    ]);
    await expect(importFile(target, path)).rejects.toThrow(
      'uses database 16, but the target has 0 to 15; raise the setting databases (cluster.databases) to 17',
    );
    await expect(importFile(target, path, { store: 'other' })).rejects.toThrow('has no store other');
    const bytes = readFileSync(path);
    writeFileSync(path, bytes.subarray(0, -12));
    await expect(importFile(target, path)).rejects.toThrow(
      'at offset 22, key "b": the file ends before this record does. No keys were imported.',
    );
    expect(target.call('DBSIZE')).toBe(':0\r\n');
  });

  it('skips module types only on request', async () => {
    const target = new Rig();
    const path = join(folder, 'module.rdb');
    const module = '\x07\x03doc\x81\x45\xe2\x52\x38\xdf\x91\x30\x03\x05\x02{}\x00';
    writeFileSync(path, `REDIS0010\x00\x01a\x011${module}\xff${'\0'.repeat(8)}`, 'latin1');
    await expect(importFile(target, path)).rejects.toThrow('key "doc" in database 0: the module type ReJSON-RM');
    await importFile(target, path, { skipUnsupported: true });
    expect(target.output).toContain('Imported 1 key and 0 function libraries. Left out 1 unsupported key.');
  });

  it('reads the replies of Memcached', async () => {
    const listing = ['a%20b', 'gone'].map((key) => `key=${key} exp=-1 la=1 cas=1 fetch=no cls=1 size=70\n`).join('');
    const replies = new Map([
      ['lru_crawler metadump hash\r\n', `${listing}END\r\n`],
      ['mg YSBi b f u\r\nmg gone f u\r\n', 'HD f4\r\nEN\r\n'],
      ['mg YSBi b v t f u\r\nmg gone v t f u\r\n', 'VA 3 t-1 f4\r\n1\r\n\r\nEN\r\n'],
    ]);
    const connect = async () => {
      const socket: Duplex = new Duplex({
        read: () => undefined,
        write: (request: Buffer, _, done) => done(void socket.push(replies.get(request.toString()))),
      });
      return socket;
    };
    const [target, warnings] = [new Rig(), [] as string[]];
    const run = (dropsFlags: boolean) => {
      const options = { retryMs: 0, dropsFlags, warn: (text) => warnings.push(text) };
      const openSource = () => openMemcachedSource({ name: 'memcached', connect }, options);
      return runImport(target.job, { sourceName: 'memcached', openSource, store: 'default', stateFile });
    };
    await expect(run(false)).rejects.toThrow(/"a b" has the client flags 4.*--drop-flags.*No keys were imported/);
    // The item gets its flags after the first pass.
    replies.set('mg YSBi b f u\r\nmg gone f u\r\n', 'HD f0\r\nEN\r\n');
    await expect(run(false)).rejects.toThrow(/--drop-flags.*Imported 0 keys/);
    await run(true);
    expect(target.call(['GET', 'a b'])).toBe('$3\r\n1\r\n\r\n');
    expect(warnings).toEqual([expect.stringContaining('1 listed key'), expect.stringContaining('client flags')]);
  });
});

describe('export', () => {
  it('writes no file until flags decide all that the format would lose', async () => {
    const source = new Rig();
    const path = join(folder, 'dump.rdb');
    source.call('HSET h f v', 'HEXPIRE h 100000 FIELDS 1 f', 'BF.ADD seen a', `XADD s * f ${'x'.repeat(16_378)}`);
    const flags = { fieldExpiries: 'redis', streamFormat: '8.8', skipUnsupported: true } as const;
    await expect(runExport(source.job, path, undefined)).rejects.toThrow(
      /--field-expiries redis.*--stream-format 8\.8.*--skip-unsupported.*No file was written/,
    );
    for (const name of Object.keys(flags)) {
      const others = { ...flags, [name]: undefined };
      await expect(runExport(source.job, path, undefined, others)).rejects.toThrow('No file was written');
    }
    expect(readdirSync(folder)).toEqual([]);
    await runExport(source.job, path, undefined, flags);
    expect(source.output).toContain('Exported 2 keys');
  });

  it('leaves out other stores with keys only if a store is chosen', async () => {
    const source = new Rig();
    const path = join(folder, 'dump.rdb');
    source.call('SET a 1', 'STORE CREATE empty', 'STORE CREATE jobs', 'SELECT jobs', 'MSET b 1 c 1');
    await expect(runExport(source.job, path, undefined)).rejects.toThrow(/others with keys: jobs; .*--store default/);
    await runExport(source.job, path, 'default');
    expect(source.output).toContain('Exported 1 key');
  });
});

describe('import --together', () => {
  it('creates a missing store, can be repeated, and changes no existing store', async () => {
    const rig = new Rig();
    await createStore(rig.job, 'jobs', ['é:', 'ttl']);
    await createStore(rig.job, 'jobs', ['é:', 'ttl']);
    expect(rig.output.match(/Created the store jobs/g)).toHaveLength(1);
    await expect(createStore(rig.job, 'jobs', ['rq:'])).rejects.toThrow(
      "STORE ALTER jobs TOGETHER 'é:' TOGETHER ttl TOGETHER rq:",
    );
  });
});

describe('backup and restore', () => {
  const JOBS =
    'STORE CREATE jobs REPLICAS 2 TOGETHER mail: TOGETHER ttl TTLPREFIX x: 500 FILTER 0.001 CHANGES keys POLICY lru';

  it('warn of each store that has fewer replicas than the default, or than it asks for', async () => {
    const [source, target] = [new Rig(), new Rig()];
    source.call('STORE CREATE one REPLICAS 1', 'STORE CREATE two REPLICAS 2');
    const path = join(folder, 'all');
    await runBackup(source.job, path, []);
    const setting = '*2\r\n$26\r\ncluster.replication_factor\r\n$1\r\n2\r\n';
    target.fault = (request, replies) => (request.includes('replication_factor') ? setting : replies);
    await restore(target, path);
    expect(target.output.match(/^The store .*/gm)).toEqual([
      expect.stringContaining("default has 1 replica, and the cluster's default is 2. To change that, run STORE ALTER"),
      expect.stringMatching(/one has 1 replica, and the cluster's default is 2.*STORE ALTER one REPLICAS 2/),
      'The store two has 1 replica instead of 2 until storage nodes are added.',
    ]);
  });

  it('raise the replication factor of the store default on request, and refuse to lower it', async () => {
    const [source, target] = [new Rig(), new Rig()];
    const path = join(folder, 'all');
    await runBackup(source.job, path, []);
    await restore(target, path, { replicas: parseReplicas('default=3') });
    expect(target.call('STORE LIST')).toContain('replicas\r\n:3');
    const lowering = restore(target, path, { replicas: parseReplicas('default=2') });
    await expect(lowering).rejects.toThrow(/cannot be lowered.*Nothing was changed/);
  });

  it.each(['TOGETHER é: TOGETHER force', 'NOTOGETHER'])('give the store default the prefixes of %s', async (words) => {
    const [source, target, withHistory] = [new Rig(), new Rig(), new Rig()];
    const prefixes = (rig: Rig) => /together\r\n\*(0|1(\r\n.*){2}|2(\r\n.*){4})/.exec(rig.call('STORE LIST'))![0];
    source.call(`STORE ALTER default ${words}`, 'STORE ALTER default HISTORY 1h', 'MSET é:1 a own:1 b');
    const path = join(folder, 'all');
    await runBackup(source.job, path, []);
    for (const rig of [target, withHistory]) rig.call('STORE ALTER default TOGETHER own:', 'SET own:2 c');
    withHistory.call('STORE ALTER default HISTORY 1h');
    for (const rig of [target, withHistory]) {
      await restore(rig, path, { overwrite: true, verify: true });
      expect(rig.call('DBSIZE')).toBe(':2\r\n');
    }
    expect([prefixes(target), prefixes(withHistory)]).toEqual([prefixes(source), expect.stringContaining('own:')]);
    expect(target.output).toMatch(/now has the prefixes of the backup.*TOGETHER own:/);
    expect(target.output).not.toContain('keeps');
    expect(withHistory.output).toMatch(/keeps its prefixes.*history/);
  });

  it('keep a store without prefixes, also in a target that does not know NOTOGETHER', async () => {
    const [source, target, old] = [new Rig(), new Rig(), new Rig()];
    source.call('STORE CREATE spread NOTOGETHER', 'STORE CREATE jobs');
    const path = join(folder, 'all');
    await runBackup(source.job, path, []);
    await restore(target, path);
    expect(target.call('STORE LIST')).toBe(source.call('STORE LIST'));
    const creations: string[] = [];
    old.fault = (request, replies) => {
      if (!/CREATE\r\n\$6\r\nspread\r\n\$4\r\nTYPE/.test(request)) return replies;
      creations.push(request);
      if (!request.includes('NOTOGETHER')) return '+OK\r\n';
      return "-ERR STORE CREATE: unknown option 'NOTOGETHER'; use TYPE\r\n";
    };
    await restore(old, path);
    expect(creations.map((request) => request.includes('TOGETHER'))).toEqual([true, false]);
  });

  it('keep keys, stores, users and functions', async () => {
    const [source, target] = [withEveryType(), new Rig()];
    source.call(
      JOBS,
      'SELECT jobs',
      'SET mail:1 a',
      'STORE CREATE web TYPE session',
      'STORE ALTER default MAXMEMORY 9mb',
    );
    source.call('ACL SETUSER shop on >secret ~shop:* +@all (%R~* +get)');
    target.call('STORE ALTER default TTLPREFIX old: 100');
    const path = join(folder, 'all');
    await runBackup(source.job, path, []);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    await restore(target, path, { verify: true });
    expect(target.output).toContain('Restored 7 keys, 3 stores, 2 users and 1 function library');
    expect(contentOf(target)).toEqual(contentOf(source));
    for (const read of ['STORE LIST', 'ACL LIST', 'HPEXPIRETIME hash FIELDS 1 f6']) {
      expect(target.call(read)).toBe(source.call(read));
    }

    target.call('SET extra 1', 'SELECT jobs', 'SET extra 1', 'ACL SETUSER shop off');
    await expect(restore(target, path)).rejects.toThrow(/not empty: the store default has 7 keys.*Nothing was changed/);
    await restore(target, path, { overwrite: true, stores: ['jobs'], replicas: parseReplicas('jobs=4') });
    expect(target.call('STORE INFO jobs')).toContain('replicas\r\n:4');
    expect([target.call('EXISTS extra'), target.call('SELECT jobs', 'KEYS *')]).toEqual([
      ':1\r\n',
      '*1\r\n$6\r\nmail:1\r\n',
    ]);
    await restore(target, path, { overwrite: true });
    expect([target.call('EXISTS extra'), target.call('ACL LIST').includes('shop off')]).toEqual([':0\r\n', true]);
    await restore(target, path, { overwrite: true, replaceUsers: true });
    expect(target.call('ACL LIST')).toBe(source.call('ACL LIST'));
  });

  it('restart the idle time of sessions, and keep their own expiries and the end of MAXTTL', async () => {
    const rig = new Rig();
    rig.call('STORE CREATE web TYPE session IDLE 1000 MAXTTL 0', 'SELECT web', 'SET a 1', `SET b 1 PXAT ${LATER_MS}`);
    rig.call(`STORE CREATE capped TYPE session IDLE 1000 MAXTTL ${LATER_MS / 2}`, 'SELECT capped', 'SET c 1');
    const expiries = () => [
      ...['a', 'b', 'absent'].map((key) => rig.call('SELECT web', `HC.PEXPIRETIME ${key}`)),
      rig.call('SELECT capped', 'HC.PEXPIRETIME c'),
    ];
    const before = expiries();
    expect(before).toEqual([':-1\r\n', `:${LATER_MS}\r\n`, ':-2\r\n', expect.stringMatching(/^:\d{13}/)]);
    const path = join(folder, 'all');
    await runBackup(rig.job, path, []);
    rig.advance(3_000);
    await restore(rig, path, { overwrite: true, verify: true });
    expect(expiries()).toEqual(before);
    for (let i = 0; i < 4; i++) {
      rig.advance(400);
      expect(rig.call('SELECT web', 'GET a')).toBe('$1\r\n1\r\n');
    }
  });

  it('do not drop a store unnoticed, or without the right to create it', async () => {
    const rig = new Rig();
    const path = join(folder, 'all');
    rig.call('STORE CREATE cat');
    await runBackup(rig.job, path, ['cat']);
    await restore(rig, path);
    expect(rig.output).toContain('The empty store cat was dropped and recreated');
    expect(rig.call('STORE ALTER cat HISTORY 60000')).toBe('+OK\r\n');
    await expect(restore(rig, path, { allowWeaker: true })).rejects.toThrow(/cat keeps a history.*Nothing was changed/);
    rig.call('STORE ALTER cat HISTORY OFF');

    const overwriteAs = (rules: string) => {
      rig.call(`ACL SETUSER loader reset on >secret ${rules}`);
      const server = { ...rig.server, user: 'loader', password: 'secret' };
      return runRestore({ ...rig.job, server }, path, { stores: [], replicas: new Map(), overwrite: true });
    };
    rig.call('SELECT cat', 'SET a 1');
    await expect(overwriteAs('~* +@all -store|create')).rejects.toThrow(/store\|create.*Nothing was changed/);
    await expect(overwriteAs('~* +@all -restore')).rejects.toThrow(/'restore'.*Nothing was changed/);
    expect(rig.call('SELECT cat', 'EXISTS a')).toBe(':1\r\n');
    await overwriteAs(`~* ${RESTORE_RIGHTS}`);

    rig.fault = (request, replies) => {
      if (request.includes('DROP') && !request.includes('DRYRUN')) rig.call('ACL SETUSER loader -store|create');
      return replies;
    };
    await expect(overwriteAs('~* +@all')).rejects.toThrow('The previous store cat was already dropped.');
  });

  it('restore everything with the documented rights', async () => {
    const [source, target] = [withEveryType(), new Rig()];
    const path = join(folder, 'all');
    source.call('STORE CREATE cat TTL 60000', 'SELECT cat', 'SET a 1', 'PERSIST a', 'ACL SETUSER shop');
    await runBackup(source.job, path, []);
    target.call(`ACL SETUSER loader on >secret ~* ${RESTORE_RIGHTS} +function +acl|list +acl|setuser`);
    const server = { ...target.server, user: 'loader', password: 'secret' };
    await runRestore({ ...target.job, server }, path, { stores: [], replicas: new Map(), verify: true });
    expect(target.output).toContain('Restored 7 keys, 2 stores, 2 users and 1 function library');
  });

  it('write only regular files', async () => {
    const rig = new Rig();
    symlinkSync('elsewhere', join(folder, 'link'));
    for (const path of [folder, join(folder, 'link')]) {
      await expect(runBackup(rig.job, path, [])).rejects.toThrow('is not a regular file. No file was written.');
    }
  });

  it('change nothing if the file is damaged anywhere', async () => {
    const rig = new Rig();
    rig.call('SET a 1');
    const path = join(folder, 'all');
    await runBackup(rig.job, path, []);
    await restore(rig, path, { check: true });
    expect(rig.output).toContain('is intact. It holds 1 key, 1 store');
    rig.call('SET a 2');
    const bytes = readFileSync(path);
    const flipped = [0, 11, 14, 100, bytes.length - 80, bytes.length - 1].map((at) => bytes.with(at, bytes[at] ^ 1));
    for (const damaged of [...flipped, bytes.subarray(0, -37), bytes.subarray(0, -50), Buffer.concat([bytes, bytes])]) {
      writeFileSync(path, damaged);
      await expect(restore(rig, path, { overwrite: true })).rejects.toThrow(/(offset \d+|backup).*Nothing was changed/);
    }
    expect(rig.call('GET a')).toBe('$1\r\n2\r\n');
  });

  it('keep the previous file if a backup fails or would be incomplete', async () => {
    const rig = new Rig();
    const path = join(folder, 'all');
    writeFileSync(path, 'previous');
    rig.call('SET a 1');
    rig.fault = (request, replies) => (request.includes('CUTREAD') && rig.call('STORE DROP gone'), replies);
    rig.call('STORE CREATE gone');
    await expect(runBackup(rig.job, path, [])).rejects.toThrow('created or dropped while the backup began; repeat it');
    rig.fault = (request, replies) => (request.includes('DUMP') ? '-IOERR unreadable\r\n:-1\r\n' : replies);
    await expect(runBackup(rig.job, path, [], true)).rejects.toThrow(
      'key "a" in database 0: IOERR unreadable. No file was',
    );
    rig.call('ACL SETUSER default resetkeys ~b*');
    await expect(runBackup(rig.job, path, [])).rejects.toThrow('may not read all keys');
    await expect(runBackup(rig.job, path, ['default'])).rejects.toThrow('may not read all keys');
    await expect(runExport(rig.job, path, 'default')).rejects.toThrow('may not read all keys');
    expect([readdirSync(folder), readFileSync(path, 'utf8')]).toEqual([['all'], 'previous']);
  });

  it('hold one moment, although replies are lost and keys change after the cut', async () => {
    const [source, target, exported] = [withEveryType(LONG), new Rig(), new Rig()];
    const expected = contentOf(source);
    let reads = 0;
    source.fault = (request, replies) => {
      if (request.includes('BEGIN')) source.call('LPOP list', 'XDEL stream 2-1', 'SET later 1');
      return request.includes('CUTREAD') && ++reads % 3 === 0 ? undefined : replies;
    };
    await runBackup(source.job, join(folder, 'all'), []);
    await restore(target, join(folder, 'all'));
    expect([contentOf(target), target.call('EXISTS later')]).toEqual([expected, ':0\r\n']);
    await restore(target, join(folder, 'all'), { check: true });
    expect(source.output + target.output).toMatch(/paused for at most [^]*The keys are those of one moment/);

    source.call('DEL later');
    await runExport(source.job, join(folder, 'dump.rdb'), 'default', { fieldExpiries: 'redis' });
    await importFile(exported, join(folder, 'dump.rdb'));
    expect([exported.call('LLEN list'), exported.call('EXISTS later')]).toEqual([':5\r\n', ':0\r\n']);
  });

  it('wait for a rebalance, and start again a few times if the cut is lost', async () => {
    const [source, target] = [withEveryType(), new Rig()];
    let [moves, losses] = [1, 2];
    source.fault = (request, replies) => {
      if (request.includes('RING') && moves-- > 0) return replies.replace('moves-active\r\n:0', 'moves-active\r\n:1');
      if (request.includes('BEGIN') && losses-- > 0) source.call(`HC.BACKUP END ${/[0-9a-f]{32}/.exec(replies)![0]}`);
      return replies;
    };
    await runBackup(source.job, join(folder, 'all'), []);
    expect(source.output).toMatch(/^Waiting for a rebalance([^]*starts again: .*the cut is lost){2}[^]*Backed up/);
    losses = Infinity;
    await expect(runBackup(source.job, join(folder, 'all'), [])).rejects.toThrow(
      /the cut is lost.*No file was written/,
    );
    await restore(target, join(folder, 'all'));
    expect([contentOf(target), readdirSync(folder)]).toEqual([contentOf(source), ['all']]);
  });

  it('refuse a server before release 0.8.0', async () => {
    const rig = new Rig();
    const job = { ...rig.job, server: { ...rig.server, checksRelease: true } };
    const runs = (version: string): void => {
      rig.fault = (request, replies) =>
        request.includes('INFO') ? `$24\r\nhypercache_version:${version}\r\n` : replies;
    };
    runs('0.8.0');
    await runBackup(job, join(folder, 'all'), []);
    runs('0.7.0');
    await expect(runBackup(job, join(folder, 'old'), [])).rejects.toThrow('needs HyperCache 0.8.0 or later');
    expect(readdirSync(folder)).toEqual(['all']);
  });

  it.each([
    ['+hc.backup', false],
    ['-hc.backup', true],
    ['+hc.backup -hc.cutread', true],
  ])('need only the documented rights (%s), and do not renew the idle time of sessions', async (rights, isKeyByKey) => {
    const rig = new Rig();
    rig.call('STORE CREATE web TYPE session IDLE 10000', 'SELECT web', 'SET session 1');
    rig.call('ACL SETUSER saver on >secret ~* +@read +@connection +store|list +acl|list +acl|whoami +function|list');
    rig.call(`ACL SETUSER saver ${rights}`);
    rig.advance(6_000);
    const server = { ...rig.server, user: 'saver', password: 'secret' };
    const backUp = (byKey: boolean) => runBackup({ ...rig.job, server }, join(folder, 'all'), [], byKey);
    if (isKeyByKey) await expect(backUp(false)).rejects.toThrow(/one moment needs the rights.*--key-by-key.*No file/);
    await backUp(isKeyByKey);
    expect(rig.output.includes('Clients were paused')).toBe(!isKeyByKey);
    rig.advance(6_000);
    expect([rig.output.includes('Backed up 1 key'), rig.call('SELECT web', 'EXISTS session')]).toEqual([
      true,
      ':0\r\n',
    ]);
  });
});

describe('database 249 of a named store', () => {
  function withJobs(databases: number, ...commands: string[]): Rig {
    const rig = new Rig('cluster', { databases });
    rig.call('STORE CREATE jobs POLICY noeviction', ...commands);
    return rig;
  }
  const filled = (): Rig => withJobs(250, 'SELECT jobs 3', 'SET low 1', 'SELECT jobs 249', 'SET high 1');
  const keysOf = (rig: Rig): string[] => [3, 249].map((n) => rig.call(`SELECT jobs ${n}`, 'KEYS *'));

  it.each([false, true])(
    'is restored only where it exists, and empty ones cost nothing (key by key: %s)',
    async (isKeyByKey) => {
      const [source, target] = [filled(), withJobs(250)];
      const path = join(folder, 'jobs.backup');
      let requests = '';
      source.fault = (request, replies) => ((requests += request), replies);
      await runBackup(source.job, path, [], isKeyByKey);
      expect(requests.match(/SELECT/g)!.length).toBeLessThan(16);
      await expect(restore(withJobs(16), path)).rejects.toThrow(
        /databases \(cluster.databases\) to 250. Nothing was changed/,
      );
      await restore(target, path, { verify: true });
      expect(keysOf(target)).toEqual(keysOf(source));
      await expect(restore(target, path)).rejects.toThrow('the store jobs has 2 keys');
    },
  );

  it('is found by a user who may not run HC.DBSIZES', async () => {
    const source = filled();
    source.call('ACL SETUSER default -hc.dbsizes');
    await runBackup(source.job, join(folder, 'jobs.backup'), ['jobs'], true);
    expect(source.output).toContain('Backed up 2 keys');
  });

  it('becomes database 0 if the source has no other, unless its number is to be kept', async () => {
    const target = withJobs(250);
    const path = join(folder, 'jobs.rdb');
    await runExport(withJobs(250, 'SELECT jobs 249', 'SET high 1').job, path, 'jobs');
    await importFile(target, path, { store: 'jobs', verify: true });
    expect(target.output).toContain('Database 249 becomes database 0');
    expect(target.call('SELECT jobs', 'HC.DBSIZES')).toBe('*1\r\n*2\r\n:0\r\n:1\r\n');
    await importFile(target, path, { store: 'jobs', allDatabases: true, overwrite: true });
    expect(target.call('SELECT jobs', 'HC.DBSIZES')).toBe('*1\r\n*2\r\n:249\r\n:1\r\n');
  });

  it('is backed up in a record that release 0.7.0 refuses, which would merge it into database 0', async () => {
    const path = join(folder, 'jobs.backup');
    await runBackup(withJobs(250, 'SET a 1', 'SELECT jobs 249', 'SET b 1').job, path, []);
    const bytes = readFileSync(path);
    const types: number[] = [];
    for (let at = 12; at < bytes.length; at += 37 + bytes.readUInt32LE(at + 1)) types.push(bytes[at]);
    expect(types).toEqual([1, 2, 4, 3]);
  });

  it('is exported and imported with its number, or chosen as database 0', async () => {
    const [source, target] = [filled(), withJobs(250)];
    const path = join(folder, 'jobs.rdb');
    await expect(runExport(source.job, path, undefined)).rejects.toThrow('others with keys: jobs');
    await runExport(source.job, path, 'jobs');
    await expect(importFile(withJobs(16), path, { store: 'jobs' })).rejects.toThrow(/to 250, .* No keys were imported/);
    await importFile(target, path, { store: 'jobs', database: 249 });
    expect(target.call('SELECT jobs', 'EXISTS high')).toBe(':1\r\n');
    target.call('SELECT jobs 200', 'SET stale 1');
    await expect(importFile(target, path, { store: 'jobs' })).rejects.toThrow('the store jobs has 2 keys');
    await importFile(target, path, { store: 'jobs', overwrite: true, verify: true });
    expect([keysOf(target), target.call('SELECT jobs 200', 'DBSIZE')]).toEqual([keysOf(source), ':0\r\n']);
  });
});

describe('the source of an import', () => {
  it('is a file or an address, whose errors hide the password', () => {
    const address = { kind: 'redis', host: '::1', port: 6379, usesTls: true, user: 'u', password: 'p@', database: '2' };
    expect(parseSource('rediss://u:p%40@[::1]/2', {})).toEqual(address);
    expect(parseSource('memcached://cache', {})).toMatchObject({ kind: 'memcached', port: 11_211 });
    expect(parseSource('/dump.rdb', {})).toEqual({ kind: 'file', path: '/dump.rdb' });
    for (const text of ['http://:secret@host', 'redis://:secret%@host', 'memcached://u:secret@host']) {
      expect(() => parseSource(text, {})).toThrow(/^the source: (?!.*secret)/);
    }
  });
});

describe('Bloom filters', () => {
  const ITEMS = Array.from({ length: 9_000 }, (_, i) => `item${i}`);

  /** Each item takes a block of its own, so the large filter is above the size that is read in pieces. */
  function withFilters(): Rig {
    const rig = new Rig();
    rig.call(
      'SET plain 1',
      'BF.ADD small a',
      'BF.RESERVE large 0.01 100000000',
      ['BF.MADD', 'large', ...ITEMS],
      `PEXPIREAT large ${LATER_MS}`,
    );
    return rig;
  }

  it.each([false, true])(
    'are backed up (key by key: %s) and restored, also if the target loses a chunk',
    async (isKeyByKey) => {
      const [source, target] = [withFilters(), new Rig()];
      const path = join(folder, 'filters.backup');
      const commands = new Set<string>();
      source.fault = (request, replies) => (request.includes('BF.SCANDUMP') && commands.add('BF.SCANDUMP'), replies);
      await runBackup(source.job, path, [], isKeyByKey);
      expect(commands.size).toBe(Number(isKeyByKey));

      let first: string | undefined;
      let loads = 0;
      target.fault = (request, replies) => {
        first ??= /HCBH.*(?=\r\n$)/s.exec(request.includes('BF.LOADCHUNK') ? request : '')?.[0];
        if (request.includes('BF.LOADCHUNK') && ++loads === 3)
          target.call(['BF.LOADCHUNK', 'large', '1', Buffer.from(first!, 'latin1')]);
        return replies;
      };
      await restore(target, path, { verify: true });
      expect(target.output).toContain('Verified 3 keys.');
      expect(target.call('BF.EXISTS small a')).toBe(':1\r\n');
      expect(target.call(['BF.MEXISTS', 'large', ...ITEMS])).toBe(
        `*${ITEMS.length}\r\n${':1\r\n'.repeat(ITEMS.length)}`,
      );
    },
  );

  it('are left out of an export on request, because Redis could not load it', async () => {
    const source = new Rig();
    source.call('SET plain 1', 'BF.ADD small a');
    await runExport(source.job, join(folder, 'dump.rdb'), 'default', { skipUnsupported: true });
    expect(source.output).toContain('Exported 1 key');
    expect(source.output).toContain('Left out 1 key of the type MBbloom--');
  });
});

it.each(explorationSize({ short: [false], long: [false, true] }))(
  'sketches are backed up (key by key: %s), restored, and left out of an export',
  async (isKeyByKey) => {
    const [source, target] = [new Rig(), new Rig()];
    const items = Array.from({ length: 8_000 }, (_, i) => `${i}`);
    source.call(
      'CF.RESERVE cf 100000000',
      `CMS.INITBYDIM cms 1000000 ${isKeyByKey ? 20 : 4}`,
      'TOPK.RESERVE topk 500 100000 4 0.9',
    );
    source.call(['CF.INSERT', 'cf', 'ITEMS', ...items], ['CMS.INCRBY', 'cms', ...items.flatMap((item) => [item, '1'])]);
    source.call(['TOPK.ADD', 'topk', ...items.slice(0, 2_500)], 'TDIGEST.CREATE digest', [
      'TDIGEST.ADD',
      'digest',
      ...items,
    ]);
    const commands = new Set<string>();
    for (const rig of [source, target])
      rig.fault = (request, replies) => (commands.add(/\w+\.(SCANDUMP|LOADCHUNK)/.exec(request)?.[0]), replies);
    const path = join(folder, 'sketches.backup');
    await runBackup(source.job, path, [], isKeyByKey);
    expect(commands.has('CMS.SCANDUMP')).toBe(isKeyByKey);
    await restore(target, path, { verify: true });
    expect([...commands]).toEqual(expect.arrayContaining(['CF.LOADCHUNK', 'CMS.LOADCHUNK', 'TOPK.LOADCHUNK']));
    expect(target.output).toContain('Verified 4 keys.');
    for (const read of ['CF.COUNT cf 7', 'CMS.QUERY cms 7', 'TOPK.LIST topk WITHCOUNT', 'TDIGEST.QUANTILE digest 0.3'])
      expect(target.call(read)).toBe(source.call(read));
    if (isKeyByKey) return;
    await runExport(source.job, join(folder, 'dump.rdb'), 'default', { skipUnsupported: true });
    expect(source.output).toContain('Left out 1 key of the type TDIS-TYPE');
  },
);

describe('JSON documents', () => {
  const SMALL = '{"z":9223372036854775807,"a":[1.5,null]}';
  const LARGE = JSON.stringify(SIX.map((id) => ({ id, text: LONG })));
  const bulk = (text: string) => `$${text.length}\r\n${text}\r\n`;

  function withDocuments(): Rig {
    const rig = new Rig();
    rig.call(`JSON.SET small $ ${SMALL}`, `JSON.SET large $ ${LARGE}`, `PEXPIREAT small ${LATER_MS}`);
    return rig;
  }

  function expectDocuments(rig: Rig): void {
    expect([rig.call('JSON.GET small'), rig.call('PEXPIRETIME small')]).toEqual([bulk(SMALL), `:${LATER_MS}\r\n`]);
    expect(rig.call('JSON.GET large') === bulk(LARGE)).toBe(true);
  }

  function moduleValue(text: string, version: number) {
    const strings = new ByteStrings();
    strings.add(Buffer.from(text, 'latin1'));
    const format = { ...MODULE_FORMATS.find(({ name }) => name === 'ReJSON-RL')!, version };
    return { type: 'module', format, strings } as const;
  }

  it('are exported to an RDB file and imported from it', async () => {
    const [path, target] = [join(folder, 'dump.rdb'), new Rig()];
    await runExport(withDocuments().job, path, 'default');
    await importFile(target, path, { verify: true });
    expectDocuments(target);
  });

  it('are backed up and restored', async () => {
    const [path, target] = [join(folder, 'documents.backup'), new Rig()];
    await runBackup(withDocuments().job, path, []);
    await restore(target, path, { verify: true });
    expectDocuments(target);
  });

  it('are read in version 4, from a file and by RESTORE', async () => {
    const [path, target, writer] = [join(folder, 'dump.rdb'), new Rig(), new RdbFileWriter()];
    const value = moduleValue('\xa2\x61z\xf9\x3e\0\x61a\xd8\x48\x42\x01\xff', 4);
    writer.addKey(0, { key: Buffer.from('cut'), expiresAtMs: 0, value: moduleValue('\x65a', 4) });
    writer.addKey(0, { key: Buffer.from('k'), expiresAtMs: 0, value });
    writeFileSync(path, writer.finish());
    await importFile(target, path, { verify: true, skipUnsupported: true });
    expect(target.output).toContain('"cut" in database 0: version 4 of ReJSON-RL: the data is truncated');
    target.call(['RESTORE', 'restored', '0', encodePayload(value)]);
    for (const key of ['k', 'restored']) expect(target.call(`JSON.GET ${key}`)).toBe(bulk('{"z":1.5,"a":[1,-1]}'));
  });

  it.each([4, 9])('are imported from a server, also if its DUMP in version %i is unreadable', async (other) => {
    const [source, target] = [withDocuments(), new Rig()];
    const [known, unknown] = [3, other].map((version) =>
      Buffer.from(encodePayload(moduleValue(SMALL, version))).toString('latin1'),
    );
    let isReadAsText = false;
    source.fault = (request, replies) => {
      isReadAsText ||= request.includes('JSON.GET');
      return replies.replace(known, () => unknown);
    };
    await importLive(target, source, { verify: true });
    expect(isReadAsText).toBe(true);
    expectDocuments(target);
  });

  it.each([
    ['{"a": 1.50, "b": "\\u00e9"}', 3, undefined],
    ['{"a":', 3, 'invalid JSON'],
    ['{}', 9, 'version 9 of the module type ReJSON-RL is not supported'],
  ])('are imported from a file with the text %s in version %i, or refused', async (text, version, problem) => {
    const [path, target, writer] = [join(folder, 'dump.rdb'), new Rig(), new RdbFileWriter()];
    writer.addKey(0, { key: Buffer.from('k'), expiresAtMs: 0, value: moduleValue(text, version) });
    writeFileSync(path, writer.finish());
    const outcome = await importFile(target, path, { verify: true }).then(() => 'imported', String);
    expect(outcome).toContain(problem ?? 'imported');
    expect(target.call('JSON.GET k a')).toBe(problem === undefined ? bulk('1.5') : '$-1\r\n');
  });
});

it('an export without a cut fails if the prefixes change meanwhile', async () => {
  const source = new Rig();
  source.call('MSET q:1 a q:2 b');
  source.fault = (request, replies) => {
    if (request.includes('SCAN')) {
      source.fault = (_, later) => later;
      source.call('STORE ALTER default TOGETHER q:', 'STORE ALTER default NOTOGETHER');
    }
    return replies;
  };
  await expect(runExport(source.job, join(folder, 'moved.rdb'), 'default', { keyByKey: true })).rejects.toThrow(
    'prefixes of the store default have changed',
  );
});
