// A storage node restarts from an old copy of its data folder.
import { cpSync, renameSync, rmSync } from 'node:fs';
import { withRaw } from '../client-cases/target.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

const KEYS = 300;

describe('a storage node with an old copy of its data folder', () => {
  let cluster: HyperCacheCluster;
  afterAll(() => cluster?.stop());

  /** Sends one command per key in a pipeline, and returns the replies. */
  const forAllKeys = (command: (key: string) => string[]): Promise<unknown[]> =>
    withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      const replies: unknown[] = [];
      for (let i = 0; i < KEYS; i++) raw.send(...command(`key${i}`));
      for (let i = 0; i < KEYS; i++) replies.push(await raw.next());
      return replies;
    });

  /** Returns the number of keys that have their value. No key may read nil. */
  const countValues = async (): Promise<number> => {
    const replies = await forAllKeys((key) => ['GET', key]);
    nils += replies.filter((reply) => reply === null).length;
    return replies.filter((reply, i) => reply === `key${i}`).length;
  };
  let nils = 0;

  const hasLogged = (service: ServiceProcess, text: string): boolean =>
    service.log().some(({ message }) => message.includes(text));

  it('forms no majority with a node that missed the writes, and catches up from the third', async () => {
    // Reads must fail while there is no majority, instead of waiting for one.
    const environment = { HC_CLUSTER_REPLICATION_FACTOR: '3', HC_LIMITS_MAX_PAUSE_MS: '0' };
    cluster = await startCluster({ storageNodes: 3, environment });
    await cluster.whenReady();
    const [first, second, third] = cluster.storageNodes;
    await withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      expect(await raw.run('STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum')).toBe('OK');
    });
    await eventually('every partition is served', async () => {
      expect(new Set(await forAllKeys((key) => ['GET', key]))).toEqual(new Set([null]));
    });

    const copy = `${first.dataFolder}.copy`;
    first.signal('SIGSTOP');
    cpSync(first.dataFolder, copy, { recursive: true });
    first.signal('SIGCONT');
    await third.kill();
    await eventually('all keys are written', async () => {
      expect(new Set(await forAllKeys((key) => ['SET', key, key]))).toEqual(new Set(['OK']));
    });
    second.signal('SIGSTOP');
    await first.kill();
    rmSync(first.dataFolder, { recursive: true });
    renameSync(copy, first.dataFolder);
    await Promise.all([first.start(), third.start()]);

    expect(hasLogged(first, 'is older than what the node had acknowledged')).toBe(true);
    expect((await first.admin('/readyz')).body).toContain('catching up from other owners');
    await until('a promotion has failed', () => hasLogged(cluster.coordinator, 'a candidate could not begin'));
    expect(await countValues()).toBe(0);

    second.signal('SIGCONT');
    await eventually('all keys are back', async () => expect(await countValues()).toBe(KEYS));
    await until('the node has caught up', () => hasLogged(first, 'has caught up'));
    expect(nils).toBe(0);
    expect(hasLogged(third, 'is older than')).toBe(false);
  }, 120_000);
});
