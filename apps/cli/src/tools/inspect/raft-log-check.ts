/**
 * Finds losses that no checksum shows, by comparing a coordinator's log with its other files. A deleted or emptied
 * segment otherwise looks like a log that has not been written yet.
 */
import { type Entry, type LogPosition, membersOf, type Snapshot } from '#libs/control/raft';
import { isAlone, Replay } from '#libs/control/raft-log';

export interface RaftEvidence {
  readonly term: number;
  /** The newest snapshot. */
  readonly snapshot: Snapshot;
  /** A position that the log is known to have reached. */
  readonly floor: LogPosition | undefined;
  /** Whether a storage node in the same data folder has saved a cluster table. */
  readonly hasSavedTable: boolean;
}

export class RaftLogCheck {
  private readonly replay = new Replay();
  private hasEntries = false;
  private hasFormation = false;
  private breach: string | undefined;

  constructor(private readonly evidence: RaftEvidence) {}

  /** Takes the batches of each segment in order. `hasFormation` is true if one of them forms the cluster. */
  add(batches: readonly (readonly Entry[])[], hasFormation: boolean): void {
    for (const batch of batches) this.breach ??= this.replay.add(batch);
    this.hasEntries ||= batches.length > 0;
    this.hasFormation ||= hasFormation;
  }

  /** Describes what is lost, or returns undefined. Call this after the last segment. */
  problem(): string | undefined {
    const { term, snapshot, floor, hasSavedTable } = this.evidence;
    if (this.breach !== undefined) return this.breach;
    const log = this.replay.finish(snapshot);
    if (log === undefined) return `entries after snapshot ${snapshot.index} are missing`;
    // A member of a larger group can have voted, or received a snapshot, without having any entry.
    if (membersOf(snapshot.configuration).length !== 1) return undefined;
    // A single member writes an entry as soon as it has elected itself.
    if (term > 0 && !this.hasEntries) return `the log has no entries, although its only member is in term ${term}`;
    if (hasSavedTable && snapshot.index === 0 && !this.hasFormation)
      return 'the log ends before the cluster was formed, although the folder has a cluster table';
    const end = log.entries.at(-1) ?? snapshot;
    if (floor !== undefined && floor.index > end.index && isAlone(snapshot, log.entries))
      return `the log ends at entry ${end.index}, although it had reached entry ${floor.index}`;
    return undefined;
  }
}
