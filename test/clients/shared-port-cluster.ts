// A cluster that sizes itself, with two gateways on one port and 21 keys.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { serviceArguments } from '#libs/server/launcher';
import { ClusterScript, type ProcessRow } from '../support/cluster-script.js';
import { watchForCrashes } from '../support/crashes.js';
import { RawConnection } from '../support/raw-connection.js';

export const FREE_PORTS = ['--resp-port', '0', '--http-port', '0', '--nats-port', '0'];
/** The chance that this many connections all reach the same one of two gateways is 2^-39. */
const CONNECTIONS = 40;

/** Call this in a `describe`. Connections in `opened` are closed after it. */
export function useSharedPort() {
  const cluster = new ClusterScript();
  const opened: RawConnection[] = [];
  const row = (id: string) => cluster.state().processes.find((one) => one.id === id) as ProcessRow;
  const port = () => row('gateway-1').ports.resp;

  /** Opens connections that each read a key, and groups them by the gateway that they reached. */
  async function connectionsByGateway(): Promise<Map<unknown, RawConnection[]>> {
    const groups = new Map<unknown, RawConnection[]>();
    for (let i = 0; i < CONNECTIONS; i++) {
      const connection = await RawConnection.open(port());
      opened.push(connection);
      expect(await connection.run('GET', 'greeting')).toBe('hello');
      const gateway = await connection.run('CLUSTER', 'MYID');
      groups.set(gateway, [...(groups.get(gateway) ?? []), connection]);
    }
    return groups;
  }

  function startGateway(...flags: string[]) {
    const common = ['--nats-servers', String(cluster.state().natsUrl), '--data-dir', join(cluster.folder, 'extra')];
    const ports = ['--resp-port', String(port()), '--http-port', '0', '--admin-port', '0'];
    const child = spawn(process.execPath, serviceArguments('gateway', [...common, ...ports, ...flags]), {
      env: { ...process.env, ...cluster.natsLogin },
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    watchForCrashes(child);
    const gateway = { child, output: '', exitCode: once(child, 'close').then(([code]) => code) };
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => (gateway.output += chunk));
    return gateway;
  }

  beforeAll(async () => {
    await cluster.start([...FREE_PORTS, '--auto', '--gateways', '2', '--storage', '2', '--rf', '1']);
    opened.push(await RawConnection.open(port()));
    expect(await opened[0].run('SET', 'greeting', 'hello')).toBe('OK');
    for (let i = 0; i < 20; i++) await opened[0].run('SET', `key:${i}`, 'v');
  });

  afterAll(async () => {
    for (const connection of opened) connection.close();
    await cluster.remove();
  });

  return { cluster, opened, row, port, connectionsByGateway, startGateway };
}
