import type { HealthView } from '#libs/commands';
import type { HealthReply } from './cluster-schemas.js';

/** The REST form of {@link HealthView}. */
export function healthReply(health: HealthView): HealthReply {
  return {
    state: health.state,
    slow_nodes: health.slowNodes,
    lagging_replicas: health.laggingReplicas,
    refusing_disks: health.refusingDisks,
    down_nodes: health.downNodes,
    missing_coordinators: health.missingCoordinators,
    split: health.isSplit,
    busy_nodes: health.busyNodes.map(({ nodeId, work, busyMs }) => ({ id: nodeId, work, busy_ms: busyMs })),
    overdue_syncs: health.overdueSyncs,
    sick_nodes: health.sickNodes.map(({ nodeId, cause, isDemoted, obstacle = '' }) => ({
      id: nodeId,
      cause,
      demoted: isDemoted,
      obstacle,
    })),
  };
}
