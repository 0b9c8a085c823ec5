// Streams through a real client, which uses them as a work queue.
import { createClient } from 'redis';
import { type AskTarget, withRaw } from './target.js';

export function streamCases(target: AskTarget): void {
  describe('streams', () => {
    it.each([2, 3] as const)('serve a consumer group of node-redis over RESP%i', async (RESP) => {
      const url = `redis://127.0.0.1:${target().respPorts.at(-1)}`;
      const client = await createClient({ url, RESP, socket: { reconnectStrategy: false } }).connect();
      try {
        await client.xGroupCreate('jobs', 'workers', '$', { MKSTREAM: true });
        const ids = await Promise.all(Array.from({ length: 200 }, (_, n) => client.xAdd('jobs', '*', { n: `${n}` })));
        await client.xReadGroup('workers', 'a', { key: 'jobs', id: '>' }, { COUNT: 150 });
        expect(await client.xAck('jobs', 'workers', ids.slice(1))).toBe(149);
        const { messages } = await client.xAutoClaim('jobs', 'workers', 'b', 0, '0');
        expect(messages).toMatchObject([{ id: ids[0], message: { n: '0' } }]);
        expect(await client.xInfoGroups('jobs')).toMatchObject([{ consumers: 2, pending: 1, lag: 50 }]);
        expect(await client.xTrim('jobs', 'MAXLEN', 1)).toBe(199);
        expect(await client.xRange('jobs', '-', '+')).toMatchObject([{ id: ids[199] }]);
      } finally {
        client.destroy();
      }
    });

    it('are read together in one partition or several', () =>
      withRaw(target().respPorts[0], async (raw) => {
        for (const key of ['{a}1', '{a}2', 'b']) await raw.run('XADD', key, '1', 'f', 'v');
        expect(await raw.run('XREAD', 'STREAMS', '{a}1', '{a}2', '0', '0')).toHaveLength(2);
        const mixed = await raw.run('XREAD', 'STREAMS', '{a}1', 'b', '0', '0');
        expect(String(mixed)).toBe('{a}1,1-0,f,v,b,1-0,f,v');
      }));
  });
}
