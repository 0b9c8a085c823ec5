/** Reads one store's changes from the node's log, piece by piece, starting at a segment. */
import {
  type ChangeExtractor,
  type ChangeId,
  ChangeReader,
  compareIds,
  earlierId,
  idAtEnd,
  idBefore,
  laterId,
} from '#libs/data/change-feed';
import type { EventLogError, LogReader, LogReaderVisitor } from '#libs/durability/event-log';
import { ByteWriter } from '#libs/foundation/kernel';
import type { OwnRecords } from './own-records.js';
import type { CursorPiece } from './lane-cursor.js';

/** The most log pieces read for one answer, so that the requester does not wait long. */
const MAX_PIECES = 4;

export class LoggedCursor implements LogReaderVisitor {
  /** All changes up to this id have been returned. */
  position: ChangeId;
  lastUsedMs = 0;
  private readonly found = new ByteWriter();
  private givenBytes = 0;
  /** The offset and the preceding position of the last answer, because its reader may have used only a part of it. */
  private answerAt = 0;
  private answerFrom: ChangeId;
  /** The log has been read up to this id. */
  private readTo: ChangeId;
  private isGapNoted = false;
  private readonly reader = new ChangeReader();

  constructor(
    readonly feed: { readonly storeId: number; readonly level: number },
    after: ChangeId,
    /** The log is complete from this id on. Before it, the log was trimmed or has a gap between two segments. */
    public first: ChangeId,
    private readonly log: LogReader,
    private readonly extractor: ChangeExtractor,
    private readonly own: OwnRecords,
  ) {
    this.position = after;
    this.answerFrom = after;
    this.readTo = after;
  }

  /**
   * Reads changes after the position, up to `limit`. Returns few or none if a long stretch of the log has little of the
   * store.
   */
  read(
    limit: ChangeId,
    maxBytes: number,
    done: (piece: CursorPiece | EventLogError) => void,
    pieces = MAX_PIECES,
  ): void {
    const isEnough = this.found.length - this.givenBytes >= maxBytes || compareIds(this.readTo, limit) >= 0;
    if (isEnough || pieces === 0) return done(this.give(limit, maxBytes));
    this.forgetGiven();
    this.log.read(this, (error, isAtEnd) => {
      if (error !== undefined) done(error);
      // Whatever the log has not written yet is still in the tail, so there are no further changes up to the limit.
      else if (isAtEnd) {
        this.readTo = laterId(this.readTo, limit);
        done(this.give(limit, maxBytes));
      } else this.read(limit, maxBytes, done, pieces - 1);
    });
  }

  /** Rewinds to `after` if that is within the last answer. Otherwise returns false. */
  moveTo(after: ChangeId): boolean {
    if (compareIds(after, this.answerFrom) < 0 || compareIds(after, this.position) > 0) return false;
    if (compareIds(after, this.position) < 0) this.givenBytes = this.answerAt;
    this.position = after;
    return true;
  }

  close(): void {
    this.log.close();
  }

  onLogRecords(buffer: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    const end = idAtEnd(wallMs, logical);
    if (this.isGapNoted && this.own.areIn(buffer, offset, length, wallMs, logical)) {
      this.first = idBefore(wallMs, logical);
      this.isGapNoted = false;
    }
    if (compareIds(end, this.position) <= 0) return;
    this.extractor.extract(buffer, offset, length, wallMs, logical, this.found);
    this.readTo = laterId(this.readTo, end);
  }

  onGap(): void {
    this.isGapNoted = true;
  }

  private give(limit: ChangeId, maxBytes: number): CursorPiece {
    const { reader, found, givenBytes } = this;
    const answer = new ByteWriter();
    this.answerAt = givenBytes;
    this.answerFrom = this.position;
    reader.open(found.buffer, givenBytes, found.length - givenBytes);
    let upTo = earlierId(this.readTo, limit);
    while (reader.advance()) {
      if (compareIds(reader, limit) > 0) break;
      this.givenBytes = reader.nextOffset;
      if (compareIds(reader, this.position) <= 0) continue;
      answer.bytes(reader.buffer, reader.offset, reader.length);
      if (answer.length < maxBytes) continue;
      upTo = reader.id;
      break;
    }
    this.position = laterId(this.position, upTo);
    return { upTo: this.position, changes: answer.written() };
  }

  private forgetGiven(): void {
    const { found, answerAt } = this;
    const rest = found.buffer.slice(answerAt, found.length);
    found.reset();
    found.bytes(rest);
    this.givenBytes -= answerAt;
    this.answerAt = 0;
  }
}
