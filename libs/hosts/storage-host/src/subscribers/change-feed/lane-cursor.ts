/**
 * Reads one store's committed changes out of the records of all groups that this node leads. Each group is a lane of its own, since their
 * records lie in the log in another order than they happened where they have come from several nodes, or late.
 */
import { type ChangeId, changesBehind, compareIds, earlierId, LAST_ID, laterId } from '#libs/data/change-feed';
import { ByteWriter } from '#libs/foundation/kernel';
import { FoundChanges } from './found-changes.js';
import type { GroupLane } from './group-lane.js';

const LEAST_PIECE_BYTES = 4 * 1024;
/** Of all groups together, read in one round. */
const MAX_ROUND_BYTES = 8 * 1024 * 1024;
/** Of one answer. */
const MAX_ROUNDS = 8;
/** No round begins later than that: the log may have nothing of the store for long, and whoever asks does not wait for its end. */
const MAX_READ_MS = 200;

export interface CursorPiece {
  /** There are no others up to here. */
  readonly upTo: ChangeId;
  readonly changes: Uint8Array;
}

export type Lane = Pick<GroupLane, 'waiting' | 'hasMore' | 'isHeldUp' | 'horizon' | 'read'>;

/** What ends the reading for one answer. */
interface ReadLimits {
  readonly bytes: number;
  readonly endsAtMs: number;
}

export class LaneCursor {
  private readonly found = new FoundChanges();
  /** Where the last answer began, and what it was: its reader may have used a part of it alone. */
  private from: ChangeId;
  private last: CursorPiece;
  /** Of each group, read at a time. Pieces grow while they bring little, also from one answer to the next. */
  private pieceBytes = LEAST_PIECE_BYTES;

  constructor(
    after: ChangeId,
    private readonly lanes: readonly Lane[],
    /** Whatever happens from now on is later than that. */
    private readonly closed: () => ChangeId,
    private readonly nowMs: () => number,
  ) {
    this.from = after;
    this.last = { upTo: after, changes: new Uint8Array(0) };
  }

  /** Whether it can tell what follows this id. */
  covers(after: ChangeId): boolean {
    return compareIds(after, this.from) >= 0 && compareIds(after, this.last.upTo) <= 0;
  }

  /** Changes behind an id that this covers, few or none where there are no more for now; undefined where some are no more. */
  read(after: ChangeId, maxBytes: number, done: (piece: CursorPiece | undefined) => void): void {
    const { last, lanes } = this;
    if (last.changes.length > 0 && compareIds(after, last.upTo) < 0) {
      return done({ upTo: last.upTo, changes: changesBehind(last.changes, after) });
    }
    for (const lane of lanes) lane.isHeldUp = false;
    if (last.changes.length > 0) this.pieceBytes = LEAST_PIECE_BYTES;
    const limits: ReadLimits = { bytes: 2 * maxBytes, endsAtMs: this.nowMs() + MAX_READ_MS };
    this.readOn(limits, MAX_ROUNDS, (isWhole) => done(isWhole ? this.give(after, maxBytes) : undefined));
  }

  /** Reads on in those lanes of which nothing is left, until there is enough. */
  private readOn(limits: ReadLimits, rounds: number, done: (isWhole: boolean) => void): void {
    const { lanes, found } = this;
    const empty = lanes.filter((lane) => lane.waiting === 0 && lane.hasMore && !lane.isHeldUp);
    const isEnough = rounds === 0 || found.bytes >= limits.bytes || this.nowMs() >= limits.endsAtMs;
    if (empty.length === 0 || isEnough) return done(true);
    let left = empty.length;
    let isWhole = true;
    const { pieceBytes } = this;
    const mostBytes = Math.floor(MAX_ROUND_BYTES / lanes.length);
    this.pieceBytes = Math.max(LEAST_PIECE_BYTES, Math.min(2 * pieceBytes, mostBytes));
    for (const lane of empty) {
      lane.read(pieceBytes, found, (isThere) => {
        isWhole &&= isThere;
        if (--left > 0) return;
        if (isWhole) this.readOn(limits, rounds - 1, done);
        else done(false);
      });
    }
  }

  private give(after: ChangeId, maxBytes: number): CursorPiece {
    const closed = this.closed();
    let upTo = this.lanes.length === 0 ? closed : LAST_ID;
    for (const lane of this.lanes) upTo = earlierId(upTo, lane.horizon(closed));
    const into = new ByteWriter();
    const last = this.found.take(after, upTo, maxBytes, into);
    this.from = after;
    this.last = { upTo: laterId(last ?? upTo, after), changes: into.written() };
    return this.last;
  }
}
