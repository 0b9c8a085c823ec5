// Processes that must not join a shared port, and the restart of a cluster that sizes itself.
import { runClusterScript } from '../support/cluster-script.js';
import { RawConnection } from '../support/raw-connection.js';
import { until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { FREE_PORTS, useSharedPort } from './shared-port-cluster.js';

fileNeeds('nats-server');

describe('two gateways on one port', () => {
  const { cluster, opened, port, connectionsByGateway, startGateway } = useSharedPort();

  it('refuses a gateway without the setting, and another cluster', async () => {
    const gateway = startGateway();
    expect(await gateway.exitCode).toBe(1);
    expect(gateway.output).toContain(`port ${port()} is in use`);
    const other = await runClusterScript([...FREE_PORTS, '--shared-port', '--resp-port', String(port())]);
    expect(other).toMatchObject({ code: 1, stderr: expect.stringContaining(`port ${port()}`) });
  });

  it('gives no connection to a gateway without a table, which still stops gracefully', async () => {
    const gateway = startGateway('--reuse-port', 'true', '--cluster', 'absent', '--request-timeout-ms', '100');
    try {
      await until('the gateway waits', () => gateway.output.includes('waiting for the cluster table'), 30_000);
      for (let round = 0; round < 5; round++) expect((await connectionsByGateway()).size).toBe(2);
    } finally {
      gateway.child.kill('SIGTERM');
    }
    expect(await gateway.exitCode).toBe(0);
  });

  it('refuses to restart with fewer storage nodes, and keeps them with --auto', async () => {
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
