/** When to take snapshots and how much of the log to keep; the thesis leaves both open (§5.1.2). */
export interface CompactionPolicy {
  /** A snapshot is due when this many entries have been applied since the last one. */
  readonly snapshotEvery: number;
  /** Entries retained before a snapshot, so that a slightly lagging member can catch up from the log. */
  readonly keepEntries: number;
}

export const COMPACTION: CompactionPolicy = { snapshotEvery: 10_000, keepEntries: 1_000 };

export function isSnapshotDue(applied: number, snapshotIndex: number, policy = COMPACTION): boolean {
  return applied - snapshotIndex >= policy.snapshotEvery;
}

/** Returns the index up to which the log may be compacted, or undefined if the log is short enough. */
export function compactionIndex(firstIndex: number, snapshotIndex: number, policy = COMPACTION): number | undefined {
  return snapshotIndex - firstIndex + 1 > policy.keepEntries ? snapshotIndex - policy.keepEntries : undefined;
}
