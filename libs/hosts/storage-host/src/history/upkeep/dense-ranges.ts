import type { OrderedRange } from '#libs/foundation/ports';

const MIB = 1024 * 1024;
/** A purge rewrites whole tables, so it costs about this much beyond its range. */
const EDGE_BYTES = 4 * MIB;
const GROUP_BYTES = 24 * MIB;
/** A group is chosen if it frees at least this share of what the best one frees for the same work. */
const MIN_YIELD_SHARE = 2 / 3;

/** A dead range with its size in the files, and that of the live keys between it and the previous one. */
export interface SizedRange extends OrderedRange {
  readonly bytes: number;
  readonly gapBytes: number;
}

/** Groups neighbouring ranges, and returns the groups that are most worth purging. */
export function densestGroups(ranges: readonly SizedRange[]): readonly (readonly SizedRange[])[] {
  const groups: { readonly members: SizedRange[]; deadBytes: number; bytes: number }[] = [];
  for (const range of ranges) {
    const last = groups.at(-1);
    if (last === undefined || last.bytes >= GROUP_BYTES || range.gapBytes > EDGE_BYTES) {
      groups.push({ members: [range], deadBytes: range.bytes, bytes: range.bytes });
      continue;
    }
    last.members.push(range);
    last.deadBytes += range.bytes;
    last.bytes += range.gapBytes + range.bytes;
  }
  const yields = groups.map(({ deadBytes, bytes }) => deadBytes / (bytes + EDGE_BYTES));
  const least = MIN_YIELD_SHARE * Math.max(...yields);
  return groups.filter((_, i) => yields[i] >= least).map(({ members }) => members);
}
