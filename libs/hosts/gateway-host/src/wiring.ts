/**
 * Constructs the components of a gateway in dependency order. A component reads only from components that were
 * constructed before it. Calls in the other direction are events.
 */
import { clientLine, type GatewayServices, hcTx, type CommandRow, RESTORE_CLIENT_NAME } from '#libs/commands';
import {
  DEFAULT_STORE_ID,
  DEFAULT_STORE_NAME,
  FEATURE_LEVEL,
  NO_STATS,
  storeFromPreset,
  type TableStore,
} from '#libs/control/cluster';
import { DecodeError, type Task, waitFor } from '#libs/foundation/kernel';
import type { Logger } from '#libs/foundation/ports';
import { ClusterMember, drawIncarnation, eventPublisher, type ClusterMemberHost } from '#libs/hosts/cluster-member';
import { GatewayAnswers } from '#libs/hosts/script-host';
import { ReplyWriter, RequestScanner, type ScannerLimits } from '#libs/protocol/resp';
import { subjectsOf } from '#libs/protocol/wire';
import { ClusterChanges } from './admin/cluster-changes.js';
import { ClusterQuestions } from './admin/cluster-questions.js';
import { GatewayClusterView } from './admin/gateway-cluster-view.js';
import { GatewayInfo } from './admin/gateway-info.js';
import { GatewaySettings } from './admin/gateway-settings.js';
import { MISSED_HEARTBEATS } from './admin/leader-report.js';
import { nodeMemoryOf } from './admin/node-memory.js';
import { NodeStatsRequests } from './admin/node-stats-requests.js';
import { RdbTransfers } from './admin/rdb-transfers.js';
import type { ChangeCluster, GatewayBase } from './context/gateway-base.js';
import { Restores } from './history/restores.js';
import { takeCut } from './admin/cut-taker.js';
import { Saves } from './admin/saves.js';
import { LapsedImports } from './admin/lapsed-imports.js';
import { TemporaryIndexes } from './admin/temporary-indexes.js';
import { type NodeStats, StorageReports } from './admin/storage-reports.js';
import { GatewayUserStorage } from './admin/user-storage.js';
import { BlockedClients } from './blocking/blocked-clients.js';
import { GatewayFeeds } from './change-feed/gateway-feeds.js';
import { ClusterPort } from './cluster-port/cluster-port.js';
import { ScopeRecord } from './admin/scope-record.js';
import { LoginRecord } from './cluster-port/login-record.js';
import type { GatewayOptions } from './context/options.js';
import { NO_SETTINGS } from './context/settings-source.js';
import { LuaBudget } from './context/lua-budget.js';
import { GatewayStatistics } from './context/statistics.js';
import { Turn } from './context/turn.js';
import { ClientQueries } from './diagnostics/client-queries.js';
import { GatewayQueries, type QueryParts } from './diagnostics/gateway-queries.js';
import { GatewayDiagnostics } from './diagnostics/gateway-diagnostics.js';
import { ClientConnections } from './dispatch/connections/client-connections.js';
import { CommandContext } from './dispatch/local/command-context.js';
import { CommandSplitter } from './routing/command-splitter.js';
import { PipelineOrder } from './dispatch/planning/pipeline-order.js';
import { CommandRunner } from './dispatch/running/command-runner.js';
import { InternalClient } from './dispatch/nested/internal-client.js';
import { KeyMigrations } from './dispatch/services/key-migrations.js';
import { LocalCommands } from './dispatch/local/local-commands.js';
import { LogWaits } from './dispatch/services/log-waits.js';
import { NestedCommands } from './dispatch/nested/nested-commands.js';
import { Procedures } from './dispatch/nested/procedures.js';
import { SearchCursors } from './dispatch/services/search-cursors.js';
import { ReplicaWaits } from './dispatch/services/replica-waits.js';
import { RequestTracer } from './dispatch/tracing/request-tracer.js';
import { SlowTraces } from './dispatch/tracing/slow-traces.js';
import { TurnTasks } from './dispatch/multi/turn-tasks.js';
import { HealthAnnouncer } from './health/health-announcer.js';
import { LoadingPhase } from './health/loading-phase.js';
import { HotReads } from './hot-reads/hot-reads.js';
import { NearFilters } from './near-filter/near-filters.js';
import { ClusterPause } from './pause/cluster-pause.js';
import { PauseGate } from './pause/pause-gate.js';
import { PubSub } from './pubsub/pubsub.js';
import { QueueGatherer } from './relocation/queue-gatherer.js';
import { RelocationGate } from './relocation/relocation-gate.js';
import { Relocations } from './relocation/relocations.js';
import { OperationRouter } from './routing/operation-router.js';
import { RetryTimer } from './routing/retry-timer.js';
import { GatewaySchedule } from './schedule/gateway-schedule.js';
import { GatewayScripts } from './scripts/gateway-scripts.js';
import { ServerReports } from './scripts/server-reports.js';
import { ScriptItems } from './scripts/script-items.js';
import { SentinelGroup } from './sentinel/sentinel-group.js';
import { OutputBudget } from './sessions/output-budget.js';
import { LocalTraces } from './tracing/local-traces.js';
import { CheckedReads } from './transactions/jobs/checked-reads.js';
import { ClientTransactions } from './transactions/jobs/client-transactions.js';
import { wireCoordinator } from './transactions/commit/coordinator-wiring.js';
import type { CrossPartition } from './transactions/commit/cross-partition.js';
import type { Recovery } from './transactions/commit/recovery.js';
import type { JobParts } from './transactions/jobs/job-parts.js';
import { ScriptLinks } from './transactions/jobs/script-links.js';
import { runSpanning } from './transactions/commit/spanning-operations.js';
import { Submitter } from './transactions/jobs/submitter.js';
import { GatewayTracking } from './tracking/gateway-tracking.js';
import { Redirects } from './tracking/redirects.js';

const INITIAL_REPLY_BYTES = 4096;

/** The stores that clients can select before the first cluster table arrives. */
const INITIAL_STORES: readonly TableStore[] = [
  { id: DEFAULT_STORE_ID, ...storeFromPreset('general', { name: DEFAULT_STORE_NAME }) },
];

/** The events that the components report to the host. None fires during construction. */
export interface GatewayEvents extends Pick<ClusterMemberHost, 'onTable' | 'onIdLost' | 'sentinel'> {
  onEndOfTurn(): void;
  /** The users have changed without a new table. */
  onUsers(): void;
  /** The configured users have changed. Unlike {@link onUsers}, it is called before any of their commands runs. */
  onConfigured(): void;
}

export interface GatewayInputs extends Pick<GatewayBase, 'ports' | 'options' | 'commands' | 'lifecycle'> {
  readonly events: GatewayEvents;
}

/** The components that most others depend on. */
interface Base extends QueryParts {
  readonly events: GatewayEvents;
  readonly answers: GatewayAnswers;
  readonly nested: NestedCommands;
  readonly localTraces: LocalTraces;
  /** Only in a storage node. */
  readonly port: ClusterPort | undefined;
}

/** The components that carry commands and messages between clients and the bus. */
interface DataPath {
  readonly diagnostics: GatewayDiagnostics;
  readonly pubsub: PubSub;
  readonly tracking: GatewayTracking;
  readonly redirects: Redirects;
  readonly router: OperationRouter;
  readonly retries: RetryTimer;
  readonly splitter: CommandSplitter;
  readonly waits: ReplicaWaits;
  readonly nearFilters: NearFilters;
  readonly hotReads: HotReads;
  readonly connections: ClientConnections;
  readonly blocked: BlockedClients;
  readonly submitter: Submitter;
  readonly checkedReads: CheckedReads;
  readonly scriptLinks: ScriptLinks;
  readonly transactions: ClientTransactions;
  readonly recovery: Recovery;
  readonly crossPartition: CrossPartition;
}

/** The components behind CLUSTER, CONFIG, INFO, SCRIPT and FUNCTION. */
interface Admin {
  readonly loading: LoadingPhase;
  readonly view: GatewayClusterView;
  readonly settings: GatewaySettings;
  readonly info: GatewayInfo;
  readonly nodeStats: NodeStatsRequests;
  readonly reports: StorageReports;
  readonly userStorage: GatewayUserStorage;
  readonly loginRecord: LoginRecord;
  readonly scopeRecord: ScopeRecord;
  readonly changes: ClusterChanges;
  readonly questions: ClusterQuestions;
  readonly scripts: GatewayScripts;
  readonly scriptCalls: ScriptItems;
  readonly schedule: GatewaySchedule;
  readonly pauseGate: PauseGate;
  readonly clientPause: ClusterPause;
  readonly change: ChangeCluster;
}

/** The components behind commands that can outlast the request timeout. */
interface LongRunning {
  readonly feeds: GatewayFeeds;
  readonly restores: Restores;
  readonly relocations: Relocations;
  readonly relocationGate: RelocationGate;
  readonly gatherer: QueueGatherer;
  readonly lapsedImports: LapsedImports;
  readonly temporaryIndexes: TemporaryIndexes;
  readonly procedures: Procedures;
  readonly keyMigrations: KeyMigrations;
  readonly cursors: SearchCursors;
}

interface Runners {
  readonly runner: CommandRunner;
  readonly tracer: RequestTracer;
  readonly context: CommandContext;
  readonly tasks: TurnTasks;
}

export type GatewayParts = Base & DataPath & Admin & LongRunning & Runners;

export function wireGateway(inputs: GatewayInputs): GatewayParts {
  const base = wireBase(inputs);
  const dataPath = wireDataPath(base);
  const admin = wireAdmin(base, dataPath);
  const longRunning = wireLongRunning(base, dataPath, admin);
  const runners = wireRunners(base, dataPath, admin, longRunning);
  const { schedule, changes, questions, scripts } = admin;
  schedule.include(base.queries, dataPath.waits, changes, questions, scripts.confirmations);
  schedule.include(longRunning.procedures, runners.tasks);
  dataPath.connections.runner = runners.runner;
  dataPath.diagnostics.audit.change = admin.change;
  dataPath.scriptLinks.missesHeartbeats = (nodeId) => admin.view.isSilent(nodeId);
  const { commands: table, answers } = base;
  answers.answer = new ServerReports({ table, cluster: admin.view, info: admin.info, pubsub: dataPath.pubsub }).answer;
  return { ...base, ...dataPath, ...admin, ...longRunning, ...runners };
}

function wireBase(inputs: GatewayInputs): Base {
  const { ports, options, commands, events } = inputs;
  const { control, data, clock, timers, rng, logger } = ports;
  const statistics = new GatewayStatistics(commands.maxId + 1, clock.monotonicMs());
  const turn = new Turn(clock, timers, events.onEndOfTurn);
  const member = createMember(inputs, statistics);
  const localTraces = new LocalTraces();
  const base: Omit<Base, 'queries'> = {
    ...inputs,
    control,
    data,
    clock,
    timers,
    rng,
    logger,
    subjects: subjectsOf(options.cluster),
    statistics,
    turn,
    lua: new LuaBudget(clock, timers, turn),
    answers: ports.gatewayAnswers ?? new GatewayAnswers(),
    member,
    extensions: member.extensions,
    scanner: new RequestScanner(requestLimits(options)),
    reply: new ReplyWriter(INITIAL_REPLY_BYTES),
    localTraces,
    port:
      options.storageNodeId === undefined ? undefined : new ClusterPort(options.storageNodeId, () => member.routing),
    nested: new NestedCommands(localTraces, () => turn.open()),
    routing: () => member.routing,
    stores: () => member.routing?.table.stores ?? INITIAL_STORES,
    hasClusterScope: () => options.clientScope === 'cluster' && member.routing !== undefined,
    guard: createGuard(statistics, logger),
  };
  return { ...base, queries: new GatewayQueries(base) };
}

function wireDataPath(base: Base): DataPath {
  const { options, commands, turn, member, clock, timers, rng } = base;
  const pubsub: PubSub = new PubSub({
    ...base,
    sessions: () => connections.sessions(),
    close: (session) => connections.close(session),
    hasOverflowed: (session) => connections.hasOverflowed(session),
  });
  const diagnostics = new GatewayDiagnostics({
    ...base,
    observe: (store, words, onValue) => base.nested.add(store, words, onValue, { isObserver: true }),
  });
  const redirects: Redirects = new Redirects({ ...base, sessionOf: (id) => connections.sessionOf(id) });
  const tracking = new GatewayTracking({ ...base, redirects });
  const budget = new OutputBudget(options);
  const retries = new RetryTimer(timers, options.retryMs, (): boolean => router.retry());
  const reads = new Uint8Array(commands.maxId + 1);
  for (const { id, flags, readsSlot } of commands.all())
    if (flags.includes('readonly') || readsSlot !== undefined) reads[id] = 1;
  const isRead = (commandId: number): boolean => reads[commandId] === 1;
  const router: OperationRouter = new OperationRouter(base, {
    slow: diagnostics.slow,
    isRead,
    maxPauseMs: () => member.extensions.limits.maxPauseMs,
    busyCommandOf: (nodeId) => {
      const report = member.extensions.unfinishedWorkOf(nodeId, clock.monotonicMs());
      // The report of a script names no command. Every script runs in a transaction request.
      return report?.work === 'script' || report?.work === 'function' ? hcTx.id : report?.commandId;
    },
    onDirty: () => turn.open(),
    onMultiRejected: (plan) => splitter.replan(plan),
    runSpanning: (record, onReply): void =>
      runSpanning({ router, crossPartition }, record, (storeId, { replies, written }) => {
        nearFilters.noteAny(storeId, written);
        onReply(replies, written);
      }),
    onHeld: retries.arm,
    onRevocations: (link, frame): void => hotReads.onRevocations(link, frame),
    onNewerTable: () => member.requestTable(),
    isOutputFull: () => budget.isFull,
    admitsHugeReply: (ownBytes) => budget.admitsHugeReply(ownBytes),
    onWriteResent: (storeId, partitions): void => nearFilters.noteAny(storeId, partitions),
  });
  const splitter = new CommandSplitter(router, commands, rng, requestLimits(options));
  const waits = new ReplicaWaits({ ...base, router, splitter });
  const nearFilters = new NearFilters({ ...base, router });
  const hotReads = new HotReads({ ...base, router });
  const connections = new ClientConnections({
    ...base,
    budget,
    isSaturated: () => router.isSaturated,
    resendDeferred: (): void => {
      router.deferred.step();
      submitter.step();
    },
    onTransactionLeft: (session): void => transactions.discard(session),
    onListenerGone: (session) => {
      pubsub.unsubscribeAll(session);
      diagnostics.monitors.remove(session);
      tracking.disable(session);
    },
  });
  const blocked = new BlockedClients({
    ...base,
    router,
    near: nearFilters,
    connections,
    transact: (request) => submitter.submitRequest({ ...request, startedMs: clock.monotonicMs(), isCounted: true }),
  });
  const { crossPartition, recovery } = wireCoordinator({
    ...base,
    router,
    pubsub,
    samples: diagnostics.advisor.samples,
  });
  const scriptLinks = new ScriptLinks(router);
  const onScriptDenial: JobParts['onScriptDenial'] = (session, denial) => {
    const nowMs = Math.floor(clock.wallMs());
    const client = { username: session.user, clientInfo: clientLine(session, nowMs) };
    connections.users.log.add({ ...denial, context: 'lua', ...client }, nowMs);
  };
  const shared = { router, splitter, pubsub, diagnostics, crossPartition, scriptLinks };
  const jobParts = { ...base, ...shared, near: nearFilters, onScriptDenial };
  const submitter: Submitter = new Submitter(jobParts);
  const transactions: ClientTransactions = new ClientTransactions(router, submitter, budget, base.localTraces);
  return {
    ...shared,
    submitter,
    checkedReads: new CheckedReads({ ...jobParts, submitter }),
    transactions,
    recovery,
    tracking,
    redirects,
    retries,
    waits,
    nearFilters,
    hotReads,
    connections,
    blocked,
  };
}

function wireAdmin(base: Base, dataPath: DataPath): Admin {
  const { crossPartition, submitter, router, nearFilters, pubsub, diagnostics, connections } = dataPath;
  const { ports, options, subjects, statistics, turn, routing, stores, localTraces } = base;
  const { control, data, clock, timers, logger } = base;
  const isConnected = (): boolean => control.status === 'connected' && data.status === 'connected';
  const sentinels = new SentinelGroup({ ...base, silenceMs: MISSED_HEARTBEATS * options.heartbeatMs, isConnected });
  const questions = new ClusterQuestions(base);
  const healthParts = {
    ...base,
    links: router.links,
    announcer: new HealthAnnouncer(options.nodeId, logger, eventPublisher(control, clock, subjects)),
    isConnected,
    gaps: router.failover.gaps,
    onSickNodes: (nodeIds: ReadonlySet<string>): void => router.reads.avoid(nodeIds),
    events: questions.events,
  };
  const view = new GatewayClusterView(options, clock, healthParts, sentinels, base.port);
  const onResetStatistics = (): void => {
    statistics.times.settle(clock.monotonicMs(), true);
    statistics.reset();
    info.resetCounters();
    connections.users.log.resetCounts();
    nearFilters.resetCounters();
    diagnostics.resetStatistics();
  };
  const reports = new StorageReports(base);
  const source = ports.settings ?? NO_SETTINGS;
  const settings = new GatewaySettings(
    options,
    source,
    onResetStatistics,
    () => routing()?.table,
    () => reports.logging(),
  );
  const scripts = new GatewayScripts({
    ...base,
    killAcross: (kind) => crossPartition.kill(kind),
    refusal: () => submitter.refusal,
    change: (requested, onOutcome) => change(requested, onOutcome),
  });
  const scriptCalls = new ScriptItems(scripts, ports);
  const schedule = new GatewaySchedule({ ...base, ...dataPath, scriptCalls });
  const pauseGate = new PauseGate({
    ...base,
    ...dataPath,
    schedule,
    scriptCalls,
    kindOf: ({ socket }) => {
      if (!(socket instanceof InternalClient)) return 'connection';
      return socket.options.isNested === true ? 'nested' : 'caller';
    },
  });
  const clientPause = new ClusterPause({ ...base, gate: pauseGate });
  const loading = new LoadingPhase(options.maxLoadingMs);
  const info = new GatewayInfo({
    ...base,
    loading,
    pause: pauseGate,
    scripts,
    view,
    reports,
    settings,
    inFlight: () => router.operations.count,
    sessions: () => connections.sessions(),
    filteredMisses: (storeId) =>
      stores().reduce((sum, { id }) => sum + (id === (storeId ?? id) ? (nearFilters.figuresOf(id)?.hits ?? 0) : 0), 0),
    users: connections.users,
    listeners: pubsub.listeners,
    tracking: dataPath.tracking,
    hotReads: dataPath.hotReads,
  });
  const nodeStats = new NodeStatsRequests({ ...base, router, reports, isSilent: (nodeId) => view.isSilent(nodeId) });
  diagnostics.advisor.fetchNodes = (done) => nodeStats.fetch(false, (stats) => done(nodeMemoryOf(stats, stores())));
  const changes = new ClusterChanges({ ...base, view });
  const change: ChangeCluster = (requested, onOutcome, requester) =>
    changes.request(
      requested,
      localTraces.keep((outcome) => {
        onOutcome(outcome);
        turn.open();
      }),
      requester,
    );
  const scopeRecord = new ScopeRecord({ ...base, users: connections.users, change });
  const userStorage = new GatewayUserStorage({
    ...base,
    users: connections.users,
    file: source.aclFile,
    change,
    scopeChanges: () => scopeRecord.pending,
    onConfigured: () => {
      connections.applyUsers();
      base.events.onConfigured();
      timers.after(0, () => base.events.onUsers());
    },
  });
  return {
    loading,
    view,
    settings,
    userStorage,
    loginRecord: new LoginRecord({ ...base, users: connections.users, change }),
    scopeRecord,
    info,
    nodeStats,
    reports,
    changes,
    questions,
    scripts,
    scriptCalls,
    change,
    schedule,
    pauseGate,
    clientPause,
  };
}

function wireLongRunning(
  base: Base,
  { connections, diagnostics, router }: DataPath,
  { change, scripts, reports, schedule }: Admin,
): LongRunning {
  const { ports, options, clock, nested } = base;
  const feeds = new GatewayFeeds({
    ...base,
    run: (store, words, onValue) => nested.add(store, words, onValue),
    change,
  });
  const cursors = new SearchCursors(options.nodeId, clock, base.queries);
  const procedures = new Procedures({ ...base, connections, cursors, scripts, change });
  const [restores, keyMigrations] = [new Restores(base), new KeyMigrations(ports)];
  const gate = new RelocationGate({ ...base, router, connections, schedule });
  const relocations = new Relocations({ ...base, gate, change });
  const gatherer = new QueueGatherer({
    ...base,
    advisor: diagnostics.advisor,
    relocations,
    procedureIn: (store) => procedures.own(store, base.commands.byName('store|alter') as CommandRow),
    isRestoring: () =>
      restores.count > 0 || [...connections.sessions()].some(({ name }) => name === RESTORE_CLIENT_NAME),
  });
  const lapsedImports = new LapsedImports({
    ...base,
    reports,
    procedureIn: (store) => procedures.own(store, base.commands.byName('pexpireat') as CommandRow),
  });
  const temporaryIndexes = new TemporaryIndexes({
    ...base,
    procedureIn: (store) => procedures.own(store, base.commands.byName('ft.dropindex') as CommandRow),
  });
  return {
    feeds,
    relocations,
    relocationGate: gate,
    gatherer,
    lapsedImports,
    temporaryIndexes,
    restores,
    procedures,
    keyMigrations,
    cursors,
  };
}

function wireRunners(base: Base, dataPath: DataPath, admin: Admin, longRunning: LongRunning): Runners {
  const { router, nearFilters, connections, pubsub, diagnostics } = dataPath;
  const context = new CommandContext({
    ...base,
    cluster: admin.view,
    settings: admin.settings,
    userStorage: admin.userStorage,
    services: wireServices(base, dataPath, admin, longRunning),
    registry: connections,
    procedures: longRunning.procedures,
    pubsub,
    monitors: diagnostics.monitors,
  });
  const tracer = new RequestTracer({ ...base, router });
  const tasks = new TurnTasks(base.turn, (session, error) => connections.closeFailed(session, error));
  const slowTraces = new SlowTraces(base.ports.telemetry, router, base.subjects);
  diagnostics.slow.onSlow = (request) => slowTraces.keep(request);
  const localParts = { ...base, ...dataPath, context, completions: router.completions };
  const local = new LocalCommands(localParts);
  const { scriptCalls } = admin;
  const parts = { ...localParts, near: nearFilters, hot: dataPath.hotReads, local, tasks, tracer, scriptCalls };
  const order = new PipelineOrder(base.scanner, admin.pauseGate, longRunning.relocationGate);
  return { runner: new CommandRunner(parts, order), tracer, context, tasks };
}

function wireServices(
  base: Base,
  { connections, waits, diagnostics, nearFilters, hotReads, transactions, tracking, redirects }: DataPath,
  { questions, info, nodeStats, reports, scripts, clientPause }: Admin,
  { feeds, restores, relocations, keyMigrations }: LongRunning,
): GatewayServices {
  const { rng, staleRdbFile, stopProcess } = base.ports;
  const { queries } = base;
  const clients = new ClientQueries({ ...base, connections });
  const fetchStats = (waitsWhileBusy: boolean, store?: string): Task<NodeStats> => {
    hotReads.reportReads();
    return waitFor((done) => nodeStats.fetch(waitsWhileBusy, done, store));
  };
  return {
    clusterEvents: (request) => waitFor((done) => questions.events(request, done)),
    repairs: (begin) => waitFor((done) => questions.repairs(begin, done)),
    relocations,
    info,
    *currentInfo(sections, ownStore) {
      const stats = yield* fetchStats(info.waitsWhileBusy(sections), ownStore);
      return info.withStats(
        stats,
        sections.includes('latencystats') && ownStore === undefined ? yield* diagnostics.commandLatencies() : undefined,
      );
    },
    *neededDatabases() {
      const stats = yield* fetchStats(true);
      return Math.max(0, ...[...stats.values()].map(({ details }) => details?.neededDatabases ?? 0));
    },
    *nodeMemory(ownStore) {
      return nodeMemoryOf(yield* fetchStats(true), base.stores(), ownStore);
    },
    nearFilter: (storeId) => nearFilters.figuresOf(storeId),
    diagnostics,
    remoteClients: () => (base.port === undefined && base.hasClusterScope() && queries.hasOthers ? clients : undefined),
    clientPause,
    tracking,
    redirects,
    transactions,
    scripts,
    feeds,
    restores,
    replicaWaits: waits,
    logWaits: new LogWaits({ ...base, waits, logging: () => reports.logging() }),
    saves: new Saves(rng),
    staleRdbFile,
    takeCut: (caller, storeIds) => takeCut(rng, caller, storeIds),
    rdbTransfers: new RdbTransfers({ ...base, connections, scope: () => base.port?.map?.advertised }),
    keyMigrations,
    stopProcess,
  };
}

function createMember(inputs: GatewayInputs, statistics: GatewayStatistics): ClusterMember {
  const { ports, options, lifecycle, events } = inputs;
  const memberOptions = {
    cluster: options.cluster,
    clusterId: options.clusterId ?? '',
    nodeId: options.nodeId,
    role: 'gateway',
    softwareVersion: options.softwareVersion,
    endpoints: options.advertise,
    zone: options.zone,
    weight: 1,
    heartbeatMs: options.heartbeatMs,
    tableRequestMs: options.tableRequestMs,
    featureLevel: options.featureLevel ?? FEATURE_LEVEL,
    capabilities: options.capabilities ?? [],
  } as const;
  const host: ClusterMemberHost = {
    reportedState: () => (lifecycle.isStopping ? 'draining' : 'ready'),
    stats: () => ({ ...NO_STATS, connections: statistics.connectionsOpen, operations: statistics.totalRequests() }),
    moves: () => [],
    onTable: events.onTable,
    onIdLost: events.onIdLost,
    sentinel: () => events.sentinel?.(),
  };
  return new ClusterMember(ports.control, ports, memberOptions, host, drawIncarnation(ports.rng));
}

function createGuard(statistics: GatewayStatistics, logger: Logger): Base['guard'] {
  return (action) => {
    try {
      action();
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      statistics.malformedFrames++;
      logger.log('WARN', 'GATEWAY', `malformed message dropped: ${error.message}`);
    }
  };
}

function requestLimits({ maxValueBytes, maxArguments, maxInlineBytes }: GatewayOptions): Partial<ScannerLimits> {
  return { maxBulkBytes: maxValueBytes, maxArguments, maxInlineBytes };
}
