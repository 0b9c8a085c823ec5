/** Describes the operations that show and change the cluster, and its diagnostics. */
import { ClusterController } from '../cluster/cluster-controller.js';
import { ClusterOperationsController } from '../cluster/cluster-operations-controller.js';
import { EventsQuery, FailoverQuery, ForgetQuery, HotKeysQuery, RepairQuery } from '../cluster/cluster-queries.js';
import {
  ClusterReply,
  EventsReply,
  LeaderReply,
  MovesReply,
  NodeReply,
  PartitionReply,
  PartitionsReply,
  RepairsReply,
  RingReply,
} from '../cluster/cluster-schemas.js';
import { AdviceController } from '../diagnostics/advice-controller.js';
import { DiagnosticsController, SlowLogQuery } from '../diagnostics/diagnostics-controller.js';
import {
  AdviceReply,
  HotKeysReply,
  LatenciesReply,
  NodeStateReply,
  ProfileReply,
  SlowLogReply,
} from '../diagnostics/diagnostics-schemas.js';
import { HotKeysController } from '../diagnostics/hot-keys-controller.js';
import { NodeToolsController, ProfileQuery } from '../diagnostics/node-tools-controller.js';
import { MAX_PROFILE_SECONDS, SELF_NODE } from '../diagnostics/node-tools.js';
import { count, text } from '../http/schema.js';
import { AllStatisticsReply } from '../stores/store-schemas.js';
import { exampleOf } from './components.js';
import { describe, like } from './describe.js';
import { CLUSTER_DOWN, INVALID_COUNT, UNKNOWN_STORE, UNREACHED } from './shared-inputs.js';
import { STATISTICS } from './stores-api.js';

const ON_CLUSTER = {
  tag: 'cluster',
  path: { node: text('Name of a node.', 'storage-1'), partition: count('The partition number.') },
};
const STARTED = 'The operation has started';
const SAMPLED = 'Estimated from samples of the last one to two minutes, over all gateways.';
const NO_TABLE = { CLUSTER_DOWN: 'this gateway has no partition table yet' };
const UNKNOWN_NODE = 'there is no node "storage-9"; nodes: storage-1, storage-2';
const NODE_PROBLEMS = { UNKNOWN_NODE, ...UNREACHED };

describe(ClusterController, ON_CLUSTER, {
  cluster: {
    id: 'getCluster',
    summary: 'Describe the cluster',
    replies: { 200: ['The cluster as this gateway sees it', ClusterReply] },
  },
  leader: {
    id: 'getLeader',
    summary: 'Show the leader of the coordinators, or since when there has been none',
    replies: { 200: ['The leader', LeaderReply] },
  },
  partitions: {
    id: 'listPartitions',
    summary: 'List the partitions with their owners',
    replies: { 200: ['The partition table', PartitionsReply] },
    problems: NO_TABLE,
  },
  ring: {
    id: 'getRing',
    summary: 'Show how evenly the partitions are distributed over the storage nodes',
    replies: { 200: ['The distribution', RingReply] },
    problems: NO_TABLE,
  },
});

describe(ClusterOperationsController, ON_CLUSTER, {
  drain: {
    id: 'drainNode',
    summary: 'Drain a storage node',
    description: 'The node transfers all its partitions and receives no new ones.',
    replies: {
      202: ['The drain has started', like(NodeReply, { ...(exampleOf(NodeReply) as NodeReply), state: 'draining' })],
    },
    problems: {
      INVALID_REQUEST: '"gateway-1" is a gateway; only storage nodes own partitions',
      CONFLICT: 'no other storage node is up that could take over from "storage-1": start one first',
      ...NODE_PROBLEMS,
    },
  },
  undrain: {
    id: 'undrainNode',
    summary: 'Let a storage node own partitions again',
    description: 'Rebalancing then moves its share of the partitions to it.',
    replies: { 202: ['The node may own partitions', NodeReply] },
    problems: NODE_PROBLEMS,
  },
  forget: {
    id: 'forgetNode',
    summary: 'Remove a node from the cluster table',
    description: 'For a node that is permanently gone. Refused if the node has the last replica of a partition.',
    query: ForgetQuery,
    replies: { 204: 'The node is forgotten' },
    problems: { CONFLICT: '"storage-1" is up: stop its process first', ...NODE_PROBLEMS },
  },
  failOverNode: {
    id: 'failOverNode',
    summary: 'Fail over all partitions that a storage node leads',
    description: 'The node keeps its replicas, and becomes a primary again after rebalancing or a restart.',
    replies: { 202: [STARTED, NodeReply] },
    problems: { CONFLICT: 'partition 0 is moving already: ask again later', ...NODE_PROBLEMS },
  },
  failOver: {
    id: 'failOverPartition',
    summary: 'Give a partition another primary',
    description: 'An owner takes over immediately. Any other node first receives a replica.',
    query: FailoverQuery,
    replies: { 202: [STARTED, PartitionReply] },
    problems: {
      INVALID_REQUEST: 'partition is "x"; allowed: its number',
      CONFLICT: 'partition 0 moves already',
      ...NODE_PROBLEMS,
    },
  },
  rebalance: {
    id: 'rebalance',
    summary: 'Rebalance the partitions',
    description: 'Starts immediately, and resumes automatic rebalancing.',
    replies: { 202: [STARTED, MovesReply] },
    problems: UNREACHED,
  },
  stopRebalancing: {
    id: 'stopRebalancing',
    summary: 'Stop the moves and pause rebalancing',
    description: 'Drains continue.',
    replies: { 204: 'Rebalancing is paused' },
    problems: UNREACHED,
  },
  moves: {
    id: 'listMoves',
    summary: 'List the partition moves in progress',
    description: 'As this gateway sees them.',
    replies: { 200: ['The moves', MovesReply] },
  },
  repair: {
    id: 'repair',
    summary: 'Compare replicas and repair differences',
    description: 'Starts immediately. GET on the same path shows the progress.',
    query: RepairQuery,
    replies: { 202: [STARTED, RepairsReply] },
    problems: { UNKNOWN_STORE },
  },
  repairs: {
    id: 'listRepairs',
    summary: 'Show the progress of repairs',
    description: 'Includes the number of repaired entries.',
    replies: { 200: ['The progress of each storage node', RepairsReply] },
  },
  events: {
    id: 'listEvents',
    summary: 'List the cluster events',
    description: 'Covers the events that the coordinators retain.',
    query: EventsQuery,
    replies: { 200: ['The events', EventsReply] },
    problems: {
      INVALID_REQUEST: 'limit is "0"; allowed: an integer from 1 to 1000',
      CLUSTER_DOWN: 'no coordinator is reachable; ask again',
    },
  },
});

describe(HotKeysController, ON_CLUSTER, {
  list: {
    id: 'listHotKeys',
    summary: 'List the most requested keys',
    description: `${SAMPLED} Lists only the keys that the user may read.`,
    query: HotKeysQuery,
    replies: { 200: ['The keys', HotKeysReply] },
    problems: { INVALID_REQUEST: 'count is "0"; allowed: an integer from 1 to 100', UNKNOWN_STORE },
  },
});

describe(AdviceController, ON_CLUSTER, {
  list: {
    id: 'listAdvice',
    summary: 'List the key prefixes to keep together',
    description: `${SAMPLED} Lists only the stores in which the user may read all keys.`,
    replies: { 200: ['The advice', AdviceReply] },
  },
});

describe(DiagnosticsController, ON_CLUSTER, {
  slowLog: {
    id: 'listSlowRequests',
    summary: 'List the latest slow requests',
    query: SlowLogQuery,
    replies: { 200: ['The entries', SlowLogReply] },
    problems: { INVALID_REQUEST: INVALID_COUNT },
  },
  latency: {
    id: 'listLatencies',
    summary: 'Show the calls and the latency histogram of each command',
    replies: { 200: ['The histograms', LatenciesReply] },
  },
  stats: {
    id: 'listStatistics',
    summary: 'Show the statistics of all stores',
    replies: { 200: ['The statistics', like<object>(AllStatisticsReply, { stores: [STATISTICS] })] },
    problems: { CLUSTER_DOWN },
  },
});

const ON_NODE = {
  tag: 'cluster',
  path: { node: text(`A node id, or \`${SELF_NODE}\` for this gateway.`, 'storage-1') },
  problems: {
    UNKNOWN_NODE,
    CLUSTER_DOWN: '"storage-1" is down, or runs a release without developer tools',
    TIMEOUT: '"storage-1" did not reply within 10 s',
  },
};

describe(NodeToolsController, ON_NODE, {
  state: {
    id: 'getNodeState',
    summary: 'Show the state of a node',
    description: "The node's own view. Its fields may change in any release.",
    replies: { 200: ['The state', NodeStateReply] },
  },
  profile: {
    id: 'profileNode',
    summary: 'Record a profile of a node',
    description: 'Needs `debug.performance_profiling`. Replies when the recording ends.',
    query: ProfileQuery,
    replies: { 200: ['The profile', ProfileReply] },
    problems: {
      INVALID_REQUEST: `seconds is "0"; allowed: an integer from 1 to ${MAX_PROFILE_SECONDS}`,
      CONFLICT: 'another profile is being recorded on this node',
    },
  },
});
