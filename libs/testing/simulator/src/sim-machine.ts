/**
 * A machine that runs one cluster process after another. Its disk and its clock error survive them. Each incarnation
 * runs the production host, with its own control and data connections and its own random generator.
 */
import { DiskReserve, ReservedDisk } from '#libs/durability/disk-reserve';
import { type BusyReport, type ClusterTable, FEATURE_LEVEL } from '#libs/control/cluster';
import { ALL_COMMANDS, CommandTable, hcTx } from '#libs/commands';
import { BusyReporter, DeadlineExtensions, SharedWork } from '#libs/hosts/cluster-member';
import { CoordinatorHost } from '#libs/hosts/coordinator-host';
import { GatewayHost, type GatewaySession } from '#libs/hosts/gateway-host';
import type { Bus, ClientSocketHandler, Disk, ScriptKind } from '#libs/foundation/ports';
import { StorageHost } from '#libs/hosts/storage-host';
import { DEFLATE_CODEC } from '#libs/testing/test-ports';
import type { ClusterSettings } from './cluster-settings.js';
import {
  coordinatorSettings,
  gatewaySettings,
  graceAfterMs,
  pauseLimitsOf,
  reporterSettings,
  storageSettings,
} from './cluster-settings.js';
import { NO_TELEMETRY } from './no-telemetry.js';
import { SimBus } from './sim-bus.js';
import { SimDisk, SimStorage } from './sim-disk.js';
import type { SimLog } from './sim-log.js';
import type { SimNetwork } from './sim-network.js';
import { simOrderedStores } from './sim-ordered-stores.js';
import { SimProcess, type SimProcessPorts } from './sim-process.js';
import type { SimRng } from './sim-rng.js';
import { scriptPorts } from './sim-scripts.js';
import { SimClock, SimTimers } from './sim-time.js';
import { SimVolume } from './sim-volume.js';

export type MachineRole = 'coordinator' | 'storage-node' | 'gateway';

/** Injects deliberate bugs into a cluster by wrapping the dependencies of its hosts. */
export interface Sabotage {
  bus?(
    bus: Bus,
    role: MachineRole,
    plane: 'control' | 'data',
    after: (delayMs: number, callback: () => void) => void,
  ): Bus;
  disk?(disk: Disk, role: MachineRole): Disk;
  /** Receives a host before it starts. `incarnation` counts the processes of its machine. */
  coordinator?(host: CoordinatorHost, incarnation: number): void;
  storageNode?(host: StorageHost): void;
  gateway?(host: GatewayHost): void;
}

export const HEALTHY_SABOTAGE: Sabotage = {};

export interface MachineWorld extends Omit<SimProcessPorts, 'rng'> {
  readonly rng: SimRng;
  readonly network: SimNetwork;
  readonly log: SimLog;
  readonly settings: ClusterSettings;
  readonly sabotage: Sabotage;
  onDurableTable(table: ClusterTable): void;
  /** Called when another process has taken over the machine's node id, so its own process must end. */
  onIdLost(machine: SimMachine): void;
  /** Called after each turn of a machine's process. */
  onMachineTurn?(machine: SimMachine): void;
  /** Called when a machine's process begins a long turn. */
  onLongTurn(durationMs: number): void;
  /** Called when a gateway reports that a transaction across partitions has been working for this long. */
  onLongTransaction(workingMs: number): void;
  /** Receives the event records of a storage node's turn. */
  onEvents(records: Uint8Array, length: number): void;
}

/** Compiled once: it never changes. */
const COMMANDS = new CommandTable(ALL_COMMANDS);

/** The modes that a storage node's process draws from. It must also read what the previous one has compressed. */
const COMPRESSION_MODES = ['always', 'always', 'on', 'off'] as const;

/** The shares of the clock drift that a process draws from. No clock is slow, so the clients' deadlines still hold. */
const DRIFT_SHARES = [0, 0, 0.5, 1, 1];

/** Like a supervisor, the machine restarts a process that failed to start or exited by itself. */
export const RESTART_AFTER_FAILURE_MS = 200;
/** By then, the messages that a stopping host has sent are in flight. */
const STOP_FLUSH_MS = 2;

export class SimMachine {
  readonly storage: SimStorage;
  process: SimProcess | undefined;
  coordinator: CoordinatorHost | undefined;
  storageNode: StorageHost | undefined;
  gateway: GatewayHost | undefined;
  incarnations = 0;
  /** The highest feature level that the next process supports. */
  featureLevel = FEATURE_LEVEL;
  /** Whether its next process starts with `persistence.accept_rollback`. */
  acceptsRollback = false;
  /** Changes with each power loss. */
  private bootId = 1;
  /** Only long turns use CPU time. */
  private cpuMs = 0;
  /** The process that has been asked to stop. */
  private stopping: SimProcess | undefined;
  private buses: SimBus[] = [];
  private work = new SharedWork();
  /** The thread of the busy reporter. It starts with the first long turn, which saves the time of its idle checks. */
  private reporter: SimProcess | undefined;
  private transactionReport: BusyReport | undefined;
  private clock: SimClock | undefined;
  private wallOffsetMs = 0;
  /** The total length and the end of the periods in which the process is paused or may extend its deadlines. */
  private readonly excused = { totalMs: 0, untilMs: 0 };
  /** When the last report of a busy member can reach the socket, and the longest work that such reports name. */
  private readonly reports = { untilMs: 0, workMs: 0 };
  /** When the process's latest pause ends. */
  private resumesAtMs = 0;
  /** The time of the last turn, if the gateway held commands for a relocation then. */
  private holdingAtMs: number | undefined;

  constructor(
    readonly name: string,
    readonly role: MachineRole,
    private readonly world: MachineWorld,
  ) {
    this.storage = new SimStorage(world.rng.fork(`${name} disk`));
  }

  get isUp(): boolean {
    return this.process !== undefined;
  }

  get sockets(): ClientSocketHandler<GatewaySession> | undefined {
    return this.gateway?.sockets;
  }

  /** The time so far that does not count towards the deadlines of this machine's requests. */
  get excusedMs(): number {
    return this.excused.totalMs - Math.max(0, this.excused.untilMs - this.world.queue.nowMs);
  }

  /** Excuses a member's work that began `elapsedMs` ago. The grace period counts from when this process reads the last report. */
  excuseWork(workMs: number, reportDelayMs: number, elapsedMs = 0): void {
    const { reports } = this;
    const { nowMs } = this.world.queue;
    const arrivesAtMs = nowMs + workMs - elapsedMs + reportDelayMs;
    reports.workMs = Math.max(workMs, reports.untilMs < nowMs ? 0 : reports.workMs);
    reports.untilMs = Math.max(reports.untilMs, arrivesAtMs);
    this.excuse(Math.max(arrivesAtMs, this.resumesAtMs), workMs);
  }

  /** The reports that arrive during a pause are read at its end. */
  private excusePause(pauseMs: number): void {
    const { nowMs } = this.world.queue;
    this.resumesAtMs = nowMs + pauseMs;
    this.excuse(this.resumesAtMs, Math.max(pauseMs, this.reports.untilMs < nowMs ? 0 : this.reports.workMs));
  }

  /** Excuses the time until `endMs`, and the grace period that follows a pause of this length. */
  private excuse(endMs: number, pauseMs: number): void {
    const { excused, world } = this;
    const fromMs = Math.max(excused.untilMs, world.queue.nowMs);
    excused.untilMs = Math.max(fromMs, endMs + graceAfterMs(world.settings, pauseMs));
    excused.totalMs += excused.untilMs - fromMs;
  }

  /** A command that a relocation holds has no deadline yet. Only the time of the hold is excused, with no grace period. */
  private followHold(): void {
    const { excused, holdingAtMs } = this;
    const { nowMs } = this.world.queue;
    this.holdingAtMs = this.gateway?.['parts'].relocations['parts'].gate.isActive === true ? nowMs : undefined;
    if (holdingAtMs === undefined || nowMs <= excused.untilMs) return;
    excused.totalMs += nowMs - Math.max(holdingAtMs, excused.untilMs);
    excused.untilMs = nowMs;
  }

  /** Starts a new process, unless one is running. */
  start(): void {
    if (this.isUp) return;
    const { world, name } = this;
    const rng = world.rng.fork(`${name} life ${++this.incarnations}`);
    this.resumesAtMs = 0;
    let overdueFrames = 0;
    const onTurn = (): void => {
      // The grace period continues while requests that have waited through a pause still succeed.
      if ((this.gateway?.statistics.overdueFrames ?? 0) > overdueFrames) this.excuse(world.queue.nowMs, 0);
      overdueFrames = this.gateway?.statistics.overdueFrames ?? 0;
      this.followLongTransactions();
      this.followHold();
      world.onMachineTurn?.(this);
    };
    const process = new SimProcess(name, {
      ...world,
      rng: rng.fork('process'),
      onTurn,
      onPause: (pauseMs) => this.excusePause(pauseMs),
    });
    this.process = process;
    this.buses = [new SimBus(process, world.network), new SimBus(process, world.network)];
    this.work = new SharedWork();
    const rate = 1 + (world.settings.clockDrift ?? 0) * rng.fork('drift').pick(DRIFT_SHARES);
    this.clock = new SimClock(world.queue, rng.between(0, 1e6), rate);
    this.clock.wallOffsetMs = this.wallOffsetMs;
    this.record('starts');
    process.enter(() => this.startHost(process, rng.fork('host')));
  }

  /** Kills the process at once. The disk keeps the data that survives the crash. */
  crash(power: 'kept' | 'lost' = 'kept'): void {
    if (this.process === undefined) return;
    this.record('crashes');
    this.process.kill();
    this.reporter?.kill();
    this.reporter = undefined;
    for (const bus of this.buses) bus.crash();
    if (power === 'lost') {
      this.storage.losePower();
      this.bootId++;
    } else this.storage.crash();
    this.process = undefined;
    this.coordinator = undefined;
    this.storageNode = undefined;
    this.gateway = undefined;
  }

  /** Asks the process to stop, like SIGTERM. The process announces its departure first. */
  stop(onEnded: () => void): void {
    const { process } = this;
    if (process === undefined || this.stopping === process) return;
    this.stopping = process;
    this.record('is asked to stop');
    const end = (): void =>
      void this.world.queue.after(STOP_FLUSH_MS, () => {
        if (this.process === process) onEnded();
      });
    process.enter(() => (this.gateway ?? this.storageNode ?? this.coordinator)?.stop(end));
  }

  /** Transfers the storage node's partitions. Calls back when the node should stop, unless it has crashed meanwhile. */
  drain(onDrained: () => void): void {
    const { process } = this;
    if (process === undefined) return;
    this.record('drains');
    process.enter(() => this.storageNode?.drain(() => this.process === process && onDrained()));
  }

  /** Blocks a storage node or gateway in declared work, as a long command does. Its busy reporter keeps running. */
  workFor(durationMs: number, commandId = 0, script?: ScriptKind): void {
    const { process, work } = this;
    if (process === undefined || this.role === 'coordinator') return;
    process.enter(() => {
      this.record('begins a long turn');
      this.reporter ??= this.startReporter();
      this.world.onLongTurn(durationMs);
      work.begin('command');
      work.setCommand(commandId);
      if (script !== undefined) work.beginScript(script);
      this.world.queue.after(durationMs, () => {
        this.cpuMs += durationMs;
        work.endScript();
        work.end();
      });
      process.pause(durationMs);
    });
  }

  /**
   * Makes the disk call that the process is in block its thread. A simulated turn cannot stop halfway, so the process
   * pauses after it, and its reporter sees what the host had declared during the call.
   */
  blockInDiskCall(durationMs: number): void {
    const { process, work, world } = this;
    if (process === undefined || process.isPaused) return;
    const [isWork, isDiskWait] = [work.work !== undefined, work.diskToken !== 0];
    this.reporter ??= this.startReporter();
    world.onLongTurn(durationMs);
    if (isWork) work.begin('records');
    if (isDiskWait) world.queue.after(0, () => work.beginDiskWait());
    world.queue.after(durationMs, () => {
      work.endDiskWait();
      if (isWork) work.end();
    });
    process.pause(durationMs);
  }

  disconnect(): void {
    this.record('loses the bus');
    for (const bus of this.buses) bus.disconnect();
  }

  reconnect(): void {
    if (this.isUp) this.record('has the bus again');
    for (const bus of this.buses) bus.reconnect();
  }

  /** Sets the error of the machine's wall clock. */
  setWallOffset(offsetMs: number): void {
    this.wallOffsetMs = offsetMs;
    if (this.clock !== undefined) this.clock.wallOffsetMs = offsetMs;
  }

  private followLongTransactions(): void {
    const report = this.gateway?.['parts'].member.extensions.unfinishedWorkOf(this.name, this.clock!.monotonicMs());
    if (report?.commandId !== hcTx.id || report === this.transactionReport) return;
    this.transactionReport = report;
    this.world.onLongTransaction(report.busyMs);
  }

  private startReporter(): SimProcess {
    const { world, name } = this;
    const thread = new SimProcess(name, { ...world, rng: world.rng.fork(`${name} reporter ${this.incarnations}`) });
    const bus = new SimBus(thread, world.network);
    if (this.buses[0].status !== 'connected') bus.disconnect();
    this.buses.push(bus);
    const ports = { bus, clock: this.clock as SimClock, timers: new SimTimers(thread, this.clock?.rate) };
    new BusyReporter(ports, reporterSettings(world.settings, name), this.work).start();
    return thread;
  }

  private startHost(process: SimProcess, rng: SimRng): void {
    const { world, name, role, featureLevel } = this;
    const [control, data] = this.buses.map((bus, i) => this.sabotaged(bus, i === 0 ? 'control' : 'data'));
    const clock = this.clock as SimClock;
    const timers = new SimTimers(process, clock.rate);
    const logger = world.log.logger(name);
    const folder = this.openFolder(process, timers);
    const busy = { longWork: this.work, extensions: new DeadlineExtensions(pauseLimitsOf(world.settings)) };
    const ports = { control, data, clock, timers, rng, logger, telemetry: NO_TELEMETRY, ...busy, ...scriptPorts() };
    if (role === 'gateway') {
      this.gateway = new GatewayHost(ports, { ...gatewaySettings(world.settings, name), featureLevel }, COMMANDS);
      const { gateway } = this;
      gateway.onIdLost = () => world.queue.after(0, () => this.gateway === gateway && world.onIdLost(this));
      world.sabotage.gateway?.(gateway);
      gateway.start();
    } else if (role === 'storage-node') {
      const { bootId, acceptsRollback } = this;
      const compression = rng.fork('compression').pick(COMPRESSION_MODES);
      const codec = world.settings.mixesCompression === true ? DEFLATE_CODEC : undefined;
      const settings = storageSettings(world.settings, name, { bootId, acceptsRollback });
      const options = { ...settings, featureLevel, compression };
      const { isTiered = false, allowsHistory = false } = world.settings;
      const ordered = (isTiered || allowsHistory) && { ordered: simOrderedStores(process, this.storage) };
      const processUsage = { cpuMs: () => Math.round(this.cpuMs), rssBytes: () => 0 };
      this.startStorageNode(
        new StorageHost({ ...ports, ...folder, ...ordered, processUsage, codec }, options, COMMANDS),
      );
    } else {
      const options = { ...coordinatorSettings(world.settings, name), featureLevel };
      this.startCoordinator(new CoordinatorHost({ bus: control, ...folder, clock, timers, rng, logger, options }));
    }
  }

  private openFolder(process: SimProcess, timers: SimTimers): { disk: Disk; diskSpace?: DiskReserve } {
    const { storage } = this;
    const { volumeBytes } = this.world.settings;
    const disk = this.makeDisk(process);
    if (volumeBytes === undefined || this.role === 'gateway') return { disk };
    const reserve = new DiskReserve((storage.volume ??= new SimVolume(storage.files, volumeBytes)));
    reserve.start(timers);
    return { disk: new ReservedDisk(disk, reserve), diskSpace: reserve };
  }

  private makeDisk(process: SimProcess): Disk {
    const disk = new SimDisk(process, this.storage);
    return this.world.sabotage.disk?.(disk, this.role) ?? disk;
  }

  /** Returns a function that ends the current process, as if it had failed, and starts another one. */
  private restarter(): () => void {
    const { process } = this;
    return () => {
      if (this.process !== process) return;
      this.crash();
      this.world.queue.after(RESTART_AFTER_FAILURE_MS, () => this.start());
    };
  }

  /** The node serves once it has read its log. */
  private startStorageNode(host: StorageHost): void {
    const { world } = this;
    const restart = this.restarter();
    this.storageNode = host;
    host.onEvents = ({ writer }) => world.onEvents(writer.buffer, writer.length);
    host.onFailed = () => world.queue.after(0, restart);
    host.onIdLost = () => world.queue.after(0, () => this.storageNode === host && world.onIdLost(this));
    world.sabotage.storageNode?.(host);
    host.recover((error) => {
      if (error === undefined) host.start();
      else world.queue.after(0, restart);
    });
  }

  /** A coordinator that cannot read or write its files exits and is restarted. */
  private startCoordinator(host: CoordinatorHost): void {
    const restart = this.restarter();
    this.coordinator = host;
    host.onTable((table) => this.world.onDurableTable(table));
    host.onFailed = () => this.world.queue.after(0, restart);
    this.world.sabotage.coordinator?.(host, this.incarnations);
    host.bindToBus();
    host.start((error) => {
      if (error !== undefined) restart();
    });
  }

  private sabotaged(bus: SimBus, plane: 'control' | 'data'): Bus {
    const after = (delayMs: number, callback: () => void): void => void bus.process.after(delayMs, callback);
    return this.world.sabotage.bus?.(bus, this.role, plane, after) ?? bus;
  }

  private record(what: string): void {
    const { world, name } = this;
    world.trace.note(world.queue.nowMs, `${name} ${what}`);
    world.log.add(name, 'INFO', 'LIFECYCLE', `the process ${what}`, {});
  }
}
