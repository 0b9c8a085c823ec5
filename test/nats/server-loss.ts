// A cluster over three NATS servers.
import { withRaw } from '../client-cases/target.js';
import { NatsFailover } from '../support/nats-failover.js';

export const CLIENTS = 16;

/** Server 1 has a process of each role as its clients. */
const SERVER_OF = { 'coordinator-1': 1, 'storage-1': 1, 'gateway-1': 1, 'storage-2': 2, 'gateway-2': 2 };

export async function startOnThreeServers(): Promise<NatsFailover> {
  const options = { storageNodes: 3, gateways: 2, environment: { HC_CLUSTER_REPLICATION_FACTOR: '3' } };
  const rig = await NatsFailover.start(options, (id) => SERVER_OF[id] ?? 0);
  const { respPort } = rig.cluster.gateways[0].ports;
  expect(await withRaw(respPort, (raw) => raw.run('STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum'))).toBe('OK');
  return rig;
}
