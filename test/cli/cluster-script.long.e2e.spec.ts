// npm run cluster with nodes that join, with processes that die, and its shutdown after that.
import { readFileSync } from 'node:fs';
import { crashes } from '../../scripts/lib/test-faults.mjs';
import { ClusterScript, runClusterScript } from '../support/cluster-script.js';
import { rest } from '../support/rest-client.js';
import { areAllThreadsStopped } from '../support/stopped-threads.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { expectCleanStop, FREE_PORTS, isAlive, KEYS, useThreeNodes } from './launched-cluster.js';

fileNeeds('nats-server');

describe('a cluster of three storage nodes', () => {
  const { cluster, clients, row } = useThreeNodes();

  it('restarts a gateway on its ports', async () => {
    const { pid, ports } = row('gateway-2');
    process.kill(pid as number, 'SIGKILL');
    await until('the death is reported', () => /^gateway-2 ended/m.test(cluster.output));
    cluster.signal('SIGUSR2');
    await until('it is ready again', () => /^gateway-2 is ready again/m.test(cluster.output));
    expect(row('gateway-2').ports).toMatchObject({ resp: ports.resp, http: ports.http });
    expect((await rest(ports.http, 'GET', 'cluster')).status).toBe(200);
  });

  it('adds storage nodes, and removes them again without losing data', async () => {
    await eventually('every key takes a write', () => Promise.all(KEYS.map((key) => clients[1].set(key, 'new'))));
    const more = await cluster.join(1);
    expect(more.output).toMatch(/^storage-4 is ready \(pid \d+\)/m);
    await eventually('it has a share', async () => {
      const { body } = await rest(row('gateway-1').ports.http, 'GET', 'cluster/ring');
      const { nodes } = JSON.parse(body) as {
        readonly nodes: readonly { readonly id: string; readonly partitions: number }[];
      };
      expect(nodes.find(({ id }) => id === 'storage-4')?.partitions).toBeGreaterThan(0);
    });
    expect(await more.stop('SIGINT')).toBe(0);
    expect(await Promise.all(KEYS.map((key) => clients[0].get(key)))).toEqual(KEYS.map(() => 'new'));
  });

  it('stops all processes cleanly, including a node that has joined for the second time', () =>
    expectCleanStop(cluster, 2));
});

describe('a cluster that restarts dead processes', () => {
  const cluster = new ClusterScript();
  afterAll(() => cluster.remove());

  it('restarts them, and leaves no service running when it is killed itself', async () => {
    await cluster.start([...FREE_PORTS, '--storage', '1', '--restart']);
    const pidOf = (id: string): number => cluster.state().processes.find((one) => one.id === id)?.pid as number;
    process.kill(pidOf('storage-1'), 'SIGKILL');
    await until('it is ready again', () => /^storage-1 is ready again/m.test(cluster.output));
    const services = cluster.state().processes.filter(({ role }) => role !== 'nats');
    await cluster.stop('SIGKILL');
    await until('all services have ended', () => !services.some(({ pid }) => isAlive(pid as number)));
  });
});

describe('a process that crashes while the cluster stops', () => {
  const cluster = new ClusterScript();
  afterAll(() => cluster.remove());

  it('is named, and fails the script', async () => {
    await cluster.start([...FREE_PORTS, '--storage', '1']);
    const pid = cluster.state().processes.find(({ role }) => role === 'gateway')?.pid as number;
    process.kill(pid, 'SIGSTOP');
    await until('the gateway is frozen', () => areAllThreadsStopped(pid));
    const exitCode = cluster.stop('SIGTERM');
    await until('its SIGTERM is pending', () =>
      /^ShdPnd:\s+0*4000$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8')),
    );
    // Unlike SIGABRT, this signal leaves no core file.
    process.kill(pid, 'SIGALRM');
    process.kill(pid, 'SIGCONT');
    expect(await exitCode).toBe(1);
    expect(crashes.splice(0).map(String)).toEqual([
      expect.stringContaining('gateway-1 crashed while stopping (SIGALRM)'),
    ]);
  });
});

describe('a cluster that cannot start', () => {
  it('shows the end of the log of the process that failed', async () => {
    const { code, stderr } = await runClusterScript([...FREE_PORTS, '--', '--partitions', '3']);
    expect(code).toBe(1);
    expect(stderr).toContain('ended before it was ready');
    expect(stderr).toContain('cluster.partitions');
  });
});
