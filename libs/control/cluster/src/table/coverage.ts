/**
 * What is refused now. A partition is served by one primary, and a store of few copies may have none there while its own nodes are gone:
 * the others are served all the same.
 */
import { NO_NODE } from './cluster-table.js';
import type { RoutingTable } from './routing-table.js';
import { storesMissingAt } from '../stores/store-copies.js';

export interface Coverage {
  /** Partitions in which every store is served. */
  readonly served: number;
  /** Names of the stores that are refused in some partition. */
  readonly refusedStores: readonly string[];
}

/** `isLost`: whether something is known that the table does not say yet, of a partition that a node (its index) is to serve. */
export function coverageOf(
  { table, servingOf }: RoutingTable,
  isLost: (partition: number, node: number) => boolean = () => false,
): Coverage {
  const partitionsAt = new Map<number, number>();
  table.partitions.forEach(({ owners }, partition) => {
    const serving = servingOf[partition];
    // Where nobody serves, no store has a copy that counts.
    const place = serving === NO_NODE || isLost(partition, serving) ? Infinity : owners.indexOf(serving);
    partitionsAt.set(place, (partitionsAt.get(place) ?? 0) + 1);
  });
  let served = 0;
  for (const [place, count] of partitionsAt) if (storesMissingAt(table, place).length === 0) served += count;
  const furthest = Math.max(0, ...partitionsAt.keys());
  return { served, refusedStores: storesMissingAt(table, furthest).map(({ name }) => name) };
}
