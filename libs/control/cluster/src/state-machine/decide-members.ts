/** Decides the effects of members' own messages, and of their silence. */
import type { Decision, MayPromote } from './cluster-command.js';
import type { ClusterEvent } from './cluster-event.js';
import type { ClusterState } from './cluster-state.js';
import { isLive, isReachable, type ClusterTable, type TableNode } from '../table/cluster-table.js';
import { abortsOf, accepted, nodeOf, NOTHING_TO_DO, refused, sharesOf } from './decide-parts.js';
import { failovers } from './decide-primaries.js';
import { CLUSTER_LIMITS } from '../limits.js';

/** `promotes` says whether other owners take over the partitions that an earlier process led. */
export function announce(
  state: ClusterState,
  table: ClusterTable,
  { node, promotes = false }: { readonly node: TableNode } & MayPromote,
  unfitNodes: ReadonlySet<string>,
): Decision {
  if (state.superseded.get(node.nodeId)?.includes(node.incarnation)) {
    return refused(`a later process has taken the node id "${node.nodeId}"`);
  }
  const known = nodeOf(table, node.nodeId);
  if (known === undefined) {
    if (table.nodes.length >= CLUSTER_LIMITS.maxNodes) return refused('the cluster has as many members as it may have');
    return accepted({ type: 'NodeJoined', node });
  }
  if (known.role !== node.role) return refused(`the node id "${node.nodeId}" belongs to a ${known.role}`);
  if (known.incarnation !== node.incarnation) {
    return accepted(...abandoned(table, known, promotes, unfitNodes), { type: 'NodeRestarted', node });
  }
  if (known.status === 'suspect' || known.status === 'down') return accepted({ type: 'NodeUp', nodeId: node.nodeId });
  if (known.status !== 'left' && known.weight !== node.weight) {
    return accepted({ type: 'NodeChanged', nodeId: node.nodeId, weight: node.weight });
  }
  return NOTHING_TO_DO;
}

/**
 * The earlier process may have started work that the new one knows nothing about, so the node should not remain
 * primary.
 */
function abandoned(
  table: ClusterTable,
  earlier: TableNode,
  promotes: boolean,
  unfitNodes: ReadonlySet<string>,
): ClusterEvent[] {
  const aborts = abortsOf(table, earlier.nodeId, 'restarted');
  const isGone = (node: number): boolean => table.nodes[node] === earlier;
  return promotes ? [...aborts, ...failovers(table, { isGone, unfitNodes })] : aborts;
}

export function suspect(table: ClusterTable, nodeId: string): Decision {
  const node = nodeOf(table, nodeId);
  return node !== undefined && isLive(node.status) ? accepted({ type: 'NodeSuspected', nodeId }) : NOTHING_TO_DO;
}

export function declareDown(table: ClusterTable, nodeId: string): Decision {
  const node = nodeOf(table, nodeId);
  if (node === undefined || !isReachable(node.status)) return NOTHING_TO_DO;
  return accepted(...abortsOf(table, nodeId, 'is down'), { type: 'NodeDown', nodeId });
}

/** The node remains an owner, because it may come back. */
export function leave(table: ClusterTable, nodeId: string, incarnation: number): Decision {
  const node = nodeOf(table, nodeId);
  if (node === undefined || node.status === 'left') return NOTHING_TO_DO;
  if (node.incarnation !== incarnation) return refused(`the process that leaves is not the one that is "${nodeId}"`);
  return accepted(...abortsOf(table, nodeId, 'left'), { type: 'NodeLeft', nodeId });
}

/** Forgets a member that has been silent for a long time. */
export function forget(table: ClusterTable, nodeId: string): Decision {
  const node = nodeOf(table, nodeId);
  if (node === undefined) return NOTHING_TO_DO;
  if (isReachable(node.status)) return refused(`"${nodeId}" is up`);
  if (sharesOf(table, nodeId) > 0) return refused(`"${nodeId}" owns partitions`);
  return accepted({ type: 'NodeForgotten', nodeId, requestId: '' });
}
