import { DEFAULT_STORE, MIB, StorageBench } from '../storage-bench.support.spec.js';

const VALUE = 'v'.repeat(2_000);

function evictingNode() {
  const bench = new StorageBench(1);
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
  return { run, engine: host.stores.get(0)!.engine };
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
