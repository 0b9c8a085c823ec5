/** When a store compresses, and how its dictionaries follow the data. */
import { randomBytes } from 'node:crypto';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import { compressible } from '../../../../../test/support/values.js';
import { storeReports } from '../stores/store-report.js';
import { MIB } from '../storage-bench.support.spec.js';
import { CompressionRig, LIMIT, limited } from './compression-rig.support.spec.js';
import { OK } from './memory-rig.support.spec.js';

const compressed = (rig: CompressionRig, id = 0): number => rig.store(id).engine.stats().compressedEntries;
const evictions = (rig: CompressionRig, id = 0): number =>
  Object.values(rig.store(id).statistics.evicted).reduce((sum, count) => sum + count);

describe('a store does not compress', () => {
  it('below its first pressure level', () => {
    const rig = new CompressionRig();
    rig.fill(650);
    rig.wait(1_000);
    expect(rig.store().engine.usedBytes / LIMIT).toBeGreaterThan(0.7);
    expect(rig.compressions).toBe(0);
  });

  it('if it is tiered', () => {
    const rig = new CompressionRig([limited({ engine: 'tiered', memoryLimitBytes: MIB })]);
    expect([rig.fill(2_000), rig.compressions]).toEqual([0, 0]);
    expect(rig.store().tier?.count).toBeGreaterThan(0);
  });

  it('with the setting off, but still loads a checkpoint with compressed values', () => {
    const rig = new CompressionRig([limited()], { compression: 'off' });
    expect([rig.fill() > 0, rig.compressions]).toEqual([true, 0]);
    rig.restart();
    expect(rig.fill(800)).toBe(0);
    rig.runEverywhere('hc.checkpoint');
    rig.wait(1_000);
    const before = [compressed(rig), rig.compressions];
    rig.restart({ compression: 'off' });
    expect([compressed(rig), rig.compressions]).toEqual(before);
    expect(rig.damagedKeys()).toEqual([]);
  });

  it('random bytes', () => {
    const rig = new CompressionRig();
    const replies = rig.send(
      Array.from({ length: 1_000 }, (_, i) => ({ command: ['set', `key:${i}`, randomBytes(600)] })),
    );
    expect([replies.at(-1)?.slice(0, 4), rig.compressions]).toEqual(['-OOM', 0]);
  });
});

describe('a store under pressure', () => {
  it('holds at most five times its limit', () => {
    const rig = new CompressionRig();
    rig.fill(Infinity, () => 'x'.repeat(10_000));
    rig.wait(1_000);
    rig.fill(Infinity, () => 'x'.repeat(10_000));
    const times = (rig.values.size * 10_000) / LIMIT;
    expect(times).toBeGreaterThan(4.5);
    // The last step of compression may add a few values.
    expect(times).toBeLessThanOrEqual(5 + 40_000 / LIMIT);
  });

  it.each(['noeviction', 'sieve'] as const)('meets a lowered limit without a loss or an event: %s', (policy) => {
    const rig = new CompressionRig([limited({ policy, memoryLimitBytes: 2 * LIMIT })]);
    rig.fill(1_100);
    // Keyspace notifications are derived from the events.
    let eventBytes = 0;
    rig.host.onEvents = ({ length }) => void (eventBytes += length);
    rig.define(limited({ policy }));
    rig.wait(1_000);
    expect(rig.store().engine.usedBytes).toBeLessThan(LIMIT);
    expect([eventBytes, rig.damagedKeys()]).toEqual([0, []]);
  });

  it.each(['noeviction', 'sieve'] as const)('accepts writes right after its limit was lowered: %s', (policy) => {
    const rig = new CompressionRig([limited({ policy, memoryLimitBytes: 2 * LIMIT })]);
    rig.fill(1_100);
    rig.define(limited({ policy }));
    expect([rig.fill(100), evictions(rig), rig.damagedKeys()]).toEqual([0, 0, []]);
  });

  it('evicts under a flood once it has used its share of the time, and refuses nothing', () => {
    const rig = new CompressionRig([limited({ policy: 'sieve' })]);
    const work = (): number => rig.store().engine.compression?.workMicros ?? 0;
    const startMs = rig.bench.time.wallMs();
    expect(rig.fill(13_000, (seed) => compressible(seed, 0, 200))).toBe(0);
    // Half a second is saved up, and an eighth of the time is added.
    expect(work()).toBeGreaterThan(500_000);
    expect(work()).toBeLessThan(505_000 + 125 * (rig.bench.time.wallMs() - startMs));
    expect(rig.store().engine.usedBytes).toBeLessThanOrEqual(LIMIT);

    const flooded = work();
    rig.bench.idleMs += 20;
    rig.wait(1);
    rig.fill(500, (seed) => compressible(seed, 0, 200));
    // Half of the idle time is added too.
    expect(Math.round((work() - flooded) / 2_000)).toBe(5);
  });

  it('does not compress each version of a key that is written again and again, if it can evict', () => {
    const rig = new CompressionRig([limited({ policy: 'lru' })]);
    rig.fill(3_000);
    rig.wait(1_000);
    const before = rig.compressions;
    for (let i = 0; i < 100; i++) {
      rig.run([
        ['set', 'hot', compressible(i)],
        ['set', `cold:${i}`, compressible(i)],
      ]);
      rig.wait(10);
    }
    expect(evictions(rig)).toBeGreaterThan(0);
    expect(rig.compressions - before).toBeGreaterThan(50);
    expect(rig.compressions - before).toBeLessThan(150);
  });

  it.each(['noeviction', 'sieve'] as const)('compresses to make room for another store of the node: %s', (policy) => {
    const stores = [limited({ policy, memoryLimitBytes: 0 }), limited({ memoryLimitBytes: 0 }, 1)];
    const rig = new CompressionRig(stores, { nodeMemoryBytes: 2 * LIMIT });
    expect([rig.fill(1_200), rig.fill(1_200, compressible, 1), evictions(rig)]).toEqual([0, 0, 0]);
    expect(rig.host.nodeStores.memory.usedBytes).toBeLessThanOrEqual(2 * LIMIT);
    expect(rig.damagedKeys()).toEqual([]);
  });
});

describe('the dictionaries', () => {
  function filled(): CompressionRig {
    const rig = new CompressionRig();
    rig.fill(1_200);
    expect(rig.dictionaries().size).toBeGreaterThan(0);
    return rig;
  }

  it('are freed by FLUSHALL', () => {
    const [rig, plain] = [filled(), new CompressionRig([limited()], { compression: 'off' })];
    plain.fill(500);
    for (const each of [rig, plain]) {
      expect(each.runEverywhere('flushall')).toBe(OK);
      each.wait(1_000);
    }
    expect(rig.store().engine.stats().indexBytes).toBe(plain.store().engine.stats().indexBytes);
    rig.fill(1_200, (seed) => compressible(seed, 1));
    expect([...rig.dictionaries()].join()).not.toContain('example.com');
  });

  it('go with a store that is dropped', () => {
    const rig = new CompressionRig([limited(), limited({}, 1)]);
    rig.fill(1_200, compressible, 1);
    rig.define(limited());
    rig.wait(1_000);
    expect(rig.host.nodeStores.memory.usedBytes).toBe(rig.store().engine.usedBytes);
  });

  it('are replaced after HISTORY-FORGET, also in a full store', () => {
    const rig = filled();
    rig.fill();
    const before = rig.dictionaries();
    const forgetMarkers = [{ database: ALL_DATABASES, pattern: 'gone:*', atMs: rig.bench.time.wallMs() }];
    const renewing = (): number => storeReports([rig.store()], undefined)[0].values.compression_renewing_nodes;
    expect(renewing()).toBe(0);
    rig.define({ ...limited(), forgetMarkers });
    for (let waits = 0; waits < 300 && renewing() === 1; waits++) rig.wait(10);
    expect(renewing()).toBe(0);
    expect([...rig.dictionaries()].filter((each) => before.has(each))).toHaveLength(0);
    expect(rig.store().engine.usedBytes).toBeLessThan((LIMIT * 9) / 8);
    expect(rig.damagedKeys()).toEqual([]);
  });

  it('follow a new kind of values under the same key prefix', () => {
    const rig = new CompressionRig([limited({ policy: 'lru' })]);
    for (const [kind, piece] of [
      [1, '/products/'],
      [2, 'duration='],
    ] as const) {
      // oxfmt-ignore
      for (let round = 0; round < 20; round++) {
        rig.fill(100, (seed) => compressible(seed, kind));
        rig.wait(100);
      }
      expect([...rig.dictionaries()].join()).toContain(piece);
    }
  });
});
