/** Stores with one replication factor fail over together, so one `safe` store makes the others wait for a majority too. */
import { listedNames } from '../listed-names.js';
import type { TableStore } from '../table/cluster-table.js';
import { requestedFactor } from './factor-raises.js';
import { DEFAULT_STORE_NAME, GROUP_STORE } from './store-definition.js';

type SharingStore = Pick<TableStore, 'name' | 'replicas' | 'raisingTo' | 'failover'>;

/** Returns a warning if the store makes `available` ones wait, or if its own `available` has no effect. */
export function sharedFailoverWarning(store: SharingStore, stores: readonly SharingStore[]): string | undefined {
  const factor = requestedFactor(store);
  const names = stores
    .filter((other) => other.failover !== store.failover && requestedFactor(other) === factor)
    .map(({ name }) => name)
    .filter((name) => name !== store.name && name !== GROUP_STORE);
  if (factor === 1 || store.name === GROUP_STORE || names.length === 0) return undefined;
  return store.failover === 'safe'
    ? `all stores with ${factor} replicas now fail over with ${store.name} and need a majority of their replicas. ` +
        `FAILOVER available therefore has no effect on these stores: ${listedNames(names)}`
    : `failover available has no effect on ${store.name}, because these safe stores also have ${factor} replicas ` +
        `and fail over with it: ${listedNames(names)}`;
}

/**
 * Returns the store of the consumer groups with the level and the failover mode of the store `default`, or undefined if
 * nothing changes. It is `safe` only while other stores make its factor safe.
 */
export function followingGroupStore(stores: readonly TableStore[]): TableStore | undefined {
  const [groups, model] = [GROUP_STORE, DEFAULT_STORE_NAME].map((name) => stores.find((store) => store.name === name));
  if (groups === undefined || model === undefined || groups.durable) return undefined;
  const safe = stores.filter((store) => store !== groups && store.failover === 'safe');
  const mayBeSafe =
    safe.some(({ replicas }) => replicas === groups.replicas) &&
    safe.some((store) => requestedFactor(store) === requestedFactor(groups));
  const { consistency, failover } = mayBeSafe ? model : ({ consistency: 'one', failover: 'available' } as const);
  if (consistency === groups.consistency && failover === groups.failover) return undefined;
  return { ...groups, consistency, failover };
}
