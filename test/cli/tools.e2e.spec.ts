// `hypercache profile`, `frames` and `inspect` as processes, against the cluster of `npm run cluster`. The cases of a second
// cluster with the same name share it.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { ClusterScript } from '../support/cluster-script.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { describeSecondCluster } from './same-name-cases.js';

fileNeeds('nats-server');

const NODES = ['gateway-1', 'storage-1', 'coordinator-1'];
const VALUE = 'a-stored-value';

function start(...args: string[]) {
  const child = spawn(process.execPath, [join(ROOT, 'dist/apps/cli/src/main.js'), ...args]);
  const result = { code: null as number | null, stdout: '', stderr: '' };
  child.stdout.on('data', (chunk) => (result.stdout += chunk));
  child.stderr.on('data', (chunk) => (result.stderr += chunk));
  const ended = once(child, 'close').then(([code]) => ({ ...result, code }));
  return { child, result, ended };
}

const hypercache = (...args: string[]) => start(...args).ended;

describe('the developer tools on a running cluster', () => {
  const cluster = new ClusterScript();
  const ports = () => cluster.state().processes.find(({ id }) => id === 'gateway-1')!.ports;
  const url = () => ['--url', `http://127.0.0.1:${ports().http}`];
  const redis = (...words: string[]) => withRaw(ports().resp, (raw) => raw.run(...words));
  const stateOf = async (node: string) => JSON.parse((await hypercache('inspect', 'node', node, ...url())).stdout);
  const write = (key: string, value = VALUE) =>
    eventually('a write succeeds', async () => expect(await redis('CONSISTENCY', 'ALL', 'SET', key, value)).toBe('OK'));

  beforeAll(async () => {
    await cluster.start(['--resp-port', '0', '--http-port', '0', '--nats-port', '0']);
    await write('first');
  }, 120_000);
  afterAll(() => cluster.remove());

  it('prints the state of each role', async () => {
    const [gateway, storage, coordinator] = await Promise.all(NODES.map(stateOf));
    expect(gateway.gateway.links).toContainEqual(expect.objectContaining({ node: expect.stringMatching(/^storage-/) }));
    expect(storage.storage_node.stores).toContainEqual(expect.objectContaining({ store: 'default', keys: 1 }));
    expect(coordinator.coordinator.raft.role).toBe('leader');
  }, 60_000);

  it('profiles each role once the setting is on', async () => {
    const file = (name: string) => join(cluster.folder, name);
    const refused = await hypercache('profile', 'cpu', 'storage-1', '--output', file('refused'), ...url());
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('debug.performance_profiling') });
    expect(await redis('CONFIG', 'SET', 'debug.performance_profiling', 'yes')).toBe('OK');
    for (const node of NODES) {
      for (const type of ['cpu', 'heap']) {
        const output = file(`${node}.${type}profile`);
        const result = await hypercache(
          'profile',
          type,
          node,
          '--seconds',
          '2',
          '--force',
          '--output',
          output,
          ...url(),
        );
        expect(result).toMatchObject({ code: 0, stdout: `${output}\n` });
        const profile = JSON.parse(readFileSync(output, 'utf8'));
        expect((type === 'cpu' ? profile.nodes[0] : profile.head).callFrame.functionName).toBe('(root)');
      }
      expect(cluster.logOf(node)).toContain('recorded a heap profile');
    }
  }, 120_000);

  it('decodes the traffic of writes without their values', async () => {
    const frames = start('frames', '>', '--data-dir', cluster.folder);
    await until('the watch is active', () => frames.result.stderr.includes('Watching'), 30_000);
    await write('watched');
    await write('large', VALUE.repeat(200_000));
    expect(await redis('ACL', 'SETUSER', 'ann', 'on', '>secret')).toBe('OK');
    const expected = [
      /operation .*command=\["SET","watched","<14 bytes>"\]/,
      /event kind=entrySet .*key=watched/,
      /reply .*reply=\+OK/,
      /OPERATIONS .*via=\[.*"parts"\]/,
      /subject=ctl\.heartbeat .*nodeId=storage-1/,
      /subject=ctl\.change .*"ann"/,
      /^RENEW /m,
    ];
    await eventually('all frames are printed', async () => {
      for (const pattern of expected) expect(frames.result.stdout).toMatch(pattern);
    });
    frames.child.kill('SIGINT');
    const { code, stdout } = await frames.ended;
    expect(code).toBe(0);
    expect(stdout.match(new RegExp(`^(?:.*\\n)?.*(?:${VALUE}|malformed|[0-9a-f]{64}).*`, 'gm'))).toBeNull();
  }, 90_000);

  it('reads the folders of running nodes', async () => {
    const storage = join(cluster.folder, 'storage-1');
    expect((await hypercache('inspect', 'log', storage, '--values')).stdout).toMatch(
      /key=first .*value=a-stored-value/,
    );
    expect(await redis('SAVE')).toBe('OK');
    expect((await hypercache('inspect', 'checkpoint', storage)).stdout).toMatch(/key=first .*valueBytes=14$/m);
    const folder = await hypercache('inspect', 'folder', storage);
    expect(folder).toMatchObject({ code: 0, stdout: expect.stringMatching(/^checkpoint .*status=ok/m) });
    const raft = await hypercache('inspect', 'raft', join(cluster.folder, 'coordinator-1'));
    expect(raft).toMatchObject({ code: 0, stdout: expect.stringContaining('kind=ClusterFormed') });
  }, 90_000);

  describeSecondCluster(cluster);

  it('refuses to profile a storage node that is short of CPU', async () => {
    const { pid } = cluster.state().processes.find(({ id }) => id === 'storage-1')!;
    // The node runs for about one tick in ten.
    let tick = 0;
    const throttle = setInterval(() => process.kill(pid!, tick++ % 10 === 0 ? 'SIGCONT' : 'SIGSTOP'), 5);
    try {
      await eventually('the node refuses', async () => {
        const response = await fetch(`${url()[1]}/api/v1/cluster/nodes/storage-1/profile?seconds=1`, {
          method: 'POST',
        });
        expect(await response.json()).toMatchObject({ code: 'CONFLICT', detail: expect.stringContaining('leases') });
      });
    } finally {
      clearInterval(throttle);
      process.kill(pid!, 'SIGCONT');
    }
  }, 60_000);
});
