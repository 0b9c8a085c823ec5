import { type EventReader, isJoinedToNext, roleOfKind } from '#libs/data/events';

/**
 * Returns the end offset of the records between `start` and `end` that fit in `maxBytes`. Joined records count as one
 * record. With `takesOne`, at least one record is included. A change note always stays with its event, regardless of its size.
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
    const isFirst = fitting === start;
    const isNoteOfTaken = !isFirst && events.recordOffset === fitting && roleOfKind(events.kind) === 'note';
    if (next - start > maxBytes && !(takesOne && isFirst) && !isNoteOfTaken) break;
    if (next === end || !isJoinedToNext(events)) fitting = next;
  }
  return fitting;
}
