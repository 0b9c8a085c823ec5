// The admin commands, run as an operator runs them, against a healthy cluster.
import { fileNeeds } from '../support/prerequisites.js';
import { LIMIT_MS, pollCli, start, useAdminCluster } from './admin-cluster.js';

fileNeeds('nats-server');

describe('against a cluster', () => {
  const { cluster, address, run, json, whenHealthy } = useAdminCluster();

  it(
    'status, nodes, stores and doctor describe a healthy cluster',
    async () => {
      await whenHealthy();
      await pollCli('the heartbeats count the keys', async () => expect((await json('status')).keys).toBe(100), 30_000);
      expect(await json('status')).toMatchObject({
        mode: 'cluster',
        leader: 'coordinator-1',
        storage_nodes: { up: 3, total: 3 },
        gateways: { up: 2, total: 2 },
      });
      const { stdout } = await run('nodes');
      expect(stdout).toMatch(/^coordinator-1 +coordinator\* +up /m);
      expect(stdout).toMatch(/^storage-2 +storage-node +up .* 32 +1[01] +100 /m);
      expect(await json('stores')).toMatchObject({
        code: 0,
        stores: [{ name: 'default', replicas: 3, keys: 100, items: 300 }],
      });
    },
    LIMIT_MS,
  );

  it(
    'takes the address and the login from a URL, or the port from --port',
    async () => {
      const port = String(cluster().gateways[0].ports.respPort);
      const nodes = (...flags: string[]) => start(['nodes', ...flags]).ended;
      const listed = { code: 0, stdout: expect.stringContaining('storage-1') };
      expect(await nodes('--gateways', `redis://default:secret@${address()}`)).toMatchObject(listed);
      expect(await nodes('--port', port, '--password', 'secret')).toMatchObject(listed);
      const refused = await nodes('--gateways', `redis://:hunter2@${address()}`);
      expect(refused.code).toBe(4);
      expect(JSON.stringify(refused)).not.toContain('hunter2');
    },
    LIMIT_MS,
  );
});
