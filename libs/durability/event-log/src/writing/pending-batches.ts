/**
 * The batches that wait to be written. One load is filled while another is written. Batches have the same layout as in
 * the segment, but the target segment, and so their checksums, are known only when the write starts. If the write
 * fails, they are written again to another segment. Nothing is allocated after warm-up.
 *
 * A large batch is not copied: it gets its own load, and its records are written from their own memory. Their checksum
 * is computed in slices, because 512 MiB take half a second.
 */
import { assert, BOUNDS, ByteWriter, crc32, NO_BYTES } from '#libs/foundation/kernel';
import { sealBlock, sealHeader } from '../format/block.js';
import { EVENT_LOG_BOUNDS } from '../bounds.js';
import type { OpenSegment } from '../segments/open-segment.js';
import {
  BATCH_HEADER_BYTES,
  SEGMENT_HEADER_BYTES,
  writeBatchTime,
  writeDurable,
  writeSegmentHead,
} from '../format/segment-format.js';

/** Batches that are written together. */
class Load {
  readonly writer = new ByteWriter(64 * 1024);
  batches = 0;
  /** The records of the load's only batch, if that is large. Its header is in the writer. */
  large = NO_BYTES;
  /** How many of those bytes the checksum covers so far, for the segment with this seed. */
  checkedBytes = 0;
  checksum = 0;
  seed = -1;

  constructor() {
    this.reset();
  }

  /** Reserves space for a segment header. A buffer that has grown large is kept only if `keepsMemory` is set. */
  reset(keepsMemory = false): void {
    if (keepsMemory) this.writer.truncate(0);
    else this.writer.reset();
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
  /** Full loads queued between `filling` and `flight`: large batches, and the batches before them. */
  private readonly closed: Load[] = [];
  /** The size of the pending batches, including headers. */
  bytes = 0;
  /** Like `bytes`, without the records of large batches. */
  copiedBytes = 0;
  /** Whether a write has needed a large buffer since the last {@link releaseUnusedMemory}, and when that was last seen. */
  private wasBusy = false;
  private busyAtMs = 0;

  /** The number of batches in the write in progress. */
  get flightBatches(): number {
    return this.flight.batches;
  }

  get isEmpty(): boolean {
    return this.filling.batches === 0 && this.flight.batches === 0 && this.closed.length === 0;
  }

  /** Records above {@link BOUNDS.largeBytes} are not copied, so the caller must not modify them again. */
  add(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    // Earlier batches are written first, without waiting for a large batch's checksum.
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

  /** Selects the next load to write. The previous write must have finished. */
  beginWrite(): void {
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

  /** Computes the in-flight load's checksum for a segment, one slice or all of it. Returns false if work remains. */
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

  /**
   * Returns the bytes to append to a segment, including its header if it has none yet. {@link largeRecords} follow
   * them.
   */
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

  /** The records of the in-flight batch if it is large, and otherwise empty. */
  get largeRecords(): Uint8Array {
    return this.flight.large;
  }

  /** Call when the in-flight load has been written. */
  endWrite(): void {
    const { flight } = this;
    const copiedBytes = flight.writer.length - SEGMENT_HEADER_BYTES;
    this.copiedBytes -= copiedBytes;
    this.bytes -= copiedBytes + flight.large.length;
    if (copiedBytes > BOUNDS.largeBytes / 2) this.wasBusy = true;
    flight.reset(true);
  }

  /** Call this periodically. Releases large buffers once no write has needed them for a whole interval. */
  releaseUnusedMemory(nowMs: number): void {
    if (this.wasBusy) this.busyAtMs = nowMs;
    this.wasBusy = false;
    if (nowMs - this.busyAtMs < EVENT_LOG_BOUNDS.idleMs) return;
    if (this.filling.batches === 0) this.filling.reset();
    if (this.flight.batches === 0) this.flight.reset();
  }
}
