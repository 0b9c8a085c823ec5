// Collections through a real client, and the rules for commands with several keys.
import { Redis } from 'ioredis';
import { withRaw, type AskTarget } from './target.js';

export function collectionCases(target: AskTarget): void {
  const runAll = (lines: readonly string[]) =>
    withRaw(target().respPorts[0], async (raw) => {
      const replies = [];
      for (const line of lines) replies.push(await raw.run(...line.split(' ')));
      return replies;
    });

  describe('collections', () => {
    it('are written at one gateway and read at another', async () => {
      const [first, last] = [target().respPorts[0], target().respPorts.at(-1)!].map((port) => new Redis(port));
      try {
        const many = Array.from({ length: 500 }, (_, i) => `m${i}`);
        await first.rpush('list', ...many);
        await first.sadd('set', ...many);
        await first.zadd('zset', ...many.flatMap((member, i) => [i / 10, member]));
        await first.hset('hash', { name: 'ada' });
        await first.geoadd('places', 13.361389, 38.115556, 'Palermo', 15.087269, 37.502669, 'Catania');
        expect(await last.lrange('list', 0, -1)).toEqual(many);
        expect(await last.scard('set')).toBe(500);
        expect(await last.zrangebyscore('zset', '(0', 0.2, 'WITHSCORES')).toEqual(['m1', '0.1', 'm2', '0.2']);
        expect(await last.hgetall('hash')).toEqual({ name: 'ada' });
        expect(await last.geodist('places', 'Palermo', 'Catania', 'KM')).toBe('166.2742');
      } finally {
        first.disconnect();
        last.disconnect();
      }
    });

    it('combine keys with one hash tag', async () => {
      const lines = ['SADD {t}a 1 2', 'SADD {t}b 2 3', 'SINTERSTORE {t}c {t}a {t}b', 'SET {t}w2 two'];
      expect((await runAll([...lines, 'SORT {t}c GET {t}w*'])).at(-1)).toEqual(['two']);
    });

    it('combine keys of several partitions', async () => {
      await runAll(['SADD a 1 2', 'SADD b 2', 'RPUSH l 1 2', 'MSET w1 9 w2 8', 'GEOADD g 1 1 m']);
      const replies = await runAll([
        'SINTER a b',
        'SORT l BY w*',
        'SORT l STORE b',
        'GEORADIUS g 1 1 1 km STORE b',
        'LMOVE l m LEFT LEFT',
      ]);
      expect(replies).toEqual([['2'], ['2', '1'], 2, 1, '1']);
    });
  });
}
