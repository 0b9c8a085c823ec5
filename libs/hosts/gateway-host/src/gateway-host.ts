import type { CommandTable, StoreDropPlan } from '#libs/commands';
import { type ClusterTable, NO_NODE, type RoutingTable, type TableStore } from '#libs/control/cluster';
import { assert, errorText } from '#libs/foundation/kernel';
import type { BusMessage, BusSubscription, ClientSocketHandler } from '#libs/foundation/ports';
import { type ClusterMemberHost, QuietTimers } from '#libs/hosts/cluster-member';
import type { ClusterQuestions } from './admin/cluster-questions.js';
import type { GatewayClusterView } from './admin/gateway-cluster-view.js';
import type { GatewayInfo } from './admin/gateway-info.js';
import type { GatewaySettings } from './admin/gateway-settings.js';
import type { GatewayFeeds } from './change-feed/gateway-feeds.js';
import type { ChangeCluster } from './context/gateway-base.js';
import type { GatewayPorts } from './context/gateway-ports.js';
import type { GatewayOptions, GatewayTuning } from './context/options.js';
import type { GatewayStatistics } from './context/statistics.js';
import {
  InternalClient,
  isConnection,
  type ExecuteOptions,
  type InternalConnection,
  type InternalPeer,
} from './dispatch/nested/internal-client.js';
import type { NodeTraffic } from './in-flight/node-traffic.js';
import type { NearFilters } from './near-filter/near-filters.js';
import type { PubSub } from './pubsub/pubsub.js';
import { SentinelServer } from './sentinel/sentinel-server.js';
import { Callers } from './sessions/callers.js';
import type { GatewaySession } from './sessions/gateway-session.js';
import { RECOVERY_QUEUE } from './transactions/commit/recovery.js';
import { wireGateway, type GatewayParts } from './wiring.js';

/** The interval at which the gateway checks deadlines and resumes paused connections. */
const SWEEP_MS = 25;
const IDLE_SWEEP_MS = 50;
const NO_PRIMARY = 'some partitions have no reachable primary';

/**
 * A gateway reads client commands, sends each one to the primary of its keys and writes the replies in command order.
 * It stores no entries. The operations that one event-loop turn produces for a storage node are batched into one frame.
 *
 * This class holds the lifecycle: start, stop, new cluster tables and the end of each turn. `wiring.ts` constructs the
 * components.
 */
export class GatewayHost {
  /** The counters behind the metrics and INFO. */
  readonly statistics: GatewayStatistics;
  /** The cluster as the CLUSTER commands report it. */
  readonly view: GatewayClusterView;
  /** The settings as CONFIG GET and CONFIG SET see them. */
  readonly settings: GatewaySettings;
  /** The sections of INFO. */
  readonly info: GatewayInfo;
  /** Local copies of the key filters, for the stores that allow them. */
  readonly nearFilters: NearFilters;
  /** Change feed readers and consumer groups. */
  readonly feeds: GatewayFeeds;
  /** Pub/sub channels and their subscribers. */
  readonly pubsub: PubSub;
  /** Queries for cluster events and repair progress. */
  readonly questions: ClusterQuestions;
  /** Logins and permission checks for callers of {@link execute}. */
  readonly callers: Callers;
  readonly commands: CommandTable;
  /** Asks the coordinator to apply changes atomically. On success, calls back once this gateway's table contains them. */
  readonly change: ChangeCluster;
  /** The handler that a RESP listener calls for its client connections. */
  readonly sockets: ClientSocketHandler<GatewaySession>;
  /** The handler for the Sentinel port. Undefined if the gateway has none. */
  readonly sentinel: SentinelServer | undefined;
  /** Called when another process holds this node id. This process should then exit. */
  onIdLost: ClusterMemberHost['onIdLost'] = () => undefined;
  /** Called with each new cluster table, before any component of the gateway applies it. */
  onNewTable: (table: ClusterTable) => void = () => undefined;

  private readonly parts: GatewayParts;
  private readonly lifecycle = { isStopping: false };
  private readonly subscriptions: BusSubscription[] = [];
  private readonly timers: QuietTimers;
  /** Set while {@link stop} waits for the requests in flight. */
  private onIdle: (() => void) | undefined;
  private injectedError: GatewayParts['runner']['injectError'];

  constructor(ports: GatewayPorts, options: GatewayOptions, commands: CommandTable) {
    const parts = wireGateway({
      ports,
      options: { ...options },
      commands,
      lifecycle: this.lifecycle,
      events: {
        onEndOfTurn: () => this.declared(this.endTurn, undefined, undefined),
        onTable: (routing) => this.onTable(routing),
        onConfigured: () => this.recordScopes(),
        onUsers: () => this.routing && this.checkWaitingClients(this.routing),
        onIdLost: (to) => this.onIdLost(to),
        sentinel: () => this.view.sentinels.report,
      },
    });
    this.parts = parts;
    this.timers = new QuietTimers(ports, () => this.hasWork);
    this.statistics = parts.statistics;
    this.view = parts.view;
    this.settings = parts.settings;
    this.info = parts.info;
    this.nearFilters = parts.nearFilters;
    this.feeds = parts.feeds;
    this.pubsub = parts.pubsub;
    this.questions = parts.questions;
    const { connections } = parts;
    this.commands = commands;
    this.change = parts.change;
    this.sentinel = options.sentinel && new SentinelServer(parts.view.sentinels, parts.options, options.sentinel);
    this.callers = new Callers(connections.users, commands, ports.clock);
    this.applyRefusals();
    this.sockets = {
      onConnect: (socket) => connections.connect(socket),
      onData: (session, chunk) => this.declared(this.onData, session, chunk),
      onDrain: (session) => connections.onDrain(session),
      onEnd: (session) => {
        session.pacing.hasEndedInput = true;
        session.wait?.onClientLeft?.();
      },
      onClose: (session) => connections.onSocketClosed(session),
    };
  }

  /** The current routing table, or undefined until the first cluster table arrives. */
  get routing(): RoutingTable | undefined {
    return this.parts.member.routing;
  }

  /** The number of TOGETHER prefixes that each store was last advised to add, by its name. */
  advisedPrefixes(): Record<string, number> {
    const counts = Object.fromEntries(this.parts.stores().map(({ name }) => [name, 0]));
    for (const { store, prefixes } of this.parts.diagnostics.advisor.current()) counts[store] = prefixes.length;
    return counts;
  }

  get incarnation(): number {
    return this.parts.member.incarnation;
  }

  /** The stores of the cluster. Until the first cluster table arrives, this is only the default store. */
  get stores(): readonly TableStore[] {
    return this.parts.stores();
  }

  /** The memory of the replies that the gateway keeps for hot reads. */
  get hotReadBytes(): number {
    return this.parts.hotReads.usedBytes;
  }

  /** True while the user `default` needs a password or is disabled. */
  get requiresLogin(): boolean {
    return !this.parts.connections.users.isOpen;
  }

  /** Returns the latency and errors of each storage node in the cluster table, by node id. */
  nodeTraffic(): ReadonlyMap<string, NodeTraffic> {
    return new Map(Array.from(this.parts.router.links.byNode, ([nodeId, { traffic }]) => [nodeId, traffic]));
  }

  /** Changes options at run time. */
  tune(tuning: Partial<GatewayTuning>): void {
    Object.assign(this.parts.options, tuning);
  }

  /** True when the gateway is a cluster member and can reach a primary for every partition. */
  get ready(): boolean {
    return this.unreadyReasons().length === 0;
  }

  /** Returns the reasons why the gateway is not ready, or an empty list if it is ready. */
  unreadyReasons(): readonly string[] {
    const hasAllPrimaries = this.routing?.servingOf.includes(NO_NODE) !== true;
    return [...new Set([...this.ownFaults(), ...(hasAllPrimaries ? [] : [NO_PRIMARY])])];
  }

  /** Returns the reasons why the gateway should not serve even the partitions that have a primary. */
  ownFaults(): readonly string[] {
    const { ports, member } = this.parts;
    const reasons: string[] = [];
    if (this.lifecycle.isStopping) reasons.push('shutting down');
    if (ports.data.status !== 'connected') reasons.push(`bus ${ports.data.status}`);
    const { whyUnknown } = member;
    if (whyUnknown !== undefined) reasons.push(whyUnknown);
    const { fault } = this.view.slowLink;
    if (fault !== undefined) reasons.push(fault);
    if (this.parts.loading.isActive && this.routing !== undefined) reasons.push(NO_PRIMARY);
    return reasons;
  }

  /** Returns what limits the gateway without making it unready. */
  notices(): readonly string[] {
    const { notice } = this.view.slowLink;
    return notice === undefined ? [] : [notice];
  }

  /** Subscribes to the bus and joins the cluster. */
  start(): void {
    const { ports, options, subjects, router, member, blocked, tracking, recovery, guard } = this.parts;
    const { data, control, clock } = ports;
    const listen = (subject: string, handle: (message: BusMessage) => void, queue?: string): BusSubscription =>
      data.subscribe(subject, (message) => guard(() => handle(message)), queue === undefined ? undefined : { queue });
    this.subscriptions.push(
      data.subscribe(
        subjects.allReplies(options.nodeId),
        (message) => this.declared(this.onReplies, message, undefined),
        { isTransient: true },
      ),
      listen(subjects.hints(options.nodeId), ({ payload }) => blocked.onHints(payload)),
      listen(subjects.invalidations(options.nodeId), ({ payload }) => tracking.onFrame(payload)),
      listen(subjects.unresolvedTransactions, ({ payload }) => recovery.onUnresolved(payload), RECOVERY_QUEUE),
      listen(subjects.subscriberCounts(options.nodeId), (message) => this.pubsub.announced.onMessage(message)),
      listen(subjects.relayedMessages(options.nodeId), (message) => this.pubsub.onRelayed(message)),
      control.subscribe(subjects.heartbeat, (message) => this.onHeartbeat(message)),
      ...this.parts.diagnostics.subscribe(),
    );
    data.onStatus((status, isDirect) => {
      if (isDirect !== true) this.pubsub.onBusStatus(status);
      if (status === 'connected') router.failover.onReconnect(clock.monotonicMs());
      if (status === 'connected') router.lost.onReconnect(clock.monotonicMs());
      else router.onDisconnect();
    });
    this.timers.start({
      intervalMs: SWEEP_MS,
      idleIntervalMs: IDLE_SWEEP_MS,
      run: (nowMs, intervalMs) => this.sweep(nowMs, intervalMs),
    });
    member.start();
  }

  /**
   * Waits for the requests in flight, then leaves the cluster. The listener is responsible for closing client
   * connections.
   */
  stop(onStopped: () => void): void {
    const { feeds, procedures, retries, member, turn } = this.parts;
    this.lifecycle.isStopping = true;
    this.endBlockingCommands();
    feeds.stop();
    procedures.stop();
    this.parts.recovery.stop();
    this.onIdle = () => {
      this.onIdle = undefined;
      retries.cancel();
      this.parts.diagnostics.audit.tick(Infinity);
      this.timers.stop();
      for (const subscription of this.subscriptions) subscription.unsubscribe();
      member.stop();
      onStopped();
    };
    turn.open();
  }

  /** Ends current and future blocking commands as if they had timed out, refuses paused ones and cuts long transactions short, so that their connections can close. */
  endBlockingCommands(): void {
    this.parts.blocked.stop();
    this.parts.router.failover.stop();
    this.parts.pauseGate.stop();
    this.parts.relocationGate.release();
    this.parts.crossPartition.stop();
    this.parts.keyMigrations.stop();
  }

  /**
   * Returns true when every command of the client has been executed and its reply written to the socket, which can then
   * be closed.
   */
  isIdle(session: GatewaySession): boolean {
    return session.schedule.isIdle && session.queuedReplyBytes === session.socket.queuedBytes;
  }

  /** Lets a test refuse commands with errors of its choice. Undefined ends that. */
  injectErrors(errorOf: GatewayParts['runner']['injectError']): void {
    this.injectedError = errorOf;
    this.applyRefusals();
  }

  /**
   * The runner has the hook only while it is needed, because it then examines commands one by one. REST requests and the
   * gateway's own commands have no LOADING: they wait or fail as they do later.
   */
  private applyRefusals(): void {
    const { runner, loading } = this.parts;
    const { unrecorded } = this.parts.scopeRecord;
    const { injectedError } = this;
    const waits = ({ socket, user, permissions }: GatewaySession): boolean =>
      (loading.isActive && isConnection(socket)) || (permissions !== undefined && unrecorded.has(user));
    runner.injectError =
      loading.isActive || unrecorded.size > 0
        ? (command, session) =>
            (waits(session) ? loading.refusalOf(command) : undefined) ?? injectedError?.(command, session)
        : injectedError;
  }

  private recordScopes(): void {
    this.parts.scopeRecord.update();
    this.applyRefusals();
  }

  private updateLoading(): void {
    const { loading, ports } = this.parts;
    if (!loading.isActive || this.routing === undefined) return;
    const hasPrimaries = this.view.hasRunningPrimaries();
    loading.update(hasPrimaries && this.parts.scopeRecord.unrecorded.size === 0, ports.clock.monotonicMs());
    if (loading.isActive) return;
    this.applyRefusals();
    if (!hasPrimaries) ports.logger.log('WARN', 'GATEWAY', `the gateway stops replying LOADING, but ${NO_PRIMARY}`);
  }

  /** Executes one command, encoded as a RESP array, for a caller in this process. The reply is RESP3. */
  execute(command: Uint8Array, options: ExecuteOptions, onReply: (reply: Uint8Array) => void): void {
    const { connections, reply } = this.parts;
    const store = this.stores.find((each) => each.name === options.store);
    if (store === undefined || store.id !== (options.storeId ?? store.id)) {
      reply.reset();
      reply.error(`${errorText('UNKNOWN_STORE')} '${options.store}'`);
      return onReply(reply.toBytes());
    }
    const session = connections.create(new InternalClient(options, onReply));
    session.protocol = 3;
    this.applyOptions(session, store, options);
    connections.receive(session, command);
  }

  /**
   * Opens a RESP2 session in an existing store, for a caller in this process. Unlike that of {@link execute}, it is
   * listed as a client, follows changes of its user's rules, and gets no reply from a near filter.
   */
  connect(options: ExecuteOptions, peer: InternalPeer, onReplies: (replies: Uint8Array) => void): InternalConnection {
    const { connections } = this.parts;
    const store = this.stores.find((each) => each.name === options.store);
    assert(store !== undefined, 'the caller has checked that the store exists');
    const session = connections.connect(new InternalClient(options, onReplies, peer));
    this.applyOptions(session, store, options);
    session.skipsNearFilters = true;
    return {
      send: (commands) => {
        try {
          this.sockets.onData(session, commands);
        } catch (error) {
          connections.closeFailed(session, error);
        }
      },
      onDrain: () => connections.onDrain(session),
      close: () => connections.disconnect(session),
    };
  }

  private applyOptions(session: GatewaySession, store: TableStore, options: ExecuteOptions): void {
    session.authenticated = true;
    session.database = options.database;
    session.store = store.name;
    session.storeId = store.id;
    session.hasNamedStore = true;
    session.consistency = options.consistency;
    session.readsPrimary = options.consistency === undefined;
    session.isObserver = options.isObserver === true;
    session.actsFor = options.client;
    session.isStep = options.isNested === true;
    if (options.user !== undefined) session.user = options.user;
    const { users } = this.parts.connections;
    session.permissions = options.user === undefined ? undefined : users.permissionsOf(options.user);
  }

  storeDrop(name: string): StoreDropPlan {
    return this.parts.userStorage.storeDrop(name);
  }

  /** Calls a method of this host as declared work, without allocating a closure. */
  private declared<A, B>(method: (first: A, second: B) => void, first: A, second: B): void {
    const { work } = this.parts.member;
    work.begin('command');
    try {
      method.call(this, first, second);
    } finally {
      work.end();
    }
  }

  private onData(session: GatewaySession, chunk: Uint8Array): void {
    this.parts.connections.receive(session, chunk);
  }

  private sweep(nowMs: number, intervalMs: number): void {
    const { router, nearFilters, waits, connections, member } = this.parts;
    const { isStopping } = this.lifecycle;
    member.onTick(nowMs, this.timers.isQuiet);
    member.extensions.onBacklogProgress(router.overdueReplyAtMs);
    const extensionMs = member.extensions.extensionMs(nowMs, 'gateway');
    for (const [nodeId, link] of router.links.byNode) link.isNodeBusy = member.extensions.isBusy(nodeId, nowMs);
    router.sweep(nowMs, extensionMs);
    this.updateLoading();
    this.info.tick(nowMs);
    this.parts.diagnostics.tick(nowMs, intervalMs);
    if (!isStopping) this.view.sweep(nowMs, intervalMs);
    if (!isStopping) nearFilters.step(nowMs);
    this.parts.hotReads.sweep(nowMs);
    waits.step(nowMs, isStopping);
    this.parts.clientPause.sweep(nowMs);
    this.parts.relocations.sweep(nowMs);
    if (!isStopping) this.parts.gatherer.tick(nowMs);
    if (!isStopping) this.parts.lapsedImports.tick(nowMs);
    if (!isStopping) this.parts.temporaryIndexes.tick(nowMs);
    this.parts.blocked.sweep(nowMs);
    this.parts.crossPartition.sweep(nowMs);
    this.parts.tracking.sweep(nowMs);
    this.parts.redirects.sweep(nowMs);
    this.pubsub.sweep(nowMs);
    this.parts.cursors.table.sweep(nowMs);
    connections.sweep(nowMs);
  }

  private onReplies(message: BusMessage): void {
    const { guard, router, connections, turn } = this.parts;
    connections.expectFlush();
    try {
      guard(() => router.onMessage(message));
      this.parts.tracking.release();
    } finally {
      connections.flush();
    }
    connections.resumeStalled();
    if (this.onIdle !== undefined) turn.open();
  }

  private onHeartbeat(message: BusMessage): void {
    this.parts.guard(() => this.info.onHeartbeat(message.payload));
    this.updateLoading();
  }

  /**
   * Sends everything that the turn has collected. Nested commands run first, so that their operations are part of this
   * turn's frames. Paused connections resume last, because flushing their replies can lift the backpressure.
   */
  private endTurn(): void {
    const { nested, router, pubsub, connections, blocked } = this.parts;
    if (this.timers.isQuiet) this.info.onWake(this.parts.turn.nowMs);
    this.timers.wake();
    this.statistics.localTimes.endTurn(this.parts.ports.clock, this.parts.turn.nowMs);
    this.parts.tasks.run();
    nested.run(this);
    blocked.endTurn();
    this.parts.submitter.shared.startCommits();
    this.parts.hotReads.endTurn();
    router.flush();
    pubsub.flush();
    this.parts.diagnostics.monitors.flush();
    this.parts.tracking.release();
    connections.flush();
    this.parts.redirects.flush();
    connections.endTurn();
    if (this.onIdle !== undefined && this.parts.schedule.isIdle) this.onIdle();
  }

  private get hasWork(): boolean {
    const { schedule, pauseGate, relocationGate } = this.parts;
    return !schedule.isIdle || pauseGate.isActive || relocationGate.isActive;
  }

  private onTable(routing: RoutingTable): void {
    const { nested, view, router, nearFilters, hotReads, connections, relocations, gatherer, changes } = this.parts;
    this.timers.wake();
    this.onNewTable(routing.table);
    // Logins can be verified only against a table. Commands queued before the first table run now, while the router has
    // no routes, so that an unverified client cannot reach a storage node.
    if (router.routing === undefined) {
      nested.run(this);
      this.parts.clientPause.join();
    }
    for (const part of [view, router, nearFilters, hotReads, connections, relocations, gatherer]) part.onTable(routing);
    this.checkWaitingClients(routing);
    this.pubsub.onTable();
    this.parts.tracking.onTable(routing);
    this.parts.scripts.onTable(routing.table);
    changes.onTable(routing.tableVersion);
    this.parts.userStorage.onTable();
    this.parts.loginRecord.onTable();
    this.recordScopes();
    this.updateLoading();
  }

  /** Ends the blocking commands and search cursors that the table or the users no longer allow. */
  private checkWaitingClients(routing: RoutingTable): void {
    const { blocked, context, cursors, connections, ports } = this.parts;
    blocked.onTable(routing, ({ session, command, request }) =>
      context.refusalOf(session, command, request, ports.clock.wallMs()),
    );
    cursors.table.closeOrphans((name) => connections.users.has(name));
  }
}
