// The behaviour that clients see while parts of a cluster die, stop, restart and join. The tests run in order on one
// cluster, and each leaves it healthy.
import { withRaw } from '../client-cases/target.js';
import type { HyperCacheCluster } from '../support/hypercache.js';
import { RawConnection, type Printable } from '../support/raw-connection.js';
import { keyPath, rest } from '../support/rest-client.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { expectAllKeysWork, KEYS, pipelined, startFaultCluster } from './cluster-fault-checks.js';

fileNeeds('nats-server');

let cluster: HyperCacheCluster;

beforeAll(async () => {
  cluster = await startFaultCluster();
}, 120_000);
afterAll(() => cluster?.stop());

const port = (gateway = 0): number => cluster.gateways[gateway].ports.respPort;
const isError = (reply: Printable): boolean => typeof reply === 'string' && reply.startsWith('-');

/** The first word of a reply. */
const startOf = async (raw: RawConnection, ...words: string[]): Promise<string> =>
  String(await raw.run(...words)).split(' ', 1)[0];

async function clusterInfo(gateway = 0): Promise<Map<string, string>> {
  const text = String(await withRaw(port(gateway), (raw) => raw.run('CLUSTER', 'INFO')));
  return new Map(text.trim().split('\r\n').map((line) => line.split(':') as [string, string])); // oxfmt-ignore
}

/** Counts the partitions that each node serves. */
async function partitionOwners(): Promise<Map<string, number>> {
  const { body } = await rest(cluster.gateways[0].ports.httpPort, 'GET', 'cluster/partitions');
  const counts = new Map<string, number>();
  const { partitions } = JSON.parse(body) as { partitions: { primary: string | null; moving_to: string | null }[] };
  for (const { primary } of partitions) counts.set(primary ?? 'nobody', (counts.get(primary ?? 'nobody') ?? 0) + 1);
  return counts;
}

describe('a storage node that is killed', () => {
  it('makes only its own keys fail, each with an error, until it is back', async () => {
    await expectAllKeysWork(port());
    const victim = cluster.storageNodes[1];
    await victim.kill();
    await withRaw(port(), async (raw) => {
      const replies = await pipelined(raw, KEYS.map((key) => ['GET', key])); // oxfmt-ignore
      const errors = replies.filter(isError);
      expect(errors.length).toBeGreaterThan(KEYS.length / 6);
      expect(errors.length).toBeLessThan(KEYS.length / 2);
      for (const error of errors) expect(error).toMatch(/^-(?:TIMEOUT|CLUSTERDOWN|TRYAGAIN) /);
      for (const [index, key] of KEYS.entries()) {
        if (!isError(replies[index])) expect(replies[index]).toMatch(new RegExp(`^${key} `));
      }
      const lost = KEYS[replies.findIndex(isError)];
      await until('the node is declared down', async () => (await startOf(raw, 'GET', lost)) === '-CLUSTERDOWN');
      const answer = await rest(cluster.gateways[1].ports.httpPort, 'GET', keyPath(lost));
      expect(answer.status).toBe(503);
    });
    await victim.start();
    await expectAllKeysWork(port(0));
    await expectAllKeysWork(port(1));
  });
});

describe('a coordinator that is killed', () => {
  it('fails no request, and restarts with its table', async () => {
    const before = await clusterInfo();
    await cluster.coordinator.kill();
    await expectAllKeysWork(port(0));
    await expectAllKeysWork(port(1));
    await cluster.coordinator.start();
    await cluster.whenReady();
    const after = await clusterInfo();
    expect(after.get('hypercache_cluster_id')).toBe(before.get('hypercache_cluster_id'));
    expect(Number(after.get('hypercache_table_version'))).toBeGreaterThanOrEqual(
      Number(before.get('hypercache_table_version')),
    );
    expect(Number(after.get('cluster_current_epoch'))).toBeGreaterThanOrEqual(
      Number(before.get('cluster_current_epoch')),
    );
    expect((await partitionOwners()).size).toBe(3);
    await expectAllKeysWork(port());
  });
});

describe('a nats-server that is stopped', () => {
  it('makes requests fail with CLUSTERDOWN, not with TIMEOUT, and the cluster recovers when it is back', async () => {
    await withRaw(port(), async (raw) => {
      await cluster.nats.stop('SIGTERM');
      await until('requests are refused', async () => (await startOf(raw, 'GET', 'key:1')) === '-CLUSTERDOWN');
      for (let i = 0; i < 20; i++) expect(await raw.run('SET', `key:${i}`, 'v')).toMatch(/^-CLUSTERDOWN /);
      expect(await raw.run('PING')).toBe('PONG');
      const { httpPort } = cluster.gateways[0].ports;
      expect((await rest(httpPort, 'GET', keyPath('key:1'))).status).toBe(503);
      expect((await rest(httpPort, 'PUT', keyPath('key:1'), { body: 'v' })).status).toBe(503);
      for (const service of cluster.services) {
        expect((await service.admin('/readyz')).status).toBe(503);
        expect((await service.admin('/healthz')).status).toBe(200);
      }
      await cluster.nats.restart();
      await cluster.whenReady();
      await expectAllKeysWork(port(0));
      await expectAllKeysWork(port(1));
    });
  });
});

describe('a storage node that joins', () => {
  it('takes its share while a client works, with no request failing and no value lost', async () => {
    const expected = new Map<string, string>();
    let joined = false;
    const work = async (client: number): Promise<void> => {
      const raw = await RawConnection.open(port(client % 2));
      for (let round = 0; !joined; round++) {
        const key = `join:${client}:${round % 700}`;
        expect(await raw.run('SET', key, `${round}`)).toBe('OK');
        expected.set(key, `${round}`);
        expect(await raw.run('GET', key)).toBe(`${round}`);
      }
      raw.close();
    };
    const clients = [0, 1, 2, 3].map(work);
    await cluster.add('storage-node', 'storage-4').start();
    await eventually('the new node has its share', async () => {
      const owners = await partitionOwners();
      expect(owners.get('storage-4')).toBe(4);
      expect(owners.size).toBe(4);
    }, 30_000); // oxfmt-ignore
    joined = true;
    await Promise.all(clients);
    expect(expected.size).toBeGreaterThan(100);
    await withRaw(port(1), async (raw) => {
      const keys = [...expected.keys()];
      expect(await pipelined(raw, keys.map((key) => ['GET', key]))).toEqual([...expected.values()]); // oxfmt-ignore
    });
    await expectAllKeysWork(port());
  });
});
