/**
 * Passes the log's batches to the visitor, segment by segment, for as long as they are intact and contiguous. It only
 * reports where and why reading ended, and does not judge the result.
 */
import { UnsupportedVersionError } from '#libs/foundation/kernel';
import type { Disk, DiskCallback, DiskFile } from '#libs/foundation/ports';
import { BlockParser } from '../format/block-parser.js';
import { EVENT_LOG_BOUNDS } from '../bounds.js';
import { type EventLogError, ioError, unsupported } from '../event-log-error.js';
import { readInSteps } from '../files/file-steps.js';
import type { FileNames } from '../format/file-names.js';
import type { FoundSegment } from '../files/log-folder.js';
import { later, laterTime, LOG_START, type LogPosition, type LogTime } from '../log-position.js';
import { withFile } from '../files/opened-file.js';
import type { RecoveryVisitor } from './recovery-visitor.js';
import {
  BATCH_HEADER_BYTES,
  batchLogical,
  batchWallMs,
  durableOf,
  MIN_BATCH_BODY_BYTES,
  SEGMENT_HEADER_BYTES,
  segmentSeed,
  type SegmentHead,
} from '../format/segment-format.js';
import type { SegmentTable } from '../segments/segment-table.js';

export const BATCH_FORMAT = {
  headerBytes: BATCH_HEADER_BYTES,
  minBodyBytes: MIN_BATCH_BODY_BYTES,
  maxBodyBytes: EVENT_LOG_BOUNDS.maxBatchBytes,
};

export interface ReplayStop {
  readonly reason:
    /** Data is unreadable. */
    | 'fault'
    /** A segment is missing, although later ones exist. */
    | 'missing'
    /** The next segment is intact, but does not continue the previous one. */
    | 'detached'
    /** The visitor rejected the contents. This is never a torn write. */
    | 'refused';
  readonly at: LogPosition;
  readonly problem: string;
}

export class LogReplay {
  batches = 0;
  latest: LogTime = { wallMs: 0, logical: 0 };
  /** The furthest position that any batch states was durable. */
  durable: LogPosition = LOG_START;
  /** Where reading stopped, or undefined if it reached the end of the last segment. */
  stop: ReplayStop | undefined;
  /** Set if a record has a version that this release cannot read. */
  private refusal: EventLogError | undefined;

  /** Adds the intact data to `table`. Replay starts from the given checkpoint, or from an empty state if it is 0. */
  constructor(
    private readonly disk: Disk,
    private readonly names: FileNames,
    private readonly visitor: RecoveryVisitor,
    private readonly table: SegmentTable,
    private readonly checkpoint: number,
    private readonly onBytes: (bytes: number) => void,
  ) {}

  /** `segments` must be ascending and start after the table's last segment. */
  run(segments: readonly FoundSegment[], done: (error: EventLogError | undefined) => void, at = 0): void {
    const segment = segments[at];
    if (segment === undefined) return done(undefined);
    const { head } = segment;
    this.stop = stopBefore(segment, this.table.lastNumber + 1, this.checkpoint);
    if (this.stop !== undefined || typeof head === 'string') return done(undefined);
    this.replay(segment, head, endOf(segment, segments[at + 1]), (error) => {
      if (error !== undefined) return done(ioError(error));
      if (this.refusal !== undefined) return done(this.refusal);
      if (this.stop === undefined) this.run(segments, done, at + 1);
      else done(undefined);
    });
  }

  private replay({ number }: FoundSegment, head: SegmentHead, end: number, done: DiskCallback): void {
    const seed = segmentSeed(head);
    const parser = new BlockParser(BATCH_FORMAT, seed, SEGMENT_HEADER_BYTES, end, (buffer, view, at, length) =>
      this.batch(buffer, view, at, length),
    );
    const read = (file: DiskFile, finish: DiskCallback): void => {
      const take = (piece: Uint8Array): boolean => this.take(parser, number, piece);
      readInSteps(file, SEGMENT_HEADER_BYTES, end, EVENT_LOG_BOUNDS.recoveryReadBytes, take, finish);
    };
    withFile(this.disk, this.names.segment(number), read, (error) => {
      if (error !== undefined) return done(error);
      if (this.stop === undefined) parser.finishFile();
      const { fault, offset } = parser;
      const at = { segment: number, bytes: offset };
      if (fault !== undefined) this.stop = { reason: 'fault', at, problem: fault.problem };
      this.table.grow(number, offset, head.neededCheckpoint > 0);
      this.table.witness(this.latest.wallMs);
      done(undefined);
    });
  }

  private take(parser: BlockParser, number: number, piece: Uint8Array): boolean {
    const error = parser.tryTake(piece);
    const { offset: bytes } = parser;
    if (error instanceof UnsupportedVersionError) this.refusal = unsupported(this.names.segment(number), bytes, error);
    if (error !== undefined) this.stop = { reason: 'refused', at: { segment: number, bytes }, problem: error.message };
    this.onBytes(piece.length);
    return this.stop === undefined && parser.fault === undefined;
  }

  private batch(buffer: Uint8Array, view: DataView, at: number, length: number): void {
    const [wallMs, logical] = [batchWallMs(view, at), batchLogical(view, at)];
    this.visitor.onLogRecords(buffer, at + BATCH_HEADER_BYTES, length, wallMs, logical);
    this.latest = laterTime(this.latest, { wallMs, logical });
    this.durable = later(this.durable, durableOf(view, at));
    this.batches++;
  }
}

function stopBefore({ number, head }: FoundSegment, expected: number, checkpoint: number): ReplayStop | undefined {
  const at = { segment: expected, bytes: 0 };
  if (number !== expected) return { reason: 'missing', at, problem: 'it is missing, and later segments are there' };
  if (typeof head === 'string') return { reason: 'fault', at, problem: head };
  if (head.neededCheckpoint <= checkpoint) return undefined;
  return { reason: 'detached', at, problem: 'it does not continue the segment before it' };
}

/** Returns a segment's valid length, which its successor records. Any bytes after that are from a failed append. */
function endOf({ number, fileBytes }: FoundSegment, next: FoundSegment | undefined): number {
  if (next === undefined || typeof next.head === 'string' || next.number !== number + 1) return fileBytes;
  return next.head.previousBytes;
}
