// A durable store in real processes, from its first replica to the loss of two nodes. The tests run in order on one cluster.
import { join } from 'node:path';
import { ensureBuilt, type HyperCacheCluster, startCluster, startStandalone } from '../support/hypercache.js';
import { LONG_DEADLINES, PATIENCE_MS } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { runProgram } from '../support/programs.js';
import { firstServed, valuesOf } from '../support/read-values.js';
import { rest } from '../support/rest-client.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { runAt, timed, TIMEOUT_MS } from './durable-store-steps.js';

fileNeeds('nats-server');

// A build must not count against the time limit of a test.
ensureBuilt();

const SET_BOTH = 'EVAL redis.call("set",KEYS[1],1)return(redis.call("set",KEYS[2],1)) 2';

const cli = (port: number, folder: string, ...args: string[]) =>
  runProgram(
    [process.execPath, join(ROOT, 'dist/apps/cli/src/main.js'), ...args, '--gateways', `127.0.0.1:${port}`],
    folder,
  );

describe('a durable store in a cluster that grows from one storage node', () => {
  let cluster: HyperCacheCluster;
  beforeAll(async () => {
    cluster = await startCluster({ storageNodes: 1, environment: LONG_DEADLINES });
  }, TIMEOUT_MS);
  afterAll(() => cluster?.stop());

  const port = (): number => cluster.gateways[0].ports.respPort;
  const run = (...commands: string[]) => runAt(port(), ...commands);
  const tool = (...args: string[]) => cli(port(), cluster.folder, ...args);

  async function json(method: string, path: string, body?: object): Promise<unknown> {
    const request = body && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
    return JSON.parse((await rest(cluster.gateways[0].ports.httpPort, method, path, request)).body);
  }

  timed('refuses writes until it has further replicas', async () => {
    expect(await run('SET old 1')).toBe('OK');
    expect(await tool('backup', 'plain.backup')).toMatchObject({ code: 0 });
    expect(await run('STORE ALTER default DURABLE yes')).toBe('OK');
    await eventually('the node has the table', async () => expect(await run('DEL absent')).not.toBe(0), PATIENCE_MS);
    for (const write of ['SET a 1', 'MSET a 1 b 1', 'FLUSHALL', 'BLPOP list 0', `${SET_BOTH} a a`, `${SET_BOTH} a b`])
      expect(await run(write)).toMatch(/^-NOREPLICAS A durable store/);
    expect(await run('MGET old a b')).toEqual(['1', null, null]);
    expect((await tool('doctor')).stdout).toContain('The durable store default has only one replica');

    await Promise.all(['storage-2', 'storage-3'].map((id) => cluster.add('storage-node', id).start()));
    await eventually(
      'there are three replicas',
      async () => {
        expect(await json('GET', 'stores/default')).not.toHaveProperty('raise_status');
        expect(await run('CLUSTER INFO')).toMatch(/under_replicated:0\s+\w+changing_owners:0\s+\w+lagging:0/);
        expect(await run('CLUSTER MOVES')).toEqual([]);
      },
      PATIENCE_MS,
    );
    expect(await firstServed(() => run(`${SET_BOTH} a b`))).toBe('OK');
  });

  timed('refuses weaker levels and settings', async () => {
    const attempts = [['SET a 2'], ['GET a'], [`${SET_BOTH} c c`], [`${SET_BOTH} c b`], ['MULTI', 'SET a 2', 'EXEC']];
    for (const commands of attempts)
      expect(await run('CONSISTENCY ONE', ...commands)).toMatch(/refuses the consistency level ONE/);
    expect(await run('WATCH a', 'MULTI', 'GET a', 'GET c', 'EXEC')).toEqual(['1', null]);
    expect(await run('CONFIG SET maxmemory-policy allkeys-lru')).toMatch(/^-ERR.*never evicts/);
    expect(await run('STORE CREATE few DURABLE yes REPLICAS 2')).toMatch(/^-ERR REPLICAS 2/);
  });

  timed('names the stores that fail over with it', async () => {
    expect(await run('STORE CREATE cache REPLICAS 3 CONSISTENCY one TOGETHER a: durable b:')).toBe('OK');
    expect(await json('GET', 'stores/cache')).toMatchObject({ durable: false, together: ['a:', 'durable', 'b:'] });
    expect(await run('STORE CREATE jobs TOGETHER a: DURABLE yes')).toMatch(/^OK Warning: .*: cache$/);
    const warning = expect.stringMatching(/: cache$/);
    expect(await json('POST', 'stores', { name: 'mail', durable: true })).toMatchObject({
      durable: true,
      replicas: 3,
      warning,
    });
  });

  timed('stays durable through restores', async () => {
    expect(await tool('backup', 'durable.backup')).toMatchObject({ code: 0 });
    expect(await tool('restore', 'plain.backup', '--overwrite')).toMatchObject({
      code: 0,
      output: expect.stringContaining('DURABLE yes instead of no'),
    });
    expect(await json('GET', 'stores/default')).toMatchObject({ durable: true, replicas: 3 });
    const { output } = await tool('restore', 'plain.backup', '--overwrite', '--allow-weaker');
    expect(output).toContain('DURABLE from yes to no');
    expect(await json('GET', 'stores/default')).toMatchObject({ durable: false });
    expect(await run('STORE DROP jobs')).toBe('OK');
    expect(await tool('restore', 'durable.backup', '--overwrite')).toMatchObject({ code: 0 });
    for (const name of ['default', 'jobs'])
      expect(await json('GET', `stores/${name}`)).toMatchObject({ durable: true });
  });

  timed('is refused by a standalone server', async () => {
    const { service, stop } = await startStandalone();
    const { respPort } = service.ports;
    const restore = (...args: string[]) => cli(respPort, cluster.folder, 'restore', 'durable.backup', ...args);
    try {
      expect(await runAt(respPort, 'STORE CREATE jobs DURABLE yes')).toMatch(/^-ERR DURABLE yes: needs a cluster/);
      expect((await restore()).output).toMatch(/is durable.*Nothing was changed/s);
      expect(await restore('--replicas', 'default=1,jobs=1,mail=1')).toMatchObject({ code: 0 });
    } finally {
      await stop();
    }
  });

  timed('survives the loss of one node, and acknowledges nothing after that of two', async () => {
    const keys = Array.from({ length: 100 }, (_, i) => `key${i}`);
    expect(await run(`MSET ${keys.map((key) => `${key} ${key}`).join(' ')}`)).toBe('OK');
    await cluster.storageNodes[0].kill();
    expect(await valuesOf(port(), keys)).toEqual(keys);
    expect(await firstServed(() => run('SET a 3'))).toBe('OK');
    expect(await run('CONFIG SET limits.request_timeout_ms 3000')).toBe('OK');
    await cluster.services.at(-1)!.kill();
    expect(await run('SET a 4')).toMatch(/^-(NOREPLICAS|CLUSTERDOWN|TIMEOUT|TRYAGAIN)/);
  });
});
