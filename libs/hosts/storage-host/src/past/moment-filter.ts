import { type ClusterTable, raiseSince, type TableStore } from '#libs/control/cluster';
import { type EventRecord, roleOfKind } from '#libs/data/events';
import { groupOf, GROUPS_PER_PARTITION, NO_GROUP } from '#libs/durability/replication';

export function factorAt(store: TableStore, ms: number): number {
  return raiseSince(store, ms)?.from ?? store.replicas;
}

/**
 * Selects the records of one node's log up to a moment. A replica logs each batch with its primary's time, so only the records of
 * one group are in order. Each group therefore ends at its first batch after the moment.
 */
export class MomentFilter {
  private readonly ended: Uint8Array;
  private readonly stores: ReadonlyMap<number, TableStore>;

  constructor(
    table: ClusterTable,
    private readonly atMs: number,
  ) {
    this.ended = new Uint8Array(table.partitions.length * GROUPS_PER_PARTITION);
    this.stores = new Map(table.stores.map((store) => [store.id, store]));
  }

  /** Call this for each record, in the order of the log. */
  admits(record: EventRecord, wallMs: number): boolean {
    const { ended } = this;
    if (roleOfKind(record.kind) === 'partition-drop') {
      const groups = ended.subarray(groupOf(record.partition, 1), groupOf(record.partition + 1, 1));
      if (wallMs > this.atMs || groups.includes(1)) groups.fill(1);
      return groups[0] === 0;
    }
    const group = this.groupOf(record, wallMs);
    if (group !== NO_GROUP && wallMs > this.atMs) ended[group] = 1;
    return ended[group] === 0;
  }

  /** The entries of a snapshot do not name their group. Returns NO_GROUP if their store was dropped. */
  groupOf({ kind, group, detail, partition, storeId }: EventRecord, wallMs: number): number {
    if (group > 0) return groupOf(partition, group);
    const role = roleOfKind(kind);
    if (role === 'snapshot-begin' || role === 'snapshot-end') return groupOf(partition, detail);
    const store = this.stores.get(storeId);
    return store === undefined ? NO_GROUP : groupOf(partition, factorAt(store, wallMs));
  }
}
