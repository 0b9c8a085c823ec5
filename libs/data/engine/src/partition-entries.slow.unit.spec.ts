/** Partitions that outgrow one shard. A shard has 16 pages of 2 KiB here, so 32 KiB stand for 256 MiB. */
import { ALL_DATABASES } from '#libs/foundation/kernel';
import { PolicyRun, START_MS } from './eviction/policy-run.support.spec.js';
import { POLICY_NAMES, type PolicyName } from './eviction/registry.js';
import { SCAN_END } from './index/shard-walk.js';

const SHARD_BYTES = 32 * 1024;
const VALUE = 'v'.repeat(95);
/** Nine times what one shard holds. */
const COUNT = Math.ceil((9 * SHARD_BYTES) / 100);

function start(name: PolicyName = 'sieve', partitions = 4, keepsTimes = false) {
  const run = new PolicyRun({ partitions, limitBytes: 1 << 24, policy: { name }, shardPages: 16, keepsTimes });
  const keysIn = (partition: number, count: number): string[] =>
    Array.from({ length: count }, (_, i) => `k${partition + i * partitions}`);
  /** Returns the number of stored entries. */
  const fill = (partition: number, count = COUNT, value = VALUE): number =>
    keysIn(partition, count).filter((key, i) => run.set(key, value, START_MS + 1000 + i)).length;
  return { run, engine: run.engine, keysIn, fill };
}

describe('a partition that outgrows its main shard', () => {
  it.each(POLICY_NAMES.flatMap((name) => [1, 16_384].map((partitions) => [name, partitions] as const)))(
    'holds and evicts its entries with %s and %i partitions',
    (name, partitions) => {
      const { run, engine, keysIn, fill } = start(name, partitions);
      const partition = partitions - 1;
      expect(fill(partition)).toBe(COUNT);
      expect([engine.count(partition), engine.expiringCount(partition)]).toEqual([COUNT, COUNT]);
      expect(keysIn(partition, COUNT).filter((key) => !run.get(key))).toEqual([]);
      run.checkAccounts();
      engine.setEvictable(partition, false);
      if (partitions === 1) expect(run.evict(8)).toEqual([]);
      engine.setEvictable(partition, true);
      while (engine.reclaim(64) > 0);
      for (let calls = 0; run.model.size > 0 && calls < 40; calls++) run.evict(512);
      expect(engine.count(partition)).toBe(name === 'noeviction' ? COUNT : 0);
    },
  );

  it('keeps the exact order of LRU, also after a change of policy', () => {
    const { run, engine, keysIn, fill } = start();
    fill(1);
    run.changePolicy({ name: 'lru' }, false);
    while (engine.reclaim(64) > 0);
    const used = keysIn(1, COUNT).toReversed();
    for (const key of used) run.get(key);
    expect(run.evict(COUNT)).toEqual(used);
  });

  it('moves entries that grow, and keeps their creation times', () => {
    const { run, engine, fill } = start('lru', 4, true);
    expect(fill(2, 400, '')).toBe(400);
    run.nowMs += 500;
    expect(fill(2, 400, 'w'.repeat(220))).toBe(400);
    expect(engine.count(2)).toBe(400);
    expect(run.createdAtMs('k2')).toBe(START_MS);
    run.checkContents();
    run.finish();
  });

  it.each([1, 50])('is scanned with the same cursors as a single shard, %i entries at a time', (step) => {
    const single = new PolicyRun({ partitions: 4, limitBytes: 1 << 24, policy: { name: 'sieve' } });
    const { run, keysIn, fill } = start();
    fill(3);
    for (const key of keysIn(3, COUNT)) single.set(key, VALUE);
    const stepsOf = (each: PolicyRun): unknown[] => {
      const steps: unknown[] = [];
      for (let from = 0; from !== SCAN_END; steps.push(from)) {
        from = each.engine.scan(3, ALL_DATABASES, from, step, (ref) => steps.push(each.keyAt(ref)));
      }
      return steps;
    };
    expect(stepsOf(run)).toEqual(stepsOf(single));
  });

  it('expires all its entries, and passes its shards on to another partition', () => {
    const { run, engine, fill } = start();
    fill(0);
    run.nowMs += 1000 + COUNT;
    for (let calls = 0; run.model.size > 0 && calls < 100; calls++) run.collect(512);
    expect(engine.count(0)).toBe(0);
    expect(fill(1)).toBe(COUNT);
    expect([engine.count(0), engine.count(1)]).toEqual([0, COUNT]);
    run.checkContents();
    run.finish();
  });

  it('is full only when its overflow shards are', () => {
    const { engine, fill } = start();
    fill(0);
    expect(engine.isFull(0)).toBe(false);
    expect(fill(0, 5 * COUNT) * 100).toBeGreaterThan(25 * SHARD_BYTES);
    expect([engine.isFull(0), engine.isFull(1)]).toEqual([true, false]);
  });
});

describe('the links of LRU', () => {
  it('are restored in all pages of a large shard after a promotion', () => {
    const run = new PolicyRun({ partitions: 1, limitBytes: 1 << 24, policy: { name: 'lru' } });
    run.engine.setEvictable(0, false);
    const keys = Array.from({ length: COUNT }, (_, i) => `k${i}`);
    for (const key of keys) run.set(key, VALUE);
    run.engine.setEvictable(0, true);
    while (run.engine.reclaim(64) > 0);
    expect(run.evict(COUNT)).toEqual(keys);
  });

  it('reach beyond the 4 MiB per partition that they addressed with 16,384 partitions, and are reused', () => {
    const run = new PolicyRun({
      partitions: 16_384,
      limitBytes: 1 << 26,
      policy: { name: 'lru' },
      segmentBytes: 1 << 20,
    });
    for (let i = 1; i < 1500; i++) {
      run.set(`k${i}`, 'v');
      if (i % 3 !== 0) run.remove(`k${i}`);
    }
    const spread = Array.from({ length: 1500 }, (_, i) => `k${2000 + i}`);
    const together = Array.from({ length: 9000 }, (_, i) => `k${i * 16_384}`);
    for (const key of [...spread, ...together]) run.set(key, 'v'.repeat(990));
    const kept = [...run.model.keys()];
    expect(kept).toHaveLength(499 + 1500 + 9000);
    expect(run.evict(kept.length)).toEqual(kept);
  });
});
