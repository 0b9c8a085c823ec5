/**
 * Distinguishes damage from the loss of data that was never durable. It searches past the position where reading
 * stopped for a batch which states that the log was durable beyond that position. A power cut can leave any part of the
 * unsynced bytes, including holes. No batch after such a hole can make that statement, because the sync that covers the
 * hole never finished. An intact batch after the position proves nothing by itself.
 *
 * Lengths cannot be trusted there, so a header may start at any byte. The header's own checksum, seeded with a secret
 * of the log, limits each check to 32 bytes.
 */
import type { Disk, DiskCallback, DiskFile } from '#libs/foundation/ports';
import { isBlockHeader } from '../format/block.js';
import { EVENT_LOG_BOUNDS } from '../bounds.js';
import { ioError, type EventLogError } from '../event-log-error.js';
import type { FileNames } from '../format/file-names.js';
import { readInSteps } from '../files/file-steps.js';
import type { FoundSegment } from '../files/log-folder.js';
import { BATCH_FORMAT } from '../recovery/log-replay.js';
import { isBefore, type LogPosition } from '../log-position.js';
import { withFile } from '../files/opened-file.js';
import type { BehindStop } from '../recovery/recovery-judgement.js';
import {
  BATCH_HEADER_BYTES,
  DURABLE_SEGMENT_AT,
  durableOf,
  SEGMENT_HEADER_BYTES,
  segmentSeed,
} from '../format/segment-format.js';

export class DurableScan {
  readonly search: DurableSearch;

  constructor(
    private readonly disk: Disk,
    private readonly names: FileNames,
    logId: number,
    private readonly stop: LogPosition,
  ) {
    this.search = new DurableSearch(logId, stop);
  }

  /** Scans the segments from the stop position on. A detached segment proves nothing about those before it. */
  run(segments: readonly FoundSegment[], done: (error: EventLogError | undefined) => void, at = 0): void {
    const segment = segments[at];
    if (this.search.durable !== undefined || segment === undefined || this.isDetached(segment)) return done(undefined);
    const { number, fileBytes } = segment;
    const from = this.search.enter(number);
    const scan = (file: DiskFile, finish: DiskCallback): void => {
      const take = (piece: Uint8Array): boolean => this.search.take(piece);
      readInSteps(file, from, fileBytes, EVENT_LOG_BOUNDS.recoveryReadBytes, take, finish);
    };
    withFile(this.disk, this.names.segment(number), scan, (error) => {
      if (error !== undefined) done(ioError(error));
      else this.run(segments, done, at + 1);
    });
  }

  private isDetached({ number, head }: FoundSegment): boolean {
    return typeof head !== 'string' && head.neededCheckpoint > 0 && number > this.stop.segment;
  }
}

/** The search itself, over consecutive pieces of segments. */
export class DurableSearch implements BehindStop {
  durable: LogPosition | undefined;
  hasBatches = false;
  /** The end of the previous piece, which may hold the start of a header. */
  private tail = new Uint8Array(0);
  private number = 0;
  private seed = 0;

  constructor(
    private readonly logId: number,
    private readonly stop: LogPosition,
  ) {}

  /** Continues in this segment. Returns the offset from which to read it. */
  enter(number: number): number {
    this.number = number;
    this.seed = segmentSeed({ number, logId: this.logId });
    this.tail = new Uint8Array(0);
    return number === this.stop.segment ? this.stop.bytes + 1 : SEGMENT_HEADER_BYTES;
  }

  /** Returns false once a proof is found. */
  take(piece: Uint8Array): boolean {
    const { number, seed } = this;
    const bytes = new Uint8Array(this.tail.length + piece.length);
    bytes.set(this.tail);
    bytes.set(piece, this.tail.length);
    const view = new DataView(bytes.buffer);
    for (let at = 0; at + BATCH_HEADER_BYTES <= bytes.length; at++) {
      if (!looksLikeBatch(view, at, number)) continue;
      if (!isBlockHeader(bytes, view, at, BATCH_HEADER_BYTES, seed)) continue;
      this.hasBatches = true;
      const durable = durableOf(view, at);
      if (!isBefore(this.stop, durable)) continue;
      this.durable = durable;
      return false;
    }
    this.tail = bytes.slice(Math.max(0, bytes.length - BATCH_HEADER_BYTES + 1));
    return true;
  }
}

/** A cheap test that is almost always false, and so avoids computing the checksum. */
function looksLikeBatch(view: DataView, at: number, number: number): boolean {
  if (view.getUint32(at + DURABLE_SEGMENT_AT + 4, true) > number / 0x1_0000_0000) return false;
  const length = view.getUint32(at, true);
  if (length < BATCH_FORMAT.minBodyBytes || length > BATCH_FORMAT.maxBodyBytes) return false;
  return durableOf(view, at).segment <= number;
}
