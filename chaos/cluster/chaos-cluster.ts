/**
 * The cluster under test: nats-server, coordinators, storage nodes and gateways as processes, plus one storage node
 * that joins and leaves. It records every process that exits unexpectedly, which fails the run.
 */
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterView, type RingReply } from '../../bench/lib/cluster-view.js';
import { metricOf } from '../../bench/lib/metrics.js';
import { ROOT } from '../../bench/lib/root.js';
import { Archiver } from '../archive/archiver.js';
import { type Cure, type Exposure, IllnessInjector } from '../illness/illness-injector.js';
import type { Illness } from '../illness/illness.js';
import type { Address } from '../load/client.js';
import { type FaultKind, NATS } from '../nemesis/fault.js';
import type { Cast } from '../nemesis/draw-episode.js';
import { pressureFlags } from '../pressure/setup.js';
import { tierFlags } from '../pressure/tier-churn.js';
import type { World } from '../world/world.js';
import {
  type ClusterFolders,
  ClusterProcess,
  findNatsServer,
  type MemberOptions,
  type MemberSettings,
  natsMember,
  serviceMember,
  serviceMembers,
} from '#libs/server/launcher';
import { bodyOf } from './body-of.js';
import { STORE_FLAGS, type StoreKind } from './checked-store.js';
import { NatsCluster, natsUrlsOf } from './nats-cluster.js';
import { Starts } from './starts.js';

export interface ClusterSize {
  readonly storage: number;
  readonly coordinators: number;
  readonly gateways: number;
  /** The number of replicas of each entry. */
  readonly copies: number;
  /** Without it, the store `default` is created with no option. */
  readonly store?: StoreKind;
  readonly faults: readonly FaultKind[];
  /** Whether the nodes use the direct carrier. */
  readonly carrier: boolean;
  readonly tiered?: boolean;
  /** If present, the cluster has the recommended production setup. */
  readonly production?: object | undefined;
  /** Replaces the flags of the setup. */
  readonly serviceFlags?: readonly string[];
}

/** The limit for the drain and shutdown that follow SIGTERM. */
const STOP_LIMIT_MS = 60_000;
/** Small files, so that a run rotates segments and takes checkpoints all the time. */
const SERVICE_FLAGS = ['--persistence-segment-bytes', '256kb', '--persistence-checkpoint-bytes', '256kb'];
export const PRODUCTION_FLAGS = ['--history', '24h'];

export class ChaosCluster {
  readonly isProduction: boolean;
  readonly cast: Cast;
  /** Only a production run starts it. */
  readonly archiver: Archiver;
  /** Describes each process that exited unexpectedly. */
  readonly unexpectedExits: string[] = [];
  private readonly processes = new Map<string, ClusterProcess>();
  private readonly starts = new Starts();
  private readonly options: MemberOptions;
  private readonly folders: ClusterFolders;
  /** The password of clients, and the NATS cluster. Only the production setup has them. */
  private readonly password: string | undefined;
  private natsCluster: NatsCluster | undefined;
  /** By service, the ports at which it reaches that cluster. */
  private readonly natsPorts = new Map<string, readonly number[]>();
  private illnesses: IllnessInjector | undefined;

  constructor(
    size: ClusterSize,
    readonly folder: string,
    private readonly world: World,
  ) {
    const { storage, coordinators, gateways, copies } = size;
    this.isProduction = size.production !== undefined;
    this.password = this.isProduction ? randomBytes(16).toString('hex') : undefined;
    const named = (prefix: string, count: number): string[] =>
      Array.from({ length: count }, (_, i) => `${prefix}-${i + 1}`);
    this.cast = {
      storage: named('storage', storage),
      coordinators: named('coordinator', coordinators),
      gateways: named('gateway', gateways),
      newcomer: `storage-${storage + 1}`,
    };
    this.folders = { data: join(folder, 'nodes'), logs: join(folder, 'logs'), run: join(folder, 'run') };
    for (const each of Object.values(this.folders)) mkdirSync(each, { recursive: true });
    this.archiver = new Archiver(this.dataFolderOf('archive'), join(this.folders.logs, 'archiver.log'), () =>
      this.cast.gateways.map((id) => this.addressOf(id)),
    );
    this.options = {
      ...size,
      name: 'chaos',
      host: world.host,
      natsHost: world.natsHost,
      respPort: 0,
      httpPort: 0,
      natsPort: 0,
      logLevel: 'INFO',
      workingDirectory: ROOT,
      serviceFlags: [
        ...(size.serviceFlags ?? (this.isProduction ? PRODUCTION_FLAGS : SERVICE_FLAGS)),
        ...STORE_FLAGS[size.store ?? 'default'],
        ...pressureFlags(size.faults),
        ...(size.tiered === true ? tierFlags(copies) : []),
        // The clients of a run with cuts are in another network namespace.
        ...(this.isProduction ? [] : ['--protected-mode', 'no']),
        '--replication-factor',
        `${copies}`,
        ...(size.carrier ? ['--binary-enabled', 'true'] : []),
      ],
      placeOf: (id) => {
        const ports = this.natsPorts.get(id);
        return ports === undefined
          ? world.placeOf(id, this.of(NATS).ports.nats ?? 0)
          : { host: world.host, natsUrl: natsUrlsOf(ports), wrapper: [] };
      },
    };
  }

  /** The names of all services, including the newcomer. */
  get services(): readonly string[] {
    const { storage, coordinators, gateways, newcomer } = this.cast;
    return [...coordinators, ...storage, ...gateways, newcomer];
  }

  /** The names of the NATS servers. */
  get bus(): readonly string[] {
    return this.natsCluster?.ids ?? [NATS];
  }

  dataFolderOf(id: string): string {
    return join(this.folders.data, id);
  }

  /** Resolves once all services except the newcomer are ready. Only the production setup supports `exposures`. */
  async start(exposures: readonly Exposure[] = []): Promise<void> {
    const program = findNatsServer(process.env);
    if (this.isProduction) {
      this.natsCluster = await NatsCluster.plan(this.folders);
      this.illnesses = new IllnessInjector(exposures, this.folders.run);
      for (const id of this.services)
        this.natsPorts.set(id, await this.illnesses.prepareLink(id, this.natsCluster.clientPorts));
    }
    const servers = this.natsCluster?.members(program) ?? [natsMember(program, this.options, this.folders)];
    await Promise.all(servers.map((settings) => this.starts.start(this.add(settings))));
    const newcomer = serviceMember(
      { role: 'storage-node', index: this.cast.storage.length },
      this.options,
      this.folders,
      '',
    );
    for (const settings of [...serviceMembers(this.options, this.folders, ''), newcomer])
      this.add(this.withEnvironment(settings));
    await Promise.all(
      this.services.filter((id) => id !== this.cast.newcomer).map((id) => this.starts.start(this.of(id))),
    );
  }

  of(id: string): ClusterProcess {
    const found = this.processes.get(id);
    if (found === undefined) throw new Error(`there is no ${id}`);
    return found;
  }

  addressOf(gateway: string, protocol: 'resp' | 'http' = 'resp'): Address {
    return { host: this.world.hostOf(gateway), port: this.of(gateway).ports[protocol], password: this.password };
  }

  /** Reads the ring through the first gateway that replies. Throws if none does. */
  async ring(): Promise<RingReply> {
    return this.ask((view) => view.ring());
  }

  async ask<T>(question: (view: ClusterView) => Promise<T>): Promise<T> {
    let failure = new Error('no gateway runs');
    for (const id of this.cast.gateways) {
      const gateway = this.of(id);
      if (gateway.state !== 'ready') continue;
      try {
        return await question(new ClusterView(gateway.ports.http, this.world.hostOf(id), this.password));
      } catch (error) {
        failure = error as Error;
      }
    }
    throw failure;
  }

  /** Whether a storage node replies and reports that its log accepts writes. */
  async takesWrites(id: string): Promise<boolean> {
    const { admin } = this.of(id).ports;
    if (admin === undefined) return false;
    return (await metricOf(admin, 'hypercache_log_refusing', this.world.hostOf(id))) === 0;
  }

  /** Whether the cluster can rely on this process while another one is stopped. */
  async isCaughtUp(id: string): Promise<boolean> {
    const { role, ports } = this.of(id);
    if (role === 'nats') return (await this.natsCluster?.isRouted(id)) ?? true;
    const url = `http://${this.world.hostOf(id)}:${ports.admin}/readyz?check=caught-up`;
    return (await bodyOf(url)) !== undefined;
  }

  /** Returns the NATS server with the most clients. */
  async busiestNats(): Promise<string> {
    return (await this.natsCluster?.busiest()) ?? NATS;
  }

  makeIll(id: string, illness: Illness): Cure {
    if (this.illnesses === undefined) throw new Error(`${illness} needs the production setup`);
    return this.illnesses.inject(this.of(id), illness);
  }

  /** Appends to a log file in the folder of the processes' logs. */
  addToLog(name: string, text: string): void {
    appendFileSync(join(this.folders.logs, `${name}.log`), text);
  }

  /** See {@link Starts.bringUp}. */
  async bringUp(id: string): Promise<readonly string[]> {
    return this.starts.bringUp(this.of(id));
  }

  /**
   * Sends SIGTERM, or puts a NATS server into lame duck mode. Returns whether the process exited in time. If not, it was
   * killed.
   */
  async stop(id: string): Promise<boolean> {
    const one = this.of(id);
    if (one.role !== 'nats') return one.stop(STOP_LIMIT_MS);
    one.stopping = true;
    one.signal('SIGUSR2');
    await Promise.race([one.exited, sleep(STOP_LIMIT_MS, undefined, { ref: false })]);
    const isInTime = !one.isRunning;
    await one.kill();
    return isInTime;
  }

  /** Kills all processes, including paused ones. */
  async end(): Promise<void> {
    await this.archiver.end();
    await Promise.all([...this.processes.values()].map((one) => one.kill()));
    this.illnesses?.close();
  }

  /** Removes the nodes' data and keeps their logs. Call it after the processes have ended. */
  removeData(): void {
    for (const each of [this.folders.data, this.folders.run]) rmSync(each, { recursive: true, force: true });
  }

  /** Only sends signals, for when this program must exit without waiting. */
  endAtOnce(): void {
    void this.archiver.end();
    for (const one of this.processes.values()) void one.kill();
  }

  private withEnvironment(settings: MemberSettings): MemberSettings {
    if (this.natsCluster === undefined) return settings;
    const { id, role } = settings;
    const disk = this.illnesses?.prepareDisk(id, this.dataFolderOf(id));
    const logins = { ...this.natsCluster.loginOf(role), ...(role === 'gateway' ? { HC_PASSWORD: this.password } : {}) };
    return {
      ...settings,
      launch: (self) => {
        const launch = settings.launch(self);
        return { ...launch, env: { ...launch.env, ...logins, ...disk } };
      },
    };
  }

  private add(settings: MemberSettings): ClusterProcess {
    const one = new ClusterProcess({ ...settings, onExit: (self, how) => this.onExit(self, how) });
    this.processes.set(one.id, one);
    return one;
  }

  private onExit(one: ClusterProcess, how: string): void {
    if (!this.starts.isInProgress(one)) this.unexpectedExits.push(`${one.id} ended by itself (${how})`);
  }
}
