const KIB = 1024;
const MIB = 1024 * KIB;

/** The bounds of the cuts that backups take. docs/internals/backup.md explains them. */
export const CUT_BOUNDS = {
  /** The cuts that a node has at a time. */
  maxCuts: 4,
  /** The confined users of each store have these in addition, so that they never take those of others. */
  maxConfinedCuts: 2,
  /** A pause holds all stores. Those users may cause this many in a row, and then one in each interval. */
  confinedPauseBurst: 4,
  confinedPauseIntervalMs: 15_000,
  maxIdLength: 64,
  /** A pause that reaches one of these bounds ends, and its cut fails. */
  pauseLeaseMs: 250,
  maxHeldOperations: 32 * KIB,
  maxHeldBytes: 64 * MIB,
  /** A cut ends if it is neither read nor renewed for this long. */
  leaseMs: 60_000,
  /** The same for a cut that has only been opened. Attempts during a failover leave such cuts behind. */
  openLeaseMs: 5_000,
  /** At {@link maxCuts}, a new cut replaces one that has not been used for this long. */
  replaceableAfterMs: 15_000,
  /** A read waits this long after the cut for a decided transaction to reach its partition. */
  maxResolutionWaitMs: 60_000,
  /** The entries that all cuts have saved may take this share of the node's memory limit, in addition to that limit. */
  savedShare: 1 / 4,
  minSavedBytes: 64 * MIB,
  /** Flushes save their entries in one turn, so a cut fails if they remove more unread entries of a store than this. */
  maxFlushedEntries: 64 * KIB,
  /** The usual length of a chunk. A longer value is sent in pieces. */
  chunkBytes: 256 * KIB,
  /** A large collection up to this size is copied before it changes. A larger one is frozen. */
  maxCopiedTreeBytes: 64 * KIB,
  /** The entries of one step of a scan, and the steps of one read. */
  stepEntries: 32,
  maxReadSteps: 256,
  /** A cut fails after this many consecutive failures to read values of a tiered store. */
  maxDiskFailures: 3,
} as const;
