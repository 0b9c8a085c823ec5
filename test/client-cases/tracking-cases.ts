// Client-side caching with node-redis. In a cluster, the writer uses another gateway than the caching client.
import { BasicClientSideCache, createClient } from 'redis';
import { eventually } from '../support/until.js';
import { type AskTarget, withRaw } from './target.js';

export function trackingCases(target: AskTarget): void {
  describe('client-side caching', () => {
    const write = (...words: string[]) => withRaw(target().respPorts.at(-1)!, (raw) => raw.run(...words));

    async function caching(body): Promise<void> {
      const cache = new BasicClientSideCache();
      const url = `redis://127.0.0.1:${target().respPorts[0]}`;
      const client = createClient({ url, RESP: 3, clientSideCache: cache, socket: { reconnectStrategy: false } });
      client.on('error', () => undefined);
      try {
        await client.connect();
        await body(client, cache);
      } finally {
        if (client.isOpen) client.destroy();
      }
    }

    it('serves reads from the cache of node-redis until a key is written, expires or is flushed', () =>
      caching(async (client, cache) => {
        await write('SET', 'k', '1');
        expect([await client.get('k'), await client.get('k'), await client.get('k')]).toEqual(['1', '1', '1']);
        expect(cache.stats()).toMatchObject({ hitCount: 2, missCount: 1 });
        await write('SET', 'k', '2');
        await eventually('the write is seen', async () => expect(await client.get('k')).toBe('2'));
        await write('PEXPIRE', 'k', '200');
        await eventually('the expiry is seen', async () => expect(await client.get('k')).toBeNull());
        await write('HSET', 'h', 'f', 'v');
        expect(await client.hGetAll('h')).toEqual({ f: 'v' });
        await write('FLUSHALL');
        await eventually('the flush is seen', async () => expect(await client.hGetAll('h')).toEqual({}));
      }));

    it('lets node-redis read its own writes', () =>
      caching(async (client) => {
        for (let i = 1; i <= 50; i++) {
          await client.incr('n');
          expect(await client.get('n')).toBe(String(i));
        }
      }));

    it('applies tracking-table-max-keys', () =>
      caching(async (client, cache) => {
        expect(await write('CONFIG', 'SET', 'tracking-table-max-keys', '2')).toBe('OK');
        try {
          await Promise.all(Array.from({ length: 30 }, (_, i) => client.get(`{one}${i}`)));
          await eventually('the oldest keys are invalidated', async () => expect(cache.size()).toBe(2));
        } finally {
          await write('CONFIG', 'SET', 'tracking-table-max-keys', 'default');
        }
      }));

    it('redirects to a RESP2 subscriber, also from another gateway', () =>
      withRaw(target().respPorts[0], (subscriber) =>
        withRaw(target().respPorts[0], async (reader) => {
          const id = String(await subscriber.run('CLIENT', 'ID'));
          await subscriber.run('SUBSCRIBE', '__redis__:invalidate');
          expect(await reader.run('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id)).toBe('OK');
          await reader.run('GET', 'k');
          await write('SET', 'k', 'v');
          expect(await subscriber.next()).toEqual(['message', '__redis__:invalidate', ['k']]);
          await withRaw(target().respPorts.at(-1)!, async (other) => {
            expect(await other.run('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id)).toBe('OK');
            await other.run('GET', 'k2');
            await write('SET', 'k2', 'v');
            expect(await subscriber.next()).toEqual(['message', '__redis__:invalidate', ['k2']]);
          });
        }),
      ));
  });
}
