// A coordinator, a storage node and a gateway in memory, and connections to them that can inject faults.
import { Duplex } from 'node:stream';
import { ALL_COMMANDS, CommandTable } from '#libs/commands';
import { storeFromPreset } from '#libs/control/cluster';
import { DEFAULT_DATABASES } from '#libs/foundation/kernel';
import type { Codec } from '#libs/foundation/ports';
import { CoordinatorHost } from '#libs/hosts/coordinator-host';
import { GATEWAY_DEFAULTS, GatewayHost } from '#libs/hosts/gateway-host';
import { STORAGE_DEFAULTS, StorageHost } from '#libs/hosts/storage-host';
import { encodeCommand } from '#libs/protocol/resp';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { CollectingLogger, CollectingTelemetry, FakeSocket, ManualNetwork, SeededRng } from '#libs/testing/test-ports';
import type { Server } from '#libs/tools/client';
import type { Job } from '#libs/tools/keys';
import { SHARED_SCRIPTS } from '../support/shared-scripts.js';

const TABLE = new CommandTable(ALL_COMMANDS);
/** As on a real server, it does not evict. */
const DEFAULT_STORE = storeFromPreset('general', { name: 'default', policy: 'noeviction', memoryLimitBytes: 2 ** 30 });

export class Rig {
  /** Everything that the jobs have printed. */
  output = '';
  /** Sees each batch after it was executed, as Latin-1 text. Returns its replies, or undefined to drop the connection. */
  fault: (request: string, replies: string) => string | undefined = (_, replies) => replies;
  /** The RDB file that the storage node sees in its data folder. */
  rdbFile = (): string | undefined => undefined;
  /** The storage node's codec. */
  private readonly codec: Codec | undefined;
  readonly logger = new CollectingLogger();
  readonly interruption = new AbortController();
  readonly server: Server = { name: 'gateway:6379', connect: () => Promise.resolve(this.connect()) };
  private readonly network = new ManualNetwork();
  private readonly gateway: GatewayHost;
  private readonly startStorage: (disk: MemoryDisk | undefined) => () => void;
  private stopStorage: () => void;
  private readonly disk: MemoryDisk | undefined;

  constructor(
    mode: 'cluster' | 'standalone' = 'cluster',
    { isKept = false, databases = DEFAULT_DATABASES, codec = undefined as Codec | undefined } = {},
  ) {
    this.codec = codec;
    const { network } = this;
    const { time } = network;
    const telemetry = new CollectingTelemetry(time);
    const shared = { clock: time, timers: time, rng: new SeededRng(), logger: this.logger, telemetry };
    const ports = () => ({ ...shared, control: network.bus(), data: network.bus(), scripts: SHARED_SCRIPTS });
    const coordinator = new CoordinatorHost({
      ...shared,
      bus: network.bus(),
      disk: new MemoryDisk({ runLater: (callback) => time.endOfTurn(callback) }),
      options: {
        cluster: 't',
        nodeId: 'c1',
        expectedStorageNodes: 1,
        partitionCount: 4,
        stores: [DEFAULT_STORE],
        databases,
      },
    });
    coordinator.bindToBus();
    coordinator.start((error) => expect(error).toBeUndefined());
    const advertise = { host: '127.0.0.1', respPort: 6379, httpPort: 0, adminPort: 0 };
    const identity = { cluster: 't', softwareVersion: '0', advertise, zone: '' };
    this.startStorage = (disk) => {
      const own = ports();
      const persistence = { sync: 'always', segmentBytes: 2 ** 20, checkpointBytes: 2 ** 26 } as const;
      const settings = { ...STORAGE_DEFAULTS, ...identity, nodeId: 's1', weight: 1, ...(disk && { persistence }) };
      const storage = new StorageHost(
        { ...own, codec: this.codec, rdbFile: () => this.rdbFile(), ...(disk && { disk }) },
        settings,
        TABLE,
      );
      storage.recover(() => storage.start());
      return () => {
        for (const bus of [own.control, own.data]) bus.setStatus('disconnected');
        storage.stop(() => undefined);
      };
    };
    if (isKept) this.disk = new MemoryDisk({ runLater: (callback) => time.endOfTurn(callback) });
    this.stopStorage = this.startStorage(this.disk);
    const options = { ...GATEWAY_DEFAULTS, ...identity, nodeId: 'g1', mode, users: new Map() };
    this.gateway = new GatewayHost(ports(), options, TABLE);
    this.gateway.start();
    time.advance(2000);
  }

  get job(): Job {
    const print = (text: string): void => void (this.output += `${text}\n`);
    const ignore = (): void => undefined;
    const reporter = { begin: print, advance: ignore, status: print, end: ignore, result: print, warn: print };
    const { signal } = this.interruption;
    return { server: this.server, reporter, retryMs: 5_000, consistency: 'quorum', signal, interruption: signal };
  }

  get nowMs(): number {
    return this.network.time.wallMs();
  }

  advance(ms: number): void {
    this.network.time.advance(ms);
  }

  /** Restarts the storage node. It has its data again only with `isKept`. */
  restart(): void {
    this.stopStorage();
    this.advance(100);
    this.stopStorage = this.startStorage(this.disk);
    this.advance(6_000);
  }

  /** Runs commands on a new connection, and returns the reply to the last one. */
  call(...commands: (string | readonly (string | Uint8Array)[])[]): string {
    const exchange = this.open();
    return commands
      .map((words) => exchange(encodeCommand(typeof words === 'string' ? words.split(' ') : words)))
      .at(-1)!;
  }

  private open(stream?: Duplex): (request: Uint8Array) => string {
    const socket = new FakeSocket();
    const session = this.gateway.sockets.onConnect(socket);
    stream?.on('close', () => this.gateway.sockets.onClose(session));
    return (request) => {
      this.gateway.sockets.onData(session, new Uint8Array(request));
      this.network.settle();
      while (!session.isClosed && !this.gateway.isIdle(session)) this.advance(5);
      return socket.take();
    };
  }

  private connect(): Duplex {
    const socket: Duplex = new Duplex({
      read: () => undefined,
      write: (request: Buffer, _, done) => {
        const replies = this.fault(request.toString('latin1'), exchange(request));
        if (replies === undefined) socket.destroy();
        else socket.push(replies, 'latin1');
        done();
      },
    });
    const exchange = this.open(socket);
    return socket;
  }
}
