import {
  type ClusterTable,
  NO_NODE,
  RoutingTable,
  settledPartition,
  storeFromPreset,
  type TableNode,
} from '#libs/control/cluster';
import { canMoveWait } from './group-roles.js';

/** A partition of the first `replicas` nodes moves to the fourth. `status` is that of the first. */
function moving(replicas: number, status: TableNode['status'], movingFrom = 0): RoutingTable {
  const owners = [0, 1, 2].slice(0, replicas);
  return new RoutingTable({
    nodes: [status, 'up', 'up', 'up'].map((each, at) => ({ nodeId: `s${at}`, role: 'storage-node', status: each })),
    partitions: [{ ...settledPartition(1, owners), movingTo: 3, movingFrom, moveId: 1 }],
    stores: [{ id: 0, ...storeFromPreset('general', { name: 'default', replicas }) }],
    settings: [],
  } as unknown as ClusterTable);
}

describe('a move', () => {
  it.each([
    [true, 'evens out shares', moving(3, 'up')],
    [true, 'drains a node that the partition can spare', moving(3, 'draining')],
    [false, 'drains a node that the partition cannot spare', moving(2, 'draining')],
    [false, 'replaces a lost node', moving(3, 'down')],
    [false, 'adds a replica', moving(2, 'up', NO_NODE)],
  ])('can wait (%s) if it %s', (canWait, _, routing) => {
    expect(canMoveWait(routing, 0)).toBe(canWait);
  });
});
