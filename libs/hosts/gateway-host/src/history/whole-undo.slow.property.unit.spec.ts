/** UNDO WHOLE conserves what every change conserves, whatever happens between its messages. */
import { SeededRng } from '#libs/testing/test-ports';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { AuthoredCluster, fields } from './undo.support.spec.js';

const TRANSFER = "redis.call('decrby', KEYS[1], ARGV[1]) redis.call('incrby', KEYS[2], ARGV[1])";
const INDEXES = Array.from({ length: 10 }, (_, i) => i);
const SEEDS = Array.from({ length: explorationSize({ short: 2, long: 30 }) }, (_, i) => i + 1);

function rig(seed: number) {
  const rng = new SeededRng(seed);
  const pick = (values) => values[rng.nextU32() % values.length];
  const buses = [];
  const store = { consistency: seed % 2 === 0 ? 'one' : 'quorum' };
  const cluster = new AuthoredCluster({ partitionCount: 4, store, connect: (bus) => (buses.push(bus), bus) });
  const [ann, bob, eve] = ['ann', 'bob', 'eve'].map((user) => cluster.login(user, { gateway: 'g2' }));
  for (const i of INDEXES) ann.all(`set n${i} 100`, `rpush l${i} a${i} b${i}`, `sadd s${i} c${i}`);
  const change = () => {
    const [from, to, amount] = [pick(INDEXES), pick(INDEXES), pick(['1', '2'])];
    return pick([
      ['multi', `decrby n${from} ${amount}`, `incrby n${to} ${amount}`, 'exec'],
      [['eval', TRANSFER, '2', `n${from}`, `n${to}`, amount]],
      [`lmove l${from} l${to} left right`],
      [`smove s${from} s${to} c${from}`],
      ['multi', `rpoplpush l${from} l${to}`, `decr n${from}`, `incr n${to}`, 'exec'],
    ]);
  };
  const state = () =>
    INDEXES.map((i) => [ann.run(`get n${i}`), ann.run(`lrange l${i} 0 -1`), ann.run(`smembers s${i}`).toSorted()]);
  const conserved = (all = state()) => [
    all.reduce((sum, [amount]) => sum + Number(amount), 0),
    all.flatMap(([, list, set]) => [...list, ...set]).toSorted(),
  ];
  /** Calls back before each message of the first gateway. `isCommitting` is true from its first transaction on. */
  const onMessage = (act) => {
    const [bus, { publish }] = [buses[3], Object.getPrototypeOf(buses[3])];
    let isCommitting = false;
    bus.publish = (...call) => {
      const isInTransactions = (isCommitting ||= Buffer.from(call[1]).includes('HC.UNDOKEY'));
      cluster.network.time.endOfTurn(() => act(isInTransactions));
      return publish.apply(bus, call);
    };
  };
  return { cluster, pick, ann, bob, eve, change, state, conserved, onMessage, admin: cluster.login() };
}

describe.each(SEEDS)('seed %i', (seed) => {
  it('conserves totals and elements beside other authors and a concurrent writer', () => {
    const { cluster, pick, ann, bob, eve, change, conserved, onMessage, admin } = rig(seed);
    const [expected, marks, writer] = [conserved(), [], cluster.client('g2')];
    let [undone, kept, writes] = [0, 0, 0];
    onMessage(() => pick(INDEXES) < 2 && writes-- > 0 && writer.post(...change()));
    for (let round = 0; round < 12; round++) {
      marks.push(cluster.mark());
      for (let i = 0; i < 6; i++) pick([ann, bob, eve, eve]).all(...change());
      writes = 4;
      const filter = `${pick(['user eve ', 'user eve ', 'user bob ', ''])}match ${pick(['*', '*', '*', '?[0-6]'])}`;
      const result = admin.undo(`from ${pick(marks.slice(-2))} ${filter} whole`);
      [undone, kept, writes] = [undone + result.groups_undone, kept + result.groups_kept, 0];
      cluster.advance(100);
      expect(conserved()).toEqual(expected);
    }
    expect(Math.min(undone, kept)).toBeGreaterThan(0);
  });

  it.each(['a storage node', 'its gateway'])(
    'undoes everything without conflicts, although %s is lost halfway',
    (lost) => {
      const { cluster, pick, ann, eve, change, state, conserved, onMessage, admin } = rig(seed);
      const before = state();
      const command = `undo from ${cluster.mark()} user eve match * whole`;
      for (let i = 0; i < 12; i++) eve.all(...change());
      let messagesLeft = 1 + pick(INDEXES);
      const victim = lost === 'its gateway' ? 'g1' : pick(['s1', 's2', 's3']);
      onMessage((isCommitting) => isCommitting && --messagesLeft === 0 && cluster.cutOff(victim, true));
      admin.call(command);
      cluster.advance(15_000);
      expect(messagesLeft).toBeLessThanOrEqual(0);
      expect(conserved()).toEqual(conserved(before));
      if (victim === 'g1') expect(fields(ann.run(command))).toMatchObject({ conflicts: 0 });
      expect(state()).toEqual(before);
    },
  );
});
