// Blocking commands over real sockets. The waiters use the first gateway and the writers the last.
import { createClient } from 'redis';
import { RawConnection } from '../support/raw-connection.js';
import { type AskTarget, withRaw } from './target.js';

export function blockingCases(target: AskTarget): void {
  describe('blocking commands', () => {
    const connections: RawConnection[] = [];
    afterEach(() => {
      for (const raw of connections.splice(0)) raw.close();
    });

    const untilBlocked = (count: number): Promise<void> =>
      withRaw(target().respPorts[0], async (raw) => {
        let info = '';
        while (!info.includes(`blocked_clients:${count}\r`)) info = String(await raw.run('INFO', 'clients'));
      });
    const block = async (command: string): Promise<RawConnection> => {
      const raw = await RawConnection.open(target().respPorts[0]);
      connections.push(raw);
      raw.send(...command.split(' '));
      await untilBlocked(connections.length);
      return raw;
    };
    const run = (command: string): Promise<unknown> =>
      withRaw(target().respPorts.at(-1)!, (raw) => raw.run(...command.split(' ')));

    it('serve the oldest waiter first, and none that has disconnected', async () => {
      const [gone, first, second] = [await block('BLPOP q 0'), await block('BLPOP q 0'), await block('BLPOP q 0')];
      gone.close();
      await untilBlocked(2);
      expect(await run('RPUSH q 1 2 3')).toBe(3);
      expect([await first.next(), await second.next()]).toEqual([
        ['q', '1'],
        ['q', '2'],
      ]);
      expect(await run('LRANGE q 0 -1')).toEqual(['3']);
    });

    it('fail at once on a missing stream, and wait on an empty one', async () => {
      const read = 'XREADGROUP GROUP g c BLOCK 0 STREAMS s >';
      expect(String(await run(read))).toMatch(/NOGROUP/);
      expect(await run('XGROUP CREATE s g 0 MKSTREAM')).toBe('OK');
      const consumer = await block(read);
      expect(await run('XADD s 1-1 f v')).toBe('1-1');
      expect(await consumer.next()).toEqual([['s', [['1-1', ['f', 'v']]]]]);
    });

    it('use several partitions at once', async () => {
      const mover = await block('BLMOVE a b LEFT LEFT 0');
      const reader = await block('XREAD BLOCK 0 STREAMS s t $ $');
      await run('RPUSH a 1');
      await run('XADD t 1-1 f v');
      expect([await mover.next(), await run('LRANGE b 0 -1')]).toEqual(['1', ['1']]);
      expect(await reader.next()).toEqual([['t', [['1-1', ['f', 'v']]]]]);
    });

    it.each([2, 3] as const)('serve node-redis over RESP%i on keys in several partitions', async (RESP) => {
      const url = `redis://127.0.0.1:${target().respPorts[0]}`;
      const client = await createClient({ url, RESP, socket: { reconnectStrategy: false } }).connect();
      try {
        expect(await client.brPop(['a', 'b', 'c'], 0.01)).toBeNull();
        const popped = client.bzPopMin(['a', 'b', 'c'], 0);
        await untilBlocked(1);
        await run('ZADD b 1.5 m');
        expect(await popped).toEqual({ key: 'b', value: 'm', score: 1.5 });
      } finally {
        client.destroy();
      }
    });
  });
}
