/** The replies of the diagnostic routes. Only the OpenAPI document loads this module; other code uses its types. */
import {
  count,
  dictionary,
  encoding,
  having,
  KEY_FIELDS,
  list,
  model,
  nullable,
  object,
  type Static,
  text,
  unchecked,
} from '../http/schema.js';

const SlowRequestReply = object('A slow request.', {
  id: count('The id of the entry.', 7),
  time: text('When the request ended, in ISO 8601, to the second.', '2026-01-05T10:00:00.000Z'),
  duration_us: count('Microseconds, measured at the gateway.', 468_437),
  arguments: list(text('An argument, cut at 128 bytes.'), 'The command and its arguments.', ['set', 'user:7', 'ada']),
  encoding: encoding('The encoding of the arguments: base64 if any of them is not UTF-8.'),
  client_address: text('`internal:0` for a REST request.', '10.0.0.9:51234'),
  client_name: nullable(text('The name that the client set.', 'checkout')),
  gateway: nullable(text('The gateway that received the request.', 'gateway-1')),
  node: nullable(text('The storage node that served it.', 'storage-3')),
  store: nullable(text('The store.', 'default')),
  trace_id: nullable(text('Null if the request was not traced.', '2018962c31dd54599bdbd51490835075')),
  error: nullable(text('The error code, if the request failed.')),
});
export type SlowRequestReply = Static<typeof SlowRequestReply>;

export const SlowLogReply = model('SlowLog', 'The slow requests of all gateways.', {
  entries: list(SlowRequestReply, 'Newest first.'),
  trace_url: nullable(text('The setting `http.trace_url`. Replace `{trace_id}` in it to link to a trace.')),
});
export type SlowLogReply = Static<typeof SlowLogReply>;

const CommandLatencyReply = object('A command that has been called.', {
  command: text('Its name.', 'get'),
  calls: count('Calls since the gateways started, or since CONFIG RESETSTAT.', 12),
  buckets: list(
    object('A bucket.', { le_us: count('A power of two.', 256), count: count('Calls that took at most `le_us`.', 12) }),
    'Cumulative, in ascending order. Empty buckets are left out.',
  ),
});
export type CommandLatencyReply = Static<typeof CommandLatencyReply>;

export const LatenciesReply = model(
  'Latencies',
  'Histograms of command times, summed over all gateways. Overlapping commands share the time.',
  { commands: list(CommandLatencyReply, 'In no particular order.') },
);

const HotKeyReply = model('HotKey', 'A key that is requested often.', {
  ...KEY_FIELDS,
  store: text('Its store.', 'default'),
  database: count('Its database.'),
  node: nullable(text('The primary of its partition; null if there is none.', 'storage-1')),
  requests: count('The estimated number of requests.', 90_000),
  requests_per_second: count('The estimated rate.', 1_000),
});
export type HotKeyReply = Static<typeof HotKeyReply>;

export const HotKeysReply = model('HotKeys', 'The most requested keys.', {
  keys: list(HotKeyReply, 'Most requested first.'),
});

const StoreAdvice = model('StoreAdvice', 'The TOGETHER prefixes that a store should add.', {
  store: text('The name of the store.', 'default'),
  prefixes: list(text('A prefix. The empty one stands for the whole store.'), 'The most useful first.', ['shop:']),
  transactions: count('The recent transactions and scripts that they would keep in one partition.', 2_400),
  crossing_transactions: count('All recent ones that crossed partitions.', 2_500),
  keys: count('The estimated number of keys with these prefixes.', 110),
  bytes: count('The estimated size of one replica of those keys.', 48_000),
  command: text('The command that adds the prefixes.', 'STORE ALTER default TOGETHER bull: TOGETHER shop:'),
  not_automatic: text(
    'Why the cluster has not added them by itself.',
    'it would end the history of those keys, which needs FORCE',
  ),
});
export const AdviceReply = model('Advice', 'The key prefixes to keep together.', {
  advice: list(StoreAdvice, 'At most one per store.'),
});

const NODE_FIELDS = { node: text('The node id.', 'storage-1'), role: text('Its role.', 'storage-node') };
export const NodeStateReply = having(model('NodeState', 'The state of a process and of its hosts.', NODE_FIELDS), {
  additionalProperties: {},
});

export const ProfileReply = having(
  dictionary(unchecked({}), 'The contents of a `.cpuprofile` or `.heapprofile` file for Chrome DevTools.'),
  { $id: 'Profile', example: { nodes: [], startTime: 0, endTime: 0, samples: [], timeDeltas: [] } },
);
