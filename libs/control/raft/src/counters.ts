/** Counts of elections, snapshots and abnormal events, for metrics. */
export class RaftCounters {
  /** Elections that this node started, and those that it won. */
  elections = 0;
  electionsWon = 0;
  /** Vote requests rejected because a leader is still active. */
  stickyRefusals = 0;
  /** Messages addressed to another node, or sent by this node to itself. */
  misaddressed = 0;
  /**
   * Dropped messages that no correct member sends: a second leader in a term, a match beyond the log, a conflict below
   * the commit index, or an impossibly high term. A nonzero count needs an operator's attention.
   */
  contradictions = 0;
  /** Messages and appends dropped because a limit was reached. */
  overflows = 0;
  snapshotsSent = 0;
  snapshotsAbandoned = 0;
  snapshotsInstalled = 0;
  /** Snapshots that arrived completely but failed their checksum. */
  snapshotsDamaged = 0;
}
