/** A store's maximum TTL also applies to entries that were written before it was set. */
import { MemoryDisk } from '#libs/testing/disk-memory';
import { MemoryRig, OOM_WITH_ADVICE, storeOf } from '../memory/memory-rig.support.spec.js';
import { ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { DEFAULT_STORE, MIB, StorageBench } from '../storage-bench.support.spec.js';

const entriesOf = (rig: MemoryRig): number => rig.store().engine.stats().entries;

describe('a lowered maximum TTL', () => {
  it.each(['sieve', 'lru', 'noeviction'] as const)('removes entries that are too old, under %s', (policy) => {
    const rig = new MemoryRig([storeOf('general', { policy, timestamps: true })]);
    rig.fill(5_000);
    const usedBytes = rig.store().engine.usedBytes;
    rig.wait(2_000);
    rig.run('set', 'young', 'v');
    rig.define(storeOf('general', { policy, timestamps: true, maxTtlMs: 1_000 }));
    rig.wait(500);
    expect(entriesOf(rig)).toBe(1);
    expect(rig.run('pttl', 'young')).toBe(':500\r\n');
    expect(rig.store().statistics.expired).toBe(5_000);
    expect(rig.store().engine.usedBytes).toBeLessThan(usedBytes / 2);
    rig.define(storeOf('general', { policy, timestamps: true }));
    expect(rig.run('get', 'fill7')).toBe('$-1\r\n');
  });

  it('frees memory in a full store without eviction', () => {
    const full = { policy: 'noeviction', timestamps: true, memoryLimitBytes: MIB } as const;
    const rig = new MemoryRig([storeOf('general', full)]);
    expect(rig.fill(10_000)).toContain(OOM_WITH_ADVICE);
    rig.wait(2_000);
    rig.define(storeOf('general', { ...full, maxTtlMs: 1_000 }));
    rig.wait(1_000);
    expect(rig.fill(1_000, 100, 'new')).toEqual([]);
  });

  it('keeps entries for exactly that TTL in a store that is too full for creation times', () => {
    const full = { policy: 'noeviction', memoryLimitBytes: MIB } as const;
    const rig = new MemoryRig([storeOf('general', full)]);
    expect(rig.fill(10_000)).toContain(OOM_WITH_ADVICE);
    const count = entriesOf(rig);
    rig.define(storeOf('general', { ...full, maxTtlMs: 3_000 }));
    rig.wait(2_000);
    expect(entriesOf(rig)).toBe(count);
    rig.wait(3_000);
    expect(entriesOf(rig)).toBe(0);
  });

  it('removes entries on time even without memory for expiries', () => {
    const full = { policy: 'noeviction', memoryLimitBytes: MIB } as const;
    const rig = new MemoryRig([storeOf('general', full)], { nodeMemoryBytes: MIB });
    expect(rig.fill(60_000, 1)).toContain(OOM_WITH_ADVICE);
    const count = entriesOf(rig);
    rig.define(storeOf('general', { ...full, maxTtlMs: 5_000 }));
    rig.wait(3_000);
    expect(entriesOf(rig)).toBe(count);
    expect(rig.store().unwalked.size).toBeGreaterThan(0);
    rig.wait(4_000);
    expect(entriesOf(rig)).toBe(0);
  });

  it('does not change entries that expire earlier anyway', () => {
    const rig = new MemoryRig([storeOf('general', { timestamps: true })]);
    rig.run('set', 'short', 'v', 'PX', '5000');
    rig.run('set', 'long', 'v', 'PX', '50000');
    const versionOf = (key: string): string => rig.run('hc.get', key).split('\r\n').slice(0, 5).join();
    const [short, long] = [versionOf('short'), versionOf('long')];
    rig.define(storeOf('general', { timestamps: true, maxTtlMs: 10_000 }));
    rig.wait(1_000);
    expect(versionOf('short')).toBe(short);
    expect(versionOf('long')).not.toBe(long);
    expect([rig.run('pttl', 'short'), rig.run('pttl', 'long')]).toEqual([':4000\r\n', ':9000\r\n']);
    rig.define(storeOf('general', { timestamps: true }));
    expect(rig.run('pttl', 'long')).toBe(':9000\r\n');
  });

  it('applies to sessions without an idle timeout', () => {
    const rig = new MemoryRig([storeOf('session', { idleTtlMs: 0, maxTtlMs: 100_000 })]);
    rig.fill(500);
    rig.wait(2_000);
    rig.define(storeOf('session', { idleTtlMs: 0, maxTtlMs: 1_000 }));
    rig.wait(500);
    expect(entriesOf(rig)).toBe(0);
  });

  it('covers a whole large store in short steps', () => {
    const rig = new MemoryRig([storeOf('general')], { nodeMemoryBytes: 256 * MIB });
    rig.fill(30_000, 10);
    const { time } = rig.bench;
    const now = time.monotonicMs.bind(time);
    time.monotonicMs = () => {
      time.freeze(0.2);
      return now();
    };
    let most = 0;
    rig.host.onEvents = ({ count }) => (most = Math.max(most, count));
    rig.define(storeOf('general', { maxTtlMs: 5_000 }));
    rig.wait(4_000);
    expect(most).toBeGreaterThan(0);
    expect(most).toBeLessThan(2_000);
    expect(rig.store().unwalked.size).toBe(0);
    rig.wait(5_000);
    expect(entriesOf(rig)).toBe(0);
  });
});

it('a maximum TTL also applies to entries that a restarted node replayed from its log', () => {
  const bench = new StorageBench();
  const disk = new MemoryDisk({ runLater: (turn) => bench.time.endOfTurn(turn) });
  const options = { persistence: { sync: 'always', segmentBytes: MIB, checkpointBytes: MIB } } as const;
  const start = (): void => {
    bench.node('s1', options, disk);
    bench.publishTable();
    bench.time.advance(100);
  };
  const entries = (): number | undefined => bench.hosts.get('s1')?.stores.get(0)?.engine.stats().entries;
  start();
  bench
    .gateway('s1', bench.hosts.get('s1')?.incarnation)
    .call(...Array.from({ length: 900 }, (_, i) => ['set', `k${i}`, 'v']));
  bench.time.advance(1_000);
  bench.stores = [{ ...DEFAULT_STORE, maxTtlMs: 2_000 }];
  bench.publishTable();
  bench.kill('s1');
  start();
  expect(entries()).toBe(900);
  bench.time.advance(3_000);
  expect(entries()).toBe(0);
});

describe('with replicas', () => {
  const VALUE = 'x'.repeat(50);

  function filled(options = {}): ReplicatedBench {
    const cluster = new ReplicatedBench(options, { timestamps: true });
    const keys = Array.from({ length: 2_000 }, (_, i) => ['set', `k${i}`, VALUE]);
    cluster.bench.gateway('s1', cluster.bench.hosts.get('s1')?.incarnation).call(...keys);
    cluster.wait(1_000);
    return cluster;
  }

  function limitTtls({ bench }: ReplicatedBench, maxTtlMs: number): void {
    bench.stores = [{ ...DEFAULT_STORE, replicas: 3, timestamps: true, maxTtlMs }];
    bench.publishTable();
  }

  it('a lowered maximum TTL removes entries from the replicas too', () => {
    const cluster = filled();
    expect(cluster.entries('s3')).toBe(2_000);
    limitTtls(cluster, 500);
    cluster.wait(1_000);
    expect(['s1', 's2', 's3'].map((node) => cluster.entries(node))).toEqual([0, 0, 0]);
  });

  it('a new primary completes the walk that the old one did not finish', () => {
    const cluster = filled();
    limitTtls(cluster, 500);
    cluster.bench.kill('s1');
    expect(cluster.entries('s2')).toBe(2_000);
    cluster.lead('s2');
    cluster.wait(1_000);
    expect(['s2', 's3'].map((node) => cluster.entries(node))).toEqual([0, 0]);
  });
});
