/** Where a change stands in the past of its shard: its batch's hybrid time, then its sequence. Both only grow. */
export interface Moment {
  readonly ms: number;
  readonly sequence: number;
}

/** Before everything that was recorded: what a history found when it began. */
export const BEGINNING: Moment = { ms: 0, sequence: 0 };

export function isAfter(a: Moment, b: Moment): boolean {
  return a.ms > b.ms || (a.ms === b.ms && a.sequence > b.sequence);
}
