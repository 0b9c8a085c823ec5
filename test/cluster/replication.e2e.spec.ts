// A replicated cluster keeps the writes that were acknowledged at QUORUM, and serves clients while storage nodes fail.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { untilReplicated, withRaw } from '../client-cases/target.js';
import { UPSTASH_CASES, upstashClient } from '../client-cases/upstash-cases.js';
import { ensureBuilt, type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { LONG_DEADLINES, PATIENCE_MS, withSlowFailureDetector } from '../support/patience.js';
import { valuesOf } from '../support/read-values.js';
import { takeTurns } from '../support/rotation.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually as eventuallyWithin } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { queueFailoverCases } from './queue-failover-cases.js';
import { teamCases } from './team-cases.js';

fileNeeds('nats-server');

const inTurn = takeTurns('kills beside a replicated store', ['every node', 'unreplicated store', 'Upstash']);

// A build must not count against the time limit of a test.
ensureBuilt();

const KEYS = 300;
const TIMEOUT_MS = 4 * PATIENCE_MS;
const DEFAULT_DEADLINE = { HC_REQUEST_TIMEOUT_MS: '2000' };
const MAKE_SAFE = ['STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum', 'FAILOVER', 'safe'];

const eventually = (what: string, attempt: () => Promise<void>): Promise<void> =>
  eventuallyWithin(what, attempt, PATIENCE_MS);

describe('a cluster with three replicas', () => {
  let cluster: HyperCacheCluster;
  beforeAll(async () => {
    const environment = { ...LONG_DEADLINES, HC_CLUSTER_REPLICATION_FACTOR: '3' };
    cluster = await startCluster({ storageNodes: 3, environment });
  }, TIMEOUT_MS);
  beforeEach(() => cluster.whenReady(), TIMEOUT_MS);
  afterAll(() => cluster?.stop());

  async function expectValues(port: number, valueOf: (i: number) => string): Promise<void> {
    const keys = Array.from({ length: KEYS }, (_, i) => `key${i}`);
    expect(await valuesOf(port, keys)).toEqual(keys.map((_, i) => valueOf(i)));
  }

  /** Waits until both other nodes have caught up with the partitions that this node leads. */
  const whenInSync = (source: ServiceProcess): Promise<void> =>
    eventually('the replicas have caught up', async () => {
      const { body } = await source.admin('/metrics');
      expect(body.match(/^hypercache_replication_behind_groups{.*} 0$/gm)).toHaveLength(2);
    });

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

  inTurn('every node', it)(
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

  inTurn('unreplicated store', it)(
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

  inTurn('Upstash', it)(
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

  describe('and gateways with the default deadlines', () => {
    let gateways: ServiceProcess[];
    beforeAll(async () => {
      const start = (id: string) => cluster.add('gateway', id, DEFAULT_DEADLINE).start();
      gateways = await Promise.all(['gateway-2', 'gateway-3'].map(start));
      expect(await withRaw(gateways[0].ports.respPort, (raw) => raw.run(...MAKE_SAFE))).toBe('OK');
      await untilReplicated(gateways[0].ports.respPort);
      await Promise.all(cluster.storageNodes.map(whenInSync));
    }, TIMEOUT_MS);

    teamCases(
      () => gateways.map(({ ports }) => ports.respPort),
      () =>
        queueFailoverCases(
          () => cluster,
          () => gateways,
        ),
    );
  });
});
