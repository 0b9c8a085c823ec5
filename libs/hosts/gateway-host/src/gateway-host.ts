import {
  DEFAULT_STORE_ID,
  DEFAULT_STORE_NAME,
  NO_NODE,
  NO_STATS,
  type ChangeOutcome,
  type ClusterChange,
  type ClusterTable,
  type RoutingTable,
  type TableStore,
} from '#libs/control/cluster';
import type { ClusterMember, ClusterMemberHost } from '#libs/hosts/cluster-member';
import type { CommandTable } from '#libs/commands';
import { DecodeError, errorText } from '#libs/foundation/kernel';
import type { BusMessage, BusSubscription, ClientSocketHandler, TimerHandle } from '#libs/foundation/ports';
import { ReplyWriter, RequestScanner, type RespValue } from '#libs/protocol/resp';
import { subjectsOf, type Subjects } from '#libs/protocol/wire';
import { GatewayFeeds, type GatewayFeedsParts } from './change-feed/gateway-feeds.js';
import { ClientConnections } from './dispatch/client-connections.js';
import { ClusterChanges } from './admin/cluster-changes.js';
import { ClusterQuestions } from './admin/cluster-questions.js';
import { CommandContext } from './dispatch/command-context.js';
import { CommandPlanner } from './dispatch/command-planner.js';
import { CommandRunner } from './dispatch/command-runner.js';
import { DirectClient, type ExecuteOptions } from './dispatch/direct-client.js';
import { FIRST_STORES } from './admin/first-stores.js';
import { GatewayClusterView } from './admin/gateway-cluster-view.js';
import { GatewayInfo } from './admin/gateway-info.js';
import { gatewayMember } from './admin/gateway-member.js';
import type { GatewayPorts } from './context/gateway-ports.js';
import type { GatewaySession } from './sessions/gateway-session.js';
import { GatewaySettings } from './admin/gateway-settings.js';
import { NearCommandRunner } from './dispatch/near-command-runner.js';
import { NearFilters } from './near-filter/near-filters.js';
import { NestedCommands } from './dispatch/nested-commands.js';
import { OperationRouter } from './routing/operation-router.js';
import type { GatewayOptions, GatewayTuning } from './context/options.js';
import { PubSub } from './pubsub/pubsub.js';
import { ReplicaWaits } from './dispatch/replica-waits.js';
import { RetryTimer } from './routing/retry-timer.js';
import { Restores } from './admin/restores.js';
import { NO_SETTINGS } from './context/settings-source.js';
import { GatewayStatistics } from './context/statistics.js';
import { Turn } from './context/turn.js';

const SWEEP_MS = 25;

/**
 * A gateway: reads clients' commands, sends each to the primary of its keys, and writes the replies in the clients' order. It
 * holds no data. All operations of an event-loop turn for one storage node leave as one frame.
 */
export class GatewayHost {
  readonly statistics: GatewayStatistics;
  readonly view: GatewayClusterView;
  readonly settings: GatewaySettings;
  readonly info: GatewayInfo;
  /** Copies of stores' filters, where they are permitted. */
  readonly nearFilters: NearFilters;
  /** What happened to the entries of stores. */
  readonly feeds: GatewayFeeds;
  /** Channels and who listens to them. */
  readonly pubsub: PubSub;
  /** What a listener calls for client connections. */
  readonly sockets: ClientSocketHandler<GatewaySession>;
  /** Called when another process, a later or an earlier one, has the node id: this one should end. */
  onIdLost: ClusterMemberHost['onIdLost'] = () => undefined;
  /** Called with each new table, before anything else follows it. */
  onNewTable: (table: ClusterTable) => void = () => undefined;
  /** All parts share it, so a change reaches them all. */
  private readonly options: GatewayOptions;
  private readonly subjects: Subjects;
  private readonly member: ClusterMember;
  private readonly router: OperationRouter;
  private readonly planner: CommandPlanner;
  private readonly runner: CommandRunner;
  /** In the place of `runner` while a store permits copies of its filter. */
  private readonly nearRunner: CommandRunner;
  private readonly connections: ClientConnections;
  private readonly changes: ClusterChanges;
  readonly questions: ClusterQuestions;
  private readonly waits: ReplicaWaits;
  private readonly restores: Restores;
  private readonly reply = new ReplyWriter(4096);
  private readonly turn: Turn;
  private readonly subscriptions: BusSubscription[] = [];
  private readonly handles: TimerHandle[] = [];
  private onIdle: (() => void) | undefined;
  private isStopping = false;
  private readonly nested = new NestedCommands(() => this.turn.open());

  constructor(
    private readonly ports: GatewayPorts,
    given: GatewayOptions,
    table: CommandTable,
  ) {
    const options = { ...given };
    this.options = options;
    const { clock, rng, data, logger, telemetry } = ports;
    const { maxArguments, maxInlineBytes, nodeId } = options;
    const limits = { maxBulkBytes: options.maxValueBytes, maxArguments, maxInlineBytes };
    const scanner = new RequestScanner(limits);
    const statistics = new GatewayStatistics(table.maxId + 1);
    this.statistics = statistics;
    this.subjects = subjectsOf(options.cluster);
    this.view = new GatewayClusterView(options, clock);
    this.settings = new GatewaySettings(
      options,
      ports.settings ?? NO_SETTINGS,
      () => this.resetStatistics(),
      () => this.defaultStore,
    );
    this.turn = new Turn(clock, ports.timers, () => this.endTurn());
    const { subjects, turn } = this;
    this.pubsub = new PubSub({
      ...{ ...ports, subjects, turn, mode: options.mode },
      isAstray: () => this.member.isAstray,
      guard: this.guard.bind(this),
    });
    const retries = new RetryTimer(ports.timers, options.retryMs, (): boolean => this.router.retry());
    this.handles.push(retries);
    const router = new OperationRouter(data, clock, rng, this.subjects, options, statistics, {
      isRead: (commandId) => table.byId(commandId)?.flags.includes('readonly') === true,
      onDirty: () => this.turn.open(),
      onMultiRejected: (plan) => this.planner.replan(plan),
      onHeld: retries.arm,
      onNewerTable: () => this.member.requestTable(),
    });
    this.router = router;
    this.planner = new CommandPlanner(router, table, rng, options.mode === 'standalone', limits);
    this.waits = new ReplicaWaits(router, this.planner, clock, options);
    this.info = new GatewayInfo(
      options,
      statistics,
      this.view,
      this.settings,
      clock,
      () => router.operations.count,
      () => this.stores,
      this.pubsub.listeners,
    );
    this.connections = new ClientConnections({
      options,
      scanner,
      statistics,
      turn: this.turn,
      clock,
      logger,
      stores: () => this.stores,
      isSaturated: () => router.isSaturated,
      onListenerGone: (session) => this.pubsub.unsubscribeAll(session),
    });
    this.changes = this.makeChanges();
    this.questions = new ClusterQuestions({
      ...{ control: ports.control, data: ports.data, subjects: this.subjects, options },
      routing: () => this.routing,
      onAnswered: () => this.turn.open(),
    });
    this.feeds = new GatewayFeeds(this.longLivedParts());
    this.restores = new Restores(this.longLivedParts());
    const later = {
      feeds: this.feeds,
      restores: this.restores,
      change: this.change.bind(this),
      events: this.questions.events,
      repairs: this.questions.repairs,
      run: (words: readonly string[], onValue: (value: RespValue) => void) =>
        this.nested.add(DEFAULT_STORE_NAME, words, onValue),
      awaitReplicas: this.awaitReplicas.bind(this),
    };
    const { reply, planner, view, settings, info, connections } = this;
    const near = new NearFilters(table, scanner, router, clock, logger);
    this.nearFilters = near;
    const context = new CommandContext(
      reply,
      table,
      view,
      settings,
      info,
      options,
      connections,
      later,
      near,
      this.pubsub,
    );
    const parts = { nodeId, table, scanner, reply, context, router, planner, statistics, clock, logger, telemetry };
    this.runner = new CommandRunner(parts);
    this.nearRunner = new NearCommandRunner(parts, near);
    this.connections.runner = this.runner;
    this.member = this.makeMember();
    this.sockets = {
      onConnect: (socket) => this.connections.connect(socket),
      onData: (session, chunk) => this.connections.receive(session, chunk),
      onDrain: (session) => this.connections.resume(session),
      onClose: (session) => this.connections.disconnect(session),
    };
  }

  get routing(): RoutingTable | undefined {
    return this.member.routing;
  }

  get stores(): readonly TableStore[] {
    return this.routing?.table.stores ?? FIRST_STORES;
  }

  private get defaultStore(): TableStore | undefined {
    return this.routing?.table.stores.find(({ id }) => id === DEFAULT_STORE_ID);
  }

  /** Changes options while the gateway runs. */
  tune(tuning: Partial<GatewayTuning>): void {
    Object.assign(this.options, tuning);
  }

  /** Every partition has a primary that this gateway can send to. */
  get ready(): boolean {
    return this.unreadyReasons().length === 0;
  }

  /** Why it is not ready; empty where it is. */
  unreadyReasons(): readonly string[] {
    const reasons: string[] = [];
    if (this.isStopping) reasons.push('shutting down');
    if (this.ports.data.status !== 'connected') reasons.push(`bus ${this.ports.data.status}`);
    const { whyUnknown } = this.member;
    if (whyUnknown !== undefined) reasons.push(whyUnknown);
    if (this.routing?.servingOf.includes(NO_NODE)) reasons.push('some partitions have no reachable primary');
    return reasons;
  }

  start(): void {
    const { data, control, timers, clock } = this.ports;
    const { nodeId } = this.options;
    this.subscriptions.push(data.subscribe(this.subjects.allReplies(nodeId), (message) => this.onReplies(message)));
    this.subscriptions.push(control.subscribe(this.subjects.heartbeat, (message) => this.onHeartbeat(message)));
    data.onStatus((status) => {
      if (status !== 'connected') this.router.onDisconnect();
    });
    this.handles.push(timers.every(SWEEP_MS, () => this.sweep(clock.monotonicMs())));
    this.member.start();
  }

  /** Waits for what is in flight, then leaves the cluster. Connections are the listener's to close. */
  stop(onStopped: () => void): void {
    this.isStopping = true;
    this.feeds.stop();
    this.restores.stop();
    this.onIdle = () => {
      this.onIdle = undefined;
      for (const handle of this.handles) handle.cancel();
      for (const subscription of this.subscriptions) subscription.unsubscribe();
      this.member.stop();
      onStopped();
    };
    this.turn.open();
  }

  /** Every command of the client is executed and its reply written, so that its connection may end once all is read. */
  isIdle(session: GatewaySession): boolean {
    return session.unanswered === 0 && !session.isStalled && session.queuedReplyBytes === session.socket.queuedBytes;
  }

  /** Executes one command (RESP multibulk bytes) for a caller inside this process; the reply is RESP3. */
  execute(command: Uint8Array, options: ExecuteOptions, onReply: (reply: Uint8Array) => void): void {
    const store = this.stores.find((each) => each.name === options.store);
    if (store === undefined) {
      this.reply.reset();
      this.reply.error(`${errorText('UNKNOWN_STORE')} '${options.store}'`);
      return onReply(this.reply.toBytes());
    }
    const session = this.connections.create(new DirectClient(onReply));
    session.protocol = 3;
    session.authenticated = true;
    session.database = options.database;
    session.store = store.name;
    session.storeId = store.id;
    session.consistency = options.consistency;
    session.readsPrimary = options.consistency === undefined;
    const { runner } = this.connections;
    runner.callerTrace = options.trace;
    this.connections.receive(session, command);
    runner.callerTrace = undefined;
  }

  /** Asks the coordinator for changes, all or none; calls back once this gateway's own table holds them. */
  change(changes: readonly ClusterChange[], onOutcome: (outcome: ChangeOutcome) => void): void {
    this.changes.request(changes, (outcome) => {
      onOutcome(outcome);
      this.turn.open();
    });
  }

  /** Holds up the connection meanwhile. */
  private awaitReplicas(
    session: GatewaySession,
    replicas: number,
    timeoutMs: number,
    onReached: (reached: number) => void,
  ): void {
    this.connections.block(session);
    this.waits.begin(session, replicas, timeoutMs, (reached) => {
      onReached(reached);
      this.connections.unblock(session);
      this.turn.open();
    });
  }

  private resetStatistics(): void {
    this.statistics.reset();
    this.info.resetCounters();
    this.nearFilters.resetCounters();
  }

  private sweep(nowMs: number): void {
    this.router.sweep(nowMs);
    if (!this.isStopping) this.nearFilters.step(nowMs);
    this.waits.step(nowMs, this.isStopping);
    this.connections.resumeStalled();
  }

  private onReplies(message: BusMessage): void {
    this.guard(() => this.router.onMessage(message));
    this.connections.flush();
    this.connections.resumeStalled();
    if (this.onIdle !== undefined) this.turn.open();
  }

  private onHeartbeat(message: BusMessage): void {
    this.guard(() => this.info.onHeartbeat(message.payload));
  }

  private guard(action: () => void): void {
    try {
      action();
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.statistics.malformedFrames++;
      this.ports.logger.log('WARN', 'GATEWAY', `malformed message dropped: ${error.message}`);
    }
  }

  private endTurn(): void {
    this.nested.run(this);
    this.router.flush();
    this.pubsub.flush();
    this.connections.flush();
    this.connections.resumeStalled();
    const { router, changes, questions, waits } = this;
    const underWay = router.operations.count + changes.count + questions.count + waits.count;
    if (underWay === 0) this.onIdle?.();
  }

  private onTable(routing: RoutingTable): void {
    this.onNewTable(routing.table);
    // What clients began before their logins could be judged must not find a route.
    if (this.router.routing === undefined) this.nested.run(this);
    for (const part of [this.view, this.router, this.nearFilters, this.connections]) part.onTable(routing);
    this.connections.runner = this.nearFilters.isActive ? this.nearRunner : this.runner;
    this.changes.onTable(routing.tableVersion);
  }

  private longLivedParts(): GatewayFeedsParts {
    return {
      ...this.ports,
      subjects: this.subjects,
      guard: this.guard.bind(this),
      timeoutMs: () => this.options.requestTimeoutMs,
      routing: () => this.routing,
      stores: () => this.stores,
      run: (store, words, onValue) => this.nested.add(store, words, onValue),
      change: (changes, onOutcome) => this.change(changes, onOutcome),
      onAnswer: () => this.turn.open(),
    };
  }

  private makeChanges(): ClusterChanges {
    const { control: bus, clock, timers, rng } = this.ports;
    return new ClusterChanges({
      ...{ bus, clock, timers, rng, subject: this.subjects.change },
      timing: this.options,
      routing: () => this.routing,
      requestTable: () => this.member.requestTable(),
      foreignClusterId: () => this.view.foreignClusterId(),
    });
  }

  private makeMember(): ClusterMember {
    return gatewayMember(this.ports, this.options, {
      reportedState: () => (this.isStopping ? 'draining' : 'ready'),
      stats: () => ({
        ...NO_STATS,
        connections: this.statistics.connectionsOpen,
        operations: this.statistics.totalRequests(),
      }),
      moves: () => [],
      onTable: (routing) => this.onTable(routing),
      onIdLost: (to) => this.onIdLost(to),
    });
  }
}
