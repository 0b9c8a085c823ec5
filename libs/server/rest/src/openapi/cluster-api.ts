/** The OpenAPI description of the cluster routes. */
import { ClusterController } from '../cluster/cluster-controller.js';
import { describe, jsonResponse, operation, problemResponses } from './describe.js';

/** An example node for the documentation. */
export const NODE = {
  id: 'storage-1',
  role: 'storage-node',
  state: 'up',
  self: false,
  address: { host: '10.0.0.11', resp_port: null, http_port: null, admin_port: 6380 },
  partitions: 256,
  copies: 256,
  zone: 'a',
  weight: 1,
  version: '0.9.0',
  capacity_bytes: 1_073_741_824,
  capabilities: ['zstd'],
};

const LEADER = { id: 'coordinator-1', host: '10.0.0.21', raft_id: 2_964_117_402, term: 4, leaderless_since: null };

/** An example partition for the documentation. */
export const PARTITION = {
  partition: 0,
  epoch: 3,
  primary: 'storage-1',
  owners: ['storage-1'],
  outgoing: [],
  moving_to: 'storage-2',
  replaces: 'storage-1',
};

const CLUSTER = {
  id: 'c1f0a2',
  mode: 'cluster',
  state: 'ok',
  refused_stores: [],
  rebalance_stopped: false,
  coordinators: 'ok',
  health: {
    state: 'ok',
    slow_nodes: [],
    lagging_replicas: [],
    refusing_disks: [],
    down_nodes: [],
    missing_coordinators: [],
    split: false,
    busy_nodes: [],
    overdue_syncs: [],
    sick_nodes: [],
  },
  leader: LEADER,
  table_version: 7,
  epoch: 3,
  partitions: { total: 256, served: 256, unserved: 0, moving: 0, under_replicated: 0, changing_owners: 0 },
  copies: { wanted: 1, possible: 1, shortage: null },
  nodes: [NODE],
  absent: [],
};

const RING_NODE = {
  id: 'storage-1',
  zone: 'a',
  weight: 1,
  state: 'up',
  share: 128,
  deviation: 0.015625,
  primary_deviation: 0.015625,
  moves_pending: 2,
};

const RING = {
  table_version: 7,
  partitions: 256,
  copies: 256,
  unowned: 0,
  load_factor: 1.015625,
  standard_deviation: 2,
  max_deviation: 0.015625,
  primary_load_factor: 1.015625,
  max_primary_deviation: 0.015625,
  moves: { active: 1, pending: 2 },
  nodes: [
    { ...RING_NODE, partitions: 130, primaries: 130 },
    {
      ...RING_NODE,
      id: 'storage-2',
      zone: 'b',
      deviation: -0.015625,
      primary_deviation: -0.015625,
      partitions: 126,
      primaries: 126,
    },
  ],
};

export function describeCluster(): void {
  describe(
    ClusterController,
    'cluster',
    ...operation('cluster', 'getCluster', 'Describe the cluster'),
    jsonResponse(200, 'The cluster as this gateway sees it', 'Cluster', CLUSTER),
    ...problemResponses(),
  );
  describe(
    ClusterController,
    'leader',
    ...operation('cluster', 'getLeader', 'Show the leader of the coordinators, or since when there has been none'),
    jsonResponse(200, 'The leader', 'Leader', LEADER),
    ...problemResponses(),
  );
  describe(
    ClusterController,
    'partitions',
    ...operation('cluster', 'listPartitions', 'List the partitions with their owners'),
    jsonResponse(200, 'The partition table', 'Partitions', {
      table_version: 7,
      partitions: [PARTITION],
    }),
    ...problemResponses(['CLUSTER_DOWN', 'this gateway has no partition table yet']),
  );
  describe(
    ClusterController,
    'ring',
    ...operation('cluster', 'getRing', 'Show how evenly the partitions are distributed over the storage nodes'),
    jsonResponse(200, 'The distribution', 'Ring', RING),
    ...problemResponses(['CLUSTER_DOWN', 'this gateway has no partition table yet']),
  );
}
