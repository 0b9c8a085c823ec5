/** The settings that DURABLE implies and refuses. */
import { decodeClusterTable, encodeClusterTable } from '../codec/cluster-table-codec.js';
import { type ClusterState, EMPTY_CLUSTER_STATE } from '../state-machine/cluster-state.js';
import { decide } from '../state-machine/decide.js';
import { evolveAll } from '../state-machine/evolve.js';
import { type StoreChanges, storeFromPreset } from './store-definition.js';

function after(...[state, command]: Parameters<typeof decide>): ClusterState {
  const decision = decide(state, command);
  if (!decision.ok) throw new Error(decision.reason);
  return evolveAll(state, decision.events);
}

const formed = (durable: boolean): ClusterState =>
  after(EMPTY_CLUSTER_STATE, {
    ...{ type: 'FormCluster', clusterId: 'id', clusterName: 'name', hashSeed: 1, owners: [[0]] },
    nodes: [
      {
        ...{
          nodeId: 'a',
          role: 'storage-node',
          incarnation: 1,
          softwareVersion: '1',
          zone: '',
          weight: 1,
          status: 'up',
        },
        endpoints: { host: 'h', respPort: 0, httpPort: 0, adminPort: 0 },
      },
    ],
    stores: [{ id: 0, ...storeFromPreset('general', { name: 'default', durable }) }],
  });

const altered = (state: ClusterState, changes: StoreChanges): ClusterState =>
  after(state, { type: 'Change', requestId: '', changes: [{ type: 'AlterStore', name: 'default', changes }] });

describe('DURABLE', () => {
  it('raises weaker settings and keeps stronger ones', () => {
    const { table } = altered(altered(formed(false), { consistency: 'all' }), { durable: true });
    const [store] = decodeClusterTable(encodeClusterTable(table!)).stores;
    expect(store).toMatchObject({
      durable: true,
      policy: 'noeviction',
      consistency: 'all',
      failover: 'safe',
      raisingTo: 3,
    });
  });

  it.each<[StoreChanges, string]>([
    [{ policy: 'lru' }, 'never evicts'],
    [{ type: 'ttl-only' }, 'never evicts'],
    [{ consistency: 'one' }, 'too weak'],
    [{ failover: 'available' }, 'use safe'],
    [{ replicas: 1 }, 'at least 3'],
    [{ replicaStalenessMs: 500 }, 'no stale reads'],
    [{ filter: { enabled: true, nearStalenessMs: 500 } }, 'no stale reads'],
  ])('refuses %j', (changes, reason) => {
    expect(() => altered(altered(formed(false), { durable: true }), changes)).toThrow(reason);
  });

  it('can be turned off', () => {
    const { table } = altered(formed(true), { durable: false, policy: 'lru' });
    expect(table?.stores[0]).toMatchObject({ durable: false, policy: 'lru', consistency: 'quorum', replicas: 3 });
  });
});
