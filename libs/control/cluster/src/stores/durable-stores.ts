/**
 * The rules for the definition of a durable store. Storage nodes enforce the rest: they refuse the level ONE, writes
 * without a second replica, and a start that would leave out entries.
 */
import { DURABLE_REPLICAS, type StoreDefinition } from './store-definition.js';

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
