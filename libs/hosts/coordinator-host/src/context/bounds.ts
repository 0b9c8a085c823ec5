import { CLUSTER_LIMITS } from '#libs/control/cluster';
import { assert } from '#libs/foundation/kernel';

const MIB = 1024 * 1024;

/** Bounds of a coordinator's queues and retries. */
export const COORDINATOR_BOUNDS = {
  /** Events that wait to be agreed on; more changes are refused until they have been. */
  maxPendingEvents: 4096,
  /** Events of one entry of the log, where a decision can be divided: so many fit, however long the names of nodes are. */
  maxEventsPerEntry: CLUSTER_LIMITS.maxFailoversAtOnce,
  /** Answers that wait for the group's agreement; more askers get none and ask again. */
  maxPendingReplies: 1024,
  /** Requests for changes that wait for a leader. */
  maxWaitingChanges: 256,
  /** Requests for events that wait for a coordinator which knows more. */
  maxLateAnswers: 256,
  /** A blank coordinator that has waited for others so long says so. */
  foundingPatienceMs: 5_000,
  /** Blank coordinators that one which is blank too answers; more are heard all the same. */
  maxRequesters: 64,
  /** Different lines that the log's limiter tells apart. */
  maxLimitedLines: 256,
  /** Events that are kept to be asked for, and their bytes; the oldest go first. */
  maxEventsKept: 10_000,
  maxEventBytesKept: 4 * MIB,
  /** UTF-8 bytes of the reason that a coordinator which is refused is told. */
  maxRefusalBytes: 1024,
  /** Changes of primaries, or of owners without data, that are under way at a time: each stops its partition for a lease. */
  maxHandBacks: 8,
  /** The same limit for partitions that already refuse operations: their primary lacks a store, or cannot write its log. */
  maxReturns: 256,
  /** A node leads no partition until its log has accepted writes for this long, so that a nearly full disk does not cause flapping. */
  logRecoveryMs: 60_000,
  /** One that has not been heard to serve by then no longer counts. */
  handBackMs: 15_000,
  /** Wait after a partition's second candidate in a row has failed, and at most; each wait is twice the one before. */
  firstRetryMs: 500,
  longestRetryMs: 16_000,
  /** A partition that has not failed for so long begins anew. */
  forgetFailuresMs: 60_000,
  /** At most so long no partition moves to a node that has taken none, however often that has failed. */
  longestMoveRetryMs: 60_000,
  /** Owners of one partition that are remembered as tried. */
  maxTriedOwners: CLUSTER_LIMITS.maxOwners,
} as const;

assert(
  COORDINATOR_BOUNDS.longestRetryMs < COORDINATOR_BOUNDS.forgetFailuresMs,
  'failures are remembered for longer than the next candidate waits',
);
