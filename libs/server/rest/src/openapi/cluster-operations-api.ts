/** The OpenAPI description of the operator actions on the cluster. */
import { ApiParam, ApiResponse } from '@nestjs/swagger';
import { EVENT_KINDS } from '#libs/control/cluster';
import { ClusterOperationsController } from '../cluster/cluster-operations-controller.js';
import { NODE, PARTITION } from './cluster-api.js';
import {
  countQuery,
  describe,
  flagQuery,
  jsonResponse,
  operation,
  type ProblemExample,
  problemResponses,
  query,
} from './describe.js';

const MOVE = {
  partition: 7,
  from: 'storage-1',
  to: 'storage-2',
  replaces: 'storage-1',
  bytes: 262_144,
  since: '2026-01-05T10:00:00.000Z',
  state: 'copying',
};

const REPAIR = {
  node: 'storage-1',
  state: 'comparing',
  store: null,
  passes: 3,
  shards: 86,
  shards_done: 12,
  shards_skipped: 0,
  compared: 120_000,
  different: 1,
  healed: 1,
  unhealed: 0,
};

const EVENTS = {
  first_index: 1,
  last_index: 2,
  events: [{ index: 2, time: MOVE.since, name: 'NodeDraining', fields: { nodeId: 'storage-1' } }],
};

const UNKNOWN: ProblemExample = ['UNKNOWN_NODE', 'there is no node "storage-9"; nodes: storage-1, storage-2'];
const UNREACHED: readonly ProblemExample[] = [
  ['CLUSTER_DOWN', 'no coordinator is reachable; nothing was changed'],
  ['TIMEOUT', 'no answer from the coordinator within the deadline; the outcome is unknown'],
];

export function describeClusterOperations(): void {
  describeDraining();
  describeFailover();
  describeRebalancing();
  describeRepair();
  describe(
    ClusterOperationsController,
    'forget',
    ...operation(
      'cluster',
      'forgetNode',
      'Remove a node from the cluster table',
      'For a node that is permanently gone. Refused if the node has the last replica of a partition.',
    ),
    nodeParameter(),
    flagQuery(
      'force',
      'Also remove a running coordinator, which then exits, or a storage node with the only replicas of a store, whose entries are then lost.',
      true,
    ),
    ApiResponse({ status: 204, description: 'The node is forgotten' }),
    ...problemResponses(UNKNOWN, ['CONFLICT', '"storage-1" is up: stop its process first'], ...UNREACHED),
  );
  describe(
    ClusterOperationsController,
    'events',
    ...operation('cluster', 'listEvents', 'List the cluster events', 'Covers the events that the coordinators retain.'),
    query(
      'since',
      'The index of the first event; 0 for the newest events.',
      { type: 'integer', minimum: 0, default: 0 },
      1,
    ),
    countQuery('limit', 'The maximum number of results.', 1_000, 100),
    query(
      'type',
      `A comma-separated list of the event types to return: ${EVENT_KINDS.join(', ')}.`,
      { type: 'string' },
      'node',
    ),
    jsonResponse(200, 'The events', 'Events', EVENTS),
    ...problemResponses(
      ['INVALID_REQUEST', 'limit is "0"; allowed: an integer from 1 to 1000'],
      ['CLUSTER_DOWN', 'no coordinator is reachable; ask again'],
    ),
  );
}

function describeDraining(): void {
  const invalid: ProblemExample = ['INVALID_REQUEST', '"gateway-1" is a gateway; only storage nodes own partitions'];
  describe(
    ClusterOperationsController,
    'drain',
    ...operation(
      'cluster',
      'drainNode',
      'Drain a storage node',
      'The node transfers all its partitions and receives no new ones.',
    ),
    nodeParameter(),
    jsonResponse(202, 'The drain has started', 'Node', { ...NODE, state: 'draining' }),
    ...problemResponses(
      UNKNOWN,
      invalid,
      ['CONFLICT', 'no other storage node is up that could take over from "storage-1": start one first'],
      ...UNREACHED,
    ),
  );
  describe(
    ClusterOperationsController,
    'undrain',
    ...operation(
      'cluster',
      'undrainNode',
      'Let a storage node own partitions again',
      'Rebalancing then moves its share of the partitions to it.',
    ),
    nodeParameter(),
    jsonResponse(202, 'The node may own partitions', 'Node', NODE),
    ...problemResponses(UNKNOWN, ...UNREACHED),
  );
}

function describeFailover(): void {
  describe(
    ClusterOperationsController,
    'failOverNode',
    ...operation(
      'cluster',
      'failOverNode',
      'Fail over all partitions that a storage node leads',
      'The node keeps its replicas, and becomes a primary again after rebalancing or a restart.',
    ),
    nodeParameter(),
    jsonResponse(202, 'The operation has started', 'Node', NODE),
    ...problemResponses(UNKNOWN, ['CONFLICT', 'partition 0 is moving already: ask again later'], ...UNREACHED),
  );
  describe(
    ClusterOperationsController,
    'failOver',
    ...operation(
      'cluster',
      'failOverPartition',
      'Give a partition another primary',
      'An owner takes over immediately. Any other node first receives a replica.',
    ),
    ApiParam({
      name: 'partition',
      description: 'The partition number.',
      schema: { type: 'integer', minimum: 0, example: 0 },
    }),
    query('node', 'The new primary. By default, the coordinators choose.', { type: 'string' }, 's2'),
    jsonResponse(202, 'The operation has started', 'Partition', PARTITION),
    ...problemResponses(
      UNKNOWN,
      ['INVALID_REQUEST', 'partition is "x"; allowed: its number'],
      ['CONFLICT', 'partition 0 moves already'],
      ...UNREACHED,
    ),
  );
}

function describeRebalancing(): void {
  describe(
    ClusterOperationsController,
    'rebalance',
    ...operation(
      'cluster',
      'rebalance',
      'Rebalance the partitions',
      'Starts immediately, and resumes automatic rebalancing.',
    ),
    jsonResponse(202, 'The operation has started', 'Moves', { moves: [MOVE] }),
    ...problemResponses(...UNREACHED),
  );
  describe(
    ClusterOperationsController,
    'stopRebalancing',
    ...operation('cluster', 'stopRebalancing', 'Stop the moves and pause rebalancing', 'Drains continue.'),
    ApiResponse({ status: 204, description: 'Rebalancing is paused' }),
    ...problemResponses(...UNREACHED),
  );
  describe(
    ClusterOperationsController,
    'moves',
    ...operation('cluster', 'listMoves', 'List the partition moves in progress', 'As this gateway sees them.'),
    jsonResponse(200, 'The moves', 'Moves', { moves: [MOVE] }),
    ...problemResponses(),
  );
}

function describeRepair(): void {
  describe(
    ClusterOperationsController,
    'repair',
    ...operation(
      'cluster',
      'repair',
      'Compare replicas and repair differences',
      'Starts immediately. GET on the same path shows the progress.',
    ),
    query('store', 'The store to repair. By default, all stores.', { type: 'string' }, 'default'),
    jsonResponse(202, 'The operation has started', 'Repairs', { nodes: [REPAIR] }),
    ...problemResponses(['UNKNOWN_STORE', 'there is no store "x"; stores: default']),
  );
  describe(
    ClusterOperationsController,
    'repairs',
    ...operation('cluster', 'listRepairs', 'Show the progress of repairs', 'Includes the number of repaired entries.'),
    jsonResponse(200, 'The progress of each storage node', 'Repairs', { nodes: [REPAIR] }),
    ...problemResponses(),
  );
}

function nodeParameter(): MethodDecorator {
  return ApiParam({ name: 'node', description: 'Name of a node.', schema: { type: 'string', example: 'storage-1' } });
}
