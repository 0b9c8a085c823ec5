import type { ClusterChange } from '../messages/cluster-change.js';
import { EMPTY_CLUSTER_STATE, type ClusterState } from '../state-machine/cluster-state.js';
import { decide } from '../state-machine/decide.js';
import { evolve } from '../state-machine/evolve.js';
import { CLUSTER_LIMITS } from '../limits.js';
import {
  alteredStore,
  differingFields,
  STORE_PRESETS,
  STORE_TYPES,
  storeFromPreset,
  type StoreDefinition,
} from './store-definition.js';
import { storeFaults } from './store-faults.js';
import { nextStoreId, numberedStores } from './store-ids.js';
import { policyByName, POLICY_NAMES, REDIS_POLICIES, redisPolicyName } from './store-policies.js';

const general = (overrides: Partial<StoreDefinition> & { name: string }): StoreDefinition => ({
  ...storeFromPreset('general', { name: 'x' }),
  ...overrides,
});

const FORMED: ClusterState = formed();

function formed(): ClusterState {
  const decision = decide(EMPTY_CLUSTER_STATE, {
    type: 'FormCluster',
    clusterId: 'c',
    clusterName: 'c',
    hashSeed: 1,
    nodes: [],
    owners: [[]],
    stores: numberedStores([
      storeFromPreset('general', { name: 'a' }),
      storeFromPreset('general', { name: 'default' }),
    ]),
  });
  if (!decision.ok) throw new Error(decision.reason);
  return decision.events.reduce(evolve, EMPTY_CLUSTER_STATE);
}

function run(state: ClusterState, changes: readonly ClusterChange[], requestId = ''): ClusterState | string {
  const decision = decide(state, { type: 'Change', requestId, changes });
  return decision.ok ? decision.events.reduce(evolve, state) : `${decision.code}: ${decision.reason}`;
}

function after(state: ClusterState, ...changes: ClusterChange[]): ClusterState {
  const result = run(state, changes);
  if (typeof result === 'string') throw new Error(result);
  return result;
}

const createOf = (name: string): ClusterChange => ({
  type: 'CreateStore',
  definition: storeFromPreset('general', { name }),
});
const idOf = (state: ClusterState, name: string): number | undefined =>
  state.table?.stores.find((store) => store.name === name)?.id;

describe('definitions', () => {
  it('are valid with each type’s preset', () => {
    for (const type of STORE_TYPES) expect(storeFaults(storeFromPreset(type, { name: 'x' }))).toEqual([]);
    expect(STORE_PRESETS.session).toMatchObject({ policy: 'session', idleTtlMs: 1_800_000, maxTtlMs: 86_400_000 });
    expect(STORE_PRESETS['ttl-only']).toMatchObject({ evictionScope: 'volatile', defaultTtlMs: 3_600_000 });
  });

  it('omit the preset’s idle time if they use another policy', () => {
    const definition = storeFromPreset('session', { name: 'x', policy: 'lru' });
    expect([definition.idleTtlMs, storeFaults(definition)]).toEqual([0, []]);
  });

  it('omit the preset’s idle time if the maximum lifetime is shorter', () => {
    const definition = storeFromPreset('session', { name: 'x', maxTtlMs: 60_000 });
    expect([definition.idleTtlMs, storeFaults(definition)]).toEqual([0, []]);
  });

  it.each([
    '',
    'a b',
    'a/b',
    'a'.repeat(65),
    '12',
    '-1',
    '__proto__',
    'constructor',
    'LIST',
    'none',
    'größe',
    '.',
    '..',
    'Default',
  ])('may not be named %j', (name) =>
    expect(storeFaults(general({ name }))).toEqual([expect.stringMatching(/^name "/)]),
  );

  it.each(['a', 'A.b_c-1', '1a', 'a'.repeat(64), 'default', 'lists'])('may be named %j', (name) => {
    expect(storeFaults(general({ name }))).toEqual([]);
  });

  it('reserve the name default for id 0', () => {
    expect(storeFaults({ ...general({ name: 'default' }), id: 3 })).toHaveLength(1);
    expect(storeFaults({ ...general({ name: 'other' }), id: 0 })).toHaveLength(1);
    expect(storeFaults({ ...general({ name: 'default' }), id: 0 })).toEqual([]);
  });

  it.each<[Partial<StoreDefinition>, RegExp]>([
    [{ memoryLimitBytes: 1 }, /memoryLimitBytes 1: use 0 .* or 1048576/],
    [{ memoryLimitBytes: -1 }, /memoryLimitBytes/],
    [{ memoryLimitBytes: 2 ** 51 }, /memoryLimitBytes/],
    [{ defaultTtlMs: 1.5 }, /defaultTtlMs 1.5: use 0 \(none\) to 3153600000000/],
    [{ policy: 'fifo' as 'lru' }, /policy "fifo": use one of sieve/],
    [{ evictionScope: 'some' as 'all' }, /evictionScope "some": use one of all, volatile/],
    [{ type: 'cache' as 'general' }, /type "cache": use one of general, session, ttl-only/],
    [{ policy: 'session' }, /for stores of type session/],
    [{ idleTtlMs: 5 }, /for stores of type session/],
    [{ maxTtlMs: -5 }, /maxTtlMs -5: use 0 \(none\) to 3153600000000/],
    [{ type: 'session', idleTtlMs: 5 }, /needs the policy session/],
    [
      { type: 'session', policy: 'session', idleTtlMs: 1_000, maxTtlMs: 500 },
      /^maxTtlMs 500: .* idle time of 1000 ms .*; use 0 or at least 1000$/,
    ],
    [{ policy: 'ttl-only' }, /use volatile/],
    [
      { filter: { enabled: true, falsePositiveRate: 0.5, nearStalenessMs: 0 } },
      /falsePositiveRate 0.5: use 0.0001 to 0.1/,
    ],
    [{ filter: { enabled: true, falsePositiveRate: NaN, nearStalenessMs: 0 } }, /falsePositiveRate NaN/],
    [
      { filter: { enabled: true, falsePositiveRate: 0.01, nearStalenessMs: 99 } },
      /nearStalenessMs 99: use 0 \(off\) or 100/,
    ],
    [{ filter: { enabled: true, falsePositiveRate: 0.01, nearStalenessMs: 60_001 } }, /nearStalenessMs 60001/],
    [{ replicaStalenessMs: 99 }, /replicaStalenessMs 99: use 0 \(off\) or 100 to 60000/],
    [{ replicaStalenessMs: 60_001 }, /replicaStalenessMs 60001/],
    [{ type: 'session', policy: 'session', idleTtlMs: 5, replicaStalenessMs: 500 }, /must see all reads; use 0/],
    [{ replicas: 0 }, /replicas 0: use 1 to 8 copies/],
    [{ replicas: 9 }, /replicas 9/],
    [{ replicas: 1.5 }, /replicas 1.5/],
    [{ consistency: 'two' as 'one' }, /consistency "two": use one of one, quorum, all/],
    [{ failover: 'never' as 'safe' }, /failover "never": use one of safe, available/],
    [
      { consistency: 'quorum', failover: 'available' },
      /failover "available": may lose what consistency quorum has acknowledged; use safe/,
    ],
    [{ ttlPrefixes: [{ prefix: '', ttlMs: 1 }] }, /use 1 to 64 bytes/],
    [{ ttlPrefixes: [{ prefix: 'ä'.repeat(33), ttlMs: 1 }] }, /use 1 to 64 bytes/],
    [{ ttlPrefixes: [{ prefix: 'a\n', ttlMs: 1 }] }, /control characters/],
    [{ ttlPrefixes: [{ prefix: 'a', ttlMs: -1 }] }, /ttlPrefixes "a" -1/],
    [{ ttlPrefixes: Array.from({ length: 33 }, (_, i) => ({ prefix: `${i}`, ttlMs: 1 })) }, /33 of them/],
  ])('are invalid with %j', (fields, fault) => {
    expect(storeFaults(general({ name: 'x', ...fields }))).toEqual([expect.stringMatching(fault)]);
  });

  it('report every error, including a repeated prefix', () => {
    const twice = [
      { prefix: 'a', ttlMs: 1 },
      { prefix: 'a', ttlMs: 2 },
    ];
    expect(storeFaults(general({ name: '1', memoryLimitBytes: 1, ttlPrefixes: twice }))).toHaveLength(3);
  });

  it('change only in the given fields, and take a new type’s behaviour', () => {
    const store = storeFromPreset('general', { name: 'x', memoryLimitBytes: 2 ** 21, defaultTtlMs: 9 });
    expect(alteredStore(store, {})).toEqual(store);
    expect(alteredStore(store, { type: 'general', policy: 'lru' })).toEqual({ ...store, policy: 'lru' });
    const session = alteredStore(store, { type: 'session', maxTtlMs: 5 });
    expect(session).toEqual(storeFromPreset('session', { name: 'x', memoryLimitBytes: 2 ** 21, maxTtlMs: 5 }));
    expect(differingFields(store, session)).toEqual(['type', 'defaultTtlMs', 'policy', 'maxTtlMs']);
  });

  it('reset the eviction scope to all entries when such a policy is set, unless the same change sets a scope', () => {
    const store = general({ name: 'x' });
    for (const policy of ['ttl-only', 'lru'] as const) {
      const volatile = alteredStore(store, { policy, evictionScope: 'volatile' });
      expect(volatile.evictionScope).toBe('volatile');
      expect(alteredStore(volatile, { policy: 'sieve' })).toEqual(store);
      expect(alteredStore(volatile, { policy: 'lru', evictionScope: 'volatile' }).evictionScope).toBe('volatile');
      expect(alteredStore(volatile, { memoryLimitBytes: 2 ** 21 }).evictionScope).toBe('volatile');
    }
    expect(alteredStore(store, { policy: 'ttl-only' }).evictionScope).toBe('volatile');
    expect(storeFromPreset('ttl-only', { name: 'x', policy: 'lru' }).evictionScope).toBe('all');
  });

  it('default to safe failover if their consistency level requires it', () => {
    const store = general({ name: 'x' });
    expect(store).toMatchObject({ consistency: 'one', failover: 'available' });
    expect(storeFromPreset('general', { name: 'x', consistency: 'all' }).failover).toBe('safe');
    const quorum = alteredStore(store, { consistency: 'quorum' });
    expect(quorum.failover).toBe('safe');
    expect(alteredStore(quorum, { consistency: 'one' }).failover).toBe('safe');
    expect(storeFaults(alteredStore(quorum, { failover: 'available' }))).toHaveLength(1);
    expect(alteredStore(quorum, { consistency: 'one', failover: 'available' })).toEqual(store);
  });

  it('compare their prefixes regardless of order', () => {
    const prefixes = ['a', 'b'].map((prefix) => ({ prefix, ttlMs: 1 }));
    const one = general({ name: 'x', ttlPrefixes: prefixes });
    expect(differingFields(one, { ...one, ttlPrefixes: prefixes.toReversed() })).toEqual([]);
    expect(differingFields(one, { ...one, ttlPrefixes: [] })).toEqual(['ttlPrefixes']);
  });
});

describe('policy names', () => {
  it('are native or those of Redis, in any case', () => {
    expect(policyByName('SIEVE')).toEqual({ policy: 'sieve', evictionScope: undefined });
    expect(policyByName('Volatile-LFU')).toEqual({ policy: 'w-tinylfu', evictionScope: 'volatile' });
    expect(policyByName('ttl-only')).toEqual({ policy: 'ttl-only', evictionScope: 'volatile' });
    expect(policyByName('fifo')).toBeUndefined();
  });

  it('map to a valid Redis name', () => {
    for (const policy of POLICY_NAMES) {
      for (const evictionScope of ['all', 'volatile'] as const)
        expect(REDIS_POLICIES.has(redisPolicyName({ policy, evictionScope, standsForRandom: false }))).toBe(true);
    }
  });

  it('map to a random Redis policy only if one was set, until another policy is chosen', () => {
    const store = storeFromPreset('general', { name: 'a' });
    expect(redisPolicyName(store)).toBe('allkeys-lru');
    const random = alteredStore(store, { policy: 'sieve', standsForRandom: true });
    expect(redisPolicyName(random)).toBe('allkeys-random');
    expect(redisPolicyName(alteredStore(random, { evictionScope: 'volatile' }))).toBe('volatile-random');
    expect(redisPolicyName(alteredStore(random, { policy: 'sieve' }))).toBe('allkeys-lru');
  });
});

describe('ids', () => {
  it('are assigned in order, with 0 for the store default', () => {
    expect([idOf(FORMED, 'default'), idOf(FORMED, 'a')]).toEqual([0, 1]);
    expect(idOf(after(FORMED, createOf('b')), 'b')).toBe(2);
  });

  it('are not reused when a name is reused', () => {
    const dropped = after(FORMED, createOf('b'), { type: 'DropStore', name: 'b' });
    expect(idOf(after(dropped, createOf('b')), 'b')).toBe(3);
  });

  it('wrap around and skip those in use', () => {
    const stores = numberedStores([general({ name: 'default' }), general({ name: 'a' }), general({ name: 'b' })]);
    expect(nextStoreId(stores, CLUSTER_LIMITS.maxStoreId)).toBe(3);
    expect(nextStoreId(stores, 0)).toBe(3);
    expect(nextStoreId([], 7)).toBe(8);
  });
});

describe('changes', () => {
  it('are applied in order, and atomically', () => {
    const both = after(FORMED, createOf('b'), { type: 'AlterStore', name: 'b', changes: { policy: 'lru' } });
    expect(both.table?.stores.at(-1)).toMatchObject({ name: 'b', policy: 'lru' });
    const refused = run(FORMED, [createOf('b'), { type: 'AlterStore', name: 'c', changes: {} }]);
    expect(refused).toBe('unknown: there is no store "c"; stores: a, default, b');
  });

  it('are refused with a code', () => {
    expect(run(FORMED, [createOf('a')])).toMatch(/^exists: there is a store "a" already/);
    expect(run(FORMED, [createOf('7')])).toMatch(/^invalid: name "7"/);
    expect(run(FORMED, [{ type: 'DropStore', name: 'default' }])).toMatch(/^invalid: .* cannot be dropped/);
    expect(run(FORMED, [{ type: 'AlterStore', name: 'a', changes: { memoryLimitBytes: 1 } }])).toMatch(/^invalid/);
    expect(run(FORMED, [{ type: 'ChangeSetting', path: 'Bad Path', value: '' }])).toMatch(
      /^invalid: setting "Bad Path"/,
    );
    expect(run(FORMED, [{ type: 'ChangeSetting', path: 'a', value: 'x'.repeat(257) }])).toMatch(/^invalid/);
    expect(
      run(
        FORMED,
        Array.from({ length: 65 }, () => createOf('b')),
      ),
    ).toMatch(/^invalid: 65 changes/);
  });

  it('are bounded in stores, prefixes and settings', () => {
    let state = FORMED;
    const prefixes = Array.from({ length: CLUSTER_LIMITS.maxTtlPrefixes }, (_, i) => ({ prefix: `${i}`, ttlMs: 1 }));
    const wide = (name: string): ClusterChange => ({
      type: 'CreateStore',
      definition: storeFromPreset('general', { name, ttlPrefixes: prefixes }),
    });
    const most = CLUSTER_LIMITS.maxTtlPrefixesInAll / CLUSTER_LIMITS.maxTtlPrefixes;
    for (let i = 0; i < most; i++) state = after(state, wide(`w${i}`));
    expect(run(state, [wide('more')])).toMatch(/^full: 544 TTL prefixes/);
    for (let i = most + 2; i < CLUSTER_LIMITS.maxStores; i++) state = after(state, createOf(`s${i}`));
    expect(run(state, [createOf('more')])).toMatch(/^full: there are 256 stores/);
    const setting = (i: number): ClusterChange => ({ type: 'ChangeSetting', path: `a.b${i}`, value: '1' });
    for (let i = 0; i < CLUSTER_LIMITS.maxSettings; i++) state = after(state, setting(i));
    expect(run(state, [setting(999)])).toMatch(/^full: 128 settings/);
    expect(run(state, [{ type: 'ResetSetting', path: 'a.b0' }, setting(999)])).toMatchObject({ lastStoreId: 255 });
  });

  it.each([
    [1, 0, 2],
    [0, 60_000, 60_001],
    [7, 0, 8],
    [7, 9, 10],
    [9, 7, 10],
    [65_534, 2, 3],
    [2, 65_534, 3],
  ])('follow the id %d, or the id %d of a storage node if that is later, with %d', (lastStoreId, keptStoreId, id) => {
    const command = { type: 'Change', requestId: '', changes: [createOf('new')], keptStoreId };
    expect(decide({ ...FORMED, lastStoreId }, command).events).toMatchObject([{ store: { id } }]);
  });

  it('produce no events if nothing changes', () => {
    const set = after(
      FORMED,
      { type: 'ChangeSetting', path: 'b', value: '1' },
      { type: 'ChangeSetting', path: 'a', value: '2' },
    );
    expect(set.table?.settings.map(({ path }) => path)).toEqual(['a', 'b']);
    const again = after(
      set,
      { type: 'ChangeSetting', path: 'b', value: '1' },
      { type: 'ResetSetting', path: 'none' },
      { type: 'AlterStore', name: 'a', changes: { policy: 'sieve' } },
    );
    expect(again).toEqual(set);
  });

  it('are not applied again for a repeated request, within a bounded number of requests', () => {
    const once = run(FORMED, [createOf('b')], 'r0') as ClusterState;
    const dropped = run(once, [{ type: 'DropStore', name: 'b' }], 'r1') as ClusterState;
    expect(run(dropped, [createOf('b')], 'r0')).toEqual(dropped);
    let state = dropped;
    for (let i = 2; i <= CLUSTER_LIMITS.maxRememberedRequests + 1; i++) {
      state = run(state, [{ type: 'ChangeSetting', path: 'a', value: String(i) }], `r${i}`) as ClusterState;
    }
    expect(state.requests.size).toBe(CLUSTER_LIMITS.maxRememberedRequests);
    expect(state.requests.has('r1')).toBe(false);
  });
});
