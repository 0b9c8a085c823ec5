import { COMPACTION, type CompactionPolicy } from '#libs/control/raft';

/** The timing and log compaction options of a Raft member. */
export interface RaftOptions {
  /** A follower starts an election after a random time between these two limits without a message from a leader. */
  readonly electionTimeoutMinMs: number;
  readonly electionTimeoutMaxMs: number;
  /** The interval between the leader's Raft heartbeats. */
  readonly heartbeatMs: number;
  readonly compaction: CompactionPolicy;
}

export const DEFAULT_RAFT_OPTIONS: RaftOptions = {
  electionTimeoutMinMs: 150,
  electionTimeoutMaxMs: 300,
  heartbeatMs: 50,
  compaction: COMPACTION,
};

export interface RaftTiming {
  readonly tickMs: number;
  /** The timer interval while the group has only one member, when no timeout matters. */
  readonly aloneMs: number;
  readonly inTicks: {
    readonly electionTicks: number;
    readonly electionSpreadTicks: number;
    readonly heartbeatTicks: number;
  };
  readonly compaction: CompactionPolicy;
}

const TICK_MS = 10;
const ALONE_MS = 200;

/** Converts the times to ticks. Throws RangeError if the options are inconsistent. */
export function raftTiming(options: RaftOptions): RaftTiming {
  const { electionTimeoutMinMs, electionTimeoutMaxMs, heartbeatMs, compaction } = options;
  const ticks = (ms: number): number => Math.max(1, Math.round(ms / TICK_MS));
  const inTicks = {
    electionTicks: ticks(electionTimeoutMinMs),
    electionSpreadTicks: ticks(electionTimeoutMaxMs - electionTimeoutMinMs),
    heartbeatTicks: ticks(heartbeatMs),
  };
  if (electionTimeoutMaxMs <= electionTimeoutMinMs) {
    throw new RangeError('raft: the longest election timeout must be more than the shortest');
  }
  if (inTicks.heartbeatTicks * 2 > inTicks.electionTicks) {
    throw new RangeError('raft: the shortest election timeout must be at least twice the time between heartbeats');
  }
  if (compaction.keepEntries > compaction.snapshotEvery) {
    throw new RangeError('raft: a snapshot must be taken after at least as many operations as entries are kept');
  }
  return { tickMs: TICK_MS, aloneMs: ALONE_MS, inTicks, compaction };
}
