/** The findings of `doctor` about stores that survive the loss of a node less well than their settings suggest. */
import { type FailoverMode, GROUP_STORE, sharedFailoverWarning } from '#libs/control/cluster';
import { type ClusterState, isRetired } from './cluster-state.js';
import type { Finding } from './finding.js';
import { RUNBOOKS } from './runbooks.js';
import type { Store } from './stores.js';

interface ReplicatedStore {
  readonly name: string;
  /** The requested replication factor, which is above the one in effect during a raise. */
  readonly replicas: number;
  readonly replicasInEffect: number;
  readonly failover: FailoverMode;
}

/** All of them are notices, because the operator may have chosen these settings. */
export function* failoverFindings(state: ClusterState, infos: readonly Store[]): Iterable<Finding> {
  const stores = infos.map(replicatedStoreOf).filter(({ name }) => name !== GROUP_STORE);
  // A store with fewer nodes than replicas is reported as under-replicated.
  const hasTwoNodes = Number(state.info['copies_possible']) >= 2;
  for (const store of stores) {
    const warning = store.failover === 'available' ? sharedFailoverWarning(store, stores) : undefined;
    if (warning !== undefined) yield sharedFailover(store, warning);
    if (hasTwoNodes && store.replicasInEffect === 2) yield twoReplicas(store, stores, state);
  }
}

function replicatedStoreOf({ name, replicas, replicas_in_effect: inEffect, failover }: Store): ReplicatedStore {
  return {
    name: String(name),
    replicas: Number(replicas),
    replicasInEffect: Number(inEffect ?? replicas),
    failover: failover as FailoverMode,
  };
}

function sharedFailover({ name }: ReplicatedStore, warning: string): Finding {
  return {
    severity: 'notice',
    code: 'failover-shared',
    problem: `The store ${name} is unavailable without a majority of its replicas: ${warning}.`,
    action: `If that is acceptable, run STORE ALTER ${name} FAILOVER safe. Otherwise give it a replication factor that no safe store has.`,
    runbook: RUNBOOKS.failover,
  };
}

function twoReplicas(store: ReplicatedStore, stores: readonly ReplicatedStore[], state: ClusterState): Finding {
  const isSafe = stores.some((each) => each.failover === 'safe' && each.replicasInEffect === store.replicasInEffect);
  const effect = isSafe ? 'some of its keys are then unavailable' : 'it can then lose its latest writes';
  return {
    severity: 'notice',
    code: 'two-replicas',
    problem: `The store ${store.name} has two replicas, so it cannot afford to lose one: ${effect}.`,
    action: thirdReplicaAction(store, state),
    runbook: RUNBOOKS.failover,
  };
}

function thirdReplicaAction({ name, replicas }: ReplicatedStore, { members }: ClusterState): string {
  const nodes = members.filter((each) => each.role === 'storage-node' && each.state !== 'draining' && !isRetired(each));
  const hasThirdNode = nodes.length > 2;
  if (replicas > 2) return hasThirdNode ? 'Wait until its third replica is complete.' : 'Add a storage node.';
  return `${hasThirdNode ? 'Run' : 'Add a storage node, and run'} STORE ALTER ${name} REPLICAS 3, unless two are intended.`;
}
