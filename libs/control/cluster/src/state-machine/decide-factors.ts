/** Decides how replication factors are raised; see stores/factor-raises.ts. */
import type { Decision, Refusal } from './cluster-command.js';
import type { ClusterEvent } from './cluster-event.js';
import { accepted, NOTHING_TO_DO, refused, refusedAs } from './decide-parts.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { hasRaisingStore, placementObstacle, requestedFactor } from '../stores/factor-raises.js';
import { GROUP_STORE } from '../stores/store-definition.js';
import type { ClusterTable, TableStore } from '../table/cluster-table.js';

/** Returns why the store cannot have this replication factor from now on, or undefined if it can. */
export function refusedFactor({ stores }: ClusterTable, store: TableStore, factor: number): Refusal | undefined {
  if (factor === store.replicas) return undefined;
  if (factor < store.replicas) {
    return refusedAs('invalid', `replicas ${factor}: the factor is ${store.replicas}, and can only be raised`);
  }
  const { maxRaisesInAll } = CLUSTER_LIMITS;
  const others = stores.filter(({ id, raisingTo }) => id !== store.id && raisingTo !== undefined).length;
  const raises = stores.reduce((sum, each) => sum + (each.raises?.length ?? 0), others);
  if (raises < maxRaisesInAll || store.name === GROUP_STORE) return undefined;
  return refusedAs('full', `replicas ${factor}: the stores have had ${maxRaisesInAll} raises, and no more are allowed`);
}

/** Returns the store with a request for this factor. Its present factor withdraws an earlier request. */
export function withRequestedFactor({ raisingTo: _, ...store }: TableStore, factor: number): TableStore {
  return factor === store.replicas ? store : { ...store, raisingTo: factor };
}

/** The consumer groups of all stores share one store, which therefore keeps up with the highest factor. */
export function raiseOfGroups(table: ClusterTable, altered: TableStore, requestId: string): readonly ClusterEvent[] {
  const groups = table.stores.find(({ id, name }) => name === GROUP_STORE && id !== altered.id);
  const { raisingTo = 0 } = altered;
  if (groups === undefined || requestedFactor(groups) >= raisingTo) return [];
  return [{ type: 'StoreAltered', store: withRequestedFactor(groups, raisingTo), requestId }];
}

export function beginSwitch(table: ClusterTable): Decision {
  if (table.switchEpoch !== undefined || !hasRaisingStore(table)) return NOTHING_TO_DO;
  const obstacle = placementObstacle(table);
  if (obstacle !== undefined) return refused(obstacle);
  const epoch = 1 + table.partitions.reduce((highest, partition) => Math.max(highest, partition.epoch), 0);
  return accepted({ type: 'FactorSwitchBegun', epoch });
}

export function finishSwitch(table: ClusterTable, epoch: number, atMs: number): Decision {
  return table.switchEpoch === epoch ? accepted({ type: 'FactorsRaised', epoch: epoch + 1, atMs }) : NOTHING_TO_DO;
}

export function abortSwitch(table: ClusterTable, epoch: number): Decision {
  return table.switchEpoch === epoch ? accepted({ type: 'FactorSwitchAborted', epoch }) : NOTHING_TO_DO;
}
