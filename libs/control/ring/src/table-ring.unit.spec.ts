import {
  numberedStores,
  settledPartition,
  storeFromPreset,
  type ClusterTable,
  type TableNode,
  type TablePartition,
} from '#libs/control/cluster';
import { ringReport } from './table-ring.js';

function node(nodeId: string, more: Partial<TableNode> = {}): TableNode {
  const endpoints = { host: '127.0.0.1', respPort: 0, httpPort: 0, adminPort: 0 };
  const common = { incarnation: 1, softwareVersion: '1', endpoints, zone: '', weight: 1, status: 'up' } as const;
  return { nodeId, role: 'storage-node', ...common, ...more };
}

function tableOf(nodes: readonly TableNode[], partitions: readonly Partial<TablePartition>[]): ClusterTable {
  return {
    featureLevel: 1,
    clusterId: 'c',
    clusterName: 'test',
    hashSeed: 1,
    tableVersion: 9,
    partitions: partitions.map((some) => ({ ...settledPartition(1, some.owners ?? []), ...some })),
    nodes,
    stores: [],
    settings: [],
  };
}

/** Returns a table with the nodes `s1`, `s2` and so on, and one store. */
function copiedTable(
  nodeCount: number,
  replicas: number,
  partitions: readonly Partial<TablePartition>[],
): ClusterTable {
  const nodes = Array.from({ length: nodeCount }, (_, index) => node(`s${index + 1}`));
  const stores = numberedStores([storeFromPreset('general', { name: 'default', replicas })]);
  return { ...tableOf(nodes, partitions), stores };
}

describe('the report of a table’s ring', () => {
  it('compares the nodes’ loads with their shares, and counts active and pending moves', () => {
    const nodes = [node('gw', { role: 'gateway' }), node('s2', { zone: 'b' }), node('s1', { zone: 'a' })];
    const owned = [2, 2, 2, 2, 2, 2].map((owner) => ({ owners: [owner] }));
    const report = ringReport(tableOf(nodes, [{ owners: [2], movingTo: 1, movingFrom: 2 }, ...owned, { owners: [1] }]));
    expect(report).toEqual({
      tableVersion: 9,
      partitions: 8,
      copies: 8,
      unowned: 0,
      loadFactor: 1.75,
      standardDeviation: 3,
      maxDeviation: 0.75,
      primaryLoadFactor: 1.75,
      maxPrimaryDeviation: 0.75,
      movesActive: 1,
      movesPending: 3,
      nodes: [
        {
          id: 's1',
          zone: 'a',
          weight: 1,
          state: 'up',
          partitions: 7,
          primaries: 7,
          share: 4,
          deviation: 0.75,
          primaryDeviation: 0.75,
          movesPending: 3,
        },
        {
          id: 's2',
          zone: 'b',
          weight: 1,
          state: 'up',
          partitions: 1,
          primaries: 1,
          share: 4,
          deviation: -0.75,
          primaryDeviation: -0.75,
          movesPending: 3,
        },
      ],
    });
  });

  it('reports primaries separately, because they may be uneven when replicas are even', () => {
    const owners = [0, 1];
    const report = ringReport(copiedTable(2, 2, [{ owners }, { owners }, { owners }, { owners: [1, 0] }]));
    expect(report).toMatchObject({ loadFactor: 1, maxDeviation: 0, primaryLoadFactor: 1.5, maxPrimaryDeviation: 0.5 });
    expect(report.nodes.map(({ primaryDeviation }) => primaryDeviation)).toEqual([0.5, -0.5]);
  });

  it('counts lost replicas as missing only from the nodes that should have them', () => {
    const report = ringReport(copiedTable(3, 3, Array(4).fill({ owners: [0, 1] })));
    expect(report).toMatchObject({ copies: 8, movesPending: 4 });
    expect(report.nodes.map(({ share, movesPending }) => [share, movesPending])).toEqual([
      [4, 0],
      [4, 0],
      [4, 4],
    ]);
  });

  it('shows nodes that have left while they own partitions, and partitions without an owner', () => {
    const nodes = [node('s1', { status: 'left' }), node('s2'), node('s3', { status: 'left' })];
    const report = ringReport(tableOf(nodes, [{ owners: [0] }, { owners: [1] }, {}]));
    expect(report.nodes.map(({ id, partitions }) => [id, partitions])).toEqual([
      ['s1', 1],
      ['s2', 1],
    ]);
    expect(report).toMatchObject({ copies: 2, unowned: 1, movesPending: 1 });
  });

  it('counts all replicas of a draining node as pending moves', () => {
    const draining = node('s1', { status: 'draining' });
    const report = ringReport(tableOf([draining, node('s2')], [{ owners: [0] }, { owners: [0] }, { owners: [1] }]));
    expect(report.movesPending).toBe(2);
    expect(report.nodes[0]).toMatchObject({ state: 'draining', partitions: 2, share: 0, movesPending: 2 });
  });

  it('handles a table without storage nodes', () => {
    expect(ringReport(tableOf([], [{}]))).toMatchObject({ copies: 0, unowned: 1, loadFactor: 0, nodes: [] });
  });
});
