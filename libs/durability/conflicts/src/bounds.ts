const MIB = 1024 * 1024;

/** What reconciling a replica that has gone its own way may cost. */
export const CONFLICT_BOUNDS = {
  /** Replicas' groups that are looked at together. */
  maxAtOnce: 8,
  /** Of one group, what only the replica has; a longer suffix is given up as a whole. */
  maxSuffixBytes: 4 * MIB,
  /** What is asked of the replica, and of this node's own log, at a time; one record always fits. */
  pageBytes: 256 * 1024,
  /** Keys that are settled in one turn. */
  keysPerTurn: 256,
  /** Epochs that a question names. */
  maxEpochs: 32,
} as const;

/** In milliseconds. */
export const CONFLICT_TIMES = {
  /** How long one page is waited for. */
  pageMs: 2_000,
  /** How long a group's replica is kept as it is, so that its suffix can be read and settled. */
  patienceMs: 20_000,
} as const;
