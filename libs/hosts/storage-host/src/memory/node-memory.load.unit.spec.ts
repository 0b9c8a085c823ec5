/** Several stores on one node: which store evicts for a write, and which writes are refused. */
import fc from 'fast-check';
import type { StoreOverrides } from '#libs/control/cluster';
import { POLICY_NAMES } from '#libs/data/engine';
import { MemoryRig, OK, OOM, storeOf } from './memory-rig.support.spec.js';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { MIB } from '../storage-bench.support.spec.js';

/** A node whose first store holds nearly all of its memory in short entries. */
function overcommittedNode(overrides: Partial<StoreOverrides> = {}): MemoryRig {
  const rig = new MemoryRig([storeOf('general'), storeOf('general', overrides, 1)], { nodeMemoryBytes: 2 * MIB });
  expect(rig.fill(37_000, 40, 'a', 0)).toEqual([]);
  return rig;
}

describe('a store that shares a full node with one of smaller entries', () => {
  it.each([200, 1_000, 8_000, 60_000])('may write values of %i bytes, for which the other store evicts', (bytes) => {
    const rig = overcommittedNode();
    expect(rig.store(0).engine.usedBytes).toBeGreaterThan(1.75 * MIB);
    const evictedFromDonor = rig.store(0).statistics.evicted.node;
    expect(rig.fill(Math.ceil((0.6 * MIB) / bytes), bytes, 'b', 1)).toEqual([]);
    expect(rig.store(1).engine.stats().entries).toBe(Math.ceil((0.6 * MIB) / bytes));
    expect(rig.store(0).statistics.evicted.node).toBeGreaterThan(evictedFromDonor + 4_000);
  });

  it('may write even if its own policy forbids eviction', () => {
    const rig = overcommittedNode({ policy: 'noeviction' });
    expect(rig.fill(600, 1_000, 'b', 1)).toEqual([]);
  });

  it('evicts its own entries beyond its fair share', () => {
    const rig = overcommittedNode();
    expect(rig.fill(2_500, 1_000, 'b', 1)).toEqual([]);
    expect(rig.store(0).engine.usedBytes).toBeGreaterThan(0.75 * MIB);
    expect(rig.store(1).engine.usedBytes).toBeGreaterThan(0.75 * MIB);
  });

  it('may start writing although the node is above its limit', () => {
    const rig = overcommittedNode();
    rig.host.nodeStores.memory.configure(MIB, {
      cleanPercent: 85,
      evictPercent: 90,
      backPressurePercent: 95,
    });
    expect(rig.fill(250, 1_000, 'b', 1)).toEqual([]);
    expect(rig.store(1).engine.stats().entries).toBe(250);
  });

  it('is refused a write that evicting everything could not fit, and nothing is evicted', () => {
    const rig = new MemoryRig([storeOf('general', { policy: 'noeviction' }), storeOf('general', {}, 1)], {
      nodeMemoryBytes: 4 * MIB,
    });
    rig.fill(22_000, 100, 'a', 0);
    rig.fill(100, 100, 'b', 1);
    expect(rig.runIn(1, 'set', 'large', 'x'.repeat(3 * MIB))).toBe(OOM);
    expect(rig.evicted).toEqual([]);
  });
});

describe('a store that may evict nothing, above a lowered limit,', () => {
  const NODE = 16 * MIB;
  const kept = (memoryLimitBytes: number) => storeOf('general', { policy: 'noeviction', memoryLimitBytes }, 2);
  const others = [storeOf('general'), storeOf('general', {}, 1)];

  /** The store without eviction holds a quarter of the node, and the first store has filled the rest. */
  function loweredNode(): MemoryRig {
    const rig = new MemoryRig([...others, kept(5 * MIB)], { nodeMemoryBytes: NODE });
    expect(rig.fill(3_800, 1_000, 'keep', 2)).toEqual([]);
    rig.define(...others, kept(MIB / 8));
    expect(rig.fill(16_000, 1_000, 'a', 0)).toEqual([]);
    return rig;
  }

  it('leaves the others equal parts of the rest', () => {
    const rig = loweredNode();
    expect(rig.fill(16_000, 1_000, 'b', 1)).toEqual([]);
    const restBytes = NODE - rig.store(2).engine.usedBytes;
    for (const id of [0, 1]) expect(rig.store(id).engine.usedBytes).toBeGreaterThan(0.4 * restBytes);
    expect(rig.store(2).engine.stats().entries).toBe(3_800);
  });

  it('accepts every write once it has no limit of its own, and the other stores evict', () => {
    const rig = loweredNode();
    rig.define(...others, kept(0));
    expect(rig.fill(4_000, 1_000, 'more', 2)).toEqual([]);
  });
});

describe('a large value', () => {
  it('fits on an empty node, whatever other stores there are', () => {
    const others = [1, 2, 3, 4, 5].map((id) => storeOf('general', {}, id));
    const rig = new MemoryRig([storeOf('general', { memoryLimitBytes: 10 * MIB }), ...others], {
      nodeMemoryBytes: 20 * MIB,
    });
    for (const { id } of others) rig.fill(10, 100, 'few', id);
    rig.wait(100);
    expect(rig.run('set', 'large', 'x'.repeat(6.4 * MIB))).toBe(OK);
    expect(rig.run('strlen', 'large')).toBe(`:${6.4 * MIB}\r\n`.replace(/\.\d+/, ''));
    expect(rig.evicted).toEqual([]);
  });
});

describe('a store above a lowered limit', () => {
  function lowered(): MemoryRig {
    const rig = new MemoryRig([storeOf('general', { memoryLimitBytes: 16 * MIB })]);
    rig.fill(60_000, 20);
    rig.define(storeOf('general', { memoryLimitBytes: MIB }));
    return rig;
  }

  it('shrinks with every write, each of which evicts few entries', () => {
    const rig = lowered();
    for (let i = 0; i < 200; i++) {
      const { usedBytes } = rig.store().engine;
      const evicted = rig.evicted.length;
      expect(rig.run('set', `new${i}`, 'v'.repeat(i))).toBe(OK);
      expect(rig.store().engine.usedBytes).toBeLessThan(usedBytes);
      expect(rig.evicted.length - evicted).toBeLessThan(600);
    }
    expect(rig.store().engine.usedBytes).toBeGreaterThan(1.25 * MIB);
  });

  it('stops shrinking when only non-evictable entries are left', () => {
    const limits = { evictionScope: 'volatile' } as const;
    const rig = new MemoryRig([storeOf('general', { memoryLimitBytes: 8 * MIB, ...limits })]);
    rig.runAll(Array.from({ length: 9_000 }, (_, i) => ['set', `keep${i}`, 'x'.repeat(80)]));
    rig.runAll(Array.from({ length: 9_000 }, (_, i) => ['set', `go${i}`, 'x'.repeat(80), 'EX', '1000']));
    const keptBytes = rig.store().engine.usedBytes / 2;
    for (const share of [1.05, 0.5]) {
      rig.define(storeOf('general', { memoryLimitBytes: Math.floor(keptBytes * share), ...limits }));
      rig.wait(200);
    }
    expect(rig.evicted).toHaveLength(9_000);
    expect(rig.evicted.filter((key) => key.startsWith('keep'))).toEqual([]);
    expect(rig.run('set', 'more', 'x'.repeat(100))).toBe(OOM);
  });

  it('reaches the limit in consecutive slices', () => {
    const rig = lowered();
    rig.wait(100);
    expect(rig.store().engine.usedBytes).toBeLessThan(MIB);
    expect(rig.run('set', 'new', 'v')).toBe(OK);
  });
});

describe('stores of one node', () => {
  const NODE = 2 * MIB;
  const LARGEST = 40_000;
  // These entries have no expiry, so ttl-only has nothing to evict and rightly refuses writes.
  const evicting = POLICY_NAMES.filter((name) => name !== 'noeviction' && name !== 'ttl-only');
  const size = fc.oneof(fc.integer({ min: 1, max: 100 }), fc.integer({ min: 1, max: LARGEST }));
  const step = fc.oneof(
    {
      weight: 8,
      arbitrary: fc.record({ kind: fc.constant('fill' as const), id: fc.nat(2), count: fc.nat(1_500), size }),
    },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('wait' as const), ms: fc.nat(120) }) },
    {
      weight: 2,
      arbitrary: fc.record({
        kind: fc.constant('limit' as const),
        id: fc.nat(2),
        bytes: fc.oneof(fc.constant(0), fc.integer({ min: MIB / 2, max: NODE })),
      }),
    },
    {
      weight: 1,
      arbitrary: fc.record({
        kind: fc.constant('policy' as const),
        id: fc.nat(2),
        policy: fc.constantFrom(...evicting),
      }),
    },
  );

  it('refuse nothing that fits, stay within the node, and evict in proportion to what is written', () => {
    fc.assert(
      fc.property(fc.array(step, { minLength: 3, maxLength: 20 }), (steps) => {
        const stores = [0, 1, 2].map((id) => storeOf('general', {}, id));
        const rig = new MemoryRig(stores, { nodeMemoryBytes: NODE });
        for (const each of steps) {
          if (each.kind === 'wait') rig.wait(each.ms);
          else if (each.kind === 'fill') {
            const count = Math.min(each.count, Math.ceil(MIB / each.size));
            const evicted = rig.evicted.length;
            expect(rig.fill(count, each.size, `f${each.size}-`, each.id)).toEqual([]);
            const frames = Math.ceil(count / 50);
            expect(rig.evicted.length - evicted).toBeLessThanOrEqual(count * (200 + each.size / 4) + frames * 3 * 600);
          } else {
            const change = each.kind === 'limit' ? { memoryLimitBytes: each.bytes } : { policy: each.policy };
            stores[each.id] = { ...stores[each.id], ...change };
            rig.define(...stores);
          }
          expect(rig.host.nodeStores.memory.usedBytes).toBeLessThanOrEqual(NODE);
        }
      }),
      { numRuns: explorationSize({ short: 8, long: 20 }) },
    );
  });
});
