/** The log has a store's earlier changes too, which its feed must not show once it is turned on or gets values. */
import type { TableStore } from '../table/cluster-table.js';

/** Returns when the feed was last turned on or given values, or 0. Storage nodes date the next changes later. */
export function feedSwitchMsOf({ changesAfterMs = 0, valuesAfterMs = 0 }: TableStore): number {
  return Math.max(changesAfterMs, valuesAfterMs);
}

/** Returns the times that an alteration of a store sets. */
export function feedTimesOf(before: TableStore, { changes }: TableStore, wallMs: number): Partial<TableStore> {
  if (changes === before.changes || changes === 'off') return {};
  const atMs = Math.max(wallMs, feedSwitchMsOf(before) + 1);
  if (before.changes === 'off') return { changesAfterMs: atMs };
  return changes === 'values' ? { valuesAfterMs: atMs } : {};
}
