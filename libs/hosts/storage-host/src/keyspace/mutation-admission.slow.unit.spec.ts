import { DEFAULT_STORE, MIB, StorageBench } from '../storage-bench.support.spec.js';

const VALUE = 'v'.repeat(2_000);

function evictingNode() {
  const bench = new StorageBench(1, 16 * MIB);
  bench.stores = [{ ...DEFAULT_STORE, policy: 'lru', memoryLimitBytes: MIB }];
  const host = bench.node('s1');
  bench.publishTable();
  const gateway = bench.gateway();
  /** Waits for the reply of a write that has to run again. */
  const run = (...command: string[]): string | undefined => {
    const [id] = gateway.post(command);
    const reply = () => gateway.replies.find((each) => each.id === id)?.text;
    bench.network.settle();
    for (let turns = 0; turns < 20 && reply() === undefined; turns++) {
      bench.time.advance(10);
      bench.network.settle();
    }
    return reply();
  };
  /** Sends the commands in one frame, and returns the distinct replies. */
  const burst = (count: number, commandOf: (nth: number) => string[], waitMs: number): string[] => {
    const before = gateway.replies.length;
    gateway.post(...Array.from({ length: count }, (_, nth) => commandOf(nth)));
    bench.network.settle();
    if (waitMs > 0) bench.time.advance(waitMs);
    const replies = gateway.replies.slice(before);
    expect(replies).toHaveLength(count);
    return [...new Set(replies.map(({ text }) => text))];
  };
  return { run, burst, host, engine: host.stores.get(0)!.engine };
}

describe('a mutation in a store that evicts', () => {
  it('evicts other keys first, and stays within the limit', () => {
    const { run, engine } = evictingNode();
    for (let i = 0; i < 450; i++) run('set', `key${i}`, VALUE);
    for (let i = 1; i <= 15; i++) {
      expect(run('rpush', 'list', ...new Array<string>(10).fill(VALUE))).toBe(`:${10 * i}\r\n`);
      expect(engine.usedBytes).toBeLessThanOrEqual(MIB);
    }
    expect(run('exists', 'key0')).toBe(':0\r\n');
  });

  it.each([['hset', 'f'], ['zadd', '1'], ['rpush'], ['sadd']])(
    'does not wait for memory if it is small: %s',
    (name, ...words) => {
      const { burst, host, engine } = evictingNode();
      const { awaited } = host.nodeStores.memory;
      const { onAwaited } = awaited;
      let waits = 0;
      awaited.onAwaited = () => (waits++, onAwaited());
      for (const round of ['a', 'b'])
        expect(burst(6_000, (nth) => [name, round + nth, ...words, 'v'.repeat(100)], 0)).toEqual([':1\r\n']);
      expect(waits).toBe(0);
      expect(engine.usedBytes).toBeLessThanOrEqual(MIB);
    },
  );

  it.each([
    [['hset', 'f'], ':1\r\n'],
    [['set'], '+OK\r\n'],
  ])('evicts for itself if too many writes wait: %j', ([name, ...words], reply) => {
    const { burst, engine } = evictingNode();
    expect(burst(8_000, (nth) => [name, `key${nth}`, ...words, 'v'.repeat(1_100)], 1_000)).toEqual([reply]);
    expect(engine.usedBytes).toBeLessThanOrEqual(MIB);
  });

  it('runs again if its own collection was evicted', () => {
    const { run } = evictingNode();
    const lengths = Array.from({ length: 30 }, () => {
      const reply = run('rpush', 'list', ...new Array<string>(25).fill(VALUE));
      expect(run('llen', 'list')).toBe(reply);
      return reply;
    });
    expect(lengths.slice(1)).toContain(':25\r\n');
  });
});
