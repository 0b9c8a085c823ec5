/**
 * Delays notifications about a turn until it is committed, in turn order. Notifications are dropped if another primary
 * may have undone the turn, or if it takes too long to commit.
 */
import type { CommitTracker, RecordRuns } from '#libs/durability/replication';
import type { Durability } from '../persistence/durability.js';

/** The most turns that may wait. The notifications of further turns are dropped. */
const MAX_TURNS = 4_096;
const COMMIT_TIMEOUT_MS = 1_000;

interface Turn {
  readonly needs: readonly { readonly group: number; readonly sequence: number }[];
  readonly deadlineMs: number;
  readonly done: () => void;
  readonly onDropped: (() => void) | undefined;
}

export interface TurnCommitsParts {
  readonly tracker: CommitTracker;
  /** The records of the turn that has just ended. */
  readonly runs: RecordRuns;
  readonly durability: Pick<Durability, 'whenDurable'>;
  nowMs(): number;
  /** The current extension of deadlines, because a member is busy. */
  extensionMs(): number;
}

export class TurnCommits implements Pick<Durability, 'whenDurable'> {
  /** Oldest first. */
  private readonly turns: Turn[] = [];

  constructor(private readonly parts: TurnCommitsParts) {}

  /**
   * Calls back once the turn's events are in the local log, and committed if they are replicated. Calls `onDropped`
   * instead if they are not committed in time.
   */
  whenDurable(done: () => void, onDropped?: () => void): void {
    const { durability } = this.parts;
    const needs = this.needsOfTurn();
    durability.whenDurable(() => {
      if (this.turns.length >= MAX_TURNS) return onDropped?.();
      this.turns.push({ needs, deadlineMs: this.parts.nowMs() + COMMIT_TIMEOUT_MS, done, onDropped });
      this.settle();
    });
  }

  /** Call this when a commit position has advanced, and periodically. */
  settle(): void {
    const { turns, parts } = this;
    while (turns.length > 0) {
      const [{ needs, deadlineMs, done, onDropped }] = turns;
      const { tracker } = parts;
      const isLost =
        needs.some(({ group }) => !tracker.leads(group)) || parts.nowMs() >= deadlineMs + parts.extensionMs();
      if (!isLost && needs.some(({ group, sequence }) => tracker.committed[group] < sequence)) return;
      turns.shift();
      if (isLost) onDropped?.();
      else done();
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
