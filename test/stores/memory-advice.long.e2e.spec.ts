// A storage node must stay within the memory that the deployment guide advises, at its peak and not only at rest.
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { until } from '../support/until.js';
import { expectWithinAdvice, SMALL_NODE, STEP_LIMIT_MS, total, writerTo } from './memory-advice-load.js';

fileNeeds('nats-server');

describe('the peak memory of a storage node', () => {
  let cluster: HyperCacheCluster;
  afterAll(() => cluster?.stop());

  it('stays within the advice under eviction, checkpoints and snapshot transfers', async () => {
    cluster = await startCluster({
      collectsAtStart: true,
      environment: { ...SMALL_NODE, HC_REPLICATION_FACTOR: '3', HC_CLUSTER_REPLACE_AFTER_MS: '600000' },
    });
    await cluster.whenReady();
    const writeUntilRise = writerTo(cluster.gateways[0].ports.respPort);
    const [first, second, third] = cluster.storageNodes;
    await writeUntilRise([first], /^hypercache_evictions_total/, 500);
    expectWithinAdvice(cluster.storageNodes);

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
    expectWithinAdvice(cluster.storageNodes);
  }, 400_000);
});
