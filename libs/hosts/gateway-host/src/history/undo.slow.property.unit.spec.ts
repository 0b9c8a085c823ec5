/** Checks UNDO, RESTORE-TO and HISTORY-SCAN against a list of changes, with several authors and changing owners. */
import { SeededRng } from '#libs/testing/test-ports';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { AuthoredCluster, fields } from './undo.support.spec.js';

const USERS = ['ann', 'bob', 'eve'];
const KEYS = ['a', 'b', 'c', 'd', 'e', '{t}1', '{t}2'];
const STEPS_PER_FAULT = 16;

interface Change {
  readonly key: string;
  readonly user: string;
  readonly afterMs: number;
  readonly before: string | null;
  readonly isFlush?: boolean;
  /** A deletion that found nothing, in a partition that has been flushed. */
  readonly isMissed?: boolean;
  /** For an undo: how many of the key's changes it leaves in effect. */
  readonly keeps?: number;
  readonly partners?: readonly string[];
}

/** An earlier undo cancels the changes that it took back, but must not have gone back further than this one. */
function isContested(changes: readonly Change[], first: number, isSelected: (change: Change) => boolean): boolean {
  const { keeps } = changes.findLast((change, i) => i > first && !isSelected(change)) ?? { keeps: first };
  return (
    keeps === undefined || keeps < first || (keeps > first && isContested(changes.slice(0, keeps), first, isSelected))
  );
}

class Model {
  readonly values = new Map<string, string | null>(KEYS.map((key) => [key, null]));
  readonly changes: Change[] = [];

  write(change: Omit<Change, 'before'>, value: string | null): void {
    const before = this.values.get(change.key)!;
    if (before !== null || value !== null || change.isMissed) this.changes.push({ ...change, before });
    this.values.set(change.key, value);
  }

  /** Returns the new values, and the keys that are left alone. */
  undo(isSelected: (change: Change) => boolean) {
    const plans = new Map<string, { first: number; target: string | null; isBlocked: boolean; partners: string[] }>();
    for (const key of KEYS) {
      const own = this.changes.filter((change) => change.key === key && !(change.isMissed && isSelected(change)));
      const first = own.findIndex(isSelected);
      if (first < 0) continue;
      const target = own[first].before;
      const isBlocked = target !== this.values.get(key) && isContested(own, first, isSelected);
      plans.set(key, {
        first,
        target,
        isBlocked,
        partners: own.filter(isSelected).flatMap(({ partners }) => partners ?? []),
      });
    }
    for (let round = 0; round < KEYS.length; round++)
      for (const plan of plans.values()) plan.isBlocked ||= plan.partners.some((key) => plans.get(key)!.isBlocked);
    const differing = [...plans].filter(([key, { target }]) => target !== this.values.get(key));
    const changed = differing.filter(([, { isBlocked }]) => !isBlocked);
    const changedWith = (key: string): string[] => {
      const group = new Set([key]);
      for (const member of group) for (const partner of plans.get(member)!.partners) group.add(partner);
      return changed.map(([name]) => name).filter((name) => group.has(name));
    };
    return {
      targets: changed.map(([key, { target, first }]) => [key, target, changedWith(key), first] as const),
      conflicts: differing
        .filter(([, { isBlocked }]) => isBlocked)
        .map(([key]) => key)
        .toSorted(),
    };
  }
}

function explore(seed: number, replicas: number): number {
  const rng = new SeededRng(seed);
  const pick = <T>(values: readonly T[]): T => values[rng.nextU32() % values.length];
  const cluster = new AuthoredCluster({ partitionCount: 8, store: { replicas } });
  const clients = USERS.map((user, i) => ({ user, ...cluster.login(user, { gateway: `g${1 + (i % 2)}` }) }));
  const model = new Model();
  const states: { ms: number; values: ReadonlyMap<string, string | null> }[] = [];
  const flushed = new Set();
  const partitionOf = (key) => cluster.gateways.get('g1').routing.partitionOf(0, Buffer.from(key), 0, key.length);
  let undone = 0;
  const step = () => {
    const afterMs = cluster.mark();
    states.push({ ms: afterMs, values: new Map(model.values) });
    const { user, run, all, undo } = pick(clients);
    const [key, other, value] = [pick(KEYS), pick(KEYS), String(states.length)];
    const write = (name: string, to: string | null, more = {}) =>
      model.write({ key: name, user, afterMs, ...more }, to);
    const set = () => (run(['set', key, value]), write(key, value));
    const undoSome = () => {
      const [from, until] = [pick(states.slice(-12)).ms, pick([afterMs, afterMs, pick(states).ms])].toSorted();
      const author = pick([undefined, ...USERS]);
      const expected = model.undo(
        (change) => change.afterMs >= from && change.afterMs < until && (author ?? change.user) === change.user,
      );
      const result = undo(`from ${from} until ${until} match * key-by-key${author ? ` user ${author}` : ''}`);
      expect([result['set'] + result['deleted'], result['conflict_keys'] ?? []]).toEqual([
        expected.targets.length,
        expected.conflicts,
      ]);
      for (const [name, target, partners, keeps] of expected.targets) write(name, target, { partners, keeps });
      undone += expected.targets.length;
    };
    const restore = () => {
      const { ms, values } = pick(states);
      expect(fields(run(`restore-to ${ms} match *`))).toMatchObject({ skipped: 0 });
      for (const [name, was] of values) if (was !== model.values.get(name)) write(name, was);
    };
    const rename = () => {
      const moved = model.values.get(key)!;
      if (moved === null || key === other) return;
      run(['rename', key, other]);
      write(other, moved, { partners: [key] });
      write(key, null, { partners: [other] });
    };
    const transact = () => {
      all('multi', ['set', key, value], ['del', other], 'exec');
      write(key, value);
      write(other, null, { isMissed: model.values.get(other) === null && flushed.has(partitionOf(other)) });
    };
    const script = () => {
      run(['eval', "for _, key in ipairs(KEYS) do redis.call('set', key, ARGV[1]) end", '2', key, other, value]);
      for (const name of [key, other]) write(name, value);
    };
    const flush = () => {
      run('flushall');
      for (const name of KEYS) {
        if (model.values.get(name) !== null) flushed.add(partitionOf(name));
        write(name, null, { isFlush: true });
      }
    };
    pick([
      set,
      set,
      set,
      set,
      rename,
      rename,
      transact,
      script,
      undoSome,
      undoSome,
      undoSome,
      pick([flush, restore]),
    ])();
    expect(run(['mget', ...KEYS])).toEqual([...model.values.values()]);
  };
  const faults = [
    () => cluster.restart(pick(['s1', 's2', 's3'])),
    () => (cluster.addStorage('s4'), cluster.advance(12_000), expect(cluster.shares).toEqual([2, 2, 2, 2])),
    () => (replicas === 1 ? cluster.restart('s4') : (cluster.cutOff('s1', true), cluster.advance(6_000))),
    () => undefined,
  ];
  for (const fault of faults) {
    for (let i = 0; i < STEPS_PER_FAULT; i++) step();
    cluster.advance(1_500);
    fault();
    for (const { user, scan } of clients) {
      const expected = model.changes
        .filter((change) => change.user === user && !change.isFlush && !change.isMissed)
        .map(({ key }) => key);
      expect(
        scan(`user ${user}`)
          .flatMap(({ key }) => key ?? [])
          .toSorted(),
      ).toEqual(expected.toSorted());
    }
  }
  return undone;
}

it.each([3, 1])(
  'undoes exactly the selected changes through a restart, a move and a failover, with %i replicas',
  (replicas) => {
    const seeds = Array.from({ length: explorationSize({ short: 2, long: 20 }) }, (_, i) => i + 1);
    expect(seeds.reduce((sum, seed) => sum + explore(seed, replicas), 0)).toBeGreaterThan(seeds.length);
  },
);
