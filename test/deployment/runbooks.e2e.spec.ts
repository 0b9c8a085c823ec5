// The steps of docs/operations/runbooks.md, on one real cluster. The tests run in order.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { startCluster, type HyperCacheCluster } from '../support/hypercache.js';
import { runProgram } from '../support/programs.js';
import { firstServed } from '../support/read-values.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

const KEYS = Array.from({ length: 200 }, (_, index) => `key:${index}`);
const LIMIT_MS = 120_000;

let cluster: HyperCacheCluster;

beforeAll(async () => {
  const environment = { HC_PARTITIONS: '8', HC_REPLICATION_FACTOR: '3', HC_REQUEST_TIMEOUT_MS: '15000' };
  cluster = await startCluster({ environment });
  await cluster.whenReady();
}, LIMIT_MS);
afterAll(() => cluster?.stop());

const inStore = (store: string, ...words: string[]) =>
  withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
    expect(await raw.run('SELECT', store)).toBe('OK');
    return raw.run(...words);
  });
const run = (...words: string[]) => inStore('default', ...words);
const expectKeys = async () => expect(await firstServed(() => inStore('sessions', 'MGET', ...KEYS))).toEqual(KEYS);
const whenReplicated = () =>
  eventually(
    'all replicas are in sync',
    async () => {
      expect(await run('CLUSTER', 'INFO')).toMatch(/under_replicated:0.*changing_owners:0.*partitions_lagging:0/s);
    },
    LIMIT_MS,
  );

async function hypercache(...args: string[]): Promise<void> {
  const gateways = ['--gateways', `127.0.0.1:${cluster.gateways[0].ports.respPort}`];
  const command = [process.execPath, join(ROOT, 'dist/apps/cli/src/main.js'), ...args, ...gateways];
  const { code, output } = await runProgram(command, cluster.folder);
  if (code !== 0) throw new Error(output);
}

describe('the runbooks', () => {
  it(
    "change a store's replication factor",
    async () => {
      expect(await run('STORE', 'CREATE', 'sessions', 'REPLICAS', '1')).toBe('OK');
      await eventually('the keys are written', async () => {
        expect(await inStore('sessions', 'MSET', ...KEYS.flatMap((key) => [key, key]))).toBe('OK');
      });
      await hypercache('backup', 'sessions.backup', '--store', 'sessions');
      await hypercache('restore', 'sessions.backup', '--check');
      await hypercache('restore', 'sessions.backup', '--overwrite', '--replicas', 'sessions=3', '--verify');
      expect(JSON.stringify(await run('STORE', 'INFO', 'sessions'))).toMatch(/"replicas",\W*3/);
      await whenReplicated();
      await expectKeys();
    },
    2 * LIMIT_MS,
  );

  it(
    'replace a storage node whose folder is lost, under the same ID',
    async () => {
      const [node] = cluster.storageNodes;
      await node.kill();
      rmSync(node.dataFolder, { recursive: true });
      await eventually(
        'the node is down',
        async () => expect(await run('CLUSTER', 'INFO')).toContain(`hypercache_down_nodes:${node.id}`),
        30_000,
      );
      expect(await run('CLUSTER', 'FORGET', node.id)).toBe('OK');
      await expectKeys();
      await node.start();
      await whenReplicated();
      await expectKeys();
    },
    2 * LIMIT_MS,
  );
});
