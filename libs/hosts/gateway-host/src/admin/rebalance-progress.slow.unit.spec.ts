import { settledPartition, storeFromPreset } from '#libs/control/cluster';
import { formed } from '../whole-stack.support.spec.js';
import { countEarlierSteps } from './earlier-steps.js';
import { RebalanceProgress } from './rebalance-progress.js';

const store = (replicas) => storeFromPreset('general', { name: 'default', replicas });

describe('in a cluster', () => {
  /** Records the share at every table that a gateway receives. */
  function watch(gateway) {
    const shares = new Map();
    const onTable = gateway.view.onTable.bind(gateway.view);
    gateway.view.onTable = (routing) => {
      onTable(routing);
      const percent = gateway.view.rebalancePercent();
      if (percent !== undefined) shares.set(routing.tableVersion, percent);
    };
    return shares;
  }

  function rig(nodes, replicas) {
    const cluster = formed({ nodes, partitionCount: 64, stores: [store(replicas)] });
    const gateway = cluster.gateways.get('g1');
    const shares = watch(gateway);
    const expectRebalance = (ms = 30_000) => {
      cluster.advance(ms);
      const seen = [...shares.values()];
      shares.clear();
      expect(seen).toEqual(seen.toSorted((a, b) => a - b));
      expect([seen[0] < 10, seen.at(-1) > 80, gateway.view.rebalancePercent()]).toEqual([true, true, undefined]);
    };
    return { cluster, gateway, expectRebalance };
  }

  it.each([1, 3])('rises from 0 in a join, and again in a drain, with %i replicas', (replicas) => {
    const { cluster, gateway, expectRebalance } = rig(3, replicas);
    expect(gateway.view.rebalancePercent()).toBeUndefined();
    cluster.addStorage('s4');
    expectRebalance();
    cluster.client().post('CLUSTER DRAIN s1');
    expectRebalance();
  });

  it('is the same at a gateway that starts in the middle', () => {
    const { cluster, gateway } = rig(3, 3);
    const early = watch(gateway);
    const onTable = gateway.view.onTable;
    let late;
    gateway.view.onTable = (routing) => {
      onTable(routing);
      if (gateway.view.rebalancePercent() > 10) late ??= watch(cluster.addGateway('g2'));
    };
    cluster.addStorage('s4');
    cluster.advance(30_000);
    expect(late.size).toBeGreaterThan(0);
    expect([...late]).toEqual([...late.keys()].map((version) => [version, early.get(version)]));
  });

  it('rises while a lost node is replaced', () => {
    const { cluster, expectRebalance } = rig(4, 3);
    cluster.cutOff('s4', true);
    expectRebalance(100_000);
  });
});

describe('from tables', () => {
  /** A table with four partitions. `a>b` moves a replica of `a` to `b`. */
  function table(statuses, partitions, replicas = 1) {
    const ids = Object.keys(statuses);
    const indexes = (text) => [...text].map((id) => ids.indexOf(id));
    return {
      nodes: ids.map((nodeId) => {
        return { nodeId, role: 'storage-node', zone: '', weight: 1, status: statuses[nodeId] };
      }),
      partitions: partitions.split(' ').map((text) => {
        const [owners, target] = text.split('>').map(indexes);
        return { ...settledPartition(1, owners), ...(target && { movingFrom: owners[0], movingTo: target[0] }) };
      }),
      stores: [{ id: 0, ...store(replicas) }],
    };
  }
  const UP = { a: 'up', b: 'up' };
  const DRAINING = { a: 'draining', b: 'up' };
  const sharesOf = (...tables) => {
    const progress = new RebalanceProgress(() => expect('a request').toBeUndefined());
    return tables.map((each) => (progress.follow(each), progress.percent()));
  };

  it('resumes after a pause, and does not count a move that an operator requested', () => {
    const steps = ['a a a a', 'a>b a a a', 'b a a a', 'b a>b a a', 'b b a a', 'b>a b a a', 'a b a a', 'a>b b a a'];
    const none = undefined;
    expect(sharesOf(...steps.map((step) => table(UP, step)))).toEqual([none, 0, none, 50, none, none, none, 0]);
  });

  it('counts replicas that leave without a successor, but not a node that only restarts', () => {
    const steps = ['ab ab ab ab', 'b ab ab ab', 'b b b ab', 'b b b b'].map((step) => table(DRAINING, step, 2));
    expect(sharesOf(table(UP, 'ab ab ab ab', 2), ...steps)).toEqual([undefined, undefined, 25, 75, undefined]);
  });

  it('does not fall when the remaining work grows', () => {
    const steps = ['a a a a', 'b a>b a a', 'a a>b a a'];
    expect(sharesOf(...steps.map((step) => table(UP, step)))).toEqual([undefined, 50, 50]);
  });

  describe('at a gateway that starts in the middle', () => {
    const moved = (partition) => ['PartitionMoved', { partition: String(partition), source: 'a', target: 'b' }];
    const historyOf = (events) => {
      const all = events.map(([name, fields], at) => ({ index: at + 1, atMs: 0, name, fields }));
      return ({ since, limit }, onOutcome) => {
        const notices = since === 0 ? all.slice(-limit) : all.slice(since - 1, since - 1 + limit);
        onOutcome({ ok: true, firstIndex: 1, lastIndex: all.length, notices });
      };
    };
    const middle = table(DRAINING, 'b b a>b a>b');

    it('adds the moves since the goal changed, as far as its table contains them', () => {
      const history = historyOf([
        moved(0),
        ['NodeDraining', { nodeId: 'a' }],
        moved(1),
        ...Array(1_500).fill(['EpochServed', { partition: '1', epoch: '2' }]),
        ['NodeJoined', { nodeId: 'g', role: 'gateway' }],
        moved(2),
      ]);
      const progress = new RebalanceProgress(history);
      progress.follow(middle);
      expect(progress.percent()).toBe(33);
    });

    it('counts the replicas that a draining node gave up', () => {
      const removed = (partition, nodeId) => ['OwnerRemoved', { partition, nodeId }];
      const counts = [];
      const history = historyOf([removed('0', 'a'), removed('1', 'a'), removed('1', 'forgotten')]);
      countEarlierSteps(history, table(DRAINING, 'b ab ab ab', 2), (count) => counts.push(count));
      expect(counts).toEqual([1]);
    });

    it('has no share until the history arrives, and counts from its start if there is none', () => {
      const requests = [];
      const progress = new RebalanceProgress((_, onOutcome) => requests.push(onOutcome));
      progress.follow(middle);
      progress.follow(table(DRAINING, 'b b b a>b'));
      expect([progress.percent(), requests.length]).toEqual([undefined, 1]);
      requests[0]({ ok: false, reason: 'no coordinator is reachable' });
      expect(progress.percent()).toBe(50);
    });
  });
});
