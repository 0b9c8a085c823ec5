/** The base of an `EventVisitor` that follows only the changes of keys. It skips the kinds that change none. */
export abstract class KeyChangeVisitor {
  onEntryCreated(): void {
    // A timestamp does not change the entry.
  }

  onEntryModified(): void {
    // A timestamp does not change the entry.
  }

  onDeletionMissed(): void {
    // The key was absent already.
  }

  onFlushNoted(): void {
    // Each removal has its own record.
  }

  onEpochStarted(): void {
    // A new epoch changes no entry.
  }

  onPartitionDropped(): void {
    // Only this node drops the partition; its keys still exist in the cluster.
  }

  onSnapshotBegun(): void {
    // A snapshot transfers changes that have already been made.
  }

  onSnapshotEnded(): void {
    // A snapshot transfers changes that have already been made.
  }

  onReplyKept(): void {
    // A kept reply changes no entry.
  }

  onTransactionAdvanced(): void {
    // The changes of a transaction are ordinary events.
  }

  onUnknownKind(): void {
    // Skipped: rejecting an unknown record is the applier's job.
  }
}
