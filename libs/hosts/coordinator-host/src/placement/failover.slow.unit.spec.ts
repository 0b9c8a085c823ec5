import {
  CLUSTER_LIMITS,
  decodeEpochReportsReply,
  encodeEpochReports,
  storeFromPreset,
  type ClusterTable,
  type EpochReports,
  type EpochReportsReply,
  type TableNode,
} from '#libs/control/cluster';
import { ReplicatingWorld, SUBJECTS } from './replicating-nodes.support.spec.js';

const THREE = ['s1', 's2', 's3'];

/** Returns a cluster in which all partitions are served, by default with three storage nodes and three replicas. */
function settled(ids: readonly string[] = THREE, replicas = 3): ReplicatingWorld {
  const world = new ReplicatingWorld(replicas, ids);
  world.runUntil(() => world.isSettled, 5_000);
  world.run(2_000);
  return world;
}

const ledBy = ({ nodes, partitions }: ClusterTable, nodeId: string): number[] =>
  partitions.flatMap(({ primary }, number) => (nodes[primary].nodeId === nodeId ? [number] : []));
const statusOf = ({ nodes }: ClusterTable, id: string): string | undefined =>
  nodes.find(({ nodeId }) => nodeId === id)?.status;

describe('a cluster with several replicas', () => {
  it('forms with as many owners as the stores require, and spreads the primaries evenly', () => {
    const world = settled();
    expect(world.table.partitions.every(({ owners, primary }) => owners.length === 3 && primary === owners[0])).toBe(
      true,
    );
    expect(Object.values(world.primaries()).toSorted()).toEqual([21, 21, 22]);
    expect(world.logger.matching(/stores ask for/)).toBe(0);
  });

  it('warns once if there are too few storage nodes, and adds replicas when more join', () => {
    const world = settled(['s1', 's2']);
    expect(world.logger.matching(/stores ask for 3 copies, and there can be 2: storage nodes that may hold/)).toBe(1);
    expect(world.replicaCount()).toEqual({ s1: 64, s2: 64 });
    world.add('s3');
    world.runUntil(() => world.replicaCount()['s3'] === 64, 60_000);
    world.runUntil(() => world.isSettled && Object.values(world.primaries()).every((count) => count >= 20), 60_000);
    expect(world.logger.matching(/there can be as many copies/)).toBe(1);
  });
});

describe('the failure of a storage node', () => {
  it('gives its partitions other primaries in the table that declares it down', () => {
    const world = settled();
    const lost = ledBy(world.table, 's1');
    world.node('s1').kill();
    let down: ClusterTable | undefined;
    world.onTable = (table) => {
      if (statusOf(table, 's1') === 'down') down ??= table;
    };
    world.runUntil(() => down !== undefined, 5_000);
    expect(ledBy(down as ClusterTable, 's1')).toEqual([]);
    const shares = ['s2', 's3'].map((id) => ledBy(down as ClusterTable, id).length);
    expect(Math.abs(shares[0] - shares[1])).toBeLessThanOrEqual(1);
    for (const partition of lost) expect(down?.partitions[partition].epoch).toBe(2);
    expect(world.runUntil(() => world.isServed, 2_000)).toBeLessThan(1_000);
    expect(world.host.counters.failovers).toBe(lost.length);
  });

  it('returns its primaries once it has caught up, a few at first', () => {
    const world = settled();
    world.node('s1').kill();
    world.runUntil(() => world.isServed && world.primaries()['s1'] === undefined, 6_000);
    world.node('s1').restart();
    world.node('s1').lagsForEver = true;
    world.run(10_000);
    expect(world.primaries()['s1']).toBeUndefined();
    expect(statusOf(world.table, 's1')).toBe('up');
    world.node('s1').lagsForEver = false;
    const most = { first: 0, later: 0 };
    world.onTable = (table) => {
      const led = ledBy(table, 's1');
      const unserved = led.filter((partition) => !world.node('s1').serves(partition)).length;
      const round = unserved === led.length ? 'first' : 'later';
      most[round] = Math.max(most[round], unserved);
    };
    world.runUntil(() => world.isServed && (world.primaries()['s1'] ?? 0) >= 20, 60_000);
    expect(most.first).toBe(8);
    expect(most.later).toBeGreaterThan(8);
    expect(most.later).toBeLessThanOrEqual(16);
    expect(world.replicaCount()).toEqual({ s1: 64, s2: 64, s3: 64 });
  });

  it.each([
    ['has caught up in all partitions', 5_000, undefined],
    ['has lagged in one for ten seconds', 10_000, 0],
  ])('returns no primary until it %s', (_, lagMs, stillLagsIn) => {
    const world = settled();
    world.node('s1').kill();
    world.runUntil(() => world.isServed && world.primaries()['s1'] === undefined, 6_000);
    world.node('s1').restart();
    world.node('s1').lagsIn = 0;
    world.run(lagMs);
    expect(world.primaries()['s1']).toBeUndefined();
    world.node('s1').lagsIn = stillLagsIn;
    world.runUntil(() => world.primaries()['s1'] !== undefined, 1_000);
  });

  it('keeps its replicas assigned for a while, then moves them to a spare node', () => {
    const world = settled(['s1', 's2', 's3', 's4']);
    const before = world.replicaCount();
    world.node('s4').kill();
    world.run(50_000);
    expect(world.replicaCount()).toEqual(before);
    world.runUntil(() => world.replicaCount()['s4'] === undefined, 60_000);
    world.runUntil(() => world.table.nodes.every(({ nodeId }) => nodeId !== 's4'), 20_000);
    expect(world.replicaCount()).toEqual({ s1: 64, s2: 64, s3: 64 });
    expect(world.isServed).toBe(true);
  });

  it('leads to its replacement even if the bus disconnects repeatedly', () => {
    const world = new ReplicatingWorld(3, ['s1', 's2', 's3', 's4']);
    world.runUntil(() => world.isSettled, 5_000);
    world.node('s1').kill();
    for (let losses = 0; losses < 4; losses++) {
      world.run(30_000);
      world.bus.setStatus('disconnected');
      world.bus.setStatus('connected');
    }
    world.runUntil(() => world.replicaCount()['s1'] === undefined, 20_000);
  });

  it('does not stop the remaining one of two owners, and is resolved once the node is forgotten', () => {
    const world = settled(['s1', 's2', 's3', 's4'], 2);
    world.node('s4').kill();
    world.run(90_000);
    const s4 = world.table.nodes.findIndex(({ nodeId }) => nodeId === 's4');
    const orphans = world.table.partitions.filter(
      ({ owners, primary }) => owners.includes(s4) && primary !== owners[0],
    );
    expect(world.replicaCount()['s4']).toBe(32);
    const served = world.table.partitions.filter(({ primary }, i) =>
      world.node(world.table.nodes[primary].nodeId).serves(i),
    );
    // One of two owners is not a majority, so no other node becomes primary.
    expect(served.length).toBe(64 - orphans.length);
    expect(world.change({ type: 'ForgetNode', nodeId: 's4' })).toBe(true);
    world.runUntil(() => world.isSettled && Object.values(world.replicaCount()).every((count) => count >= 42), 120_000);
  });

  it('lets the node be forgotten even if its partitions do not fit in one log entry', () => {
    const ids = THREE.map((id) => `${id}-on-a-machine-with-a-long-name`);
    const world = new ReplicatingWorld(3, ids, { partitionCount: CLUSTER_LIMITS.maxPartitions });
    world.node(ids[2]).kill();
    world.runUntil(() => statusOf(world.table, ids[2]) === 'down' && world.primaries()[ids[2]] === undefined, 10_000);
    expect(world.change({ type: 'ForgetNode', nodeId: ids[2] })).toBe(true);
    expect(statusOf(world.table, ids[2])).toBeUndefined();
    expect(world.table.partitions.every(({ owners }) => owners.length === 2)).toBe(true);
  });

  it('keeps its replicas assigned if no other node can take them', () => {
    const world = settled();
    world.node('s3').kill();
    world.run(120_000);
    expect(world.replicaCount()).toEqual({ s1: 64, s2: 64, s3: 64 });
    expect(world.isServed).toBe(true);
  });

  it('is detected from its new process, which is not primary under the old epochs', () => {
    const world = settled();
    const lost = ledBy(world.table, 's2');
    const epochs = world.table.partitions.map(({ epoch }) => epoch);
    world.node('s2').restart();
    world.run(600);
    for (const partition of lost) expect(world.table.partitions[partition].epoch).toBe(epochs[partition] + 1);
    expect(ledBy(world.table, 's2')).toEqual([]);
  });
});

describe('an outage of the bus', () => {
  it('causes no promotions while most storage nodes are silent, or after they are back', () => {
    const world = settled(['s1', 's2', 's3', 's4', 's5']);
    const before = world.table.partitions;
    for (const id of ['s1', 's2', 's3']) world.node(id).isCutOff = true;
    world.run(12_000);
    expect(['s1', 's2', 's3'].map((id) => statusOf(world.table, id))).toEqual(['down', 'down', 'down']);
    expect(world.table.partitions).toEqual(before);
    for (const id of ['s1', 's2', 's3']) world.node(id).reconnect();
    world.run(20_000);
    expect(world.table.partitions).toEqual(before);
    expect(world.host.counters.failovers).toBe(0);
  });

  it('delays failovers only until most storage nodes are back', () => {
    const world = settled(['s1', 's2', 's3', 's4', 's5']);
    for (const id of ['s1', 's2', 's3']) world.node(id).isCutOff = true;
    world.run(12_000);
    for (const id of ['s1', 's2']) world.node(id).reconnect();
    world.runUntil(() => ledBy(world.table, 's3').length === 0, 30_000);
    expect(statusOf(world.table, 's3')).toBe('down');
  });
});

describe('a flapping storage node', () => {
  it('is held back, and the leader reports for how long', () => {
    const world = settled();
    const heldBack = () => world.heartbeat?.raft?.heldBack;
    expect(heldBack()).toBeUndefined();
    for (let starts = 0; starts < 6; starts++) {
      world.node('s1').restart();
      world.run(1_000);
    }
    world.runUntil(() => heldBack() !== undefined, 20_000);
    expect([heldBack()?.map(({ nodeId }) => nodeId), statusOf(world.table, 's1')]).toEqual([['s1'], 'down']);
    const [{ forMs }] = heldBack() ?? [];
    world.run(forMs + 2_000);
    expect([heldBack(), statusOf(world.table, 's1')]).toEqual([undefined, 'up']);
  });

  it('is readmitted once no other owner can replace a failed primary', () => {
    const world = settled();
    const heldBack = () => world.heartbeat?.raft?.heldBack ?? [];
    for (let starts = 0; starts < 6; starts++) {
      for (const id of ['s2', 's3']) world.node(id).restart();
      world.run(1_000);
    }
    world.runUntil(() => heldBack().length === 2, 20_000);
    expect(Math.min(...heldBack().map(({ forMs }) => forMs))).toBeGreaterThan(10_000);
    world.node('s1').kill();
    world.run(7_000);
    expect(world.table.partitions.filter(({ primary }) => world.table.nodes[primary].status !== 'up')).toHaveLength(0);
  });
});

describe('a candidate that cannot start its epoch', () => {
  it('is replaced at once by the next candidate, which serves', () => {
    const world = settled();
    const [partition] = ledBy(world.table, 's1');
    for (const id of ['s2', 's3']) world.node(id).failing.set(partition, 'no-tail');
    world.node('s1').kill();
    world.runUntil(() => world.table.partitions[partition].epoch >= 3, 6_000);
    const first = world.table.nodes[world.table.partitions[partition].primary].nodeId;
    world.node(first).failing.clear();
    world.runUntil(() => world.isServed, 2_000);
    expect(world.host.counters.failedPromotions).toBeGreaterThan(0);
  });

  it('is retried forever, with growing delays, if no candidate can start', () => {
    const world = settled();
    const [partition] = ledBy(world.table, 's1');
    const epochOf = (): number => world.table.partitions[partition].epoch;
    for (const id of ['s2', 's3']) world.node(id).failing.set(partition, 'not-started');
    world.node('s1').kill();
    world.run(60_000);
    const epochs = epochOf();
    expect(epochs).toBeGreaterThan(5);
    expect(epochs).toBeLessThan(15);
    world.run(60_000);
    expect(epochOf() - epochs).toBeLessThanOrEqual(5);
    world.node('s2').failing.clear();
    world.node('s3').failing.clear();
    world.runUntil(() => world.isServed, 40_000);
  });

  it('is never chosen if only one of two storage nodes is left', () => {
    const world = settled(['s1', 's2'], 2);
    world.node('s1').kill();
    world.run(10_000);
    expect(world.host.counters.failovers).toBe(0);
    world.node('s1').restart();
    world.runUntil(() => world.isServed, 10_000);
  });
});

describe('an epoch report', () => {
  function answer(world: ReplicatingWorld, change: Partial<EpochReports>): EpochReportsReply | undefined {
    const { clusterId, nodes } = world.table;
    const { nodeId, incarnation } = nodes.find(({ role }) => role === 'storage-node') as TableNode;
    const reports = { clusterId, nodeId, incarnation, served: [], failed: [], ...change };
    world.bus.deliver(SUBJECTS.epochReports, encodeEpochReports(reports), 'answer');
    world.time.advance(0);
    return world.bus.payloadsOf('answer').map(decodeEpochReportsReply).at(-1);
  }

  it('is answered with the table that contains its result', () => {
    const world = settled();
    const { tableVersion } = world.table;
    expect(answer(world, { served: [{ partition: 0, epoch: 99 }] })).toEqual({ tableVersion });
  });

  it('gets no reply if it is from another process or for another cluster', () => {
    const world = settled();
    expect(answer(world, { incarnation: 5 })).toBeUndefined();
    expect(answer(world, { clusterId: 'other' })).toBeUndefined();
  });

  it('counts as a failure only if it comes from the candidate, in its epoch', () => {
    const world = settled();
    const [partition] = ledBy(world.table, 's2');
    answer(world, { failed: [{ partition, epoch: 1, reason: 'spent' }] });
    answer(world, { failed: [{ partition: 9999, epoch: 1, reason: 'spent' }] });
    const [own] = ledBy(world.table, 's1');
    answer(world, { failed: [{ partition: own, epoch: 7, reason: 'spent' }] });
    expect(world.host.counters.failedPromotions).toBe(0);
    answer(world, { failed: [{ partition: own, epoch: 1, reason: 'spent' }] });
    expect(world.host.counters.failedPromotions).toBe(1);
    world.run(200);
    expect(world.table.partitions[own].epoch).toBe(2);
  });
});

describe('a manual failover', () => {
  it('moves the primary role to another owner without copying data, and is not undone', () => {
    const world = settled();
    const [partition] = ledBy(world.table, 's1');
    expect(world.change({ type: 'MovePrimary', partition, target: 's2' })).toBe(true);
    world.run(10_000);
    expect(ledBy(world.table, 's2')).toContain(partition);
    expect(world.host.counters).toMatchObject({ movesStarted: 0, handBacks: 0 });
    expect(world.isServed).toBe(true);
  });
});

describe('a manual failover of a node', () => {
  const failedOver = (): ReplicatingWorld => {
    const world = settled();
    expect(world.change({ type: 'FailOverNode', nodeId: 's1' })).toBe(true);
    expect(ledBy(world.table, 's1')).toEqual([]);
    world.run(20_000);
    return world;
  };

  it('spreads its primaries over other owners at once, and keeps it as a member with its replicas', () => {
    const world = failedOver();
    expect([ledBy(world.table, 's1').length, ledBy(world.table, 's2').length]).toEqual([0, 32]);
    expect(world.replicaCount()).toEqual({ s1: 64, s2: 64, s3: 64 });
    expect(world.host.counters).toMatchObject({ movesStarted: 0, handBacks: 0 });
    expect([statusOf(world.table, 's1'), world.isServed]).toEqual(['up', true]);
  });

  it('is undone by a rebalancing', () => {
    const world = failedOver();
    expect(world.change({ type: 'Rebalance' })).toBe(true);
    world.runUntil(() => ledBy(world.table, 's1').length >= 21, 30_000);
  });

  it('ends once the node has restarted', () => {
    const world = failedOver();
    world.node('s1').restart();
    world.runUntil(() => ledBy(world.table, 's1').length >= 21, 60_000);
  });

  it('is refused if no other node has a replica, or if the node is absent', () => {
    const world = settled(['s1', 's2'], 1);
    expect(world.change({ type: 'FailOverNode', nodeId: 's1' })).toBe(false);
    expect(world.change({ type: 'FailOverNode', nodeId: 's9' })).toBe(false);
    expect(ledBy(world.table, 's1').length).toBe(32);
  });
});

describe('draining', () => {
  it('leaves nothing at a node, not even a vote', () => {
    const world = settled(['s1', 's2', 's3', 's4']);
    expect(world.change({ type: 'DrainNode', nodeId: 's1' })).toBe(true);
    world.runUntil(() => world.host.agreed.draining.get('s1') === true, 120_000);
    expect(world.replicaCount()).toEqual({ s2: 64, s3: 64, s4: 64 });
    const s1 = world.table.nodes.findIndex(({ nodeId }) => nodeId === 's1');
    expect(world.table.partitions.some(({ outgoing }) => outgoing.includes(s1))).toBe(false);
  });

  it('continues with fewer replicas if there are too few other nodes', () => {
    const world = settled();
    world.change({ type: 'DrainNode', nodeId: 's1' });
    world.runUntil(() => world.host.agreed.draining.get('s1') === true, 120_000);
    world.runUntil(() => world.isSettled, 5_000);
    expect(world.replicaCount()).toEqual({ s2: 64, s3: 64 });
  });
});

describe('a store with more replicas than the others', () => {
  it('appends owners, and removes them when it is dropped', () => {
    const world = settled(['s1', 's2', 's3', 's4'], 1);
    const create = (name: string, replicas: number): void => {
      const definition = storeFromPreset('general', { name, replicas });
      expect(world.change({ type: 'CreateStore', definition })).toBe(true);
    };
    create('two', 2);
    create('three', 3);
    world.runUntil(
      () => world.isSettled && Object.values(world.replicaCount()).every((count) => count === 48),
      120_000,
    );
    const firsts = world.table.partitions.map(({ owners }) => owners.slice(0, 2));
    expect(world.change({ type: 'DropStore', name: 'three' })).toBe(true);
    world.runUntil(
      () => world.isSettled && Object.values(world.replicaCount()).every((count) => count === 32),
      120_000,
    );
    // Rebalancing may move some partitions. The rest keep the owners that they had with the smaller factor.
    const kept = world.table.partitions.filter(({ owners }, i) => owners.join() === firsts[i].join()).length;
    expect(kept).toBeGreaterThan(32);
  });
});

describe('a store with one replica next to replicated stores', () => {
  /** Three nodes with 256 partitions, of which each leads a third. */
  function large(): ReplicatingWorld {
    const world = new ReplicatingWorld(3, THREE, { partitionCount: 256 });
    world.runUntil(() => world.isSettled, 5_000);
    world.run(2_000);
    return world;
  }
  const create = (world: ReplicatingWorld): void => {
    const definition = storeFromPreset('general', { name: 'one', replicas: 1 });
    expect(world.change({ type: 'CreateStore', definition })).toBe(true);
  };
  const isLedByFirst = ({ partitions }: ClusterTable): boolean =>
    partitions.every(({ owners, primary }) => primary === owners[0]);

  it('has all of its partitions led by its node as soon as that is in sync', () => {
    const world = large();
    create(world);
    world.node('s1').kill();
    world.runUntil(() => world.isServed && world.primaries()['s1'] === undefined, 6_000);
    world.node('s1').restart();
    world.node('s1').lagsForEver = true;
    world.run(3_000);
    expect(world.primaries()['s1']).toBeUndefined();
    world.node('s1').lagsForEver = false;
    expect(world.runUntil(() => world.isServed && isLedByFirst(world.table), 5_000)).toBeLessThan(1_200);
  });

  it('is published in the same table as the primaries that hold it', () => {
    const world = large();
    expect(world.change({ type: 'FailOverNode', nodeId: 's1' })).toBe(true);
    world.run(5_000);
    expect(isLedByFirst(world.table)).toBe(false);
    let first: ClusterTable | undefined;
    world.onTable = (table) => {
      if (table.stores.length > 1) first ??= table;
    };
    create(world);
    world.run(500);
    expect(first !== undefined && isLedByFirst(first)).toBe(true);
  });
});
