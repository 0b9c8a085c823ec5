/**
 * Takes over the histories of releases up to 0.5.0, and of clusters that were held below feature level 7. Only their index is
 * converted at once. Their versions are read where they are (see old-layers.ts) until the pruner has rewritten them.
 */
import { MARK_KEY, OLD_MARK_KEY, rangeOf } from '#libs/data/history';
import type { HistoryDisk } from '../storage/history-disk.js';
import type { HistoryIndex } from '../storage/history-index.js';
import { HistoryWrites } from '../storage/history-writes.js';
import type { ShardHistory } from '../storage/store-history.js';
import type { Task } from '../storage/task.js';

/**
 * Moves the mark of a release up to 0.4.0, whose versions stay as loose rows. Such a release does not know the other layers, so
 * any that exist are from before a rollback, and out of date.
 */
export function* moveOldMark(disk: HistoryDisk): Task {
  const mark = yield* disk.get(OLD_MARK_KEY);
  if (mark === undefined) return;
  for (const kind of ['order', 'page', 'block', 'garbage', 'value'] as const) disk.dropRange(rangeOf(kind));
  yield* disk.write([
    { key: OLD_MARK_KEY, value: undefined },
    { key: MARK_KEY, value: mark },
  ]);
}

/** Returns the rows that the first root of a loaded history vouches for. They must be the first batch after the load. */
export function beginChecks({ recent, stores }: HistoryIndex): HistoryWrites {
  recent.firstCheckedRun = recent.nextRun;
  const writes = new HistoryWrites();
  for (const store of stores.values())
    for (const [partition, { sinceMs }] of store.shards.entries()) if (sinceMs > 0) writes.touch(store, partition);
  return writes;
}

export function hasOldLayers({ loose, runs }: ShardHistory, { recent }: HistoryIndex): boolean {
  return loose.bytes > 0 || runs.some(({ id }) => id < recent.firstCheckedRun);
}
