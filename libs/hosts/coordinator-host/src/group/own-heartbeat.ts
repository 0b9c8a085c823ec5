import {
  diskStatsOf,
  NO_STATS,
  type ClusterTable,
  type Heartbeat,
  type RaftReport,
  type ReportedState,
} from '#libs/control/cluster';
import type { Bus, DiskSpace } from '#libs/foundation/ports';
import type { CoordinatorGroup } from './coordinator-group.js';
import type { CoordinatorOptions } from '../context/options.js';

interface Sender {
  readonly options: CoordinatorOptions;
  readonly incarnation: number;
  readonly group: CoordinatorGroup;
  readonly ports: { readonly bus: Bus; readonly diskSpace?: DiskSpace | undefined };
}

/** Builds a coordinator's heartbeat. It is ready once it knows a leader, which may be itself. */
export function ownHeartbeat(
  { options, incarnation, group, ports }: Sender,
  table: ClusterTable | undefined,
  report: Pick<RaftReport, 'heldBack' | 'sickNodes' | 'isEmpty' | 'awaitsRecovery'>,
): Heartbeat {
  const { featureLevel, cluster, nodeId, softwareVersion, endpoints, zone, coordinators } = options;
  const state: ReportedState = group.knowsLeader ? 'ready' : 'starting';
  const disk = diskStatsOf(ports.diskSpace);
  return {
    featureLevel,
    cluster,
    nodeId,
    role: 'coordinator',
    incarnation,
    softwareVersion,
    endpoints,
    zone,
    weight: 1,
    tableVersion: table?.tableVersion ?? 0,
    fence: table?.fence ?? 0,
    clusterId: group.groupId,
    state,
    stats: { ...NO_STATS, ...(disk && { disk }) },
    moves: [],
    slowNatsServer: ports.bus.slowServer,
    raftWriteWaitMs: group.member?.writeWaitMs,
    capabilities: [],
    raft: {
      raftId: group.raftId,
      term: group.member?.status.term ?? 0,
      isLeader: group.member?.isReadyLeader ?? false,
      coordinators,
      ...report,
    },
  };
}
