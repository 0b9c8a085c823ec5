/**
 * What waits for the disk: one load is being filled while another one is being written. Batches lie in it as they will lie in
 * the segment, but which one that is, and with it their checksums, is only known when they leave; where the write fails they
 * leave again for another segment. After warm-up nothing is allocated.
 *
 * A large batch is not copied: it has a load to itself, and its records are written from where they lie. Their checksum is worked out
 * in slices, since 512 MiB take half a second.
 */
import { assert, BOUNDS, ByteWriter, crc32 } from '#libs/foundation/kernel';
import { sealBlock, sealHeader } from './block.js';
import { EVENT_LOG_BOUNDS } from './bounds.js';
import type { OpenSegment } from './open-segment.js';
import {
  BATCH_HEADER_BYTES,
  SEGMENT_HEADER_BYTES,
  writeBatchTime,
  writeDurable,
  writeSegmentHead,
} from './segment-format.js';

const NO_BYTES: Uint8Array = new Uint8Array(0);

/** Batches that are written together. */
class Load {
  readonly writer = new ByteWriter(64 * 1024);
  batches = 0;
  /** The records of its only batch where that is large; the header is in the writer. */
  large = NO_BYTES;
  /** How much of them the checksum covers, for the segment of this seed. */
  checkedBytes = 0;
  checksum = 0;
  seed = -1;

  constructor() {
    this.reset();
  }

  /** Leaves room for the header of a segment. */
  reset(): void {
    this.writer.reset();
    this.writer.reserve(SEGMENT_HEADER_BYTES);
    this.writer.length = SEGMENT_HEADER_BYTES;
    this.batches = 0;
    this.large = NO_BYTES;
    this.seed = -1;
  }
}

export class PendingBatches {
  private filling = new Load();
  private flight = new Load();
  /** Large batches, and what came before them, between the two. */
  private readonly closed: Load[] = [];
  /** Of batches, headers included. */
  bytes = 0;
  /** The same without the records of large ones. */
  copiedBytes = 0;

  /** Batches that have left and have not arrived. */
  get flightBatches(): number {
    return this.flight.batches;
  }

  get isEmpty(): boolean {
    return this.filling.batches === 0 && this.flight.batches === 0 && this.closed.length === 0;
  }

  /** Records above {@link BOUNDS.largeBytes} are kept where they are: nobody may write there any more. */
  add(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    // What came before leaves first: it does not wait for a large batch's checksum.
    const isLarge = length > BOUNDS.largeBytes;
    if (isLarge && this.filling.batches > 0) this.closeFilling();
    const { filling } = this;
    const { writer } = filling;
    writer.reserve(BATCH_HEADER_BYTES + (isLarge ? 0 : length));
    const at = writer.length;
    writer.view.setUint32(at, length, true);
    writeBatchTime(writer.view, at, wallMs, logical);
    writer.length += BATCH_HEADER_BYTES;
    filling.batches++;
    this.bytes += BATCH_HEADER_BYTES + length;
    this.copiedBytes += BATCH_HEADER_BYTES + (isLarge ? 0 : length);
    if (!isLarge) return writer.bytes(records, offset, length);
    filling.large = records.subarray(offset, offset + length);
    this.closeFilling();
  }

  private closeFilling(): void {
    this.closed.push(this.filling);
    this.filling = new Load();
  }

  /** The next load is to leave; what has left before must have arrived. */
  takeOff(): void {
    assert(this.flight.batches === 0, 'batches are under way already');
    const closed = this.closed.shift();
    if (closed !== undefined) {
      this.flight = closed;
      return;
    }
    const { filling } = this;
    this.filling = this.flight;
    this.flight = filling;
  }

  /** Works on the checksum that the flight needs in a segment, for a slice or to the end; false where there is more to do. */
  check(segment: OpenSegment, isWhole: boolean): boolean {
    const { flight } = this;
    const { large } = flight;
    if (large.length === 0) return true;
    if (flight.seed !== segment.seed) {
      flight.seed = flight.checksum = segment.seed;
      flight.checkedBytes = 0;
    }
    const left = large.length - flight.checkedBytes;
    const bytes = isWhole ? left : Math.min(left, EVENT_LOG_BOUNDS.checksumSliceBytes);
    flight.checksum = crc32(large, flight.checkedBytes, bytes, flight.checksum);
    flight.checkedBytes += bytes;
    return bytes === left;
  }

  /** The bytes to append to a segment, its header included where it has none yet; {@link largeRecords} follow them. */
  sealFor(segment: OpenSegment, durableSegment: number, durableBytes: number): Uint8Array {
    const { writer, large, checksum } = this.flight;
    const { buffer, view } = writer;
    const end = writer.length;
    for (let at = SEGMENT_HEADER_BYTES; at < end;) {
      const length = view.getUint32(at, true);
      writeDurable(view, at, durableSegment, durableBytes);
      if (large.length > 0 && at + BATCH_HEADER_BYTES === end) {
        sealHeader(buffer, view, at, BATCH_HEADER_BYTES, length, checksum, segment.seed);
        break;
      }
      sealBlock(buffer, view, at, BATCH_HEADER_BYTES, length, segment.seed);
      at += BATCH_HEADER_BYTES + length;
    }
    if (segment.bytes > 0) return buffer.subarray(SEGMENT_HEADER_BYTES, end);
    writer.length = 0;
    writeSegmentHead(writer, segment.head);
    writer.length = end;
    return buffer.subarray(0, end);
  }

  /** Of the flight's batch, where that is large; none else. */
  get largeRecords(): Uint8Array {
    return this.flight.large;
  }

  /** What has left has arrived. */
  land(): void {
    const { flight } = this;
    const copiedBytes = flight.writer.length - SEGMENT_HEADER_BYTES;
    this.copiedBytes -= copiedBytes;
    this.bytes -= copiedBytes + flight.large.length;
    flight.reset();
  }
}
