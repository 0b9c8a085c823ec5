/** How other programs recognize an import that replays commands. */
import type { Place } from '#libs/tools/client';

export const MARKER_PREFIX = 'hypercache:import:';
/** This key exists for as long as expiries may be held. */
export const FIRST_MARKER = `${MARKER_PREFIX}0`;

/** Returns the name of the connections of the import whose markers are in this place. */
export function importClientName({ store, database }: Place): string {
  return `hypercache-import:${store}:${database}`;
}
