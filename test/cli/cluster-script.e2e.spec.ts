// npm run cluster as users and tools see it: the ready line, cluster.json, the death of a process, and the shutdown.
import { execFile } from 'node:child_process';
import { createServer, type AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { SAFE_STORE } from '../deployment/shipped-settings.js';
import { ClusterScript, runClusterScript } from '../support/cluster-script.js';
import { rest } from '../support/rest-client.js';
import { fieldsOf, type Printable } from '../support/raw-connection.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { expectCleanStop, FREE_PORTS, KEYS, useThreeNodes } from './launched-cluster.js';

fileNeeds('nats-server', 'redis-cli');

describe('a cluster of three storage nodes', () => {
  const { cluster, clients, row } = useThreeNodes();

  it('prints its addresses in one line, and lists its processes in cluster.json', () => {
    const { name, pid, state, natsUrl, processes } = cluster.state();
    expect({ name, pid, state }).toEqual({ name: 'hypercache', pid: cluster.pid, state: 'ready' });
    expect(processes.map(({ id, role }) => [id, role])).toEqual([
      ['nats', 'nats'],
      ['coordinator-1', 'coordinator'],
      ['storage-1', 'storage-node'],
      ['storage-2', 'storage-node'],
      ['storage-3', 'storage-node'],
      ['gateway-1', 'gateway'],
      ['gateway-2', 'gateway'],
    ]);
    expect(processes.map((one) => one.state)).toEqual(processes.map(() => 'ready'));
    expect(new Set(processes.map((one) => one.pid)).size).toBe(processes.length);
    const [first, second] = [row('gateway-1').ports.resp, row('gateway-2').ports.resp];
    expect(cluster.output).toContain(`RESP 127.0.0.1:${first}, 127.0.0.1:${second};`);
    expect(cluster.output).toContain(`NATS ${natsUrl};`);
    expect(cluster.output).toContain(`\nConsole: http://127.0.0.1:${row('gateway-1').ports.http}/console\n`);
    expect(cluster.output).toContain(`Try: redis-cli -p ${first} SET greeting hello`);
  });

  it('gives the store `default` three replicas that keep acknowledged writes', async () => {
    const info = await eventually('the store is described', () => clients[0].call('STORE', 'INFO', 'default'));
    expect(fieldsOf(info as Printable)).toMatchObject(SAFE_STORE);
  });

  it('serves every key at every gateway', async () => {
    // A machine that is busy with other tests may miss the short deadline.
    await eventually('every key takes a write', () =>
      Promise.all(KEYS.map((key) => clients[0].set(key, `value of ${key}`))),
    );
    expect(await clients[1].mget(KEYS)).toEqual(KEYS.map((key) => `value of ${key}`));
    const { stdout } = await promisify(execFile)('redis-cli', [
      '-p',
      String(row('gateway-2').ports.resp),
      'GET',
      KEYS[7],
    ]);
    expect(stdout).toBe(`value of ${KEYS[7]}\n`);
  });

  it('continues without a process that died, and restarts it on request', async () => {
    const { pid } = row('storage-2');
    process.kill(pid as number, 'SIGKILL');
    const replies = await Promise.all(KEYS.map((key) => clients[0].get(key).catch((error) => error.message)));
    const failures = replies.filter((reply, index) => reply !== `value of ${KEYS[index]}`);
    for (const failure of failures) expect(failure).toMatch(/^(?:TIMEOUT|CLUSTERDOWN|TRYAGAIN) /);
    // The other owners of its partitions have taken over, or do so now.
    await eventually('every key is served', async () => {
      expect(await clients[0].mget(KEYS)).toEqual(KEYS.map((key) => `value of ${key}`));
    });

    await until('the death is reported', () => /^storage-2 ended \(SIGKILL\), 6 of 7/m.test(cluster.output));
    expect(row('storage-2')).toMatchObject({ state: 'down', pid: null });
    cluster.signal('SIGUSR2');
    await until('it is ready again', () => /^storage-2 is ready again/m.test(cluster.output));
    expect(row('storage-2').pid).not.toBe(pid);
    await eventually('every key takes a write', () => Promise.all(KEYS.map((key) => clients[1].set(key, 'new'))));
    expect(await Promise.all(KEYS.map((key) => clients[0].get(key)))).toEqual(KEYS.map(() => 'new'));
  });

  it('restarts a process whose death it has not noticed yet, and reports if there is none to restart', async () => {
    const reported = cluster.output.length;
    const { pid } = row('storage-3');
    process.kill(pid as number, 'SIGKILL');
    cluster.signal('SIGUSR2');
    await until('it is ready again', () => /^storage-3 is ready again/m.test(cluster.output.slice(reported)));
    expect(row('storage-3').pid).not.toBe(pid);
    expect(cluster.output.slice(reported)).not.toContain('Nothing to start again');
    cluster.signal('SIGUSR2');
    await until('it says so', () =>
      /^Nothing to start again: all 7 processes run$/m.test(cluster.output.slice(reported)),
    );
  });

  it('refuses another cluster in its folder', async () => {
    const { code, stderr } = await runClusterScript([...FREE_PORTS, '--data-dir', cluster.folder]);
    expect(code).toBe(1);
    expect(stderr).toContain(`a cluster runs in ${cluster.folder} (process ${cluster.pid})`);
  });

  it('stops all processes cleanly, including a node from another terminal, and keeps its files', () =>
    expectCleanStop(cluster, 1));
});

describe('a storage node that leaves while no coordinator answers', () => {
  const cluster = new ClusterScript();
  afterAll(() => cluster.remove());

  it('warns in the terminal that its replicas leave with it', async () => {
    await cluster.start([...FREE_PORTS, '--storage', '1']);
    const more = await cluster.join(1);
    const { processes } = cluster.state();
    const httpPort = processes.find(({ id }) => id === 'gateway-1')?.ports.http as number;
    await eventually('it has a share', async () => {
      expect((await rest(httpPort, 'GET', 'cluster/partitions')).body).toContain('"primary":"storage-2"');
    });
    process.kill(processes.find(({ role }) => role === 'coordinator')?.pid as number, 'SIGKILL');
    await more.stop('SIGINT');
    expect(more.output).toMatch(/^storage-2: of \d+ partitions a copy goes with this node: no coordinator answers/m);
  });
});

describe('a cluster that cannot start', () => {
  it('names every wrong flag', async () => {
    const { code, stderr } = await runClusterScript(['--rf', '9', '--coordinators', '16', '--resp-port', 'x']);
    expect(code).toBe(2);
    expect(stderr.trim().split('\n')).toEqual([
      'cluster: --resp-port x: allowed is an integer from 0 to 65535',
      'cluster: --rf 9: allowed is an integer from 1 to 8',
      'cluster: --coordinators 16: allowed is an integer from 1 to 15',
    ]);
  });

  it('names a port that is in use', async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    const { code, stderr } = await runClusterScript([
      '--resp-port',
      '0',
      '--http-port',
      '0',
      '--nats-port',
      String(port),
    ]);
    server.close();
    expect(code).toBe(1);
    expect(stderr).toContain(`port ${port} is in use on 127.0.0.1: choose another with --nats-port`);
  });

  it('names the package to install if nats-server is missing', async () => {
    const { code, stderr } = await runClusterScript(FREE_PORTS, { NATS_SERVER: '/nowhere/nats-server' });
    expect(code).toBe(1);
    expect(stderr).toBe('cluster: NATS_SERVER: /nowhere/nats-server is no program that can be run\n');
  });
});
