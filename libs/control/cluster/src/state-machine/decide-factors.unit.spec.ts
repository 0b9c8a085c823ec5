import { decodeClusterTable, encodeClusterTable } from '../codec/cluster-table-codec.js';
import { NO_STATS, type Heartbeat, type RaiseReport } from '../messages/heartbeat.js';
import { factorInEpoch, switchObstacle, switchTimeMs } from '../stores/factor-raises.js';
import { GROUP_STORE, type StoreChanges, storeFromPreset } from '../stores/store-definition.js';
import type { ClusterTable, TableNode } from '../table/cluster-table.js';
import type { ClusterCommand } from './cluster-command.js';
import { type ClusterState, EMPTY_CLUSTER_STATE } from './cluster-state.js';
import { decide } from './decide.js';
import { evolveAll } from './evolve.js';

const node = (nodeId: string): TableNode => ({
  ...{ nodeId, role: 'storage-node', incarnation: 1, softwareVersion: '1', zone: '', weight: 1, status: 'up' },
  endpoints: { host: 'h', respPort: 0, httpPort: 0, adminPort: 0 },
});

function after(state: ClusterState, ...commands: ClusterCommand[]): ClusterState {
  return commands.reduce((current, command) => {
    const decision = decide(current, command);
    if (!decision.ok) throw new Error(decision.reason);
    return evolveAll(current, decision.events);
  }, state);
}

const formed = (): ClusterState =>
  after(EMPTY_CLUSTER_STATE, {
    ...{ type: 'FormCluster', clusterId: 'id', clusterName: 'name', hashSeed: 1 },
    nodes: [node('a'), node('b')],
    owners: [[0], [1]],
    stores: [
      { id: 0, ...storeFromPreset('general', { name: 'default' }) },
      { id: 1, ...storeFromPreset('general', { name: 'disk', engine: 'tiered' }) },
      { id: 2, ...storeFromPreset('general', { name: GROUP_STORE }) },
    ],
  });

const alter = (changes: StoreChanges, name = 'default'): ClusterCommand => ({
  type: 'Change',
  requestId: '',
  changes: [{ type: 'AlterStore', name, changes }],
});
const BEGIN: ClusterCommand = { type: 'BeginFactorSwitch' };
const finish = (epoch: number): ClusterCommand => ({ type: 'FinishFactorSwitch', epoch, atMs: 99 });
const tableOf = ({ table }: ClusterState): ClusterTable => table!;
const factorsOf = (state: ClusterState) =>
  tableOf(state).stores.map(({ replicas, raisingTo }) => [replicas, raisingTo]);
const epochsOf = (state: ClusterState) => tableOf(state).partitions.map(({ epoch }) => epoch);

describe('a request for a higher replication factor', () => {
  it('waits for the switch, takes the consumer groups along and survives other changes', () => {
    const state = after(formed(), alter({ replicas: 3 }), alter({ timestamps: true }));
    expect(factorsOf(state)).toEqual([
      [1, 3],
      [1, undefined],
      [1, 3],
    ]);
    expect(decide(state, alter({ replicas: 3 }))).toEqual({ ok: true, events: [] });
  });

  it('is withdrawn by the present factor', () => {
    expect(factorsOf(after(formed(), alter({ replicas: 3 }), alter({ replicas: 1 })))[0]).toEqual([1, undefined]);
  });

  it.each([
    [9, 'replicas 9: use'],
    [0, 'replicas 0: use'],
  ])('is refused for the factor %i', (replicas, reason) => {
    expect(() => after(formed(), alter({ replicas }))).toThrow(reason);
  });
});

describe('the switch to higher replication factors', () => {
  const restarted: ClusterCommand = { type: 'Announce', node: { ...node('b'), incarnation: 2 } };
  const switching = after(formed(), restarted, alter({ replicas: 3 }), BEGIN);

  it('gives all partitions one epoch, and raises the factors in the next one', () => {
    expect([tableOf(switching).switchEpoch, ...epochsOf(switching)]).toEqual([3, 3, 3]);
    const raised = after(switching, finish(3));
    const [store] = tableOf(raised).stores;
    expect([tableOf(raised).switchEpoch, ...epochsOf(raised)]).toEqual([undefined, 4, 4]);
    expect(store).toMatchObject({ replicas: 3, raises: [{ from: 1, epoch: 4, atMs: 99 }] });
    expect([0, 3, 4].map((epoch) => factorInEpoch(store, epoch))).toEqual([1, 1, 3]);
    for (const table of [switching, raised].map(tableOf))
      expect(decodeClusterTable(encodeClusterTable(table))).toEqual(table);
  });

  it.each<[string, ClusterCommand]>([
    ['a timeout', { type: 'AbortFactorSwitch', epoch: 3 }],
    ['a suspected node', { type: 'Suspect', nodeId: 'a' }],
    ['a restart', { type: 'Announce', node: { ...node('a'), incarnation: 2 } }],
    ['a move', { type: 'StartMove', partition: 0, target: 'b' }],
    ['a changed store', alter({ timestamps: true })],
  ])('is ended by %s, and late reports then change nothing', (_, command) => {
    const state = after(switching, command, finish(3));
    expect(tableOf(state).switchEpoch).toBeUndefined();
    expect(Math.min(...epochsOf(state))).toBeGreaterThan(3);
    expect(factorsOf(state)[0]).toEqual([1, 3]);
  });

  it('continues under a new leader', () => {
    expect(tableOf(after(switching, { type: 'TakeLead', nodeId: 'c', term: 2 })).switchEpoch).toBe(3);
  });

  it('does not begin while an owner is absent or a partition moves', () => {
    const state = after(formed(), alter({ replicas: 2 }));
    expect(() => after(state, { type: 'DeclareDown', nodeId: 'a' }, BEGIN)).toThrow('"a", whose status is down');
    expect(() => after(state, { type: 'StartMove', partition: 0, target: 'b' }, BEGIN)).toThrow('finish moving');
  });

  it('follows the reports of all owners', () => {
    const table = tableOf(switching);
    const reports =
      (ofB: Partial<RaiseReport>, tableVersion = table.tableVersion) =>
      ({ nodeId }: TableNode) => {
        const raise = { uncopied: 0, isPublishing: false, readyEpoch: 3, readyAtMs: 10, ...(nodeId === 'b' && ofB) };
        return { tableVersion, stats: NO_STATS, replication: { laggingCount: 0, lagging: [], raise } } as Heartbeat;
      };
    expect(switchObstacle(table, reports({}))).toBeUndefined();
    expect(switchObstacle(table, reports({}, 1))).toBe('waiting for a report from "a"');
    expect(switchObstacle(table, reports({ uncopied: 1 }))).toBe('copying: 1 of 2 partitions are done');
    expect(switchObstacle(table, reports({ isPublishing: true }))).toContain('JetStream');
    expect(switchTimeMs(table, reports({ readyAtMs: 20 }))).toBe(21);
    expect(switchTimeMs(table, reports({ readyEpoch: 2 }))).toBeUndefined();
  });
});
