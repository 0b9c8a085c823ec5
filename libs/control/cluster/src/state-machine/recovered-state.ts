import { type ClusterTable, NO_MOVE, type TableStore } from '../table/cluster-table.js';
import { switchedStore } from '../stores/relocations.js';
import { type ClusterState, EMPTY_CLUSTER_STATE } from './cluster-state.js';
import { withoutNode } from './evolve-partitions.js';

export interface RecoveryTerms {
  /** The new table's version and fence. */
  readonly fence: number;
  /** The new epoch of every partition. */
  readonly epoch: number;
  /** The storage nodes that count as down. */
  readonly lost: readonly string[];
  /** The gateways that run as another process than the table names. They join again. */
  readonly restarted: readonly string[];
  /** If set, the pending relocation is completed with this time. */
  readonly switchAtMs?: number | undefined;
}

/** Rebuilds the coordinators' state from a table. Moves and a switch of replication factors are abandoned. */
export function recoveredState({ switchEpoch: _, ...saved }: ClusterTable, terms: RecoveryTerms): ClusterState {
  const { fence, epoch, lost, restarted } = terms;
  const resumed: ClusterTable = {
    ...saved,
    tableVersion: fence,
    fence,
    stores: saved.stores.map((store) => withoutRelocation(store, terms)),
    nodes: saved.nodes.map((node) => (lost.includes(node.nodeId) ? { ...node, status: 'down' } : node)),
    partitions: saved.partitions.map((partition) => ({ ...partition, ...NO_MOVE, epoch })),
  };
  const table = saved.nodes.reduceRight(
    (rest, { role, nodeId }, index) =>
      role === 'coordinator' || restarted.includes(nodeId) ? withoutNode(rest, index) : rest,
    resumed,
  );
  const draining = saved.nodes.filter(({ status }) => status === 'draining');
  return {
    ...EMPTY_CLUSTER_STATE,
    eventIndex: fence,
    table,
    lastStoreId: saved.lastStoreId ?? 0,
    draining: new Map(draining.map(({ nodeId }) => [nodeId, false])),
  };
}

function withoutRelocation(store: TableStore, { fence, switchAtMs }: RecoveryTerms): TableStore {
  if (store.placement === undefined) return store;
  const { pending, ...placement } = store.placement;
  if (pending !== undefined && switchAtMs !== undefined) return switchedStore(store, pending, fence, switchAtMs);
  return { ...store, placement };
}
