import { assert } from '#libs/foundation/kernel';
import { OWNERSHIP_BOUNDS } from './bounds.js';

/**
 * What the coordinators have committed about one partition. They replace `owners` only while `outgoing` is empty, put
 * the old ones there, and clear it once they hear that an epoch with the new ones has started. So there are at most two
 * sets that may hold what was acknowledged, as in Raft's joint configurations, and a candidate seals a majority of each.
 */
export interface PartitionAssignment {
  readonly partition: number;
  /** From 1; grows with every change of candidate or owners. */
  readonly epoch: number;
  /** One of the owners. */
  readonly candidate: string;
  readonly owners: readonly string[];
  readonly outgoing: readonly string[];
  /**
   * Owners, old or new, that are gone and whose word is not waited for: what only they have is lost then. Given where the stores
   * would rather be served than keep everything (`failover: available`), even if there are none; it may grow while an epoch has not begun.
   */
  readonly absent?: readonly string[];
  /** Who led until now, where that process is alive: it finishes what it has begun before others hear of the epoch. */
  readonly predecessor?: string | undefined;
}

const NOBODY: readonly string[] = [];

export function absentOf({ absent = NOBODY }: PartitionAssignment): readonly string[] {
  return absent;
}

export function checkAssignment({ partition, epoch, candidate, owners, outgoing }: PartitionAssignment): void {
  assert(epoch > 0, `partition ${partition}: epoch 0`);
  assert(owners.includes(candidate), `partition ${partition}: candidate ${candidate} is none of its owners`);
  assert(
    owners.length <= OWNERSHIP_BOUNDS.maxOwners && outgoing.length <= OWNERSHIP_BOUNDS.maxOwners,
    `partition ${partition}: more than ${OWNERSHIP_BOUNDS.maxOwners} owners`,
  );
}
