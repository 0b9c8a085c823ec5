/**
 * The records of this node's groups, for replicas that lack some and for followers of changes: the recent ones from memory, older ones, and
 * those from before this process, from the log on disk.
 */
import {
  type Backlog,
  type GroupPositions,
  NO_GROUP,
  type RecordRuns,
  type TailOutcome,
  type TailRead,
  type TailStart,
  type TailVisitor,
} from '#libs/durability/replication';
import type { Durability } from '../persistence/durability.js';

export class GroupRecords {
  constructor(
    private readonly backlog: Backlog,
    private readonly durability: Durability,
    /** What has come from disk may leave with the next turn. */
    private readonly scheduleTurn: () => void,
  ) {}

  /** Memory begins here: it will have all that comes, and knows nothing of what was before. `turn`: what comes first, where that is made already. */
  begin(positions: GroupPositions, wallMs: number, turn?: RecordRuns): void {
    const { backlog } = this;
    const { groupCount, epochs, sequences } = positions;
    for (let group = 0; group < groupCount; group++) backlog.begin(group, epochs[group], sequences[group], wallMs);
    for (let run = (turn?.count ?? 0) - 1; turn !== undefined && run >= 0; run--) {
      const group = turn.groups[run];
      if (group !== NO_GROUP) backlog.begin(group, turn.epochBefore(run), turn.firsts[run] - 1, wallMs);
    }
  }

  /** What the present turn of this node has brought. */
  add(turn: RecordRuns): void {
    this.backlog.appendRuns(turn);
  }

  /** The group's last record; one that the present turn has made does not count yet. */
  lastOf(group: number): number {
    return this.backlog.lastOf(group);
  }

  /** For a replica. One that has nothing is not told what memory does not have: a copy of the entries is shorter than all that led to them. */
  readFor(read: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void {
    if (read.after.epoch > 0) this.read(read, visit, done);
    else done(this.backlog.read(read.group, read.after, read.maxBytes, visit));
  }

  read(read: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void {
    const outcome = this.backlog.read(read.group, read.after, read.maxBytes, visit);
    if (outcome !== 'gone') return done(outcome);
    this.durability.readTail(read, visit, (found) => {
      done(found);
      this.scheduleTurn();
    });
  }

  /** Finds where everything begins that has happened in the group since that millisecond; may answer later. */
  find(group: number, wallMs: number, done: (start: TailStart) => void): void {
    const { backlog, durability } = this;
    const recent = backlog.before(group, wallMs);
    if (recent !== undefined) return done({ after: recent, wholeFromMs: 0 });
    durability.findTail(group, wallMs, (start) => {
      const oldest = backlog.oldest(group);
      const { after, wholeFromMs } = start ?? oldest;
      // Memory may reach back further than a log of which little is kept.
      if (after !== undefined) return done(oldest.wholeFromMs < wholeFromMs ? oldest : { after, wholeFromMs });
      // The log does not have the copy that has come since, and where it fails it never will: what led to that is not known here.
      if (backlog.isCopiedSince(group, wallMs)) return done(oldest);
      // The log has none of the group: nothing has happened in it from then on until memory begins.
      const quiet = backlog.before(group, wallMs, wholeFromMs);
      if (quiet !== undefined) done({ after: quiet, wholeFromMs: 0 });
      else done({ after: oldest.after, wholeFromMs: Math.min(wholeFromMs, oldest.wholeFromMs) });
    });
  }
}
