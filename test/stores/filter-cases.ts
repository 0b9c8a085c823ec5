// A store's filter in a real cluster, and the gateways' copies of it, which answer reads without a storage node.
import { setTimeout as sleep } from 'node:timers/promises';
import { latin1Bytes } from '#libs/foundation/kernel';
import { withRaw } from '../client-cases/target.js';
import { FEW_PARTITIONS, type HyperCacheCluster } from '../support/hypercache.js';
import { fieldsOf, type RawConnection } from '../support/raw-connection.js';
import { rest } from '../support/rest-client.js';
import { eventually, until } from '../support/until.js';

const KEYS = 50_000;
const BATCH = 1_000;
const MISSES = 10_000;
/** The number of keys written while the filter is being built. */
const LATER = 200;

/** Sends inline commands in pipelines, and returns the number of replies of each kind. */
async function pipeline(
  raw: RawConnection,
  commands: readonly string[],
  depth = BATCH,
): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  for (let i = 0; i < commands.length; i += depth) {
    const batch = commands.slice(i, i + depth);
    raw.write(latin1Bytes(batch.map((line) => `${line}\r\n`).join('')));
    for (const reply of await raw.replies(batch.length)) {
      const text = Buffer.from(reply).toString('latin1').trimEnd();
      counts[text] = (counts[text] ?? 0) + 1;
    }
  }
  return counts;
}

const numbered = (command: string, prefix: string, count: number, rest = ''): string[] =>
  Array.from({ length: count }, (_, i) => `${command} ${prefix}${i}${rest}`);

export function filterCases(cluster: () => HyperCacheCluster): void {
  describe('the filter of a store', () => {
    const setHotReadBytes = (value: string): Promise<void> =>
      withRaw(cluster().gateways[0].ports.respPort, async (raw) =>
        expect(await raw.run('CONFIG', 'SET', 'limits.hot_read_bytes', value)).toBe('OK'),
      );
    // If the hashes of two keys collide, a gateway asks for a lease, which is one more lookup than the case counts.
    beforeAll(() => setHotReadBytes('0'));
    afterAll(() => setHotReadBytes('default'));

    it('is built while the store is in use, answers for absent keys, and can be disabled', async () => {
      const [{ ports }] = cluster().gateways;
      await withRaw(ports.respPort, async (raw) => {
        const filter = async (): Promise<Record<string, unknown>> => fieldsOf(await raw.run('HGET_FILTER', 'seen'));
        expect(await raw.run('STORE', 'CREATE', 'seen', 'MAXMEMORY', '64mb')).toBe('OK');
        expect(await raw.run('SELECT', 'seen')).toBe('OK');
        expect(await pipeline(raw, numbered('SET', 'k', KEYS, ' v'))).toEqual({ '+OK': KEYS });
        expect(await filter()).toMatchObject({ filter_enabled: 0, filter_progress: '0.0000', filter_bytes: 0 });
        const { used_bytes: usedBefore } = fieldsOf(await raw.run('HSTATS', 'seen'));

        expect(await raw.run('HFILTER', 'seen', 'enable')).toBe('OK');
        expect(await pipeline(raw, numbered('SET', 'later', LATER, ' v'))).toEqual({ '+OK': LATER });
        await eventually('the filter is ready', async () =>
          expect(await filter()).toMatchObject({ filter_progress: '1.0000', filter_items: KEYS + LATER }),
        );
        const built = await filter();
        expect(built.filter_bytes).toBeGreaterThan(KEYS);
        expect(Number(built.filter_estimated_rate)).toBeGreaterThan(0.005);
        expect(Number(built.filter_estimated_rate)).toBeLessThan(0.015);

        expect(await pipeline(raw, numbered('GET', 'absent', MISSES))).toEqual({ '$-1': MISSES });
        const stats = fieldsOf(await raw.run('HSTATS', 'seen'));
        expect(stats).toMatchObject({ filter_enabled: 1, misses: MISSES });
        expect(stats.used_bytes).toBeGreaterThan(Number(usedBefore) + Number(built.filter_bytes) - 1);
        expect(stats.filter_absent).toBeGreaterThan(0.97 * MISSES);
        expect(stats.filter_false_positives).toBe(MISSES - Number(stats.filter_absent));
        expect(await pipeline(raw, numbered('GET', 'k', KEYS))).toEqual({ '$1\r\nv': KEYS });
        expect(await pipeline(raw, numbered('GET', 'later', LATER))).toEqual({ '$1\r\nv': LATER });

        const answer = await rest(ports.httpPort, 'GET', 'stores/seen/filter');
        expect(JSON.parse(answer.body)).toMatchObject({
          enabled: true,
          statistics: { progress: 1, items: KEYS + LATER, absent: stats.filter_absent },
        });
        expect(await raw.run('HFILTER', 'seen', 'disable')).toBe('OK');
        await eventually('its memory is free', async () =>
          expect(await filter()).toMatchObject({ filter_enabled: 0, filter_items: 0, filter_bytes: 0 }),
        );
        expect(await pipeline(raw, numbered('GET', 'k', BATCH))).toEqual({ '$1\r\nv': BATCH });
      });
    }, 120_000);
  });

  describe('copies of a filter at gateways', () => {
    const NEAR_KEYS = 5_000;
    const NEAR_MISSES = 5_000;
    const STALENESS_MS = 1_000;
    const PARTITIONS = Number(FEW_PARTITIONS.HC_PARTITIONS);

    async function figuresOf(raw: RawConnection, command: string): Promise<Record<string, number>> {
      const fields = Object.entries(fieldsOf(await raw.run(command, 'near')));
      return Object.fromEntries(fields.map(([name, value]) => [name, Number(value)]));
    }

    it("answer for absent keys, never hide the gateway's own writes, and hide other writes only for a bounded time", async () => {
      const [one, two] = cluster().gateways;
      await withRaw(one.ports.respPort, (here) =>
        withRaw(two.ports.respPort, async (there) => {
          const create = [
            'near',
            'MAXMEMORY',
            '64mb',
            'FILTER',
            '0.001',
            'NEAR-FILTER-STALENESS-MS',
            String(STALENESS_MS),
          ];
          expect(await here.run('STORE', 'CREATE', ...create)).toBe('OK');
          await eventually('both gateways know the store', async () => {
            expect([await here.run('SELECT', 'near'), await there.run('SELECT', 'near')]).toEqual(['OK', 'OK']);
          });
          expect(await pipeline(here, numbered('SET', 'k', NEAR_KEYS, ' v'), Infinity)).toEqual({ '+OK': NEAR_KEYS });
          await eventually('all copies are there, and know the keys', async () => {
            const { near_filter_copies, filter_items } = await figuresOf(there, 'HGET_FILTER');
            expect([near_filter_copies, filter_items]).toEqual([PARTITIONS, NEAR_KEYS]);
          });

          // After a stall, the copies are too old to answer until they are renewed.
          await until('the copies answer for most absent keys', async () => {
            expect(await here.run('CONFIG', 'RESETSTAT')).toBe('OK');
            const before = await figuresOf(there, 'HSTATS');
            expect(await pipeline(there, numbered('GET', 'absent', NEAR_MISSES), Infinity)).toEqual({
              '$-1': NEAR_MISSES,
            });
            expect(await pipeline(there, numbered('GET', 'k', NEAR_KEYS), Infinity)).toEqual({ '$1\r\nv': NEAR_KEYS });
            const figures = await figuresOf(there, 'HSTATS');
            const nearHits = figures.near_filter_hits - before.near_filter_hits;
            expect(figures).toMatchObject({ hits: NEAR_KEYS, filter_near_staleness_ms: STALENESS_MS });
            expect(nearHits + figures.misses).toBe(NEAR_MISSES);
            return nearHits > 0.97 * NEAR_MISSES;
          });
          const { body } = await two.admin('/metrics');
          expect(body).toMatch(/hypercache_near_filter_hits_total\{[^}]*store="near"[^}]*\} [1-9]/);
          const { body: storageMetrics } = await cluster().storageNodes[0].admin('/metrics');
          expect(storageMetrics).toMatch(/hypercache_filter_lookups_total\{[^}]*store="near"[^}]*\} \d/);

          for (let round = 0; round < 20; round++) {
            const own = [`GET own${round}`, `SET own${round} v`, `GET own${round}`];
            expect(await pipeline(there, own)).toEqual({ '$-1': 1, '+OK': 1, '$1\r\nv': 1 });
            expect(await here.run('SET', `far${round}`, 'v')).toBe('OK');
          }
          // The staleness bound: a read that starts this long after a write sees it.
          await sleep(STALENESS_MS);
          for (let round = 0; round < 20; round++) expect(await there.run('EXISTS', `far${round}`)).toBe(1);

          expect(await here.run('HSET_FILTER', 'near', 'near-staleness-ms', '0')).toBe('OK');
          await eventually('the copies are gone', async () =>
            expect(await figuresOf(there, 'HGET_FILTER')).toMatchObject({
              near_filter_copies: 0,
              near_filter_bytes: 0,
            }),
          );
          expect(await here.run('SET', 'last', 'v')).toBe('OK');
          expect(await there.run('EXISTS', 'last')).toBe(1);
        }),
      );
    }, 120_000);
  });
}
