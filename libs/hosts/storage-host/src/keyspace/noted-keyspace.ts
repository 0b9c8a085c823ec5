import type { ValueType } from '#libs/data/engine';
import { StorageKeyspace } from './keyspace.js';

/** Notes what entries were before, for followers of a store and where conflicts are merged. */
export class NotedKeyspace extends StorageKeyspace {
  protected override setEntry(
    partition: number,
    database: number,
    type: ValueType,
    keyIndex: number,
    value: Uint8Array,
    offset: number,
    length: number,
    expiresAtMs: number,
  ): boolean {
    const { store, remover } = this;
    if (!store.isNoted) {
      return super.setEntry(partition, database, type, keyIndex, value, offset, length, expiresAtMs);
    }
    const hasValues = store.isMerged || store.definition.changes === 'values';
    const old = hasValues ? remover.notes.valueOf(store, this.findLive(partition, keyIndex, database)) : undefined;
    const isSet = super.setEntry(partition, database, type, keyIndex, value, offset, length, expiresAtMs);
    if (isSet) remover.notes.add(store, partition, old);
    return isSet;
  }
}
