// A command that needs only a key's length, type or expiry gives its usual reply without decompressing the value.
import { mock } from 'node:test';
import { ALL_COMMANDS } from '#libs/commands';
import { forceCompression } from '../../../../../test/support/forced-compression.js';
import { DEFAULT_STORE, MIB, StorageBench } from '../storage-bench.support.spec.js';

const TEXT = 'some text '.repeat(5);
const LATER = '4000000000';
const WRITES = [
  ['set', 'string', TEXT],
  ['set', 'long', TEXT.repeat(100), 'ex', '999'],
  ['hset', 'hash', 'a', TEXT, 'b', TEXT],
  ['hsetex', 'fields', 'ex', '999', 'fields', '2', 'a', TEXT, 'b', TEXT],
  ['rpush', 'list', ...Array.from({ length: 100 }, (_, i) => `${i}`)],
  ['sadd', 'set', 'a', TEXT],
  ['zadd', 'zset', '1', TEXT],
];
const KEYS = WRITES.map(([, key]) => key);
const HEAD_READERS = ALL_COMMANDS.filter(({ ignoresValue, countsElements }) => ignoresValue || countsElements);

forceCompression();

function filledNode(compression: 'off' | 'always') {
  const bench = new StorageBench(1);
  bench.stores = [{ ...DEFAULT_STORE, policy: 'session', memoryLimitBytes: MIB / 4 }];
  const host = bench.node('s1', { compression });
  bench.publishTable();
  const gateway = bench.gateway();
  gateway.call(...WRITES);
  const { engine } = host.stores.get(0)!;
  expect(engine.stats().compressedEntries).toBe(compression === 'off' ? 0 : KEYS.length);
  return { bench, gateway, engine, expansions: mock.method(engine.compression!, 'expand').mock };
}

const CASES = [
  ...HEAD_READERS.map(({ name, id, arity }) => {
    const words = name.split('|');
    const time = Math.abs(arity) > words.length + 1 ? [name === 'pexpireat' ? `${LATER}000` : LATER] : [];
    return [name, KEYS.map((key) => ({ commandId: id, command: [...words, key, ...time] }))];
  }),
  ['expire 0', KEYS.map((key) => ['expire', key, '0'])],
  [
    'scan',
    [
      ['scan', '0', 'count', '100'],
      ['scan', '0', 'type', 'hash'],
    ],
  ],
  ['keys', [['keys', '*']]],
  ['del', KEYS.map((key) => ['del', key])],
  ['unlink', KEYS.map((key) => ['unlink', key])],
];

it.each(CASES)('%s decompresses nothing', (_, operations) => {
  const { gateway, expansions } = filledNode('always');
  const replies = gateway.call(...operations);
  expect(replies.filter((reply) => /^[+:$*]/.test(reply))).not.toEqual([]);
  expect(replies).toEqual(filledNode('off').gateway.call(...operations));
  expect(expansions.callCount()).toBe(0);
});

it('eviction and expiry decompress nothing', () => {
  const { bench, gateway, engine, expansions } = filledNode('always');
  gateway.call(['pexpire', 'hash', '10']);
  bench.time.advance(500);
  expect(engine.count(0)).toBe(KEYS.length - 1);
  for (let i = 0; i < 6; i++) gateway.call(['set', `large${i}`, 'x'.repeat(70_000)]);
  expect([engine.stats().compressedEntries, expansions.callCount()]).toEqual([0, 0]);
});

it('HLEN leaves out the expired fields of a compressed hash', () => {
  const { bench, gateway } = filledNode('always');
  gateway.call(['hpexpire', 'hash', '1000', 'fields', '1', 'b']);
  bench.aheadMs.set('s1', 1_001);
  expect(gateway.call(['hlen', 'hash'], ['hget', 'hash', 'a'])).toEqual([':1\r\n', `$50\r\n${TEXT}\r\n`]);
});
