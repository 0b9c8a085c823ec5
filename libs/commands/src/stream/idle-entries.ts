/** Finds the pending entries that XREADGROUP CLAIM may take, without reading the others. */
import type { StorageContext } from '../context/storage-context.js';
import { changeStreamState } from './open-stream.js';
import type { StreamId } from './stream-id.js';
import { deliverySection, type Group, integerText, type PartReader, releasedSection } from './stream-layout.js';
import type { Stream } from './stream.js';

/** How many keys of an index are read at a time. */
const BATCH_ENTRIES = 256;

export interface IdleQuery {
  readonly minIdleMs: number;
  readonly nowMs: number;
  readonly limit: number;
}

/**
 * Returns the released entries in the order of their release, and then the other idle entries by delivery time. Entries
 * that have been deleted are left out. The group must be indexed.
 */
export function idleIds(stream: Stream, { name }: Group, { minIdleMs, nowMs, limit }: IdleQuery): StreamId[] {
  const ids: StreamId[] = [];
  // Here Redis treats a released entry as one that was delivered at time 0.
  if (minIdleMs > nowMs) return ids;
  const [released, delivered] = [releasedSection(name), deliverySection(name)];
  const indexes = [
    { section: released, ...stream.section(released) },
    {
      section: delivered,
      ...stream.sectionBefore(delivered, delivered + integerText(Math.floor(nowMs) - minIdleMs + 1)),
    },
  ];
  for (const { section, rank, count } of indexes) {
    for (let from = 0; from < count && ids.length < limit;) {
      const batch = { rank: rank + from, count: Math.min(count - from, limit - ids.length, BATCH_ENTRIES) };
      for (const id of stream.keys(section, batch, idAfterNumber)) if (stream.hasEntry(id)) ids.push(id);
      from += batch.count;
    }
  }
  return ids;
}

/**
 * Indexes a group's pending entries by delivery time. A full store accepts that, because consumers must be able to drain it.
 * Returns false as `StreamChanges.commit` does.
 */
export function indexGroup(context: StorageContext, stream: Stream, keyIndex: number, group: Group): boolean {
  const indexed = { ...group, isIndexed: true };
  const changes = changeStreamState(context, keyIndex);
  const list = stream.pendingList(group.name);
  changes.setGroup(indexed);
  for (let from = 0; from < list.count; from += BATCH_ENTRIES) {
    for (const pending of list.slice(from, BATCH_ENTRIES)) changes.indexDelivery(indexed, pending);
  }
  changes.growWhenFull();
  changes.hideFromUndo();
  return changes.commit([]);
}

/** Returns a release number that places an entry after all released entries of the group. */
export function nextReleaseNumber(stream: Stream, { name }: Group): number {
  const section = releasedSection(name);
  const { rank, count } = stream.section(section);
  if (count === 0) return 0;
  return stream.keys(section, { rank: rank + count - 1, count: 1 }, (key) => Number(key.integer()))[0] + 1;
}

function idAfterNumber(key: PartReader): StreamId {
  key.integer();
  return key.id();
}
