// The coordinator without faults: its round trips, contention, bounds and traces.
import { hexText } from '#libs/foundation/kernel';
import { encodeUnresolved, subjectsOf } from '#libs/protocol/wire';
import { GATEWAY_DEFAULTS } from '../context/options.js';
import { bulk, coordinatorRig, execReply, multi, sharedRig } from './coordinator-rig.support.spec.js';
import { MAX_RUNNING_TRANSACTIONS } from './commit/cross-partition.js';

const withLimits = (limits) => ({ gateway: { transactions: { ...GATEWAY_DEFAULTS.transactions, ...limits } } });

const rig = sharedRig();

describe('the requests of a transaction', () => {
  it('are one round of run, a prepare and a commit before the reply', () => {
    const { cluster, keys, requests, interceptOnce, release, leftovers } = rig();
    const [a, b] = keys;
    interceptOnce('resolve', 'keep');
    const reply = cluster.client().call(...multi(`SET ${b} 1`, `INCR ${a}`, `INCR ${b}`, `LPOP ${a}`, `GET ${a}`));
    expect(execReply(reply)).toMatch(/^\*5\r\n\+OK\r\n:1\r\n:2\r\n-WRONGTYPE .*\r\n\$1\r\n1\r\n$/);
    expect(requests()).toEqual(['run@one', 'run@one', 'prepare@quorum', 'commit@quorum', 'resolve@quorum']);
    release();
    expect(leftovers()).toEqual([]);
  });

  it.each([
    ['reads only', 'one', ['GET', 'GET'], ['release@one', 'release@one']],
    ['reads only', 'quorum', ['GET', 'GET'], ['release@quorum', 'release@quorum']],
    ['writes one partition', 'one', ['GET', 'INCR'], ['release@one', 'commit@one']],
    ['writes two partitions', 'all', ['INCR', 'INCR'], ['prepare@all', 'commit@all', 'resolve@quorum', 'forget@one']],
  ])('of one that %s at %s have the levels that it needs', (_, level, names, expected) => {
    const { cluster, keys, requests, leftovers } = rig();
    const client = cluster.client();
    client.call(`CONSISTENCY ${level}`);
    client.call(...multi(...names.map((name, i) => `${name} ${keys[i]}`)));
    expect([requests(), leftovers()]).toEqual([['run@one', 'run@one', ...expected], []]);
  });

  it('keep the order of commands around one that spans partitions', () => {
    const { cluster, keys, valuesOf } = rig();
    const [a, b, c] = keys;
    const commands = [`SET ${a} 1`, `RENAME ${a} ${b}`, `INCR ${b}`, `MGET ${a} ${b}`, 'DBSIZE', `SET ${c} 3`];
    expect(execReply(cluster.client().call(...multi(...commands)))).toBe(
      `*6\r\n+OK\r\n+OK\r\n:2\r\n*2\r\n${bulk(null)}${bulk(2)}:1\r\n+OK\r\n`,
    );
    expect(valuesOf(a, b, c)).toEqual([null, '2', '3']);
  });

  it.each([false, true])('check a watched key in a partition without commands (changed: %s)', (isChanged) => {
    const { cluster, keys, valuesOf, leftovers } = rig();
    const [a, b, watched] = keys;
    const client = cluster.client();
    client.call(`WATCH ${watched}`);
    if (isChanged) cluster.client('g2').call(`SET ${watched} 1`);
    const reply = execReply(client.call(...multi(`INCR ${a}`, `INCR ${b}`)));
    expect([reply, valuesOf(a, b)]).toEqual(isChanged ? ['*-1\r\n', [null, null]] : ['*2\r\n:1\r\n:1\r\n', ['1', '1']]);
    expect(leftovers()).toEqual([]);
  });

  it('are not sent for a report that names an unknown partition, or is malformed', () => {
    const { cluster, gateways, requests } = rig();
    const report = encodeUnresolved({ storeId: 0, id: 'x', home: 0, participants: [999], isDecided: true });
    const bus = cluster.network.bus();
    for (const frame of [report, report.subarray(0, 10)]) bus.publish(subjectsOf('t').unresolvedTransactions, frame);
    cluster.network.settle();
    expect([requests(), gateways[0].statistics.malformedFrames]).toEqual([[], 1]);
  });
});

describe('contention', () => {
  it('lets many clients at two gateways transfer between three keys without an error', () => {
    const { cluster, keys, until, valuesOf, leftovers, gateways } = rig();
    const clients = Array.from({ length: 24 }, (_, i) => ({ ...cluster.client(`g${1 + (i % 2)}`), replies: '' }));
    const expected = [0, 0, 0];
    clients.forEach((client, i) => {
      for (let round = 0; round < 5; round++) {
        const from = (i + round) % 3;
        const to = (from + 1 + ((i >> 1) % 2)) % 3;
        expected[from] -= i;
        expected[to] += i;
        client.post(...multi(`DECRBY ${keys[from]} ${i}`, `INCRBY ${keys[to]} ${i}`));
      }
    });
    const ended = (client) => (client.replies += client.socket.take()).match(/^(\*2|-)/gm)?.length ?? 0;
    until(() => clients.every((client) => ended(client) === 5));
    expect(clients.filter(({ replies }) => /^-/m.test(replies))).toEqual([]);
    // The last shared commits send their `forget` a little later.
    cluster.advance(50);
    expect([valuesOf(...keys), leftovers()]).toEqual([expected.map(String), []]);
    expect(Math.max(...gateways.map(({ statistics }) => statistics.transactions.retries.conflict))).toBeGreaterThan(0);
  });

  /** An older transaction at g2 holds the first two keys, and does not get its replies. */
  function blockedByOlder() {
    const held = coordinatorRig();
    const [a, b] = held.keys;
    held.intercept(({ kind, gateway }) => (kind === 're:run' && gateway === 'g2' ? 'keep' : 'deliver'));
    held.cluster.client('g2').call(...multi(`INCR ${a}`, `INCR ${b}`));
    held.cluster.advance(5);
    held.seen.length = 0;
    return held;
  }

  it('makes a younger transaction wait at the node, without locks and with its WATCH intact', () => {
    const { cluster, keys, seen, release, statistics, valuesOf } = blockedByOlder();
    const [, b, c] = keys;
    const client = cluster.client();
    client.call(`WATCH ${c}`);
    client.post(...multi(`INCR ${c}`, `INCR ${b}`));
    cluster.advance(500);
    const runs = seen.filter(({ kind, gateway }) => kind === 'run' && gateway === 'g1');
    expect(runs.map(({ request }) => request.holdsNoLocks)).toEqual([false, false, true]);
    expect(new Set(runs.map(({ request }) => request.startedAtMs)).size).toBe(1);
    expect(valuesOf(c)).toEqual([null]);
    release();
    expect([execReply(client.socket.take()), statistics.retries]).toEqual([
      '*2\r\n:1\r\n:2\r\n',
      { conflict: 1, failure: 0 },
    ]);
  });

  it('keeps the drafts of a transaction alive while it waits for another partition', () => {
    const { cluster, keys, partitionOf, intercept, release, leftovers, statistics } = coordinatorRig();
    const [a, b] = keys;
    const client = cluster.client();
    intercept(({ kind, partition }) => (kind === 'run' && partition === partitionOf(b) ? 'keep' : 'deliver'));
    client.post(...multi(`INCR ${a}`, `INCR ${b}`));
    cluster.advance(1_800);
    expect(leftovers()).toEqual([expect.stringMatching(/^draft/)]);
    release();
    expect([execReply(client.socket.take()), statistics.retries.failure]).toEqual(['*2\r\n:1\r\n:1\r\n', 0]);
  });
});

describe('the bounds of the coordinator', () => {
  it('abort a transaction whose replies exceed the size limit', () => {
    const { cluster, keys, valuesOf, leftovers } = coordinatorRig(withLimits({ maxBytes: 4_096 }));
    const [a, b] = keys;
    const client = cluster.client();
    client.call(`SET ${a} ${'x'.repeat(3_000)}`);
    const reply = execReply(client.call(...multi(`INCR ${b}`, `GET ${a}`, `GET ${a}`)));
    expect([reply, valuesOf(b), leftovers()]).toEqual([expect.stringMatching(/^-ERR .*max_bytes/), [null], []]);
  });

  it('let transactions finish through a router with few slots', () => {
    const { cluster, keys, until, valuesOf, leftovers } = coordinatorRig({ gateway: { maxInFlightOperations: 4 } });
    const names = [0, 1, 2, 3].map((i) => keys.map((key) => `{${key}}${i}`));
    const clients = names.map((own) => ({ ...cluster.client(), own, replies: '' }));
    for (const { post, own } of clients) post(...multi(...own.map((key) => `INCR ${key}`)));
    until(
      () => clients.every((each) => execReply((each.replies += each.socket.take())) !== '') && leftovers().length === 0,
    );
    expect(new Set(clients.map(({ replies }) => execReply(replies)))).toEqual(new Set(['*3\r\n:1\r\n:1\r\n:1\r\n']));
    expect(new Set(valuesOf(...names.flat()))).toEqual(new Set(['1']));
  });

  it("queue a store's transactions beyond those that may run at once, but not those of another store", () => {
    const { cluster, keys, seen, intercept, release, statistics } = coordinatorRig({ store: { replicas: 1 } });
    const other = cluster.client();
    other.post('STORE CREATE other');
    cluster.advance(2_000);
    expect([other.socket.take(), other.call('SELECT other')]).toEqual(['+OK\r\n', '+OK\r\n']);
    const count = MAX_RUNNING_TRANSACTIONS + 5;
    intercept(() => 'keep');
    for (let i = 0; i < count; i++)
      cluster.client().post('CLIENT CAPA ABORT-ON-ERROR', ...multi(`GET {${keys[0]}}${i}`, `GET {${keys[1]}}${i}`));
    cluster.network.settle();
    expect(new Set(seen.map(({ request }) => request.id)).size).toBe(MAX_RUNNING_TRANSACTIONS);
    other.call(...multi(`GET ${keys[0]}`, `GET ${keys[1]}`));
    expect(new Set(seen.map(({ request }) => request.id)).size).toBe(MAX_RUNNING_TRANSACTIONS + 1);
    release();
    expect(statistics.count('multi', 'cross_partition', 'committed')).toBe(count + 1);
  });
});

describe('a followed transaction', () => {
  it('has a span for each phase, with the storage operations below it', () => {
    const { cluster, keys, primaryOf } = coordinatorRig({ isTraced: true });
    const { telemetry } = cluster;
    const [a, b] = keys;
    const client = cluster.client();
    client.call('MULTI', `INCR ${a}`, `INCR ${b}`);
    telemetry.spans.length = 0;
    telemetry.isSampling = true;
    client.call('EXEC');
    const childrenOf = ({ context }) =>
      telemetry.spans.filter(
        ({ parent }) => parent !== undefined && hexText(parent.spanId) === hexText(context.spanId),
      );
    const phases = childrenOf(telemetry.spans.find(({ name }) => name === 'EXEC')!);
    const [home, participant] = [a, b].map((key) => `send ${primaryOf(key)}`);
    expect(phases.map((phase) => [phase.name, ...childrenOf(phase).map(({ name }) => name)])).toEqual([
      ['transaction.run', home, participant],
      ['transaction.prepare', participant],
      ['transaction.commit', home],
      ['async', 'transaction.resolve'],
    ]);
    expect(childrenOf(childrenOf(phases[3])[0]).map(({ name }) => name)).toEqual(['storage.operation']);
    expect(childrenOf(childrenOf(phases[2])[0]).map(({ name }) => name)).toEqual(['storage.operation']);
    expect(telemetry.spans.filter(({ isEnded, error }) => !isEnded || error !== undefined)).toEqual([]);
  });

  it('names the phase of each hop in EXPLAIN', () => {
    const { cluster, keys } = rig();
    const client = cluster.client();
    client.call(`SET ${keys[0]} 1`);
    const reply = client.call(`EXPLAIN RENAME ${keys[0]} ${keys[1]}`);
    const phases = Array.from(reply.matchAll(/phase\r\n\$\d+\r\n(\w+)/g), ([, phase]) => phase);
    expect([...new Set(phases)]).toEqual(['run', 'prepare', 'commit']);
    expect(reply).not.toContain('no reply');
  });
});
