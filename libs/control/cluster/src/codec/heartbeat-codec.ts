/** Protobuf codec of heartbeats. A heartbeat that decodes is within its limits. */
import {
  check,
  decodeVersioned,
  toName,
  toNumber,
  toOptionalToken,
  toPartitionNumber,
  toToken,
  toVisibleText,
} from './decode.js';
import { encodeVersioned } from './encode.js';
import { toMember } from './member-codec.js';
import {
  type DelayReport as DelayMessage,
  HeartbeatSchema,
  type Heartbeat as HeartbeatMessage,
  type RaftReport as RaftMessage,
  type RaiseReport as RaiseMessage,
} from '../generated/hypercache/control/v1/heartbeat_pb.js';
import {
  NO_STATS,
  type DelayReport,
  type Heartbeat,
  type RaftReport,
  type RaiseReport,
  type ReplicationStatus,
} from '../messages/heartbeat.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { fromFolderPosition, toFolderPosition } from './log-reports-codec.js';
import { MEMBER_ROLES, REPORTED_STATES } from '../table/member.js';
import { fromStats, toCount, toStats } from './member-stats-codec.js';
import { sharing } from './shared-decoding.js';
import { fromSickNodes, fromVitals, toSickNodes, toVitals } from './sickness-codec.js';
import { fromPlacement, toPlacement, toTogether } from './store-codec.js';

const BOUNDS_OF_HEARTBEAT = {
  maxBytes: CLUSTER_LIMITS.maxHeartbeatBytes,
  maxOccurrences: {
    15: CLUSTER_LIMITS.maxReportedMoves,
    17: CLUSTER_LIMITS.maxCapabilities,
    19: CLUSTER_LIMITS.maxReportedLagging,
  },
};

export function encodeHeartbeat(heartbeat: Heartbeat): Uint8Array {
  const { laggingCount, lagging = [], clockErrorMs, raise, gaps } = heartbeat.replication ?? {};
  return encodeVersioned(HeartbeatSchema, {
    ...heartbeat,
    role: MEMBER_ROLES.indexOf(heartbeat.role),
    state: REPORTED_STATES.indexOf(heartbeat.state),
    incarnation: BigInt(heartbeat.incarnation),
    tableVersion: BigInt(heartbeat.tableVersion),
    stats: fromStats(heartbeat.stats),
    moves: heartbeat.moves.map((move) => ({
      partition: move.partition,
      bytesCopied: toCount(move.bytesCopied),
    })),
    capabilities: [...heartbeat.capabilities],
    keptTogether: heartbeat.keptTogether && { prefixes: [...heartbeat.keptTogether] },
    keptPlacement: heartbeat.keptPlacement && fromPlacement(heartbeat.keptPlacement),
    predecessors: heartbeat.predecessors?.map(BigInt) ?? [],
    folderPosition: heartbeat.folderPosition && fromFolderPosition(heartbeat.folderPosition),
    laggingCount: laggingCount === undefined ? 0 : laggingCount + 1,
    lagging: lagging.slice(0, CLUSTER_LIMITS.maxReportedLagging),
    clockErrorMs: clockErrorMs === undefined ? undefined : BigInt(Math.round(clockErrorMs)),
    // An unusual address must not make the whole heartbeat invalid.
    slowNatsServer: (heartbeat.slowNatsServer ?? '').replace(/[^!-~]/g, '?').slice(0, CLUSTER_LIMITS.maxHostLength),
    raftWriteWaitMs: toCount(heartbeat.raftWriteWaitMs ?? 0),
    raise: raise && { ...raise, readyAtMs: toCount(raise.readyAtMs) },
    gaps,
    delays: heartbeat.delays && {
      stalledMs: toCount(heartbeat.delays.stalledMs),
      replicas: heartbeat.delays.replicas
        .slice(0, CLUSTER_LIMITS.maxReportedDelays)
        .map(({ nodeId, lagMs }) => ({ nodeId, lagMs: toCount(lagMs) })),
    },
    vitals: heartbeat.vitals && fromVitals(heartbeat.vitals),
    raft: heartbeat.raft && {
      ...heartbeat.raft,
      sickNodes: fromSickNodes(heartbeat.raft.sickNodes),
      term: BigInt(heartbeat.raft.term),
      coordinators: [...heartbeat.raft.coordinators],
      heldBack: heartbeat.raft.heldBack?.slice(0, CLUSTER_LIMITS.maxReportedHeldBack) ?? [],
    },
  });
}

/** Decodes a heartbeat without retaining `bytes`. Throws DecodeError on invalid input. */
export const decodeHeartbeat = sharing(toHeartbeat);

function toHeartbeat(bytes: Uint8Array): Heartbeat {
  const message = decodeVersioned(HeartbeatSchema, bytes, BOUNDS_OF_HEARTBEAT);
  return {
    featureLevel: message.featureLevel,
    cluster: toToken(message.cluster, 'cluster'),
    ...toMember(message),
    tableVersion: toNumber(message.tableVersion, 'table version'),
    clusterId: toOptionalToken(message.clusterId, 'cluster id'),
    state: toName(REPORTED_STATES, message.state, 'state'),
    stats: message.stats === undefined ? NO_STATS : toStats(message.stats),
    moves: message.moves.map((move) => ({
      partition: toPartitionNumber(move.partition),
      bytesCopied: toNumber(move.bytesCopied, 'bytes copied'),
    })),
    capabilities: message.capabilities.map((name) => toToken(name, 'capability')),
    ...(message.raft === undefined ? {} : { raft: toRaftReport(message.raft) }),
    ...(message.laggingCount === 0 ? {} : { replication: toReplicationStatus(message) }),
    ...(message.keptClusterId !== undefined && {
      keptClusterId: toOptionalToken(message.keptClusterId, 'kept cluster id'),
    }),
    ...(message.keptTogether === undefined ? {} : { keptTogether: toTogether(message.keptTogether.prefixes) }),
    ...(message.keptPlacement && { keptPlacement: toPlacement(message.keptPlacement) }),
    ...(message.keptStoreId > 0 && { keptStoreId: message.keptStoreId & CLUSTER_LIMITS.maxStoreId }),
    ...(message.predecessors.length === 0 ? {} : { predecessors: toPredecessors(message.predecessors) }),
    ...(message.folderPosition === undefined ? {} : { folderPosition: toFolderPosition(message.folderPosition) }),
    ...(message.delays === undefined ? {} : { delays: toDelayReport(message.delays) }),
    ...(message.slowNatsServer !== '' && {
      slowNatsServer: toVisibleText(message.slowNatsServer, 'NATS server', CLUSTER_LIMITS.maxHostLength),
    }),
    ...(message.raftWriteWaitMs > 0n && { raftWriteWaitMs: toNumber(message.raftWriteWaitMs, 'write wait') }),
    ...(message.vitals && { vitals: toVitals(message.vitals) }),
    ...(message.fence > 0 && { fence: message.fence }),
    ...(message.sentinel && { sentinel: { port: message.sentinel.port, rank: message.sentinel.rank } }),
  };
}

function toDelayReport({ stalledMs, replicas }: DelayMessage): DelayReport {
  check(replicas.length <= CLUSTER_LIMITS.maxReportedDelays, 'too many delayed replicas');
  return {
    stalledMs: toNumber(stalledMs, 'stalled time'),
    replicas: replicas.map(({ nodeId, lagMs }) => ({
      nodeId: toToken(nodeId, 'node id'),
      lagMs: toNumber(lagMs, 'lag'),
    })),
  };
}

function toPredecessors(incarnations: readonly bigint[]): number[] {
  check(incarnations.length <= CLUSTER_LIMITS.maxPredecessors, 'too many predecessors');
  return incarnations.map((incarnation) => toNumber(incarnation, 'predecessor'));
}

function toReplicationStatus({
  laggingCount,
  lagging,
  clockErrorMs,
  raise,
  gaps,
}: HeartbeatMessage): ReplicationStatus {
  check(lagging.length < laggingCount, 'more partitions lag than are counted');
  check((gaps?.factors.length ?? 0) <= CLUSTER_LIMITS.maxPartitions, 'gaps in more partitions than there may be');
  return {
    ...(clockErrorMs === undefined ? {} : { clockErrorMs: Number(clockErrorMs) }),
    ...(raise === undefined ? {} : { raise: toRaiseReport(raise) }),
    ...(gaps && { gaps: { lacksMemory: gaps.lacksMemory, factors: new Uint8Array(gaps.factors) } }),
    laggingCount: laggingCount - 1,
    lagging: lagging.map(({ partition, epoch, owners }) => {
      check(owners < 2 ** CLUSTER_LIMITS.maxOwners, `partition ${partition}: more owners than there may be`);
      return { partition: toPartitionNumber(partition), epoch, owners };
    }),
  };
}

function toRaiseReport({ uncopied, isPublishing, readyEpoch, readyAtMs }: RaiseMessage): RaiseReport {
  return { uncopied, isPublishing, readyEpoch, readyAtMs: toNumber(readyAtMs, 'time of readiness') };
}

function toRaftReport(message: RaftMessage): RaftReport {
  const { raftId, term, isLeader, coordinators, heldBack, isEmpty, awaitsRecovery } = message;
  check(raftId > 0, 'raft id: 0');
  check(coordinators.length <= CLUSTER_LIMITS.maxCoordinators, 'too many coordinators');
  check(heldBack.length <= CLUSTER_LIMITS.maxReportedHeldBack, 'too many members are held back');
  return {
    raftId,
    term: toNumber(term, 'term'),
    isLeader,
    ...(message.sickNodes.length > 0 && { sickNodes: toSickNodes(message.sickNodes) }),
    ...(isEmpty && { isEmpty }),
    ...(awaitsRecovery && { awaitsRecovery }),
    coordinators: coordinators.map((nodeId) => toToken(nodeId, 'name of a coordinator')),
    ...(heldBack.length === 0
      ? {}
      : { heldBack: heldBack.map(({ nodeId, forMs }) => ({ nodeId: toToken(nodeId, 'node id'), forMs })) }),
  };
}
