import { RoutingTable, settledPartition } from '#libs/control/cluster';
import { TableIntake } from './table-intake.js';

function tableOf(tableVersion: number): RoutingTable {
  const shape = { featureLevel: 9, clusterId: 'c', clusterName: 'c', hashSeed: 1, nodes: [], stores: [], settings: [] };
  return new RoutingTable({ ...shape, tableVersion, partitions: [settledPartition(1, [])] });
}

describe('TableIntake', () => {
  it('never applies a table that was being saved while a later one removed the node', () => {
    const saves: (() => void)[] = [];
    const followed: number[] = [];
    const tables = new TableIntake({
      persistence: { save: (routing, done) => void saves.push(() => done(routing)), isOutdated: () => false },
      disk: undefined,
      isListed: ({ tableVersion }) => tableVersion !== 2,
      follow: ({ tableVersion }) => followed.push(tableVersion),
      onFailed: (error) => {
        throw error;
      },
    });
    tables.take(tableOf(1));
    tables.take(tableOf(2));
    for (const save of saves.splice(0)) save();
    expect(followed).toEqual([2]);
    tables.take(tableOf(3));
    for (const save of saves.splice(0)) save();
    expect(followed).toEqual([2, 3]);
  });
});
