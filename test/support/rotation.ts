// Where one kind of check has many independent cases, CI runs a share of them, and `npm run test:long` runs all.
import { currentTurn } from '../../scripts/lib/test-turn.mjs';
import { isLongRun } from './long-run.js';

export interface Rotation<T> {
  /** The number of turns in which every case runs once. */
  readonly turns: number;
  /** Selects the cases that run in every turn, such as those that have found a bug. */
  readonly always?: (each: T) => boolean;
}

/** Returns the cases whose turn it is, in their order. `name` says what they are, for the summary of the run. */
export function rotated<T>(name: string, cases: readonly T[], { turns, always = () => false }: Rotation<T>): T[] {
  if (isLongRun()) return [...cases];
  const others = cases.flatMap((each, index) => (always(each) ? [] : [index]));
  // With more turns than cases, a turn would check nothing.
  const period = Math.min(turns, others.length);
  const turn = currentTurn();
  const resting = new Set(others.filter((_, position) => position % period !== turn % period));
  const share = cases.filter((_, index) => !resting.has(index));
  // The summary of a run repeats the lines that have this prefix.
  if (resting.size > 0) process.stderr.write(`SHARE rotated: ${share.length} of ${cases.length} ${name}\n`);
  return share;
}

/**
 * Lets groups of tests take turns, one group in each. `inTurn(group, it)` returns `it`, or any other function that declares tests,
 * in the turn of that group. In the other turns, it returns a function that declares nothing.
 */
export function takeTurns<Group extends string>(name: string, groups: readonly Group[]) {
  const due = rotated(name, groups, { turns: groups.length });
  return <Args extends unknown[]>(group: Group, declare: (...args: Args) => void): ((...args: Args) => void) => {
    if (!groups.includes(group)) throw new Error(`"${group}" is not one of the ${name}, so it would never run`);
    return due.includes(group) ? declare : () => undefined;
  };
}
