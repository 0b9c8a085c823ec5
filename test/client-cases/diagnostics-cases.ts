// The commands that exporters, key browsers and latency investigations use.
import { Redis } from 'ioredis';
import { until } from '../support/until.js';
import { withRaw, type AskTarget } from './target.js';

export function diagnosticsCases(target: AskTarget): void {
  /** Runs a body with a client of the first gateway and one of the last. */
  async function withTwo(body: (first: Redis, last: Redis) => Promise<void>): Promise<void> {
    const { respPorts } = target();
    const clients = [new Redis(respPorts[0]), new Redis(respPorts.at(-1) as number)];
    try {
      await body(clients[0], clients[1]);
    } finally {
      for (const client of clients) client.disconnect();
    }
  }

  describe('diagnostics', () => {
    it('serves the commands that an exporter sends on each scrape', () =>
      withRaw(target().respPorts[0], async (raw) => {
        expect(await raw.run('CLIENT', 'SETNAME', 'exporter')).toBe('OK');
        expect(await raw.run('LATENCY', 'LATEST')).toEqual(expect.any(Array));
        expect(await raw.run('SLOWLOG', 'LEN')).toBeGreaterThanOrEqual(0);
        expect(await raw.run('SLOWLOG', 'GET', '1')).toEqual(expect.any(Array));
      }));

    it('reports the size of a key', () =>
      withTwo(async (first, last) => {
        await first.set('k', 'value');
        expect(await last.memory('USAGE', 'k')).toBeGreaterThan(6);
        expect(await last.memory('USAGE', 'k', 'SAMPLES', 0)).toBeGreaterThan(6);
        expect(await last.memory('USAGE', 'none')).toBeNull();
      }));

    it("reports encodings by Redis's thresholds", () =>
      withTwo(async (first, last) => {
        await first.hset('encoded', { a: 1, b: 2, c: 3 });
        expect(await last.object('ENCODING', 'encoded')).toBe('listpack');
        await first.config('SET', 'hash-max-ziplist-entries', '2');
        try {
          expect(await first.config('GET', 'hash-max-listpack-entries')).toEqual(['hash-max-listpack-entries', '2']);
          await until('the threshold applies', async () => (await last.object('ENCODING', 'encoded')) === 'hashtable');
        } finally {
          await first.config('SET', 'hash-max-listpack-entries', 'default');
        }
      }));

    it("accepts Redis's slow log settings, and shows a request at every gateway", () =>
      withTwo(async (first, last) => {
        await first.config('SET', 'slowlog-log-slower-than', '0');
        try {
          await first.get('logged');
          const entries = (await last.call('SLOWLOG', 'GET', 128, 'WITHDETAILS')) as unknown[][];
          const entry = entries.find((each) => String(each[3]) === 'get,logged');
          expect(entry?.slice(4)).toEqual([
            expect.stringMatching(/:\d+$/),
            expect.stringMatching(/^gateway=\S+ node=\S+ store=default/),
          ]);
          await first.config('SET', 'slowlog-log-slower-than', '-1');
          expect(await first.config('GET', 'slowlog-*')).toEqual([
            'slowlog-entry-max-argc',
            '32',
            'slowlog-entry-max-string-len',
            '128',
            'slowlog-log-slower-than',
            '-1',
            'slowlog-max-len',
            '128',
          ]);
        } finally {
          await first.config('SET', 'slowlog-log-slower-than', 'default');
        }
      }));

    it('shows the commands of another gateway to a monitor', () =>
      withTwo(async (first, last) => {
        // ioredis fails if a monitored command, such as the other client's INFO, arrives together with the reply to MONITOR.
        await Promise.all([first.ping(), last.ping()]);
        const monitor = await first.monitor();
        const seen: string[][] = [];
        monitor.on('monitor', (_time: string, words: string[]) => seen.push(words));
        try {
          await last.set('watched', 'a "b"');
          await until('the monitor shows the SET', () => seen.some(([name]) => name === 'set'));
          expect(seen).toContainEqual(['set', 'watched', 'a "b"']);
        } finally {
          monitor.disconnect();
        }
      }));
  });
}
