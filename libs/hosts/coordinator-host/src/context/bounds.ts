import { CLUSTER_LIMITS } from '#libs/control/cluster';
import { assert } from '#libs/foundation/kernel';

const MIB = 1024 * 1024;

/** Bounds of a coordinator's queues and retries. */
export const COORDINATOR_BOUNDS = {
  /** Events that are not committed yet. At this limit, further changes are refused. */
  maxPendingEvents: 4096,
  /** Events per log entry, if a decision can be split. This many fit even with the longest node ids. */
  maxEventsPerEntry: CLUSTER_LIMITS.maxFailoversAtOnce,
  /** Replies that wait for a commit. Further requests get no reply, and their senders retry. */
  maxPendingReplies: 1024,
  /** Change requests that wait for a leader. */
  maxWaitingChanges: 256,
  /** Event requests whose reply is delayed so that a more current coordinator can reply first. */
  maxLateAnswers: 256,
  /** A blank coordinator logs a warning after it has waited this long for the others. */
  foundingWarningMs: 5_000,
  /** Blank coordinators that another blank one replies to. Heartbeats of further ones are still processed. */
  maxRequesters: 64,
  /** Distinct lines that the log's rate limiter tracks. */
  maxLimitedLines: 256,
  /** The count and size of the event history. The oldest events are dropped first. */
  maxEventsKept: 10_000,
  maxEventBytesKept: 4 * MIB,
  /** UTF-8 bytes of the reason that is sent to a refused coordinator. */
  maxRefusalBytes: 1024,
  /** Concurrent primary changes and owner changes that move no data. Those that begin together share one pause. */
  maxHandBacks: 64,
  /** After a storage node has started, the limit begins here and doubles with each round, because its request path is not compiled yet. */
  firstHandBacks: 8,
  /**
   * Concurrent moves, unless they are configured. With replicas, a link copies one of them at a time, and many share one pause.
   * Without, each is copied and handed over by itself.
   */
  maxMoves: { replicated: 32, alone: 2 },
  /** A finished move waits this many heartbeat intervals for the others. */
  moveBatchHeartbeats: 4,
  /** The same limit for partitions that already refuse operations: their primary lacks a store, or cannot write its log. */
  maxReturns: 256,
  /** A node leads no partition until its log has accepted writes for this long, so that a nearly full disk does not cause flapping. */
  logRecoveryMs: 60_000,
  /** A change stops counting towards these limits if its primary has not reported serving within this time. */
  handBackMs: 15_000,
  /** The longest time that planned changes of primaries wait for a returning node to catch up in all its partitions. */
  catchUpWaitMs: 10_000,
  /** The longest time that a rebalance waits for a point of the archive. */
  archivePauseMs: 60_000,
  /**
   * The first and the longest delay between retries, from a partition's second failed promotion in a row. Each delay
   * doubles.
   */
  firstRetryMs: 500,
  longestRetryMs: 16_000,
  /** A partition's failure count is reset after this time without a failure. */
  forgetFailuresMs: 60_000,
  /** The longest delay before another move to a node after failed moves. */
  longestMoveRetryMs: 60_000,
  /** Owners per partition that are remembered as already tried. */
  maxTriedOwners: CLUSTER_LIMITS.maxOwners,
} as const;

assert(
  COORDINATOR_BOUNDS.longestRetryMs < COORDINATOR_BOUNDS.forgetFailuresMs,
  'failures are remembered for longer than the next candidate waits',
);
