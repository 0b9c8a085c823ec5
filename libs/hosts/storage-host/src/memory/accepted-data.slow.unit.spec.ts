/** What a node has accepted must fit again: after a restart, and on another node with the same memory. */
import { DEFLATE_CODEC, SeededRng } from '#libs/testing/test-ports';
import { compressible } from '../../../../../test/support/values.js';
import { PRESSURE_LEVELS } from '../context/pressure-levels.js';
import { MIB, StorageBench } from '../storage-bench.support.spec.js';
import { CompressionRig, LIMIT, limited } from './compression-rig.support.spec.js';

const repetitive = (seed: number): string => `{"id":${seed},"state":"open"}`.repeat(200);

function noise(seed: number, length: number): string {
  const rng = new SeededRng(seed + 1);
  return String.fromCharCode(...Array.from({ length }, () => rng.nextU32() >>> 24));
}

describe('values that shrink to less than a fifth', () => {
  const options = { nodeMemoryBytes: LIMIT };

  it('fit at a restart after the limit of their store was lowered', () => {
    const rig = new CompressionRig([limited()], options);
    rig.fill(Infinity, repetitive);
    rig.define(limited({ memoryLimitBytes: LIMIT / 2 }));
    rig.restart(options);
    expect(rig.damagedKeys()).toEqual([]);
    expect(rig.store().engine.usedBytes).toBeLessThanOrEqual(LIMIT);
  });

  it.each([
    ['share the node', 0, 2],
    ['have a lowered limit', LIMIT / 2, 1],
  ])('fit on an equal node, if their stores %s', (_, memoryLimitBytes, storeCount) => {
    const bench = new StorageBench(8);
    const wait = (ms: number): void => {
      for (let passed = 0; passed < ms; passed += 10) {
        bench.time.advance(10);
        bench.network.settle();
      }
    };
    bench.codec = DEFLATE_CODEC;
    bench.stores = [0, 1].slice(0, storeCount).map((id) => limited({ memoryLimitBytes: 0, replicas: 1 }, id));
    const [source, target] = ['s1', 's2'].map((node) => bench.node(node, options));
    bench.publishTable();
    const gateway = bench.gateway();
    for (const { id: store } of bench.stores) {
      for (let i = 0; i < (store === 0 ? 500 : 50); i++) {
        gateway.call({ command: ['set', `key:${i}`, store === 0 ? repetitive(i) : noise(i, 2_000)], store });
        if (i % 5 === 0) wait(10);
      }
    }
    bench.stores = bench.stores.map((store) => ({ ...store, memoryLimitBytes }));
    for (const partition of bench.partitions.keys()) bench.plan(partition, { movingTo: 's2', moveId: 1 });
    bench.publishTable();
    wait(3_000);
    const counts = (host: typeof source) => [...host.stores.values()].map(({ engine }) => engine.stats().entries);
    expect(counts(source)).not.toContain(0);
    expect(counts(target)).toEqual(counts(source));
    expect(target.nodeStores.memory.refusedRecords).toBe(0);
    expect(target.nodeStores.memory.usedBytes).toBeLessThanOrEqual(LIMIT);
  });
});

describe('a full cache that restarts', () => {
  const OLDEST_KEYS = Array.from({ length: 50 }, (_, i) => `key:${i + 1}`);
  const plain = (seed: number): string => noise(seed, 400 + (seed % 400));
  const evictions = (rig: CompressionRig): number =>
    Object.values(rig.store().statistics.evicted).reduce((sum, count) => sum + count);
  const cache = (memoryLimitBytes: number) => limited({ policy: 'lru', memoryLimitBytes });

  /** The oldest keys are read all the time, which the log does not show. */
  function use(rig: CompressionRig, rounds: number): void {
    for (let round = 0; round < rounds; round++) {
      expect(rig.fill(100, plain)).toBe(0);
      rig.run(OLDEST_KEYS.map((key) => ['touch', key]));
      rig.wait(20);
    }
  }

  function expectAllKept(rig: CompressionRig, options = {}): void {
    const entriesAfterReads = (): number => {
      for (const key of OLDEST_KEYS) expect(rig.run([['touch', key]])).toEqual([':1\r\n']);
      rig.wait(200);
      return rig.store().engine.stats().entries;
    };
    const before = entriesAfterReads();
    expect(evictions(rig)).toBeGreaterThan(0);
    rig.restart(options);
    expect(entriesAfterReads()).toBe(before);
  }

  it('keeps all entries, and then evicts in step with the writes', () => {
    const rig = new CompressionRig([cache(LIMIT)], {}, 8);
    use(rig, 15);
    expectAllKept(rig);
    rig.fill(50, plain);
    expect(evictions(rig)).toBeLessThanOrEqual(2 * 50);
    use(rig, 3);
    rig.wait(200);
    expect(rig.store().engine.usedBytes / LIMIT).toBeLessThan((PRESSURE_LEVELS.evictPercent + 1) / 100);
  });

  it('keeps all entries if its log begins under a higher limit', () => {
    const rig = new CompressionRig([cache(LIMIT)]);
    use(rig, 8);
    rig.define(cache(LIMIT / 2));
    rig.wait(200);
    expectAllKept(rig);
  });

  it('keeps all entries beside a store that had compressed for it', () => {
    const options = { nodeMemoryBytes: MIB };
    const rig = new CompressionRig([cache(0), limited({ memoryLimitBytes: 0 }, 1)], options);
    use(rig, 1);
    expect(rig.fill(600, compressible, 1)).toBe(0);
    use(rig, 14);
    expectAllKept(rig, options);
  });
});
