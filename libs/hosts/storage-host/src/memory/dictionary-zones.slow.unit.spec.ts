/** A user with key patterns tries to learn a token from the saving that its own values bring. */
import { type ClusterUser, NO_RIGHTS, withRule } from '#libs/control/cluster';
import { DEFLATE_CODEC } from '#libs/testing/test-ports';
import { compressible } from '../../../../../test/support/values.js';
import { StorageBench } from '../storage-bench.support.spec.js';
import { CompressionRig, LIMIT, limited } from './compression-rig.support.spec.js';
import { OK } from './memory-rig.support.spec.js';

const TOKEN = '73019462858204917365502846193708';
const OTHER = '58264093717395028461139475860214';
const SHOP = '~shop:*\n+@all\n-@dangerous';
const secret = (seed: number): string => `{"token":"${TOKEN}"}${compressible(seed, 0, 200)}`;

function userOf(rules: string, index: number): ClusterUser {
  return {
    name: `u${index}`,
    isEnabled: true,
    isOpen: true,
    passwordHashes: [],
    rules: rules.split('\n').reduce(withRule, NO_RIGHTS),
  };
}

function setUsers(rig: CompressionRig, ...rules: string[]): void {
  rig.bench.users = rules.map(userOf);
  rig.define(...rig.bench.stores);
}

/** Returns a store of secrets that compresses every value, as a nearly full one does on arrival. */
function secretStore(...rules: string[]): CompressionRig {
  const rig = new CompressionRig([limited()], { compression: 'always' });
  setUsers(rig, ...rules);
  rig.fill(300, secret);
  return rig;
}

/** Returns by how many bytes the right token is stored shorter than a wrong one. */
function advantage(rig: CompressionRig, key: string, write = (value: string) => [['set', key, value]]): number {
  const [right, wrong] = [TOKEN, OTHER].map((guess) => {
    const before = rig.store().engine.savedBytes;
    for (const reply of rig.run(write(`{"token":"${guess}"}${'-'.repeat(64)}`))) expect(reply).not.toMatch(/^-/);
    const saved = rig.store().engine.savedBytes - before;
    expect(rig.run([['del', key]])).toEqual([':1\r\n']);
    return saved;
  });
  return right - wrong;
}

/** The digits of two tokens are coded with slightly different lengths. */
const NOISE_BYTES = 3;

describe('dictionaries and access rules', () => {
  it.each([
    ['no rules', []],
    ['a team with the whole store', ['store=default\n~*\n+@all']],
    ['a user that only reads', ['~shop:*\n+@read']],
    ['a user that reads all keys', ['%R~*\n%W~shop:*\n+@all']],
    ['a user of another store', ['store=other\n~shop:*\n+@all']],
    ['a user that may read the secrets through a selector', [`${SHOP}\n(%R~key:* +get)`]],
  ])('shares them with %s', (_, rules) => {
    expect(advantage(secretStore(...rules), 'shop:1')).toBeGreaterThan(12);
  });

  it.each([
    ['a key pattern', [SHOP]],
    ['a selector', ['(~shop:* +set)']],
    ['a write-only pattern', ['%W~*\n+@all']],
    ['commands that read nothing', ['~*\n+append']],
    ['a selector that reads nothing', [`${SHOP}\n(~* +exists)`]],
    ['read access in another store', [`${SHOP}\n(store=other ~* +@all)`]],
    ['a second user that may read both', [SHOP, '~shop:*\n~key:*\n+@all']],
  ])('reveals nothing to a user with %s', (_, rules) => {
    expect(advantage(secretStore(...rules), 'shop:1')).toBeLessThan(NOISE_BYTES);
  });

  it('reveals nothing through the dictionaries from before the rules, also after a restart', () => {
    const rig = secretStore();
    setUsers(rig, SHOP);
    expect(advantage(rig, 'shop:1')).toBeLessThan(NOISE_BYTES);
    rig.restart({ compression: 'always' });
    expect(advantage(rig, 'shop:1')).toBeLessThan(NOISE_BYTES);
    expect(rig.damagedKeys()).toEqual([]);
  });

  it.each(['rename', 'copy'])('reveals nothing through %s', (command) => {
    const rig = secretStore('~{shop}:a\n+@all', '~{shop}:*\n+@all');
    const write = (value: string): string[][] => [
      ['set', '{shop}:a', value],
      [command, '{shop}:a', '{shop}:b'],
      ['del', '{shop}:a'],
    ];
    expect(advantage(rig, '{shop}:b', write)).toBeLessThan(NOISE_BYTES);
  });

  it('keeps the zone of a removed user while a gateway may still serve it', () => {
    const rig = secretStore(SHOP);
    setUsers(rig);
    expect(advantage(rig, 'shop:1')).toBeLessThan(NOISE_BYTES);
    rig.wait(61_000);
    expect(advantage(rig, 'shop:1')).toBeGreaterThan(12);
  });

  it('leaves a value plain that a user may extend but not read', () => {
    const rig = secretStore('%W~key:*\n+@all');
    expect(rig.store().engine.savedBytes).toBe(0);
  });

  it.each([
    ['ten users', Array.from({ length: 10 }, (_, digit) => `~key:*${digit}\n+@all`)],
    ['a write-only user', ['%W~*\n+@all']],
  ])('still holds a full store after it got %s', (_, rules) => {
    const options = { nodeMemoryBytes: LIMIT };
    const rig = new CompressionRig([limited()], options);
    rig.fill();
    const { savedBytes } = rig.store().engine;
    expect(savedBytes).toBeGreaterThan(LIMIT);
    setUsers(rig, ...rules);
    rig.wait(1_000);
    expect(rig.store().engine.savedBytes).toBeGreaterThanOrEqual(savedBytes);
    rig.restart(options);
    rig.wait(1_000);
    expect(rig.damagedKeys()).toEqual([]);
    expect(rig.store().engine.usedBytes).toBeLessThan(1.25 * LIMIT);
  });

  it.each([
    ['a move', 1, { movingTo: 's2', moveId: 1 }],
    ['a new replica', 2, { owners: ['s1'], movingTo: 's2', moveId: 1 }],
  ])('fits the values from before a write-only user on an equal node after %s', (_, replicas, plan) => {
    const bench = new StorageBench(4);
    const wait = (ms: number): void => {
      for (let passed = 0; passed < ms; passed += 10) {
        bench.time.advance(10);
        bench.network.settle();
      }
    };
    bench.codec = DEFLATE_CODEC;
    bench.stores = [limited({ replicas })];
    const [source, target] = ['s1', 's2'].map((node) => bench.node(node, { nodeMemoryBytes: replicas * LIMIT }));
    bench.publishTable();
    const gateway = bench.gateway();
    for (let i = 0; i < 2_000; i++) {
      gateway.call({ command: ['set', `key:${i}`, compressible(i)] });
      if (i % 20 === 0) wait(10);
    }
    bench.users = [userOf('%W~*\n+@all', 0)];
    for (const partition of bench.partitions.keys()) bench.plan(partition, plan);
    bench.publishTable();
    wait(3_000);
    const [before, after] = [source, target].map(({ stores }) => stores.get(0).engine);
    expect([before.stats().entries, after.stats().entries]).toEqual([2_000, 2_000]);
    expect(after.usedBytes).toBeLessThanOrEqual(LIMIT);
  });

  it('stops compressing for a write-only user once the replayed values fit', () => {
    const rig = new CompressionRig();
    rig.fill(3_000, secret);
    setUsers(rig, '%W~*\n+@all');
    rig.restart({ compression: 'always' });
    rig.wait(3_000);
    const { engine } = rig.store();
    const { savedBytes } = engine;
    expect(savedBytes).toBeGreaterThan(0);
    expect(rig.run([['set', 'shop:1', secret(1)]])).toEqual([OK]);
    expect(engine.savedBytes).toBe(savedBytes);
  });
});
