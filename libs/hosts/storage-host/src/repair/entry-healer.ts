/**
 * Makes the owners of an entry agree again. The primary records ordinary events, so logs and replicas follow, and
 * concurrent client writes are ordered before or after the repair.
 */
import { ABSENT, isCollectionRoot } from '#libs/data/engine';
import type { NodeStores } from '../node/node-stores.js';
import type { StoreShards } from '../stores/store-shards.js';
import { logUnits } from '../types/unit-records.js';
import { removeStray } from '../keyspace/stray-sweep.js';

/** The largest collection that is logged again as a whole. */
const MAX_RELOGGED_TREE_BYTES = 256 * 1024;

export class EntryHealer {
  constructor(
    private readonly stores: NodeStores,
    private readonly nowMs: () => number,
  ) {}

  /** Whether the key has a collection that is too large for {@link relog}, which writes all of it in one turn. */
  needsSnapshot({ engine }: StoreShards, partition: number, database: number, key: Uint8Array): boolean {
    const entry = engine.collectionEntry();
    entry.bind(partition, database, key, 0, key.length);
    if (!entry.isPresent || !isCollectionRoot(entry.buffer, entry)) return false;
    return engine.collections.treeBytesOf(entry.buffer, entry.valueOffset) > MAX_RELOGGED_TREE_BYTES;
  }

  /**
   * Removes a stray from all owners, and leaves alone what a pending relocation may need. Returns whether the owners now agree,
   * or undefined for an ordinary key.
   */
  settleRelocated(store: StoreShards, partition: number, database: number, key: Uint8Array): boolean | undefined {
    const { homes } = store;
    if (homes?.moves(key, 0, key.length) === true) return false;
    if (homes?.isAway(partition, key) !== true) return undefined;
    removeStray(store, this.stores.events, partition, { database, key });
    return true;
  }

  /** Replicates this node's state of a key again, which may be its absence. Returns false if memory is short. */
  relog(store: StoreShards, partition: number, database: number, key: Uint8Array): boolean {
    if (!store.loadNow(partition, database, key)) return false;
    const ref = store.engine.find(partition, database, key, 0, key.length);
    if (ref === ABSENT) {
      this.signed(store, () => this.recordRemoval(store, partition, database, key));
      return true;
    }
    const entry = store.engine.collectionEntry();
    entry.bind(partition, database, key, 0, key.length);
    const { buffer, bodyOffset, bodyLength } = entry;
    if (!isCollectionRoot(buffer, entry)) {
      return this.put(store, partition, buffer.slice(bodyOffset, bodyOffset + bodyLength));
    }
    this.signed(store, () => logUnits(this.stores.events, store, partition, entry));
    this.stores.remover.notes.addCopy(store, partition, database, key);
    return true;
  }

  /** Stores another owner's version of an entry. Returns false if memory is short. */
  put(store: StoreShards, partition: number, body: Uint8Array): boolean {
    const { pressured } = this.stores;
    return this.signed(store, () => pressured.set(store, partition, body, 0, body.length, this.nowMs())) === 'made';
  }

  /** Removes a key that most owners do not have. */
  remove(store: StoreShards, partition: number, database: number, key: Uint8Array): void {
    const ref = store.find(partition, database, key);
    if (ref < 0) this.stores.remover.removeFromDisk(store, store.tier!, partition, -ref, 'deleted');
    else if (ref !== ABSENT) {
      this.signed(store, () =>
        this.stores.remover.remove(store, partition, ref, 'deleted', database, key, 0, key.length),
      );
    }
  }

  private signed<T>({ definition }: StoreShards, action: () => T): T {
    return this.stores.events.signer.asServer('repair', definition, action);
  }

  private recordRemoval(store: StoreShards, partition: number, database: number, key: Uint8Array): void {
    const sequence = store.nextSequence(partition);
    this.stores.events.entryRemoved(store.definition.id, partition, sequence, 'deleted', database, key, 0, key.length);
  }
}
