/** What is known of a segment beside its memory; units are counted from its beginning, with the bitmap. */
export class SegmentState {
  usedUnits = 0;
  /** Whether it is being vacated, and up to where its free blocks have been taken out of the lists. */
  isLeaving = false;
  unlistedUnits = 0;

  /** `touchedUnits`: up to where there has ever been a block; what lies behind takes no memory yet. */
  constructor(public touchedUnits: number) {}

  take(end: number, units: number): void {
    this.usedUnits += units;
    if (end > this.touchedUnits) this.touchedUnits = end;
  }
}
