/** Which segments there are, oldest first and without gaps, how far each counts, and who still needs them. */
import { assert } from '#libs/foundation/kernel';
import type { LogPosition } from './log-position.js';

export interface SegmentInfo {
  readonly number: number;
  /** The header and whole batches. */
  readonly bytes: number;
  /** What came before it is not continued. */
  readonly isDetached: boolean;
}

interface GrowingSegment extends SegmentInfo {
  bytes: number;
  /** Nothing that was logged before it happened later. */
  readonly earlierMs: number;
  /** When it was seen first that nothing is added to it any more, by a monotonic clock. */
  endedAtMs: number | undefined;
}

export class SegmentTable {
  private readonly segments: GrowingSegment[] = [];
  private readonly pins = new Map<number, number>();
  /** Of all segments. */
  totalBytes = 0;
  /** Of the last segment that has anything in it, also where it is no more. */
  lastNumber: number;
  lastBytes = 0;

  /** The first segment will be the one behind `lastNumber`. `latestMs`: nothing before it happened later. */
  constructor(
    lastNumber: number,
    private latestMs: number,
  ) {
    this.lastNumber = lastNumber;
  }

  /** The oldest one's number; the next one's where there is none. */
  get first(): number {
    return this.segments[0]?.number ?? this.lastNumber + 1;
  }

  /** Of the last segment. */
  get end(): LogPosition {
    return { segment: this.lastNumber, bytes: this.lastBytes };
  }

  find(number: number): SegmentInfo | undefined {
    return this.segments[number - this.first];
  }

  /**
   * Something of that time is in the segments here, or about to be. Times do not ascend in a log: what others have decided comes with the times
   * that it had there.
   */
  witness(wallMs: number): void {
    if (wallMs > this.latestMs) this.latestMs = wallMs;
  }

  /** Nothing that was logged before the segment happened later. */
  latestMsBefore(number: number): number {
    return this.segments[number - this.first]?.earlierMs ?? this.latestMs;
  }

  /** A segment has so many bytes now; it is the last one, or follows it. */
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
    this.segments.push({ number, bytes, isDetached, earlierMs: this.latestMs, endedAtMs: undefined });
  }

  /** Adds older segments, the last of which lies before the first one here. Nobody has read them: for each counts what is known of all. */
  prepend(older: readonly SegmentInfo[]): void {
    const earlierMs = this.latestMsBefore(this.first);
    if (this.segments.length === 0) this.lastBytes = older.at(-1)?.bytes ?? 0;
    for (const segment of older.toReversed()) {
      assert(segment.number === this.first - 1, `segment ${segment.number} does not come before ${this.first}`);
      this.segments.unshift({ ...segment, earlierMs, endedAtMs: undefined });
      this.totalBytes += segment.bytes;
    }
  }

  /** Notes which segments have ended since the last call: those before the active one, which may have nothing in it yet. */
  tick(nowMs: number, active: number): void {
    for (let i = Math.min(active - this.first, this.segments.length) - 1; i >= 0; i--) {
      if (this.segments[i].endedAtMs !== undefined) return;
      this.segments[i].endedAtMs = nowMs;
    }
  }

  /** Of the segments before this one. */
  bytesBefore(number: number): number {
    let bytes = 0;
    for (const segment of this.segments) if (segment.number < number) bytes += segment.bytes;
    return bytes;
  }

  /** For how long the oldest segment has had all that it will have; 0 where it has not. */
  oldestAgeMs(nowMs: number): number {
    return nowMs - (this.segments[0]?.endedAtMs ?? nowMs);
  }

  /** Keeps a segment, and all that follow it, until as many `unpin`. False where it is gone already. */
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

  /** Forgets the oldest segment, if it lies before `first` and nobody has pinned it or one before it; answers its number. */
  takeRemovable(first: number): number | undefined {
    const oldest = this.segments[0];
    if (oldest === undefined || oldest.number >= Math.min(first, ...this.pins.keys())) return undefined;
    this.segments.shift();
    this.totalBytes -= oldest.bytes;
    return oldest.number;
  }
}
