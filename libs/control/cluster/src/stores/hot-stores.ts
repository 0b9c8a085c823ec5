/** What gateways and storage nodes must agree on for hot reads. See docs/internals/hot-reads.md. */
import type { TableStore } from '../table/cluster-table.js';
import type { RoutingTable } from '../table/routing-table.js';

/** A read renews an idle timeout, replicas grant no leases, and a relocation moves keys without a command. */
export function allowsHotReads({ idleTtlMs, replicaStalenessMs, placement }: TableStore): boolean {
  return idleTtlMs === 0 && replicaStalenessMs === 0 && placement?.pending === undefined;
}

/** Any change of a store's definition ends its leases. */
export function hasSameStore(before: RoutingTable, after: RoutingTable, storeId: number): boolean {
  if (before.table.stores === after.table.stores) return true;
  const [old, next] = [before, after].map(({ table }) => table.stores.find(({ id }) => id === storeId));
  return JSON.stringify(old) === JSON.stringify(next);
}
