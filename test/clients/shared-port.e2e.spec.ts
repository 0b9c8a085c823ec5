// Several gateways on one port, and a cluster that sizes itself, with real processes and clients.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { createCluster } from 'redis';
import { serviceArguments } from '#libs/server/launcher';
import { ClusterScript, runClusterScript, type ProcessRow } from '../support/cluster-script.js';
import { watchForCrashes } from '../support/crashes.js';
import { RawConnection } from '../support/raw-connection.js';
import { takeTurns } from '../support/rotation.js';
import { until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

const inTurn = takeTurns('scenarios on a shared port', ['changes of gateways', 'refusals', 'restart']);

const FREE_PORTS = ['--resp-port', '0', '--http-port', '0', '--nats-port', '0'];
/** The chance that this many connections all reach the same one of two gateways is 2^-39. */
const CONNECTIONS = 40;

describe('two gateways on one port', () => {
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

  it('prints its size and one address, and applies the memory limit', async () => {
    const [first, second] = [row('gateway-1').ports, row('gateway-2').ports];
    expect([second.resp, second.http]).toEqual([first.resp, first.http]);
    expect(second.admin).not.toBe(first.admin);
    expect(cluster.output).toContain(`RESP 127.0.0.1:${first.resp}; REST 127.0.0.1:${first.http};`);
    const limit = /2 gateways on one port, 2 storage nodes with a memory limit of (\d+) MiB/.exec(cluster.output)?.[1];
    const state = await fetch(`http://127.0.0.1:${first.http}/api/v1/cluster/nodes/storage-1/state`);
    expect(await state.text()).toMatch(new RegExp(`${Number(limit) * 2 ** 20}|${limit}mb|${Number(limit) / 1024}gb`));
  });

  it('shares scripts, SCAN cursors and client ids', async () => {
    const [[first], [second]] = (await connectionsByGateway()).values();
    const sha = String(await first.run('SCRIPT', 'LOAD', 'return 7'));
    expect(await second.run('EVALSHA', sha, '0')).toBe(7);
    const keys = new Set<string>();
    for (let cursor = '0', turn = 0; turn === 0 || cursor !== '0'; turn++) {
      const page = (await [first, second][turn % 2].run('SCAN', cursor, 'COUNT', '2')) as [string, string[]];
      cursor = page[0];
      for (const key of page[1]) keys.add(key);
    }
    expect(keys.size).toBe(21);
    const id = String(await first.run('CLIENT', 'ID'));
    expect(await second.run('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id)).toBe('OK');
    expect(await second.run('CLIENT', 'KILL', 'ID', id)).toBe(1);
  });

  it('serves Redis Cluster clients', async () => {
    const ioredis = new Cluster([{ host: '127.0.0.1', port: port() }]);
    const nodeRedis = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${port()}` }] });
    try {
      await nodeRedis.connect();
      expect([await ioredis.get('greeting'), await nodeRedis.get('greeting')]).toEqual(['hello', 'hello']);
      expect(ioredis.nodes('master')).toHaveLength(1);
    } finally {
      ioredis.disconnect();
      nodeRedis.destroy();
    }
  });

  inTurn('changes of gateways', it)(
    'keeps serving while a gateway is stopped, and uses it again after its restart',
    async () => {
      const before = await connectionsByGateway();
      expect(before.size).toBe(2);
      process.kill(row('gateway-2').pid as number, 'SIGTERM');
      await until('gateway-2 has stopped', () => row('gateway-2').state === 'down');
      const [survivor, ...others] = (await connectionsByGateway()).keys();
      expect(others).toEqual([]);
      for (const connection of before.get(survivor) ?? [])
        expect(await connection.run('GET', 'greeting')).toBe('hello');
      cluster.signal('SIGUSR2');
      await until('gateway-2 is ready', () => row('gateway-2').state === 'ready', 30_000);
      expect((await connectionsByGateway()).size).toBe(2);
    },
  );

  inTurn('refusals', it)('refuses a gateway without the setting, and another cluster', async () => {
    const gateway = startGateway();
    expect(await gateway.exitCode).toBe(1);
    expect(gateway.output).toContain(`port ${port()} is in use`);
    const other = await runClusterScript([...FREE_PORTS, '--shared-port', '--resp-port', String(port())]);
    expect(other).toMatchObject({ code: 1, stderr: expect.stringContaining(`port ${port()}`) });
  });

  inTurn('changes of gateways', it)(
    'gives no connection to a gateway without a table, which still stops gracefully',
    async () => {
      const gateway = startGateway('--reuse-port', 'true', '--cluster', 'absent', '--request-timeout-ms', '100');
      try {
        await until('the gateway waits', () => gateway.output.includes('waiting for the cluster table'), 30_000);
        for (let round = 0; round < 5; round++) expect((await connectionsByGateway()).size).toBe(2);
      } finally {
        gateway.child.kill('SIGTERM');
      }
      expect(await gateway.exitCode).toBe(0);
    },
  );

  inTurn('restart', it)('refuses to restart with fewer storage nodes, and keeps them with --auto', async () => {
    expect(await cluster.stop('SIGTERM')).toBe(0);
    const fewer = await runClusterScript([...FREE_PORTS, '--data-dir', cluster.folder, '--storage', '1']);
    expect(fewer).toMatchObject({ code: 1, stderr: expect.stringContaining('has the data of 2 storage nodes') });
    cluster.output = '';
    await cluster.start([...FREE_PORTS, '--auto', '--gateways', '1']);
    expect(cluster.output).toContain('Keeping the 2 storage nodes');
    const connection = await RawConnection.open(port());
    opened.push(connection);
    expect(await connection.run('DBSIZE')).toBe(21);
  });
});
