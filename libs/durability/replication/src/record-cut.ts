import { type EventReader, roleOfKind } from '#libs/data/events';

/**
 * Where the records between `start` and `end` that `maxBytes` hold come to their end; `takesOne`: behind one of them at least. What is noted
 * of an event stays with it, however long it is.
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
