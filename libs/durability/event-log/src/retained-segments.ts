import type { FoundSegment } from './log-folder.js';
import type { LogPosition } from './log-position.js';
import { SEGMENT_HEADER_BYTES } from './segment-format.js';
import type { SegmentInfo, SegmentTable } from './segment-table.js';

/**
 * The segments that lead without a gap to those that were replayed, oldest first. Each one's successor says how far it counts; where
 * that has nothing in it yet, what is known to be durable does, since a checkpoint has all before it synced.
 */
export function segmentsBefore(
  table: SegmentTable,
  found: readonly FoundSegment[],
  durable: LogPosition,
): readonly SegmentInfo[] {
  const older: SegmentInfo[] = [];
  const next = found.find(({ number }) => number === table.first);
  const isBegun = table.find(table.first) !== undefined && next !== undefined && typeof next.head !== 'string';
  let end = durable.segment === table.first - 1 ? durable.bytes : 0;
  if (isBegun) end = next.head.previousBytes;
  for (const { number, head, fileBytes } of found.filter((segment) => segment.number < table.first).toReversed()) {
    const isNext = number === table.first - 1 - older.length;
    if (!isNext || typeof head === 'string' || end < SEGMENT_HEADER_BYTES || fileBytes < end) break;
    older.unshift({ number, bytes: end, isDetached: head.neededCheckpoint > 0 });
    end = head.previousBytes;
  }
  return older;
}
