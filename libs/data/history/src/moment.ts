/** The position of a change in its shard's history: the hybrid time of its batch, then its sequence within that time. */
export interface Moment {
  readonly ms: number;
  readonly sequence: number;
}

/** A moment before every change, used for the entries that existed when the history began. */
export const BEGINNING: Moment = { ms: 0, sequence: 0 };

/** Whether `a` is later than `b`. */
export function isAfter(a: Moment, b: Moment): boolean {
  return a.ms > b.ms || (a.ms === b.ms && a.sequence > b.sequence);
}

/** Returns the moment after all changes of a millisecond. */
export function endOfMs(ms: number): Moment {
  return { ms, sequence: Number.MAX_SAFE_INTEGER };
}
