import type { ClusterNodeView, ClusterView } from '../context/gateway-context.js';

/**
 * Of the coordinators together. `degraded`: one leads, and another one is down. `no-quorum`: none leads; data is served by the last table
 * all the same, and nothing about the cluster can change.
 */
export type CoordinatorsState = 'ok' | 'degraded' | 'no-quorum';

export function coordinatorsState(cluster: ClusterView): CoordinatorsState {
  if (cluster.leader() === undefined) return 'no-quorum';
  return cluster.nodes.some(({ role, state }) => role === 'coordinator' && state === 'down') ? 'degraded' : 'ok';
}

/** Where no coordinator leads, nobody notes in the table that a member is gone. */
export function isGoneUnnoticed(cluster: ClusterView, { id, role }: Pick<ClusterNodeView, 'id' | 'role'>): boolean {
  return role !== 'gateway' && cluster.leader() === undefined && cluster.isSilent(id);
}
