import {
  FEATURE_LEVEL,
  NEW_STORE_DEFAULTS,
  storeFromPreset,
  type ChangeOutcome,
  type ClusterChange,
  type EventsRequest,
  type HeldBack,
  type ReplicationReport,
  type TableStore,
} from '#libs/control/cluster';
import { assert, latin1Text, startTask, type Task, waitFor } from '#libs/foundation/kernel';
import { ReplyWriter, RespError, type RespValue } from '#libs/protocol/resp';
import type { RingReport } from '#libs/control/ring';
import { AclLog } from '../acl/acl-log-entries.js';
import { ALL_COMMANDS } from '../all-commands.js';
import type { Request } from '../arguments/request.js';
import type { GatewayServices, ServiceName } from '../context/gateway-services.js';
import { Procedure, type ProcedureCaller, settled, type WriteReply } from '../context/procedure.js';
import { unknownCommandText, wrongArityText } from '../table/command-errors.js';
import { arityMatches } from '../table/command-keys.js';
import type { Command } from '../table/command.js';
import { CommandTable } from '../table/command-table.js';
import type { GroupOutcome, GroupRequest } from '../feed/group-request.js';
import type { FeedOutcome, FeedRequest } from '../feed/feed-request.js';
import type { ClientSession } from '../context/client-session.js';
import type {
  AbsentMember,
  ClusterNodeView,
  EventsOutcome,
  LeaderView,
  MoveView,
  RepairView,
} from '../context/cluster-view.js';
import type { GatewayContext, KnownUser } from '../context/gateway-context.js';
import { PlainChannels } from './plain-channels.js';
import type { RestoreOutcome, RestoreRequest } from '../history/restore-request.js';
import { requestOf, wordsOf } from './request-text.js';

// Runs gateway commands without a gateway. Sessions, settings and the cluster are plain values that a test may change.
type Mutable<T> = { -readonly [K in keyof T]: T[K] };

export function gatewayNode(name: string, more: Partial<ClusterNodeView> = {}): ClusterNodeView {
  return {
    id: name,
    redisId: name.padEnd(40, '0'),
    role: 'gateway',
    host: '10.0.0.1',
    respPort: 6379,
    state: 'up',
    isSelf: false,
    partitionCount: 0,
    ...more,
  };
}

export function clientSession(id: number): Mutable<ClientSession> {
  return {
    id,
    remoteAddress: `127.0.0.1:${50_000 + id}`,
    localAddress: '127.0.0.1:6379',
    connectedAtMs: 1_700_000_000_000 - 5_500,
    lastCommandAtMs: 1_700_000_000_000 - 1_200,
    lastCommandName: '',
    totalCommands: 0,
    queuedReplyBytes: 0,
    queuedRequestBytes: 0,
    buffers: {
      inputFreeBytes: 0,
      deferredBytes: 0,
      outputCapacityBytes: 0,
      outputBytes: 0,
      outputPeakBytes: 0,
      waitingReplies: 0,
      socketBytes: 0,
      totalBytes: 0,
    },
    isReadPaused: false,
    isMonitor: false,
    name: '',
    libraryName: '',
    libraryVersion: '',
    protocol: 2,
    database: 0,
    store: 'default',
    user: 'default',
    authenticated: true,
    noEvict: false,
    noTouch: false,
    followsRedirects: false,
    abortsOnError: false,
    isReadOnly: false,
    consistency: undefined,
    subscriptions: undefined,
    replyMode: 'on',
    closeAfterReplies: () => undefined,
  };
}

const INFO: GatewayServices['info'] = {
  sections: ['server', 'memory', 'CPU'],
  defaultSections: ['server', 'memory'],
  storageSections: ['memory'],
  render: (section) => [['section', section]],
};

const NO_STORAGE = 'ERR this bench has no storage nodes';

/** Records requests, and returns a result at once. */
function answer<Result, Asked>(result: Result, log: Asked[] = [], ...requests: readonly Asked[]): Task<Result> {
  log.push(...requests);
  return waitFor((done) => done(result));
}

/** A fake gateway. It runs commands given as text, and returns their RESP replies as Latin-1 text. */
export class GatewayBench {
  readonly table: CommandTable;
  readonly reply = new ReplyWriter();
  readonly session = clientSession(1);
  readonly otherSessions = [clientSession(2), clientSession(3)];
  readonly channels = new PlainChannels(this.session, this.reply);
  readonly closed: number[] = [];
  readonly settings = new Map([
    ['maxmemory', '0'],
    ['maxclients', '10000'],
    ['appendfsync', 'everysec'],
  ]);
  users: readonly KnownUser[] = [];
  readonly aclLog = new AclLog();
  readonly passwords = new Map<string, string>();
  mode: 'standalone' | 'cluster' = 'standalone';
  leader: LeaderView | undefined;
  nodes: readonly ClusterNodeView[] = [gatewayNode('a', { isSelf: true })];
  absent: readonly AbsentMember[] = [];
  silent: readonly string[] = [];
  servedSlots = 16384;
  refusedStores: readonly string[] = [];
  rebalanceStopped = false;
  heldBack: readonly HeldBack[] = [];
  storeDefaults = NEW_STORE_DEFAULTS;
  replication: ReplicationReport | undefined;
  ring: RingReport | undefined;
  rebalancePercent: number | undefined;
  statisticsResets = 0;
  nearFigures = { hits: 0, copies: 0, bytes: 0, refreshes: 0 };
  rewriteFault: string | undefined = 'The server is running without a config file';
  stores: readonly TableStore[] = [
    { id: 0, ...storeFromPreset('general', { name: 'default' }) },
    { id: 1, ...storeFromPreset('session', { name: 'sessions' }) },
  ];
  /** The cluster changes that commands have requested, and the outcome that they receive. */
  readonly changes: ClusterChange[] = [];
  outcome: ChangeOutcome = { ok: true, tableVersion: 5 };
  moves: readonly MoveView[] = [];
  /** The repair progress that storage nodes report, and the repair requests so far. */
  repairs: readonly RepairView[] = [];
  readonly repairsBegun: (string | number)[] = [];
  /** The feed requests so far, and the outcome that they receive. */
  readonly feedRequests: FeedRequest[] = [];
  feedOutcome: FeedOutcome = { ok: false, reason: 'unavailable' };
  readonly groupRequests: GroupRequest[] = [];
  groupOutcome: GroupOutcome = { ok: true, count: 1 };
  readonly restoreRequests: RestoreRequest[] = [];
  restoreOutcome: RestoreOutcome = {
    counts: { set: 1, deleted: 2, left: 3, skipped: 0, conflict: 0 },
    keys: {},
    atMs: 0,
    untilMs: 0,
    tookMs: 4,
  };
  readonly eventRequests: EventsRequest[] = [];
  eventsOutcome: EventsOutcome = { ok: false, reason: 'no coordinator is reachable; ask again' };
  /** The nested commands that were run, and the reply that they receive. */
  readonly commands: string[] = [];
  value: RespValue = null;
  /** The arguments of each WAIT so far, and the result that it receives. */
  readonly waits: (readonly [replicas: number, timeoutMs: number])[] = [];
  replicasReached = 0;
  nowMs = 1_700_000_000_000;

  constructor(extraCommands: readonly Command[] = []) {
    this.table = new CommandTable([...ALL_COMMANDS, ...extraCommands]);
  }

  /** Runs a line as typed into redis-cli. */
  run(line: string): string {
    const request = requestOf(...wordsOf(line));
    const { reply, table } = this;
    reply.reset();
    reply.version = this.session.protocol;
    const command = table.lookup(request);
    if (command === undefined) {
      reply.error(unknownCommandText(table, request));
    } else if (!arityMatches(command, request.count)) {
      reply.error(wrongArityText(command));
    } else {
      assert('run' in command, `${command.name} is no gateway command`);
      command.run(this.context(request));
    }
    return latin1Text(reply.buffer, 0, reply.length);
  }

  /** The procedures that the bench supports only change the cluster and ask commands. */
  private proceed(request: Request, run: (procedure: Procedure) => Task<WriteReply>): void {
    const caller: Partial<ProcedureCaller> = {
      request,
      session: this.session,
      change: (...changes) => answer(this.outcome, this.changes, ...changes),
      ask: (words) => answer(this.value, this.commands, words.join(' ')),
      cancellation: () => NO_STORAGE,
    };
    startTask(settled(run(new Procedure(caller as ProcedureCaller))), (result) =>
      result instanceof RespError ? this.reply.error(result.message) : result(this.reply),
    );
  }

  /** The other services are tested on a real gateway. */
  private services(): Partial<GatewayServices> {
    const { session } = this;
    const set = (state: Partial<ClientSession>): undefined => void Object.assign(session, state);
    return {
      clusterEvents: (asked) => answer(this.eventsOutcome, this.eventRequests, asked),
      repairs: (begin) => answer(this.repairs, this.repairsBegun, begin),
      relocations: {
        ageMs: 0,
        run: () => {
          throw new RespError(NO_STORAGE);
        },
      },
      info: INFO,
      currentInfo: () => answer(INFO),
      nodeMemory: () => answer([]),
      neededDatabases: () => answer(0),
      nearFilter: () => this.nearFigures,
      remoteClients: () => undefined,
      clientPause: { pause: (_mode, _durationMs, done) => done(undefined), unpause: (done) => done(undefined) },
      redirects: { reachesOthers: false, find: () => waitFor((done) => done({ found: [], unanswered: [] })) },
      tracking: {
        enable: (_, options) => set({ tracking: { options, isRedirectBroken: false, hasCachingFlag: false } }),
        disable: () => set({ tracking: undefined }),
        awaitsConfirmation: () => false,
        whenConfirmed: (_, done) => done(),
      },
      transactions: {
        begin: () => set({ transaction: { count: 0, heldBytes: 0 } }),
        discard: () => set({ transaction: undefined, watches: undefined }),
        watch: (_session, _request, done) => done(undefined),
      },
      feeds: {
        readFor: (_, asked) => answer(this.feedOutcome, this.feedRequests, asked),
        useGroup: (_, asked) => answer(this.groupOutcome, this.groupRequests, asked),
      },
      restores: { run: (_, asked) => answer(this.restoreOutcome, this.restoreRequests, asked) },
      replicaWaits: {
        run: (_, replicas, timeoutMs) => answer(this.replicasReached, this.waits, [replicas, timeoutMs] as const),
      },
      saves: { run: () => answer(undefined) },
    };
  }

  private context(request: GatewayContext['request']): GatewayContext<ServiceName> {
    const { session, settings } = this;
    return {
      request,
      reply: this.reply,
      session,
      hasConnection: true,
      isQueued: false,
      nowMs: this.nowMs,
      nowMicros: 7,
      cluster: {
        mode: this.mode,
        clusterId: 'test',
        tableVersion: 4,
        featureLevel: FEATURE_LEVEL,
        currentEpoch: 9,
        partitionCount: 256,
        storeDefaults: this.storeDefaults,
        rebalanceStopped: this.rebalanceStopped,
        self: this.nodes[0],
        nodes: this.nodes,
        absent: this.absent,
        reportOf: () => undefined,
        members: () => [],
        leader: () => this.leader,
        leaderless: () => (this.leader === undefined ? { sinceMs: 1_600_000_000_000, term: 6 } : undefined),
        isSilent: (nodeId) => this.silent.includes(nodeId),
        heldBack: () => this.heldBack,
        health: () => ({
          state: 'ok',
          slowNodes: [],
          laggingReplicas: [],
          refusingDisks: [],
          downNodes: [],
          missingCoordinators: [],
          isSplit: false,
          busyNodes: [],
          overdueSyncs: [],
          sickNodes: [],
        }),
        coverage: () => {
          const { servedSlots: slots, refusedStores } = this;
          return { state: 'ok', partitions: slots / 64, slots, refusedStores };
        },
        announcedShard: () => {
          const [primary, ...replicas] = this.nodes.filter(({ role }) => role === 'gateway');
          return { primary, replicas };
        },
        moves: () => this.moves,
        replication: () => this.replication,
        laggingPartitions: () => 5,
        raiseStatus: () => 'switching',
        ring: () => this.ring,
        rebalancePercent: () => this.rebalancePercent,
      },
      settings: {
        databases: () => 16,
        all: () => settings,
        has: (name) => settings.has(name),
        plan: (wanted) => {
          const [bad] = [...wanted].find(([, value]) => value === 'bad') ?? [];
          if (bad !== undefined) return { ok: false, name: bad, reason: 'argument must be good' };
          const changes = [...wanted].map(([path, value]) => ({ type: 'ChangeSetting', path, value }) as const);
          return { ok: true, changes };
        },
        rewrite: () => this.rewriteFault,
        resetStatistics: () => void this.statisticsResets++,
      },
      services: this.services() as GatewayServices,
      proceed: (_scope, run) => this.proceed(request, run),
      table: this.table,
      channels: this.channels,
      serverVersion: '7.4.0',
      zone: '',
      clients: () => [session, ...this.otherSessions],
      closeClient: (id) => void this.closed.push(id),
      stores: () => this.stores,
      visibleKeys: () => undefined,
      selectStore: (name) => {
        if (name !== 'default' && name !== 'sessions') return false;
        session.store = name;
        return true;
      },
      users: () => this.users,
      userStorage: {
        edit: (change) => change,
        removal: (name) => [{ type: 'RemoveUser', name }],
        storeDrop: (name) => ({ users: [], steps: [[{ type: 'DropStore', name }]] }),
        load: () => 'there is no ACL file',
        save: () => 'there is no ACL file',
      },
      aclLog: this.aclLog,
      secretBytes: (count) => new Uint8Array(count).fill(0xab),
      verifyPassword: (user, password) => this.passwords.get(user) === password,
      passwordRequired: this.passwords.has('default'),
      resetSession: () => {
        session.name = '';
        session.protocol = 2;
        session.database = 0;
      },
    };
  }
}
