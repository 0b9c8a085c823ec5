/** Replication with a full store or a full node, which must not hold up other stores and nodes. */
import { PRESSURE_LEVELS } from '../context/pressure-levels.js';
import { MIB } from '../storage-bench.support.spec.js';
import { storeOf } from '../memory/memory-rig.support.spec.js';
import { DECIDED_SHARE } from '../memory/overdraft.js';
import type { StorageOptions } from '../context/options.js';
import { NODES, ReplicatedBench } from './replicated-bench.support.spec.js';

const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
const FULL = storeOf('general', { memoryLimitBytes: MIB, policy: 'noeviction', replicas: 3 }, 1);

/** Each node leads some partitions. The store `full` exists besides the default store. */
function shared(
  options: Partial<StorageOptions> = {},
  store = FULL,
  leaders = ['s1', 's2', 's3', 's1'],
): ReplicatedBench {
  const rig = new ReplicatedBench(options, {}, leaders.length);
  rig.bench.stores = [...rig.bench.stores, store];
  rig.leadAll(leaders);
  return rig;
}

/** Writes to all primaries at once, before any of them receives the others' records. */
function burst(
  rig: ReplicatedBench,
  store: number,
  count: number,
  bytes: number,
  prefix = 'burst',
  waitMs = 3_000,
): void {
  const { bench } = rig;
  const value = 'x'.repeat(bytes);
  for (const node of NODES) {
    const keys = Array.from({ length: count }, (_, i) => `${prefix}${i}`);
    const own = keys.filter((key) => bench.partitions[bench.partitionOf(key)].owner === node);
    const gateway = bench.gateway(node, 1, `${prefix}${store}-${node}`);
    for (let i = 0; i < own.length; i += 100) {
      gateway.post(...own.slice(i, i + 100).map((key) => ({ command: ['set', key, value], store })));
    }
  }
  rig.wait(waitMs);
}

const lagging = ({ bench }: ReplicatedBench): readonly (number | undefined)[] =>
  NODES.map((node) => bench.hosts.get(node)?.replication?.replicationStatus().laggingCount);

const entriesOf = ({ bench }: ReplicatedBench, store: number): readonly (number | undefined)[] =>
  NODES.map((node) => bench.hosts.get(node)?.stores.get(store)?.engine.stats().entries);

/** The store's usage on each node, as a share of its limit. */
const sharesUsed = ({ bench }: ReplicatedBench): readonly number[] =>
  NODES.map((node) => (bench.hosts.get(node)?.stores.get(1)?.engine.usedBytes ?? 0) / MIB);

describe('a store that evicts, and has several primaries', () => {
  const EVICTING = { ...FULL, policy: 'sieve' } as const;

  it("stays nearly full, although they evict without seeing each other's evictions", () => {
    const rig = shared({}, EVICTING);
    burst(rig, 1, 12_000, 300);
    for (const share of sharesUsed(rig)) {
      expect(share).toBeGreaterThan(0.6);
      expect(share).toBeLessThanOrEqual(1);
    }
  });

  it('also stays nearly full after its limit is lowered', () => {
    const rig = shared({}, { ...EVICTING, memoryLimitBytes: 8 * MIB });
    burst(rig, 1, 20_000, 300);
    rig.bench.stores = rig.bench.stores.map((store) => (store.id === 1 ? EVICTING : store));
    rig.leadAll(['s1', 's2', 's3', 's1']);
    rig.wait(5_000);
    for (const share of sharesUsed(rig)) {
      expect(share).toBeGreaterThan(0.6);
      expect(share).toBeLessThanOrEqual(1);
    }
  });
});

describe('a store that may not evict, written to at all of its primaries at once', () => {
  it.each([
    ['it evicts nothing', { policy: 'noeviction' }],
    ['it evicts only entries with an expiry, and has none', { policy: 'lru', evictionScope: 'volatile' }],
  ] as const)("stays within its limit, although no primary sees the others' writes meanwhile: %s", (_what, policy) => {
    const rig = shared({}, { ...FULL, ...policy });
    burst(rig, 1, 12_000, 300);
    for (const share of sharesUsed(rig)) expect(share).toBeLessThanOrEqual(1);
  });

  it('stays within its limit if each primary frees memory by cleaning, which frees none on the others', () => {
    const leaders = Array.from({ length: 256 }, (_, partition) => NODES[partition % NODES.length]);
    const rig = shared({}, FULL, leaders);
    for (let i = 0; i < 6; i++) burst(rig, 1, 3_000, 100, `soon${i}-`, 5);
    rig.wait(3_000);
    for (const share of sharesUsed(rig)) {
      expect(share).toBeGreaterThan(0.94);
      expect(share).toBeLessThanOrEqual(1);
    }
  });

  it('accepts more once the primaries have exchanged their records, until it is full', () => {
    const rig = shared();
    for (let i = 0; i < 12; i++) burst(rig, 1, 1_000, 300, `more${i}-`);
    for (const share of sharesUsed(rig)) {
      expect(share).toBeGreaterThan(0.94);
      expect(share).toBeLessThanOrEqual(1);
    }
  });
});

describe('a store that evicts, written to at all of its primaries at once', () => {
  it('returns to within its limit, with the same entries on every node', () => {
    const rig = shared({}, { ...FULL, policy: 'sieve' });
    for (let i = 0; i < 6; i++) burst(rig, 1, 1_000, 300, `first${i}-`);
    burst(rig, 1, 12_000, 300);
    for (const share of sharesUsed(rig)) expect(share).toBeLessThanOrEqual(1);
    const [first, ...others] = entriesOf(rig, 1);
    expect(first).toBeGreaterThan(2_000);
    expect(others).toEqual([first, first]);
  });
});

describe('a store that is full and may not evict', () => {
  it('is still replicated, and so are the other stores', () => {
    const rig = shared();
    burst(rig, 1, 6_000, 300);
    const [first, ...others] = entriesOf(rig, 1);
    expect(first).toBeGreaterThan(2_000);
    expect(others).toEqual([first, first]);
    expect(lagging(rig)).toEqual([0, 0, 0]);
    burst(rig, 0, 300, 10);
    expect(entriesOf(rig, 0)).toEqual([300, 300, 300]);
  });

  it('survives the death of any node', () => {
    const rig = shared();
    burst(rig, 1, 6_000, 300);
    burst(rig, 0, 300, 10);
    rig.bench.kill('s1');
    rig.leadAll(['s2', 's2', 's3', 's3']);
    for (let i = 0; i < 300; i++) {
      const key = `burst${i}`;
      const gateway = rig.bench.gateway(rig.bench.partitions[rig.bench.partitionOf(key)].owner, i + 2);
      expect(gateway.call(['get', key])).toEqual(['$10\r\nxxxxxxxxxx\r\n']);
    }
  });
});

describe('a node with a store that is above its limit', () => {
  it('reads all of it from its log', () => {
    const rig = shared({ persistence: PERSISTENCE }, { ...FULL, memoryLimitBytes: 4 * MIB });
    burst(rig, 1, 6_000, 300);
    rig.bench.stores = [...rig.bench.stores.slice(0, -1), FULL];
    rig.bench.publishTable();
    for (const share of sharesUsed(rig)) expect(share).toBeGreaterThan(1.5);
    const before = entriesOf(rig, 1);
    rig.bench.kill('s3');
    rig.leadAll(['s1', 's2', 's1', 's2']);
    rig.start('s3');
    rig.wait(3_000);
    expect(entriesOf(rig, 1)).toEqual(before);
    expect(rig.bench.startErrors).toEqual([]);
    expect(lagging(rig).slice(0, 2)).toEqual([0, 0]);
  });
});

describe('a node whose memory is used up', () => {
  it('reports it, and receives its replicas once memory is free', () => {
    const rig = new ReplicatedBench({}, { policy: 'noeviction' });
    const { bench } = rig;
    const third = bench.hosts.get('s3');
    third?.nodeStores.memory.configure(MIB, PRESSURE_LEVELS);
    burst(rig, 0, 6_000, 300);
    const [first, second, last] = entriesOf(rig, 0);
    expect([first, second]).toEqual([6_000, 6_000]);
    expect(last).toBeLessThan(4_000);
    expect(third?.nodeStores.memory.usedBytes).toBeLessThanOrEqual(MIB * (1 + DECIDED_SHARE));
    expect(third?.nodeStores.memory.refusedRecords).toBeGreaterThan(0);
    expect(third?.notices()).toContainEqual(expect.stringContaining('memory.node_limit'));
    expect(bench.logger.matching(/no room for copies/)).toHaveLength(1);
    expect(lagging(rig)[0]).toBeGreaterThan(0);
    const gateway = bench.gateway('s1', 2);
    for (let i = 0; i < 5_000; i += 100) {
      gateway.call(...Array.from({ length: 100 }, (_, j) => ['del', `burst${i + j}`]));
    }
    rig.wait(20_000);
    expect(entriesOf(rig, 0)).toEqual([1_000, 1_000, 1_000]);
    expect(lagging(rig)).toEqual([0, 0, 0]);
    rig.wait(40_000);
    expect(bench.logger.matching(/there is room for copies again/)).toHaveLength(1);
    expect(third?.notices()).toEqual([]);
  });
});
