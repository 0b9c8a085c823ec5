import { describeBesideRedis, RealRedis } from '../../../../test/support/real-redis.js';
import { HYPERLOGLOG_COMPARISON } from '../testing/bit-commands.support.spec.js';
import { compareWithRedis } from '../testing/differential.support.spec.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';
import { DENSE_BYTES, encode, REGISTER_COUNT } from './format.js';

compareWithRedis('HyperLogLog', HYPERLOGLOG_COMPARISON);

const contentOf = (bulk: string): string => bulk.slice(bulk.indexOf('\n') + 1, -2);

describeBesideRedis('HyperLogLog values moved by GET and SET', () => {
  let redis: RealRedis;
  beforeAll(async () => {
    redis = await RealRedis.start();
  });
  afterAll(() => redis.stop());

  it.each([0, 1, 100, 1_500, 2_000, 20_000])('keep their count and their elements with %i elements', async (count) => {
    const bench = new StorageBench();
    const elements = Array.from({ length: count }, (_, i) => `element:${i}`);
    const add = ['PFADD', 'own', ...elements];
    bench.runWords(add);
    const ours = contentOf(bench.run('GET own'));
    const [, , theirs, expected] = await redis.run([['FLUSHALL'], add, ['GET', 'own'], ['PFCOUNT', 'own']]);
    expect(ours[4]).toBe(contentOf(theirs)[4]);
    const checks = [
      ['PFCOUNT', 'moved'],
      ['PFADD', 'moved', ...elements],
      ['PFCOUNT', 'moved', 'own'],
    ];
    const replies = ['+OK\r\n', expected, ':0\r\n', expected];
    expect(await redis.run([['SET', 'moved', ours], ...checks])).toEqual(replies);
    const [withCachedCount] = await redis.run([['GET', 'own']]);
    for (const value of [theirs, withCachedCount]) {
      expect([['SET', 'moved', contentOf(value)], ...checks].map((each) => bench.runWords(each))).toEqual(replies);
    }
  });

  it.each([20, 33, 52])('give the same count with ranks below %i', async (limit) => {
    const value = new Uint8Array(DENSE_BYTES);
    encode(
      Uint8Array.from({ length: REGISTER_COUNT }, (_, i) => limit - 1 - (i % 16)),
      value,
      true,
    );
    const commands = [
      ['SET', 'k', Buffer.from(value).toString('latin1')],
      ['PFCOUNT', 'k'],
    ];
    const bench = new StorageBench();
    expect(commands.map((each) => bench.runWords(each))).toEqual(await redis.run(commands));
  });
});
