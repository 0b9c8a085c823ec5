import type { ClusterEvent } from '#libs/control/cluster';
import { COORDINATOR_BOUNDS } from '../context/bounds.js';

/**
 * The events of a decision, by entries of the log: more than one only where they are too many. A leader may fail between two of them, and
 * whoever asked then asks again. What was asked for counts as done with the first event that names the request, so that one and all that
 * follow it stay together.
 */
export function logEntriesOf(events: readonly ClusterEvent[]): readonly (readonly ClusterEvent[])[] {
  const { maxEventsPerEntry } = COORDINATOR_BOUNDS;
  const requested = events.findIndex((event) => 'requestId' in event && event.requestId !== '');
  const end = requested < 0 ? events.length : requested;
  const entries: (readonly ClusterEvent[])[] = [];
  let from = 0;
  while (events.length - from > maxEventsPerEntry && from < end) {
    const to = Math.min(from + maxEventsPerEntry, end);
    entries.push(events.slice(from, to));
    from = to;
  }
  return [...entries, events.slice(from)];
}
