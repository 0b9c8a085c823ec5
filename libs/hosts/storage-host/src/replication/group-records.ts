/**
 * Reads the records of this node's groups, for lagging replicas and feed readers. Recent records come from the backlog
 * in memory. Older ones, and those of earlier processes, come from the log on disk.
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
import type { Timers } from '#libs/foundation/ports';
import type { Durability } from '../persistence/durability.js';

/** A search waits this long, this many times, for records that are on their way to the log. */
const UNWRITTEN_RETRY_MS = 10;
const UNWRITTEN_RETRIES = 200;

export class GroupRecords {
  constructor(
    private readonly backlog: Backlog,
    private readonly durability: Durability,
    private readonly timers: Pick<Timers, 'after'>,
    /** Schedules a turn, in which records read from disk are sent. */
    private readonly scheduleTurn: () => void,
  ) {}

  /** The memory that the backlog has allocated. */
  get backlogBytes(): number {
    return this.backlog.allocatedBytes;
  }

  /**
   * Starts the backlog at the current positions, without earlier records. If `turn` has already been executed, the
   * backlog starts before it.
   */
  begin(positions: GroupPositions, wallMs: number, turn?: RecordRuns): void {
    const { backlog } = this;
    const { groupCount, epochs, sequences } = positions;
    for (let group = 0; group < groupCount; group++) backlog.begin(group, epochs[group], sequences[group], wallMs);
    for (let run = (turn?.count ?? 0) - 1; turn !== undefined && run >= 0; run--) {
      const group = turn.groups[run];
      if (group !== NO_GROUP) backlog.begin(group, turn.epochBefore(run), turn.firsts[run] - 1, wallMs);
    }
  }

  /** Appends the records of the current turn. */
  add(turn: RecordRuns): void {
    this.backlog.appendRuns(turn);
  }

  /** Returns the group's last sequence, excluding the current turn's records. */
  lastOf(group: number): number {
    return this.backlog.lastOf(group);
  }

  /** Reads for a replica. An empty replica gets only the backlog, because a snapshot is shorter than the whole log. */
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

  /** Finds the start of the group's records since `wallMs`. May call back later. */
  find(group: number, wallMs: number, done: (start: TailStart) => void, retries = UNWRITTEN_RETRIES): void {
    const { backlog, durability } = this;
    const recent = backlog.before(group, wallMs);
    if (recent !== undefined) return done({ after: recent, wholeFromMs: 0 });
    durability.findTail(group, wallMs, (start) => {
      const oldest = backlog.oldest(group);
      const { after, wholeFromMs } = start ?? oldest;
      const copiedMs = backlog.copiedAtMs(group);
      if (after !== undefined) {
        // Until the end of a snapshot is written, the log takes the group for idle before the records that came with it.
        const loggedMs = copiedMs >= wallMs && after.sequence > 0 ? Math.max(wholeFromMs, copiedMs) : wholeFromMs;
        // The backlog may reach back further than a log with little retention.
        return done(oldest.wholeFromMs < loggedMs ? oldest : { after, wholeFromMs: loggedMs });
      }
      // A snapshot has arrived that the log does not have yet, and never will if it fails. The records before it are
      // unknown here.
      if (copiedMs >= wallMs) return done(oldest);
      // Records that were too large for the backlog, or have left it already, are not in the log until they are written.
      if (backlog.hasDroppedSince(group, wholeFromMs)) {
        if (retries === 0) return done(oldest);
        return void this.timers.after(UNWRITTEN_RETRY_MS, () => this.find(group, wallMs, done, retries - 1));
      }
      // The log has no record of the group, so the group was idle from that time until the backlog begins.
      const quiet = backlog.before(group, wallMs, wholeFromMs);
      if (quiet !== undefined) done({ after: quiet, wholeFromMs: 0 });
      else done({ after: oldest.after, wholeFromMs: Math.min(wholeFromMs, oldest.wholeFromMs) });
    });
  }
}
