/** Eviction in a replicated store in which one partition is much larger than the others. */
import { storeFromPreset } from '#libs/control/cluster';
import { formed } from '../whole-stack.support.spec.js';

const LIMIT_BYTES = 2 * 2 ** 20;
const VALUE = 'x'.repeat(600);
/** The number of entries that fill the store. */
const CAPACITY = Math.floor(LIMIT_BYTES / 660);
const PIPELINE = 50;

function cache(policy = 'sieve') {
  const definition = { name: 'default', replicas: 3, memoryLimitBytes: LIMIT_BYTES, policy, together: ['bull:'] };
  const stores = [storeFromPreset(policy === 'session' ? policy : 'general', definition)];
  const cluster = formed({ partitionCount: 256, stores });
  const client = cluster.client();
  const send = (commands: string[][]): string[] => {
    let replies = '';
    for (let i = 0; i < commands.length; i += PIPELINE) {
      replies += client.call(...commands.slice(i, i + PIPELINE));
      cluster.advance(2);
    }
    return replies.split('\r\n').slice(0, -1);
  };
  const write = (keys: string[]) => expect(send(keys.map((key) => ['set', key, VALUE]))).toEqual(keys.map(() => '+OK'));
  let written = 0;
  /** Reads a set of half the store's size in rounds, between keys that are never read. Returns the last hit rate. */
  return ({ hot, cold = 'cold:', coldShare = 0.2, rounds = 6 }): number => {
    const keys = Array.from({ length: CAPACITY / 2 }, (_, i) => `${hot}${i}`);
    let missed = keys;
    for (let round = 0; round < rounds; round++) {
      write(missed);
      if (round === 0) send([...keys, ...keys].map((key) => ['strlen', key]));
      write(Array.from({ length: CAPACITY * coldShare }, () => `${cold}${written++}`));
      const lengths = send(keys.map((key) => ['strlen', key]));
      missed = keys.filter((_, i) => lengths[i] === ':0');
    }
    for (const { host } of cluster.storage.values())
      expect(host.stores.get(0).engine.usedBytes).toBeLessThanOrEqual(LIMIT_BYTES);
    return 1 - missed.length / keys.length;
  };
}

it.each(['bull:', '{tag}'])('keeps a hot set under %s that takes half of the store', (hot) => {
  expect(cache()({ hot, coldShare: 0.5, rounds: 4 })).toBeGreaterThan(0.9);
});

it.each(['lru', 's3-fifo', 'w-tinylfu', 'session'])('keeps a gathered hot set under the policy %s', (policy) => {
  expect(cache(policy)({ hot: 'bull:' })).toBeGreaterThan(0.9);
});

it('keeps a spread hot set beside gathered keys that are never read', () => {
  expect(cache()({ hot: 'hot:', cold: 'bull:' })).toBeGreaterThan(0.9);
});

it('evicts a gathered set that is no longer read', () => {
  const hitRate = cache();
  hitRate({ hot: 'bull:', rounds: 3 });
  expect(hitRate({ hot: 'hot:', rounds: 10 })).toBeGreaterThan(0.9);
});
