/** However a partition's owners change, its history either answers correctly or reports that it cannot. */
import { SeededRng } from '#libs/testing/test-ports';
import { explorationSize } from '../../../../../../test/support/long-run.js';
import { NIL, text } from '../history-rig.support.spec.js';
import { JoinedCluster, KEYS } from '../joined-cluster.support.spec.js';

const KEY_COUNT = 8;
const STEPS = 30;
const QUESTIONS = 12;

type Entries = ReadonlyMap<string, string>;

/** A cluster whose owners keep changing, and a record of its data over time. */
class ChangingCluster {
  private readonly rig = new JoinedCluster();
  private readonly entryHistory: { readonly ms: number; readonly entries: Entries }[] = [];
  private entries = new Map<string, string>();
  private owners: readonly string[] = ['s1', 's2'];
  private moves = 0;

  constructor(private readonly pick: (count: number) => number) {}

  /** With `mayFail`, some history requests get no answer. */
  step(mayFail: boolean): void {
    const { rig, pick } = this;
    const kind = pick(mayFail ? 12 : 10);
    if (kind < 5) this.write();
    else if (kind === 5) this.flush();
    else if (kind < 9) this.changeOwners();
    else if (kind === 9) this.restart(this.owners[1]);
    else if (kind === 10) rig.answer((['drop', 'no-responders', 'keep'] as const)[pick(3)], 1 + pick(6));
    else this.calm();
    rig.wait(50);
    this.entryHistory.push({ ms: rig.nowMs, entries: new Map(this.entries) });
    rig.wait(50);
  }

  calm(): void {
    this.rig.bench.network.release();
    this.rig.wait(25 * this.pick(100));
  }

  /** Returns the replies to history queries, each with the correct reply. */
  ask(): readonly (readonly [reply: string, truth: string])[] {
    const asked = Array.from({ length: QUESTIONS }, () => {
      return { ...this.entryHistory[this.pick(this.entryHistory.length)], key: KEYS[this.pick(KEY_COUNT)] };
    });
    const replies = this.rig.run(...asked.map(({ key, ms }) => ['getat', key, `${ms}`]));
    return asked.map(({ key, entries }, i) => {
      const value = entries.get(key);
      return [replies[i], value === undefined ? NIL : text(value)];
    });
  }

  private write(): void {
    for (let i = 0; i < 10; i++) {
      const key = KEYS[this.pick(KEY_COUNT)];
      const value = `${this.entryHistory.length}.${i}`.padEnd(this.pick(5) === 0 ? 9_000 : 1, 'x');
      const isRemoval = this.pick(4) === 0;
      const [reply] = this.rig.run(isRemoval ? ['del', key] : ['set', key, value]);
      expect(reply).toMatch(isRemoval ? /^:/ : /^[+]OK/);
      if (isRemoval) this.entries.delete(key);
      else this.entries.set(key, value);
    }
  }

  private flush(): void {
    this.rig.flush();
    this.entries = new Map();
  }

  /** Makes the other owner the primary, or replaces an owner with the third node. */
  private changeOwners(): void {
    const { rig, pick, owners } = this;
    const [newcomer] = ['s1', 's2', 's3'].filter((node) => !owners.includes(node));
    if (pick(3) === 0) this.owners = owners.toReversed();
    else {
      rig.learn(newcomer, ++this.moves);
      rig.wait(25 * pick(40));
      const left = [newcomer, owners[pick(2)]];
      this.owners = pick(2) === 0 ? left : left.toReversed();
    }
    rig.own(this.owners);
  }

  private restart(node: string): void {
    const { rig } = this;
    rig.wait(500);
    rig.bench.kill(node);
    rig.wait(25 * this.pick(20));
    rig.start(node);
    rig.wait(1_000);
  }
}

describe('histories of partitions whose owners change', () => {
  it.each([
    ['the whole past', false],
    ['nothing false, if owners do not answer', true],
  ])('report %s', (_what, mayFail) => {
    for (let seed = 1; seed <= explorationSize({ short: 1, long: 4 }); seed++) {
      const rng = new SeededRng(seed);
      const cluster = new ChangingCluster((count) => rng.nextU32() % count);
      for (let step = 0; step < STEPS; step++) {
        cluster.step(mayFail);
        const answers = cluster.ask().filter(([reply]) => !mayFail || !/^-(TRYAGAIN|TRIMMED) /.test(reply));
        expect(answers.map(([reply]) => reply)).toEqual(answers.map(([, truth]) => truth));
      }
    }
  });
});
