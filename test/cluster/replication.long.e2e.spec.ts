// A replicated cluster keeps the writes that were acknowledged at QUORUM, and serves clients while storage nodes fail.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { UPSTASH_CASES, upstashClient } from '../client-cases/upstash-cases.js';
import { ensureBuilt, type HyperCacheCluster } from '../support/hypercache.js';
import { withSlowFailureDetector } from '../support/patience.js';
import { valuesOf } from '../support/read-values.js';
import type { ServiceProcess } from '../support/service-process.js';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually, MAKE_SAFE, startReplicated, TIMEOUT_MS, whenInSync } from './replicated-cluster.js';

fileNeeds('nats-server');

// A build must not count against the time limit of a test.
ensureBuilt();

const KEYS = 300;

describe('a cluster with three replicas', () => {
  let cluster: HyperCacheCluster;
  beforeAll(async () => {
    cluster = await startReplicated();
  }, TIMEOUT_MS);
  beforeEach(() => cluster.whenReady(), TIMEOUT_MS);
  afterAll(() => cluster?.stop());

  async function expectValues(port: number, valueOf: (i: number) => string): Promise<void> {
    const keys = Array.from({ length: KEYS }, (_, i) => `key${i}`);
    expect(await valuesOf(port, keys)).toEqual(keys.map((_, i) => valueOf(i)));
  }

  /** Corrupts the first log segment of a stopped node. */
  const flipBits = ({ dataFolder }: ServiceProcess): void => {
    const path = join(dataFolder, 'events', 'log', '0000000000000001.log');
    const bytes = readFileSync(path);
    for (const at of [1_000, 2_000]) bytes[at] ^= 1;
    writeFileSync(path, bytes);
  };

  /** Repeats a repair until one pass has compared every key, which a change of primary can prevent, and has found no difference. */
  const expectSameReplicas = (port: number): Promise<void> =>
    withRaw(port, async (raw) => {
      const sumOf = (nodes: readonly Record<string, unknown>[], name: string): number =>
        nodes.reduce((sum, node) => sum + Number(node[name]), 0);
      const repairs = async (): Promise<readonly Record<string, unknown>[]> =>
        ((await raw.run('CLUSTER', 'REPAIRS')) as unknown[][]).map(fieldsOf);
      await eventually('all replicas have the same entries', async () => {
        await raw.run('CLUSTER', 'REPAIR');
        await eventually('all nodes have finished the comparison', async () => {
          expect((await repairs()).map(({ state }) => state)).toEqual(['idle', 'idle', 'idle']);
        });
        const nodes = await repairs();
        expect(sumOf(nodes, 'different')).toBe(0);
        expect(sumOf(nodes, 'compared')).toBe(KEYS);
      });
    });

  const fieldsOf = (words: readonly unknown[]): Record<string, unknown> =>
    Object.fromEntries(words.flatMap((word, i) => (i % 2 === 0 ? [[String(word), words[i + 1]]] : [])));

  it(
    'keeps and serves every key while storage nodes are killed one after the other',
    async () => {
      const port = cluster.gateways[0].ports.respPort;
      const [first, second, third] = cluster.storageNodes;
      await withSlowFailureDetector(port, () =>
        withRaw(port, async (raw) => {
          expect(await raw.run('STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum')).toBe('OK');
          for (let i = 0; i < KEYS; i++) raw.send('SET', `key${i}`, `${i}`);
          for (let i = 0; i < KEYS; i++) expect(await raw.next()).toBe('OK');
        }),
      );
      await first.kill();
      await expectValues(port, (i) => `${i}`);
      await withSlowFailureDetector(port, () =>
        withRaw(port, async (raw) => {
          for (let i = 0; i < KEYS; i++) raw.send('INCR', `key${i}`);
          for (let i = 0; i < KEYS; i++) expect(await raw.next()).toBe(i + 1);
        }),
      );
      await first.start();
      await Promise.all([whenInSync(second), whenInSync(third)]);
      await second.kill();
      await expectValues(port, (i) => `${i + 1}`);
      flipBits(second);
      await second.start();
      expect(second.log().map(({ message }) => message)).toContainEqual(expect.stringMatching(/^the log is damaged: /));
      await Promise.all([whenInSync(first), whenInSync(third)]);
      await expectSameReplicas(port);
    },
    TIMEOUT_MS,
  );

  /** Returns the value or the error for each key of the unreplicated store. */
  const answersOf = (port: number): Promise<readonly string[]> =>
    withRaw(port, async (raw) => {
      await raw.run('SELECT', 'one');
      const answers: string[] = [];
      for (let i = 0; i < KEYS; i++) raw.send('GET', `key${i}`);
      for (let i = 0; i < KEYS; i++) answers.push(String(await raw.next()));
      return answers;
    });

  const expectUnreplicatedValues = (port: number): Promise<void> =>
    eventually('every key of the unreplicated store has its value', async () => {
      expect(await answersOf(port)).toEqual(Array.from({ length: KEYS }, (_, i) => `${i}`));
    });

  it(
    'returns errors for an unreplicated store while its node is down, and keeps it through a failover and a drain',
    async () => {
      const port = cluster.gateways[0].ports.respPort;
      const [, second, third] = cluster.storageNodes;
      await withRaw(port, async (raw) => {
        expect(await raw.run('STORE', 'CREATE', 'one', 'REPLICAS', '1')).toBe('OK');
        await raw.run('SELECT', 'one');
        await eventually('all nodes know the store', async () => {
          const replies: unknown[] = [];
          for (let i = 0; i < KEYS; i++) raw.send('SET', `key${i}`, `${i}`);
          for (let i = 0; i < KEYS; i++) replies.push(await raw.next());
          expect(new Set(replies)).toEqual(new Set(['OK']));
        });
        expect(await raw.run('CLUSTER', 'FAILOVER', '0')).toBe('OK');
      });
      await expectUnreplicatedValues(port);
      await second.kill();
      await eventually('the keys of the killed node return errors', async () => {
        const away = (await answersOf(port)).filter((answer, i) => answer !== `${i}`);
        expect(away.length).toBeGreaterThan(0);
        expect(new Set(away)).toEqual(
          new Set([expect.stringMatching(/^-CLUSTERDOWN The storage nodes that have copies/)]),
        );
      });
      await second.start();
      await expectUnreplicatedValues(port);
      expect(await withSlowFailureDetector(port, () => third.terminate())).toEqual({ code: 0, signal: null });
      await expectUnreplicatedValues(port);
      await third.start();
      await expectUnreplicatedValues(port);
    },
    TIMEOUT_MS,
  );

  it(
    "serves Upstash's clients before, while and after a storage node is killed",
    async () => {
      const { respPort, httpPort } = cluster.gateways[0].ports;
      const url = `http://127.0.0.1:${httpPort}/upstash`;
      expect(await withRaw(respPort, (raw) => raw.run(...MAKE_SAFE))).toBe('OK');
      await Promise.all(cluster.storageNodes.map(whenInSync));
      const runCases = (round: string) => Promise.all(UPSTASH_CASES.map(([, run], i) => run(url, `${round}${i}:`)));
      await withSlowFailureDetector(respPort, () => runCases('before'));
      const redis = upstashClient(url);
      const count = () => Promise.all(Array.from({ length: KEYS }, (_, i) => redis.incr(`http${i}`)));
      expect(new Set(await count())).toEqual(new Set([1]));
      const [during] = await Promise.all([count(), cluster.storageNodes[0].kill()]);
      expect(new Set(during)).toEqual(new Set([2]));
      // The failover has not happened yet, so these requests wait for it.
      const [after] = await Promise.all([count(), runCases('after')]);
      expect(new Set(after)).toEqual(new Set([3]));
      await cluster.storageNodes[0].start();
    },
    TIMEOUT_MS,
  );
});
