/**
 * Supervises the processes of a local cluster. nats-server starts first, then all services together, because they wait for each
 * other. A process that dies stays down unless `--restart` or SIGUSR2 restarts it, because tools kill processes on purpose.
 */
import { mkdirSync } from 'node:fs';
import {
  ClusterProcess,
  NATS_HOST,
  natsMember,
  serviceMembers,
  type ClusterFolders,
  type MemberSettings,
  type ProcessRole,
} from '#libs/server/launcher';
import { backoffMs } from '#libs/foundation/kernel';
import type { ClusterOptions } from './cluster-options.js';
import { foldersOf, type ClusterPhase } from './data-folder.js';
import { runningStorageNodes, waitUntilLeft } from './joined-nodes.js';
import type { LauncherFiles } from './launcher-files.js';
import { whyKeysUnavailable } from './key-availability.js';
import { readyMessage } from './ready-message.js';
import { serviceSettings } from './service-settings.js';
import { reportSlowStarts } from './startup-progress.js';
import { waitForStartup } from './startup-status.js';

const NATS_READY_LIMIT_MS = 60_000;
/** Longer than a service's own shutdown timeout, so that the service reports the problem first. */
const STOP_LIMIT_MS = 12_000;
/** A storage node first hands over its partitions if a node from elsewhere stays in the cluster. */
const STORAGE_STOP_LIMIT_MS = 45_000;
const STOP_ORDER: readonly ProcessRole[] = ['gateway', 'storage-node', 'coordinator', 'nats'];
const MIN_RESTART_DELAY_MS = 500;
const MAX_RESTART_DELAY_MS = 10_000;
/** Ctrl-C arrives twice, from the terminal and through npm. Signals this close together count as one. */
const DUPLICATE_SIGNAL_MS = 1_000;
/** A restart request also covers processes that exit this soon after it, since they may have been killed just before it. */
const RESTART_REQUEST_MS = 2_000;

/** An existing NATS server, or the program that starts one. */
export type NatsSource = { readonly url: string } | { readonly program: string };

interface RestartRequest {
  /** The processes that were still running when the request arrived. */
  readonly running: Set<ClusterProcess>;
  hasRestarted: boolean;
}

export class LocalCluster {
  /** Resolves when every process has stopped. */
  readonly exitCode: Promise<number>;
  private finish: (exitCode: number) => void = () => undefined;
  private readonly folders: ClusterFolders;
  private readonly processes: ClusterProcess[] = [];
  private readonly createdAtMs = Date.now();
  private readonly restartRetries = new Map<string, number>();
  private phase: ClusterPhase = 'starting';
  private natsUrl: string | undefined;
  private stopRequestedAt = 0;
  private restartRequest: RestartRequest | undefined;
  private stopReports: (() => void) | undefined;

  constructor(
    private readonly options: ClusterOptions,
    private readonly files: LauncherFiles,
  ) {
    this.exitCode = new Promise((resolve) => (this.finish = resolve));
    this.folders = foldersOf(files.dataDir);
    for (const folder of [this.folders.logs, this.folders.run]) mkdirSync(folder, { recursive: true });
  }

  get isStopping(): boolean {
    return this.phase === 'stopping' || this.phase === 'stopped';
  }

  /** Rejects if the cluster cannot serve clients. The caller must then stop the processes that did start. */
  async start(nats: NatsSource): Promise<void> {
    const { options, processes } = this;
    const { dataDir } = this.files;
    const startedAt = performance.now();
    const gatewaySettings = serviceSettings('gateway', options);
    const natsUrl = 'url' in nats ? nats.url : await this.startNats(nats.program);
    if (this.isStopping) return;
    this.natsUrl = natsUrl;
    const services = serviceMembers(options, this.folders, natsUrl).map((member) => this.add(member));
    for (const service of services) void this.startProcess(service, 'is ready now');
    this.stopReports = reportSlowStarts(services, options.clusterCommand);
    const status = await waitForStartup(services, () => this.isStopping);
    if (status === undefined) return;
    const notReady = services.filter(({ state }) => state !== 'ready');
    if (status === 'failed') {
      throw new Error((notReady.find(({ state }) => state === 'down') ?? notReady[0]).notReadyMessage);
    }
    const outage = await whyKeysUnavailable(services, options.host);
    if (this.isStopping) return;
    const gateways = services.filter(({ role }) => role === 'gateway');
    if (gateways.every(({ state }) => state !== 'ready')) throw new Error(gateways[0].notReadyMessage);
    this.phase = 'ready';
    this.publishState();
    const startMs = performance.now() - startedAt;
    console.log(readyMessage(options, { processes, natsUrl, dataDir, gatewaySettings, outage, startMs }));
    if (options.restart) {
      for (const service of services) if (!service.isRunning) this.scheduleRestart(service);
    }
  }

  restartDownProcesses(): void {
    if (this.isStopping) return;
    if (this.phase === 'starting') return console.log('Nothing is started again before the cluster is ready');
    const down = this.processes.filter(({ isRunning }) => !isRunning);
    const running = new Set(this.processes.filter(({ isRunning }) => isRunning));
    const request: RestartRequest = { running, hasRestarted: down.length > 0 };
    this.restartRequest = request;
    for (const one of down) this.restart(one);
    setTimeout(() => {
      if (this.restartRequest !== request) return;
      this.restartRequest = undefined;
      if (request.hasRestarted || this.isStopping) return;
      console.log(`Nothing to start again: all ${this.processes.length} processes run`);
    }, RESTART_REQUEST_MS).unref();
  }

  /** Stops the processes role by role. A later second call kills whatever is still running. */
  async stop(exitCode: number): Promise<void> {
    if (this.isStopping) {
      if (performance.now() - this.stopRequestedAt < DUPLICATE_SIGNAL_MS) return;
      for (const one of this.processes) void one.kill();
      return;
    }
    this.phase = 'stopping';
    this.stopRequestedAt = performance.now();
    this.stopReports?.();
    let isGraceful = true;
    for (const role of STOP_ORDER) {
      if (role === 'storage-node' && !(await this.waitForJoinedNodes())) isGraceful = false;
      if (!(await this.stopRole(role))) isGraceful = false;
    }
    this.phase = 'stopped';
    this.publishState();
    this.finish(isGraceful ? exitCode : 1);
  }

  /** Returns the server's URL. */
  private async startNats(program: string): Promise<string> {
    const nats = this.add(natsMember(program, this.options, this.folders));
    nats.start();
    this.publishState();
    await nats.whenReady(NATS_READY_LIMIT_MS);
    return `nats://${NATS_HOST}:${nats.ports.nats}`;
  }

  private add(member: MemberSettings): ClusterProcess {
    const one = new ClusterProcess({ ...member, onExit: (self, reason) => this.onExit(self, reason) });
    this.processes.push(one);
    return one;
  }

  private publishState(): void {
    this.files.publish({
      name: this.options.name,
      pid: process.pid,
      state: this.phase,
      natsUrl: this.natsUrl ?? null,
      processes: this.processes.map(({ role, id, state, pid, ports, logFile }) => {
        return { role, id, state, pid: pid ?? null, ports, logFile };
      }),
    });
  }

  /** Waits without a time limit, because the process may need an operator. During startup, the ready message reports the outcome. */
  private async startProcess(one: ClusterProcess, readyText: string): Promise<void> {
    one.start();
    this.publishState();
    const failure = await one.whenReady().catch((error: Error) => error.message);
    this.publishState();
    if (failure === undefined) this.restartRetries.delete(one.id);
    if (this.phase === 'ready') console.log(failure ?? `${one.id} ${readyText} (pid ${one.pid})`);
  }

  private onExit(one: ClusterProcess, reason: string): void {
    this.publishState();
    if (this.phase === 'starting') return;
    const running = this.processes.filter(({ isRunning }) => isRunning).length;
    console.log(
      `${one.id} ended (${reason}), ${running} of ${this.processes.length} processes run; log: ${one.logFile}`,
    );
    if (this.restartRequest?.running.delete(one)) {
      this.restartRequest.hasRestarted = true;
      this.restart(one);
    } else if (this.options.restart) {
      this.scheduleRestart(one);
    } else if (running === 0) {
      void this.stop(1);
    }
  }

  /** The delay doubles with each failure and is reset by a successful start. */
  private scheduleRestart(one: ClusterProcess): void {
    const retries = this.restartRetries.get(one.id) ?? 0;
    this.restartRetries.set(one.id, retries + 1);
    setTimeout(() => this.restart(one), backoffMs(retries, MIN_RESTART_DELAY_MS, MAX_RESTART_DELAY_MS));
  }

  private restart(one: ClusterProcess): void {
    if (this.phase !== 'ready' || one.isRunning) return;
    this.files.ensureSpace();
    this.startProcess(one, 'is ready again').catch((error: Error) => {
      console.log(`${one.id} could not be started: ${error.message}`);
      if (this.options.restart) this.scheduleRestart(one);
    });
  }

  /** Joined nodes leave when cluster.json says "stopping". The wait ends early if no storage node is left to take their data. */
  private waitForJoinedNodes(): Promise<boolean> {
    this.publishState();
    const own = this.processes.filter(({ role }) => role === 'storage-node');
    return waitUntilLeft(() => {
      if (!own.some(({ isRunning }) => isRunning)) return [];
      return runningStorageNodes(this.folders.run, this.createdAtMs).filter((id) => own.every((one) => one.id !== id));
    });
  }

  /** Returns whether every process of the role exited in time, and without a crash. */
  private async stopRole(role: ProcessRole): Promise<boolean> {
    const group = this.processes.filter((one) => one.role === role && one.isRunning);
    const limitMs = role === 'storage-node' ? STORAGE_STOP_LIMIT_MS : STOP_LIMIT_MS;
    const inTime = await Promise.all(group.map((one) => one.stop(limitMs)));
    const killed = group.filter((_, index) => !inTime[index]);
    for (const { id, logFile } of killed) {
      console.log(`${id} did not end within ${limitMs / 1000} s and was killed; log: ${logFile}`);
    }
    const crashed = group.filter(({ crashSignal }) => crashSignal !== undefined);
    for (const { id, crashSignal, logFile } of crashed)
      console.log(`${id} crashed while stopping (${crashSignal}); log: ${logFile}`);
    return killed.length === 0 && crashed.length === 0;
  }
}
