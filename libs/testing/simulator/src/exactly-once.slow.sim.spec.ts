// Clients that never retry pipeline plain commands through failovers and lost messages.
import { mock } from 'node:test';
import { RepeatedWrites } from '#libs/durability/conflicts';
import { replyLength } from '#libs/protocol/resp';
import { explorationSize } from '../../../../test/support/long-run.js';
import { CountedWrites, type Pipeline } from '../../../../test/support/counted-writes.js';
import { SHARED_SCRIPTS } from '../../../../test/support/shared-scripts.js';
import { SimConnection } from './sim-connection.js';
import { useScripts } from './sim-scripts.js';
import { Stage } from './stage.js';

const NODES = ['st1', 'st2', 'st3'];
/** The seed of CI has clocks that jump. */
const SEEDS = explorationSize({ short: [3], long: [1, 2, 3, 4, 5, 6, 7, 8] });
const LIMIT_MS = 300_000;
const HOUR_MS = 3_600_000;
/** The clocks of each seed: one node's is an hour ahead or behind, or some jump by hours during each fault. */
const CLOCKS = ['right', 'ahead', 'behind', 'stepping'];
const SETTINGS = {
  lateStorageNodes: 0,
  partitionCount: 8,
  replicas: 3,
  storageSync: 'always',
  maxPauseMs: 8_000,
} as const;

const FAULTS = {
  kill(world: World, node: string) {
    world.cluster.crash(node);
    world.wait(world.cluster.rng.pick([50, 1_500]));
    world.cluster.machine(node).start();
  },
  freeze(world: World, node: string) {
    world.cluster.machine(node).process.pause(world.cluster.rng.pick([500, 1_500]));
  },
  /** The node keeps executing commands that reach no replica, and later returns with them. */
  mute({ cluster }: World, node: string) {
    cluster.network.interfere = ({ from }) => ({ drop: from === node });
    cluster.queue.after(1_500, () => (cluster.network.interfere = undefined));
  },
  /** The replicas get the writes, and the gateways no replies. */
  killAfterReplicating(world: World, node: string) {
    world.cluster.network.interfere = ({ from, to }) => ({ drop: from === node && to.startsWith('gw') });
    world.wait(10);
    world.cluster.network.interfere = undefined;
    FAULTS.kill(world, node);
  },
  reconnect({ cluster }: World, node: string) {
    const machine = cluster.machine(cluster.rng.pick([node, 'gw1']));
    machine.disconnect();
    cluster.queue.after(30, () => machine.reconnect());
  },
  loseFrames({ cluster }: World) {
    cluster.network.quality.dropRate = 0.2;
    cluster.queue.after(10, () => (cluster.network.quality.dropRate = 0));
  },
};

class World extends Stage {
  unanswered = 0;

  wait(ms: number) {
    this.cluster.runUntil(() => false, ms);
  }

  settle() {
    this.demand(
      this.cluster.runUntil(() => this.unanswered === 0, 20_000),
      'a pipeline has no replies',
    );
  }

  /** Returns a function that sends a pipeline. Several may be in flight. */
  open(gateway: string, port: number) {
    const { process, sockets } = this.cluster.machine(gateway);
    const [pipelines, replies]: [Pipeline[], Uint8Array[]] = [[], []];
    let input = Buffer.alloc(0);
    const onBytes = (bytes: Uint8Array) => {
      input = Buffer.concat([input, bytes]);
      for (
        let length;
        input.length > 0 && (length = replyLength(input, 0, input.length)) > 0;
        input = input.subarray(length)
      ) {
        const isPush = input[0] === 0x3e;
        if (isPush || replies.push(input.subarray(0, length)) < pipelines[0].count) continue;
        pipelines.shift().check(replies.splice(0));
        this.unanswered--;
      }
    };
    const onClosed = () => this.cluster.find('a connection was closed');
    const connection = new SimConnection(process, sockets, this.cluster.rng.fork(`raw ${port}`), port, {
      onBytes,
      onClosed,
    });
    return (pipeline: Pipeline) => {
      this.unanswered++;
      pipelines.push(pipeline);
      connection.send(new Uint8Array(pipeline.bytes));
    };
  }
}

function run(
  seed: number,
  consistency: 'ONE' | 'QUORUM',
  { faults = Object.values(FAULTS), sabotage = {}, clocks = 'right' } = {},
) {
  const world = new World(
    seed,
    { ...SETTINGS, consistency, tuning: { checkpointBytes: 200_000, retentionBytes: 400_000, backlogBytes: 400_000 } },
    sabotage,
  );
  const { cluster } = world;
  const setClock = (machine: string, hours: number) => cluster.machine(machine).setWallOffset(hours * HOUR_MS);
  const stepClock = () => setClock(cluster.rng.pick([...NODES, 'gw1']), cluster.rng.pick([-5, -1, 0, 1, 5]));
  if (clocks === 'ahead' || clocks === 'behind') setClock('st2', clocks === 'ahead' ? 1 : -1);
  world.form();
  const clients = ['gw1', 'gw1', 'gw2', 'gw2'].map((gateway, i) => ({
    writes: new CountedWrites(`c${i}`, consistency === 'ONE', i === 3),
    send: world.open(gateway, i + 1),
  }));
  const sendAll = (kind: 'first' | 'next' | 'last') => clients.forEach(({ writes, send }) => send(writes[kind]()));
  const check = ([reply]) => world.demand(String(reply) === '+OK\r\n', String(reply));
  if (consistency === 'ONE')
    clients[0].send({ bytes: Buffer.from('STORE ALTER default CONFLICTS merge\r\n'), count: 1, check });
  world.wait(1_000);
  sendAll('first');
  world.settle();
  for (const [index, fault] of faults.entries()) {
    // A new connection has yet to show that it pipelines writes.
    clients[3].send = world.open('gw2', 10 + index);
    for (const ms of [0, 0.5, 1, 1.5, 2, 2.5, 3, 5, 12, 40, 700]) cluster.queue.after(ms, () => sendAll('next'));
    world.wait(cluster.rng.between(0.5, 3));
    if (clocks === 'stepping') for (const ms of [5, 300]) cluster.queue.after(ms, stepClock);
    fault(world, cluster.rng.pick(NODES));
    world.wait(4_000);
    world.settle();
  }
  sendAll('last');
  world.settle();
  return [...cluster.findings, ...clients.flatMap(({ writes }) => writes.problems)];
}

beforeAll(() => useScripts(SHARED_SCRIPTS));

const isError = (problem: string) => problem.includes(': -');

describe('plain commands', () => {
  it.each(SEEDS)(
    'take effect once at QUORUM, without an error (seed %i)',
    (seed) => expect(run(seed, 'QUORUM', { clocks: CLOCKS[seed % CLOCKS.length] })).toEqual([]),
    LIMIT_MS,
  );

  it.each(SEEDS)(
    'never take effect twice at ONE, and get no error (seed %i)',
    (seed) => expect(run(seed, 'ONE', { clocks: CLOCKS[seed % CLOCKS.length] })).toEqual([]),
    LIMIT_MS,
  );

  it.each(['ahead', 'behind'])(
    "take effect once through the kill of each node, with one node's clock an hour %s",
    (clocks) => {
      const faults = NODES.map((node) => (world: World) => FAULTS.killAfterReplicating(world, node));
      expect(run(1, 'QUORUM', { faults, clocks })).toEqual([]);
    },
    LIMIT_MS,
  );

  it(
    'time out instead of being repeated if they get no ticket',
    () => {
      const gateway = (host) => (host.parts.router.operations.tickets.issue = () => undefined);
      const problems = run(1, 'ONE', { faults: [FAULTS.killAfterReplicating], sabotage: { gateway } });
      expect(problems).toContainEqual(expect.stringContaining('-TIMEOUT'));
      expect(problems.filter((problem) => !isError(problem))).toEqual([]);
    },
    LIMIT_MS,
  );
});

describe('a pipeline that alternates MGET and writes', () => {
  it(
    'does not take a round trip for each pair',
    () => {
      const world = new World(1, { ...SETTINGS, consistency: 'QUORUM' }, {});
      world.form();
      const send = world.open('gw1', 1);
      const timeOf = (pairs: number) => {
        const startMs = world.cluster.queue.nowMs;
        const bytes = Buffer.from(`MGET a b c d e f g h\r\nINCR {a}${pairs}\r\n`.repeat(pairs));
        send({ bytes, count: 2 * pairs, check: (replies) => expect(String(replies.at(-1))).toBe(`:${pairs}\r\n`) });
        world.settle();
        return world.cluster.queue.nowMs - startMs;
      };
      world.wait(1_000);
      const oneMs = timeOf(1);
      expect(timeOf(200)).toBeLessThan(20 * oneMs);
    },
    LIMIT_MS,
  );
});

describe.each(['kill', 'killAfterReplicating'])(
  'a read before a pipelined write passes through the fault %s',
  (fault) => {
    const script = (key) => [`EVAL_RO "return redis.call('GET', KEYS[1])" 1 ${key}`];
    const value = '$1\r\n1\r\n';

    it.each([
      ['a script', 'OFF', script, value],
      ['a tracked script', 'ON', script, value],
      ['a transaction', 'OFF', (key) => ['MULTI', `GET ${key}`, 'EXEC'], `+OK\r\n+QUEUED\r\n*1\r\n${value}`],
    ])(
      'as %s',
      (_, tracking, read, expected) => {
        const world = new World(1, { ...SETTINGS, consistency: 'QUORUM' }, {});
        world.form();
        world.wait(1_000);
        const connection = world.open('gw1', 1);
        const keys = [...'abcdefghijkl'];
        let received;
        const check = (replies) => (received = replies.join(''));
        const send = (lines) =>
          connection({ bytes: Buffer.from(`${lines.join('\r\n')}\r\n`), count: lines.length, check });
        send(['HELLO 3', `CLIENT TRACKING ${tracking}${tracking === 'ON' ? ' NOLOOP' : ''}`]);
        send(keys.flatMap((key) => [...read(key), `INCR ${key}`]));
        world.settle();
        send(keys.flatMap((key) => [...read(key), `INCR ${key}`]));
        FAULTS[fault](world, 'st1');
        world.settle();
        expect(received).toBe(`${expected}:2\r\n`.repeat(keys.length));
      },
      LIMIT_MS,
    );
  },
);

describe('the checker detects', () => {
  it(
    'a primary that forgets the record of a kept reply',
    () => {
      const storageNode = (host) => (host.parts.intake.transactions.replies.keep = () => undefined);
      const problems = run(1, 'QUORUM', { faults: [FAULTS.killAfterReplicating], sabotage: { storageNode } });
      expect(problems.every(isError)).toBe(false);
    },
    LIMIT_MS,
  );

  it(
    'conflict resolution that merges a repeated write',
    () => {
      const forgetful = mock.method(RepeatedWrites.prototype, 'addOurs', () => undefined);
      try {
        expect(run(1, 'ONE', { faults: [FAULTS.mute] }).every(isError)).toBe(false);
      } finally {
        forgetful.mock.restore();
      }
    },
    LIMIT_MS,
  );
});
