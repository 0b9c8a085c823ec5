import { FEATURE_LEVEL, NO_NODE, storeFromPreset } from '#libs/control/cluster';
import { planRecovery } from './recovery-plan.js';

/** Two nodes own one partition each. The prefix `q:` is about to be gathered on s2. */
function recovered(lost, copiedAtMs, replicas = 1) {
  const nodes = ['s1', 's2'].map((nodeId) => ({ nodeId, role: 'storage-node', status: 'up', incarnation: 1 }));
  const partitions = [0, 1].map((primary) => ({
    epoch: 1,
    primary,
    owners: [primary, 1 - primary].slice(0, replicas),
    outgoing: [],
    movingTo: NO_NODE,
  }));
  const pending = { id: 7, gatewayId: 'g1', together: ['q:'], ownership: 0 };
  const placement = { switches: 0, tableVersion: 0, atMs: 0, moved: [], pending };
  const stores = [{ ...storeFromPreset('general', { name: 'default', replicas }), id: 0, placement }];
  const table = {
    clusterId: 'c',
    tableVersion: 5,
    featureLevel: FEATURE_LEVEL,
    nodes,
    partitions,
    stores,
    settings: [],
  };
  const state = { table, sealedEpoch: 1, fence: 0, problem: '', copiedAtMs };
  const states = new Map(nodes.filter(({ nodeId }) => nodeId !== lost).map(({ nodeId }) => [nodeId, state]));
  const plan = planRecovery({ states, lost: lost ? [lost] : [], gateways: [], clusterId: '' });
  const [store] = plan.state.table.stores;
  return [store.together, store.placement.atMs, store.placement.pending];
}

it.each([
  ['completes it if the other nodes have the copies', ['s1', 900], [['q:'], 901, undefined]],
  ['completes it if a replica of the new home has them', ['s2', 900, 2], [['q:'], 901, undefined]],
  ['abandons it if the only new home is lost', ['s2', 900], [[], 0, undefined]],
  ['abandons it if the copy may be incomplete', ['s1', undefined], [[], 0, undefined]],
  ['abandons it if no node is lost, because none has seen a switch', [undefined, 900], [[], 0, undefined]],
])('a recovery during a relocation %s', (_, facts, expected) => expect(recovered(...facts)).toEqual(expected));

it('refuses folders that last ran below feature level 5, which hold only a part of the table', () => {
  const table = {
    clusterId: 'c',
    tableVersion: 5,
    featureLevel: 4,
    nodes: [],
    partitions: [],
    stores: [],
    settings: [],
  };
  const states = new Map([['s1', { table, sealedEpoch: 1, fence: 0, problem: '' }]]);
  expect(planRecovery({ states, lost: [], gateways: [], clusterId: '' })).toContain('too old');
});
