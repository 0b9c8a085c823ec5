/**
 * The cluster table compiled for the hot path. It maps a key's bytes to the index of the serving node without
 * allocating an object or a string. It is built once per table and is immutable.
 */
import { partitionShift, slotOfKey, type SlotPrefixes } from '#libs/foundation/kernel';
import { slotPrefixesOf } from '../stores/store-placement.js';
import { isReachable, NO_NODE, type ClusterTable, type TableNode, type TableStore } from './cluster-table.js';
import { databasesOf } from './databases.js';

export class RoutingTable {
  readonly tableVersion: number;
  readonly partitionCount: number;
  readonly databases: number;
  /** The right shift that converts a slot to its partition. */
  readonly partitionShift: number;
  /** The table's nodes. Their indexes are valid only within this table. */
  readonly nodes: readonly TableNode[];
  /** By partition: the primary's index regardless of its status, or {@link NO_NODE}. */
  readonly primaryOf: Int16Array;
  /** By partition: the node that receives operations. This is the primary if reachable, otherwise {@link NO_NODE}. */
  readonly servingOf: Int16Array;
  /** By partition: the current epoch. */
  readonly epochOf: Uint32Array;
  /** By partition: the index of the move's target, or {@link NO_NODE}. */
  readonly movingTo: Int16Array;
  /** By node: 1 if operations are sent to it. */
  readonly reachable: Uint8Array;

  private readonly switches = new Map<number, number>();
  private readonly indexes = new Map<string, number>();
  /** Primary partitions, grouped by node; those of node i begin at starts[i]. */
  private readonly grouped: Uint16Array;
  private readonly starts: Uint32Array;
  /** By store id: its TOGETHER prefixes. The array ends at the last store that has any. */
  private readonly prefixes: readonly (SlotPrefixes | undefined)[];

  constructor(readonly table: ClusterTable) {
    const { nodes, partitions } = table;
    this.tableVersion = table.tableVersion;
    this.partitionCount = partitions.length;
    this.databases = databasesOf(table);
    this.partitionShift = partitionShift(partitions.length);
    this.nodes = nodes;
    this.primaryOf = new Int16Array(partitions.length);
    this.servingOf = new Int16Array(partitions.length);
    this.epochOf = new Uint32Array(partitions.length);
    this.movingTo = new Int16Array(partitions.length);
    this.reachable = new Uint8Array(nodes.length);
    nodes.forEach((node, index) => {
      this.indexes.set(node.nodeId, index);
      this.reachable[index] = isReachable(node.status) ? 1 : 0;
    });
    partitions.forEach((partition, number) => {
      const { primary } = partition;
      this.primaryOf[number] = primary;
      this.servingOf[number] = primary !== NO_NODE && this.reachable[primary] === 1 ? primary : NO_NODE;
      this.epochOf[number] = partition.epoch;
      this.movingTo[number] = partition.movingTo;
    });
    this.starts = startsOfGroups(this.primaryOf, nodes.length);
    this.grouped = groupPartitions(this.primaryOf, this.starts);
    this.prefixes = prefixesById(table.stores);
    for (const { id, placement } of table.stores)
      if (placement !== undefined) this.switches.set(id, placement.switches);
  }

  /** Returns the partition of a key in a store. */
  partitionOf(storeId: number, buffer: Uint8Array, offset: number, length: number): number {
    return this.slotOf(storeId, buffer, offset, length) >>> this.partitionShift;
  }

  /** Returns the slot that places a key in a store. It is Redis's slot unless a TOGETHER prefix matches. */
  slotOf(storeId: number, buffer: Uint8Array, offset: number, length: number): number {
    const { prefixes } = this;
    return slotOfKey(buffer, offset, length, storeId < prefixes.length ? prefixes[storeId] : undefined);
  }

  /** Returns how often a store's prefixes have changed. What was planned under another number may name wrong partitions. */
  switchesOf(storeId: number): number {
    return this.switches.get(storeId) ?? 0;
  }

  /** Returns the index of a node in this table, or {@link NO_NODE}. */
  nodeIndexOf(nodeId: string): number {
    return this.indexes.get(nodeId) ?? NO_NODE;
  }

  /** Returns the partitions whose primary is this node, in ascending order. The view must not be modified. */
  partitionsOf(nodeIndex: number): Uint16Array {
    return this.grouped.subarray(this.starts[nodeIndex], this.starts[nodeIndex + 1]);
  }

  /** Returns the id of the partition's move, which move reports carry; 0 if there is none. */
  moveIdOf(partition: number): number {
    return this.table.partitions[partition].moveId;
  }

  /** Returns a partition's owners in position order. A store with replication factor r uses the first r. */
  ownersOf(partition: number): readonly number[] {
    return this.table.partitions[partition].owners;
  }
}

function prefixesById(stores: readonly TableStore[]): (SlotPrefixes | undefined)[] {
  const listing = stores.filter(({ together }) => together.length > 0);
  const length = Math.max(0, ...listing.map(({ id }) => id + 1));
  const prefixes = Array.from<SlotPrefixes | undefined>({ length });
  for (const store of listing) prefixes[store.id] = slotPrefixesOf(store);
  return prefixes;
}

function startsOfGroups(primaryOf: Int16Array, nodeCount: number): Uint32Array {
  const starts = new Uint32Array(nodeCount + 1);
  for (const node of primaryOf) if (node !== NO_NODE) starts[node + 1]++;
  for (let node = 0; node < nodeCount; node++) starts[node + 1] += starts[node];
  return starts;
}

function groupPartitions(primaryOf: Int16Array, starts: Uint32Array): Uint16Array {
  const next = starts.slice();
  const grouped = new Uint16Array(starts[starts.length - 1]);
  for (let partition = 0; partition < primaryOf.length; partition++) {
    const node = primaryOf[partition];
    if (node !== NO_NODE) grouped[next[node]++] = partition;
  }
  return grouped;
}
