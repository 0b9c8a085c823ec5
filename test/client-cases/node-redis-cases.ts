// node-redis over RESP2 and RESP3: automatic pipelining, its iterator, and type mappings.
import { createClient, RESP_TYPES } from 'redis';
import { nodeRedisSketchCases } from './node-redis-sketch-cases.js';
import { type AskTarget, expectTtl } from './target.js';

export function nodeRedisCases(target: AskTarget): void {
  describe.each([2, 3] as const)('node-redis over RESP%i', (RESP) => {
    const clientOf = (url: string) => createClient({ url, RESP, socket: { reconnectStrategy: false } });
    type Client = ReturnType<typeof clientOf>;

    async function connected(
      body: (client: Client) => Promise<void>,
      url = `redis://127.0.0.1:${target().respPorts[0]}`,
    ): Promise<void> {
      const client = clientOf(url);
      client.on('error', () => undefined);
      try {
        await client.connect();
        await body(client);
      } finally {
        if (client.isOpen) client.destroy();
      }
    }

    it('reads and writes', () =>
      connected(async (client) => {
        const setAtMs = Date.now();
        expect(await client.set('k', 'v', { expiration: { type: 'EX', value: 60 } })).toBe('OK');
        expect(await client.get('k')).toBe('v');
        expectTtl(await client.ttl('k'), 60, setAtMs);
        expect(await client.getEx('k', { type: 'PERSIST' })).toBe('v');
        expect(await client.expireTime('k')).toBe(-1);
        expect(await client.incrByFloat('f', 1.5)).toBe('1.5');
        expect(await client.set('k', 'w', { condition: 'NX' })).toBeNull();
        await expect(client.incr('k')).rejects.toThrow('value is not an integer or out of range');
        expect(await client.get('missing')).toBeNull();
      }));

    it('uses time series', () =>
      connected(async (client) => {
        const { ts } = client;
        const [hall, attic, total] = ['hall', 'attic', 'total'].map((name) => `ts${RESP}:${name}`);
        const [labels, filter] = [{ run: `r${RESP}` }, `run=r${RESP}`];
        const sample = (timestamp: number, value: number) => ({ timestamp, value });
        const plain = (reply: unknown) => JSON.parse(JSON.stringify(reply));
        await ts.create(hall, {
          DUPLICATE_POLICY: 'LAST',
          LABELS: labels,
          IGNORE: { maxTimeDiff: 1, maxValDiff: 0.25 },
        });
        await ts.create(total, { ENCODING: 'UNCOMPRESSED', CHUNK_SIZE: 128 });
        expect([await ts.createRule(hall, total, 'SUM', 10), await ts.alter(hall, { RETENTION: 900 })]).toEqual([
          'OK',
          'OK',
        ]);
        expect(await ts.add(attic, 1, 8, { LABELS: labels })).toBe(1);
        expect(
          await ts.mAdd([
            { key: hall, ...sample(1, 1.5) },
            { key: attic, ...sample(2, 9) },
          ]),
        ).toEqual([1, 2]);
        expect([await ts.incrBy(hall, 3, { TIMESTAMP: 11 }), await ts.decrBy(hall, 1, { TIMESTAMP: 12 })]).toEqual([
          11, 12,
        ]);
        expect([await ts.get(total), await ts.get(total, { LATEST: true })]).toEqual([sample(0, 1.5), sample(10, 8)]);
        const AGGREGATION = { type: 'MAX', timeBucket: 10, BUCKETTIMESTAMP: '+', EMPTY: true } as const;
        expect(await ts.range(hall, '-', '+', { AGGREGATION })).toEqual([sample(10, 1.5), sample(20, 4.5)]);
        expect(await ts.revRange(hall, 0, 20, { COUNT: 1 })).toEqual([sample(12, 3.5)]);
        expect(await ts.queryIndex(filter)).toEqual([attic, hall]);
        expect(plain(await ts.mGetWithLabels(filter))[hall]).toEqual({ labels, sample: sample(12, 3.5) });
        expect(plain(await ts.mRevRange('-', '+', filter, { COUNT: 1 }))[attic]).toEqual([sample(2, 9)]);
        expect(plain(await ts.mRangeWithLabelsGroupBy(0, 1, filter, { label: 'run', REDUCE: 'SUM' }))).toEqual({
          [filter]: { labels, sources: [attic, hall], samples: [sample(1, 9.5)] },
        });
        expect(await ts.infoDebug(hall)).toMatchObject({
          totalSamples: 3,
          retentionTime: 900,
          labels: [{ name: 'run', value: labels.run }],
          rules: [{ key: total, timeBucket: 10, aggregationType: 'SUM' }],
          chunks: [{ startTimestamp: 1, endTimestamp: 12, samples: 3 }],
        });
        expect([await ts.deleteRule(hall, total), await ts.del(hall, 0, 11)]).toEqual(['OK', 2]);
        expect(await client.del([hall, attic, total])).toBe(3);
      }));

    it('uses Bloom filters', () =>
      connected(async (client) => {
        const { bf } = client;
        expect(await bf.reserve('seen', 0.0001, 2, { EXPANSION: 3 })).toBe('OK');
        expect([await bf.add('seen', 'a'), await bf.add('seen', 'a')]).toEqual([true, false]);
        expect(await bf.mAdd('seen', ['a', 'b', 'c'])).toEqual([false, true, true]);
        expect(await bf.insert('seen', ['c', 'd'], { NOCREATE: true })).toEqual([false, true]);
        expect([await bf.exists('seen', 'd'), await bf.card('seen')]).toEqual([true, 4]);
        expect({ ...(await bf.info('seen')) }).toEqual({
          Capacity: 8,
          Size: expect.any(Number),
          'Number of filters': 2,
          'Number of items inserted': 4,
          'Expansion rate': 3,
        });
        await expect(bf.reserve('seen', 0.1, 1)).rejects.toThrow('item exists');

        const binary = client.withTypeMapping({ [RESP_TYPES.BLOB_STRING]: Buffer });
        for (
          let next = await binary.bf.scanDump('seen', 0);
          next.iterator !== 0;
          next = await binary.bf.scanDump('seen', next.iterator)
        ) {
          expect(await bf.loadChunk('seen:copy', next.iterator, next.chunk)).toBe('OK');
        }
        expect(await bf.mExists('seen:copy', ['a', 'd', 'e'])).toEqual([true, true, false]);
      }));

    nodeRedisSketchCases(connected);

    it('pipelines concurrent commands', () =>
      connected(async (client) => {
        const indexes = Array.from({ length: 3_000 }, (_, i) => i);
        await Promise.all(indexes.map((i) => client.set(`auto:${i}`, String(i))));
        const values = await Promise.all(indexes.map((i) => client.get(`auto:${i}`)));
        expect(values).toEqual(indexes.map(String));
        expect(await client.multi().set('x', '1').incr('x').get('x').execAsPipeline()).toEqual(['OK', 2, '2']);
      }));

    it('uses many keys in one command', () =>
      connected(async (client) => {
        const entries = Array.from({ length: 500 }, (_, i) => [`multi:${i}`, String(i)] as [string, string]);
        expect(await client.mSet(entries)).toBe('OK');
        expect(await client.mGet(entries.map(([key]) => key))).toEqual(entries.map(([, value]) => value));
        expect(await client.exists(entries.map(([key]) => key))).toBe(500);
        expect(await client.mSetNX([['{n}1', 'a'], ['{n}2', 'b']])).toBe(1); // oxfmt-ignore
        expect(await client.del(entries.map(([key]) => key))).toBe(500);
      }));

    it('iterates over all keys with its iterator', () =>
      connected(async (client) => {
        const entries = Array.from({ length: 1_000 }, (_, i) => [`iterate:${i}`, 'v'] as [string, string]);
        await client.mSet(entries);
        const seen = new Set<string>();
        for await (const page of client.scanIterator({ MATCH: 'iterate:*', COUNT: 100 })) {
          for (const key of page) seen.add(key);
        }
        expect(seen.size).toBe(1_000);
      }));

    it('returns replies in the mapped types', () =>
      connected(async (client) => {
        const bytes = Buffer.from([0, 1, 254, 255]);
        const typed = client.withTypeMapping({ [RESP_TYPES.BLOB_STRING]: Buffer });
        await client.set('typed', bytes);
        expect(await typed.get('typed')).toEqual(bytes);
        expect(await typed.mGet(['typed', 'missing'])).toEqual([bytes, null]);
      }));

    it('selects a database by its URL', () =>
      connected(async (client) => {
        await client.set('in-four', 'v');
        expect(await client.dbSize()).toBe(1);
        await client.flushDb();
        expect(await client.dbSize()).toBe(0);
        expect(await client.clientInfo()).toMatchObject({ db: 4, resp: RESP });
      }, `redis://127.0.0.1:${target().respPorts[0]}/4`));
  });
}
