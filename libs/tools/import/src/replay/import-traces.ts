/** How other programs recognize an import that replays commands. */
import { MARKER_PREFIX } from '#libs/protocol/rdb';
import type { Place } from '#libs/tools/client';

export { MARKER_PREFIX };
/** This key exists until the import has ended. */
export const FIRST_MARKER = `${MARKER_PREFIX}0`;

/** Returns the name of the connections of the import whose markers are in this place. */
export function importClientName({ store, database }: Place): string {
  return `hypercache-import:${store}:${database}`;
}
