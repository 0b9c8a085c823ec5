// The memory of hot keys, at the nodes that evict and at the gateways that keep replies.
import { bulk, multi } from '../transactions/coordinator-rig.support.spec.js';
import { manyKeys } from '../whole-stack.support.spec.js';
import { hotRig } from './hot-rig.support.spec.js';

const OK = '+OK\r\n';
const MIB = 2 ** 20;
const VALUE = 'v'.repeat(8_000);

function evictingRig(policy: string) {
  const rig = hotRig({ nodes: 1, store: { replicas: 1, policy, memoryLimitBytes: MIB } });
  rig.cluster.network.release();
  const write = (...commands): string => {
    rig.cluster.network.published.length = 0;
    rig.writer.post(...commands);
    return rig.finish(rig.writer);
  };
  return { ...rig, write };
}

describe.each(['lru', 'sieve'])('a full store with the policy %s', (policy) => {
  it.each([
    ['a write', (key) => [['SET', key, VALUE.repeat(4)]]],
    ['a transaction', (key) => multi(['SET', key, VALUE.repeat(4)])],
    ['a script', (key) => [['EVAL', "return redis.call('SET', KEYS[1], ARGV[1])", '1', key, VALUE.repeat(4)]]],
    ['a push', (key) => [['RPUSH', key, VALUE.repeat(4)]]],
  ])('accepts %s although all its keys are leased, and evicts none before it is revoked', (_, commandsOf) => {
    const rig = evictingRig(policy);
    const keys = manyKeys(140);
    for (const key of keys) rig.write(['SET', key, VALUE]);
    rig.cluster.advance(200);
    rig.heat(...keys.map((key) => `STRLEN ${key}`));
    const kept = () => keys.filter((key) => rig.storedBytes(key) !== undefined);
    const before = kept();
    const evictedBefore = rig.info('evicted_keys');
    rig.onRevocations(() => 'keep');
    const writers = manyKeys(12).map((key) => {
      const client = rig.cluster.client('g2');
      client.post(...commandsOf(`new:${key}`));
      return client;
    });
    rig.cluster.network.settle();
    expect(kept()).toEqual(before);
    rig.cluster.network.release();
    expect(writers.map(rig.finish).filter((reply) => /^-/m.test(reply))).toEqual([]);
    expect(rig.info('evicted_keys')).toBeGreaterThan(evictedBefore);
    for (const key of keys) expect(rig.read(`STRLEN ${key}`).reply).toBe(`:${rig.storedBytes(key)?.length ?? 0}\r\n`);
  });

  it.each([1, 20])('keeps a hot key while a cold one is written every %i ms', (intervalMs) => {
    const rig = evictingRig(policy);
    rig.write('SET hot v');
    rig.heat('GET hot');
    let hits = 0;
    manyKeys(500).forEach((key, i) => {
      expect(rig.write(['SET', key, VALUE])).toBe(OK);
      rig.cluster.advance(intervalMs);
      if (i % 5 > 0) return;
      const read = rig.read('GET hot');
      expect([i, read.reply]).toEqual([i, bulk('v')]);
      hits += read.hits;
    });
    expect(hits).toBeGreaterThan(20);
  });
});

describe('the replies at a gateway', () => {
  const usedBytes = ({ gateways }): number => gateways[0].parts.hotReads.usedBytes;

  it('stay within their limit, and one store does not push out another', () => {
    const rig = hotRig({ nodes: 1, store: { replicas: 1 }, gateway: { hotReadBytes: MIB } });
    const { cluster, writer, reader } = rig;
    writer.call('STORE CREATE quiet');
    cluster.advance(500);
    const quiet = manyKeys(10).map((key) => `GET ${key}`);
    reader.call('SELECT quiet', ...manyKeys(10).map((key) => ['SET', key, VALUE]));
    rig.heat(...quiet);
    reader.call('SELECT default');
    for (const key of manyKeys(400)) {
      writer.call(['SET', key, VALUE]);
      rig.heat(`GET ${key}`);
      expect(usedBytes(rig)).toBeLessThanOrEqual(MIB);
    }
    reader.call('SELECT quiet');
    expect(rig.read(...quiet).hits).toBe(quiet.length);
  });

  it.each([1, 1_000, 100_000])('are right with a limit of %i bytes', (hotReadBytes) => {
    const { read, writer } = hotRig({ nodes: 1, store: { replicas: 1 }, gateway: { hotReadBytes } });
    writer.call(['SET', 'k', VALUE]);
    for (let i = 0; i < 10; i++) expect(read('GET k').reply).toBe(bulk(VALUE));
  });

  it('are removed by a flush, so that they take no room from later ones', () => {
    const rig = hotRig({ nodes: 1, store: { replicas: 1 } });
    const entries = (): number => rig.gateways[0].parts.hotReads.memory.replies.engine.stats().entries;
    rig.heat('GET a', 'GET b');
    expect(entries()).toBe(2);
    rig.writer.call('SET other v', 'FLUSHALL');
    expect(entries()).toBe(0);
  });

  it('answer an MGET of more keys than are loaded together, but not one with a very long key', () => {
    const rig = hotRig({ nodes: 1, store: { replicas: 1 } });
    const keys = manyKeys(150);
    rig.writer.call(['MSET', ...keys.flatMap((key) => [key, key])]);
    rig.cluster.advance(200);
    rig.heat(['MGET', ...keys]);
    const values = keys.map(bulk).join('');
    expect(rig.read(['MGET', ...keys])).toEqual({ reply: `*150\r\n${values}`, hits: 1 });
    expect(rig.read(['MGET', ...keys, 'k'.repeat(2_000)])).toEqual({
      reply: `*151\r\n${values}${bulk(null)}`,
      hits: 0,
    });
  });

  it('are removed by an erasure', () => {
    const rig = hotRig({ isKept: true, store: { historyMs: 3_600_000 } });
    const entries = (): number => rig.gateways[0].parts.hotReads.memory.replies.engine.stats().entries;
    rig.writer.call('SET k secret');
    rig.cluster.advance(20);
    rig.heat('GET k');
    expect(entries()).toBe(1);
    rig.writer.call('DEL k', 'HISTORY-FORGET MATCH k');
    rig.until(() => entries() === 0);
    rig.cluster.advance(500);
    expect(rig.read('GET k').reply).toBe(bulk(null));
  });
});
