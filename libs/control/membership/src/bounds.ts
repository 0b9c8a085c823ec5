/** Bounds on everything in failure detection that could otherwise grow without limit. */
export const MEMBERSHIP_BOUNDS = {
  /** Members that are monitored at once. Equal to the limit of the cluster table. */
  maxMembers: 512,
  /** Heartbeat intervals that are remembered per member. */
  windowIntervals: 64,
  /** Concurrent probe rounds. Further members are probed when a round ends. */
  maxRounds: 32,
  /** Peers that are asked in one round. */
  maxProbePeers: 16,
} as const;
