/** Storage nodes on a bus that the test controls. The test acts as their coordinator and gateway. */
import {
  type ClusterTable,
  encodeClusterTable,
  encodePingReply,
  FEATURE_LEVEL,
  NO_NODE,
  settledPartition,
  storeFromPreset,
  type TableSetting,
  type TableStore,
} from '#libs/control/cluster';
import { ALL_COMMANDS, CommandTable, type StorageCommand } from '#libs/commands';
import { ByteWriter, latin1Text, SLOT_COUNT, slotOfKey, utf8Bytes } from '#libs/foundation/kernel';
import type { Codec, Disk, OrderedStores, TimerHandle, Timers } from '#libs/foundation/ports';
import { encodeCommand } from '#libs/protocol/resp';
import {
  CollectingLogger,
  CollectingTelemetry,
  type ManualBus,
  ManualNetwork,
  SeededRng,
} from '#libs/testing/test-ports';
import {
  appendOperation,
  beginOperationsFrame,
  decodePartAck,
  encodePartAck,
  finishOperationsFrame,
  type OperationFlow,
  FRAME_TYPES,
  PartAssembler,
  type PartitionRoute,
  PartSender,
  readFrameType,
  OPERATION_FLAGS,
  RepliesReader,
  REPLY_STATUS,
  subjectsOf,
  type Ticket,
} from '#libs/protocol/wire';
import { forcedCompression } from '../../../../test/support/forced-compression.js';
import { SHARED_SCRIPTS } from '../../../../test/support/shared-scripts.js';
import { STORAGE_DEFAULTS, StorageHost, type StorageOptions } from './index.js';
import { FakeJetStream } from './subscribers/change-feed/fake-jetstream.support.spec.js';
import { GATEWAY_LEASE_MS } from './leases/key-leases.js';

export const SUBJECTS = subjectsOf('t');
export const MIB = 1024 * 1024;

export const DEFAULT_STORE: TableStore = {
  id: 0,
  ...storeFromPreset('general', { name: 'default', memoryLimitBytes: 64 * MIB }),
};

export interface PartitionPlan {
  readonly owner?: string;
  readonly epoch?: number;
  readonly movingTo?: string | undefined;
  readonly moveId?: number;
  /** The owner that the target replaces. If unset, the target becomes an additional owner. */
  readonly replaces?: string | undefined;
  /** Several owners instead of a sole one. `owner` is then the primary. */
  readonly owners?: readonly string[];
  readonly outgoing?: readonly string[];
}

export interface TestOperation {
  readonly command: readonly (string | Uint8Array)[];
  readonly partition?: number;
  readonly epoch?: number;
  readonly generation?: number;
  readonly database?: number;
  readonly store?: number;
  readonly flags?: number;
  readonly flow?: OperationFlow;
  readonly ticket?: Ticket;
  readonly trace?: Uint8Array;
  readonly routes?: readonly PartitionRoute[];
  readonly commandId?: number;
  /** Replaces the encoded command. */
  readonly bytes?: Uint8Array;
}

export class StorageBench {
  readonly network: ManualNetwork;
  readonly logger = new CollectingLogger();
  readonly jetStream = new FakeJetStream(
    () => this.time.wallMs(),
    (action) => void this.time.after(0, action),
  );
  readonly telemetry = new CollectingTelemetry();
  readonly hosts = new Map<string, StorageHost>();
  readonly buses = new Map<string, ManualBus>();
  readonly startErrors: Error[] = [];
  private readonly connections = new Map<string, readonly ManualBus[]>();
  private readonly ends = new Map<string, () => void>();
  readonly coordinator: ManualBus;
  stores: readonly TableStore[] = [DEFAULT_STORE];
  /** The cluster-wide settings that were changed at runtime. */
  settings: readonly TableSetting[] = [];
  users: ClusterTable['users'];
  /** The codec of nodes that start from now on. Without one, they compress nothing. */
  codec: Codec | undefined = undefined;
  /** The time for which the nodes have been idle. */
  idleMs = 0;
  tableVersion = 0;
  readonly partitions: {
    owner: string;
    owners: readonly string[];
    outgoing: readonly string[];
    epoch: number;
    movingTo: string | undefined;
    moveId: number;
    replaces: string | undefined;
  }[];
  /** Commands that a test adds to the table. */
  readonly table: CommandTable;
  private readonly rng = new SeededRng();
  /** Called with each new process of a node, before recovery. */
  onProcess: (host: StorageHost) => void = () => undefined;

  constructor(
    readonly partitionCount = 4,
    maxPayloadBytes = MIB,
    extraCommands: readonly StorageCommand[] = [],
  ) {
    this.network = new ManualNetwork(undefined, maxPayloadBytes);
    this.coordinator = this.network.bus();
    this.table = new CommandTable([...ALL_COMMANDS, ...extraCommands]);
    this.partitions = Array.from({ length: partitionCount }, () => {
      return { owner: 's1', owners: [], outgoing: [], epoch: 1, movingTo: undefined, moveId: 0, replaces: undefined };
    });
  }

  get time() {
    return this.network.time;
  }

  /** `disk` holds the node's log, if the options enable persistence. `ordered` holds the disk tier of tiered stores. */
  node(nodeId: string, options: Partial<StorageOptions> = {}, disk?: Disk, ordered?: OrderedStores): StorageHost {
    const { network, time, logger, telemetry, rng } = this;
    const data = network.bus();
    const control = network.bus();
    const timers = new ProcessTimers(time);
    this.ends.set(nodeId, () => {
      timers.isOver = true;
      for (const bus of [data, control]) bus.setStatus('disconnected');
    });
    const processUsage = { rssBytes: () => 300 * MIB, cpuMs: () => 1_234 };
    const ports = {
      control,
      data,
      streams: this.jetStream.through(data),
      clock: {
        wallMs: () => time.wallMs() + (this.aheadMs.get(nodeId) ?? 0),
        monotonicMs: () => time.monotonicMs(),
        idleMs: () => this.idleMs,
      },
      timers,
      rng,
      processUsage,
      logger,
      telemetry,
      scripts: SHARED_SCRIPTS,
      codec: this.codec,
      ...(disk !== undefined && { disk }),
      ...(ordered !== undefined && { ordered }),
      ...forcedCompression().ports,
    };
    const identity = {
      cluster: 't',
      nodeId,
      softwareVersion: '0',
      advertise: { host: 'h', adminPort: 0 },
      zone: '',
      weight: 1,
      ...forcedCompression().options,
    };
    const host = new StorageHost(ports, { ...STORAGE_DEFAULTS, ...identity, ...options }, this.table);
    this.hosts.set(nodeId, host);
    this.connections.set(nodeId, [data, control]);
    this.buses.set(nodeId, data);
    this.onProcess(host);
    host.recover((error) => {
      if (error === undefined) host.start();
      else this.startErrors.push(error);
    });
    network.settle();
    return host;
  }

  /** Ends a node's process abruptly. */
  kill(nodeId: string): void {
    this.ends.get(nodeId)?.();
  }

  /** Disconnects the node from all others, or reconnects it. */
  setReachable(nodeId: string, isReachable: boolean): void {
    for (const bus of this.connections.get(nodeId) ?? []) bus.setStatus(isReachable ? 'connected' : 'disconnected');
  }

  /** Whether the node has been killed or disconnected. */
  isSilent(nodeId: string): boolean {
    return this.connections.get(nodeId)?.every((bus) => bus.status === 'disconnected') === true;
  }

  gateway(nodeId = 's1', incarnation = 1, gatewayId = 'g1'): TestGateway {
    return new TestGateway(this, nodeId, incarnation, gatewayId);
  }

  /** Changes the plan of a partition. {@link publishTable} announces it. */
  plan(partition: number, plan: PartitionPlan): void {
    const { owner, epoch, movingTo, moveId, owners, outgoing } = plan;
    const current = this.partitions[partition];
    current.owners = owners ?? current.owners;
    current.outgoing = outgoing ?? current.outgoing;
    current.owner = owner ?? current.owner;
    current.epoch = epoch ?? current.epoch;
    current.movingTo = 'movingTo' in plan ? movingTo : current.movingTo;
    current.replaces = 'replaces' in plan ? plan.replaces : current.replaces;
    current.moveId = moveId ?? (current.movingTo === undefined ? 0 : current.moveId);
  }

  /** The nodes that tables mark as down. */
  readonly down = new Set<string>();
  /** By how much a node's clock is ahead. */
  readonly aheadMs = new Map<string, number>();

  private readonly coordinatorIds: string[] = [];

  /** Lists a leading coordinator in later tables. It answers pings, so a primary without its replicas is not cut off. */
  listCoordinator(): void {
    this.coordinatorIds.push('c1');
    this.coordinator.subscribe(SUBJECTS.ping('c1'), ({ replyTo }) => {
      const lag = { isLeader: true, partitions: 0, tableVersion: this.tableVersion };
      this.coordinator.publish(replyTo!, encodePingReply({ incarnation: 1, wallMs: 0, turnMs: 0, lag }));
    });
  }

  makeTable(incarnationOf = (nodeId: string) => this.hosts.get(nodeId)?.incarnation ?? 1): ClusterTable {
    const ids = [...this.hosts.keys()];
    return {
      featureLevel: FEATURE_LEVEL,
      clusterId: 'id-1',
      clusterName: 't',
      hashSeed: 7,
      tableVersion: ++this.tableVersion,
      partitions: this.partitions.map(({ owner, owners, outgoing, epoch, movingTo, moveId, replaces }) => {
        const indexesOf = (nodes: readonly string[]): number[] => nodes.map((node) => ids.indexOf(node));
        const partition = {
          ...settledPartition(epoch, ids.includes(owner) ? [ids.indexOf(owner)] : []),
          ...(owners.length > 0 && { owners: indexesOf(owners), primary: ids.indexOf(owner) }),
          outgoing: indexesOf(outgoing),
        };
        if (movingTo === undefined) return { ...partition, moveId };
        const place = replaces === undefined ? NO_NODE : ids.indexOf(replaces);
        const movingFrom = owners.length > 0 ? place : partition.primary;
        return { ...partition, movingTo: ids.indexOf(movingTo), movingFrom, moveId };
      }),
      nodes: [...ids, ...this.coordinatorIds].map((nodeId) => ({
        nodeId,
        role: ids.includes(nodeId) ? 'storage-node' : 'coordinator',
        incarnation: incarnationOf(nodeId),
        softwareVersion: '0',
        endpoints: { host: 'h', respPort: 0, httpPort: 0, adminPort: 0 },
        zone: '',
        weight: 1,
        status: this.down.has(nodeId) ? 'down' : 'up',
      })),
      stores: this.stores,
      settings: this.settings,
      users: this.users,
    };
  }

  /** Ends each node's wait for the gateways of an earlier primary, without moving the time. The bench's gateways take no leases. */
  endInheritedLeases(): void {
    for (const { nodeStores } of this.hosts.values())
      if (nodeStores.leases.inherited.size > 0) nodeStores.leases.tick(this.time.monotonicMs() + GATEWAY_LEASE_MS);
  }

  publishTable(incarnationOf?: (nodeId: string) => number): void {
    this.endInheritedLeases();
    this.coordinator.publish(SUBJECTS.table, encodeClusterTable(this.makeTable(incarnationOf)));
    this.network.settle();
  }

  partitionOf(key: string): number {
    const bytes = utf8Bytes(key);
    return Math.floor((slotOfKey(bytes, 0, bytes.length) * this.partitionCount) / SLOT_COUNT);
  }

  /** Returns the first of key0, key1, … that belongs to the partition. */
  keyIn(partition: number, from = 0): string {
    for (let i = from; ; i++) if (this.partitionOf(`key${i}`) === partition) return `key${i}`;
  }
}

/** Timers of one process, which end with it. */
class ProcessTimers implements Timers {
  isOver = false;

  constructor(private readonly timers: Timers) {}

  after(delayMs: number, callback: () => void): TimerHandle {
    return this.timers.after(delayMs, () => this.run(callback));
  }

  every(intervalMs: number, callback: () => void): TimerHandle {
    return this.timers.every(intervalMs, () => this.run(callback));
  }

  endOfTurn(callback: () => void): void {
    this.timers.endOfTurn(() => this.run(callback));
  }

  private run(callback: () => void): void {
    if (!this.isOver) callback();
  }
}

/** One gateway's link to one storage node. */
export class TestGateway {
  sequence = 0;
  tableVersion: number | undefined;
  /** The replies in order, as `status text`. The status is omitted if the operation was executed. */
  readonly replies: { readonly id: number; readonly text: string }[] = [];
  readonly sender: PartSender;
  private readonly assembler = new PartAssembler(64 * MIB);
  private readonly bus: ManualBus;
  private readonly reader = new RepliesReader();
  private readonly writer = new ByteWriter();
  private lastId = 0;

  constructor(
    private readonly bench: StorageBench,
    private readonly nodeId: string,
    readonly incarnation: number,
    private readonly gatewayId: string,
  ) {
    this.bus = bench.network.bus();
    this.bus.subscribe(SUBJECTS.allReplies(gatewayId), ({ payload, noResponders }) => {
      if (!noResponders) this.receive(payload);
    });
    this.sender = new PartSender(incarnation, this.bus.maxPayloadBytes, (message) => this.publish(message));
  }

  /** Sends operations in one frame and returns their ids. */
  post(...operations: (TestOperation | readonly string[])[]): number[] {
    const ids: number[] = [];
    this.sender.send(this.encode(operations, ids));
    return ids;
  }

  /** Sends operations in one frame and returns the replies in arrival order. */
  call(...operations: (TestOperation | readonly string[])[]): string[] {
    const before = this.replies.length;
    this.post(...operations);
    this.bench.network.settle();
    return this.replies.slice(before).map(({ text }) => text);
  }

  encode(operations: readonly (TestOperation | readonly string[])[], ids: number[] = []): Uint8Array {
    const { writer } = this;
    writer.reset();
    beginOperationsFrame(writer);
    for (const each of operations) {
      const operation: TestOperation = 'command' in each ? each : { command: each };
      ids.push(++this.lastId);
      this.append(writer, operation);
    }
    const version = this.tableVersion ?? this.bench.tableVersion;
    finishOperationsFrame(writer, this.incarnation, ++this.sequence, version, operations.length);
    return writer.toBytes();
  }

  publish(message: Uint8Array): boolean {
    this.bench.endInheritedLeases();
    const replyTo = SUBJECTS.replies(this.gatewayId, `${this.nodeId}.1`);
    return this.bus.publish(SUBJECTS.operations(this.nodeId), message, { replyTo });
  }

  private append(writer: ByteWriter, operation: TestOperation): void {
    const { bench } = this;
    const { command, database = 0, store = 0, flags = 0, flow, trace, routes, generation = 0 } = operation;
    const [name, key] = command
      .slice(0, 2)
      .map((part) => (typeof part === 'string' ? part : latin1Text(part, 0, part.length)));
    const partition = operation.partition ?? bench.partitionOf(key ?? '');
    const epoch = operation.epoch ?? bench.partitions[partition]?.epoch ?? 0;
    const commandId = operation.commandId ?? bench.table.byName(name)?.id ?? 0xffe;
    const buffer = operation.bytes ?? encodeCommand(command);
    const fields = {
      commandId,
      flags: operation.ticket === undefined ? flags : flags | OPERATION_FLAGS.ticketed,
      ticket: operation.ticket,
      database,
      storeId: store,
      flow,
      trace,
      buffer,
      offset: 0,
      length: buffer.length,
    };
    appendOperation(writer, fields, this.lastId, partition, epoch, generation, 2000, routes);
  }

  private receive(message: Uint8Array): void {
    const type = readFrameType(message);
    if (type === FRAME_TYPES.PART_ACK) {
      const { incarnation, messageId, index } = decodePartAck(message);
      this.sender.onAck(incarnation, messageId, index);
    } else if (type === FRAME_TYPES.PART) {
      const whole = this.assembler.accept(message);
      this.publish(encodePartAck(message));
      if (whole !== undefined) this.read(whole);
    } else this.read(message);
  }

  private read(frame: Uint8Array): void {
    const { reader } = this;
    reader.open(frame);
    if (reader.incarnation !== this.incarnation) return;
    while (reader.advance()) {
      const text = latin1Text(frame, reader.replyOffset, reader.replyLength);
      const status = (['moving', 'deferred'] as const).find((name) => reader.status === REPLY_STATUS[name]) ?? 'stale';
      this.replies.push({ id: reader.operationId, text: reader.status === REPLY_STATUS.executed ? text : status });
    }
  }
}

/** A node that serves every partition, and a gateway. */
export function oneNode(options: Partial<StorageOptions> = {}, partitionCount = 4, maxPayloadBytes = MIB) {
  const bench = new StorageBench(partitionCount, maxPayloadBytes);
  const host = bench.node('s1', options);
  bench.publishTable();
  return { bench, host, gateway: bench.gateway(), time: bench.time, network: bench.network };
}
