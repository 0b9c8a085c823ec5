// A cluster that began with one storage node grows to three replicas under load, and then survives the loss of that node.
import { withRaw } from '../client-cases/target.js';
import { ensureBuilt, type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { LONG_DEADLINES, PATIENCE_MS } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { firstServed } from '../support/read-values.js';
import { rest } from '../support/rest-client.js';
import { eventually as eventuallyWithin } from '../support/until.js';

fileNeeds('nats-server');

// A build must not count against the time limit of a test.
ensureBuilt();

const TIMEOUT_MS = 6 * PATIENCE_MS;
const FEED = '__changes__:default';
const KEYS = 200;

const eventually = (what: string, attempt: () => Promise<void>): Promise<void> =>
  eventuallyWithin(what, attempt, PATIENCE_MS);

describe('a cluster that began with one storage node', () => {
  let cluster: HyperCacheCluster;
  beforeAll(async () => {
    cluster = await startCluster({ storageNodes: 1, environment: LONG_DEADLINES });
  }, TIMEOUT_MS);
  afterAll(() => cluster?.stop());

  const run = (...words: string[]) => withRaw(cluster.gateways[0].ports.respPort, (raw) => raw.run(...words));
  const inStore = (store: string, ...words: string[]) =>
    withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      await raw.run('SELECT', store);
      return raw.run(...words);
    });

  async function storeJson(method: string, store: string, changes?: object): Promise<unknown> {
    const request = changes && { body: JSON.stringify(changes), headers: { 'content-type': 'application/json' } };
    return JSON.parse((await rest(cluster.gateways[0].ports.httpPort, method, `stores/${store}`, request)).body);
  }

  const whenReplicated = (store: string, replicas: number) =>
    eventually(`${store} has ${replicas} replicas`, async () => {
      const json = await storeJson('GET', store);
      expect(json).toMatchObject({ replicas });
      expect(json).not.toHaveProperty('raise_status');
      expect(await run('CLUSTER', 'INFO')).toContain('hypercache_partitions_under_replicated:0');
      expect(await run('CLUSTER', 'MOVES')).toEqual([]);
    });

  /** Writes one key after another until it is stopped, and returns the keys. */
  function startWriter(): () => Promise<string[]> {
    let isOn = true;
    const written = withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      const keys: string[] = [];
      while (keys.length < KEYS || isOn) {
        const key = `key:${keys.length}`;
        expect(await raw.run('SET', key, key)).toBe('OK');
        keys.push(key);
        if (keys.length >= KEYS) await new Promise((resolve) => setTimeout(resolve, 10));
      }
      return keys;
    });
    return () => {
      isOn = false;
      return written;
    };
  }

  async function keysInFeed(count: number): Promise<string[]> {
    const keys: string[] = [];
    let after = '0';
    await eventually('the feed has all changes', async () => {
      const streams = (await run('XREAD', 'STREAMS', FEED, after)) as [string, [string, string[]][]][] | null;
      for (const [id, fields] of streams?.[0][1] ?? []) {
        after = id;
        keys.push(fields[fields.indexOf('key') + 1]);
      }
      expect(keys.length).toBeGreaterThanOrEqual(count);
    });
    return keys;
  }

  it(
    'raises the replication factors of its stores without losing a write, a change or a version',
    async () => {
      const [first] = cluster.storageNodes;
      expect(await run('STORE', 'ALTER', 'default', 'CHANGES', 'keys', 'CONSISTENCY', 'quorum')).toBe('OK');
      expect(await run('STORE', 'CREATE', 'orders', 'CONSISTENCY', 'quorum', 'HISTORY', '1h')).toBe('OK');
      await eventually('the history has begun', async () => {
        expect(await inStore('orders', 'HISTORY', 'order')).toEqual([]);
      });
      for (let version = 1; version <= 20; version++) await inStore('orders', 'SET', 'order', `v${version}`);
      const stopWriter = startWriter();
      await Promise.all(['storage-2', 'storage-3'].map((id) => cluster.add('storage-node', id).start()));

      // No partition has a second owner yet, so this store switches first, and new owners copy it afterwards.
      expect(await run('STORE', 'ALTER', 'orders', 'REPLICAS', '2')).toBe('OK');
      expect(await run('STORE', 'INFO', 'orders')).toContain('replicas_in_effect');
      await whenReplicated('orders', 2);
      // This one is copied to the second owners before it switches, and to third ones afterwards.
      const json = await storeJson('PATCH', 'default', { replicas: 3 });
      expect(json).toMatchObject({ replicas: 3, replicas_in_effect: 1, raise_status: expect.any(String) });
      await whenReplicated('default', 3);
      expect(await run('STORE', 'ALTER', 'orders', 'REPLICAS', '3')).toBe('OK');
      await whenReplicated('orders', 3);
      const keys = await stopWriter();
      expect((await keysInFeed(keys.length)).toSorted()).toEqual(keys.toSorted());
      expect(await run('STORE', 'ALTER', 'default', 'REPLICAS', '2')).toContain('can only be raised');

      await first.kill();
      expect(await firstServed(() => run('MGET', ...keys), PATIENCE_MS)).toEqual(keys);
      await eventually('the other nodes have everything', async () => {
        expect(await inStore('orders', 'HISTORY', 'order', 'COUNT', '100')).toHaveLength(20);
        expect(await run('SET', 'later', '1')).toBe('OK');
      });
    },
    TIMEOUT_MS,
  );
});
