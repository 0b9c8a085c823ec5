/** Rewrites the files of a node's histories as older releases wrote them. The node must be restarted afterwards. */
import {
  AFTER_ALL_KEYS,
  decodeChecked,
  decodePage,
  encodeLeftOut,
  isLinkKind,
  isPartKey,
  MARK_KEY,
  OLD_MARK_KEY,
  pageKey,
  rangeOf,
  readPageKey,
  readRows,
  readVersion,
  Row,
  shardKey,
  storeKey,
} from '#libs/data/history';
import { ByteReader } from '#libs/foundation/kernel';
import type { OrderedEntry, OrderedWrite } from '#libs/foundation/ports';
import type { HistoryDisk } from './storage/history-disk.js';
import type { HistoryIndex } from './storage/history-index.js';
import { VersionLayers } from './storage/layers/version-layers.js';
import { numbers } from './storage/store-history.js';
import type { Task } from './storage/task.js';

const ALL = { maxEntries: 1e9, maxBytes: 1e9 };

interface Histories {
  readonly disk: HistoryDisk;
  readonly historyIndex: HistoryIndex;
}

/** Release 0.5.0 wrote no checksums, and no loss or markers. */
export function* asUnchecked({ disk, historyIndex }: Histories): Task {
  const writes: OrderedWrite[] = [{ key: MARK_KEY, value: historyIndex.mark }];
  for (const [storeId, { floorMs }] of historyIndex.stores) {
    writes.push({ key: storeKey(storeId), value: numbers(floorMs) });
    for (const page of yield* disk.page(rangeOf('page', storeId), ALL))
      if (readPageKey(page.key).run >= historyIndex.recent.firstCheckedRun) writes.push(...unchecked(storeId, page));
  }
  for (const { key, value } of yield* disk.page(rangeOf('value'), ALL))
    writes.push({ key, value: decodeChecked(key, value) ?? value });
  for (const { key, value } of yield* disk.page(rangeOf('shard'), ALL)) {
    const reader = new ByteReader(value);
    const [sinceMs, bytes, flags, , , , ...layers] = Array.from({ length: value.length / 8 }, () => reader.u53());
    writes.push({ key, value: numbers(sinceMs, bytes, flags & 1, ...layers) });
  }
  yield* disk.write(writes);
}

/** The last page of a run was stored under its last key, like the others. */
function unchecked(storeId: number, { key, value }: OrderedEntry): readonly OrderedWrite[] {
  const { rows } = decodePage(key, value);
  const { run } = readPageKey(key);
  const last = readRows(rows).starts.at(-1);
  const removal = { key: pageKey(storeId, run, AFTER_ALL_KEYS), value: undefined };
  if (last === undefined) return [removal];
  return [removal, { key: pageKey(storeId, run, new Row().open(rows, last).key()), value: rows }];
}

/** Release 0.3.0 wrote a row for each version, and left out the contents of large collections. */
export function* asLooseRows({ disk, historyIndex }: Histories): Task {
  const layers = new VersionLayers(disk, historyIndex);
  const writes: OrderedWrite[] = [
    { key: MARK_KEY, value: undefined },
    { key: OLD_MARK_KEY, value: historyIndex.mark },
  ];
  for (const [storeId, { floorMs, shards }] of historyIndex.stores) {
    writes.push({ key: storeKey(storeId), value: numbers(floorMs) });
    for (const [partition, { sinceMs, bytes }] of shards.entries()) {
      writes.push({ key: shardKey(storeId, partition), value: numbers(sinceMs, bytes) });
      for (const { key, value } of yield* layers.page(rangeOf('version', storeId, partition), ALL)) {
        if (isPartKey(key)) continue;
        const version = readVersion(key, value);
        writes.push({ key, value: isLinkKind(version.cause) ? encodeLeftOut(version.epoch, version) : value });
      }
    }
  }
  for (const kind of ['page', 'block', 'value'] as const) disk.dropRange(rangeOf(kind));
  yield* disk.write(writes);
}
