/**
 * A fake gateway for the REST specs. It keeps entries in a map, implements the commands that REST uses, and lets a spec
 * override their replies. Like a real gateway, it replies in a later turn and reuses the reply buffer.
 */
import {
  FEATURE_LEVEL,
  type ChangeOutcome,
  type ClusterChange,
  decide,
  EMPTY_CLUSTER_STATE,
  type EventsRequest,
  evolve,
  NEW_STORE_DEFAULTS,
  NO_NODE,
  RoutingTable,
  settledPartition,
  storeFromPreset,
  type TableNode,
  type TableStore,
} from '#libs/control/cluster';
import {
  ALL_COMMANDS,
  CommandTable,
  type ClusterNodeView,
  type ClusterView,
  type EventsOutcome,
  type FeedOutcome,
  type FeedRequest,
  type MoveView,
  type NearFilterFigures,
  type RepairView,
  type StoreDropPlan,
} from '#libs/commands';
import { errorText, type ErrorCode, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import type { RepairAsked } from '#libs/durability/replication';
import { decodeReply, ReplyWriter } from '#libs/protocol/resp';
import type { SettingView } from '#libs/foundation/ports';
import { ringReport } from '#libs/control/ring';
import { ALL_RIGHTS } from '../access/credentials.js';
import type {
  ExecuteOptions,
  RestCallers,
  RestConnection,
  RestGateway,
  RestPeer,
  RestSettings,
} from '../rest-gateway.js';

/** The errors for values that no setting accepts. */
const FAULTS: ReadonlyMap<string, string> = new Map([
  ['bad', 'is not good'],
  ['0', '"0" is not allowed: use an integer from 1 to 5'],
  ['99', 'limits.most: 95 (default) is not allowed: use more than limits.least, which is 99'],
]);

interface FakeEntry {
  readonly value: Uint8Array;
  readonly etag: string;
  readonly ttlMs: number;
  /** Set only if the store keeps timestamps. */
  readonly createdAtMs?: number;
  readonly modifiedAtMs?: number;
}

const COMMANDS = new CommandTable(ALL_COMMANDS);

/** Longer arguments are values, which no spec reads as text. */
const MAX_WORD_BYTES = 70_000;

export class FakeGateway implements RestGateway {
  readonly entries = new Map<string, FakeEntry>();
  readonly executed: { readonly words: readonly string[]; readonly options: ExecuteOptions }[] = [];
  /** Error lines, without `-`, that replace the replies to the next commands. */
  readonly failures: string[] = [];
  /** Complete RESP3 replies that replace those to the next commands. */
  readonly replies: string[] = [];
  /** Outcomes that replace those of the next changes. */
  readonly outcomes: ChangeOutcome[] = [];
  readonly asked: ClusterChange[] = [];
  requiresLogin = false;
  readonly commands = COMMANDS;
  /** Knows only `default`, with all rights. Specs of users and rules use a real gateway. */
  readonly callers: RestCallers = {
    hasOtherUsers: () => false,
    needsNoPassword: () => false,
    accepts: () => false,
    logIn: () => undefined,
    anonymous: () => ALL_RIGHTS,
    watch: () => () => undefined,
  };
  moves: readonly MoveView[] = [];
  rebalancePercent: number | undefined;
  readonly view: ClusterView = {
    ...VIEW,
    moves: () => this.moves,
    rebalancePercent: () => this.rebalancePercent,
    coverage: () => (this.routing === undefined ? VIEW.coverage() : COVERAGE),
    ring: () => this.routing && ringReport(this.routing.table),
  };
  routing: RoutingTable | undefined = routingTable();
  /** The most commands that ran at the same time. */
  maxConcurrent = 0;
  private running = 0;
  private versions = 0;
  private readonly reply = new ReplyWriter();

  stores(): readonly TableStore[] {
    return this.routing?.table.stores ?? [];
  }

  keyCount(): number {
    return this.entries.size;
  }

  nearFilter(): NearFilterFigures {
    return { hits: 7, copies: 16, bytes: 4096, refreshes: 20 };
  }

  readonly settings: RestSettings = {
    views: () => SETTINGS,
    faultsOf: (changes) =>
      changes.flatMap(({ path, value = '' }) => {
        const reason = FAULTS.get(value);
        return reason === undefined ? [] : [{ path, reason }];
      }),
  };

  /** The outcome of requests for events. */
  eventsOutcome: EventsOutcome = { ok: false, reason: 'no coordinator is reachable; ask again' };
  readonly eventRequests: EventsRequest[] = [];

  /** The outcomes of successive feed reads. After the last one, the gateway stops. */
  readonly feedOutcomes: FeedOutcome[] = [];
  readonly feedRequests: FeedRequest[] = [];

  readFeeds(request: FeedRequest, onOutcome: (outcome: FeedOutcome) => void): void {
    this.feedRequests.push(request);
    setImmediate(() => onOutcome(this.feedOutcomes.shift() ?? { ok: false, reason: 'stopping' }));
  }

  /** The storage nodes' progress in comparing replicas, and the requests that they received. */
  repairViews: readonly RepairView[] = [];
  readonly repairsBegun: (string | number)[] = [];

  repairs(begin: RepairAsked['begin'], onNodes: (nodes: readonly RepairView[]) => void): void {
    this.repairsBegun.push(begin);
    setImmediate(() => onNodes(this.repairViews));
  }

  events(request: EventsRequest, onOutcome: (outcome: EventsOutcome) => void): void {
    this.eventRequests.push(request);
    setImmediate(() => onOutcome(this.eventsOutcome));
  }

  /** Decides as a coordinator would, unless a spec has supplied the outcome. */
  change(changes: readonly ClusterChange[], onOutcome: (outcome: ChangeOutcome) => void): void {
    this.asked.push(...changes);
    const outcome = this.outcomes.shift() ?? this.decided(changes);
    setImmediate(() => onOutcome(outcome));
  }

  storeDrop(name: string): StoreDropPlan {
    return { users: [], steps: [[{ type: 'DropStore', name }]] };
  }

  private decided(changes: readonly ClusterChange[]): ChangeOutcome {
    const state = { ...EMPTY_CLUSTER_STATE, table: this.routing?.table };
    const decision = decide(state, { type: 'Change', requestId: '', changes });
    if (!decision.ok) return { ok: false, code: decision.code ?? 'unavailable', reason: decision.reason };
    const { table } = decision.events.reduce(evolve, state);
    if (table !== undefined) this.routing = new RoutingTable(table);
    return { ok: true, tableVersion: table?.tableVersion ?? 0 };
  }

  execute(command: Uint8Array, options: ExecuteOptions, onReply: (reply: Uint8Array) => void): void {
    const parts = decodeReply(command) as Uint8Array[];
    const words = parts.map((part) => latin1Text(part, 0, Math.min(part.length, MAX_WORD_BYTES)));
    this.executed.push({ words, options });
    this.running++;
    this.maxConcurrent = Math.max(this.maxConcurrent, this.running);
    setImmediate(() => {
      this.running--;
      this.reply.reset();
      this.reply.version = 3;
      this.answer(words, parts, options);
      const bytes = this.reply.toBytes();
      onReply(bytes);
      bytes.fill(0);
    });
  }

  /** Takes one command at a time. Specs of pipelines and subscriptions use a real gateway. */
  connect(options: ExecuteOptions, _peer: RestPeer, onReplies: (replies: Uint8Array) => void): RestConnection {
    return {
      send: (command) => this.execute(command, options, onReplies),
      onDrain: () => undefined,
      close: () => undefined,
    };
  }

  private answer(words: readonly string[], parts: readonly Uint8Array[], options: ExecuteOptions): void {
    const { reply, entries } = this;
    const failure = this.failures.shift();
    if (failure !== undefined) return reply.error(failure);
    const whole = this.replies.shift();
    if (whole !== undefined) return reply.raw(latin1Bytes(whole));
    const id = `${options.store}/${options.database}/${words[1]}`;
    const entry = entries.get(id);
    switch (words[0]) {
      case 'HC.GET':
        if (entry === undefined) return reply.nullArray();
        reply.arrayHeader(5);
        reply.bulk(entry.value, 0, entry.value.length);
        reply.bulkText(entry.etag);
        reply.integer(entry.ttlMs);
        for (const timeMs of [entry.createdAtMs, entry.modifiedAtMs]) {
          if (timeMs === undefined) reply.nullBulk();
          else reply.integer(timeMs);
        }
        return;
      case 'HC.SET':
        return this.set(id, words, parts[2], entry);
      case 'HC.DEL':
        if (words[2] === 'IFTAG' && entry?.etag !== words[3]) return this.fail('PRECONDITION_FAILED');
        return reply.integer(entries.delete(id) ? 1 : 0);
      case 'CONFIG':
        return reply.ok();
      case 'MEMORY':
        return reply.raw(latin1Bytes('%1\r\n$5\r\nbytes\r\n:0\r\n'));
      case 'HC.STOREREPORT':
        return reply.raw(latin1Bytes(storeReport(words[1])));
      case 'HC.DBSIZES': {
        const ids = [...entries.keys()].filter((each) => each.startsWith(`${options.store}/`));
        reply.arrayHeader(ids.length);
        return reply.raw(latin1Bytes(ids.map((each) => `*2\r\n:${each.split('/')[1]}\r\n:1\r\n`).join('')));
      }
      default:
        return reply.error(`ERR unknown command '${words[0]}'`);
    }
  }

  private set(id: string, words: readonly string[], value: Uint8Array, entry: FakeEntry | undefined): void {
    const condition = words.find((word, index) => index > 2 && word.startsWith('IF'));
    const isMet =
      condition === undefined ||
      (condition === 'IFABSENT' && entry === undefined) ||
      (condition === 'IFPRESENT' && entry !== undefined) ||
      (condition === 'IFTAG' && entry?.etag === words[words.indexOf('IFTAG', 3) + 1]);
    if (!isMet) return this.fail('PRECONDITION_FAILED');
    const px = words.indexOf('PX', 3);
    const ttlMs = px > 0 ? Number(words[px + 1]) : words.includes('KEEPTTL', 3) ? (entry?.ttlMs ?? -1) : -1;
    const etag = `${(++this.versions).toString(16).padStart(4, '0')}-00000000000000aa`;
    this.entries.set(id, { value, etag, ttlMs });
    this.reply.arrayHeader(2);
    this.reply.bulkText(etag);
    this.reply.integer(entry === undefined ? 1 : 0);
  }

  private fail(code: ErrorCode): void {
    this.reply.error(errorText(code));
  }
}

const SETTINGS: readonly SettingView[] = [
  { path: 'logging.level', value: 'INFO', defaultValue: 'INFO', runtime: true, origin: 'default' },
  { path: 'network.resp_port', value: '7000', defaultValue: '6379', runtime: false, origin: 'HC_RESP_PORT' },
];

const SELF: ClusterNodeView = {
  id: 'gw-1',
  redisId: 'a'.repeat(40),
  role: 'gateway',
  host: '127.0.0.1',
  respPort: 6379,
  state: 'up',
  isSelf: true,
  partitionCount: 0,
};

/** The coverage while there is a table. */
const COVERAGE = { state: 'ok', partitions: 2, slots: 8192, refusedStores: ['sessions'] } as const;

const VIEW: ClusterView = {
  mode: 'cluster',
  clusterId: 'c1',
  tableVersion: 7,
  featureLevel: FEATURE_LEVEL,
  currentEpoch: 3,
  partitionCount: 4,
  storeDefaults: NEW_STORE_DEFAULTS,
  rebalanceStopped: true,
  self: SELF,
  nodes: [SELF],
  absent: [{ id: 's3', redisId: '3'.repeat(40) }],
  reportOf: (nodeId) => (nodeId === 's1' ? { capacityBytes: 1_000, capabilities: ['zstd'] } : undefined),
  leader: () => ({ nodeId: 'c1', host: '127.0.0.1', raftId: 5, term: 2 }),
  leaderless: () => undefined,
  isSilent: () => false,
  members: () => [],
  health: () => ({
    state: 'degraded',
    slowNodes: ['s1'],
    busyNodes: [{ nodeId: 's1', work: 'sort', busyMs: 1_200 }],
    overdueSyncs: [],
    sickNodes: [{ nodeId: 's1', cause: 'slow-disk', isDemoted: true, obstacle: undefined, demotions: 1 }],
    laggingReplicas: [],
    refusingDisks: [],
    downNodes: ['s2'],
    missingCoordinators: [],
    isSplit: false,
  }),
  heldBack: () => [{ nodeId: 's2', forMs: 9_000 }],
  coverage: () => ({ state: 'fail', partitions: 0, slots: 0, refusedStores: [] }),
  announcedShard: () => ({ primary: SELF, replicas: [] }),
  moves: () => [],
  rebalancePercent: () => undefined,
  replication: () => undefined,
  laggingPartitions: () => 0,
  raiseStatus: () => 'switching',
  ring: () => undefined,
};

function node(nodeId: string, role: TableNode['role'], status: TableNode['status']): TableNode {
  const endpoints = { host: '127.0.0.1', respPort: role === 'gateway' ? 6379 : 0, httpPort: 0, adminPort: 6380 };
  return { nodeId, role, incarnation: 1, softwareVersion: '0.1.0', endpoints, zone: 'a', weight: 1, status };
}

/**
 * Four partitions. `s1` leads three, of which one is moving to `s2` and one has an extra owner. `s2` leads one and is
 * down.
 */
function routingTable(): RoutingTable {
  const partition = (owner: number, movingTo: number = NO_NODE) => ({
    ...settledPartition(3, [owner]),
    ...(movingTo === NO_NODE ? {} : { movingTo, movingFrom: owner, moveId: 7 }),
  });
  return new RoutingTable({
    featureLevel: FEATURE_LEVEL,
    clusterId: 'c1',
    clusterName: 'test',
    hashSeed: 1,
    tableVersion: 7,
    partitions: [
      partition(1),
      { ...settledPartition(3, [2, 1]), primary: 1, outgoing: [2] },
      partition(1, 2),
      partition(2),
    ],
    nodes: [node('gw-1', 'gateway', 'up'), node('s1', 'storage-node', 'up'), node('s2', 'storage-node', 'down')],
    stores: [
      { id: 0, ...storeFromPreset('general', { name: 'default', memoryLimitBytes: 1_000_000 }) },
      { id: 1, ...storeFromPreset('session', { name: 'sessions', memoryLimitBytes: 5_000_000, defaultTtlMs: 60_000 }) },
    ],
    settings: [],
  });
}

/** Returns the report of two storage nodes for a store. */
function storeReport(store: string): string {
  const common = { hits: 3, misses: 1, filter_shards: 2 };
  const first = { items: 2, filter_items: 4, filter_built_permille: 2_000, filter_ready_shards: 2, filter_absent: 5 };
  const second = { items: 5, filter_items: 5, filter_built_permille: 1_000, filter_ready_shards: 1, filter_absent: 0 };
  const node = (name: string, values: Readonly<Record<string, number>>): string => {
    const pairs = Object.entries(values).map(([field, value]) => `+${field}\r\n:${value}\r\n`);
    return `*2\r\n+${name}\r\n*1\r\n*3\r\n+${store}\r\n*${2 * pairs.length}\r\n${pairs.join('')}*0\r\n`;
  };
  return `*2\r\n${node('s1', { ...common, ...first })}${node('s2', { ...common, ...second, filter_rate_ppm: 60_000 })}`;
}
