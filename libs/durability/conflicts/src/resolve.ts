/**
 * Who is right about a key that two nodes have changed without knowing of each other. The answer depends on the changes alone and not on
 * who asks or how often, so all owners come to the same.
 */
import type { ConflictPolicy } from '#libs/control/cluster';
import type { Moment } from '#libs/data/events';

/** What one side has done to a key since both sides were the same. */
export interface SideOfKey {
  readonly first: Moment;
  readonly last: Moment;
  /** The sum of what was added to a number; undefined where something else has happened as well. */
  readonly increment: bigint | undefined;
}

export type Verdict = 'ours' | 'theirs' | 'sum';

export function compareMoments(a: Moment, b: Moment): number {
  return a.wallMs - b.wallMs || a.logical - b.logical || a.epoch - b.epoch || a.sequence - b.sequence;
}

/** `ours` undefined: only the other side has changed the key. */
export function resolve(policy: ConflictPolicy, ours: SideOfKey | undefined, theirs: SideOfKey): Verdict {
  const isCounter = theirs.increment !== undefined && (ours === undefined || ours.increment !== undefined);
  if (policy === 'merge' && isCounter) return 'sum';
  if (ours === undefined) return 'theirs';
  if (policy === 'first-writer-wins') return compareMoments(ours.first, theirs.first) <= 0 ? 'ours' : 'theirs';
  return compareMoments(ours.last, theirs.last) >= 0 ? 'ours' : 'theirs';
}
