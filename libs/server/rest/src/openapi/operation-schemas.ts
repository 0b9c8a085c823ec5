/** The schemas of operator actions on the cluster: moves, replica comparisons and events. */
import { DONE_PERCENT } from './ring-schemas.js';
import { choice, count, KEY_FIELDS, list, nullable, object, schemaRef, text } from './schema-parts.js';

export const OPERATION_SCHEMAS = {
  Move: object('A partition that is moving to another node.', {
    partition: count('The partition number.'),
    from: text('The source node, which serves the partition.'),
    to: text('The node that receives a replica.'),
    replaces: nullable('string', 'The owner that the target node replaces; null if the target is an additional owner.'),
    bytes: count('Bytes copied, as of the source’s last heartbeat.'),
    since: { type: 'string', format: 'date-time', description: 'When this gateway first saw the move.' },
    state: choice(['starting', 'copying'], 'The phase of the move.'),
  }),
  Moves: object(
    'The partition moves in progress.',
    { moves: list(schemaRef('Move'), 'By partition.'), done_percent: DONE_PERCENT },
    ['done_percent'],
  ),
  Repair: object('The progress of a storage node in comparing the shards that it leads with their other replicas.', {
    node: text('Its name.'),
    state: choice(
      ['comparing', 'idle', 'silent'],
      'The state of the repair; silent means that the node did not reply.',
    ),
    store: nullable('string', 'The store being repaired; null for all stores.'),
    passes: count('Passes begun since the node started.'),
    shards: count('Replicated shards that the node leads. A shard is one partition of one store.'),
    shards_done: count('Shards that were compared or skipped.'),
    shards_skipped: count('Shards postponed to the next pass, because an owner was down or not replicating.'),
    compared: count('Entries that are identical on all replicas.'),
    different: count('Entries that differed.'),
    healed: count('Differing entries that were repaired.'),
    unhealed: count('Entries that could not be repaired. The log of the node has instructions.'),
  }),
  Repairs: object('The progress of repairs.', { nodes: list(schemaRef('Repair'), 'Storage nodes.') }),
  Event: object('A cluster event.', {
    index: count('Grows by one with each event.'),
    time: { type: 'string', format: 'date-time', description: 'When it was decided.' },
    name: text('In the past tense, such as NodeJoined.'),
    fields: { type: 'object', additionalProperties: { type: 'string' }, description: 'The details of the event.' },
  }),
  Events: object('Events that the coordinators retain.', {
    first_index: count('The index of the oldest retained event; 0 if there is none.'),
    last_index: count('The index of the newest event; 0 if there is none.'),
    events: list(schemaRef('Event'), 'The oldest first.'),
  }),
  HotKey: object('A key that is requested often.', {
    ...KEY_FIELDS,
    store: text('Its store.'),
    database: count('Its database.'),
    node: nullable('string', 'The primary of its partition; null if there is none.'),
    requests: count('The estimated number of requests.'),
    requests_per_second: count('The estimated rate.'),
  }),
  NodeState: {
    ...object('The state of a process and of its hosts.', { node: text('The node id.'), role: text('Its role.') }),
    additionalProperties: {},
  },
  Profile: {
    type: 'object',
    description: 'The contents of a `.cpuprofile` or `.heapprofile` file for Chrome DevTools.',
    additionalProperties: {},
  },
  StoreAdvice: object('The TOGETHER prefixes that a store should add.', {
    store: text('The name of the store.'),
    prefixes: list(text('A prefix. The empty one stands for the whole store.'), 'The most useful first.'),
    transactions: count('The recent transactions and scripts that they would keep in one partition.'),
    crossing_transactions: count('All recent ones that crossed partitions.'),
    keys: count('The estimated number of keys with these prefixes.'),
    bytes: count('The estimated size of one replica of those keys.'),
    command: text('The command that adds the prefixes.'),
    not_automatic: text('Why the cluster has not added them by itself.'),
  }),
  Advice: object('The key prefixes to keep together.', {
    advice: list(schemaRef('StoreAdvice'), 'At most one per store.'),
  }),
  HotKeys: object('The most requested keys.', { keys: list(schemaRef('HotKey'), 'Most requested first.') }),
} as const;
