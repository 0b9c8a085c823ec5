/**
 * For those who tell others what a turn has done: they wait until that is committed, in the order of the turns. What another primary may have
 * taken back, or what is not committed for long, is told to nobody.
 */
import type { CommitTracker, RecordRuns } from '#libs/durability/replication';
import type { Durability } from '../persistence/durability.js';

/** Turns that wait at once; beyond, what they did is not told. */
const MAX_TURNS = 4_096;
const PATIENCE_MS = 1_000;

interface Turn {
  readonly needs: readonly { readonly group: number; readonly sequence: number }[];
  readonly deadlineMs: number;
  readonly done: () => void;
}

export interface TurnCommitsParts {
  readonly tracker: CommitTracker;
  /** Of the turn that has just ended. */
  readonly runs: RecordRuns;
  readonly durability: Pick<Durability, 'whenDurable'>;
  nowMs(): number;
}

export class TurnCommits implements Pick<Durability, 'whenDurable'> {
  /** In order. */
  private readonly turns: Turn[] = [];

  constructor(private readonly parts: TurnCommitsParts) {}

  /** Calls back once everything that the turn has done is in the log here, and committed where it has copies; never where it is lost. */
  whenDurable(done: () => void): void {
    const { durability } = this.parts;
    const needs = this.needsOfTurn();
    durability.whenDurable(() => {
      if (this.turns.length >= MAX_TURNS) return;
      this.turns.push({ needs, deadlineMs: this.parts.nowMs() + PATIENCE_MS, done });
      this.settle();
    });
  }

  /** To be called when more is committed, and now and then. */
  settle(): void {
    const { turns, parts } = this;
    while (turns.length > 0) {
      const [{ needs, deadlineMs, done }] = turns;
      const { tracker } = parts;
      const isLost = needs.some(({ group }) => !tracker.leads(group)) || parts.nowMs() >= deadlineMs;
      if (!isLost && needs.some(({ group, sequence }) => tracker.committed[group] < sequence)) return;
      turns.shift();
      if (!isLost) done();
    }
  }

  private needsOfTurn(): Turn['needs'] {
    const { runs, tracker } = this.parts;
    const needs: { group: number; sequence: number }[] = [];
    for (let run = 0; run < runs.count; run++) {
      const group = runs.groups[run];
      if (group >= 0 && tracker.leads(group)) needs.push({ group, sequence: runs.lasts[run] });
    }
    return needs;
  }
}
