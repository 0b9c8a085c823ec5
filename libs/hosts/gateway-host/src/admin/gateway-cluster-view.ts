import type {
  AbsentMember,
  AnnouncedShard,
  ClusterNodeView,
  ClusterView,
  CoverageView,
  EmulatedRole,
  HealthView,
  LeaderlessView,
  LeaderView,
  MemberView,
  MoveView,
  NodeReport,
  PortShard,
} from '#libs/commands';
import {
  coverageOf,
  DEFAULT_STORE_NAME,
  NO_NODE,
  DURABLE_NEEDS_CLUSTER,
  type Heartbeat,
  type HeldBack,
  isLive,
  type NewStoreDefaults,
  type NodeStatus,
  replicationReport,
  type ReplicationReport,
  type RoutingTable,
  storageIdOf,
  switchObstacle,
} from '#libs/control/cluster';
import { ERRORS, SLOT_COUNT } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import { ringReport, type RingReport } from '#libs/control/ring';
import type { ClusterPort } from '../cluster-port/cluster-port.js';
import { portShards } from '../cluster-port/slot-map.js';
import { announcedShard } from './announced-shard.js';
import { LeaderReport, MISSED_HEARTBEATS } from './leader-report.js';
import { memberViews } from './member-views.js';
import { ActiveMoves } from './active-moves.js';
import type { RequestEvents } from './earlier-steps.js';
import { RebalanceProgress } from './rebalance-progress.js';
import { NodeReports } from './node-reports.js';
import { type GatewayOptions, shownMode } from '../context/options.js';
import { redisIdOf } from '../context/redis-id.js';
import { isSameAddress, type SentinelGroup } from '../sentinel/sentinel-group.js';
import { ClusterHealth, type ClusterHealthParts } from '../health/cluster-health.js';
import type { SlowLink } from '../health/slow-link.js';
import type { ReplicaGaps } from '../routing/replica-gaps.js';
import { UnservedPartitions } from './unserved-partitions.js';

/** The cluster as it is reported to clients, from the cluster table and the members' heartbeats. */
export class GatewayClusterView implements ClusterView {
  private routing: RoutingTable | undefined;
  nodes: readonly ClusterNodeView[] = [];
  absent: readonly AbsentMember[];
  readonly self: ClusterNodeView;
  currentEpoch = 0;
  private readonly reports: NodeReports;
  private readonly leaderReport: LeaderReport;
  private readonly activeMoves: ActiveMoves;
  private readonly rebalance: RebalanceProgress;
  private readonly unserved: UnservedPartitions;
  private readonly gaps: ReplicaGaps;
  private readonly clusterHealth: ClusterHealth;

  constructor(
    private readonly options: GatewayOptions,
    private readonly clock: Clock,
    healthParts: Omit<ClusterHealthParts, 'members'> & {
      readonly gaps: ReplicaGaps;
      readonly events: RequestEvents;
    },
    readonly sentinels: SentinelGroup,
    readonly port?: ClusterPort,
  ) {
    this.clusterHealth = new ClusterHealth({ ...healthParts, members: this });
    this.unserved = new UnservedPartitions(MISSED_HEARTBEATS * options.heartbeatMs);
    this.gaps = healthParts.gaps;
    this.activeMoves = new ActiveMoves(clock);
    this.rebalance = new RebalanceProgress(healthParts.events);
    this.reports = new NodeReports(clock, options.heartbeatMs, healthParts.extensions);
    this.leaderReport = new LeaderReport(clock, options.heartbeatMs);
    this.self = ownView(options);
    this.nodes = [this.self];
    this.absent = absentOf(options.members, () => false);
  }

  get mode(): 'standalone' | 'cluster' {
    return this.options.mode;
  }

  get shownMode(): ClusterView['mode'] {
    return shownMode(this.options);
  }

  get isClusterPort(): boolean {
    return this.port !== undefined;
  }

  get chosenMode(): ClusterView['mode'] | undefined {
    return this.options.redisMode;
  }

  get clusterId(): string {
    return this.routing?.table.clusterId ?? '';
  }

  get tableVersion(): number {
    return this.routing?.tableVersion ?? 0;
  }

  get featureLevel(): number {
    return this.routing?.table.featureLevel ?? 0;
  }

  get storeDefaults(): NewStoreDefaults {
    return this.options.storeDefaults;
  }

  get partitionCount(): number {
    return this.routing?.partitionCount ?? 0;
  }

  /**
   * Returns the coverage according to the table, minus the partitions that their primaries cannot serve. Without a
   * leading coordinator the table does not record failures, so the partitions of silent or restarted nodes also count
   * as unserved.
   */
  coverage(): CoverageView {
    const { routing, reports, unserved } = this;
    if (routing === undefined) return { state: 'fail', partitions: 0, slots: 0, refusedStores: [] };
    const isLed = this.leaderReport.current !== undefined;
    const isGone = routing.nodes.map((node) => !isLed && (reports.isSilent(node.nodeId) || reports.isRestarted(node)));
    const isLost = (partition: number, node: number): boolean =>
      isGone[node] || unserved.isLong(partition) || this.gaps.errorOf(partition) !== undefined;
    const { served: partitions, refusedStores } = coverageOf(routing, isLost);
    const slots = (partitions * SLOT_COUNT) / routing.partitionCount;
    const outage = this.gaps.outage();
    const cause = outage && { cause: { reason: ERRORS[outage.error].text, nodeIds: outage.nodeIds } };
    return {
      state: refusedStores.includes(DEFAULT_STORE_NAME) ? 'fail' : 'ok',
      partitions,
      slots,
      refusedStores,
      ...cause,
    };
  }

  /**
   * Whether every partition has a primary that is known to run. After a crash of the whole cluster, the table still lists
   * the previous processes as up.
   */
  hasRunningPrimaries(): boolean {
    const { routing, reports } = this;
    if (routing === undefined || routing.servingOf.includes(NO_NODE)) return false;
    if (this.mode === 'standalone') return true;
    return routing.nodes.every(
      ({ nodeId, incarnation }, index) =>
        !routing.servingOf.includes(index) || reports.recentHeartbeatOf(nodeId)?.incarnation === incarnation,
    );
  }

  /** Returns why some keys may be unavailable, or undefined once all primaries have reported that they serve. */
  whyNotAllKeys(): string | undefined {
    const { routing, reports } = this;
    const { cause, refusedStores } = this.coverage();
    if (cause !== undefined) return `CLUSTERDOWN ${cause.reason} (${cause.nodeIds.join(', ')})`;
    if (refusedStores.length > 0) return `too few replicas are up for these stores: ${refusedStores.join(', ')}`;
    const isReported = routing?.nodes.every(
      ({ nodeId }, index) =>
        routing.partitionsOf(index).length === 0 ||
        reports.recentHeartbeatOf(nodeId)?.tableVersion === routing.tableVersion,
    );
    return isReported === true && !this.unserved.isAny ? undefined : 'some primaries have not reported that they serve';
  }

  /** Returns why no store can be durable, or undefined if one can. */
  durabilityObstacle(): string | undefined {
    if (this.mode === 'standalone') return DURABLE_NEEDS_CLUSTER;
    const volatile = this.routing?.nodes.find(
      ({ nodeId }) => this.reports.recentHeartbeatOf(nodeId)?.stats.details?.isLogging === false,
    );
    return volatile && `needs persistence on every storage node, and it is off on ${volatile.nodeId}`;
  }

  /** Returns why no store can have a history or a tier, or undefined if one can. `ownFault` needs no heartbeat. */
  orderedStoreObstacle(ownFault: string | undefined): string | undefined {
    if (ownFault !== undefined) return `history and tiered stores need LevelDB, which cannot be loaded: ${ownFault}`;
    for (const { nodeId } of this.routing?.nodes ?? []) {
      const fault = this.reports.recentHeartbeatOf(nodeId)?.stats.details?.orderedFault;
      if (fault !== undefined) return `history and tiered stores need LevelDB, which ${nodeId} cannot load: ${fault}`;
    }
    return undefined;
  }

  health(): HealthView {
    return this.clusterHealth.view(this.clock.monotonicMs());
  }

  get slowLink(): Readonly<Pick<SlowLink, 'fault' | 'notice'>> {
    return this.clusterHealth.link;
  }

  sweep(nowMs: number, intervalMs: number): void {
    this.clusterHealth.sweep(nowMs, intervalMs);
    this.sentinels.update();
  }

  get tableSettings(): ClusterView['tableSettings'] {
    return this.routing?.table.settings;
  }

  get rebalanceStopped(): boolean {
    return this.routing?.table.rebalanceStopped === true;
  }

  /** Another cluster can have the same name and node ids. An empty cluster id means that the sender has not joined one. */
  isForeign({ clusterId }: Heartbeat): boolean {
    return clusterId !== '' && this.clusterId !== '' && clusterId !== this.clusterId;
  }

  onHeartbeat(heartbeat: Heartbeat): void {
    const { raft } = heartbeat;
    if (raft?.awaitsRecovery === true) return this.leaderReport.onDataLost();
    if (this.isForeign(heartbeat)) return this.leaderReport.onForeignHeartbeat(heartbeat);
    this.reports.onHeartbeat(heartbeat);
    // The leader of an empty group cannot lead a cluster that exists.
    if (raft?.isEmpty !== true || this.routing === undefined) this.leaderReport.onHeartbeat(heartbeat);
    this.gaps.onHeartbeat(heartbeat);
    this.activeMoves.onHeartbeat(heartbeat);
    this.clusterHealth.onHeartbeat(heartbeat);
    this.sentinels.onHeartbeat(heartbeat);
    if (this.routing !== undefined) this.unserved.onHeartbeat(heartbeat, this.routing, this.clock.monotonicMs());
  }

  reportOf(nodeId: string): NodeReport | undefined {
    return this.reports.of(nodeId);
  }

  raiseStatus(): string {
    const table = this.routing?.table;
    if (table === undefined || table.switchEpoch !== undefined) return 'switching';
    return switchObstacle(table, ({ nodeId }) => this.reports.recentHeartbeatOf(nodeId)) ?? 'waiting for the switch';
  }

  laggingPartitions(): number {
    return this.routing === undefined ? 0 : this.reports.laggingUnder(this.routing);
  }

  onTable(routing: RoutingTable): void {
    this.routing = routing;
    this.reports.follow(routing);
    // A node's report under this table can arrive before the table does.
    for (const { nodeId } of routing.nodes) {
      const heartbeat = this.reports.recentHeartbeatOf(nodeId);
      if (heartbeat !== undefined) this.unserved.onHeartbeat(heartbeat, routing, this.clock.monotonicMs());
    }
    this.activeMoves.follow(routing);
    this.rebalance.follow(routing.table);
    this.clusterHealth.onTable(routing);
    this.sentinels.update();
    this.absent = absentOf(this.options.members, (nodeId) => routing.nodeIndexOf(nodeId) >= 0);
    this.currentEpoch = routing.epochOf.reduce((highest, epoch) => Math.max(highest, epoch), 0);
    const others = routing.nodes.map((node, index): ClusterNodeView => {
      return {
        id: node.nodeId,
        redisId: redisIdOf(node.nodeId),
        role: node.role,
        host: node.endpoints.host,
        respPort: node.endpoints.respPort,
        state: stateOf(node.status),
        ...(node.status === 'left' && { hasLeft: true }),
        isSelf: false,
        ...(storageIdOf(node) !== undefined && { zone: node.zone }),
        partitionCount: routing.partitionsOf(index).length,
      };
    });
    const self = this.self;
    this.nodes = [self, ...others.filter((node) => node.role !== 'gateway' || node.id !== self.id)];
  }

  /** Without a leading coordinator the table does not record failures, so a silent gateway counts as down. */
  announcedShard(): AnnouncedShard {
    const isLed = this.leaderReport.current !== undefined;
    return announcedShard(this.routing?.nodes ?? [], this.nodes, (nodeId) => !isLed && this.reports.isSilent(nodeId));
  }

  portShards(): readonly PortShard[] | undefined {
    const map = this.port?.map;
    return map && portShards(map, this.nodes, this.self);
  }

  get emulatedRole(): EmulatedRole | undefined {
    const { sentinel, advertise } = this.options;
    if (sentinel?.emulateReplication !== true) return undefined;
    const { roster } = this.sentinels;
    if (roster !== undefined && !isSameAddress(advertise, roster.master))
      return { role: 'slave', master: roster.master };
    // Clients such as Redisson expect WAIT to reach the number of replicas that the master reports.
    return { role: 'master', replicas: roster?.replicas.slice(0, liveReplicas(this.routing)) ?? [] };
  }

  leader(): LeaderView | undefined {
    return this.leaderReport.current;
  }

  /** See {@link LeaderReport.foreignClusterId}. */
  foreignClusterId(): string | undefined {
    return this.leaderReport.foreignClusterId;
  }

  leaderless(): LeaderlessView | undefined {
    return this.leaderReport.leaderless;
  }

  heldBack(): readonly HeldBack[] {
    return this.leaderReport.held;
  }

  isSilent(nodeId: string): boolean {
    return this.reports.isSilent(nodeId);
  }

  members(): readonly MemberView[] {
    return this.routing === undefined ? [] : memberViews(this.routing, this.reports);
  }

  moves(): readonly MoveView[] {
    return this.activeMoves.all();
  }

  rebalancePercent(): number | undefined {
    return this.rebalance.percent();
  }

  replication(): ReplicationReport | undefined {
    return this.routing && replicationReport(this.routing.table);
  }

  ring(): RingReport | undefined {
    return this.routing && ringReport(this.routing.table);
  }
}

function ownView({ nodeId, advertise, zone, storageNodeId }: GatewayOptions): ClusterNodeView {
  return {
    id: nodeId,
    redisId: redisIdOf(nodeId),
    role: 'gateway',
    host: advertise.host,
    respPort: advertise.respPort,
    state: 'up',
    isSelf: true,
    ...(storageNodeId !== undefined && { zone }),
    partitionCount: 0,
  };
}

/** Returns the number of reachable replicas, without the primary, that every partition of the store `default` has. */
function liveReplicas(routing: RoutingTable | undefined): number {
  if (routing === undefined) return 0;
  const factor = routing.table.stores.find(({ name }) => name === DEFAULT_STORE_NAME)?.replicas ?? 1;
  const fewest = routing.table.partitions.reduce(
    (least, { owners }) =>
      Math.min(least, owners.slice(0, factor).filter((node) => routing.reachable[node] === 1).length),
    factor,
  );
  return Math.max(0, fewest - 1);
}

function stateOf(status: NodeStatus): ClusterNodeView['state'] {
  if (isLive(status)) return 'up';
  return status === 'suspect' ? 'suspect' : 'down';
}

function absentOf(members: readonly string[], isPresent: (nodeId: string) => boolean): AbsentMember[] {
  return members.filter((id) => !isPresent(id)).map((id) => ({ id, redisId: redisIdOf(id) }));
}
