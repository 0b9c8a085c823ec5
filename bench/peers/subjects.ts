/** Starts the subjects, each empty and on free ports. HyperCache runs with its default settings, so its log is on. */
import { ClusterServices } from '../lib/cluster-services.js';
import { serviceReady, spawnService, type Member } from '../lib/hypercache.js';
import { startRedis } from '../lib/redis-server.js';
import { redisCli } from '../lib/redis-tools.js';
import { Resources } from '../lib/resources.js';
import { startMemcached } from '../memory/servers.js';
import { DIRECT_CARRIER_FLAGS, verifyDirectCarrier, waitForDirectCarrier } from './direct-carrier.js';
import type { PeerPaths } from './find-peers.js';
import type { Endpoint } from './load/connection.js';
import type { SubjectName } from './subject-names.js';

export interface Subject<Name extends string = SubjectName> extends Endpoint {
  readonly name: Name;
  readonly members: readonly Member[];
  /** Throws if the load did not take the path that the subject is meant to measure. */
  readonly verify?: () => Promise<void>;
}

export interface TimedSubject extends Subject {
  /** From the spawn of its first process until it is ready. */
  readonly startMs: number;
}

type Started = Omit<Subject, 'name'>;

export const SMALL_CLUSTER = { gateways: 1, storage: 1, coordinators: 1 };
export const AOF_EVERYSEC = ['--appendonly', 'yes', '--appendfsync', 'everysec'];

const oneProcess = (pid: number): Member[] => [{ name: 'server', pid }];

export async function startStandalone(resources: Resources): Promise<Started> {
  const folder = resources.temporaryFolder('standalone');
  const service = await serviceReady(spawnService('standalone', 'standalone', folder, [], resources), folder);
  return { port: service.respPort, protocol: 'resp', members: oneProcess(service.process.pid) };
}

async function startCluster(replicas: number, isDirect: boolean, resources: Resources, gateways = 1): Promise<Started> {
  const flags = ['--replication-factor', String(replicas), ...(isDirect ? DIRECT_CARRIER_FLAGS : [])];
  const cluster = await ClusterServices.start({ ...SMALL_CLUSTER, storage: replicas, gateways }, resources, flags);
  const entrances = Array.from({ length: gateways }, (_, index) => cluster.of(`gateway-${index + 1}`));
  const [gateway] = entrances;
  const nodes = Array.from({ length: replicas }, (_, index) => cluster.of(`storage-${index + 1}`));
  const members = [
    ...entrances.map(({ process: { pid } }, index) => ({ name: `gateway${index > 0 ? ` ${index + 1}` : ''}`, pid })),
    ...nodes.map(({ process: { pid } }, index) => ({
      name: `storage node${replicas > 1 ? ` ${index + 1}` : ''}`,
      pid,
    })),
    { name: 'NATS', pid: cluster.nats.pid },
    { name: 'coordinator', pid: cluster.of('coordinator-1').process.pid },
  ];
  const ports = entrances.map(({ respPort }) => respPort);
  const started: Started = { port: gateway.respPort, ports, protocol: 'resp', members };
  if (!isDirect) return started;
  await waitForDirectCarrier([gateway, ...nodes]);
  return { ...started, verify: () => verifyDirectCarrier([gateway, ...nodes]) };
}

export async function startReplicatedValkey(program: string | undefined, resources: Resources): Promise<Started> {
  const { process: primary, port } = await startRedis(
    resources,
    [...AOF_EVERYSEC, '--repl-diskless-sync-delay', '0'],
    program,
  );
  const members = oneProcess(primary.pid);
  for (const name of ['replica 1', 'replica 2']) {
    const replica = await startRedis(resources, [...AOF_EVERYSEC, '--replicaof', '127.0.0.1', String(port)], program);
    await replica.process.until(
      async () => (await redisCli(replica.port, 'INFO')).includes('master_link_status:up') || undefined,
    );
    members.push({ name, pid: replica.process.pid });
  }
  return { port, protocol: 'resp', members };
}

async function start(name: SubjectName, paths: PeerPaths, resources: Resources): Promise<Started> {
  const redisLike = async (program: string | undefined, settings: readonly string[]): Promise<Started> => {
    const { process: server, port } = await startRedis(resources, settings, program);
    return { port, protocol: 'resp', members: oneProcess(server.pid) };
  };
  switch (name) {
    case 'standalone':
      return startStandalone(resources);
    case 'cluster-nats':
      return startCluster(1, false, resources);
    case 'cluster-direct':
      return startCluster(1, true, resources);
    case 'cluster-3-nats':
      return startCluster(3, false, resources);
    case 'cluster-3-direct':
      return startCluster(3, true, resources);
    case 'cluster-3-gateways':
      return startCluster(3, false, resources, 2);
    case 'valkey-3-aof':
      return startReplicatedValkey(paths.valkey, resources);
    case 'valkey':
      return redisLike(paths.valkey, []);
    case 'valkey-aof':
      return redisLike(paths.valkey, AOF_EVERYSEC);
    case 'redis':
      return redisLike(paths.redis, []);
    case 'redis-aof':
      return redisLike(paths.redis, AOF_EVERYSEC);
    case 'memcached': {
      const { process: server, port } = await startMemcached(resources, paths.memcached);
      return { port, protocol: 'memcached', members: oneProcess(server.pid) };
    }
  }
}

export class SubjectRunner {
  constructor(
    private readonly paths: PeerPaths,
    /** The suite's resources, which a signal releases. */
    private readonly resources: Resources,
  ) {}

  /** Starts the subjects, measures them, verifies them and stops them. */
  run<T>(names: readonly SubjectName[], measure: (subjects: readonly TimedSubject[]) => Promise<T>): Promise<T> {
    return this.withResources(async (own) => {
      const subjects: TimedSubject[] = [];
      for (const name of names) {
        const spawnedAtMs = performance.now();
        const started = await start(name, this.paths, own);
        subjects.push({ name, ...started, startMs: performance.now() - spawnedAtMs });
      }
      const result = await measure(subjects);
      for (const subject of subjects) await subject.verify?.();
      return result;
    });
  }

  /** Releases what `use` has started when it ends, or at a signal. */
  async withResources<T>(use: (resources: Resources) => Promise<T>): Promise<T> {
    const own = new Resources();
    this.resources.add(() => own.releaseAll());
    try {
      return await use(own);
    } finally {
      await own.releaseAll();
    }
  }
}
