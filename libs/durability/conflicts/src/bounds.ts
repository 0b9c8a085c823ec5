const MIB = 1024 * 1024;

/** Limits on the work of reconciling a replica whose log has diverged. */
export const CONFLICT_BOUNDS = {
  /** The most replica groups that are reconciled at the same time. */
  maxAtOnce: 8,
  /** The largest suffix (the records of a group that only the replica has). A longer one is discarded entirely. */
  maxSuffixBytes: 4 * MIB,
  /** The most bytes of long strings that are read from the replica, because its suffix changes only parts of them. */
  maxStringBytes: 4 * MIB,
  /** A request for such a string counts as at least this many bytes. */
  minStringBytes: 4 * 1024,
  /** The size of one read from the replica or from this node's log. A page always has space for one record. */
  pageBytes: 256 * 1024,
  /** The most keys that are settled in one turn. */
  keysPerTurn: 256,
  /** The most epochs in the version vector of a request. */
  maxEpochs: 32,
} as const;

/** Timeouts of reconciliation, in milliseconds. */
export const CONFLICT_TIMES = {
  /** How long to wait for one page. */
  pageMs: 2_000,
  /** How long a diverged replica is left unchanged, so that its suffix can be read and settled. */
  patienceMs: 20_000,
} as const;
