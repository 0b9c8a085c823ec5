/** The ranges that a former primary has written to a long string since it last replaced the whole value. */
import type { RangeChange } from '#libs/data/events';

export class StringParts {
  /** The string as that node has it now, if these ranges end in it. Later ranges may have extended it. */
  final: Uint8Array | undefined;
  lastSequence = 0;
  private readonly ranges: RangeChange[] = [];
  private length: number | undefined;
  /** True if a range that is left out has changed the length. */
  private hasGap = false;

  constructor(readonly firstSequence: number) {}

  /** The range's bytes must not change afterwards. */
  add(range: RangeChange, sequence: number): void {
    const { previousLength, start, bytes } = range;
    this.hasGap ||= previousLength !== (this.length ?? previousLength);
    this.length = Math.max(previousLength, start + bytes.length);
    this.lastSequence = sequence;
    this.ranges.push(range);
  }

  /** Returns the string after the last range, or undefined if it is unknown. `earlier` is the string before the first. */
  result(earlier: Uint8Array | undefined): Uint8Array | undefined {
    const { ranges, final, length = 0 } = this;
    const isExact = !this.hasGap && earlier?.length === ranges[0].previousLength;
    if (!isExact && (final === undefined || final.length < length)) return undefined;
    const value = new Uint8Array(length);
    value.set(((isExact ? earlier : final) as Uint8Array).subarray(0, length));
    for (const { start, bytes } of ranges) value.set(bytes, start);
    return value;
  }
}
