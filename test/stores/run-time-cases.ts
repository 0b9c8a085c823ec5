// Stores that are created, changed and dropped while a real cluster runs. They are managed at one gateway, used at
// another, and survive a restart of the coordinator.
import { withRaw } from '../client-cases/target.js';
import type { HyperCacheCluster } from '../support/hypercache.js';
import { PATIENCE_MS } from '../support/patience.js';
import { fieldsOf, printable, type RawConnection } from '../support/raw-connection.js';
import { rest } from '../support/rest-client.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually } from '../support/until.js';

const MIB = 1024 * 1024;
/** The statistics count the entries of every replica. */
const REPLICAS = 3;
const VALUE = 'v'.repeat(100_000);

const at = <T>(gateway: ServiceProcess, body: (raw: RawConnection) => Promise<T>): Promise<T> =>
  withRaw(gateway.ports.respPort, body);
const run = (gateway: ServiceProcess, ...words: string[]): Promise<unknown> => at(gateway, (raw) => raw.run(...words));

/** Runs a body with a connection that has selected the store, once the gateway knows the store. */
function inStore<T>(gateway: ServiceProcess, store: string, body: (raw: RawConnection) => Promise<T>): Promise<T> {
  return at(gateway, async (raw) => {
    await eventually('the gateway knows the store', async () => expect(await raw.run('SELECT', store)).toBe('OK'));
    return body(raw);
  });
}

export function runTimeCases(cluster: () => HyperCacheCluster): void {
  describe('stores at run time', () => {
    it('are created at one gateway and used at another', async () => {
      const [first, second] = cluster().gateways;
      expect(await run(first, 'STORE', 'CREATE', 'web', 'TYPE', 'session', 'MAXMEMORY', '64mb')).toBe('OK');
      await at(first, async (raw) => {
        expect(await raw.run('SELECT', 'web')).toBe('OK');
        for (let i = 0; i < 50; i++) expect(await raw.run('CONSISTENCY', 'ALL', 'SET', `key:${i}`, 'a')).toBe('OK');
      });
      await inStore(second, 'web', async (raw) => {
        expect(await raw.run('GET', 'key:7')).toBe('a');
        expect(await raw.run('DBSIZE')).toBe(50);
        expect(await raw.run('SELECT', '0')).toBe('OK');
        expect(await raw.run('GET', 'key:7')).toBeNull();
      });
      expect(fieldsOf(await run(second, 'STORE', 'INFO', 'web'))).toMatchObject({
        type: 'session',
        nodes: 3,
        items: 50 * REPLICAS,
      });
      expect(await run(first, 'STORE', 'CREATE', 'web')).toBe('-ERR there is a store "web" already');
    }, 60_000);

    it('begin with the prefix bull: in the store default, at every gateway', async () => {
      const [first, second] = cluster().gateways;
      expect(fieldsOf(await run(second, 'STORE', 'INFO', 'default')).together).toEqual(['bull:']);
      expect(await run(first, 'SET', 'bull:mail:1', 'job')).toBe('OK');
      expect(await run(second, 'GETDEL', 'bull:mail:1')).toBe('job');
    });

    it('follow a changed limit', async () => {
      const [first, second] = cluster().gateways;
      expect(await run(first, 'STORE', 'CREATE', 'small', 'MAXMEMORY', '2mb', 'POLICY', 'noeviction')).toBe('OK');
      await inStore(second, 'small', async (raw) => {
        await eventually('a write is refused', async () => {
          for (let i = 0; i < 80; i++) if (String(await raw.run('SET', `large:${i}`, VALUE)).startsWith('-OOM')) return;
          throw new Error('everything was taken');
        });
        expect(await run(first, 'STORE', 'ALTER', 'small', 'MAXMEMORY', '64mb')).toBe('OK');
        await eventually('writes are taken again', async () => {
          for (let i = 0; i < 80; i++) expect(await raw.run('SET', `large:${i}`, VALUE)).toBe('OK');
        });
      });
      const { used_bytes, limit_bytes } = fieldsOf(await run(second, 'HSTATS', 'small'));
      expect(limit_bytes).toBe(3 * 64 * MIB);
      expect(used_bytes).toBeGreaterThan(80 * VALUE.length);
    }, 60_000);

    it('lose their entries when they are dropped, even for connections that have selected them', async () => {
      const [first, second] = cluster().gateways;
      await inStore(second, 'small', async (raw) => {
        expect(await run(first, 'STORE', 'DROP', 'small')).toBe('OK');
        await eventually('the store is unknown', async () =>
          expect(await raw.run('GET', 'large:1')).toMatch(/^-ERR unknown store/),
        );
        expect(await run(first, 'STORE', 'CREATE', 'small')).toBe('OK');
        expect(await raw.run('GET', 'large:1')).toMatch(/^-ERR unknown store/);
        await eventually('the new store is there', async () => expect(await raw.run('SELECT', 'small')).toBe('OK'));
        await eventually('it is another store', async () => expect(await raw.run('GET', 'large:1')).toBeNull());
        expect(await raw.run('DBSIZE')).toBe(0);
      });
    }, 60_000);

    it('survive a restart of the coordinator, and cannot be changed while it is down', async () => {
      const [first, second] = cluster().gateways;
      expect(await run(first, 'STORE', 'ALTER', 'web', 'TTL', '60000', 'TTLPREFIX', 'cart:', '5000')).toBe('OK');
      await cluster().coordinator.kill();
      // The refusal comes at the request's deadline, which a stall of the gateway extends.
      await at(first, async (raw) => {
        raw.send('STORE', 'CREATE', 'late');
        expect(printable(await raw.reply(2 * PATIENCE_MS))).toMatch(/^-(?:CLUSTERDOWN|TIMEOUT) /);
      });
      await inStore(first, 'web', async (raw) => expect(await raw.run('GET', 'key:7')).toBe('a'));
      await cluster().coordinator.start();
      await cluster().whenReady();
      const names = ((await run(second, 'STORE', 'LIST')) as unknown[]).map((store) => fieldsOf(store).name);
      expect(names).toEqual(['default', 'web', 'small']);
      expect(fieldsOf(await run(second, 'STORE', 'INFO', 'web'))).toMatchObject({
        default_ttl_ms: 60_000,
        ttl_prefixes: ['cart:', 5000],
        items: 50 * REPLICAS,
      });
      await eventually('changes are made again', async () =>
        expect(await run(second, 'STORE', 'ALTER', 'web', 'TTL', '0')).toBe('OK'),
      );
    }, 180_000);

    it('are changed over REST as well', async () => {
      const [first, second] = cluster().gateways;
      const send = (gateway: ServiceProcess, method: string, path: string, body?: unknown) =>
        rest(gateway.ports.httpPort, method, path, {
          headers: { 'content-type': 'application/json' },
          ...(body === undefined ? {} : { body: JSON.stringify(body) }),
        });
      const created = await send(first, 'POST', 'stores', {
        name: 'api',
        type: 'ttl-only',
        memory_limit_bytes: 8 * MIB,
      });
      expect(created.status).toBe(201);
      await inStore(second, 'api', async (raw) => {
        expect(await raw.run('CONSISTENCY', 'ALL', 'SET', 'k', 'v')).toBe('OK');
        expect(await raw.run('PTTL', 'k')).toBeGreaterThan(3_500_000);
      });
      const stats = await send(first, 'GET', 'stores/api/stats');
      expect(JSON.parse(stats.body)).toMatchObject({
        store: 'api',
        nodes: 3,
        items: REPLICAS,
        expiring_items: REPLICAS,
      });
      expect((await send(second, 'PATCH', 'stores/api', { default_ttl_ms: null })).status).toBe(200);
      expect((await send(second, 'DELETE', 'stores/api')).status).toBe(204);
      expect((await send(second, 'GET', 'stores/api')).status).toBe(404);
    }, 60_000);

    it('are counted in the reply of CLUSTER_INFO', async () => {
      expect(fieldsOf(await run(cluster().gateways[0], 'CLUSTER_INFO'))).toMatchObject({
        state: 'ok',
        storage_nodes_up: 3,
        gateways_up: 2,
        stores: 3,
        items: 50 * REPLICAS,
      });
    });
  });
}
