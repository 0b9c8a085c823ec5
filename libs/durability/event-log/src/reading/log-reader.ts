/**
 * Reads the log from a given segment while it is being written, for replica catch-up and change feeds. It reads in
 * bounded pieces up to the written end, and can continue from there later. It pins its current segment to prevent its
 * removal.
 */
import { assert } from '#libs/foundation/kernel';
import type { Disk, DiskError, DiskFile } from '#libs/foundation/ports';
import { BlockParser } from '../format/block-parser.js';
import { EVENT_LOG_BOUNDS } from '../bounds.js';
import { EventLogError, ioError } from '../event-log-error.js';
import type { FileNames } from '../format/file-names.js';
import { readInSteps } from '../files/file-steps.js';
import { BATCH_FORMAT } from '../recovery/log-replay.js';
import type { LogPosition } from '../log-position.js';
import {
  BATCH_HEADER_BYTES,
  batchLogical,
  batchWallMs,
  SEGMENT_HEADER_BYTES,
  segmentSeed,
} from '../format/segment-format.js';
import type { SegmentTable } from '../segments/segment-table.js';

export interface LogReaderVisitor {
  /**
   * Receives one batch as it was appended: whole event records of any shards. Do not keep the buffer. A thrown
   * DecodeError is reported as damage.
   */
  onLogRecords(buffer: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void;
  /** The log has a gap before this segment. Only a checkpoint contains the missing data. */
  onGap(segment: number): void;
}

export interface LogReaderParts {
  readonly disk: Disk;
  readonly names: FileNames;
  readonly logId: number;
  readonly segments: SegmentTable;
  /** Called when segments may have become removable. */
  onUnpinned(): void;
}

export class LogReader {
  private segment: number;
  private file: DiskFile | undefined;
  private isReading = false;
  private isClosed = false;

  /**
   * Segment `from` must exist or be the next one to be created. The caller pins it, and the reader unpins it. `offset`
   * must be the start of a batch.
   */
  constructor(
    private readonly parts: LogReaderParts,
    from: number,
    private offset: number,
    /** The size of each read. A larger batch is still read whole. */
    private readonly pieceBytes: number = EVENT_LOG_BOUNDS.readerBytes,
  ) {
    this.segment = from;
  }

  get position(): LogPosition {
    return { segment: this.segment, bytes: this.offset };
  }

  /** Reads the next piece. Only one call may be in progress. `isAtEnd` means that no more data is available yet. */
  read(visitor: LogReaderVisitor, done: (error: EventLogError | undefined, isAtEnd: boolean) => void): void {
    assert(!this.isReading && !this.isClosed, 'a reader reads one piece at a time');
    this.isReading = true;
    const finish = (error: EventLogError | undefined, isAtEnd: boolean): void => {
      this.isReading = false;
      if (this.isClosed) this.release();
      done(error, isAtEnd);
    };
    const end = this.moveOn(visitor);
    if (end === undefined) return finish(undefined, true);
    if (this.file !== undefined) return this.readFrom(this.file, end, visitor, finish);
    const path = this.parts.names.segment(this.segment);
    this.parts.disk.open(path, { create: false }, (error, file) => {
      if (error !== undefined) return finish(ioError(error), false);
      this.file = file;
      this.readFrom(file, end, visitor, finish);
    });
  }

  /** Releases the file and the pin, after any read in progress has finished. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    if (!this.isReading) this.release();
  }

  /**
   * Moves to the next segment if this one is finished. Returns the offset up to which to read, or undefined if there is
   * no more data.
   */
  private moveOn(visitor: LogReaderVisitor): number | undefined {
    const { segments } = this.parts;
    for (;;) {
      const info = segments.find(this.segment);
      if (info === undefined) return undefined;
      if (this.offset < info.bytes) return info.bytes;
      const next = segments.find(this.segment + 1);
      if (next === undefined) return undefined;
      this.pinNext();
      if (next.isDetached) visitor.onGap(next.number);
    }
  }

  private pinNext(): void {
    const { segments, onUnpinned } = this.parts;
    this.closeFile();
    segments.pin(this.segment + 1);
    segments.unpin(this.segment);
    this.segment++;
    this.offset = SEGMENT_HEADER_BYTES;
    onUnpinned();
  }

  /** Reads at least one batch. The next call rereads a batch that was read only in part. */
  private readFrom(
    file: DiskFile,
    end: number,
    visitor: LogReaderVisitor,
    finish: (error: EventLogError | undefined, isAtEnd: boolean) => void,
  ): void {
    const { segment, offset } = this;
    const seed = segmentSeed({ number: segment, logId: this.parts.logId });
    const parser = new BlockParser(BATCH_FORMAT, seed, offset, end, (buffer, view, at, length) => {
      const bodyAt = at + BATCH_HEADER_BYTES;
      visitor.onLogRecords(buffer, bodyAt, length, batchWallMs(view, at), batchLogical(view, at));
    });
    let refusal: string | undefined;
    const isWanting = (): boolean => refusal === undefined && parser.fault === undefined && parser.offset === offset;
    const take = (piece: Uint8Array): boolean => {
      refusal = parser.tryTake(piece)?.message;
      return isWanting();
    };
    const finishPiece = (error: DiskError | undefined): void => {
      this.offset = parser.offset;
      if (error !== undefined) return finish(ioError(error), false);
      if (isWanting()) parser.finishFile();
      const fault = refusal === undefined ? parser.fault : { offset: parser.offset, problem: refusal };
      if (fault === undefined) return finish(undefined, false);
      finish(new EventLogError('damaged', file.path, fault.offset, fault.problem), false);
    };
    const { pieceBytes } = this;
    const pieceEnd = Math.min(end, offset + pieceBytes);
    // One piece nearly always contains a batch, so reading ahead would be wasted.
    readInSteps(file, offset, pieceEnd, pieceBytes, take, (error) => {
      if (error !== undefined || !isWanting()) finishPiece(error);
      else readInSteps(file, pieceEnd, end, pieceBytes, take, finishPiece);
    });
  }

  private release(): void {
    const { segments, onUnpinned } = this.parts;
    this.closeFile();
    segments.unpin(this.segment);
    onUnpinned();
  }

  private closeFile(): void {
    this.file?.close(() => undefined);
    this.file = undefined;
  }
}
