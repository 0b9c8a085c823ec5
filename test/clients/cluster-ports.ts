// A cluster of three storage nodes with cluster ports.
import { ClusterScript } from '../support/cluster-script.js';
import { findProgram } from '../support/prerequisites.js';
import { RawConnection } from '../support/raw-connection.js';
import { eventually } from '../support/until.js';

export const VALKEY = findProgram('valkey-server');

export const KEYS = Array.from({ length: 200 }, (_, i) => `key:${i}`);
export const LIMIT_MS = 45_000;

/** Runs the commands on one connection, and returns the last reply. */
export async function at(port: number, ...lines: string[]) {
  const connection = await RawConnection.open(port);
  try {
    let reply;
    for (const line of lines) reply = await connection.run(...line.split(' '));
    return reply;
  } finally {
    connection.close();
  }
}

/**
 * Call this in a `describe`. The ports count up from `firstPort`. Choose it below the ranges from which launchers, services
 * and outgoing connections take free ports.
 */
export function useClusterPorts(firstPort: number) {
  const cluster = new ClusterScript();
  const row = (id: string) => cluster.state().processes.find((one) => one.id === id)!;

  const primariesAt = async (port: number) =>
    [...new Set((await at(port, 'CLUSTER SLOTS')).map((range) => range[2][1] - firstPort))].toSorted();

  async function settled(...nodes: number[]) {
    const check = async () => {
      for (const node of nodes) expect(await primariesAt(firstPort + node)).toEqual(nodes);
      expect(await at(firstPort + nodes[0], 'CLUSTER MOVES')).toEqual([]);
    };
    await eventually(`nodes ${nodes} advertise the slots`, check, LIMIT_MS);
  }

  beforeAll(async () => {
    const ports = ['--resp-port', '0', '--http-port', '0', '--nats-port', '0', '--cluster-port', String(firstPort)];
    await cluster.start([...ports, '--', '--zone', 'a']);
    await settled(0, 1, 2);
  }, 90_000);

  afterAll(() => cluster.remove());

  return { cluster, row, settled };
}
