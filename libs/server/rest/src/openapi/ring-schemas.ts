import { count, decimal, list, object, schemaRef, text } from './schema-parts.js';

export const DONE_PERCENT = count(
  'The share of the rebalance that is done, from 0 to 99. Absent if none is in progress.',
);

/** The schemas of the report on how evenly partitions are distributed. */
export const RING_SCHEMAS = {
  RingNode: object('A storage node’s share of the partitions.', {
    id: text('Its name.'),
    zone: text('Its failure zone.'),
    weight: decimal('Its share of the partitions, relative to others.'),
    state: text('Its state in the cluster table.'),
    partitions: count('Replicas that it owns.'),
    primaries: count('Partitions that it is the primary of.'),
    share: decimal('The ideal number of replicas for its weight, within the limits set by other nodes and zones.'),
    deviation: decimal('(partitions - share) / share.'),
    primary_deviation: decimal('The deviation, counting only primaries.'),
    moves_pending: count('Replicas that are moving, or still have to move, to or from the node.'),
  }),
  Ring: object('How evenly the partitions are distributed over the storage nodes.', {
    table_version: count('Version of the partition table.'),
    partitions: count('All.'),
    copies: count('The total number of replicas of all partitions.'),
    unowned: count('Partitions without any owner.'),
    load_factor: decimal('The largest ratio of a node’s replicas to its share.'),
    standard_deviation: decimal('The standard deviation of the nodes’ differences from their shares, in replicas.'),
    max_deviation: decimal('The largest absolute deviation of a node.'),
    primary_load_factor: decimal('The largest ratio of a node’s primaries to its share of them.'),
    max_primary_deviation: decimal('The largest absolute deviation of a node’s primaries.'),
    moves: object(
      'Replicas that move to another node.',
      {
        active: count('Moves in progress.'),
        pending: count('Moves in progress or still to start.'),
        done_percent: DONE_PERCENT,
      },
      ['done_percent'],
    ),
    nodes: list(schemaRef('RingNode'), 'Storage nodes, by name.'),
  }),
};
