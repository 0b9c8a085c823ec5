import {
  DEFAULT_STORE_NAME,
  type Heartbeat,
  isSamePlacement,
  type StoreDefinition,
  type TableStore,
} from '#libs/control/cluster';
import type { LimitedLog } from '../context/limited-log.js';

/**
 * Returns the stores of a new cluster: the configured ones. If the coordinators have lost their state, the founders still
 * hold entries of the store `default`, which keeps its newest placement.
 */
export function foundingStores(
  configured: readonly StoreDefinition[],
  founders: readonly Heartbeat[],
  log: LimitedLog,
): Omit<TableStore, 'id'>[] {
  const rankOf = ({ keptPlacement }: Heartbeat): number => keptPlacement?.switches ?? -1;
  const newest = founders
    .filter(({ keptTogether }) => keptTogether !== undefined)
    .toSorted((a, b) => rankOf(b) - rankOf(a))
    .at(0);
  return configured.map((store) => {
    const warn = (text: string): void => log.log('WARN', 'COORDINATOR', `store "${store.name}" ${text}`);
    const kept = store.name === DEFAULT_STORE_NAME ? newest : undefined;
    const together = kept?.keptTogether ?? store.together;
    if (!isSamePlacement(together, store.together)) {
      warn(`keeps the together prefixes ${JSON.stringify(together)} of the entries in the data folders`);
    }
    if (kept?.keptPlacement === undefined) return { ...store, together };
    // The placement makes the primaries remove strays. Table versions begin again, and a pending relocation is abandoned.
    const { pending: _, ...placement } = kept.keptPlacement;
    return { ...store, together, placement: { ...placement, tableVersion: 0 } };
  });
}

/** Returns the founders that get partitions. If a store is durable, they need persistence. */
export function foundingOwners(
  stores: readonly StoreDefinition[],
  founders: readonly Heartbeat[],
  log: LimitedLog,
): readonly Heartbeat[] {
  const storageNodes = founders.filter(({ role }) => role === 'storage-node');
  const store = stores.find(({ durable }) => durable);
  const barred = storageNodes.filter(({ stats }) => stats.details?.isLogging === false);
  if (store === undefined || barred.length === 0) return storageNodes;
  const names = barred.map(({ nodeId }) => nodeId).join(', ');
  const result = barred.length < storageNodes.length ? 'such nodes get no partitions' : 'the cluster is not formed yet';
  log.log('WARN', 'COORDINATOR', `store "${store.name}" is durable and persistence is off on ${names}, so ${result}`);
  return storageNodes.filter((node) => !barred.includes(node));
}
