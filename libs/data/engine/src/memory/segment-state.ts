/** A segment's metadata. Units are counted from the segment's start, including the bitmap. */
export class SegmentState {
  usedUnits = 0;
  /** Whether the segment is being vacated, and the unit up to which its free blocks have been unlisted. */
  isLeaving = false;
  unlistedUnits = 0;

  /** The end of the highest block ever allocated. Memory after it is not resident yet. */
  touchedUnits: number;

  /** Blocks are stored between the two units. Both are 0 for a segment that is one large block. */
  constructor(
    readonly firstUnit = 0,
    readonly endUnit = 0,
  ) {
    this.touchedUnits = firstUnit;
  }

  take(end: number, units: number): void {
    this.usedUnits += units;
    if (end > this.touchedUnits) this.touchedUnits = end;
  }
}
