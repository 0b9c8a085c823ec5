import { lastMarkerMs, type TableStore } from '#libs/control/cluster';
import type { ClusterView } from '../context/cluster-view.js';

/**
 * Counts the storage nodes whose files may still hold values that HISTORY-FORGET has erased in the store. A silent node counts
 * too. Returns undefined if the store has never erased any.
 */
export function erasingNodes(store: TableStore, cluster: Pick<ClusterView, 'members'>): number | undefined {
  if (store.forgetMarkers === undefined) return undefined;
  return cluster.members().filter(({ node, heartbeat }) => {
    const erasedAtMs = heartbeat?.stats.stores.find(({ storeId }) => storeId === store.id)?.erasedAtMs ?? 0;
    return node.role === 'storage-node' && erasedAtMs < lastMarkerMs(store);
  }).length;
}
