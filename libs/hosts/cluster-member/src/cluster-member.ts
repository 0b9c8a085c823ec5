import {
  type BusyReport,
  type ClusterTable,
  emptyFolderText,
  FULL_STOP_UPGRADE,
  isOldTable,
  isReachable,
  lacksFolder,
  decodeBusyReport,
  decodeIdLost,
  decodeRefused,
  encodeBusyReport,
  encodeHeartbeat,
  encodeLeave,
  encodeTableRequest,
  type Endpoints,
  type DelayReport,
  type FolderReport,
  type MemberRole,
  type MemberStats,
  type MoveProgress,
  portOf,
  type ReplicationStatus,
  type ReportedState,
  type Rollback,
  RoutingTable,
  type SentinelReport,
  TableDecoder,
  type Vitals,
} from '#libs/control/cluster';
import { unlessMalformed } from '#libs/foundation/kernel';
import {
  type Bus,
  type BusSubscription,
  type Clock,
  type Logger,
  type LongWork,
  NO_LONG_WORK,
  type TimerHandle,
  type Timers,
} from '#libs/foundation/ports';
import { subjectsOf } from '#libs/protocol/wire';
import { BUSY_TIMES } from './bounds.js';
import { DeadlineExtensions } from './deadline-extensions.js';
import { ProbeResponder } from './probe-responder.js';
import { Prober } from './prober.js';

/** The identity and timing of a cluster member. */
export interface ClusterMemberOptions {
  /** The cluster name. */
  readonly cluster: string;
  /**
   * The id of the only cluster to join. If empty or omitted, the member joins the cluster whose table arrives first.
   */
  readonly clusterId?: string;
  readonly nodeId: string;
  readonly role: MemberRole;
  readonly softwareVersion: string;
  readonly endpoints: Endpoints;
  readonly zone: string;
  /** A storage node's share of the partitions, relative to other nodes. */
  readonly weight: number;
  /** The interval between heartbeats. */
  readonly heartbeatMs: number;
  /** The timeout of a table request, and the retry interval until the first table arrives. */
  readonly tableRequestMs: number;
  /** The highest feature level that this process supports. */
  readonly featureLevel: number;
  /** The optional capabilities that this process advertises. */
  readonly capabilities?: readonly string[];
}

export interface ClusterMemberPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly longWork?: LongWork;
  readonly extensions?: DeadlineExtensions;
}

/** The host's side of a member: it supplies the contents of heartbeats and receives cluster updates. */
export interface ClusterMemberHost {
  reportedState(): ReportedState;
  stats(): MemberStats;
  moves(): readonly MoveProgress[];
  /** The replication status. Only storage nodes that replicate provide it. */
  replication?(): ReplicationStatus;
  /** The delays since the last heartbeat. Only storage nodes provide them. */
  delays?(): DelayReport;
  /** Only storage nodes provide them. */
  vitals?(): Vitals;
  /** Only gateways provide it. */
  sentinel?(): SentinelReport | undefined;
  /** The state of the data folder. Only storage nodes with persistence provide it. */
  folder?(): FolderReport;
  /** Called when the coordinators refuse this process because its data folder was rolled back. May be repeated. */
  onRolledBack?(rollback: Rollback, reason: string): void;
  /** Only storage nodes provide it. See {@link PingReply.turnMs}. */
  turnMs?(): number;
  /** Called with each newer cluster table. */
  onTable(routing: RoutingTable): void;
  /**
   * Called when another process holds this node id. This process should then exit. `later`: a newer process has
   * replaced this one in the table. `earlier`: an older process is still alive and keeps the id.
   */
  onIdLost(to: 'later' | 'earlier'): void;
}

/**
 * The cluster membership of a gateway or storage node. It sends heartbeats, replies to probes and follows the cluster
 * table. It accepts a table only if it has a higher version and belongs to the same cluster.
 */
export class ClusterMember {
  /** Distinguishes this process from earlier ones with the same node id. */
  readonly incarnation: number;
  /** The current routing table, or undefined until the first cluster table arrives. */
  routing: RoutingTable | undefined;
  /** Tables with a lower fence come from coordinators that a recovery has replaced. It never decreases. */
  fence = 0;
  /** When a coordinator last published a table. The leader repeats it every few seconds. */
  tableHeardAtMs = -Infinity;
  /** Replies to pings and indirect probes. */
  readonly probes: ProbeResponder;
  /** Follows the busy reports of the other members. */
  readonly extensions: DeadlineExtensions;
  readonly work: LongWork;
  private readonly subjects;
  private subscriptions: readonly BusSubscription[] = [];
  private readonly timers: TimerHandle[] = [];
  private isRequestingTable = false;
  private wasListed = false;
  private readonly tables = new TableDecoder();
  private isSeeking = false;
  /** The last unsupported feature level that was logged. */
  private refusedLevel = 0;
  private otherClusterId = '';
  /** The reason why the cluster refuses this process. Empty if it was admitted or no reason has arrived. */
  private refusal = '';
  /**
   * The coordinators of an older release would admit this process, which cannot work with their table. So it is not ready
   * before a table request is answered, and sends no heartbeats beside such a cluster.
   */
  private oldCluster: 'unknown' | 'running' | 'absent' = 'unknown';
  private stopped = false;
  private reportedAtMs = -Infinity;

  constructor(
    private readonly bus: Bus,
    private readonly ports: ClusterMemberPorts,
    private readonly options: ClusterMemberOptions,
    private readonly host: ClusterMemberHost,
    incarnation: number,
  ) {
    this.incarnation = incarnation;
    this.extensions = ports.extensions ?? new DeadlineExtensions();
    this.work = ports.longWork ?? NO_LONG_WORK;
    this.subjects = subjectsOf(options.cluster);
    const { cluster, nodeId } = options;
    this.probes = new ProbeResponder(bus, ports.clock, {
      cluster,
      nodeId,
      incarnation,
      turnMs: () => host.turnMs?.() ?? 0,
    });
  }

  /** Subscribes to cluster tables, starts the heartbeats and requests the first table. */
  start(): void {
    this.subscriptions = [
      this.listen(this.subjects.table, 'cluster table', (payload) => {
        this.tableHeardAtMs = this.ports.clock.monotonicMs();
        this.receive(payload);
      }),
      this.listen(this.subjects.refused(this.options.nodeId), 'refusal', (payload) => this.onRefused(payload)),
      this.listen(this.subjects.idLost(this.options.nodeId), 'word about the node id', (payload) =>
        this.onIdLost(payload),
      ),
      this.listen(this.subjects.busy, 'busy report', (payload) => this.onBusyReport(payload)),
    ];
    this.announce();
    this.requestTable();
    const { heartbeatMs, tableRequestMs } = this.options;
    this.timers.push(
      this.ports.timers.every(heartbeatMs, () => {
        this.announce();
        this.seekHolder();
      }),
      this.ports.timers.every(tableRequestMs, () => {
        if (this.routing === undefined) this.requestTable();
      }),
    );
  }

  /** Stops and publishes a leave message, so that the cluster need not wait for the failure detector. */
  stop(): void {
    if (this.stopped) return;
    this.stopped = true;
    for (const timer of this.timers) timer.cancel();
    for (const subscription of this.subscriptions) subscription.unsubscribe();
    this.probes.stop();
    this.leave();
  }

  private leave(): void {
    const { cluster, nodeId } = this.options;
    this.bus.publish(this.subjects.leave, encodeLeave({ cluster, nodeId, incarnation: this.incarnation }));
  }

  /** Records that the event loop is running. The host must call this as often as {@link BUSY_TIMES} says. */
  onTick(nowMs: number, isQuiet: boolean): void {
    this.work.onTick(isQuiet);
    this.extensions.onTick(nowMs, isQuiet);
  }

  /** Reports long work that others wait for, although it does not block this thread. Call this while the work lasts. */
  reportBusy(commandId: number, busyMs: number, nowMs: number): void {
    if (this.routing === undefined || nowMs - this.reportedAtMs < BUSY_TIMES.maxReportIntervalMs) return;
    this.reportedAtMs = nowMs;
    const { incarnation, options } = this;
    const report: BusyReport = { nodeId: options.nodeId, incarnation, busyMs, work: 'command', commandId };
    this.extensions.onReport(report, nowMs);
    this.bus.publish(this.subjects.busy, encodeBusyReport(report));
  }

  /** Publishes a heartbeat now. Hosts call this to report a change before the next interval. */
  announce(): void {
    if (this.stopped || this.oldCluster === 'running') return;
    const { featureLevel, cluster, nodeId, role, softwareVersion, endpoints, zone, weight } = this.options;
    const { capabilities = [] } = this.options;
    const heartbeat = encodeHeartbeat({
      featureLevel,
      cluster,
      nodeId,
      role,
      incarnation: this.incarnation,
      softwareVersion,
      endpoints,
      zone,
      weight,
      tableVersion: this.routing?.tableVersion ?? 0,
      clusterId: this.clusterId,
      state: this.oldCluster === 'unknown' ? 'starting' : this.host.reportedState(),
      stats: this.host.stats(),
      moves: this.host.moves(),
      slowNatsServer: this.bus.slowServer,
      capabilities,
      replication: this.host.replication?.(),
      delays: this.host.delays?.(),
      vitals: this.host.vitals?.(),
      ...this.host.folder?.(),
      fence: this.fence,
      sentinel: this.host.sentinel?.(),
    });
    this.bus.publish(this.subjects.heartbeat, heartbeat);
  }

  /** Requests the table, because there is none yet or another node has reported a newer version. */
  requestTable(): void {
    if (this.isRequestingTable || this.stopped) return;
    this.isRequestingTable = true;
    const { nodeId, tableRequestMs } = this.options;
    const request = encodeTableRequest({
      nodeId,
      tableVersion: this.routing?.tableVersion ?? 0,
      clusterId: this.clusterId,
    });
    this.bus.request(this.subjects.tableRequest, request, tableRequestMs, (outcome) => {
      this.isRequestingTable = false;
      // An empty reply means that no cluster has been formed yet.
      if (outcome.ok && !this.stopped && outcome.message.payload.length > 0)
        this.handle('cluster table', () => this.receive(outcome.message.payload));
      // Coordinators that have not formed the cluster yet ignore a request with its configured id.
      const isOpen =
        !outcome.ok && outcome.reason === 'timeout' && !(this.isAwaitingOwnCluster && this.keptClusterId === '');
      if (this.oldCluster === 'unknown' && !isOpen) this.noteNoOldCluster();
    });
  }

  /** Decodes a table that is about to be published. Returns undefined unless it can follow the present one. Throws DecodeError. */
  preview(payload: Uint8Array): RoutingTable | undefined {
    const table = this.tables.decode(payload);
    const present = this.routing?.table;
    if (present === undefined || table.tableVersion <= present.tableVersion || !this.isOwn(table)) return undefined;
    const isAlike = (table.fence ?? 0) === this.fence && table.featureLevel === present.featureLevel;
    return isAlike ? new RoutingTable(table) : undefined;
  }

  /** The configured cluster id, else that of the table, else that of the data folder. Empty if there is none. */
  private get clusterId(): string {
    const { clusterId = '' } = this.options;
    return clusterId !== '' ? clusterId : (this.routing?.table.clusterId ?? this.keptClusterId);
  }

  /**
   * True if a cluster id is configured and no table of that cluster has arrived. Messages under the cluster's name may
   * then come from another cluster.
   */
  get isAwaitingOwnCluster(): boolean {
    return this.routing === undefined && (this.options.clusterId ?? '') !== '';
  }

  /** A readable reason why this process is not a member yet, or undefined if no obstacle is known. */
  get whyNoMember(): string | undefined {
    const { routing, otherClusterId, refusal } = this;
    // This takes precedence, because the other cluster's coordinators also send refusals.
    if (routing === undefined && otherClusterId !== '')
      return `no cluster table yet, but those of another cluster with this name (its id: ${otherClusterId})`;
    if (refusal !== '') return `the cluster does not take this node in: ${refusal}`;
    return routing === undefined ? 'no cluster table yet' : undefined;
  }

  /**
   * Like {@link whyNoMember}, but undefined once the table lists this node. A gateway can serve while its readmission
   * is delayed.
   */
  get whyUnknown(): string | undefined {
    const isKnown = this.routing !== undefined && this.routing.nodeIndexOf(this.options.nodeId) >= 0;
    return isKnown ? undefined : this.whyNoMember;
  }

  private get keptClusterId(): string {
    return this.host.folder?.().keptClusterId ?? '';
  }

  /** A node that holds data of one cluster never joins another, regardless of its configuration. */
  private isOwn({ clusterId }: ClusterTable): boolean {
    return [this.clusterId, this.keptClusterId].every((own) => own === '' || own === clusterId);
  }

  private listen(subject: string, what: string, onPayload: (payload: Uint8Array) => void): BusSubscription {
    return this.bus.subscribe(subject, ({ payload }) => this.handle(what, () => onPayload(payload)));
  }

  private handle(what: string, action: () => void): void {
    unlessMalformed(action, (error) => this.log('WARN', `malformed ${what} ignored: ${error.message}`));
  }

  private receive(payload: Uint8Array): void {
    const table = this.tables.decode(payload);
    if (!this.isOwn(table)) return this.ignoreOther(table.clusterId);
    if ((table.fence ?? 0) < this.fence) return;
    if (this.routing !== undefined && table.tableVersion <= this.routing.tableVersion) return;
    if (isOldTable(table)) return this.avoidOldCluster(table);
    if (table.featureLevel > this.options.featureLevel) return this.refuse(table.featureLevel);
    this.fence = table.fence ?? 0;
    this.routing = new RoutingTable(table);
    this.extensions.onTable(this.routing);
    this.work.enableReports(this.incarnation);
    this.host.onTable(this.routing);
    if (this.oldCluster !== 'absent') this.noteNoOldCluster();
    this.noteOwnEntry(this.routing);
  }

  private noteNoOldCluster(): void {
    if (this.oldCluster === 'running') this.refusal = '';
    this.oldCluster = 'absent';
    if (this.host.reportedState() !== 'starting') this.announce();
  }

  private avoidOldCluster({ featureLevel }: ClusterTable): void {
    // Coordinators that have returned since the first request may have admitted this process.
    if (this.oldCluster === 'absent') this.leave();
    this.oldCluster = 'running';
    this.waitFor(`an older cluster is running at feature level ${featureLevel}: ${FULL_STOP_UPGRADE}`);
  }

  private onBusyReport(payload: Uint8Array): void {
    const report = decodeBusyReport(payload);
    const node = this.routing?.nodes[this.routing.nodeIndexOf(report.nodeId)];
    if (node?.incarnation !== report.incarnation || report.incarnation === this.incarnation) return;
    // Nothing waits for a node that has failed over because its disk hangs.
    if (report.work === 'disk' && !isReachable(node.status)) return;
    const nowMs = this.ports.clock.monotonicMs();
    this.extensions.onReport(report, nowMs);
    const port = portOf(this.routing?.nodes ?? [], node);
    if (port !== undefined) this.extensions.onReport({ ...report, nodeId: port.nodeId }, nowMs);
  }

  /** Logs once per cluster id, because tables are published repeatedly. */
  private ignoreOther(clusterId: string): void {
    if (clusterId === this.otherClusterId) return;
    this.otherClusterId = clusterId;
    const message = `tables of another cluster with this name are ignored: its id is ${clusterId}, and this node belongs to ${this.clusterId}`;
    this.log('ERROR', `${message}, ${this.whyMember()}. Use another NATS or cluster.name for one of them`);
  }

  private whyMember(): string {
    const { clusterId = '' } = this.options;
    const { keptClusterId } = this;
    if (clusterId !== '') {
      const isConflicting = keptClusterId !== '' && keptClusterId !== clusterId;
      return isConflicting ? `as cluster.id says, though its data folder is of ${keptClusterId}` : 'as cluster.id says';
    }
    if (keptClusterId !== '') return 'as its data folder says: with an empty one it could belong to the other';
    return 'whose table it heard first: if that is the wrong one, set cluster.id and start it again';
  }

  private onRefused(payload: Uint8Array): void {
    const { incarnation, reason, rollback } = decodeRefused(payload);
    if (incarnation !== this.incarnation || this.wasListed) return;
    if (rollback === undefined) this.waitFor(reason);
    else this.host.onRolledBack?.(rollback, reason);
  }

  /** Logs once per reason, because every heartbeat is refused again. */
  private waitFor(reason: string): void {
    if (reason === this.refusal) return;
    this.refusal = reason;
    this.log('ERROR', `this node waits: ${reason}`);
  }

  /**
   * Handles a process that gained and lost the node id without seeing either in a table. It would otherwise be refused
   * forever.
   */
  private onIdLost(payload: Uint8Array): void {
    if (decodeIdLost(payload).incarnation === this.incarnation) this.host.onIdLost('later');
  }

  /**
   * Rejects a cluster whose data this process cannot read. Logs once per level, because tables are published
   * repeatedly.
   */
  private refuse(level: number): void {
    if (level === this.refusedLevel) return;
    this.refusedLevel = level;
    const message = `the cluster works at feature level ${level}, and this node at ${this.options.featureLevel} at most: start the release that the others run, without cluster.feature_level`;
    this.log('ERROR', message);
  }

  private noteOwnEntry(routing: RoutingTable): void {
    const index = routing.nodeIndexOf(this.options.nodeId);
    if (index < 0) return;
    const isListed = routing.nodes[index].incarnation === this.incarnation;
    const wasListed = this.wasListed;
    this.wasListed = isListed;
    if (isListed && !wasListed) this.probes.start();
    else if (wasListed && !isListed) this.host.onIdLost('later');
    else if (!isListed) this.seekHolder();
    const { nodeId } = this.options;
    if (isListed) this.refusal = '';
    else if (lacksFolder(routing.table, nodeId, this.host.folder?.() ?? {})) this.waitFor(emptyFolderText(nodeId));
  }

  /**
   * Checks whether the process that holds this node id is alive. If it has crashed, this process will replace it soon.
   */
  private seekHolder(): void {
    const { nodeId, heartbeatMs: timeoutMs } = this.options;
    const holder = this.routing?.nodes.find((node) => node.nodeId === nodeId);
    if (this.isSeeking || this.wasListed || holder === undefined || !isReachable(holder.status)) return;
    const { incarnation } = holder;
    this.isSeeking = true;
    new Prober(this.bus, this.options.cluster).seek({ target: nodeId, incarnation, timeoutMs }, (found) => {
      this.isSeeking = false;
      if (found === 'alive' && !this.stopped && !this.wasListed) this.host.onIdLost('earlier');
    });
  }

  private log(level: 'WARN' | 'ERROR', message: string): void {
    this.ports.logger.log(level, 'MEMBERSHIP', message, { nodeId: this.options.nodeId });
  }
}
