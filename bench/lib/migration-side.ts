import type { BenchProcess } from './child-process.js';
import { ClusterServices } from './cluster-services.js';
import { serviceReady, spawnService } from './hypercache.js';
import type { Resources } from './resources.js';

export interface MigrationSide {
  readonly port: number;
  readonly processes: readonly BenchProcess[];
}

export async function startHyperCache(
  isCluster: boolean,
  folder: string,
  resources: Resources,
  flags: readonly string[] = [],
): Promise<MigrationSide> {
  if (!isCluster) {
    const service = spawnService('standalone', 'standalone', folder, flags, resources);
    return { port: (await serviceReady(service, folder)).respPort, processes: [service] };
  }
  const size = { coordinators: 1, storage: 3, gateways: 1 };
  const cluster = await ClusterServices.start(size, resources, ['--replication-factor', '3', ...flags]);
  const members = ['gateway-1', 'storage-1', 'storage-2', 'storage-3'].map((id) => cluster.of(id));
  return { port: members[0].respPort, processes: members.map(({ process }) => process) };
}
