import {
  CAPABILITIES,
  type ClusterTable,
  emptyFolderText,
  isReachable,
  lacksFolder,
  decodeIdLost,
  decodeRefused,
  encodeHeartbeat,
  encodeLeave,
  encodeTableRequest,
  type Endpoints,
  type FolderReport,
  type MemberRole,
  type MemberStats,
  type MoveProgress,
  type ReplicationStanding,
  type ReportedState,
  RoutingTable,
  TableDecoder,
} from '#libs/control/cluster';
import { DecodeError } from '#libs/foundation/kernel';
import type { Bus, BusSubscription, Clock, Logger, TimerHandle, Timers } from '#libs/foundation/ports';
import { subjectsOf } from '#libs/protocol/wire';
import { ProbeResponder } from './probe-responder.js';
import { Prober } from './prober.js';

export interface ClusterMemberOptions {
  readonly cluster: string;
  /** The only cluster of that name to follow; empty or left out: the one whose table comes first. */
  readonly clusterId?: string;
  readonly nodeId: string;
  readonly role: MemberRole;
  readonly softwareVersion: string;
  readonly endpoints: Endpoints;
  readonly zone: string;
  readonly weight: number;
  readonly heartbeatMs: number;
  readonly tableRequestMs: number;
  /** The highest that this process works at. */
  readonly featureLevel: number;
  /** What this process can do beyond {@link CAPABILITIES} of its release. */
  readonly capabilities?: readonly string[];
}

/** What a member asks of its host when it announces itself, and tells it. */
export interface ClusterMemberHost {
  reportedState(): ReportedState;
  stats(): MemberStats;
  moves(): readonly MoveProgress[];
  /** Of storage nodes that replicate. */
  replication?(): ReplicationStanding;
  /** Of storage nodes that keep their entries. */
  folder?(): FolderReport;
  /** Of storage nodes: see {@link PingReply.turnMs}. */
  turnMs?(): number;
  /** A newer table arrived. */
  onTable(routing: RoutingTable): void;
  /**
   * Another process is the node, so this one should end: a later one, which the table counts in its place, or an earlier one, which lives and
   * keeps the place.
   */
  onIdLost(to: 'later' | 'earlier'): void;
}

/**
 * The part of every gateway and storage node that belongs to the cluster: it announces the node by heartbeats, answers
 * probes, and follows the cluster table, of which only a higher version of the same cluster counts.
 */
export class ClusterMember {
  /** Distinguishes this process from earlier ones with the same node id. */
  readonly incarnation: number;
  routing: RoutingTable | undefined;
  /** Answers those who ask whether this process, or one that it can reach, is alive. */
  readonly probes: ProbeResponder;
  private readonly subjects;
  private subscriptions: readonly BusSubscription[] = [];
  private readonly timers: TimerHandle[] = [];
  private requestUnderWay = false;
  private wasCounted = false;
  private readonly tables = new TableDecoder();
  private isSeeking = false;
  /** Of a cluster that is beyond this process. */
  private refusedLevel = 0;
  private otherClusterId = '';
  /** Why the cluster does not take this process in; empty where it does, or has not said. */
  private refusal = '';
  private stopped = false;

  constructor(
    private readonly bus: Bus,
    private readonly ports: { readonly clock: Clock; readonly timers: Timers; readonly logger: Logger },
    private readonly options: ClusterMemberOptions,
    private readonly host: ClusterMemberHost,
    incarnation: number,
  ) {
    this.incarnation = incarnation;
    this.subjects = subjectsOf(options.cluster);
    const { cluster, nodeId } = options;
    this.probes = new ProbeResponder(bus, ports.clock, {
      cluster,
      nodeId,
      incarnation,
      turnMs: () => host.turnMs?.() ?? 0,
    });
  }

  start(): void {
    this.subscriptions = [
      this.bus.subscribe(this.subjects.table, ({ payload }) => this.receive(payload, false)),
      this.bus.subscribe(this.subjects.refused(this.options.nodeId), ({ payload }) => this.onRefused(payload)),
      this.bus.subscribe(this.subjects.idLost(this.options.nodeId), ({ payload }) => this.onIdLost(payload)),
    ];
    this.announce();
    this.requestTable();
    const { heartbeatMs, tableRequestMs } = this.options;
    this.timers.push(
      this.ports.timers.every(heartbeatMs, () => {
        this.announce();
        this.seekHolder();
      }),
    );
    this.timers.push(
      this.ports.timers.every(tableRequestMs, () => {
        if (this.routing === undefined) this.requestTable();
      }),
    );
  }

  /** Says goodbye, so that nobody has to wait for the silence to be noticed. */
  stop(): void {
    if (this.stopped) return;
    this.stopped = true;
    for (const timer of this.timers) timer.cancel();
    for (const subscription of this.subscriptions) subscription.unsubscribe();
    this.probes.stop();
    const { cluster, nodeId } = this.options;
    this.bus.publish(this.subjects.leave, encodeLeave({ cluster, nodeId, incarnation: this.incarnation }));
  }

  /** Publishes a heartbeat at once, outside the interval, when something changed. */
  announce(): void {
    if (this.stopped) return;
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
      state: this.host.reportedState(),
      stats: this.host.stats(),
      moves: this.host.moves(),
      capabilities: [...CAPABILITIES[role], ...capabilities],
      ...(this.host.replication === undefined ? {} : { replication: this.host.replication() }),
      ...this.host.folder?.(),
    });
    this.bus.publish(this.subjects.heartbeat, heartbeat);
  }

  /** Asks for the table, because there is none yet or somebody spoke of a newer one. */
  requestTable(): void {
    if (this.requestUnderWay || this.stopped) return;
    this.requestUnderWay = true;
    const { nodeId, tableRequestMs } = this.options;
    const request = encodeTableRequest({
      nodeId,
      tableVersion: this.routing?.tableVersion ?? 0,
      clusterId: this.clusterId,
    });
    this.bus.request(this.subjects.tableRequest, request, tableRequestMs, (outcome) => {
      this.requestUnderWay = false;
      if (outcome.ok && !this.stopped) this.receive(outcome.message.payload, true);
    });
  }

  /** As configured, else of the table, or of the entries that were here at the start; empty where there is none of these. */
  private get clusterId(): string {
    const { clusterId = '' } = this.options;
    return clusterId !== '' ? clusterId : (this.routing?.table.clusterId ?? this.keptClusterId);
  }

  /** It is told which cluster to follow, and has not heard it: what is said under the cluster's name may be another one's. */
  get isAstray(): boolean {
    return this.routing === undefined && (this.options.clusterId ?? '') !== '';
  }

  /** What this process waits for as long as it is no member, for people; undefined where nothing is known to be in the way. */
  get whyNoMember(): string | undefined {
    const { routing, otherClusterId, refusal } = this;
    // Whose coordinators refuse this node too.
    if (routing === undefined && otherClusterId !== '')
      return `no cluster table yet, but those of another cluster with this name (its id: ${otherClusterId})`;
    if (refusal !== '') return `the cluster does not take this node in: ${refusal}`;
    return routing === undefined ? 'no cluster table yet' : undefined;
  }

  /** The same for gateways, which serve while they are only held back: the cluster knows them then. */
  get whyUnknown(): string | undefined {
    const isKnown = this.routing !== undefined && this.routing.nodeIndexOf(this.options.nodeId) >= 0;
    return isKnown ? undefined : this.whyNoMember;
  }

  private get keptClusterId(): string {
    return this.host.folder?.().keptClusterId ?? '';
  }

  /** Entries of one cluster make a node no member of another one, whatever is configured. */
  private isOwn({ clusterId }: ClusterTable): boolean {
    return [this.clusterId, this.keptClusterId].every((own) => own === '' || own === clusterId);
  }

  private receive(payload: Uint8Array, isReply: boolean): void {
    try {
      // The answer while no cluster has been formed.
      if (isReply && payload.length === 0) return;
      const table = this.tables.decode(payload);
      if (!this.isOwn(table)) return this.ignoreOther(table.clusterId);
      if (this.routing !== undefined && table.tableVersion <= this.routing.tableVersion) return;
      if (table.featureLevel > this.options.featureLevel) return this.refuse(table.featureLevel);
      this.routing = new RoutingTable(table);
      this.host.onTable(this.routing);
      this.noteOwnEntry(this.routing);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.log('WARN', `malformed cluster table ignored: ${error.message}`);
    }
  }

  /** Said once: such tables come all the time. */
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
      const isTorn = keptClusterId !== '' && keptClusterId !== clusterId;
      return isTorn ? `as cluster.id says, though its data folder is of ${keptClusterId}` : 'as cluster.id says';
    }
    if (keptClusterId !== '') return 'as its data folder says: with an empty one it could belong to the other';
    return 'whose table it heard first: if that is the wrong one, set cluster.id and start it again';
  }

  private onRefused(payload: Uint8Array): void {
    try {
      const { incarnation, reason } = decodeRefused(payload);
      if (incarnation === this.incarnation && !this.wasCounted) this.waitFor(reason);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.log('WARN', `malformed refusal ignored: ${error.message}`);
    }
  }

  /** Said once: each heartbeat is refused for the same reason. */
  private waitFor(reason: string): void {
    if (reason === this.refusal) return;
    this.refusal = reason;
    this.log('ERROR', `this node waits: ${reason}`);
  }

  /** Where no table has said so: this process had the id, and lost it, before it heard of either. It would be refused for ever. */
  private onIdLost(payload: Uint8Array): void {
    try {
      if (decodeIdLost(payload).incarnation === this.incarnation) this.host.onIdLost('later');
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.log('WARN', `malformed word about the node id ignored: ${error.message}`);
    }
  }

  /** The others write what this process cannot read. Said once: tables come all the time. */
  private refuse(level: number): void {
    if (level === this.refusedLevel) return;
    this.refusedLevel = level;
    const message = `the cluster works at feature level ${level}, and this node at ${this.options.featureLevel} at most: start the release that the others run, without cluster.feature_level`;
    this.log('ERROR', message);
  }

  private noteOwnEntry(routing: RoutingTable): void {
    const index = routing.nodeIndexOf(this.options.nodeId);
    if (index < 0) return;
    const isCounted = routing.nodes[index].incarnation === this.incarnation;
    const wasCounted = this.wasCounted;
    this.wasCounted = isCounted;
    if (isCounted && !wasCounted) this.probes.start();
    else if (wasCounted && !isCounted) this.host.onIdLost('later');
    else if (!isCounted) this.seekHolder();
    const { nodeId } = this.options;
    if (isCounted) this.refusal = '';
    else if (lacksFolder(routing.table, nodeId, this.host.folder?.() ?? {})) this.waitFor(emptyFolderText(nodeId));
  }

  /** The earlier process may have ended without a word: then this one gets its place soon. */
  private seekHolder(): void {
    const { nodeId, heartbeatMs: timeoutMs } = this.options;
    const holder = this.routing?.nodes.find((node) => node.nodeId === nodeId);
    if (this.isSeeking || this.wasCounted || holder === undefined || !isReachable(holder.status)) return;
    const { incarnation } = holder;
    this.isSeeking = true;
    new Prober(this.bus, this.options.cluster).seek({ target: nodeId, incarnation, timeoutMs }, (found) => {
      this.isSeeking = false;
      if (found === 'alive' && !this.stopped && !this.wasCounted) this.host.onIdLost('earlier');
    });
  }

  private log(level: 'WARN' | 'ERROR', message: string): void {
    this.ports.logger.log(level, 'MEMBERSHIP', message, { nodeId: this.options.nodeId });
  }
}
