/** Starts a standalone server, or all services of a cluster, in this process. */
import { join } from 'node:path';
import type { Type } from '@nestjs/common';
import { InProcessBroker, InProcessBus } from '#libs/adapters/bus-inprocess';
import { createLogger } from '#libs/adapters/logger-pino';
import { loadConfig, type Role } from '#libs/server/config';
import { CoordinatorModule, inProcessBuses, startService, StorageModule } from '#libs/server/service';
import type { HostsPlan } from './measurement.js';

/** Resolves, once all are ready, to a function that stops them. */
export async function startServices({ replicas, dataDir }: HostsPlan, measured: Type): Promise<() => Promise<void>> {
  const storage = Array.from({ length: replicas }, (): [Role, Type] => ['storage-node', StorageModule]);
  const members: [Role, Type][] =
    replicas === 1
      ? [['standalone', measured]]
      : [['coordinator', CoordinatorModule], ...storage, ['gateway', measured]];
  const connectBuses = replicas === 1 ? inProcessBuses : sharedBuses();
  const argv = ['--replication-factor', String(replicas), '--expected-storage-nodes', String(replicas)];
  const ports = { HC_RESP_PORT: '0', HC_HTTP_PORT: '0', HC_ADMIN_PORT: '0' };
  const services = await Promise.all(
    members.map(([role, module], index) => {
      const nodeId = `${role}-${index}`;
      const env = { ...process.env, ...ports, HC_NODE_ID: nodeId, HC_DATA_DIR: join(dataDir, nodeId) };
      return startService(
        { role, connectBuses, modules: [module], hasBusControllers: index === 0 },
        loadConfig({ argv, env, role }),
        createLogger({ level: 'ERROR', bindings: { nodeId } }),
      );
    }),
  );
  await Promise.all(services.map((service) => service.whenReady()));
  return async () => void (await Promise.all(services.map((service) => service.stop())));
}

function sharedBuses(): typeof inProcessBuses {
  let broker: InProcessBroker | undefined;
  return async ({ timers }) => {
    broker ??= new InProcessBroker({ timers, onHandlerError: (error) => console.error(error) });
    const [control, data] = [new InProcessBus(broker), new InProcessBus(broker)];
    return { control, data, close: async () => [control, data].forEach((bus) => bus.close()) };
  };
}
