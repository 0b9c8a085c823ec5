// The admin commands, run as an operator runs them, against a healthy cluster.
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { jsonLines, LIMIT_MS, pollCli, start, useAdminCluster } from './admin-cluster.js';

fileNeeds('nats-server');

const ESCAPED_KEY = 'hot\u001b[2J\u0007key';

describe('against a cluster', () => {
  const { cluster, address, launch, run, json, node, redis, whenHealthy } = useAdminCluster();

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
    'top prints plain frames to a pipe, and keeps the escapes in a key as text',
    async () => {
      const [text, data] = [launch('top', '--interval', '1'), launch('top', '--interval', '1', '--json')];
      try {
        await eventually(
          'both show the reads',
          async () => {
            await redis('GET', ESCAPED_KEY);
            expect(text.outcome.stdout).toContain('hot\\u001b[2J\\u0007key');
            expect(text.outcome.stdout).toMatch(/^get +[\d.]+ +\d/m);
            const frame = jsonLines(data.outcome.stdout).at(-1);
            expect(frame.ops_per_second).toBeGreaterThan(0);
            expect(frame.hot_keys.map(({ key }) => key)).toContain(ESCAPED_KEY);
          },
          60_000,
        );
      } finally {
        for (const { child } of [text, data]) child.kill('SIGINT');
      }
      for (const { code, stdout } of await Promise.all([text.ended, data.ended])) {
        expect([code, /\p{Cc}/u.test(stdout.replaceAll('\n', ''))]).toEqual([0, false]);
      }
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

  it(
    'failover moves the primaries of a node, or of one partition',
    async () => {
      await whenHealthy();
      expect(await json('failover', 'storage-1')).toEqual({
        code: 0,
        operation: 'failover',
        node: 'storage-1',
        state: 'done',
      });
      expect(await node('storage-1')).toMatchObject({ primaries: 0, partitions: 32 });
      const [partition] = (await node('storage-2')).primary_of;
      const moved = await run('failover', '--partition', String(partition), '--to', 'storage-3');
      expect(moved).toMatchObject({ code: 0, stdout: `storage-3 is the primary of partition ${partition}.\n` });
      expect(await run('failover', '7')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('no storage node "7"'),
      });
      await redis('CLUSTER', 'REBALANCE');
    },
    LIMIT_MS,
  );
});
