// Clients that never retry pipeline plain commands through failovers and lost messages.
import { mock } from 'node:test';
import { RepeatedWrites } from '#libs/durability/conflicts';
import { explorationSize } from '../../../../test/support/long-run.js';
import { SHARED_SCRIPTS } from '../../../../test/support/shared-scripts.js';
import { FAULTS, LIMIT_MS, run, SETTINGS, testKillsWithWrongClock, World } from './exactly-once.support.spec.js';
import { useScripts } from './sim-scripts.js';

/** The seed of CI has clocks that jump. */
const SEEDS = explorationSize({ short: [3], long: [1, 2, 3, 4, 5, 6, 7, 8] });
/** The clocks of each seed: one node's is an hour ahead or behind, or some jump by hours during each fault. */
const CLOCKS = ['right', 'ahead', 'behind', 'stepping'];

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

  testKillsWithWrongClock('ahead');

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
