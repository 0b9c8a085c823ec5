/**
 * The last record of each epoch in a group's log, ascending: a version vector whose actors are epochs, since each has one primary
 * that writes. (Raft and Kafka find with the same numbers where two logs part.)
 */
import type { Position } from '#libs/durability/ownership';

export type VersionVector = readonly Position[];

/** Whether a log with this vector has the record; false also where its beginning is not known any more. */
export function contains(vector: VersionVector, { epoch, sequence }: Position): boolean {
  return vector.some((end) => end.epoch === epoch && end.sequence >= sequence);
}

/** The last record that both logs have; undefined where too little is known of one of them. */
export function lastCommon(a: VersionVector, b: VersionVector): Position | undefined {
  for (let i = a.length - 1; i >= 0; i--) {
    const { epoch, sequence } = a[i];
    const other = b.find((end) => end.epoch === epoch);
    if (other !== undefined) return { epoch, sequence: Math.min(sequence, other.sequence) };
  }
  return undefined;
}
