/** Removes the entries that a relocation has left outside their homes. It rests during a relocation, whose copies are strays too. */
import { ABSENT, EntryView, SCAN_END } from '#libs/data/engine';
import type { DatabaseKey, EventBatch } from '#libs/data/events';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import type { StoreShards } from '../stores/store-shards.js';

const STEP_ENTRIES = 1_024;

/** Takes one step, and returns whether there is more to do. */
export function sweepStrays(store: StoreShards, events: EventBatch): boolean {
  const { homes } = store;
  if (homes === undefined || homes.unswept.size === 0 || homes.placement.pending !== undefined) return false;
  if (homes.awaitsPeers) return false;
  const [[partition, sweep]] = homes.unswept;
  const entry = new EntryView();
  const found: DatabaseKey[] = [];
  const visit = (ref: number): void => {
    store.readHead(ref, entry);
    const { database, buffer, keyOffset, keyLength } = entry;
    if (homes.isStray(partition, buffer, keyOffset, keyLength))
      found.push({ database, key: buffer.slice(keyOffset, keyOffset + keyLength) });
  };
  sweep.cursor = store.scan(partition, ALL_DATABASES, sweep.cursor, STEP_ENTRIES, visit);
  for (const stray of found) removeStray(store, events, partition, stray);
  if (sweep.cursor !== SCAN_END) return true;
  homes.unswept.delete(partition);
  homes.strays.clear(partition, ALL_DATABASES);
  return homes.unswept.size > 0;
}

/** Logs the removal even if this node lacks the entry, because a replica may have it. */
export function removeStray(
  store: StoreShards,
  events: EventBatch,
  partition: number,
  { database, key }: DatabaseKey,
): void {
  const { definition } = store;
  store.beforeChange(partition, database, key, 0, key.length);
  events.signer.asServer('relocation', definition, () =>
    events.entryRemoved(
      definition.id,
      partition,
      store.nextSequence(partition),
      'deleted',
      database,
      key,
      0,
      key.length,
    ),
  );
  const ref = store.find(partition, database, key);
  if (ref === ABSENT) return;
  if (ref < 0) store.tier?.forgetKey(partition, database, key, 0, key.length);
  else store.entries.remove(partition, ref, database, key, 0, key.length);
  store.homes?.strays.add(partition, database, -1);
}
