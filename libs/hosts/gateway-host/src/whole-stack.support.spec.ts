import { ALL_COMMANDS, CommandTable } from '#libs/commands';
import type { StoreDefinition } from '#libs/control/cluster';
import { CoordinatorHost } from '#libs/hosts/coordinator-host';
import { GatewayAnswers } from '#libs/hosts/script-host';
import { type DiskFault, MemoryDisk } from '#libs/testing/disk-memory';
import { MemoryOrderedStores } from '#libs/testing/ordered-memory';
import { type Bus, type Codec, type DiskSpace, NO_LONG_WORK } from '#libs/foundation/ports';
import { encodeCommand } from '#libs/protocol/resp';
import { SharedCalls } from '#libs/protocol/wire';
import { STORAGE_DEFAULTS, StorageHost, type StorageOptions } from '#libs/hosts/storage-host';
import {
  CollectingLogger,
  CollectingTelemetry,
  FakeSocket,
  type ManualBus,
  ManualNetwork,
  SeededRng,
} from '#libs/testing/test-ports';
import { forcedCompression } from '../../../../test/support/forced-compression.js';
import { SHARED_DIGESTS } from '../../../../test/support/shared-digests.js';
import { SHARED_SCRIPTS } from '../../../../test/support/shared-scripts.js';
import { NO_SETTINGS } from './context/settings-source.js';
import { GATEWAY_DEFAULTS, GatewayHost, type GatewayOptions } from './index.js';

const TABLE = new CommandTable(ALL_COMMANDS);

const NEED_SPACE = new Set(['append', 'writeFileAtomic']);

const plain = (bus: ManualBus): Bus => bus;

/**
 * Puts the first gateway of every cluster in one process with the storage node `s1`, until the spec file ends. The switch is an
 * environment variable because those are restored after each spec file, whereas the spec files of a worker share module state.
 */
export function useSharedCalls(): void {
  process.env.TEST_SHARED_CALLS = '1';
}

/** A coordinator, storage nodes and gateways on one bus. */
export class Cluster {
  readonly network: ManualNetwork;
  readonly logger = new CollectingLogger();
  readonly telemetry = new CollectingTelemetry({ monotonicMs: () => this.network.time.monotonicMs() });
  readonly storage = new Map<string, { readonly host: StorageHost; readonly buses: readonly ManualBus[] }>();
  readonly gateways = new Map<string, GatewayHost>();
  /** Injects faults into the disks of all storage nodes. */
  diskFault: DiskFault = () => undefined;
  private readonly disks = new Map<string, { readonly disk: MemoryDisk; readonly ordered: MemoryOrderedStores }>();
  /** Storage nodes whose disks are full. */
  readonly fullDisks = new Set<string>();
  private readonly gatewayBuses = new Map<string, readonly ManualBus[]>();
  private readonly coordinatorBus: ManualBus;
  private readonly rng = new SeededRng();
  private pausedDiskWork: (() => void)[] | undefined;
  private readonly isKept: boolean;
  private readonly codec: Codec | undefined;
  private readonly diskSpace: DiskSpace | undefined;
  /** For each node, returns its ordered stores as a new process finds them. */
  private readonly reopeners = new Map<string, () => MemoryOrderedStores>();
  /** Connects the gateways to the target of MIGRATE. By default, no connection can be made. */
  dial = (_target, events) => {
    this.network.time.endOfTurn(() => events.onClose());
    return { write: () => undefined, destroy: () => undefined };
  };
  /** Links the storage nodes to a standalone gateway. */
  private readonly gatewayAnswers = new GatewayAnswers();
  private readonly isStandalone: boolean;
  private readonly sharedCalls: SharedCalls | undefined;
  /** The configuration of the gateways that are added from now on. */
  settings = NO_SETTINGS;
  /** Takes the declared work of the members that are added from now on. */
  longWork = NO_LONG_WORK;
  readonly startErrors: string[] = [];
  private readonly storageScripts: typeof SHARED_SCRIPTS;
  private readonly connect: (bus: ManualBus) => Bus;

  /** With `isKept`, the storage nodes have disks and persist their changes. `connect` creates data connections. */
  constructor({
    nodes = 3,
    expectedNodes = undefined as number | undefined,
    partitionCount = 16,
    maxPayloadBytes = 1024 * 1024,
    isKept = false,
    isStandalone = false,
    connect = plain,
    isTraced = false,
    sharesCalls = process.env.TEST_SHARED_CALLS === '1',
    stores = undefined as StoreDefinition[] | undefined,
    storageScripts = SHARED_SCRIPTS,
    codec = undefined as Codec | undefined,
    diskSpace = undefined as DiskSpace | undefined,
    storage = {} as Partial<StorageOptions>,
    coordinator: coordinatorOptions = {},
  } = {}) {
    this.isKept = isKept;
    this.codec = codec;
    this.diskSpace = diskSpace;
    this.isStandalone = isStandalone;
    this.sharedCalls = sharesCalls ? new SharedCalls() : undefined;
    this.storageScripts = storageScripts;
    this.telemetry.enabled = isTraced;
    this.connect = connect;
    this.network = new ManualNetwork(undefined, maxPayloadBytes);
    const { time } = this.network;
    this.coordinatorBus = this.network.bus();
    const coordinator = new CoordinatorHost({
      bus: this.coordinatorBus,
      disk: new MemoryDisk({ runLater: (callback) => time.endOfTurn(callback) }),
      clock: time,
      timers: time,
      rng: this.rng,
      logger: this.logger,
      telemetry: this.telemetry,
      options: {
        cluster: 't',
        nodeId: 'c1',
        expectedStorageNodes: expectedNodes ?? nodes,
        partitionCount,
        rebalanceDelayMs: 100,
        ...(stores && { stores }),
        ...coordinatorOptions,
      },
    });
    coordinator.bindToBus();
    coordinator.start((error) => expect(error).toBeUndefined());
    for (let i = 1; i <= nodes; i++) this.addStorage(`s${i}`, storage);
  }

  private ports() {
    const { network, logger, telemetry, rng } = this;
    const buses = [network.bus(), network.bus()];
    const { time } = network;
    return {
      buses,
      ports: {
        control: buses[0],
        data: this.connect(buses[1]),
        clock: time,
        timers: time,
        rng,
        logger,
        telemetry,
        scripts: SHARED_SCRIPTS,
        longWork: this.longWork,
      },
    };
  }

  /** A node that existed before gets its old disks back. */
  addStorage(nodeId: string, options: Partial<StorageOptions> = {}): StorageHost {
    const { ports, buses } = this.ports();
    const identity = {
      cluster: 't',
      nodeId,
      softwareVersion: '0',
      advertise: { host: 'h', adminPort: 0 },
      zone: '',
      weight: 1,
    };
    const runLater = (turn: () => void): void => {
      if (this.pausedDiskWork === undefined) this.network.time.endOfTurn(turn);
      else this.pausedDiskWork.push(turn);
    };
    const contents = new Map();
    const reopen = this.reopeners.get(nodeId) ?? (() => new MemoryOrderedStores({ runLater, contents }));
    this.reopeners.set(nodeId, reopen);
    const disks = this.disks.get(nodeId) ?? {
      disk: new MemoryDisk({
        runLater,
        fault: (operation, path) =>
          this.fullDisks.has(nodeId) && NEED_SPACE.has(operation) ? 'no-space' : this.diskFault(operation, path),
      }),
      ordered: reopen(),
    };
    this.disks.set(nodeId, disks);
    const persistence = { sync: 'everysec', segmentBytes: 2 ** 20, checkpointBytes: 2 ** 26 } as const;
    const kept = this.isKept ? { persistence } : {};
    const host = new StorageHost(
      {
        ...ports,
        ...(this.isKept && disks),
        digests: SHARED_DIGESTS,
        codec: this.codec,
        diskSpace: this.diskSpace,
        ...forcedCompression().ports,
        scripts: this.storageScripts,
        gatewayAnswers: this.gatewayAnswers,
        sharedCalls: nodeId === 's1' ? this.sharedCalls : undefined,
      },
      {
        ...STORAGE_DEFAULTS,
        ...identity,
        ...forcedCompression().options,
        ...kept,
        isStandalone: this.isStandalone,
        ...options,
      },
      TABLE,
    );
    this.storage.set(nodeId, { host, buses });
    host.recover((error) => {
      if (error !== undefined) this.startErrors.push(error.message);
      host.start();
    });
    if (this.isKept) this.network.settle();
    return host;
  }

  addGateway(nodeId = 'g1', options: Partial<GatewayOptions> = {}): GatewayHost {
    const { ports, buses } = this.ports();
    this.gatewayBuses.set(nodeId, buses);
    const identity = {
      cluster: 't',
      nodeId,
      mode: 'cluster' as const,
      softwareVersion: '0',
      advertise: { host: '127.0.0.1', respPort: 6379, httpPort: 0, adminPort: 0 },
      zone: '',
      users: new Map<string, string>(),
      // Otherwise a spec of transactions across partitions would soon have none.
      gathersQueues: false,
    };
    const gatewayAnswers = options.mode === 'standalone' ? this.gatewayAnswers : undefined;
    const gateway = new GatewayHost(
      {
        ...ports,
        gatewayAnswers,
        settings: this.settings,
        sharedCalls: this.gateways.size === 0 ? this.sharedCalls : undefined,
        dialer: { connect: (...call) => this.dial(...call) },
      },
      { ...GATEWAY_DEFAULTS, ...identity, ...options },
      TABLE,
    );
    this.gateways.set(nodeId, gateway);
    gateway.start();
    return gateway;
  }

  /** Stops a storage node, and releases the locks on its files. */
  stopStorage(nodeId: string): void {
    this.cutOff(nodeId, true);
    this.storage.get(nodeId)!.host.stop(() => undefined);
    this.advance(100);
    this.disks.set(nodeId, { disk: this.disks.get(nodeId)!.disk, ordered: this.reopeners.get(nodeId)!() });
  }

  diskOf(nodeId: string): MemoryDisk {
    return this.disks.get(nodeId)!.disk;
  }

  /** The disks of the storage nodes finish nothing until {@link resumeDisks}. */
  pauseDisks(): void {
    this.pausedDiskWork = [];
  }

  /** Delays the opening of a node's history until the returned function is called. */
  holdHistoryDisk(nodeId: string): () => void {
    const { ordered } = this.disks.get(nodeId)!;
    const open = ordered.open.bind(ordered);
    const held: Parameters<typeof open>[] = [];
    ordered.open = (...call) => void held.push(call);
    return () => {
      ordered.open = open;
      for (const call of held) open(...call);
    };
  }

  /** Finishes the disk work that has been requested so far. The disks stay paused. */
  stepDisks(): void {
    for (const turn of this.pausedDiskWork?.splice(0) ?? []) this.network.time.endOfTurn(turn);
    this.network.settle();
  }

  resumeDisks(): void {
    for (const turn of this.pausedDiskWork ?? []) this.network.time.endOfTurn(turn);
    this.pausedDiskWork = undefined;
    this.network.settle();
  }

  advance(ms: number): void {
    this.network.time.advance(ms);
  }

  client(gatewayId = 'g1') {
    const gateway = this.gateways.get(gatewayId) as GatewayHost;
    const socket = new FakeSocket();
    const session = gateway.sockets.onConnect(socket);
    const post = (...commands: (string | readonly string[])[]): void => {
      const chunks = commands.map((command) =>
        encodeCommand(typeof command === 'string' ? command.split(' ') : command),
      );
      gateway.sockets.onData(session, Buffer.concat(chunks));
    };
    const call = (...commands: (string | readonly string[])[]): string => {
      post(...commands);
      this.network.settle();
      return socket.take();
    };
    return { session, socket, post, call };
  }

  /** How many partitions each storage node serves. */
  get shares(): number[] {
    const gateway = this.gateways.get('g1');
    const routing = gateway?.routing;
    return [...this.storage.keys()].map((nodeId) => {
      const index = routing?.nodeIndexOf(nodeId) ?? -1;
      return index < 0 ? 0 : (routing?.partitionsOf(index).length ?? 0);
    });
  }

  /** The connection over which a gateway receives cluster tables. */
  controlBusOf(gatewayId: string): ManualBus {
    return (this.gatewayBuses.get(gatewayId) as readonly ManualBus[])[0];
  }

  /** Breaks or restores the connections of a storage node, a gateway or the coordinator `c1`. */
  cutOff(nodeId: string, isCut: boolean): void {
    const buses =
      nodeId === 'c1' ? [this.coordinatorBus] : (this.storage.get(nodeId)?.buses ?? this.gatewayBuses.get(nodeId));
    for (const bus of buses ?? []) bus.setStatus(isCut ? 'disconnected' : 'connected');
  }
}

export function formed(options?: ConstructorParameters<typeof Cluster>[0]): Cluster {
  const cluster = new Cluster(options);
  cluster.addGateway();
  cluster.advance(2000);
  expect(cluster.gateways.get('g1')?.unreadyReasons()).toEqual([]);
  return cluster;
}

export function manyKeys(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `key:${i}`);
}
