/** Batches give the same replies, events and counters as single commands, however the input is cut and interleaved. */
import { storeFromPreset } from '#libs/control/cluster';
import fc from 'fast-check';
import { encodeCommand } from '#libs/protocol/resp';
import { explorationSize } from '../../../../test/support/long-run.js';
import { standalone } from './standalone.support.spec.js';
import { Cluster } from './whole-stack.support.spec.js';

/** `#` stands for the client's number. Clients share no key, so the order among them does not matter. */
const COMMANDS = [
  'get a#',
  'get b#',
  'set a# 1',
  'set b# text',
  'set a# 7 get',
  `set b# ${'v'.repeat(100_000)}`,
  `set b# ${'w'.repeat(140_000)}`,
  'setrange b# 600000 x',
  'incr a#',
  'incr b#',
  'append a# 1',
  'getdel b#',
  'del a#',
  'del a# b#',
  'mget a#',
  'mget a# b#',
  'mset a# 3',
  'mset a# 4 b# 5',
  'rename a# b#',
  'rpush l# x y',
  'lpop l#',
  'lrange l# 0 -1',
  'lpush a# x',
  `hset h# ${Array.from({ length: 80 }, (_, i) => `f${i} ${i}`).join(' ')}`,
  'hgetall h#',
  'consistency quorum get a#',
  'get',
  'nosuch',
  'ping',
  'select 0',
  'select 1',
  'client reply skip',
  'client reply off',
  'client reply on',
  'watch a#',
  'multi',
  'multi now',
  'discard',
  'exec',
  'eval return(redis.call("get",KEYS[1])) 1 a#',
];

const command = fc.constantFrom(...COMMANDS);
const queued = fc.oneof(
  { arbitrary: fc.constantFrom(...COMMANDS.slice(0, 5), 'incr a#', 'incr b#', 'rpush l# x y'), weight: 5 },
  command,
);
const transaction = fc.array(queued, { maxLength: 4 }).map((commands) => ['multi', ...commands, 'exec']);
const single = command.map((line) => [line]);

const step = fc.record({
  client: fc.nat(2),
  commands: fc.array(fc.oneof(single, single, transaction), { maxLength: 10 }).map((groups) => groups.flat()),
  isInline: fc.boolean(),
  cut: fc.nat(200),
  endsTurn: fc.boolean(),
});

function start(isCluster, isBatched) {
  const options = {
    partitionCount: 4,
    sharesCalls: isBatched,
    storage: { lookAheadStoreBytes: isBatched ? 0 : Infinity },
  };
  if (!isCluster) return standalone(options);
  const cluster = new Cluster({ ...options, stores: [storeFromPreset('general', { name: 'default', replicas: 3 })] });
  const gateway = cluster.addGateway();
  cluster.advance(3_000);
  return { cluster, gateway };
}

/** The features that examine each command or reply. `watcher` receives what they report. */
const FEATURES = {
  'no feature': () => undefined,
  'ACL rules': (clients, watcher) => {
    expect(watcher.call('acl setuser limited on nopass ~a* ~l* +@all -append')).toBe('+OK\r\n');
    for (const client of clients.slice(1)) expect(client.call('auth limited any')).toBe('+OK\r\n');
  },
  tracking: (clients, watcher) => {
    watcher.call('subscribe __redis__:invalidate');
    for (const client of clients)
      expect(client.call(`client tracking on redirect ${watcher.session.id}`)).toBe('+OK\r\n');
  },
  'no tickets': (_clients, _watcher, gateway) => {
    const { extensions } = gateway['parts'].member;
    extensions.limits = { ...extensions.limits, maxPauseMs: 0 };
  },
  MONITOR: (_, watcher) => expect(watcher.call('monitor')).toBe('+OK\r\n'),
};

/** Returns the monitored commands without their times, or the invalidated keys, in an order that ignores interleaving. */
function reportsIn(text: string) {
  const commands = [...text.matchAll(/\+[\d.]+ (\[.{1,200})/g)].map(([, line]) => line);
  return [...commands, ...new Set(text.match(/(?<=\n)[abhl]\d(?=\r)/g))].toSorted();
}

function run(steps, { isCluster, feature }, isBatched) {
  const { cluster, gateway } = start(isCluster, isBatched);
  const clients = [0, 1, 2].map(() => cluster.client());
  // A pipelined write decides how later MGETs are split, so both runs begin with one.
  for (const client of clients) client.call('del a b c', 'del a b c');
  const watcher = cluster.client();
  clients[2].call('hello 3');
  FEATURES[feature](clients, watcher, gateway);
  cluster.advance(500);
  for (const { client, commands, isInline, cut, endsTurn } of steps) {
    const lines = commands.map((command) => command.replaceAll('#', String(client)));
    const requests = lines.map((line) =>
      isInline && /^[\w ]{1,99}$/.test(line) ? Buffer.from(`${line}\r\n`) : encodeCommand(line.split(' ')),
    );
    // A reused buffer is never a Buffer, whose `slice` does not copy.
    const bytes = new Uint8Array(Buffer.concat(requests));
    for (const chunk of isBatched
      ? [bytes.subarray(0, cut), bytes.subarray(cut)]
      : requests.map((each) => new Uint8Array(each))) {
      gateway.sockets.onData(clients[client].session, chunk);
      // A listener reuses its buffer.
      chunk.fill(0);
      if (!isBatched) cluster.network.settle();
    }
    if (endsTurn) cluster.network.settle();
  }
  cluster.advance(500);
  const { requests, errors, errorReplies, localCalls } = gateway.statistics;
  const nodes = [...cluster.storage.values()].map(({ host }) => {
    const { hits, misses, events, operations } = host.statistics;
    return { hits, misses, events, operations };
  });
  // A last write to every key makes the gateway report all keys that are still tracked.
  if (feature === 'tracking') {
    cluster.client().call(...[...'abhl'].flatMap((name) => [0, 1, 2].map((client) => `set ${name}${client} end`)));
    cluster.advance(500);
  }
  const reports = reportsIn(watcher.socket.take());
  const replies = clients.map(({ socket }) =>
    socket.take().replace(/v{100,}|w{100,}|[^ -~]{100,}/g, (all) => `<${all.length}>`),
  );
  const codes = errorReplies.all();
  // A transaction of one partition counts as `cross_partition` if it shares the commit of such a one.
  const committed = (kind, scope) => gateway.statistics.transactions.count(kind, scope, 'committed');
  const transactions = ['multi', 'script'].map((kind) => committed(kind, 'local') + committed(kind, 'cross_partition'));
  const counts = clients.map(({ session }) => session.totalCommands);
  return {
    localCalls,
    seen: { replies, requests, errors, codes, transactions, counts, nodes, reports },
  };
}

const SETUPS = [false, true].flatMap((isCluster) => Object.keys(FEATURES).map((feature) => ({ isCluster, feature })));

it.each(SETUPS)('gives the same results in batches as one by one, with $feature (cluster: $isCluster)', (setup) => {
  let [answered, reported] = [0, 0];
  fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 25 }), (steps) => {
      const { seen, localCalls } = run(steps, setup, true);
      answered += localCalls;
      reported += seen.reports.length;
      expect(seen).toEqual(run(steps, setup, false).seen);
    }),
    {
      numRuns: explorationSize(setup === SETUPS[0] ? { short: 10, long: 500 } : { short: 1, long: 50 }),
      endOnFailure: true,
    },
  );
  if (setup === SETUPS[0]) expect(answered).toBeGreaterThan(30);
  expect(reported > 0).toBe(['tracking', 'MONITOR'].includes(setup.feature));
});
