/**
 * The last position of each epoch in a group's log, in ascending order. It is a version vector whose actors are epochs, because each
 * epoch has one writer. Raft and Kafka use the same numbers to find where two logs diverge.
 */
import type { Position } from '#libs/durability/ownership';

export type VersionVector = readonly Position[];

/** Whether a log with this vector contains the record. Also false if the vector no longer includes the record's epoch. */
export function contains(vector: VersionVector, { epoch, sequence }: Position): boolean {
  return vector.some((end) => end.epoch === epoch && end.sequence >= sequence);
}

/** Returns the last position that both logs have, or undefined if the vectors share no epoch. */
export function lastCommon(a: VersionVector, b: VersionVector): Position | undefined {
  for (let i = a.length - 1; i >= 0; i--) {
    const { epoch, sequence } = a[i];
    const other = b.find((end) => end.epoch === epoch);
    if (other !== undefined) return { epoch, sequence: Math.min(sequence, other.sequence) };
  }
  return undefined;
}
