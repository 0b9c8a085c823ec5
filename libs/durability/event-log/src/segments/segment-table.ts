/** The log's segments, oldest first and without gaps, with their valid lengths and their pins. */
import { assert } from '#libs/foundation/kernel';
import type { LogPosition } from '../log-position.js';

export interface SegmentInfo {
  readonly number: number;
  /** The size of the header and the complete batches. */
  readonly bytes: number;
  /** Whether the log has a gap before this segment. */
  readonly isDetached: boolean;
}

interface GrowingSegment extends SegmentInfo {
  bytes: number;
  /** An upper bound on the time of everything logged before this segment. */
  readonly earlierMs: number;
}

export class SegmentTable {
  private readonly segments: GrowingSegment[] = [];
  private readonly pins = new Map<number, number>();
  /** The size of all segments. */
  totalBytes = 0;
  /** The number of the last non-empty segment, even if it has been removed. */
  lastNumber: number;
  lastBytes = 0;

  /** The first segment will follow `lastNumber`. `latestMs` is an upper bound on the time of everything before it. */
  constructor(
    lastNumber: number,
    private latestMs: number,
  ) {
    this.lastNumber = lastNumber;
  }

  /** The oldest segment's number, or the next segment's if there is none. */
  get first(): number {
    return this.segments[0]?.number ?? this.lastNumber + 1;
  }

  /** The end of the last segment. */
  get end(): LogPosition {
    return { segment: this.lastNumber, bytes: this.lastBytes };
  }

  find(number: number): SegmentInfo | undefined {
    return this.segments[number - this.first];
  }

  /**
   * Records the time of a batch that is logged or about to be. Times in a log are not ascending, because records from
   * other primaries keep their original times.
   */
  witness(wallMs: number): void {
    if (wallMs > this.latestMs) this.latestMs = wallMs;
  }

  /** Returns an upper bound on the time of everything logged before the segment. */
  latestMsBefore(number: number): number {
    return this.segments[number - this.first]?.earlierMs ?? this.latestMs;
  }

  /** Sets the size of the last segment, or adds the next segment. */
  grow(number: number, bytes: number, isDetached: boolean): void {
    const last = this.segments.at(-1);
    this.lastBytes = bytes;
    if (last !== undefined && number === this.lastNumber) {
      this.totalBytes += bytes - last.bytes;
      last.bytes = bytes;
      return;
    }
    assert(number === this.lastNumber + 1, `segment ${number} does not follow ${this.lastNumber}`);
    this.lastNumber = number;
    this.totalBytes += bytes;
    this.segments.push({ number, bytes, isDetached, earlierMs: this.latestMs });
  }

  /**
   * Adds the segments just before the first one. They have not been read, so each gets the time bound of the whole log.
   */
  prepend(older: readonly SegmentInfo[]): void {
    const earlierMs = this.latestMsBefore(this.first);
    if (this.segments.length === 0) this.lastBytes = older.at(-1)?.bytes ?? 0;
    for (const segment of older.toReversed()) {
      assert(segment.number === this.first - 1, `segment ${segment.number} does not come before ${this.first}`);
      this.segments.unshift({ ...segment, earlierMs });
      this.totalBytes += segment.bytes;
    }
  }

  /** Returns the total size of the segments before this one. */
  bytesBefore(number: number): number {
    let bytes = 0;
    for (const segment of this.segments) if (segment.number < number) bytes += segment.bytes;
    return bytes;
  }

  /** Retains a segment and all later ones until a matching `unpin`. Returns false if it has already been removed. */
  pin(number: number): boolean {
    if (number < this.first) return false;
    this.pins.set(number, (this.pins.get(number) ?? 0) + 1);
    return true;
  }

  unpin(number: number): void {
    const count = this.pins.get(number);
    assert(count !== undefined, `segment ${number} is not pinned`);
    if (count > 1) this.pins.set(number, count - 1);
    else this.pins.delete(number);
  }

  /** Forgets the oldest segment and returns its number, if it is before `first` and no pin retains it. */
  takeRemovable(first: number): number | undefined {
    const oldest = this.segments[0];
    if (oldest === undefined || oldest.number >= Math.min(first, ...this.pins.keys())) return undefined;
    this.segments.shift();
    this.totalBytes -= oldest.bytes;
    return oldest.number;
  }
}
