// Starts built services for tests: a standalone server, or a cluster of processes over a real nats-server. The system
// chooses every port, all data goes to a temporary folder, and `stop` ends the started processes by their ids.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startNatsServer, type NatsServer } from './nats-server.js';
import { ServiceProcess, type Role } from './service-process.js';
import { ROOT } from './source-tree.js';
import { DeadlineError, eventually } from './until.js';

type Environment = Readonly<Record<string, string>>;

/** The endpoint that clients connect to, for a standalone server or a cluster. */
export interface Endpoint {
  readonly respPort: number;
  readonly httpPort: number;
}

export interface Standalone {
  readonly service: ServiceProcess;
  stop(): Promise<void>;
}

export interface ClusterOptions {
  readonly coordinators?: number;
  readonly gateways?: number;
  readonly storageNodes?: number;
  /** Settings of every service. Unless they say otherwise, the cluster has {@link FEW_PARTITIONS}. */
  readonly environment?: Environment;
  /** The built checkout that the services initially run from. The default is this checkout. */
  readonly release?: string;
  /** Keeps the collections at the start of each service. The smoke, workload and upgrade specs do, and those that measure memory. */
  readonly collectsAtStart?: boolean;
}

/** Forming and moving the default of 256 takes seconds. The smoke, workload and long upgrade specs keep that default. */
export const FEW_PARTITIONS = { HC_PARTITIONS: '16' };
export const DEFAULT_PARTITIONS = { HC_PARTITIONS: '256' };

let built = false;

/** The services run from dist, so it must mirror the sources. */
export function ensureBuilt(): void {
  if (built) return;
  const result = spawnSync(process.execPath, [join(ROOT, 'scripts/build.mjs')], { cwd: ROOT, encoding: 'utf8' });
  if (result.status !== 0) throw new Error(`dist could not be built, so no service can start:\n${result.stderr}`);
  built = true;
}

export function temporaryFolder(): string {
  return mkdtempSync(join(tmpdir(), 'hc-e2e-'));
}

export async function startStandalone(environment: Environment = {}): Promise<Standalone> {
  ensureBuilt();
  const folder = temporaryFolder();
  const service = new ServiceProcess('standalone', 'standalone-1', folder, environment);
  const stop = async (): Promise<void> => {
    await service.kill();
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    await service.start();
  } catch (error) {
    await stop();
    throw error;
  }
  return { service, stop };
}

export async function startCluster(options: ClusterOptions = {}): Promise<HyperCacheCluster> {
  ensureBuilt();
  const cluster = new HyperCacheCluster(await startNatsServer(), temporaryFolder(), options);
  try {
    await cluster.start();
  } catch (error) {
    await cluster.stop();
    throw error;
  }
  return cluster;
}

export class HyperCacheCluster {
  /** The first one of `coordinators`. */
  readonly coordinator: ServiceProcess;
  readonly coordinators: ServiceProcess[];
  readonly storageNodes: ServiceProcess[];
  readonly gateways: ServiceProcess[];
  private readonly further: ServiceProcess[] = [];

  constructor(
    readonly nats: NatsServer,
    readonly folder: string,
    private readonly options: ClusterOptions,
  ) {
    const { coordinators = 1, gateways = 1, storageNodes = 3 } = options;
    const named = (role: Role, prefix: string, count: number): ServiceProcess[] =>
      Array.from({ length: count }, (_, index) => this.service(role, `${prefix}-${index + 1}`));
    this.coordinators = named('coordinator', 'coordinator', coordinators);
    this.coordinator = this.coordinators[0];
    this.storageNodes = named('storage-node', 'storage', storageNodes);
    this.gateways = named('gateway', 'gateway', gateways);
  }

  get services(): readonly ServiceProcess[] {
    return [...this.coordinators, ...this.storageNodes, ...this.gateways, ...this.further];
  }

  /** The services wait for one another, so the start order does not matter. */
  async start(): Promise<void> {
    await Promise.all(this.services.map((service) => service.start()));
  }

  /** Adds a member without starting it. It is stopped with the cluster. */
  add(role: Role, id: string, environment: Environment = {}): ServiceProcess {
    const service = this.service(role, id, environment);
    this.further.push(service);
    return service;
  }

  /** Waits until every gateway and storage node reports that it is ready. */
  async whenReady(): Promise<void> {
    const members = this.services.filter(({ running }) => running);
    await eventually(
      'every service is ready',
      async () => {
        const answers = await Promise.all(members.map((service) => service.admin('/readyz')));
        const unready = members.filter((_, index) => answers[index].status !== 200);
        if (unready.length > 0) throw new DeadlineError(unready.map(({ id }) => id).join(', '));
      },
      45_000,
    );
  }

  async stop(): Promise<void> {
    await Promise.all(this.services.map((service) => service.kill()));
    await this.nats.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  private service(role: Role, id: string, environment: Environment = {}): ServiceProcess {
    const { coordinators = 1, storageNodes = 3 } = this.options;
    const names = Array.from({ length: coordinators }, (_, index) => `coordinator-${index + 1}`);
    const service = new ServiceProcess(role, id, this.folder, {
      NATS_URL: this.nats.url,
      HC_EXPECTED_STORAGE_NODES: String(storageNodes),
      // A cluster that formed without a slow node would lack replicas at the first fault.
      HC_CLUSTER_FORMATION_DELAY_MS: '60000',
      HC_CLUSTER_COORDINATORS: names.join(','),
      ...FEW_PARTITIONS,
      ...this.options.environment,
      ...environment,
    });
    service.release = this.options.release ?? service.release;
    service.skipsFirstCollection = this.options.collectsAtStart !== true;
    return service;
  }
}
