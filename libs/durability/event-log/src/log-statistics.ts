/** The counters of a log since it was opened, as plain numbers for metrics. */
export class LogStatistics {
  batches = 0;
  /** The size of the event records, excluding batch headers. */
  recordBytes = 0;
  writes = 0;
  writtenBytes = 0;
  syncs = 0;
  /** Whether a sync was in progress at the last tick, and how often one has lasted two more seconds. */
  isSyncing = false;
  delayedSyncs = 0;
  rotations = 0;
  failures = 0;
  /** Batches refused because too many bytes were pending. */
  refusedBatches = 0;
  checkpoints = 0;
  failedCheckpoints = 0;
}
