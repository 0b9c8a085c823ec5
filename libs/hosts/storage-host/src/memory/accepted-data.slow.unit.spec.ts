/** What a node has accepted must fit again: after a restart, and on another node with the same memory. */
import { DEFLATE_CODEC } from '#libs/testing/test-ports';
import { noise } from '../../../../../test/support/values.js';
import { StorageBench } from '../storage-bench.support.spec.js';
import { CompressionRig, LIMIT, limited } from './compression-rig.support.spec.js';

const repetitive = (seed: number): string => `{"id":${seed},"state":"open"}`.repeat(200);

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
        gateway.call({ command: ['set', `key:${i}`, store === 0 ? repetitive(i) : noise(2_000)], store });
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
