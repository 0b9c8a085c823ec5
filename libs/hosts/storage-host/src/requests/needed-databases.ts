import { databasesOf } from '#libs/control/cluster';
import { EntryView } from '#libs/data/engine';
import { isStagingKey, STAGING_DATABASE } from '#libs/data/events';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import type { StoreShards } from '../stores/store-shards.js';

/** Returns the lowest value of `databases` that hides none of the keys that this node serves of a store. */
export function neededDatabases(store: StoreShards, ownership: PartitionOwnership): number {
  const hasKeys = (database: number): boolean => {
    // A restore uses the staging database even if clients cannot.
    const mayBeStaged = database === STAGING_DATABASE && database >= databasesOf(ownership.applied);
    for (let partition = 0; partition < ownership.partitionCount; partition++) {
      const count = ownership.decides(partition, store.factor) ? store.keyCount(partition, database) : 0;
      if (count > (count > 0 && mayBeStaged ? stagingKeys(store, partition) : 0)) return true;
    }
    return false;
  };
  return 1 + (store.databases().findLast(hasKeys) ?? -1);
}

function stagingKeys({ engine }: StoreShards, partition: number): number {
  const entry = new EntryView();
  let count = 0;
  engine.scan(partition, STAGING_DATABASE, 0, engine.count(partition, STAGING_DATABASE), (ref) => {
    engine.read(ref, entry);
    if (isStagingKey(entry.buffer, entry)) count++;
  });
  return count;
}
