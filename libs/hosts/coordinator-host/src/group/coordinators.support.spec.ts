/**
 * Several coordinators on one network, each with its own disk. The test simulates storage nodes by sending heartbeats.
 */
import {
  decodeEventsReply,
  encodeEventsRequest,
  encodeTableRequest,
  encodeHeartbeat,
  FEATURE_LEVEL,
  NO_STATS,
  type AnyEventNotice,
  type ChangeReply,
  type ClusterChange,
  type ClusterTable,
  type Heartbeat,
} from '#libs/control/cluster';
import { MemoryDisk } from '#libs/testing/disk-memory';
import {
  CollectingLogger,
  CollectingTelemetry,
  ManualNetwork,
  SeededRng,
  type ManualBus,
} from '#libs/testing/test-ports';
import { subjectsOf } from '#libs/protocol/wire';
import { CoordinatorHost } from '../coordinator-host.js';
import type { CoordinatorOptions } from '../context/options.js';

export const SUBJECTS = subjectsOf('test');
export const NAMES = ['c1', 'c2', 'c3'];

interface Machine {
  readonly host: CoordinatorHost;
  readonly bus: ManualBus;
  readonly logger: CollectingLogger;
}

export class Coordinators {
  readonly network = new ManualNetwork();
  /** Coordinators that start while it is enabled record their spans. */
  readonly telemetry = new CollectingTelemetry(this.network.time);
  /** The heartbeat that {@link run} sends. */
  storageNode: Heartbeat;
  readonly failures: string[] = [];
  private readonly disks = new Map<string, MemoryDisk>();
  /** By node, the disk operations that wait. */
  private readonly hungDisks = new Map<string, (() => void)[]>();
  private readonly machines = new Map<string, Machine>();
  private readonly rng = new SeededRng();
  private readonly outside = this.network.bus();
  private requests = 0;

  constructor(private readonly options: Partial<CoordinatorOptions> = {}) {
    this.storageNode = { ...STORAGE_NODE, featureLevel: options.featureLevel ?? FEATURE_LEVEL };
  }

  start(nodeId: string, options: Partial<CoordinatorOptions> = {}): CoordinatorHost {
    const { time } = this.network;
    const disk =
      this.disks.get(nodeId) ??
      new MemoryDisk({ runLater: (turn) => void (this.hungDisks.get(nodeId)?.push(turn) ?? time.endOfTurn(turn)) });
    this.disks.set(nodeId, disk);
    const bus = this.network.bus();
    const logger = new CollectingLogger();
    const identity = { cluster: 'test', nodeId, coordinators: NAMES, partitionCount: 16, expectedStorageNodes: 1 };
    const host = new CoordinatorHost({
      bus,
      disk,
      clock: time,
      timers: time,
      rng: this.rng,
      logger,
      telemetry: this.telemetry,
      options: { ...identity, ...this.options, ...options },
    });
    host.onFailed = (error) => this.failures.push(error.message);
    this.machines.set(nodeId, { host, bus, logger });
    host.bindToBus();
    host.start((error) => error === undefined || this.failures.push(error.message));
    this.network.settle();
    return host;
  }

  /** Runs all three coordinators and a storage node until all three are voters and have the table. */
  formed(): this {
    for (const nodeId of NAMES) this.start(nodeId);
    this.until(() => this.leader?.raft?.status.configuration.voters.length === NAMES.length);
    this.until(() => NAMES.every((nodeId) => this.host(nodeId).clusterTable()?.nodes.length === 4));
    return this;
  }

  host(nodeId: string): CoordinatorHost {
    return this.machine(nodeId).host;
  }

  logOf(nodeId: string): CollectingLogger {
    return this.machine(nodeId).logger;
  }

  /** Kills the process without notifying the others. Its disk is kept. */
  kill(nodeId: string): void {
    const { host, bus } = this.machine(nodeId);
    bus.setStatus('disconnected');
    host.stop(() => undefined);
    this.machines.delete(nodeId);
    this.network.settle();
  }

  /** Flips a bit near the end of a stopped coordinator's log. */
  damageLog(nodeId: string): void {
    const disk = this.disks.get(nodeId) as MemoryDisk;
    const path = 'coordinator/raft/log-0000000000000001.seg';
    disk.readFile(path, (_, bytes) => {
      const at = Math.floor(bytes.length * 0.8);
      disk.writeFileAtomic(path, bytes.with(at, bytes[at] ^ 1), () => undefined);
    });
    this.network.settle();
  }

  /** No operation of the disk completes until the returned function is called. */
  hangDisk(nodeId: string): () => void {
    const waiting: (() => void)[] = [];
    this.hungDisks.set(nodeId, waiting);
    return () => {
      this.hungDisks.delete(nodeId);
      for (const turn of waiting) this.network.time.endOfTurn(turn);
    };
  }

  wipe(nodeId: string): void {
    this.disks.delete(nodeId);
  }

  /** Cuts a coordinator off, or connects it again. */
  cut(nodeId: string, isCut: boolean): void {
    this.machine(nodeId).bus.setStatus(isCut ? 'disconnected' : 'connected');
  }

  get leader(): CoordinatorHost | undefined {
    return [...this.machines.values()].find(({ host, bus }) => host.isLeading && bus.status === 'connected')?.host;
  }

  get followers(): CoordinatorHost[] {
    return [...this.machines.values()].map(({ host }) => host).filter((host) => host !== this.leader);
  }

  /** Advances time while a storage node sends heartbeats with the given fields. */
  run(ms: number, fields: Partial<Heartbeat> = {}): void {
    for (let passed = 0; passed < ms; passed += 10) {
      if (passed % 100 === 0)
        this.outside.publish(SUBJECTS.heartbeat, encodeHeartbeat({ ...this.storageNode, ...fields }));
      this.network.time.advance(10);
      this.network.settle();
    }
  }

  /** Runs until the condition holds, and returns the elapsed time. */
  until(condition: () => boolean, limitMs = 10_000): number {
    for (let passed = 0; passed <= limitMs; passed += 10) {
      if (condition()) return passed;
      this.run(10);
    }
    throw new Error(`not within ${limitMs} ms: ${condition}`);
  }

  /** Sends the request to all coordinators. Replies are appended to the returned list. */
  change(...changes: ClusterChange[]): ChangeReply[] {
    return this.request(`r${++this.requests}`, ...changes);
  }

  request(requestId: string, ...changes: ClusterChange[]): ChangeReply[] {
    const replies: ChangeReply[] = [];
    const clusterId = [...this.machines.values()][0].host.clusterTable()?.clusterId ?? '';
    for (const { host, bus } of this.machines.values()) {
      if (bus.status !== 'connected') continue;
      host.change({ clusterId, requestId, changes }, (reply) => replies.push(reply));
    }
    this.network.settle();
    return replies;
  }

  /** Requests the events as a member of `clusterId`, or as a client without a cluster if it is empty. */
  events(nodeId: string, clusterId = ''): readonly AnyEventNotice[] {
    let notices: readonly AnyEventNotice[] = [];
    const request = encodeEventsRequest({ since: 1, limit: 1000, kinds: [], clusterId });
    this.host(nodeId).inbox.onEventsRequest(request, (bytes) => (notices = decodeEventsReply(bytes).notices));
    return notices;
  }

  /** Returns the length of the reply to a table request, or undefined if there is no reply. */
  tableBytes(nodeId: string, clusterId = ''): number | undefined {
    const request = encodeTableRequest({ nodeId: 'g1', tableVersion: 0, clusterId });
    return this.host(nodeId).inbox.onTableRequest(request)?.length;
  }

  table(nodeId: string): ClusterTable {
    return this.host(nodeId).clusterTable() as ClusterTable;
  }

  private machine(nodeId: string): Machine {
    const machine = this.machines.get(nodeId);
    if (machine === undefined) throw new Error(`${nodeId} does not run`);
    return machine;
  }
}

const STORAGE_NODE: Heartbeat = {
  featureLevel: FEATURE_LEVEL,
  cluster: 'test',
  nodeId: 's1',
  role: 'storage-node',
  incarnation: 7,
  softwareVersion: '1',
  endpoints: { host: 's1', respPort: 0, httpPort: 0, adminPort: 6380 },
  zone: '',
  weight: 1,
  tableVersion: 0,
  clusterId: '',
  state: 'ready',
  stats: NO_STATS,
  moves: [],
  capabilities: [],
};
