// The commands import, export, backup and restore, and `redis-cli --rdb`, with real servers on both sides.
import { once } from 'node:events';
import { readFileSync, rmSync, statSync, existsSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import type { Redis } from 'ioredis';
import { freePort } from '../support/free-port.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { rotated, takeTurns } from '../support/rotation.js';
import { eventually, until } from '../support/until.js';
import { describeWith, fileNeeds, findProgram } from '../support/prerequisites.js';

fileNeeds('nats-server', 'redis-cli', 'redis-server', 'memcached');

const inTurn = takeTurns('migrations with a cluster', ['every type', 'to standalone', 'to five nodes']);

const LATER_MS = 4_000_000_000_000;
/** Enough elements for collections that are both read and written in pieces. */
const LARGE = 11_000;
const LIBRARY = "#!lua name=greetings\nredis.register_function('greet', function() return 'hello' end)";
const { folder, launch, start, succeed, clientOf, background, startRedis, standalone, cluster } = migrationServers();

/** Every type in its small and large encodings, in two databases. */
async function fill(client: Redis, large: number): Promise<void> {
  const script = `
    for name, count in pairs({ small = 3, medium = 600, large = tonumber(ARGV[1]) }) do
      for i = 1, count do
        local text = i .. string.rep('x', name == 'large' and 400 or 0)
        redis.call('RPUSH', name .. ':list', text)
        redis.call('SADD', name .. ':set', text)
        redis.call('HSET', name .. ':hash', text, i)
        redis.call('ZADD', name .. ':zset', i / 3, text)
        redis.call('XADD', name .. ':stream', i .. '-1', 'field', text)
      end
      local stream = name .. ':stream'
      redis.call('ZADD', name .. ':zset', '-inf', 'lowest')
      redis.call('XGROUP', 'CREATE', stream, 'readers', '0')
      redis.call('XREADGROUP', 'GROUP', 'readers', 'first', 'COUNT', 2, 'STREAMS', stream, '>')
      redis.call('XDEL', stream, '2-1')
      redis.call('PEXPIREAT', name .. ':list', '${LATER_MS}')
    end
    for i = 1, 3000 do redis.call('SET', 'string:' .. i, i) end
    redis.call('SET', '\\27[2J\\255', string.rep('\\0\\255', 1000), 'PXAT', '${LATER_MS}')
    redis.call('PFADD', 'visitors', 'a', 'b')
    redis.call('GEOADD', 'places', 13.4, 52.5, 'centre')
    redis.call('SELECT', 7)
    redis.call('SETBIT', 'bits', 100, 1)`;
  await client.eval(script, 0, large);
  await client.call('FUNCTION', 'LOAD', LIBRARY);
}

/** Returns the data that Redis's digest omits: expiry times, groups and functions. */
async function contentOf(client: Redis) {
  const streams = ['small', 'large'].map(async (size) => [
    await client.xpending(`${size}:stream`, 'readers'),
    await client.xinfo('GROUPS', `${size}:stream`),
  ]);
  return {
    digest: await client.call('DEBUG', 'DIGEST'),
    expiries: [await client.pexpiretime('large:list'), await client.pexpiretime('small:list')],
    streams: await Promise.all(streams),
    greeting: await client.call('FCALL', 'greet', 0),
  };
}

const loadIntoRedis = async (file: string) =>
  (await startRedis('redis-server', '--dir', folder, '--dbfilename', file)).client;

inTurn('every type', timed)('copies every type from Redis into a cluster and back', async () => {
  const source = await startRedis();
  await fill(source.client, LARGE);
  const { respPort } = (await cluster(3)).gateways[0].ports;
  expect(await succeed(respPort, 'import', source.url, '--verify')).toContain('Verified 3,019 keys.');
  await succeed(respPort, 'export', 'export.rdb');
  const expected = await contentOf(source.client);
  expect(await contentOf(await loadIntoRedis('export.rdb'))).toEqual(expected);

  expect(await launch('redis-cli', ['-p', String(respPort), '--rdb', 'sync.rdb']).result).toMatchObject({ code: 0 });
  expect(await contentOf(await loadIntoRedis('sync.rdb'))).toEqual(expected);
});

const PEERS = ['redis-server', 'redis-server-8', 'valkey-server'];

for (const program of rotated('peers of import and export', PEERS, { turns: 3 })) {
  describeWith([program], program, () => {
    timed('is imported from its file and while it runs', async () => {
      const source = await startRedis(findProgram(program).path, '--maxmemory-policy', 'allkeys-lfu');
      await fill(source.client, 2_100);
      const hasFieldExpiry = program !== 'redis-server';
      for (const [key, field] of hasFieldExpiry
        ? [
            ['small:hash', '1'],
            ['large:hash', `1${'x'.repeat(400)}`],
          ]
        : []) {
        expect(await source.client.call('HPEXPIREAT', key, LATER_MS, 'FIELDS', 1, field)).toEqual([1]);
      }
      await source.client.save();
      const port = await standalone();
      const target = clientOf(port);
      expect(await succeed(port, 'import', source.file)).toContain('Imported 3,019 keys and 1 function library.');
      await succeed(port, 'import', source.url, '--verify-only');
      expect(await target.call('HPEXPIRETIME', 'small:hash', 'FIELDS', 1, '1')).toEqual([
        hasFieldExpiry ? LATER_MS : -1,
      ]);
      await target.flushall();
      const rights = ['~*', '+@read', '+@connection', '+info', '+cluster|slots', '+function|list'];
      await source.client.call('ACL', 'SETUSER', 'reader', 'on', '>secret', ...rights);
      await succeed(port, 'import', source.url.replace('//', '//reader:secret@'));
      await succeed(port, 'import', source.file, '--verify-only');
    });

    timed('is imported from the output of redis-cli --rdb, and from its AOF base only on request', async () => {
      const source = await startRedis(
        findProgram(program).path,
        '--appendonly',
        'yes',
        '--repl-diskless-sync-delay',
        '0',
      );
      await source.client.set('k', 'v');
      const port = await standalone();
      const base = join(dirname(source.file), 'appendonlydir', 'appendonly.aof.1.base.rdb');
      expect(await start(port, 'import', base).result).toEqual({
        code: 1,
        output: expect.stringContaining('lacks the later writes in appendonly.aof.1.incr.aof'),
      });
      expect(await succeed(port, 'import', base, '--allow-aof-base')).toContain('Imported 0 keys');
      if (program === 'redis-server-8') await source.client.call('ARSET', 'array', 0, 'a', 1, 1.5, 'long'.repeat(20));
      await launch('sh', ['-c', `redis-cli -p ${source.port} --rdb - > piped.rdb`]).result;
      expect(await succeed(port, 'import', 'piped.rdb', '--skip-unsupported')).toContain('Imported 1 key and');
    });

    timed(
      'gets field expiries from an export, MIGRATE and redis-cli --rdb, and stream values of the sizes at which a back length grows',
      async () => {
        const port = await standalone();
        const source = clientOf(port);
        const lengths = [63, 125, 4095, 16_378, 2_097_146].flatMap((length) => [length - 1, length, length + 1]);
        for (const length of lengths) await source.xadd('s', '*', 'f', 'x'.repeat(length), 'y'.repeat(length), 'v');
        await source.call('JSON.SET', 'document', '$', '{}');
        await source.hset('h', 'a', 1, 'b', 2, 'c', 3);
        await source.call('HPEXPIREAT', 'h', LATER_MS + 2 ** 40, 'FIELDS', 1, 'a');
        await source.call('HPEXPIREAT', 'h', LATER_MS, 'FIELDS', 1, 'c');
        expect(await start(port, 'export', 'streams.rdb').result).toEqual({
          code: 1,
          output: expect.stringMatching(/--field-expiries redis.*--stream-format 8\.8/),
        });
        const isOld = program === 'redis-server';
        const formats = [
          '--stream-format',
          isOld ? '7.0' : '8.8',
          '--field-expiries',
          isOld ? 'none' : program.split('-')[0],
        ];
        await succeed(port, 'export', 'streams.rdb', '--skip-json', ...formats);
        const load = (file: string) =>
          startRedis(
            findProgram(program).path,
            '--dir',
            folder,
            '--dbfilename',
            file,
            '--sanitize-dump-payload',
            'yes',
          );
        const { client, port: peerPort } = await load('streams.rdb');
        const entries = await source.xrange('s', '-', '+');
        const expectStream = async () => {
          expect(await client.xrange('s', '-', '+')).toEqual(entries);
          expect(await client.xrevrange('s', '+', '-')).toEqual(entries.toReversed());
        };
        const expectExpiries = async (peer: Redis) =>
          expect(await peer.call('HPEXPIRETIME', 'h', 'FIELDS', 3, 'a', 'b', 'c')).toEqual([
            LATER_MS + 2 ** 40,
            -1,
            LATER_MS,
          ]);
        await expectStream();
        expect([await client.exists('document'), await client.hgetall('h')]).toEqual([0, { a: '1', b: '2', c: '3' }]);
        if (!isOld) await expectExpiries(client);

        await client.flushall();
        const migrate = (key: string) => source.call('MIGRATE', '127.0.0.1', peerPort, key, 0, 60_000);
        await migrate('s');
        await expectStream();
        if (program === 'redis-server-8') {
          await source.del('document');
          await launch('redis-cli', ['-p', String(port), '--rdb', 'fields.rdb']).result;
          await expectExpiries((await load('fields.rdb')).client);
          const add = (peer: Redis) => peer.call('XADD', 'once', 'IDMP', 'producer', 'message', '*', 'f', 'v');
          const id = await add(source);
          await source.xgroup('CREATE', 'once', 'group', 0);
          await source.xreadgroup('GROUP', 'group', 'reader', 'STREAMS', 'once', '>');
          await migrate('once');
          expect([await add(client), await client.xack('once', 'group', String(id))]).toEqual([id, 1]);
        }
        if (isOld) await expect(migrate('h')).rejects.toThrow('which the target cannot keep');
        else await migrate('h');
        await expectExpiries(isOld ? source : client);
      },
    );
  });
}

timed('imports all primaries of a Redis Cluster', async () => {
  const nodes = [];
  for (const [from, to] of [
    [0, 8000],
    [8001, 16_383],
  ]) {
    const busPort = await freePort();
    const node = await startRedis('redis-server', '--cluster-enabled', 'yes', '--cluster-port', String(busPort));
    await node.client.call('CLUSTER', 'ADDSLOTSRANGE', from, to);
    nodes.push({ ...node, busPort });
  }
  const [first, second] = nodes;
  await first.client.call('CLUSTER', 'MEET', '127.0.0.1', second.port, second.busPort);
  await eventually('the cluster is up', () => Promise.all([first.client.set('b', '1'), second.client.set('a', '2')]));
  await second.client.save();
  const port = await standalone();
  await succeed(port, 'import', first.url, '--verify');
  expect(await clientOf(port).mget('b', 'a')).toEqual(['1', '2']);
  expect(await succeed(port, 'import', second.file, '--merge')).toContain('Imported 1 key ');
});

timed('resumes after an interruption, and reports a source that dies', async () => {
  const source = await startRedis();
  await source.client.call('DEBUG', 'POPULATE', 60_000);
  const port = await standalone();
  const target = clientOf(port);
  const stateFile = join(folder, 'hypercache-import.json');
  const interrupted = start(port, 'import', source.url);
  await until('a position is saved', () => existsSync(stateFile), 60_000);
  interrupted.child.kill('SIGINT');
  expect((await interrupted.result).output).toMatch(
    /interrupted by SIGINT\. Imported [\d,]+ keys before that.*--resume/,
  );
  expect(await succeed(port, 'import', source.url, '--resume')).toMatch(/^Importing: [1-9][^]*Imported 60,000 keys/);
  expect([await target.dbsize(), existsSync(stateFile)]).toEqual([60_000, false]);

  const orphaned = start(port, 'import', source.url, '--overwrite', '--retry-seconds', '1');
  await until('a position is saved', () => existsSync(stateFile), 60_000);
  source.child.kill('SIGKILL');
  const output = expect.stringMatching(new RegExp(`import: 127.0.0.1:${source.port}: .*Imported [\\d,]+ keys before`));
  expect(await orphaned.result).toEqual({ code: 1, output });
  rmSync(stateFile);
});

timed('imports from Memcached', async () => {
  const memcachedPort = await freePort();
  background('memcached', ['-l', '127.0.0.1', '-p', String(memcachedPort), '-u', 'nobody']);
  const items = Array.from({ length: 2_500 }, (_, i) => `set item%${i} 0 0 4 noreply\r\na\r\nb\r\n`);
  await eventually('Memcached has the items', async () => {
    const socket = connect(memcachedPort, '127.0.0.1');
    socket.write(`${items.join('')}set brief 5 600 1\r\nx\r\n`);
    await once(socket, 'data').finally(() => socket.destroy());
  });
  const port = await standalone();
  const output = await succeed(port, 'import', `memcached://127.0.0.1:${memcachedPort}`, '--verify');
  expect(output).toMatch(/1 item had client flags[^]*Verified 2,501 keys/);
  const target = clientOf(port);
  expect([await target.get('item%20'), await target.ttl('item%20')]).toEqual(['a\r\nb', -1]);
  expect(await target.ttl('brief')).toBeGreaterThan(300);
});

timed("uses a confined user's store, with all its databases", async () => {
  const port = await standalone();
  const admin = clientOf(port);
  await admin.call('CONFIG', 'SET', 'databases', 250);
  await admin.call('STORE', 'CREATE', 'billing', 'POLICY', 'noeviction');
  await admin.call('ACL', 'SETUSER', 'billing', 'on', '>secret', 'store=billing', '~*', '+@all', '-@admin');
  const team = clientOf(port, { username: 'billing', password: 'secret', db: 249 });
  const asTeam = (...args: string[]) => succeed(port, ...args, '--user', 'billing', '--password', 'secret');
  try {
    await Promise.all([team.set('invoice:1', 'due'), admin.set('other', 1)]);
    expect(await asTeam('backup', 'team.backup', '--key-by-key')).toContain('Backed up 1 key, 1 store');
    expect(await asTeam('export', 'team.rdb', '--key-by-key')).toContain('Exported 1 key');
    expect(JSON.parse(await asTeam('stores', '--json'))).toMatchObject({ stores: [{ name: 'billing', keys: 1 }] });
    expect(JSON.parse(await asTeam('memory', '--json', '--db', '249'))).toMatchObject({ store: 'billing', keys: 1 });
    for (const args of [
      ['restore', 'team.backup'],
      ['restore', 'team.backup', '--store', 'billing'],
      ['import', 'team.rdb', '--database', '249'],
    ]) {
      await team.set('invoice:1', 'changed');
      await asTeam(...args, '--overwrite');
      expect([await team.get('invoice:1'), await admin.keys('*')]).toEqual(['due', ['other']]);
    }
  } finally {
    await admin.call('ACL', 'DELUSER', 'billing');
    await admin.call('STORE', 'DROP', 'billing');
  }
});

async function expectRestoredInto(startTarget: () => Promise<number>): Promise<void> {
  const source = await startRedis();
  await fill(source.client, 2_100);
  const three = await cluster(3);
  const { respPort } = three.gateways[0].ports;
  await succeed(respPort, 'import', source.url);
  const writer = clientOf(respPort);
  await writer.call('ACL', 'SETUSER', 'shop', 'on', '>secret', '~shop:*', '+@all', '(%R~* +get)');
  await writer.call('STORE', 'CREATE', 'jobs', 'REPLICAS', 2, 'TOGETHER', 'mail:', 'POLICY', 'noeviction');
  await writer.call('SELECT', 'jobs');
  let acknowledged = 0;
  let isWriting = true;
  const writing = (async () => {
    while (isWriting) {
      const next = acknowledged + 1;
      const written = writer.call('CONSISTENCY', 'QUORUM', 'MSET', 'mail:count', next, `mail:${next}`, next);
      acknowledged += await written.then(() => 1).catch(() => 0);
    }
  })();
  await until('there are writes', () => acknowledged > 100, 60_000);
  const before = acknowledged;
  await succeed(respPort, 'backup', 'all.backup').finally(() => (isWriting = false));
  await writing;
  expect(acknowledged).toBeGreaterThan(before);
  expect(statSync(join(folder, 'all.backup')).mode & 0o777).toBe(0o600);
  expect(readFileSync(join(folder, 'all.backup'), 'latin1')).not.toContain('secret');
  const users = await writer.call('ACL', 'LIST');
  await three.stop();

  const port = await startTarget();
  await succeed(port, 'restore', 'all.backup', '--replicas', 'jobs=3', '--verify');
  await succeed(port, 'import', source.url, '--verify-only');
  const target = clientOf(port);
  expect([await target.call('ACL', 'LIST'), await target.call('FCALL', 'greet', 0)]).toEqual([users, 'hello']);
  expect(JSON.stringify(await target.call('STORE', 'INFO', 'jobs'))).toMatch(/"replicas",3,.*"together",\["mail:"\]/);
  await target.call('SELECT', 'jobs');
  expect(Number(await target.get('mail:count'))).toBeGreaterThanOrEqual(before);
  expect(await target.exists(Array.from({ length: before }, (_, i) => `mail:${i + 1}`))).toBe(before);
}

describe('a backup of three nodes under writes', () => {
  inTurn('to standalone', timed)('is restored into a standalone server', () => expectRestoredInto(standalone));
  inTurn('to five nodes', timed)('is restored into five nodes', () =>
    expectRestoredInto(async () => (await cluster(5)).gateways[0].ports.respPort),
  );
});
