// Several gateways on one port, and a cluster that sizes itself, with real processes and clients.
import { Cluster } from 'ioredis';
import { createCluster } from 'redis';
import { until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { useSharedPort } from './shared-port-cluster.js';

fileNeeds('nats-server');

describe('two gateways on one port', () => {
  const { cluster, row, port, connectionsByGateway } = useSharedPort();

  it('prints its size and one address, and applies the memory limit', async () => {
    const [first, second] = [row('gateway-1').ports, row('gateway-2').ports];
    expect([second.resp, second.http]).toEqual([first.resp, first.http]);
    expect(second.admin).not.toBe(first.admin);
    expect(cluster.output).toContain(`RESP 127.0.0.1:${first.resp}; REST 127.0.0.1:${first.http};`);
    const limit = /2 gateways on one port, 2 storage nodes with a memory limit of (\d+) MiB/.exec(cluster.output)?.[1];
    const state = await fetch(`http://127.0.0.1:${first.http}/api/v1/cluster/nodes/storage-1/state`);
    expect(await state.text()).toMatch(new RegExp(`${Number(limit) * 2 ** 20}|${limit}mb|${Number(limit) / 1024}gb`));
  });

  it('shares scripts, SCAN cursors and client ids', async () => {
    const [[first], [second]] = (await connectionsByGateway()).values();
    const sha = String(await first.run('SCRIPT', 'LOAD', 'return 7'));
    expect(await second.run('EVALSHA', sha, '0')).toBe(7);
    const keys = new Set<string>();
    for (let cursor = '0', turn = 0; turn === 0 || cursor !== '0'; turn++) {
      const page = (await [first, second][turn % 2].run('SCAN', cursor, 'COUNT', '2')) as [string, string[]];
      cursor = page[0];
      for (const key of page[1]) keys.add(key);
    }
    expect(keys.size).toBe(21);
    const id = String(await first.run('CLIENT', 'ID'));
    expect(await second.run('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id)).toBe('OK');
    expect(await second.run('CLIENT', 'KILL', 'ID', id)).toBe(1);
  });

  it('serves Redis Cluster clients', async () => {
    const ioredis = new Cluster([{ host: '127.0.0.1', port: port() }]);
    const nodeRedis = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${port()}` }] });
    try {
      await nodeRedis.connect();
      expect([await ioredis.get('greeting'), await nodeRedis.get('greeting')]).toEqual(['hello', 'hello']);
      expect(ioredis.nodes('master')).toHaveLength(1);
    } finally {
      ioredis.disconnect();
      nodeRedis.destroy();
    }
  });

  it('keeps serving while a gateway is stopped, and uses it again after its restart', async () => {
    const before = await connectionsByGateway();
    expect(before.size).toBe(2);
    process.kill(row('gateway-2').pid as number, 'SIGTERM');
    await until('gateway-2 has stopped', () => row('gateway-2').state === 'down');
    const [survivor, ...others] = (await connectionsByGateway()).keys();
    expect(others).toEqual([]);
    for (const connection of before.get(survivor) ?? []) expect(await connection.run('GET', 'greeting')).toBe('hello');
    cluster.signal('SIGUSR2');
    await until('gateway-2 is ready', () => row('gateway-2').state === 'ready', 30_000);
    expect((await connectionsByGateway()).size).toBe(2);
  });
});
