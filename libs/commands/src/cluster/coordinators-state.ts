import type { ClusterNodeView, ClusterView } from '../context/cluster-view.js';

/**
 * The health of the coordinator group. `degraded`: there is a leader, but a coordinator is down. `no-quorum`: there is
 * no leader, so data is served by the last cluster table and the cluster cannot change.
 */
export type CoordinatorsState = 'ok' | 'degraded' | 'no-quorum';

export function coordinatorsState(cluster: ClusterView): CoordinatorsState {
  if (cluster.leader() === undefined) return 'no-quorum';
  return cluster.nodes.some(({ role, state }) => role === 'coordinator' && state === 'down') ? 'degraded' : 'ok';
}

/** Whether a member has stopped responding while there is no leader to record that in the cluster table. */
export function isGoneUnnoticed(cluster: ClusterView, { id, role }: Pick<ClusterNodeView, 'id' | 'role'>): boolean {
  return role !== 'gateway' && cluster.leader() === undefined && cluster.isSilent(id);
}
