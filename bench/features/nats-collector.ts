/** Measures what the garbage collector settings of nats-server save and cost, with three replicas. */
import { NATS_ENVIRONMENT } from '#libs/server/launcher';
import { ClusterServices } from '../lib/cluster-services.js';
import { cpuTimes, residentBytes } from '../lib/process-usage.js';
import { redisBenchmark } from '../lib/redis-tools.js';
import type { Resources } from '../lib/resources.js';
import type { Figures } from './round.js';

const SIZE = { coordinators: 1, storage: 3, gateways: 1 };
const LOAD = { test: 'set', requests: 300_000, clients: 50, pipeline: 16, valueBytes: 100, keys: 100_000 };
const GO_DEFAULTS = { GOGC: '100', GOMEMLIMIT: 'off', GODEBUG: '', GOMAXPROCS: '' };

export async function measureNatsCollector(isTuned: boolean, resources: Resources): Promise<Figures> {
  // nats-server inherits these variables, which override those that the benchmarks give it.
  const inherited = process.env;
  process.env = { ...inherited, ...(isTuned ? NATS_ENVIRONMENT : GO_DEFAULTS) };
  const cluster = await ClusterServices.start(SIZE, resources, ['--replication-factor', '3']).finally(() => {
    process.env = inherited;
  });
  const { pid } = cluster.nats;
  const load = { ...LOAD, port: cluster.of('gateway-1').respPort };
  await redisBenchmark(load);
  const beforeMs = cpuTimes(pid)!.ownMs;
  await redisBenchmark(load);
  const name = `nats-server with ${isTuned ? "the launcher's settings" : "Go's defaults"}`;
  return {
    [`${name}: CPU µs per SET`]: (1_000 * (cpuTimes(pid)!.ownMs - beforeMs)) / LOAD.requests,
    [`${name}: resident MiB`]: residentBytes(pid)! / 2 ** 20,
  };
}
