/**
 * What a node knows of a store whose prefixes have changed, or are changing. A key's home is its partition under the table's
 * prefixes, and a stray is an entry outside its home. See docs/internals/relocation.md.
 *
 * Of the partitions that this node serves, only frozen and unswept ones can have strays.
 */
import { slotPrefixesOf, type StorePlacement, type TableStore } from '#libs/control/cluster';
import { ALL_DATABASES, slotOfKey, type SlotPrefixes } from '#libs/foundation/kernel';
import type { ChangeObserver } from './change-observer.js';

/** Numbers of entries, by partition and database. */
export class EntryCounts {
  private readonly byPartition = new Map<number, Map<number, number>>();

  add(partition: number, database: number, count: number): void {
    const counts = this.byPartition.get(partition) ?? new Map<number, number>();
    this.byPartition.set(partition, counts);
    counts.set(database, Math.max(0, (counts.get(database) ?? 0) + count));
  }

  of(partition: number, database: number): number {
    const counts = this.byPartition.get(partition);
    if (counts === undefined || database !== ALL_DATABASES) return counts?.get(database) ?? 0;
    return [...counts.values()].reduce((sum, count) => sum + count, 0);
  }

  clear(partition: number, database: number): void {
    if (database === ALL_DATABASES) this.byPartition.delete(partition);
    else this.add(partition, database, -Infinity);
  }
}

/** Lasts from the node's first step of a relocation until a table ends it. */
export interface Freeze extends ChangeObserver {
  /** The partitions whose copy has begun. In the others, prepared transactions may still change moving keys. */
  readonly begun: Set<number>;
  readonly exported: EntryCounts;
  /** Set if a moving key has changed all the same, as by conflict resolution. The copy is then void. */
  isSpoiled: boolean;
  /** Set once the gateway has asked this node to confirm the complete copy: the node's latest time then. */
  copiedAtMs?: number;
}

export interface Sweep {
  cursor: number;
  /** Whether {@link KeyHomes.strays} includes all strays of the partition. */
  readonly isCounted: boolean;
}

interface Shards {
  observers: readonly ChangeObserver[];
  readonly engine: { readonly partitionCount: number };
  decides(partition: number): boolean;
  partitionOfSlot(slot: number): number;
  partitionOf(key: Uint8Array, offset: number, length: number): number;
}

export class KeyHomes {
  freeze: Freeze | undefined = undefined;
  strays = new EntryCounts();
  readonly unswept = new Map<number, Sweep>();
  placement: StorePlacement = { switches: 0, tableVersion: 0, atMs: 0, moved: [] };
  /** True from a table that ends a relocation until all storage nodes have that table. No stray is removed meanwhile. */
  awaitsPeers = false;
  /** A relocation that its gateway has given up. It counts as aborted, although the table may still have it. */
  private abandonedId: number | undefined = undefined;
  private nextPrefixes: SlotPrefixes | undefined = undefined;

  constructor(private readonly store: Shards) {}

  abandon(definition: TableStore): void {
    this.abandonedId = this.placement.pending?.id ?? this.abandonedId;
    this.follow(definition);
  }

  follow(definition: TableStore): void {
    const { placement: listed = this.placement } = definition;
    const { store, freeze, placement: before } = this;
    const { pending, ...settled } = listed;
    const placement: StorePlacement = pending?.id === this.abandonedId ? settled : listed;
    this.placement = placement;
    this.awaitsPeers ||= before.pending !== undefined && pending?.id !== before.pending.id;
    this.nextPrefixes = placement.pending && slotPrefixesOf({ ...definition, together: placement.pending.together });
    const hasSwitched = placement.switches !== before.switches;
    if (!hasSwitched && (freeze === undefined || placement.pending?.id === before.pending?.id)) return;
    this.freeze = undefined;
    store.observers = store.observers.filter((observer) => observer !== freeze);
    if (hasSwitched) this.strays = freeze?.exported ?? new EntryCounts();
    for (let partition = 0; partition < store.engine.partitionCount; partition++) {
      const isCounted = freeze !== undefined && !this.unswept.has(partition);
      if (store.decides(partition)) this.unswept.set(partition, { cursor: 0, isCounted });
    }
  }

  /** Call this when the node begins or ceases to serve a partition. */
  onRoleChanged(partition: number, isServing: boolean): void {
    if (this.freeze !== undefined) this.freeze.isSpoiled = true;
    this.strays.clear(partition, ALL_DATABASES);
    if (isServing) this.unswept.set(partition, { cursor: 0, isCounted: false });
    else this.unswept.delete(partition);
  }

  beginFreeze(): Freeze {
    const freeze: Freeze = {
      begun: new Set(),
      exported: new EntryCounts(),
      isSpoiled: false,
      beforeChange: (partition, _database, key) => {
        freeze.isSpoiled ||=
          freeze.begun.has(partition) && this.moves(key, 0, key.length) && !this.isStray(partition, key, 0, key.length);
      },
      beforeClear: (partition) => void (freeze.isSpoiled ||= this.store.decides(partition)),
    };
    this.store.observers = [...this.store.observers, freeze];
    return (this.freeze = freeze);
  }

  /** Returns the key's home after the pending relocation. */
  nextHomeOf(key: Uint8Array, offset: number, length: number): number {
    return this.store.partitionOfSlot(slotOfKey(key, offset, length, this.nextPrefixes));
  }

  moves(key: Uint8Array, offset: number, length: number): boolean {
    return (
      this.placement.pending !== undefined &&
      this.nextHomeOf(key, offset, length) !== this.store.partitionOf(key, offset, length)
    );
  }

  isFrozen(key: Uint8Array, offset: number, length: number): boolean {
    return this.freeze !== undefined && this.moves(key, offset, length);
  }

  mayHaveStrays(partition: number): boolean {
    return this.freeze !== undefined || this.unswept.has(partition);
  }

  /** Whether the key's home is another partition. Unlike {@link isStray}, this also holds after the sweep. */
  isAway(partition: number, key: Uint8Array): boolean {
    return this.store.partitionOf(key, 0, key.length) !== partition;
  }

  /** For a partition that this node serves. */
  isStray(partition: number, key: Uint8Array, offset: number, length: number): boolean {
    return this.mayHaveStrays(partition) && this.store.partitionOf(key, offset, length) !== partition;
  }

  /** Whether expiry and eviction must leave the entry alone. */
  isPinned(partition: number, key: Uint8Array, offset: number, length: number): boolean {
    return this.isFrozen(key, offset, length) || this.isStray(partition, key, offset, length);
  }
}
