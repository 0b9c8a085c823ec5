// The defaults of new stores, and how stores of one factor affect each other.
import { type ClusterState, EMPTY_CLUSTER_STATE } from '../state-machine/cluster-state.js';
import { decide } from '../state-machine/decide.js';
import { evolveAll } from '../state-machine/evolve.js';
import { NEW_STORE_DEFAULTS, newStore } from './new-store.js';
import { sharedFailoverWarning } from './shared-failover.js';
import { GROUP_STORE, storeFromPreset } from './store-definition.js';
import { storeFaults } from './store-faults.js';

const SAFE = { consistency: 'quorum', failover: 'safe' };
const FAST = { consistency: 'one', failover: 'available' };

describe('a new store', () => {
  it.each([
    [{}, { ...SAFE, type: 'general', policy: 'noeviction' }],
    [
      { replicas: 1, memoryLimitBytes: 2 ** 20, defaultTtlMs: 5 },
      { ...SAFE, policy: 'noeviction' },
    ],
    [{ evictionScope: 'volatile' }, { policy: 'noeviction' }],
    [{ engine: 'tiered' }, { ...SAFE, policy: 'noeviction' }],
    [{ type: 'general' }, { ...SAFE, policy: 'sieve' }],
    [{ type: 'session' }, { ...SAFE, policy: 'session' }],
    [{ type: 'ttl-only' }, { ...SAFE, policy: 'ttl-only', evictionScope: 'volatile' }],
    [{ historyMs: 1_000 }, { together: ['bull:'] }],
    [{ together: ['rq:'] }, { together: ['rq:'] }],
    [{ together: [] }, { together: [] }],
    [{ policy: 'lru' }, { ...SAFE, policy: 'lru' }],
    [{ consistency: 'one' }, { ...FAST, policy: 'noeviction' }],
    [
      { consistency: 'one', failover: 'safe' },
      { consistency: 'one', failover: 'safe' },
    ],
    [{ failover: 'safe' }, SAFE],
    [{ failover: 'available' }, FAST],
    [{ replicaStalenessMs: 500 }, FAST],
    [{ filter: { enabled: true, nearStalenessMs: 500 } }, FAST],
    [{ filter: { enabled: true } }, SAFE],
    [{ replicaStalenessMs: 500, consistency: 'quorum' }, SAFE],
    [
      { type: 'general', durable: true },
      { ...SAFE, policy: 'noeviction', replicas: 3 },
    ],
  ])('with %j has %j', (options, expected) => {
    const store = newStore({ name: 's', ...options });
    expect(store).toMatchObject(expected);
    expect(storeFaults(store)).toEqual([]);
  });

  it('has the preset of its type with one and sieve, unless it is durable', () => {
    const defaults = { ...NEW_STORE_DEFAULTS, consistency: 'one', policy: 'sieve' };
    expect(newStore({ name: 's' }, defaults)).toEqual(storeFromPreset('general', { name: 's', together: ['bull:'] }));
    expect(newStore({ name: 's', durable: true }, defaults)).toMatchObject({ ...SAFE, policy: 'noeviction' });
  });

  it('takes the scope of a default policy with a Redis name', () => {
    const store = newStore({ name: 's' }, { ...NEW_STORE_DEFAULTS, policy: 'volatile-lru' });
    expect(store).toMatchObject({ policy: 'lru', evictionScope: 'volatile' });
  });
});

it('warns only of stores that have the same factor above 1, and another failover mode', () => {
  const stores = [
    { name: 'jobs', replicas: 3 },
    { name: 'safe', replicas: 3 },
    { name: 'pair', replicas: 2, ...FAST },
    { name: GROUP_STORE, replicas: 3, ...FAST },
    { name: 'single' },
    { name: 'lone', ...FAST },
    { name: 'cache', replicas: 3, ...FAST },
  ].map((options) => newStore(options));
  expect(stores.map((store) => sharedFailoverWarning(store, stores))).toEqual([
    expect.stringMatching(/fail over with jobs .*: cache$/),
    expect.stringMatching(/fail over with safe .*: cache$/),
    ...Array(4).fill(undefined),
    expect.stringMatching(/^failover available has no effect on cache.*: jobs, safe$/),
  ]);
  expect(sharedFailoverWarning(stores[0], stores.slice(0, -1))).toBeUndefined();
});

describe('the store of consumer groups', () => {
  function after(state: ClusterState, command): ClusterState {
    const decision = decide(state, command);
    if (!decision.ok) throw new Error(decision.reason);
    return evolveAll(state, decision.events);
  }
  const endpoints = { host: 'h', respPort: 0, httpPort: 0, adminPort: 0 };
  const node = { role: 'storage-node', incarnation: 1, softwareVersion: '1', zone: '', weight: 1, status: 'up' };
  const formed = (options) =>
    after(EMPTY_CLUSTER_STATE, {
      ...{ type: 'FormCluster', clusterId: 'id', clusterName: 'name', hashSeed: 1, owners: [[0]] },
      nodes: [{ ...node, nodeId: 'a', endpoints }],
      stores: [{ id: 0, ...newStore({ name: 'default', replicas: 3, ...options }) }],
    });
  const create = (options) => ({ type: 'CreateStore', definition: newStore(options) });
  const alter = (name, changes) => ({ type: 'AlterStore', name, changes });
  const groups = (replicas) => create({ name: GROUP_STORE, type: 'ttl-only', replicas, ...FAST });
  const wide = (options) => create({ name: 'wide', replicas: 5, ...options });

  it.each([
    ['follows a safe default', {}, [groups(3)], SAFE],
    ['follows an available default', FAST, [groups(3), create({ name: 'jobs', replicas: 3 })], FAST],
    ['follows a change of default to quorum', FAST, [groups(3), alter('default', SAFE)], SAFE],
    ['follows a change of default to one', {}, [groups(3), alter('default', FAST)], FAST],
    ['follows a raise of default', {}, [groups(3), alter('default', { replicas: 4 })], { ...SAFE, raisingTo: 4 }],
    ['makes no higher factor safe', {}, [wide(FAST), groups(5)], FAST],
    ['shares a higher factor that is safe', {}, [wide({}), groups(5)], SAFE],
    ['leaves no factor safe after a drop', {}, [wide({}), groups(5), { type: 'DropStore', name: 'wide' }], FAST],
    [
      'makes no raised factor safe',
      {},
      [groups(3), wide({ ...FAST, replicas: 2 }), alter('wide', { replicas: 5 })],
      FAST,
    ],
  ])('%s', (_, options, changes, expected) => {
    let state = formed(options);
    for (const change of changes) state = after(state, { type: 'Change', requestId: '', changes: [change] });
    expect(state.table?.stores.find(({ name }) => name === GROUP_STORE)).toMatchObject(expected);
  });
});
