/**
 * Reads changes that are no longer in memory from the node's log, for readers that were away. Cursors stay open for a
 * while, because a reader soon asks for the next piece.
 */
import {
  ChangeExtractor,
  type ChangeId,
  compareIds,
  earlierId,
  FIRST_ID,
  idBefore,
  type IsForeign,
  lastIdIn,
} from '#libs/data/change-feed';
import { type EventLog, EventLogError, type LogReaderVisitor } from '#libs/durability/event-log';
import { LoggedCursor } from './logged-cursor.js';
import { OwnRecords } from './own-records.js';
import type { CursorPiece } from './lane-cursor.js';

/** The most concurrent readers. Each holds a piece of the log in memory. */
const MAX_CURSORS = 8;
const IDLE_MS = 10_000;
const FIRST_SEGMENT = 1;

export interface LoggedRead {
  readonly storeId: number;
  /** The store's replication factor. */
  readonly factor: number;
  readonly level: number;
  readonly after: ChangeId;
  /** Later changes are in memory. */
  readonly limit: ChangeId;
  readonly maxBytes: number;
}

/** The changes found, and the id from which the log is complete. */
export interface LoggedAnswer extends CursorPiece {
  readonly first: ChangeId;
}

/** `undefined` means that the caller should ask again later. */
export type LoggedCallback = (answer: LoggedAnswer | EventLogError | undefined) => void;

export class LoggedChanges {
  private cursors: LoggedCursor[] = [];
  /** The number of cursors that are being read. They are not in `cursors` meanwhile. */
  private busy = 0;
  /** By factor, then by segment: see {@link startOf}. */
  private readonly starts = new Map<number, Map<number, ChangeId | undefined>>();

  constructor(
    private readonly log: EventLog,
    private readonly partitionCount: number,
    private readonly isForeign: IsForeign,
  ) {}

  read(asked: LoggedRead, nowMs: number, done: LoggedCallback): void {
    const at = this.cursors.findIndex(
      (cursor) =>
        cursor.feed.storeId === asked.storeId && cursor.feed.level === asked.level && cursor.moveTo(asked.after),
    );
    if (at >= 0) return this.resume(this.cursors.splice(at, 1)[0], asked, nowMs, done);
    if (this.busy >= MAX_CURSORS) return done(undefined);
    this.busy++;
    this.locate(asked, this.log.end.segment, asked.limit, (segment, first) => {
      this.busy--;
      if (segment instanceof EventLogError) return done(segment);
      const reader = this.log.state === 'closed' ? undefined : this.log.reader(segment);
      if (reader === undefined) return done(undefined);
      const extractor = ChangeExtractor.ofStore(asked.storeId, asked.level, this.partitionCount, this.isForeign);
      const own = new OwnRecords(asked.factor, this.isForeign);
      this.resume(new LoggedCursor(asked, asked.after, first, reader, extractor, own), asked, nowMs, done);
    });
  }

  /** Closes idle cursors, and forgets removed segments. */
  tick(nowMs: number): void {
    const { firstSegment } = this.log;
    for (const starts of this.starts.values()) {
      for (const segment of starts.keys()) if (segment < firstSegment) starts.delete(segment);
    }
    const isIdle = ({ lastUsedMs }: LoggedCursor): boolean => nowMs - lastUsedMs > IDLE_MS;
    for (const cursor of this.cursors) if (isIdle(cursor)) cursor.close();
    this.cursors = this.cursors.filter((cursor) => !isIdle(cursor));
  }

  close(): void {
    for (const cursor of this.cursors) cursor.close();
    this.cursors = [];
  }

  private resume(cursor: LoggedCursor, asked: LoggedRead, nowMs: number, done: LoggedCallback): void {
    this.busy++;
    cursor.lastUsedMs = nowMs;
    cursor.read(asked.limit, asked.maxBytes, (piece) => {
      this.busy--;
      if (piece instanceof EventLogError) {
        cursor.close();
        return done(piece);
      }
      this.cursors.push(cursor);
      if (this.cursors.length > MAX_CURSORS) this.cursors.shift()?.close();
      done({ ...piece, first: cursor.first });
    });
  }

  /**
   * Finds the last segment that begins at or before `after`, or else the oldest, and the id from which the log is then
   * complete. `laterStart` is the start of the segments after this one.
   */
  private locate(
    asked: Pick<LoggedRead, 'after' | 'factor'>,
    segment: number,
    laterStart: ChangeId,
    done: (segment: number | EventLogError, first: ChangeId) => void,
  ): void {
    const oldest = Math.max(this.log.firstSegment, FIRST_SEGMENT);
    this.startOf(segment, asked.factor, (found) => {
      if (found instanceof EventLogError) return done(found, FIRST_ID);
      if (found !== undefined && compareIds(found, asked.after) <= 0) return done(segment, FIRST_ID);
      const start = found ?? laterStart;
      if (segment > oldest) return this.locate(asked, segment - 1, start, done);
      const gone = lastIdIn(this.log.latestMsBefore(oldest));
      done(oldest, oldest === FIRST_SEGMENT ? FIRST_ID : earlierId(start, gone));
    });
  }

  /**
   * Finds the last id before the segment's first batch that this node made. The result is undefined if there is none
   * yet.
   */
  private startOf(segment: number, factor: number, done: (start: ChangeId | EventLogError | undefined) => void): void {
    const { log } = this;
    const starts = this.starts.get(factor) ?? new Map<number, ChangeId | undefined>();
    this.starts.set(factor, starts);
    if (starts.has(segment)) return done(starts.get(segment));
    const reader = log.state === 'closed' ? undefined : log.reader(segment);
    if (reader === undefined) return done(undefined);
    const own = new OwnRecords(factor, this.isForeign);
    const end = log.bytesOf(segment);
    const isEnded = segment < log.end.segment;
    let start: ChangeId | undefined;
    const visitor: LogReaderVisitor = {
      onLogRecords: (buffer, offset, length, wallMs, logical) => {
        if (start === undefined && own.areIn(buffer, offset, length, wallMs, logical))
          start = idBefore(wallMs, logical);
      },
      onGap: () => undefined,
    };
    const readOn = (error?: EventLogError): void => {
      if (error === undefined && start === undefined && reader.position.bytes < end)
        return reader.read(visitor, readOn);
      reader.close();
      if (start !== undefined || (isEnded && error === undefined)) starts.set(segment, start);
      done(error ?? start);
    };
    readOn();
  }
}
