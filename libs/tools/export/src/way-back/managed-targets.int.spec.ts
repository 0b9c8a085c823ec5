// Exports to managed services, as far as a proxy can imitate them. Each export that stops has verified all keys.
import { slotOf } from '#libs/tools/import';
import { openRedisSource } from '#libs/tools/keys';
import { describeBesideRedis, RealRedis } from '../../../../../test/support/real-redis.js';
import { until } from '../../../../../test/support/until.js';
import { Rig } from '../../../../../test/migration/rig.js';
import { serverOn, startExport } from '../../../../../test/migration/export-rig.js';
import { type ManagedKind, startManagedProxy } from './managed-proxy.support.spec.js';
import { markerNames } from './markers.js';

const TIMEOUT_MS = 180_000;
const range = (count: number, item: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => item(i)).join(' ');

describeBesideRedis('a managed service', () => {
  let redis: RealRedis;
  let proxy: Awaited<ReturnType<typeof startManagedProxy>> | undefined;
  const run = (...commands: string[]) => redis.run(commands.map((words) => words.split(' ')));
  let serial = 0;
  async function reach(source: Rig): Promise<void> {
    source.call(`SET last ${++serial}`);
    await until('the write has arrived', async () => (await run('GET last'))[0].endsWith(`\n${serial}\r\n`), 60_000);
  }
  async function managed(kind: ManagedKind) {
    proxy = await startManagedProxy(kind, redis.port);
    return serverOn(proxy.port);
  }

  beforeEach(async () => void (redis = await RealRedis.start()));
  afterEach(async () => {
    await proxy?.stop();
    proxy = undefined;
    await redis.stop();
  });

  it(
    'gets large collections, and many keys of one slot, within 3,999 arguments',
    async () => {
      const source = new Rig();
      const pairs = (prefix: string) => range(2_100, (i) => `${i} ${prefix}${i}`);
      source.call(`HSET hash ${pairs('a')}`, `ZADD sorted ${pairs('a')}`, `MSET ${range(4_100, (i) => `{t}${i} a`)}`);
      source.call(['RPUSH', 'odd', '', '1 2', Uint8Array.of(0, 255), ''], `SET long ${'x'.repeat(1_100_000)}`);
      const follower = startExport(source, await managed('serverless'));
      await follower.prints('Copied 4,104 keys');
      source.call(`HSET hash ${pairs('b')}`, `ZADD sorted ${pairs('b')}`, `RPUSH odd ${range(9_000, String)}`);
      await reach(source);
      source.call(`MSET ${range(4_100, (i) => `{t}${i} b`)}`, 'XADD events 1-1 a 1', 'XGROUP CREATE events group 0');
      await follower.stop();
      expect(source.output).not.toMatch(/again|Retrying/);
      expect(await run('DBSIZE', 'GET {t}4099', 'ZCARD sorted')).toEqual([':4106\r\n', '$1\r\nb\r\n', ':4200\r\n']);
    },
    TIMEOUT_MS,
  );

  it('has its keys counted although INFO has no keyspace section', async () => {
    await run('SET theirs 1');
    const server = await managed('serverless');
    const imported = await openRedisSource(server, { retryMs: 0, serverAt: () => server, warn: () => undefined });
    await imported.close();
    expect(imported.sizes).toMatchObject([{ keys: 1 }]);
    expect(await startExport(new Rig(), server).result).toContain('has 1 key; --overwrite');
  });

  it.each(['sharded', 'sharded-standard'] as const)(
    'is followed slot by slot if it is %s',
    async (kind) => {
      const source = new Rig();
      source.call(`MSET ${range(50, (i) => `key${i} a`)} {a}{b} 1 {}c 1 {"d":{"e":1}} 1 }{ 1`, 'RPUSH list a');
      source.call('SET soon 1 PXAT 4000000000000');
      const follower = startExport(source, await managed(kind));
      await follower.prints('Copied 56 keys');
      source.call('RPUSH list b', 'RENAME list other', 'RENAME {a}{b} {a}{c}', 'DEL key0');
      await follower.stop();
      expect(source.output).not.toMatch(/again|Retrying/);
      expect(await run('DBSIZE', 'LLEN other', 'EXISTS {a}{c}')).toEqual([':55\r\n', ':2\r\n', ':1\r\n']);
    },
    TIMEOUT_MS,
  );

  it(
    'continues from the one marker that release 0.4.0 wrote to a sharded database',
    async () => {
      const source = new Rig();
      source.call('RPUSH list a', 'SET stale right');
      const first = startExport(source, serverOn(redis.port));
      await first.prints('Following');
      source.call('RPUSH list b');
      await reach(source);
      await first.fail();
      const name = `${slotOf(Buffer.from('stale')) >> 12}/0/${Buffer.from('stale').toString('hex')}`;
      await run('SET stale wrong', `HSET hypercache:export:position ${name} `);
      source.call('RPUSH list c');
      const second = startExport(source, await managed('sharded'));
      await second.prints('Continuing from the position');
      await second.stop();
      expect(source.output).not.toMatch(/again|Retrying/);
      expect(await run('LLEN list', 'GET stale', 'DBSIZE')).toEqual([':3\r\n', '$5\r\nright\r\n', ':3\r\n']);
    },
    TIMEOUT_MS,
  );

  it(
    'continues from the slot markers of release 0.4.0, and gets the writes again that a hidden shard has lost',
    async () => {
      const source = new Rig();
      const server = await managed('serverless');
      source.call('RPUSH list a');
      const first = startExport(source, server, { verify: false });
      await first.prints('Following');
      await first.fail();
      const asReleased = `for _, key in ipairs(redis.call('KEYS', 'hypercache:export:*')) do
        redis.call('HSET', key, 'state', (string.gsub(redis.call('HGET', key, 'state'), ',"rounds":%b[]', ''))) end`;
      expect(await redis.run([['EVAL', asReleased, '0']])).toEqual(['$-1\r\n']);
      const second = startExport(source, server);
      await second.prints('Continuing from the position');

      const keys = ['list', markerNames(true)[slotOf(Buffer.from('list'))]];
      const copyTo = (database: number) => keys.map((key) => `COPY ${key} ${key} DB ${database} REPLACE`);
      await run(...copyTo(1));
      source.call('RPUSH list b');
      for (let round = 0; round < 3; round++) await reach(source);
      await run('MULTI', 'SELECT 1', ...copyTo(0), 'FLUSHDB', 'SELECT 0', 'EXEC');
      source.call('RPUSH list c');
      await second.prints('Continuing from the position');
      await second.stop();
      expect(await run('LLEN list')).toEqual([':3\r\n']);
    },
    TIMEOUT_MS,
  );
});
