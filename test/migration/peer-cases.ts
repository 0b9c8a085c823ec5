// The data of the migration specs, and the tests of import and export that run with each of Redis 7.0, Redis 8 and Valkey.
import { dirname, join } from 'node:path';
import type { Redis } from 'ioredis';
import { migrationServers, timed } from '../support/migration-servers.js';
import { describeWith, findProgram } from '../support/prerequisites.js';

const LATER_MS = 4_000_000_000_000;
const LIBRARY = "#!lua name=greetings\nredis.register_function('greet', function() return 'hello' end)";

/** Every type in its small and large encodings, in two databases. */
export async function fill(client: Redis, large: number): Promise<void> {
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

export function describePeer(program: string, servers: ReturnType<typeof migrationServers>): void {
  const { folder, launch, start, succeed, clientOf, startRedis, standalone } = servers;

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
