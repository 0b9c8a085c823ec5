/** Checks every policy under random operations: the remaining entries and the memory accounting must match a model. */
import fc from 'fast-check';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { textOf } from '../compression/compression.support.spec.js';
import { PolicyRun, START_MS } from './policy-run.support.spec.js';
import { POLICY_NAMES, type PolicyOptions } from './registry.js';

const PARTITIONS = 4;
/** Every value of this length shrinks enough. */
const SHRINKING_LENGTH = 200;

const key = fc.nat(120).map((number) => `k${number}`);
const value = fc.oneof(
  { weight: 10, arbitrary: fc.nat(60).map((length) => 'v'.repeat(length)) },
  { weight: 3, arbitrary: fc.nat(600).map((length) => textOf(length)) },
  { weight: 1, arbitrary: fc.nat(6000).map((length) => 'x'.repeat(length)) },
);
const delayMs = fc.oneof(fc.constant(-1), fc.nat(1000), fc.nat(100_000));
const policy = fc.record<PolicyOptions>({
  name: fc.constantFrom(...POLICY_NAMES),
  scope: fc.constantFrom('all', 'all', 'volatile'),
});

const step = fc.oneof(
  { weight: 12, arbitrary: fc.record({ kind: fc.constant('set' as const), key, value, delayMs }) },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('get' as const), key }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('remove' as const), key }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('expire' as const), key, delayMs }) },
  // Sequences of keys in one partition, so that whole pages fill and empty.
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('fill' as const),
      from: fc.nat(200),
      count: fc.nat(60),
      length: fc.nat(100),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('drop' as const), from: fc.nat(200), count: fc.nat(60) }) },
  {
    weight: 4,
    arbitrary: fc.record({ kind: fc.constant('evict' as const), maxEntries: fc.nat(12), keepEvery: fc.nat(4) }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constant('collect' as const), jumpMs: fc.integer({ min: -5000, max: 20_000 }) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('clear' as const), partition: fc.nat(PARTITIONS - 1) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('move' as const), partition: fc.nat(PARTITIONS - 1) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('compact' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('reclaim' as const), pages: fc.nat(6) }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('limit' as const), limitBytes: fc.integer({ min: 4000, max: 60_000 }) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('policy' as const), policy, keepsTimes: fc.boolean() }) },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('evictable' as const),
      partition: fc.nat(PARTITIONS - 1),
      isEvictable: fc.boolean(),
    }),
  },
);
const compressingStep = fc.oneof(
  { weight: 30, arbitrary: step },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('compress' as const), maxMicros: fc.nat(2000) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('renew' as const) }) },
);
type Step = typeof compressingStep extends fc.Arbitrary<infer T> ? T : never;

function runOfKeys({ from, count }: { from: number; count: number }): string[] {
  return Array.from({ length: count }, (_, i) => `k${from + i * PARTITIONS}`);
}

function play(run: PolicyRun, change: Step): void {
  const at = (delay: number) => (delay < 0 ? 0 : run.nowMs + delay);
  switch (change.kind) {
    case 'set':
      run.set(change.key, change.value, at(change.delayMs));
      break;
    case 'get':
      expect(run.get(change.key)).toBe(run.model.has(change.key));
      break;
    case 'remove':
      run.remove(change.key);
      break;
    case 'fill':
      for (const each of runOfKeys(change)) run.set(each, textOf(change.length, Number(each.slice(1))), 0);
      break;
    case 'drop':
      for (const each of runOfKeys(change)) run.remove(each);
      break;
    case 'expire':
      run.expire(change.key, at(change.delayMs));
      break;
    case 'evict':
      run.evict(change.maxEntries, change.keepEvery);
      break;
    case 'collect':
      run.nowMs = Math.max(START_MS - 100_000, run.nowMs + change.jumpMs);
      run.collect(10);
      break;
    case 'clear':
      run.clear(change.partition);
      break;
    case 'move':
      run.moveOutAndIn(change.partition);
      break;
    case 'reclaim':
      run.engine.reclaim(change.pages);
      break;
    case 'compact':
      while (run.engine.compact());
      break;
    case 'compress':
      run.compress(change.maxMicros);
      break;
    case 'renew':
      run.engine.compression?.renew();
      break;
    case 'limit':
      run.engine.setLimit(change.limitBytes);
      break;
    case 'evictable':
      run.engine.setEvictable(change.partition, change.isEvictable);
      break;
    case 'policy':
      run.changePolicy(change.policy, change.keepsTimes);
  }
}

const CASES = (['off', 'on', 'always'] as const).flatMap((compression) =>
  POLICY_NAMES.map((name) => ({ name, compression })),
);

describe('eviction policies against a model', () => {
  it.each(CASES)('$name keeps what it does not evict, with compression $compression', ({ name, compression }) => {
    fc.assert(
      fc.property(
        fc.array(compression === 'off' ? step : compressingStep, { maxLength: 300, size: 'max' }),
        fc.constantFrom('all' as const, 'volatile' as const),
        fc.constantFrom(12_000, 60_000),
        fc.boolean(),
        // With few pages per shard, partitions overflow.
        fc.constantFrom(undefined, 4),
        (steps, scope, limitBytes, keepsTimes, shardPages) => {
          const run = new PolicyRun({
            partitions: PARTITIONS,
            limitBytes,
            policy: { name, scope },
            keepsTimes,
            shardPages,
            compression,
          });
          for (const change of steps) {
            if (change.kind === 'policy') run.checkContents();
            play(run, change);
            run.checkAccounts();
          }
          if (compression !== 'off') run.checkCompressed(SHRINKING_LENGTH);
          run.checkContents();
          run.finish();
        },
      ),
      { numRuns: explorationSize({ short: 20, long: 40 }) },
    );
  });

  it.each(POLICY_NAMES.filter((name) => name !== 'noeviction'))('%s empties the store when asked to', (name) => {
    const run = new PolicyRun({ partitions: PARTITIONS, limitBytes: 1 << 22, policy: { name }, segmentBytes: 65_536 });
    for (let i = 0; i < 3000; i++) run.set(`k${i}`, 'v'.repeat(i % 300), START_MS + 10 + (i % 977));
    for (let i = 0; i < 3000; i += 2) run.get(`k${i}`);
    for (let calls = 0; run.model.size > 0 && calls < 1000; calls++) run.evict(16);
    expect(run.model.size).toBe(0);
    run.checkAccounts();
    run.finish();
  });

  it.each(POLICY_NAMES)('%s evicts nothing from a partition that is not evictable', (name) => {
    const run = new PolicyRun({ partitions: PARTITIONS, limitBytes: 1 << 22, policy: { name } });
    for (let i = 0; i < 400; i++) run.set(`k${i}`, 'value', START_MS + 1000 + i);
    for (let partition = 0; partition < PARTITIONS; partition++) run.engine.setEvictable(partition, partition === 2);
    for (let calls = 0; calls < 100; calls++) run.evict(10);
    expect([0, 1, 3].map((partition) => run.engine.count(partition))).toEqual([100, 100, 100]);
    expect(run.engine.count(2)).toBe(name === 'noeviction' ? 100 : 0);
  });

  it.each(POLICY_NAMES)('%s keeps a store within its limit under continuous writes', (name) => {
    const run = new PolicyRun({ partitions: PARTITIONS, limitBytes: 100_000, policy: { name } });
    let refusals = 0;
    for (let i = 0; i < 5000; i++) {
      while (run.isUnderPressure && run.evict(4).length > 0);
      if (!run.set(`k${(i * 7919) % 4000}`, 'v'.repeat(i % 200), START_MS + 5000 + i)) refusals++;
      run.checkAccounts();
    }
    run.checkContents();
    if (name === 'noeviction') expect(refusals).toBeGreaterThan(100);
    else expect(refusals).toBe(0);
    if (name !== 'noeviction') expect(run.engine.stats().payloadBytes).toBeGreaterThan(50_000);
  });
});
