// What the specs of npm run cluster share.
import { Redis } from 'ioredis';
import { ClusterScript, type ProcessRow } from '../support/cluster-script.js';

export const KEYS = Array.from({ length: 100 }, (_, index) => `key:${index}`);
const REQUEST_TIMEOUT_MS = 1_000;
export const FREE_PORTS = ['--resp-port', '0', '--http-port', '0', '--nats-port', '0'];

export const isAlive = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

/** Gives the current `describe` three storage nodes and two gateways, with a client for each gateway. */
export function useThreeNodes() {
  const cluster = new ClusterScript();
  const clients: Redis[] = [];
  const row = (id: string): ProcessRow => cluster.state().processes.find((one) => one.id === id) as ProcessRow;

  beforeAll(async () => {
    const sizes = ['--gateways', '2', '--storage', '3'];
    await cluster.start([...FREE_PORTS, ...sizes, '--', '--request-timeout-ms', String(REQUEST_TIMEOUT_MS)]);
    for (const id of ['gateway-1', 'gateway-2']) clients.push(new Redis(row(id).ports.resp, '127.0.0.1'));
  });

  afterAll(async () => {
    for (const client of clients) client.disconnect();
    await cluster.remove();
  });

  return { cluster, clients, row };
}

/** Joins `storage-4` from another terminal, and stops the cluster. `joins` counts this join and the earlier ones. */
export async function expectCleanStop(cluster: ClusterScript, joins: number): Promise<void> {
  const more = await cluster.join(1);
  const pids = cluster.state().processes.map(({ pid }) => pid as number);
  const code = await cluster.stop('SIGINT');
  expect(code === 0 ? 0 : `${code}: ${cluster.output}`).toBe(0);
  expect(await more.ended).toBe(0);
  expect(cluster.logOf('storage-4').match(/"message":"nothing is left to hand over"/g)).toHaveLength(joins);
  expect(pids.filter(isAlive)).toEqual([]);
  const { state, processes } = cluster.state();
  expect(state).toBe('stopped');
  expect(processes.map(({ pid }) => pid)).toEqual(processes.map(() => null));
  for (const { id } of processes) if (id !== 'nats') expect(cluster.logOf(id)).toContain('"message":"stopped"');
}
