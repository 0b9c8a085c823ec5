/** Batches give the same replies, events and counters as single commands, however the input is cut and interleaved. */
import fc from 'fast-check';
import { encodeCommand } from '#libs/protocol/resp';
import { explorationSize } from '../../../../test/support/long-run.js';
import { standalone } from './standalone.support.spec.js';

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

function run(steps, isBatched) {
  const { cluster, gateway, storage } = standalone({
    partitionCount: 4,
    sharesCalls: isBatched,
    storage: { lookAheadStoreBytes: isBatched ? 0 : Infinity },
  });
  const clients = [0, 1, 2].map(() => cluster.client());
  clients[2].call('hello 3');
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
  const { hits, misses, events, operations } = storage.statistics;
  const replies = clients.map(({ socket }) =>
    socket.take().replace(/v{100,}|w{100,}|[^ -~]{100,}/g, (all) => `<${all.length}>`),
  );
  const codes = errorReplies.all();
  const transactions = ['multi', 'script'].map((kind) =>
    gateway.statistics.transactions.count(kind, 'local', 'committed'),
  );
  const counts = clients.map(({ session }) => session.totalCommands);
  return {
    localCalls,
    seen: { replies, requests, errors, codes, transactions, counts, hits, misses, events, operations },
  };
}

it('gives the same results in batches as one by one', () => {
  let answered = 0;
  fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 25 }), (steps) => {
      const { seen, localCalls } = run(steps, true);
      answered += localCalls;
      expect(seen).toEqual(run(steps, false).seen);
    }),
    { numRuns: explorationSize({ short: 10, long: 500 }) },
  );
  expect(answered).toBeGreaterThan(30);
});
