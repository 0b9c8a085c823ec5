/** The replies that describe the cluster. Only the OpenAPI document loads this module; other code uses its types. */
import { NODE_STATUSES } from '#libs/control/cluster';
import {
  choice,
  count,
  decimal,
  dictionary,
  flag,
  having,
  integer,
  list,
  model,
  nullable,
  object,
  optional,
  type Static,
  text,
} from '../http/schema.js';

const nodeIds = (description: string) => list(text('A node id.'), description);
const time = (description: string) => having(text(description, '2026-01-05T10:00:00.000Z'), { format: 'date-time' });

const NAME = text('Its name.', 'storage-1');
const ZONE = text('Its failure zone.', 'a');
const WEIGHT = decimal('Its share of the partitions, relative to others.', 1);
const TABLE_VERSION = count('Version of the partition table.', 7);
const PARTITION = count('The partition number.', 7);
const REPLACES = nullable(
  text('The owner that the target node replaces; null if the target is an additional owner.', 'storage-1'),
);
const DONE_PERCENT = optional(
  count('The share of the rebalance that is done, from 0 to 99. Absent if none is in progress.'),
);
const NODE_STATES = NODE_STATUSES.filter((status) => status !== 'unspecified');

export const NodeReply = model('Node', 'A member of the cluster.', {
  id: NAME,
  role: choice<string>(['gateway', 'storage-node', 'coordinator'], 'Its role.', 'storage-node'),
  state: choice<string>(NODE_STATES, 'Its liveness and membership state.', 'up'),
  held_back_ms: optional(count('How much longer a flapping node is kept down, even if it is reachable.')),
  drained: optional(flag('Present once a draining node holds no partition, and can be stopped.')),
  self: flag('The node that answers this request.'),
  address: object('Its address. A port that the node does not have is null.', {
    host: text('Host name or address.', '10.0.0.11'),
    resp_port: nullable(integer('The port of the Redis protocol.')),
    http_port: nullable(integer('REST.')),
    admin_port: nullable(integer('Health and metrics.', 6380)),
  }),
  partitions: count('Partitions that it is the primary of.', 256),
  copies: optional(count('Partitions that it owns, as primary or not.', 256)),
  zone: optional(ZONE),
  weight: optional(WEIGHT),
  version: optional(text('Its software version.', '0.9.0')),
  capacity_bytes: optional(count('Memory that its stores may use together; 0 if it holds no data.', 1_073_741_824)),
  capabilities: optional(list(text(), 'The optional capabilities of its process, such as zstd.', ['zstd'])),
});
export type NodeReply = Static<typeof NodeReply>;

export const LeaderReply = model('Leader', 'The leader of the coordinators.', {
  id: nullable(text('Its name; null if there is no leader.', 'coordinator-1')),
  host: nullable(text('Host name or address.', '10.0.0.21')),
  raft_id: nullable(integer('Its number in the group of coordinators.', 2_964_117_402)),
  term: count('Increases with each election. Without a leader, it is the term of the last one.', 4),
  leaderless_since: nullable(text('Since when this gateway has seen no leader; null while it sees one.')),
});
export type LeaderReply = Static<typeof LeaderReply>;

const BusyNode = object('A busy member.', {
  id: text('Its node id.'),
  work: text('The command that it is executing, or another kind of work, such as script or records.'),
  busy_ms: integer('How long it has been busy, in milliseconds.'),
});
const SickNode = object('A sick storage node.', {
  id: text('Its node id.'),
  cause: text('hung-disk, overdue-sync, slow-disk, slow-processor or slow-link.'),
  demoted: flag('Whether it gives up its primaries until it has recovered.'),
  obstacle: text('Why it keeps primaries: disabled, load, moves, unreplicated or no-majority. Otherwise empty.'),
});
const HealthReply = object('The problems that this gateway sees.', {
  state: choice(['ok', 'degraded'], 'degraded if any other field, except busy_nodes, reports a problem.'),
  slow_nodes: nodeIds('Storage nodes that stall, or reply late or not at all.'),
  lagging_replicas: nodeIds('Storage nodes whose replicas lag behind their primaries.'),
  refusing_disks: nodeIds('Storage nodes that cannot write their log.'),
  down_nodes: nodeIds('Storage nodes that have failed or stopped.'),
  missing_coordinators: nodeIds('Coordinators that are down or unreachable.'),
  split: flag('Whether this gateway is cut off from a quorum of coordinators.'),
  busy_nodes: list(BusyNode, 'Members that long work blocks at this moment. Clients wait for them.', []),
  overdue_syncs: nodeIds('Storage nodes that have waited 5 s or more for a sync of their log.'),
  sick_nodes: list(SickNode, 'Storage nodes that are much slower than their peers, or were so recently.', []),
});
export type HealthReply = Static<typeof HealthReply>;

export const ClusterReply = model('Cluster', 'The cluster as this gateway sees it.', {
  id: text('The cluster id, assigned when the cluster was formed.', 'c1f0a2'),
  mode: choice(['standalone', 'cluster'], 'One process, or services over NATS.', 'cluster'),
  state: choice(['ok', 'fail'], 'ok if every partition of the store `default` is served.'),
  refused_stores: list(
    text(),
    'Stores that are unavailable in some partition, because the nodes with their replicas are gone.',
  ),
  rebalance_stopped: flag('If true, only drains move partitions until rebalancing is requested.'),
  health: HealthReply,
  coordinators: choice(
    ['ok', 'degraded', 'no-quorum'],
    'degraded: there is a leader, but a coordinator is down. no-quorum: data is still served, but the cluster configuration cannot change.',
  ),
  leader: LeaderReply,
  table_version: TABLE_VERSION,
  epoch: count('The highest epoch of any partition.', 3),
  partitions: object('Partitions, counted.', {
    total: count('All.', 256),
    served: count('Partitions in which every store is served.', 256),
    unserved: count('Partitions in which some store is not served.'),
    moving: count('Partitions that are moving to another node.'),
    under_replicated: count('Partitions with fewer live owners than the stores require.'),
    changing_owners: count('Partitions whose owners have changed, and that the new owners do not serve yet.'),
  }),
  copies: object('How many owners partitions have.', {
    wanted: count('The highest replication factor of any store.', 1),
    possible: count('The number of owners that is currently possible.', 1),
    shortage: nullable(text('Why `possible` is less than `wanted`; null if it is not.')),
  }),
  nodes: list(NodeReply, 'All members.'),
  absent: list(text(), 'Nodes that are configured as members and have never joined.'),
});
export type ClusterReply = Static<typeof ClusterReply>;

export const PartitionReply = model('Partition', 'A partition.', {
  partition: PARTITION,
  epoch: count('Grows when its owners change.', 3),
  primary: nullable(text('The node that serves it; null if none is reachable.', 'storage-1')),
  owners: list(text(), 'All owners in order. A store with n replicas uses the first n.', ['storage-1']),
  outgoing: list(text(), 'The previous owners, until the current owners serve the partition.'),
  moving_to: nullable(text('The node that is to become an owner.', 'storage-2')),
  replaces: REPLACES,
});
export type PartitionReply = Static<typeof PartitionReply>;

export const PartitionsReply = model('Partitions', 'The partition table.', {
  table_version: count('Its version.', 7),
  partitions: list(PartitionReply, 'By number.'),
});

const RingNode = model('RingNode', 'A storage node’s share of the partitions.', {
  id: NAME,
  zone: ZONE,
  weight: WEIGHT,
  state: text('Its state in the cluster table.', 'up'),
  partitions: count('Replicas that it owns.', 130),
  primaries: count('Partitions that it is the primary of.', 130),
  share: decimal('The ideal number of replicas for its weight, within the limits set by other nodes and zones.', 128),
  deviation: decimal('(partitions - share) / share.', 0.015625),
  primary_deviation: decimal('The deviation, counting only primaries.', 0.015625),
  moves_pending: count('Replicas that are moving, or still have to move, to or from the node.', 2),
});
export const RingReply = model('Ring', 'How evenly the partitions are distributed over the storage nodes.', {
  table_version: TABLE_VERSION,
  partitions: count('All.', 256),
  copies: count('The total number of replicas of all partitions.', 256),
  unowned: count('Partitions without any owner.'),
  load_factor: decimal('The largest ratio of a node’s replicas to its share.', 1.015625),
  standard_deviation: decimal('The standard deviation of the nodes’ differences from their shares, in replicas.', 2),
  max_deviation: decimal('The largest absolute deviation of a node.', 0.015625),
  primary_load_factor: decimal('The largest ratio of a node’s primaries to its share of them.', 1.015625),
  max_primary_deviation: decimal('The largest absolute deviation of a node’s primaries.', 0.015625),
  moves: object('Replicas that move to another node.', {
    active: count('Moves in progress.', 1),
    pending: count('Moves in progress or still to start.', 2),
    done_percent: DONE_PERCENT,
  }),
  nodes: list(RingNode, 'Storage nodes, by name.'),
});
export type RingReply = Static<typeof RingReply>;

const MoveReply = model('Move', 'A partition that is moving to another node.', {
  partition: PARTITION,
  from: text('The source node, which serves the partition.', 'storage-1'),
  to: text('The node that receives a replica.', 'storage-2'),
  replaces: REPLACES,
  bytes: count('Bytes copied, as of the source’s last heartbeat.', 262_144),
  since: time('When this gateway first saw the move.'),
  state: choice(['starting', 'copying'], 'The phase of the move.', 'copying'),
});
export type MoveReply = Static<typeof MoveReply>;

export const MovesReply = model('Moves', 'The partition moves in progress.', {
  moves: list(MoveReply, 'By partition.'),
  done_percent: DONE_PERCENT,
});
export type MovesReply = Static<typeof MovesReply>;

const RepairReply = model(
  'Repair',
  'The progress of a storage node in comparing the shards that it leads with their other replicas.',
  {
    node: NAME,
    state: choice(
      ['comparing', 'idle', 'silent'],
      'The state of the repair; silent means that the node did not reply.',
    ),
    store: nullable(text('The store being repaired; null for all stores.')),
    passes: count('Passes begun since the node started.', 3),
    shards: count('Replicated shards that the node leads. A shard is one partition of one store.', 86),
    shards_done: count('Shards that were compared or skipped.', 12),
    shards_skipped: count('Shards postponed to the next pass, because an owner was down or not replicating.'),
    compared: count('Entries that are identical on all replicas.', 120_000),
    different: count('Entries that differed.', 1),
    healed: count('Differing entries that were repaired.', 1),
    unhealed: count('Entries that could not be repaired. The log of the node has instructions.'),
  },
);
export type RepairReply = Static<typeof RepairReply>;

export const RepairsReply = model('Repairs', 'The progress of repairs.', {
  nodes: list(RepairReply, 'Storage nodes.'),
});
export type RepairsReply = Static<typeof RepairsReply>;

const EventReply = model('Event', 'A cluster event.', {
  index: count('Grows by one with each event.', 2),
  time: time('When it was decided.'),
  name: text('In the past tense, such as NodeJoined.', 'NodeDraining'),
  fields: dictionary(text(), 'The details of the event.', { nodeId: 'storage-1' }),
});
export const EventsReply = model('Events', 'Events that the coordinators retain.', {
  first_index: count('The index of the oldest retained event; 0 if there is none.', 1),
  last_index: count('The index of the newest event; 0 if there is none.', 2),
  events: list(EventReply, 'The oldest first.'),
});
export type EventsReply = Static<typeof EventsReply>;

const SettingReply = model('Setting', 'A setting.', {
  path: text('As in the configuration file.', 'logging.level'),
  value: text('Its value as a text; `***` in place of a secret.', 'DEBUG'),
  default: text('The default value.', 'INFO'),
  runtime: flag('Whether it may be changed while the services run.', true),
  origin: text(
    'Where the value was set: a line of a file, a variable, a flag, `default` or `changed at run time`.',
    'changed at run time',
  ),
});
export type SettingReply = Static<typeof SettingReply>;

export const SettingsReply = model('Settings', 'Settings.', { settings: list(SettingReply, 'One item per setting.') });
export type SettingsReply = Static<typeof SettingsReply>;
