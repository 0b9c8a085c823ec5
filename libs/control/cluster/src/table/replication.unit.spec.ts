import { EMPTY_CLUSTER_STATE, type ClusterState } from '../state-machine/cluster-state.js';
import { settledPartition, type ClusterTable, type TableNode, type TablePartition } from './cluster-table.js';
import { decide } from '../state-machine/decide.js';
import { evolve } from '../state-machine/evolve.js';
import { replicationReport, smallestFactor, wantedOwners } from './replication.js';
import { storeFromPreset, type StoreDefinition } from '../stores/store-definition.js';

const node = (nodeId: string, more: Partial<TableNode> = {}): TableNode => ({
  nodeId,
  role: 'storage-node',
  incarnation: 1,
  softwareVersion: '1',
  endpoints: { host: 'h', respPort: 0, httpPort: 0, adminPort: 0 },
  zone: '',
  weight: 1,
  status: 'up',
  ...more,
});
const gateway = node('g', { role: 'gateway' });

function formed(
  nodes: readonly TableNode[],
  factors: readonly number[],
  owners: readonly number[][] = [[0]],
): ClusterState {
  return evolve(EMPTY_CLUSTER_STATE, {
    type: 'ClusterFormed',
    clusterId: 'c',
    clusterName: 'c',
    hashSeed: 1,
    nodes,
    owners,
    stores: factors.map((replicas, id) => ({
      id,
      ...storeFromPreset('general', { name: id === 0 ? 'default' : `s${id}`, replicas }),
    })),
  });
}

const tableOf = (...given: Parameters<typeof formed>): ClusterTable => formed(...given).table as ClusterTable;
const THREE = [node('a'), node('b'), node('c'), gateway];

function refusal(state: ClusterState, replicas: number, fields: Partial<StoreDefinition> = {}): string {
  const definition = { ...storeFromPreset('general', { name: 'new', replicas }), ...fields };
  const decision = decide(state, { type: 'Change', requestId: '', changes: [{ type: 'CreateStore', definition }] });
  return decision.ok ? 'accepted' : `${decision.code}: ${decision.reason}`;
}

describe('the wanted number of owners', () => {
  it('follows the largest replication factor of the stores', () => {
    expect(wantedOwners(tableOf(THREE, [1]))).toBe(1);
    expect(wantedOwners(tableOf(THREE, [1, 3, 2]))).toBe(3);
    expect(smallestFactor(tableOf(THREE, [3, 2]))).toBe(2);
    expect(smallestFactor(tableOf(THREE, []))).toBe(8);
  });

  it('is limited by the size of the table', () => {
    const owners = Array.from({ length: 16_384 }, () => [0]);
    const state = formed(THREE, [1], owners);
    expect(refusal(state, 3)).toBe('accepted');
    expect(refusal(state, 4)).toBe('invalid: replicas 4: use 1 to 3; a table of 16384 partitions has no room for more');
  });

  it('cannot be lowered', () => {
    const state = formed(THREE, [3]);
    const alter = (changes: Partial<StoreDefinition>) =>
      decide(state, { type: 'Change', requestId: '', changes: [{ type: 'AlterStore', name: 'default', changes }] });
    expect(alter({ timestamps: true }).ok).toBe(true);
    expect(alter({ replicas: 3 }).ok).toBe(true);
    expect(alter({ replicas: 2 })).toMatchObject({
      ok: false,
      reason: expect.stringContaining('replicas 2: the factor is 3, and can only be raised'),
    });
  });
});

describe('the replication report', () => {
  const withPartitions = (table: ClusterTable, ...partitions: TablePartition[]): ClusterTable => ({
    ...table,
    partitions,
  });

  it('counts the partitions with too few reachable owners', () => {
    const table = tableOf([node('a'), node('b', { status: 'down' }), node('c', { status: 'suspect' })], [2]);
    const partitions = [
      settledPartition(1, [0, 2]),
      settledPartition(1, [0, 1]),
      settledPartition(1, [0]),
      { ...settledPartition(2, [0, 2]), outgoing: [0, 1] },
    ];
    expect(replicationReport(withPartitions(table, ...partitions))).toEqual({
      wanted: 2,
      possible: 2,
      shortage: undefined,
      underReplicated: 2,
      changing: 1,
    });
  });

  it('explains why there cannot be enough owners', () => {
    expect(replicationReport(tableOf([node('a'), node('b', { status: 'draining' }), gateway], [3]))).toMatchObject({
      wanted: 3,
      possible: 1,
      shortage: 'storage nodes that may hold copies: 1',
    });
  });
});
