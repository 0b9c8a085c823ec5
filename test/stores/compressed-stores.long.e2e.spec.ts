// A full store of compressed values on three replicas. Whatever it has accepted must fit again under the same limit.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { LONG_DEADLINES, PATIENCE_MS } from '../support/patience.js';
import { pipeline } from '../support/pipelines.js';
import { fileNeeds } from '../support/prerequisites.js';
import type { Printable } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { compressible } from '../support/values.js';

fileNeeds('nats-server');

const LIMIT_BYTES = 4 * 2 ** 20;
const BATCH = 200;
const STEP_MS = 120_000;
const LIMITS = ['HC_MEMORY_LIMIT', 'HC_NODE_MEMORY_LIMIT'];

describe.each(LIMITS)('a store without eviction that is full under %s', (limit) => {
  const accepted = new Map<string, string>();
  let cluster: HyperCacheCluster;
  let written = 0;

  const send = (commands: string[][]): Promise<Printable[]> => pipeline(cluster.gateways[0].ports.respPort, commands);
  const run = async (...words: string[]): Promise<Printable> => (await send([words]))[0];
  const step = (title: string, test: () => Promise<void>): void => it(title, test, STEP_MS);

  async function metric(node: ServiceProcess, sample: RegExp): Promise<number> {
    const lines = (await node.admin('/metrics')).body.split('\n').filter((line) => sample.test(line));
    return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  }

  /** Writes until a whole batch is refused, or `count` values are written. */
  async function fill(kind: number, count = Infinity): Promise<void> {
    for (let left = count, isFull = false; left > 0 && !isFull; left -= BATCH) {
      const sets = Array.from({ length: BATCH }, () => ['SET', `item:${++written}`, compressible(written, kind)]);
      const [, ...replies] = await send([['CONSISTENCY', 'ALL'], ...sets]);
      expect(replies.filter((reply) => !/^(OK|-OOM)/.test(String(reply)))).toEqual([]);
      for (const [i, [, key, value]] of sets.entries()) if (replies[i] === 'OK') accepted.set(key, value);
      isFull = !replies.includes('OK');
    }
  }

  async function expectAllValues(): Promise<void> {
    await eventually('every key has three replicas', async () => {
      const fields = (await run('HSTATS', 'default')) as Printable[];
      expect(fields[fields.indexOf('items') + 1]).toBe(3 * accepted.size);
    }, PATIENCE_MS); // oxfmt-ignore
    const keys = [...accepted.keys()];
    await eventually('every value is intact', async () => {
      const values = await send(keys.map((key) => ['GET', key]));
      expect(keys.filter((key, i) => values[i] !== accepted.get(key)).slice(0, 5)).toEqual([]);
    }, PATIENCE_MS); // oxfmt-ignore
  }

  /** All nodes die together, so each has only its own files. */
  async function killAndStart(): Promise<void> {
    await Promise.all(cluster.storageNodes.map((node) => node.kill()));
    await Promise.all(cluster.storageNodes.map((node) => node.start()));
    await expectAllValues();
  }

  beforeAll(async () => {
    const settings = { HC_REPLICATION_FACTOR: '3', HC_POLICY: 'noeviction' };
    cluster = await startCluster({ environment: { ...LONG_DEADLINES, ...settings, [limit]: String(LIMIT_BYTES) } });
    await cluster.whenReady();
  }, STEP_MS);
  afterAll(() => cluster?.stop());

  step('holds more than twice its limit, although the kind of values changes twice', async () => {
    await fill(0, 7_000);
    await fill(1, 5_000);
    await fill(2);
    expect([...accepted.values()].join('').length).toBeGreaterThan(2 * LIMIT_BYTES);
    await expectAllValues();
  });

  step('starts again from the log alone', async () => {
    for (const node of cluster.storageNodes) expect(await metric(node, /^hypercache_checkpoints_total/)).toBe(0);
    await killAndStart();
  });

  step('starts again from a checkpoint', async () => {
    await fill(2);
    expect(await run('SAVE')).toBe('OK');
    for (const node of cluster.storageNodes)
      expect(await metric(node, /^hypercache_checkpoints_total.*"complete"/)).toBeGreaterThan(0);
    await killAndStart();
  });

  step('moves to a joining node when another one is drained', async () => {
    const joined = await cluster.add('storage-node', 'storage-4').start();
    await eventually('the drain begins', async () => expect(await run('CLUSTER', 'DRAIN', 'storage-1')).toBe('OK'));
    await eventually('the new node has every key', async () => {
      expect(await metric(joined, /^hypercache_entries\{/)).toBe(accepted.size);
    }, PATIENCE_MS); // oxfmt-ignore
    await cluster.storageNodes[0].terminate();
    await expectAllValues();
  });

  step('is restored from a backup', async () => {
    const target = ['--gateways', `127.0.0.1:${cluster.gateways[0].ports.respPort}`];
    const tool = (...args: string[]) =>
      promisify(execFile)(process.execPath, [join(ROOT, 'dist/apps/cli/src/main.js'), ...args, ...target]);
    await tool('backup', join(cluster.folder, 'backup'));
    expect(await run('FLUSHALL')).toBe('OK');
    await tool('restore', join(cluster.folder, 'backup'));
    await expectAllValues();
  });
});
