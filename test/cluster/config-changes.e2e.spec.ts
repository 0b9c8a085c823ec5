// Settings that change while a real cluster runs. A change at one gateway reaches the other gateway, a storage node and
// the coordinator.
import { startCluster, type HyperCacheCluster } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { rest } from '../support/rest-client.js';
import { eventually, until } from '../support/until.js';
import { at, read, run, setting } from './config-reads.js';

fileNeeds('nats-server');

let cluster: HyperCacheCluster;

beforeAll(async () => {
  cluster = await startCluster({ gateways: 2, storageNodes: 1, environment: { HC_LOG_LEVEL: 'INFO' } });
}, 120_000);
afterAll(() => cluster?.stop());

describe('CONFIG SET', () => {
  it('replies once the gateway has applied the change, and the other gateway follows', async () => {
    const [first, second] = cluster.gateways;
    await at(second, async (idle) => {
      expect(await idle.run('PING')).toBe('PONG');
      expect(await run(first, 'CONFIG', 'SET', 'limits.client_idle_timeout_ms', '4600', 'maxclients', '77')).toBe('OK');
      expect(await read(first, 'maxclients', 'timeout')).toEqual({ maxclients: '77', timeout: '5' });
      expect(await idle.untilEnd()).toBe('');
    });
    expect(await setting(second, 'limits.max_clients')).toMatchObject({ value: '77', origin: 'changed at run time' });
    expect(await run(first, 'CONFIG', 'SET', 'timeout', 'default')).toBe('OK');
    await eventually('the other gateway has gone back', async () => {
      expect((await setting(second, 'limits.client_idle_timeout_ms'))?.value).toBe('0');
    });
  });

  it('changes all of the given settings or none', async () => {
    const [first] = cluster.gateways;
    expect(await run(first, 'CONFIG', 'SET', 'maxclients', '78', 'logging.level', 'LOUD')).toMatch(
      /^-ERR CONFIG SET failed \(possibly related to argument 'logging\.level'\) - "LOUD" is not allowed: use one of ERROR/,
    );
    expect(await run(first, 'CONFIG', 'SET', 'maxclients', '78', 'network.resp_port', '1')).toMatch(
      /can be set at start only/,
    );
    expect(await read(first, 'maxclients')).toEqual({ maxclients: '77' });
  });

  it('reaches a storage node: a smaller store without eviction refuses writes that do not fit', async () => {
    const [first, second] = cluster.gateways;
    const value = 'v'.repeat(100_000);
    expect(await run(first, 'CONFIG', 'SET', 'maxmemory', '2mb', 'maxmemory-policy', 'noeviction')).toBe('OK');
    await at(second, (raw) =>
      eventually('a write is refused', async () => {
        for (let i = 0; i < 40; i++) {
          const reply = await raw.run('SET', `large:${i}`, value);
          if (String(reply).startsWith('-OOM')) return;
        }
        throw new Error('everything was taken');
      }),
    );
    expect(await run(second, 'CONFIG', 'SET', 'maxmemory', '64mb')).toBe('OK');
    await at(first, (raw) =>
      eventually('writes are taken again', async () => expect(await raw.run('SET', 'large:x', value)).toBe('OK')),
    );
  });

  it("reaches a storage node: its memory limit and a store's pressure threshold", async () => {
    const [storage] = cluster.storageNodes;
    const metric = async (pattern: RegExp): Promise<string | undefined> =>
      pattern.exec((await storage.admin('/metrics')).body)?.[1];
    const limit = /^hypercache_node_memory_limit_bytes\S* (\S+)$/m;
    const pressure = /^hypercache_memory_pressure\S*store="default"\S* (\S+)$/m;
    expect(await metric(pressure)).toBe('0');
    const words = ['memory.node_limit', '48mb', 'maxmemory', '4mb', 'memory.pressure.clean_percent', '10'];
    expect(await run(cluster.gateways[0], 'CONFIG', 'SET', ...words)).toBe('OK');
    await eventually('the storage node counts with less', async () => {
      expect(Number(await metric(limit))).toBe(48 * 2 ** 20);
      expect(Number(await metric(pressure))).toBeGreaterThan(0);
    });
    const back = ['memory.node_limit', 'default', 'memory.pressure.clean_percent', 'default'];
    expect(await run(cluster.gateways[1], 'CONFIG', 'SET', ...back)).toBe('OK');
    await eventually('the storage node has gone back', async () => {
      expect(Number(await metric(limit))).toBeGreaterThan(48 * 2 ** 20);
    });
  });

  it('reaches a storage node: its log level', async () => {
    const [storage] = cluster.storageNodes;
    const debugLines = (): number => storage.log().filter(({ level }) => level === 'DEBUG').length;
    expect(debugLines()).toBe(0);
    expect(await run(cluster.gateways[0], 'CONFIG', 'SET', 'debug.enabled', 'yes')).toBe('OK');
    await until('it says that settings have changed', () =>
      storage
        .log()
        .some(
          ({ message, details }) =>
            /settings changed/.test(message) && JSON.stringify(details).includes('debug.enabled'),
        ),
    );
    expect((await storage.terminate()).code).toBe(0);
    expect(debugLines()).toBeGreaterThan(0);
    await storage.start();
    await cluster.whenReady();
  });
});

describe('changed settings', () => {
  it('can also be changed and reset over REST', async () => {
    const [first, second] = cluster.gateways;
    const patch = (body: unknown): Promise<{ readonly status: number; readonly body: string }> =>
      rest(second.ports.httpPort, 'PATCH', 'config', {
        body: JSON.stringify(body),
        headers: { 'content-type': 'application/json' },
      });
    expect(await patch({ 'logging.components': { RAFT: 'TRACE' }, 'memory.pressure.clean_percent': 80 })).toMatchObject(
      {
        status: 200,
      },
    );
    await eventually('the other gateway follows', async () => {
      expect(await read(first, 'logging.components', 'memory.pressure.clean*')).toEqual({
        'logging.components': 'RAFT=TRACE',
        'memory.pressure.clean_percent': '80',
      });
    });
    const refused = await patch({ 'logging.level': 'LOUD', 'no.such': 1 });
    expect(refused.status).toBe(400);
    expect((JSON.parse(refused.body) as { errors: unknown[] }).errors).toHaveLength(2);
    expect((await patch({ 'logging.components': null, 'memory.pressure.clean_percent': null })).status).toBe(200);
    expect(await setting(second, 'memory.pressure.clean_percent')).toMatchObject({ value: '85', origin: 'default' });
  });
});
