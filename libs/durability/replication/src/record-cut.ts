import { type EventReader, roleOfKind } from '#libs/data/events';

/**
 * Returns the end offset of the records between `start` and `end` that fit in `maxBytes`. With `takesOne`, at least one
 * record is included. A change note always stays with its event, regardless of its size.
 */
export function endOfFitting(
  events: EventReader,
  buffer: Uint8Array,
  start: number,
  end: number,
  maxBytes: number,
  takesOne: boolean,
): number {
  if (end - start <= maxBytes) return end;
  events.open(buffer, start, end - start);
  let fitting = start;
  while (events.advance()) {
    const next = events.recordOffset + events.recordLength;
    const isTaken = next - start <= maxBytes || (takesOne && fitting === start);
    if (!isTaken && (roleOfKind(events.kind) !== 'note' || fitting === start)) break;
    fitting = next;
  }
  return fitting;
}
