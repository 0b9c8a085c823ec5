/** The writes that a full store must allow, when its values are compressed and so need memory to change. */
import { createHash, randomBytes } from 'node:crypto';
import { ALL_COMMANDS, requestOfWords, type ScriptCallCommand } from '#libs/commands';
import { latin1Bytes } from '#libs/foundation/kernel';
import { ScriptCallEncoder } from '#libs/hosts/script-host';
import type { TransactionItem } from '#libs/protocol/wire';
import { compressible } from '../../../../../test/support/values.js';
import type { StorageOptions } from '../index.js';
import { execute, item, operation, stateOf, textOf } from '../transactions/transaction-requests.support.spec.js';
import { bulk, CompressionRig, LIMIT, limited } from './compression-rig.support.spec.js';
import { OK } from './memory-rig.support.spec.js';

const COLLECTIONS = Array.from({ length: 150 }, (_, i) => i);
const elementsOf = (seed: number): string[] =>
  Array.from({ length: 12 }, (_, i) => compressible(12 * seed + i, 0, 1).slice(0, 60));

describe.each<[string, number, Partial<StorageOptions>]>([
  ['its own limit', LIMIT, {}],
  ["the node's limit", 0, { nodeMemoryBytes: LIMIT }],
])('a store that is full under %s', (_, memoryLimitBytes, options) => {
  function full(): CompressionRig {
    const rig = new CompressionRig([limited({ memoryLimitBytes })], options);
    rig.run(
      COLLECTIONS.flatMap((i) => [
        ['hset', `hash:${i}`, ...elementsOf(i).flatMap((value, field) => [`f${field}`, value])],
        ['rpush', `list:${i}`, ...elementsOf(i)],
        ['sadd', `set:${i}`, ...elementsOf(i)],
        ['expire', `list:${i}`, '9000'],
      ]),
    );
    rig.fill();
    const { entries, compressedEntries } = rig.store().engine.stats();
    expect(compressedEntries).toBeGreaterThan(0.95 * entries);
    return rig;
  }

  function expectIntact(rig: CompressionRig): void {
    expect(rig.store().heldBytes).toBeLessThanOrEqual((LIMIT * 9) / 8);
    const state = stateOf(rig.store(), false);
    rig.wait(1_000);
    rig.restart(options);
    expect(stateOf(rig.store(), false)).toEqual(state);
    expect(rig.damagedKeys()).toEqual([]);
  }

  it('removes elements, and sets and removes expiries', () => {
    const rig = full();
    const commands = COLLECTIONS.flatMap((i) => [
      ['persist', `list:${i}`],
      ['hdel', `hash:${i}`, 'f3'],
      ['lpop', `list:${i}`],
      ['srem', `set:${i}`, elementsOf(i)[5]],
    ]);
    const one = ':1\r\n';
    expect(rig.run(commands)).toEqual(COLLECTIONS.flatMap((i) => [one, one, bulk(elementsOf(i)[0]), one]));
    expect(new Set(rig.run([...rig.values.keys()].map((key) => ['expire', key, '9000'])))).toEqual(new Set([one]));
    expectIntact(rig);
  });

  it('swaps databases', () => {
    const rig = full();
    expect([rig.runEverywhere('swapdb', '0', '1'), rig.runEverywhere('swapdb', '0', '1')]).toEqual([OK, OK]);
    expectIntact(rig);
  });

  it('rolls a transaction back', () => {
    const rig = full();
    const state = stateOf(rig.store(), true);
    const keys = [...rig.values.keys(), ...COLLECTIONS.map((i) => `hash:${i}`)];
    const [own, foreign] = [0, 1].map((partition) => keys.filter((key) => rig.bench.partitionOf(key) === partition));
    const items = own.map((key) => (key.startsWith('hash') ? item('hdel', key, 'f1') : item('del', key)));
    // The last command needs another partition, so everything is undone.
    expect(rig.send([operation(0, execute(...items, item('del', foreign[0])))]).map(textOf)).toEqual(['spans']);
    expect(stateOf(rig.store(), true)).toEqual(state);
    expectIntact(rig);
  });

  it('stores all pairs of an MSET over compressed values, or none', () => {
    const rig = full();
    const keys = [...rig.values.keys()].filter((key) => rig.bench.partitionOf(key) === 0);
    rig.run(
      keys
        .splice(0, 200)
        .map((key) => ['del', key])
        .filter(([, key]) => rig.values.delete(key)),
    );
    const replies = new Set<string>();
    for (let i = 0; i < 20; i++) {
      const pairs = keys.splice(0, 10).map((key) => [key, randomBytes(600).toString('base64')] as const);
      const [reply] = rig.run([['mset', ...pairs.flat()]]);
      if (reply === OK) for (const [key, value] of pairs) rig.values.set(key, value);
      replies.add(reply.slice(0, 3));
    }
    expect(replies).toEqual(new Set(['+OK', '-OO']));
    expect(rig.damagedKeys()).toEqual([]);
  });
});

describe('a store that has not yet compressed what it can', () => {
  function script(source: string): TransactionItem {
    const request = requestOfWords(['eval', source, '0'].map((word) => latin1Bytes(word)));
    const command = ALL_COMMANDS.find(({ name }) => name === 'eval') as ScriptCallCommand;
    const call = {
      command,
      request,
      keyCount: 0,
      caller: { store: 'default', permissions: undefined },
      database: 0,
      isResp3: false,
    };
    const sha = createHash('sha1').update(source).digest('hex');
    return new ScriptCallEncoder().encode(call, { source: latin1Bytes(source), sha, flagBits: 0 }, 1, false);
  }

  it.each([
    ['transaction', () => item('set', 'key', 'new')],
    ['script', () => script("return redis.call('set', 'key', 'new')")],
  ])('lets a %s wait instead of refusing it', (_, write) => {
    const rig = new CompressionRig([limited({ memoryLimitBytes: 2 * LIMIT })]);
    rig.fill(1_100);
    rig.define(limited());
    expect(rig.send([operation(rig.bench.partitionOf('key'), execute(write()))]).map(textOf)).toEqual([OK]);
  });
});
