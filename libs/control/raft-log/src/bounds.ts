import { assert } from '#libs/foundation/kernel';
import { RAFT_BOUNDS } from '#libs/control/raft';

const KIB = 1024;
const MIB = 1024 * KIB;

export const RAFT_LOG_BOUNDS = {
  /** A new segment starts when the current one reaches this size. */
  segmentBytes: 4 * MIB,
  /** The hard state file is replaced after this many records (term and vote) have been appended. */
  hardStateRecords: 1_000,
  /** Maximum size of the entries of one Ready, which are written as one batch. */
  maxBatchBytes: 32 * MIB,
  /** Maximum writes waiting for the disk. A node has at most one Ready, one snapshot and one floor in progress. */
  maxQueuedWrites: 16,
  /** The pause before a write that found no space is repeated. */
  spaceRetryMs: 100,
} as const;

assert(
  RAFT_BOUNDS.maxUnstableBytes + RAFT_BOUNDS.maxUncommittedBytes <= RAFT_LOG_BOUNDS.maxBatchBytes,
  'all that a node can hold unwritten must fit a batch',
);
