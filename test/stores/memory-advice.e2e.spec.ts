// A storage node must stay within the memory that the deployment guide advises, at its peak and not only at rest.
import { randomBytes } from 'node:crypto';
import { advisedMemoryBytes } from '#libs/server/config';
import { NODE_TUNABLES } from '#libs/server/launcher';
import { withRaw } from '../client-cases/target.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { LONG_DEADLINES, PATIENCE_MS } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { encoded, type Word } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { until } from '../support/until.js';

fileNeeds('nats-server');

const MIB = 1024 * 1024;
const NODE_LIMIT_BYTES = 64 * MIB;
const BATCH_KEYS = 100;
const CLIENTS = 3;
const STEP_LIMIT_MS = 120_000;
const VALUES = [30, 200, 1_000, 4_000, 60_000].map((bytes) => randomBytes(bytes));

/** Returns the commands that write the nth key. A third of the keys expire within seconds, and a third never. */
function writesOf(nth: number): Word[][] {
  const key = `key:${nth}`;
  const value = VALUES[nth % VALUES.length];
  const write = [
    ['SET', key, value],
    ['APPEND', key, value],
    ['HSET', key, 'a', value, 'b', key],
    ['RPUSH', key, value, key],
    ['SADD', key, value, key],
    ['ZADD', key, '1', value, '2', key],
    ['XADD', key, '*', 'field', value],
  ][nth % 7];
  return nth % 3 === 0 ? [write] : [write, ['PEXPIRE', key, nth % 3 === 1 ? '2000' : '600000']];
}

/** Sums the samples of a metric whose name and labels match. */
async function total(nodes: readonly ServiceProcess[], sample: RegExp): Promise<number> {
  const pages = await Promise.all(nodes.map((node) => node.admin('/metrics')));
  const lines = pages.flatMap(({ body }) => body.split('\n')).filter((line) => sample.test(line));
  return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

describe('the peak memory of a storage node', () => {
  let cluster: HyperCacheCluster;
  let keys = 0;
  afterAll(() => cluster?.stop());

  const writeBatch = (): Promise<unknown> =>
    withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      const commands = Array.from({ length: BATCH_KEYS }, () => writesOf(keys++)).flat();
      raw.write(Buffer.concat(commands.map(encoded)));
      await raw.replies(commands.length, PATIENCE_MS);
    });

  async function writeUntilRise(nodes: readonly ServiceProcess[], sample: RegExp, rise: number): Promise<void> {
    const goal = (await total(nodes, sample)) + rise;
    const isReached = async (): Promise<boolean> => {
      for (let i = 0; i < 4; i++) await Promise.all(Array.from({ length: CLIENTS }, writeBatch));
      return (await total(nodes, sample)) >= goal;
    };
    await until(`${sample.source} rises by ${rise}`, isReached, STEP_LIMIT_MS);
  }

  function expectWithinAdvice(): void {
    for (const node of cluster.storageNodes) {
      expect(node.peakResidentBytes()).toBeLessThan(advisedMemoryBytes(NODE_LIMIT_BYTES));
    }
  }

  it('stays within the advice under eviction, checkpoints and snapshot transfers', async () => {
    cluster = await startCluster({
      collectsAtStart: true,
      environment: {
        ...NODE_TUNABLES,
        ...LONG_DEADLINES,
        HC_REPLICATION_FACTOR: '3',
        HC_POLICY: 'sieve',
        HC_CLUSTER_REPLACE_AFTER_MS: '600000',
        HC_NODE_MEMORY_LIMIT: String(NODE_LIMIT_BYTES),
        HC_PERSISTENCE_CHECKPOINT_BYTES: '64mb',
        HC_PERSISTENCE_SEGMENT_BYTES: '8mb',
        HC_PERSISTENCE_RETENTION_BYTES: '0',
      },
    });
    await cluster.whenReady();
    const [first, second, third] = cluster.storageNodes;
    await writeUntilRise([first], /^hypercache_evictions_total/, 500);
    expectWithinAdvice();

    // The checkpoints trim the logs, so that the third node needs snapshots when it returns.
    await third.kill();
    await writeUntilRise([first, second], /^hypercache_checkpoints_total.*"complete"/, 4);
    await third.start();
    await writeUntilRise([first, second], /^hypercache_evictions_total/, 4_000);
    const isTransferred = async (): Promise<boolean> =>
      (await total([first, second], /^hypercache_replication_copies_total/)) > 0 &&
      (await total([first, second], /^hypercache_replication_behind/)) === 0;
    await until('the third node has its snapshots', isTransferred, STEP_LIMIT_MS).catch(async (error) => {
      for (const node of cluster.storageNodes) {
        const samples = (await node.admin('/metrics')).body.match(/^hypercache_replication_(copies|behind).*/gm) ?? [];
        const messages = node.log().map(({ message }) => message);
        error.message += ['', ...samples, ...messages.slice(-5)].join('\n');
      }
      throw error;
    });
    expectWithinAdvice();
  }, 400_000);
});
