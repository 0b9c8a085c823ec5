/** Starts the processes of a soak test, each with the probe preloaded. */
import { copyFileSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BenchProcess } from '../lib/child-process.js';
import { ClusterServices } from '../lib/cluster-services.js';
import type { Endpoint } from '../lib/command-client.js';
import { type ReadyService, serviceReady, spawnService } from '../lib/hypercache.js';
import { LOOPBACK } from '../lib/ports.js';
import type { Resources } from '../lib/resources.js';
import { inRoot } from '../lib/root.js';
import type { Target } from './options.js';

export interface Subject {
  readonly process: Pick<BenchProcess, 'name' | 'pid' | 'isRunning'>;
  /** Absent for nats-server. */
  readonly service?: { readonly adminPort: number; readonly probePath: string; readonly dataFolder: string };
}

export interface Deployment {
  readonly subjects: readonly Subject[];
  readonly gateways: readonly Endpoint[];
}

const SIZE = { coordinators: 3, storage: 3, gateways: 2 };
/** A service collects garbage thoroughly just after it is ready. */
const SETTLE_MS = 5_000;

/** Small bounds make checkpoints frequent, and let the log and the bounded caches fill during the warm-up. */
const FLAGS = Object.entries({
  'persistence-segment-bytes': '128kb',
  'persistence-checkpoint-bytes': '256kb',
  'persistence-retention-bytes': '512kb',
  'scripts-max-cached-scripts': '64',
  'scripts-compiled-cache-size': '1mb',
  'limits-tracking-table-max-keys': '1000',
}).flatMap(([name, value]) => [`--${name}`, value]);

/** Preloads the probe into every service that starts from now on. Returns a function that gives the path of a process's probe. */
export function preloadProbe(resources: Resources): (pid: number) => string {
  const probes = resources.temporaryFolder('probes');
  // The services inherit these variables.
  process.env.SOAK_PROBE_FOLDER = probes;
  process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --import=${new URL('probe.js', import.meta.url).href}`;
  return (pid) => join(probes, `${pid}.sock`);
}

export async function deploy(target: Target, resources: Resources): Promise<Deployment> {
  const probePathOf = preloadProbe(resources);
  const subjectOf = ({ process, adminPort }: ReadyService, folder: string): Subject => ({
    process,
    service: { adminPort, probePath: probePathOf(process.pid), dataFolder: join(folder, process.name) },
  });
  const endpointOf = ({ respPort }: ReadyService): Endpoint => ({ host: LOOPBACK, port: respPort });

  if (target === 'standalone') {
    const folder = resources.temporaryFolder('soak');
    const server = await serviceReady(spawnService('standalone', 'standalone', folder, FLAGS, resources), folder);
    resources.add(() => keepLogs(folder, target));
    return { subjects: [subjectOf(server, folder)], gateways: [endpointOf(server)] };
  }
  const cluster = await ClusterServices.start(SIZE, resources, [...FLAGS, '--replication-factor', `${SIZE.storage}`]);
  resources.add(() => keepLogs(cluster.folder, target));
  await sleep(SETTLE_MS);
  const named = (prefix: string, count: number): ReadyService[] =>
    Array.from({ length: count }, (_, i) => cluster.of(`${prefix}-${i + 1}`));
  const gateways = named('gateway', SIZE.gateways);
  const services = [...gateways, ...named('storage', SIZE.storage), ...named('coordinator', SIZE.coordinators)];
  return {
    subjects: [...services.map((service) => subjectOf(service, cluster.folder)), { process: cluster.nats }],
    gateways: gateways.map(endpointOf),
  };
}

/** Copies the logs out of the temporary folder, over those of the previous run. */
function keepLogs(folder: string, target: Target): void {
  const kept = inRoot('data', 'soak', target);
  mkdirSync(kept, { recursive: true });
  for (const file of readdirSync(folder)) if (file.endsWith('.log')) copyFileSync(join(folder, file), join(kept, file));
}
