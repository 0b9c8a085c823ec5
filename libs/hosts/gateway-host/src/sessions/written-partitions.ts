import { PartitionSet } from './partition-set.js';

export type PartitionsByStore = ReadonlyMap<number, PartitionSet>;

/**
 * Where a connection has written, for WAIT: since its last WAIT, and before, which is not asked about again unless more
 * replicas are wanted than are known to have it.
 */
export class WrittenPartitions {
  private recent = new Map<number, PartitionSet>();
  private readonly settled = new Map<number, PartitionSet>();
  private settledReplicas = Infinity;
  private storeId = -1;
  private current = new PartitionSet();

  /** Costs two comparisons and an or where the connection stays with its store. */
  add(storeId: number, partition: number): void {
    if (storeId !== this.storeId) this.select(storeId);
    this.current.add(partition);
  }

  /** What a WAIT for so many replicas has to ask about; empty where the answer is known. */
  toAsk(replicas: number): PartitionsByStore {
    if (replicas > this.settledReplicas) {
      merge(this.recent, this.settled);
      this.settled.clear();
      this.settledReplicas = Infinity;
      this.storeId = -1;
    }
    return this.recent;
  }

  /** So many replicas have what {@link toAsk} named; answers how many have everything. */
  settle(replicas: number): number {
    merge(this.settled, this.recent);
    this.recent = new Map();
    this.storeId = -1;
    this.settledReplicas = Math.min(this.settledReplicas, replicas);
    return this.settledReplicas;
  }

  private select(storeId: number): void {
    const known = this.recent.get(storeId);
    this.current = known ?? new PartitionSet();
    if (known === undefined) this.recent.set(storeId, this.current);
    this.storeId = storeId;
  }
}

function merge(into: Map<number, PartitionSet>, from: PartitionsByStore): void {
  for (const [storeId, partitions] of from) {
    const known = into.get(storeId);
    if (known === undefined) into.set(storeId, partitions);
    else known.addAll(partitions);
  }
}
