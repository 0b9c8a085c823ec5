import type { TableStore } from '#libs/control/cluster';
import { type ChangeId, FIRST_ID, lastIdIn } from './change-id.js';

/** Returns the id after which a store's feed begins. Its replay feed has no such limit. */
export function feedStartOf({ changesAfterMs }: TableStore): ChangeId {
  return changesAfterMs === undefined ? FIRST_ID : lastIdIn(changesAfterMs);
}
