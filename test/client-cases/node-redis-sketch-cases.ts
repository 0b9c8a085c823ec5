// The cf, cms, topK and tDigest APIs of node-redis. On a cluster, the keys of a merge are in different partitions.
import { RESP_TYPES } from 'redis';

export function nodeRedisSketchCases(connected: (body: (client) => Promise<void>) => Promise<void>): void {
  it('uses cuckoo filters', () =>
    connected(async (client) => {
      const { cf } = client;
      expect(await cf.reserve('cuckoo', 1_000, { BUCKETSIZE: 4, MAXITERATIONS: 30, EXPANSION: 2 })).toBe('OK');
      expect([await cf.add('cuckoo', 'a'), await cf.addNX('cuckoo', 'a')]).toEqual([true, false]);
      expect(await cf.insert('cuckoo', ['a', 'b'], { NOCREATE: true })).toEqual([true, true]);
      expect(await cf.insertNX('cuckoo', ['b', 'c'], { CAPACITY: 100 })).toEqual([0, 1]);
      expect([await cf.del('cuckoo', 'b'), await cf.exists('cuckoo', 'b')]).toEqual([true, false]);
      expect({ ...(await cf.info('cuckoo')) }).toMatchObject({ 'Number of items inserted': 3, 'Bucket size': 4 });
      const binary = client.withTypeMapping({ [RESP_TYPES.BLOB_STRING]: Buffer }).cf;
      for (let next = await binary.scanDump('cuckoo', 0); next.iterator !== 0;) {
        expect(await cf.loadChunk('cuckoo:copy', next.iterator, next.chunk)).toBe('OK');
        next = await binary.scanDump('cuckoo', next.iterator);
      }
      expect(await cf.count('cuckoo:copy', 'a')).toBe(2);
    }));

  it('uses count-min sketches', () =>
    connected(async ({ cms }) => {
      expect([await cms.initByDim('day', 2_000, 7), await cms.initByProb('week', 0.001, 0.01)]).toEqual(['OK', 'OK']);
      expect(await cms.incrBy('day', { item: 'a', incrementBy: 3 })).toEqual([3]);
      expect(await cms.merge('week', [{ name: 'day', weight: 7 }])).toBe('OK');
      expect(await cms.query('week', ['a', 'b'])).toEqual([21, 0]);
      expect({ ...(await cms.info('week')) }).toEqual({ width: 2_000, depth: 7, count: 21 });
    }));

  it('uses Top-K lists', () =>
    connected(async ({ topK }) => {
      expect(await topK.reserve('top', 2, { width: 50, depth: 4, decay: 0.9 })).toBe('OK');
      expect(await topK.add('top', ['a', 'b', 'b'])).toEqual([null, null, null]);
      expect(await topK.incrBy('top', { item: 'c', incrementBy: 5 })).toEqual(['a']);
      expect([await topK.query('top', ['a', 'c']), await topK.count('top', 'c')]).toEqual([[false, true], [5]]);
      expect(await topK.list('top')).toEqual(['c', 'b']);
      expect((await topK.listWithCount('top'))[1]).toEqual({ item: 'b', count: 2 });
      expect({ ...(await topK.info('top')) }).toEqual({ k: 2, width: 50, depth: 4, decay: 0.9 });
    }));

  it('uses t-digests', () =>
    connected(async ({ tDigest: t }) => {
      expect([await t.create('part', { COMPRESSION: 200 }), await t.min('part')]).toEqual(['OK', NaN]);
      expect([await t.add('part', [1, 2, 3, 4.5]), await t.merge('all', ['part'], { OVERRIDE: true })]).toEqual([
        'OK',
        'OK',
      ]);
      expect([await t.max('all'), await t.trimmedMean('all', 0.25, 0.75)]).toEqual([4.5, 2.5]);
      expect([await t.quantile('all', [0, 0.5]), await t.cdf('all', [2.5])]).toEqual([[1, 3], [0.5]]);
      expect([await t.rank('all', [0, 3]), await t.revRank('all', [3])]).toEqual([[-1, 2], [1]]);
      expect([await t.byRank('all', [1, 4]), await t.byRevRank('all', [4])]).toEqual([[2, Infinity], [-Infinity]]);
      expect(await t.reset('all')).toBe('OK');
      expect({ ...(await t.info('all')) }).toMatchObject({ Compression: 200, Observations: 0 });
    }));
}
