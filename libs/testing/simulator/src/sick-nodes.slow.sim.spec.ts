import { get } from './client-command.js';
import type { ClusterSettings } from './cluster-settings.js';
import type { Illness } from './illnesses.js';
import { KEYS, SickStage, testBadLinks, testDemotions, TIMEOUT_MS } from './sick-nodes.support.spec.js';

const NODES = ['st1', 'st2', 'st3'];

describe('a storage node whose disk hangs', () => {
  it.each<[Illness, Partial<ClusterSettings>]>([
    ['hung-inline-writes', { consistency: 'QUORUM' }],
    ['hung-writes', { consistency: 'ONE' }],
    ['hung-syncs', { storageSync: 'always' }],
  ])(
    'fails over with %s and %j, and stays down until the disk responds',
    (illness, settings) => {
      const stage = new SickStage(settings);
      stage.afflict('st2', illness, 9_000);
      expect(stage.longestIn(5_000)).toBeLessThan(4_000);
      const { tableVersion } = stage.table;
      expect(stage.longestIn(3_000)).toBeLessThan(20);
      expect(stage.table.tableVersion).toBe(tableVersion);
      expect(stage.health().down_nodes).toBe('st2');
      stage.run(4_000);
      expect(stage.health().down_nodes).toBeUndefined();
      expect(stage.demotions).toEqual(['NodeDemoted st2 hung-disk']);
      expect(stage.primariesOf('st2')).toBe(0);
      stage.expectNoLoss();
    },
    TIMEOUT_MS,
  );

  it.each<[Illness, string, ClusterSettings['consistency']]>([
    ['hung-inline-writes', 'st2', 'QUORUM'],
    ['hung-syncs', 'st1', 'ONE'],
  ])(
    'fails over with %s on st2 while %s is drained',
    (illness, drained, consistency) => {
      const stage = new SickStage({ storageNodes: 4, consistency });
      stage.afflict('st2', illness, 60_000);
      stage.send(['CLUSTER', 'DRAIN', drained]);
      expect(stage.longestIn(8_000)).toBeLessThan(5_000);
      expect(stage.health().down_nodes).toBe('st2');
      stage.expectNoLoss();
    },
    TIMEOUT_MS,
  );

  it(
    'fails over if reads of the tier hang',
    () => {
      const stage = new SickStage({ isTiered: true });
      const { load } = stage;
      stage.load = () => undefined;
      const keys = KEYS.map((key) => `cold-${key}`);
      for (const key of keys) stage.send(['SET', key, 'v'.repeat(20_000)]);
      stage.run(500);
      const { nodeStores, stores } = stage.cluster.machine('st2').storageNode!;
      const store = stores.get(0)!;
      store.engine.evict(100, 0, (partition, ref) => nodeStores.remover.evict(store, partition, ref, 'pressure'));
      stage.run(1_000);
      stage.afflict('st2', 'hung-reads', 20_000);
      stage.load = load;
      const replies: string[] = [];
      for (const key of keys) stage.send(['GET', key], (reply) => replies.push(reply.slice(0, 6)));
      stage.run(4_500);
      expect(replies).toEqual(keys.map(() => '$20000'));
      expect(stage.demotions).toEqual(['NodeDemoted st2 hung-disk']);
      stage.expectNoLoss();
    },
    TIMEOUT_MS,
  );

  it.each<[Illness, string[], number]>([
    ['hung-inline-writes', NODES, 3],
    ['hung-writes', NODES, 3],
    ['hung-inline-writes', ['st2'], 1],
  ])(
    'is waited for with %s on %j and %i replicas',
    (illness, nodeIds, replicas) => {
      const stage = new SickStage({ replicas });
      const { tableVersion } = stage.table;
      // The nodes report the start and the end of the stall at different times.
      nodeIds.forEach((nodeId, at) =>
        stage.cluster.queue.after(at * 300, () => stage.afflict(nodeId, illness, 6_000 + at * 150)),
      );
      stage.run(9_000);
      expect(stage.table.tableVersion).toBe(tableVersion);
      expect(stage.demotions).toEqual([]);
      stage.expectNoLoss();
    },
    TIMEOUT_MS,
  );
});

describe('a slow storage node', () => {
  describe('at QUORUM', () => {
    testDemotions('QUORUM');
  });

  it(
    'loses no write at ONE if its link delays the transfer by more than a second',
    () => {
      const stage = new SickStage({ consistency: 'ONE' });
      stage.cluster.network.badLinks.set('st2', { delayMs: 600, dropRate: 0 });
      stage.run(14_000);
      expect(stage.primariesOf('st2')).toBe(0);
      stage.expectNoLoss();
    },
    TIMEOUT_MS,
  );

  it(
    'stays demoted through an election and a short recovery, and then gets its primaries back',
    () => {
      const stage = new SickStage({ coordinators: 3 });
      const share = stage.primariesOf('st2');
      stage.afflict('st2', 'stutter', 8_000);
      stage.run(9_000);
      stage.expectNoLoss();
      stage.cluster.crash(stage.cluster.leader!.name);
      stage.run(10_000);
      stage.afflict('st2', 'stutter', 5_000);
      stage.run(30_000);
      expect(stage.primariesOf('st2')).toBe(0);
      stage.run(20_000);
      expect(stage.demotions).toEqual(['NodeDemoted st2 slow-processor', 'NodeReinstated st2']);
      expect(stage.primariesOf('st2')).toBeGreaterThanOrEqual(share - 1);
      stage.expectNoLoss();
    },
    TIMEOUT_MS,
  );

  it(
    'gets no replica reads until an operator reinstates it',
    () => {
      const stage = new SickStage({ consistency: 'ONE', replicaStalenessMs: 1_000 });
      const { statistics } = stage.cluster.machine('st2').storageNode!;
      const readsAtNode = (): number => {
        const before = statistics.replicaReads + statistics.replicaReadsRefused;
        const client = stage.cluster.connect('gw1')!;
        for (let i = 0; i < 200; i++) client.send([get(`other${i}`)], () => undefined);
        stage.run(500);
        return statistics.replicaReads + statistics.replicaReadsRefused - before;
      };
      expect(readsAtNode()).toBeGreaterThan(0);
      stage.afflict('st2', 'slow-disk', 8_000);
      stage.run(9_000);
      expect(readsAtNode()).toBe(0);
      stage.run(1_500);
      stage.send(['CLUSTER', 'REBALANCE']);
      stage.run(3_000);
      expect(stage.primariesOf('st2')).toBeGreaterThan(0);
      expect(readsAtNode()).toBeGreaterThan(0);
    },
    TIMEOUT_MS,
  );

  it(
    'gives up its primaries if only its data connections stall',
    () => {
      const stage = new SickStage({ partitionCount: 16 });
      stage.cluster.network.interfere = ({ from, to, subject }) =>
        (from === 'st2' || to === 'st2') && /\.v1\.(rep|rea)\./.test(subject) ? { delayMs: 150 } : undefined;
      stage.run(10_000);
      expect(stage.demotions).toEqual(['NodeDemoted st2 slow-link']);
      stage.expectNoLoss();
    },
    TIMEOUT_MS,
  );

  const working =
    (turnMs: number) =>
    ({ cluster }: SickStage): void => {
      for (let atMs = 0; atMs < 10_000; atMs += 1.1 * turnMs)
        cluster.queue.after(atMs, () => cluster.machine('st2').workFor(turnMs));
    };
  const slowDisk = (stage: SickStage): void => stage.afflict('st2', 'slow-disk', 10_000);

  it.each<[string, string, (stage: SickStage) => void, Partial<ClusterSettings>]>([
    ['all nodes are slow', '', (stage) => NODES.forEach((nodeId) => stage.afflict(nodeId, 'slow-disk', 10_000)), {}],
    ['a hot key fills its turns', 'st2=load', working(120), {}],
    ['it runs long commands', 'st2=load', working(900), {}],
    ['a store is unreplicated', 'st2=unreplicated', slowDisk, { hasSingleStore: true }],
    ['another owner is dead', 'st2=no-majority', (stage) => [stage.cluster.crash('st3'), slowDisk(stage)], {}],
  ])(
    'keeps its primaries if %s',
    (_, obstacles, begin, settings) => {
      const stage = new SickStage(settings);
      begin(stage);
      stage.run(11_000);
      expect(stage.demotions).toEqual([]);
      expect(stage.primariesOf('st2')).toBeGreaterThan(0);
      expect(stage.clusterInfo()).toContain(`hypercache_demotion_obstacles:${obstacles}\n`);
      stage.expectNoLoss();
    },
    TIMEOUT_MS,
  );
});

it(
  'reports the overdue sync of a sole node, which stays ready',
  () => {
    const stage = new SickStage({ storageNodes: 1, replicas: 1 });
    stage.afflict('st1', 'hung-syncs', 9_000);
    expect(stage.longestIn(8_500)).toBeLessThan(20);
    expect(stage.clusterInfo()).toContain('hypercache_overdue_syncs:st1\n');
    expect(stage.cluster.machine('st1').storageNode?.ready).toBe(true);
    stage.run(3_000);
    expect(stage.health()).toEqual({ health: 'ok' });
  },
  TIMEOUT_MS,
);

testBadLinks(['lossy-link']);
