/**
 * The counters of a storage node. They are plain numbers and typed arrays, so that the hot path only increments them.
 * The metrics adapter reads them on each scrape.
 */
export class StorageStatistics {
  /** Executed operations, by command id. */
  readonly operations: Float64Array;
  /** Operations that replied with an error, by command id. */
  readonly errors: Float64Array;
  hits = 0;
  misses = 0;
  expired = 0;
  evicted = 0;
  /** How often the removal of expired entries has paused with work left. */
  cappedExpirySlices = 0;
  /** Operations rejected without execution because of an old epoch, a fence or a partition move. */
  rejected = 0;
  /** Reads served as a replica, and reads rejected because the replica was or might have been too stale. */
  replicaReads = 0;
  replicaReadsRefused = 0;
  /** Operations that have waited for gateways to give up their leases, and the time that they have waited. */
  leaseWaits = 0;
  leaseWaitMs = 0;
  /** Malformed frames, and frames that arrived twice or late. */
  malformedFrames = 0;
  duplicateFrames = 0;
  framesIn = 0;
  framesOut = 0;
  events = 0;
  eventBytes = 0;
  /** Commands that threw an unexpected error. */
  internalErrors = 0;
  /** Committed transactions of which this node could not apply every change. */
  tornTransactions = 0;

  constructor(commandIds: number) {
    this.operations = new Float64Array(commandIds);
    this.errors = new Float64Array(commandIds);
  }

  /** Implements CONFIG RESETSTAT: resets the command and key counters, but not those of frames and internal errors. */
  reset(): void {
    this.operations.fill(0);
    this.errors.fill(0);
    this.hits = 0;
    this.misses = 0;
    this.expired = 0;
    this.evicted = 0;
    this.cappedExpirySlices = 0;
    this.leaseWaits = 0;
    this.leaseWaitMs = 0;
  }

  totalOperations(): number {
    let total = 0;
    for (const count of this.operations) total += count;
    return total;
  }
}
