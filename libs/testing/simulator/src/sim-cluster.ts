/** A whole cluster in virtual time: its machines, network and clients, and the violations found in it. */
import {
  slotPrefixesOf,
  type ClusterTable,
  DEFAULT_STORE_ID,
  shareDecodedMessages,
  type TablePartition,
  isReachable,
  sharesOf,
} from '#libs/control/cluster';
import { EVENT_KINDS, EventReader, REMOVAL_CAUSES } from '#libs/data/events';
import { latin1Text, slotOfKey, partitionShift, utf8Bytes } from '#libs/foundation/kernel';
import { GATEWAY_DEFAULTS, type GatewayHost } from '#libs/hosts/gateway-host';
import { GATEWAY_LEASE_MS } from '#libs/hosts/storage-host';
import {
  coordinatorName,
  type ClusterSettings,
  DEFAULT_CLUSTER,
  gatewayName,
  requestTimeoutOf,
  storageName,
  hasSingles,
  pauseLimitsOf,
} from './cluster-settings.js';
import { EventQueue } from './event-queue.js';
import { History, type SplitTime } from './history.js';
import { Invariants } from './invariants.js';
import { type HistoryVerdict, verifyHistory } from './verify-history.js';
import { SimClient } from './sim-client.js';
import { SimConnection } from './sim-connection.js';
import { formatError, SimLog, type SimLogLine } from './sim-log.js';
import { type MachineRole, RESTART_AFTER_FAILURE_MS, type Sabotage, SimMachine } from './sim-machine.js';
import { SimNetwork } from './sim-network.js';
import { SimRng } from './sim-rng.js';
import { Trace } from './trace.js';

export interface SimClusterOptions {
  readonly seed: number;
  readonly settings?: Partial<ClusterSettings>;
  readonly sabotage?: Sabotage;
  readonly onLogLine?: (line: SimLogLine) => void;
  /** Called after each turn of a machine. If set, it replaces the periodic invariant check of all machines. */
  readonly onMachineTurn?: (machine: SimMachine) => void;
  /** Receives the event records of each storage node turn. */
  readonly onEvents?: (records: Uint8Array, length: number) => void;
}

/** The interval of the invariant checks. */
const CHECK_EVERY_MS = 5;
/** The gateway's sweep, its turns and the sockets' delays come on top of the deadline. */
const REPLY_MARGIN_MS = 100;
/** The requests of an attempt, each with a deadline of its own: run, prepare, commit and resolve. */
const COMMIT_STEPS = 4;

/** A transaction's last attempt starts within `lock_wait_ms`. After a failed attempt, it may also wait for a failover. */
function commitTimeOf(settings: ClusterSettings, gateway: GatewayHost | undefined): number {
  if (gateway?.routing === undefined || settings.consistency === 'ONE') return 0;
  const { lockWaitMs } = settings.locks ?? GATEWAY_DEFAULTS.transactions;
  const failoverMs = gateway.statistics.transactions.retries.failure > 0 ? pauseLimitsOf(settings).maxPauseMs : 0;
  return lockWaitMs + failoverMs + COMMIT_STEPS * requestTimeoutOf(settings);
}
const MAX_FINDINGS = 50;

export class SimCluster {
  readonly settings: ClusterSettings;
  readonly queue = new EventQueue();
  readonly trace = new Trace();
  readonly rng: SimRng;
  readonly log: SimLog;
  readonly network: SimNetwork;
  readonly history = new History();
  readonly invariants: Invariants;
  readonly findings: string[] = [];
  /** Number of times that a partition has changed its primary. */
  moves = 0;
  evictions = 0;
  readonly machines = new Map<string, SimMachine>();
  private readonly events = new EventReader();
  private connections = 0;
  private readonly clientsOf = new Map<string, Set<SimConnection<unknown>>>();

  constructor(options: SimClusterOptions) {
    shareDecodedMessages();
    this.settings = { ...DEFAULT_CLUSTER, ...options.settings };
    this.rng = new SimRng(options.seed);
    this.log = new SimLog(() => this.queue.nowMs, undefined, options.onLogLine);
    this.network = new SimNetwork(this.queue, this.rng.fork('network'), this.trace);
    this.invariants = new Invariants((text) => this.find(text), this.settings.coordinators);
    this.network.onPublished = (_from, subject, payload) => this.invariants.onPublished(subject, payload);
    const { coordinators, spareCoordinators, storageNodes, lateStorageNodes, gateways } = this.settings;
    for (let i = 0; i < coordinators + spareCoordinators; i++) this.add(coordinatorName(i), 'coordinator', options);
    for (let i = 0; i < storageNodes + lateStorageNodes; i++) this.add(storageName(i), 'storage-node', options);
    for (let i = 0; i < gateways; i++) this.add(gatewayName(i), 'gateway', options);
    if (options.onMachineTurn === undefined) this.watch();
  }

  machine(name: string): SimMachine {
    const machine = this.machines.get(name);
    if (machine === undefined) throw new RangeError(`there is no machine ${name}`);
    return machine;
  }

  of(role: MachineRole): SimMachine[] {
    return [...this.machines.values()].filter((machine) => machine.role === role);
  }

  /**
   * The coordinator that is an active leader. If there are several, the one with the highest term; undefined if there
   * is none.
   */
  get leader(): SimMachine | undefined {
    let newest: SimMachine | undefined;
    for (const machine of this.of('coordinator')) {
      if (machine.coordinator?.isLeading === true && termOf(machine) > termOf(newest)) newest = machine;
    }
    return newest;
  }

  /** Starts all machines within 50 ms, except the late storage nodes and the spare coordinators. */
  startAll(): void {
    const { coordinators, spareCoordinators, storageNodes, lateStorageNodes } = this.settings;
    const late = new Set([
      ...Array.from({ length: lateStorageNodes }, (_, i) => storageName(storageNodes + i)),
      ...Array.from({ length: spareCoordinators }, (_, i) => coordinatorName(coordinators + i)),
    ]);
    for (const machine of this.machines.values()) {
      if (!late.has(machine.name)) this.queue.after(this.rng.between(0, 50), () => machine.start());
    }
  }

  /** Crashes a machine's process. Keys that the crash may lose are marked as such in the history. */
  crash(name: string, power: 'kept' | 'lost' = 'kept'): void {
    const machine = this.machine(name);
    if (!machine.isUp) return;
    if (machine.role === 'storage-node') this.loseKeysOf(name);
    machine.crash(power);
    for (const connection of this.clientsOf.get(name) ?? []) connection.breakOff();
    this.clientsOf.delete(name);
  }

  /** Stops a machine's process cleanly, without a drain. Keys may be lost just as in a crash. */
  stop(name: string): void {
    const machine = this.machine(name);
    if (machine.role === 'storage-node' && machine.isUp) this.loseKeysOf(name);
    machine.stop(() => this.crash(name));
  }

  /** Stops a storage node as SIGTERM does: it first transfers its partitions, for as long as that can proceed. */
  drainAndStop(name: string): void {
    this.machine(name).drain(() => this.stop(name));
  }

  /** True when every gateway can reach a primary for every partition. */
  get isReady(): boolean {
    return this.of('gateway').every(({ gateway }) => gateway?.ready === true);
  }

  /** Runs until the condition holds. Returns false if it does not hold within `limitMs`. */
  runUntil(condition: () => boolean, limitMs = 10_000): boolean {
    const endMs = this.queue.nowMs + limitMs;
    while (!condition()) {
      if (this.queue.nowMs >= endMs) return false;
      this.queue.runFor(1);
    }
    return true;
  }

  /** Connects a new client to a gateway. Returns undefined if that gateway is down. */
  connect(gateway: string, onClosed: () => void = () => undefined): SimClient | undefined {
    const machine = this.machine(gateway);
    const { process, sockets } = machine;
    if (process === undefined || sockets === undefined) return undefined;
    const id = ++this.connections;
    const client = new SimClient(id, {
      queue: this.queue,
      history: this.history,
      level: this.settings.consistency,
      replyWithinMs: requestTimeoutOf(this.settings) + REPLY_MARGIN_MS,
      commitWithinMs: () => commitTimeOf(this.settings, machine.gateway),
      failovers: {
        maxMs: pauseLimitsOf(this.settings).maxPauseMs,
        extensions: () => machine.gateway?.['parts'].router.failover.restarts ?? 0,
      },
      flowId: (): number => connection.session?.flow.id ?? 0,
      gatewayPausedMs: () => this.machine(gateway).excusedMs,
      tableVersion: () => machine.gateway?.routing?.tableVersion ?? 0,
      switches: () => machine.gateway?.routing?.switchesOf(DEFAULT_STORE_ID) ?? 0,
      onFinding: (text) => this.find(text),
      onClosed,
    });
    const connection = new SimConnection(process, sockets, this.rng.fork(`connection ${id}`), 10_000 + id, client);
    client.attach(connection);
    const open = this.clientsOf.get(gateway) ?? new Set();
    open.add(connection as SimConnection<unknown>);
    this.clientsOf.set(gateway, open);
    return client;
  }

  /** Returns the partition of a key in the default store. */
  partitionOf(key: string): number {
    const bytes = utf8Bytes(key);
    const store = this.invariants.durableTable?.stores.find(({ id }) => id === DEFAULT_STORE_ID);
    return (
      slotOfKey(bytes, 0, bytes.length, store && slotPrefixesOf(store)) >>> partitionShift(this.settings.partitionCount)
    );
  }

  /** Returns the id of the key's primary according to the durable cluster table. */
  primaryOf(key: string): string {
    const table = this.invariants.durableTable;
    const owner = table?.partitions[this.partitionOf(key)].primary;
    return owner === undefined || table === undefined ? '' : table.nodes[owner].nodeId;
  }

  find(text: string): void {
    if (this.findings.length >= MAX_FINDINGS || this.findings.includes(text)) return;
    this.findings.push(text);
    this.log.add('sim', 'ERROR', 'LIFECYCLE', `FOUND: ${text}`, {});
  }

  /** The keys that clients use, so that a crash can be marked in their histories. */
  readonly keys = new Set<string>();
  /** The subset of `keys` that have a single replica, which is persisted across restarts of its node. */
  readonly singleKeys = new Set<string>();

  private add(name: string, role: MachineRole, options: SimClusterOptions): void {
    const { queue, trace, log, network, settings } = this;
    const machine = new SimMachine(name, role, {
      queue,
      trace,
      log,
      network,
      settings,
      rng: this.rng,
      sabotage: options.sabotage ?? {},
      ...(options.onMachineTurn !== undefined && { onMachineTurn: options.onMachineTurn }),
      onThrow: (process, error) => this.find(`${process} threw: ${formatError(error)}`),
      onDurableTable: (table) => this.follow(table),
      onLongTurn: (durationMs) =>
        this.of('gateway').forEach((gateway) => gateway.excuseWork(durationMs, network.longestDelayMs)),
      onLongTransaction: (workingMs) =>
        this.of('gateway').forEach((gateway) => gateway.excuseWork(workingMs, network.longestDelayMs, workingMs)),
      onIdLost: (ended) => {
        this.crash(ended.name);
        this.queue.after(RESTART_AFTER_FAILURE_MS, () => ended.start());
      },
      onEvents: (records, length) => {
        this.noteEvictions(records, length);
        options.onEvents?.(records, length);
      },
    });
    this.machines.set(name, machine);
  }

  /**
   * Marks the keys of a node's current and incoming partitions as possibly lost, unless enough other nodes have the
   * acknowledged writes.
   */
  private loseKeysOf(name: string): void {
    const table = this.invariants.durableTable;
    if (table === undefined) return;
    const index = table.nodes.findIndex((node) => node.nodeId === name);
    for (const key of this.keys) {
      const partition = table.partitions[this.partitionOf(key)];
      if (index >= 0 && this.mayLose(partition, index, table))
        this.history.lose(key, this.queue.nowMs, GATEWAY_LEASE_MS);
    }
  }

  /**
   * A write acknowledged above ONE survives the loss of a node as long as a majority of its owners, or of their disks,
   * survives.
   */
  private mayLose({ owners, primary, movingTo }: TablePartition, index: number, { nodes }: ClusterTable): boolean {
    const { consistency, storageSync } = this.settings;
    if (consistency === 'ONE') return primary === index || movingTo === index;
    if (storageSync !== undefined) return false;
    const left = owners.filter((owner) => owner !== index && this.machines.get(nodes[owner].nodeId)?.isUp === true);
    return left.length * 2 <= owners.length;
  }

  /** Checks the history for linearizability. Skips the check at ONE with several replicas, which allows stale reads. */
  verify(maxSteps?: number): HistoryVerdict {
    const { consistency, replicas } = this.settings;
    if (consistency === 'ONE' && replicas > 1) return { violations: [], undecidedKeys: [] };
    return verifyHistory(this.history, maxSteps);
  }

  /** At ONE, an eviction event explains why a client finds a key of the store `default` missing. No other store may evict a checked key. */
  private noteEvictions(records: Uint8Array, length: number): void {
    const { events } = this;
    events.open(records, 0, length);
    while (events.advance()) {
      if (events.kind !== EVENT_KINDS.entryRemoved || events.detail !== REMOVAL_CAUSES.evicted) continue;
      this.evictions++;
      const key = latin1Text(records, events.bodyOffset + 1, events.bodyLength - 1);
      const mayEvict = events.storeId === DEFAULT_STORE_ID && this.settings.consistency === 'ONE';
      if (mayEvict && this.keys.has(key)) this.history.lose(key, this.queue.nowMs);
    }
  }

  private follow(table: ClusterTable): void {
    const before = this.invariants.durableTable;
    this.invariants.onDurableTable(table);
    if (before === undefined || table.tableVersion <= before.tableVersion) return;
    this.noteForgotten(before, table);
    const primary = ({ nodes, partitions }: ClusterTable, partition: number): string =>
      nodes[partitions[partition].primary].nodeId;
    table.partitions.forEach((_, partition) => {
      if (primary(before, partition) !== primary(table, partition)) this.moves++;
    });
  }

  /**
   * Forgetting a node gives up the data that only it holds. If the node is alive but cut off, it keeps serving the
   * clients on its side of the network partition until it learns that it was forgotten.
   */
  private noteForgotten(before: ClusterTable, table: ClusterTable): void {
    if (!hasSingles(this.settings)) return;
    for (const { nodeId, status } of before.nodes) {
      if (isReachable(status) || sharesOf(table, nodeId) > 0) continue;
      const isGivenUp = before.partitions.map(({ owners }) => before.nodes[owners[0]].nodeId === nodeId);
      if (!isGivenUp.includes(true)) continue;
      const concerns = (key: string): boolean => this.singleKeys.has(key) && isGivenUp[this.partitionOf(key)];
      const { tableVersion } = table;
      const time = { fromMs: this.queue.nowMs, untilMs: Infinity, tableVersion, concerns };
      for (const key of this.singleKeys) if (concerns(key)) this.history.lose(key, time.fromMs, GATEWAY_LEASE_MS);
      this.history.splits.push(time);
      this.endSplit(time, this.machine(nodeId));
    }
  }

  /** Ends a split when the forgotten node's process has ended, or has the table that says so. */
  private endSplit(time: SplitTime, machine: SimMachine): void {
    const { process } = machine;
    const poll = (): void => {
      const known = machine.storageNode?.routing?.tableVersion ?? 0;
      if (process === undefined || machine.process !== process || known >= time.tableVersion)
        time.untilMs = this.queue.nowMs;
      else this.queue.after(CHECK_EVERY_MS, poll);
    };
    poll();
  }

  private watch(): void {
    this.invariants.check(this.machines.values());
    this.queue.after(CHECK_EVERY_MS, () => this.watch());
  }
}

function termOf(machine: SimMachine | undefined): number {
  return machine?.coordinator?.raft?.status.term ?? 0;
}
