// The admin commands and sanity, run as an operator runs them, while members of a cluster stop, drain and restart.
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeCertificate } from '../support/certificates.js';
import { startStandalone, temporaryFolder } from '../support/hypercache.js';
import { NO_SLOW_NODES, withSlowFailureDetector } from '../support/patience.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { jsonLines, LIMIT_MS, pollCli, start, useAdminCluster } from './admin-cluster.js';

fileNeeds('nats-server', 'openssl');

const ESCAPED_KEY = 'hot\u001b[2J\u0007key';
const QUICK_SANITY = ['sanity', '--clients', '2', '--increments', '5', '--max-lag-ms', '8000'];
const folder = temporaryFolder();
afterAll(() => rmSync(folder, { recursive: true }));

describe('against a cluster', () => {
  const { cluster, address, launch, run, json, node, redis, whenHealthy } = useAdminCluster();

  it(
    'events --follow prints each event once, also across the loss of its gateway',
    async () => {
      await redis('STORE', 'CREATE', 'before');
      const follower = launch(
        'events',
        '--follow',
        '--json',
        '--type',
        'store',
        '--gateways',
        `${address(1)},${address(0)}`,
      );
      try {
        await until('the old event is printed', () => follower.outcome.stdout.includes('before'), 30_000);
        await cluster().gateways[1].terminate();
        await redis('STORE', 'CREATE', 'after');
        await until('the new event is printed', () => follower.outcome.stdout.includes('after'), 30_000);
      } finally {
        follower.child.kill('SIGTERM');
      }
      const { code, stdout } = await follower.ended;
      expect(code).toBe(0);
      expect(stdout.match(/"(before|after)"/g)).toEqual(['"before"', '"after"']);
      expect((await run('events', '--since', '1', '--count', '1')).stdout).toMatch(/^\S+ 1 ClusterFormed .*\n$/);
    },
    LIMIT_MS,
  );

  it(
    'reports wrong credentials, missing rights and a stopped gateway',
    async () => {
      const login = await json('doctor', '--password', 'wrong');
      expect(login).toMatchObject({ code: 4, health: 'unknown', findings: [{ code: 'login-failed' }] });
      expect(await json('status', '--password', 'wrong')).toMatchObject({ code: 4, error: { kind: 'denied' } });
      expect(await start(['nodes', '--gateways', address()]).ended).toMatchObject({ code: 4, stdout: '' });
      await redis(
        'ACL',
        'SETUSER',
        'viewer',
        'on',
        '>pw',
        'allstores',
        '+cluster|ring',
        '+cluster|members',
        '+cluster|info',
        '+cluster|leader',
      );
      const viewer = ['--user', 'viewer', '--password', 'pw'];
      expect(await json('top', '--count', '1', '--interval', '1', ...viewer)).toMatchObject({
        code: 0,
        keys: 100,
        ops_per_second: null,
      });
      expect(await json('drain', 'storage-1', ...viewer)).toMatchObject({ code: 4 });
      expect(await json('doctor', ...viewer)).toMatchObject({ code: 4, findings: [{ code: 'not-permitted' }] });
      expect(await json('doctor', '--gateways', address(1))).toMatchObject({
        code: 3,
        findings: [{ code: 'gateway-unreachable' }],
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

  it(
    'doctor names a killed node, and sanity finds its markers after the restart',
    async () => {
      const markers = join(folder, 'markers.json');
      await whenHealthy();
      const written = await run(...QUICK_SANITY, '--write-markers', markers);
      expect(written).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('PASS  replication lag: 2 replicas confirmed'),
      });
      const early = await run(...QUICK_SANITY, '--verify-markers', markers);
      expect(early).toMatchObject({ code: 1, stdout: expect.stringContaining('no storage node has restarted') });
      await cluster().storageNodes[1].kill();
      await pollCli(
        'doctor sees it',
        async () => {
          const { code, stdout } = await run('doctor');
          expect(stdout).toMatch(/Storage node storage-2 is down.*\n.*CLUSTER FORGET storage-2.*\n {2}Runbook: /);
          expect(code).toBe(1);
        },
        45_000,
      );
      expect(await json('status')).toMatchObject({ code: 1, storage_nodes: { up: 2, total: 3 } });
      expect((await run(...QUICK_SANITY, '--max-lag-ms', '200')).stdout).toMatch(/^FAIL {2}replication lag: /m);
      await cluster().storageNodes[1].start();
      await whenHealthy();
      const verified = await run(...QUICK_SANITY, '--verify-markers', markers);
      expect(verified).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('intact; restarted or replaced: storage-2\n'),
      });
      expect([existsSync(markers), await redis('DBSIZE')]).toEqual([false, 100]);
    },
    2 * LIMIT_MS,
  );

  it(
    'drain times out while it cannot finish, and can be undone',
    async () => {
      await whenHealthy();
      // The drain cannot finish while the nodes that must take over are paused.
      const receivers = cluster().storageNodes.slice(0, 2);
      const drain = async () => {
        for (const receiver of receivers) receiver.signal('SIGSTOP');
        try {
          const { code, stdout, stderr } = await run('drain', 'storage-3', '--timeout', '1', '--json');
          expect([code, JSON.parse(stdout).error.kind]).toEqual([5, 'timeout']);
          expect(stderr).toContain('Warning');
        } finally {
          for (const receiver of receivers) receiver.signal('SIGCONT');
        }
      };
      await withSlowFailureDetector(cluster().gateways[0].ports.respPort, drain, 'secret');
      expect(await json('drain', 'storage-3', '--undo')).toMatchObject({ code: 0, state: 'done' });
      await whenHealthy();
    },
    LIMIT_MS,
  );

  it(
    'drain waits until the node can be stopped, and sanity passes afterwards',
    async () => {
      const drained = await run('drain', 'storage-3');
      expect(drained).toMatchObject({ code: 0, stdout: 'storage-3 is drained and can be stopped.\n' });
      expect(drained.stderr).toContain('only 2 storage nodes will remain');
      await cluster().storageNodes[2].terminate();
      await pollCli(
        'it has left',
        async () => expect(await node('storage-3')).toMatchObject({ state: 'left', partitions: 0 }),
        30_000,
      );
      const { code, stdout } = await run(...QUICK_SANITY, '--json');
      expect(jsonLines(stdout).filter(({ passed }) => passed === false)).toEqual([]);
      expect([code, await redis('DBSIZE')]).toEqual([0, 100]);
      expect(await json('drain', 'storage-3')).toMatchObject({ code: 0, state: 'done' });
      const { findings } = await json('doctor');
      expect(findings).toContainEqual(
        expect.objectContaining({ code: 'under-replicated', action: expect.stringContaining('Add storage nodes') }),
      );
      expect(findings).not.toContainEqual(expect.objectContaining({ node: 'storage-3' }));
    },
    LIMIT_MS,
  );

  it(
    'doctor distinguishes lost coordinators from a NATS outage',
    async () => {
      const whenFound = (code: string) =>
        pollCli(
          code,
          async () => expect((await json('doctor')).findings[0]).toMatchObject({ code, severity: 'critical' }),
          45_000,
        );
      await cluster().coordinator.kill();
      await whenFound('no-quorum');
      expect(await run('failover', 'storage-1')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('CLUSTERDOWN'),
      });
      await cluster().nats.stop();
      await whenFound('gateway-isolated');
    },
    LIMIT_MS,
  );
});

it(
  'works against a standalone server with mutual TLS, and reports data that a restart has lost',
  async () => {
    const ca = makeCertificate(folder, 'ca');
    const { cert, key } = makeCertificate(folder, 'node', { issuer: ca });
    const tls = { HC_TLS_RESP_CERT_FILE: cert, HC_TLS_RESP_KEY_FILE: key, HC_TLS_RESP_CA_FILE: ca.cert };
    const { service, stop } = await startStandalone({ ...tls, ...NO_SLOW_NODES, HC_PERSISTENCE_ENABLED: 'no' });
    const bare = (...args: string[]) => start([...args, '--gateways', `127.0.0.1:${service.ports.respPort}`]).ended;
    const run = (...args: string[]) => bare(...args, '--cacert', ca.cert, '--cert', cert, '--key', key);
    try {
      const expected = [
        [['status'], /^Health +ok\nMode +standalone\n/],
        [['doctor'], /Persistence is off.*No problems found/s],
        [['nodes'], /storage-node +up/],
        [['stores'], /^default +general/m],
        [['events'], /ClusterFormed/],
        [['top', '--count', '1', '--interval', '1'], /health ok/],
      ] as const;
      for (const [args, text] of expected) {
        expect(await run(...args)).toEqual({ code: 0, stdout: expect.stringMatching(text), stderr: '' });
      }
      expect(await run('drain', 'standalone-1')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('standalone'),
      });
      expect(await run('events', '--type', 'nodes')).toMatchObject({
        code: 2,
        stderr: expect.stringContaining('--type'),
      });
      expect(await bare('doctor', '--tls')).toMatchObject({ code: 3, stdout: expect.stringContaining('Runbook: TLS') });
      expect(await bare('doctor')).toMatchObject({ code: 3, stdout: expect.stringContaining('--tls') });
      const markers = join(folder, 'lost.json');
      expect(await run(...QUICK_SANITY, '--write-markers', markers)).toMatchObject({ code: 0 });
      await service.terminate();
      await service.start();
      const verified = await run(...QUICK_SANITY, '--verify-markers', markers);
      expect(verified).toMatchObject({ code: 1, stdout: expect.stringContaining('2000 of 2000 markers are missing') });
    } finally {
      await stop();
    }
  },
  LIMIT_MS,
);
