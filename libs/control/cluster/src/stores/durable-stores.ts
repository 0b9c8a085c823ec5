/**
 * The rules for the definition of a durable store. Storage nodes enforce the rest: they refuse the level ONE, writes
 * without a second replica, and a start that would leave out entries.
 */
import { listedNames } from '../listed-names.js';
import { requestedFactor } from './factor-raises.js';
import { DURABLE_REPLICAS, GROUP_STORE, type StoreDefinition } from './store-definition.js';

export const DURABLE_NEEDS_CLUSTER = 'needs a cluster, because a standalone server has one replica of each entry';

/** Returns an error for each setting that is too weak for a durable store. */
export function durableFaults(definition: StoreDefinition): string[] {
  const { durable, policy, replicas, consistency, replicaStalenessMs, filter } = definition;
  if (!durable) return [];
  const noStaleReads = 'a durable store allows no stale reads; use 0';
  // The levels that remain already require the failover mode `safe`.
  return [
    policy !== 'noeviction' && `policy "${policy}": a durable store never evicts; use noeviction`,
    replicas < DURABLE_REPLICAS && `replicas ${replicas}: a durable store needs at least ${DURABLE_REPLICAS}`,
    consistency === 'one' && 'consistency "one": is too weak for a durable store; use quorum or all',
    replicaStalenessMs > 0 && `replicaStalenessMs ${replicaStalenessMs}: ${noStaleReads}`,
    filter.nearStalenessMs > 0 && `filter.nearStalenessMs ${filter.nearStalenessMs}: ${noStaleReads}`,
  ].filter((fault) => fault !== false);
}

type RaisedStore = StoreDefinition & { readonly raisingTo?: number };

/** Stores with one replication factor fail over together. Returns a warning if `available` ones wait for this durable one. */
export function sharedFailoverWarning(store: RaisedStore, stores: readonly RaisedStore[]): string | undefined {
  const names = stores
    .filter((other) => other.failover === 'available' && requestedFactor(other) === requestedFactor(store))
    .map(({ name }) => name)
    .filter((name) => name !== store.name && name !== GROUP_STORE);
  if (!store.durable || names.length === 0) return undefined;
  return (
    `these stores also have ${requestedFactor(store)} replicas, so they now fail over with ${store.name} ` +
    `and are unavailable without a majority: ${listedNames(names)}`
  );
}
