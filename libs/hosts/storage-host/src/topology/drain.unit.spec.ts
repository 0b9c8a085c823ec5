import {
  type ClusterTable,
  decodeHeartbeat,
  encodeClusterTable,
  type NodeStatus,
  storeFromPreset,
} from '#libs/control/cluster';
import { ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { StorageBench, SUBJECTS } from '../storage-bench.support.spec.js';
import { JoinedCluster } from '../history/joined-cluster.support.spec.js';

/** Node s1, which owns everything, and s2; the test is their coordinator. */
function twoNodes(drainTimeoutMs = 30_000) {
  const bench = new StorageBench(2);
  const s1 = bench.node('s1', { drainTimeoutMs });
  bench.node('s2');
  const states: string[] = [];
  bench.coordinator.subscribe(SUBJECTS.heartbeat, ({ payload }) => {
    const { nodeId, state } = decodeHeartbeat(payload);
    if (nodeId === 's1') states.push(state);
  });
  const publish = (statuses: Partial<Record<string, NodeStatus>> = {}): void => {
    const table = bench.makeTable();
    const nodes = table.nodes.map((node) => ({ ...node, status: statuses[node.nodeId] ?? 'up' }));
    bench.coordinator.publish(SUBJECTS.table, encodeClusterTable({ ...table, nodes } satisfies ClusterTable));
    bench.network.settle();
  };
  publish();
  let isDrained = false;
  return {
    bench,
    s1,
    states,
    publish,
    drain: () => {
      s1.drain(() => (isDrained = true));
      bench.network.settle();
    },
    isDrained: () => isDrained,
  };
}

describe('a storage node that drains', () => {
  it('reports it, keeps serving, and finishes once other nodes own everything', () => {
    const { bench, states, publish, drain, isDrained } = twoNodes();
    const gateway = bench.gateway('s1');
    drain();
    expect(states.at(-1)).toBe('draining');
    publish({ s1: 'draining' });
    bench.time.advance(5_000);
    expect(gateway.call(['set', bench.keyIn(0), 'v'])).toEqual(['+OK\r\n']);
    bench.plan(0, { owner: 's2', epoch: 2 });
    publish({ s1: 'draining' });
    expect(isDrained()).toBe(false);
    bench.plan(1, { owner: 's2', epoch: 2 });
    publish({ s1: 'draining' });
    expect(isDrained()).toBe(true);
  });

  it('waits while other owners fetch its histories', () => {
    const rig = new JoinedCluster();
    const { bench } = rig;
    rig.fill();
    rig.answer('keep', 4);
    rig.join();
    let isDrained = false;
    bench.hosts.get('s1')!.drain(() => (isDrained = true));
    const table = bench.makeTable();
    const nodes = table.nodes.map((node) => (node.nodeId === 's1' ? { ...node, status: 'draining' as const } : node));
    bench.coordinator.publish(SUBJECTS.table, encodeClusterTable({ ...table, nodes }));
    rig.wait(1_000);
    expect(isDrained).toBe(false);
    bench.network.release();
    // The transfers that the new owner has abandoned expire first.
    rig.wait(12_000);
    expect(isDrained).toBe(true);
  });

  it.each(['draining', 'left', 'down'] as const)('does not wait if all other nodes are %s', (status) => {
    const { publish, drain, isDrained } = twoNodes();
    drain();
    publish({ s1: 'draining' });
    expect(isDrained()).toBe(false);
    publish({ s1: 'draining', s2: status });
    expect(isDrained()).toBe(true);
  });

  it('waits for the outcome of a move to it, which may already be committed', () => {
    const { bench, publish, drain, isDrained } = twoNodes();
    for (const partition of [0, 1]) bench.plan(partition, { owner: 's2', epoch: 2 });
    publish();
    bench.plan(0, { movingTo: 's1', moveId: 1 });
    publish();
    drain();
    expect(isDrained()).toBe(false);
    bench.plan(0, { movingTo: undefined });
    publish({ s1: 'draining' });
    expect(isDrained()).toBe(true);
  });

  it('continues if this node is briefly suspected', () => {
    const { bench, publish, drain, isDrained } = twoNodes();
    drain();
    publish({ s1: 'draining' });
    bench.time.advance(4_000);
    publish({ s1: 'suspect' });
    expect(isDrained()).toBe(false);
  });

  it('gives up if no coordinator responds, or on timeout', () => {
    const unanswered = twoNodes();
    unanswered.drain();
    unanswered.bench.time.advance(2_900);
    expect(unanswered.isDrained()).toBe(false);
    unanswered.bench.time.advance(200);
    expect(unanswered.isDrained()).toBe(true);
    expect(
      unanswered.bench.logger.matching(/of 2 partitions a copy goes with this node: no coordinator answers/),
    ).toHaveLength(1);
    const slow = twoNodes(10_000);
    slow.drain();
    slow.publish({ s1: 'draining' });
    slow.bench.time.advance(9_900);
    expect(slow.isDrained()).toBe(false);
    slow.bench.time.advance(200);
    expect(slow.isDrained()).toBe(true);
  });

  it('waits to be listed if its earlier process has left partitions', () => {
    const bench = new StorageBench(2);
    bench.node('s1').stop(() => undefined);
    bench.node('s2');
    const earlier = bench.makeTable();
    const s1 = bench.node('s1', { drainTimeoutMs: 30_000 });
    bench.coordinator.publish(SUBJECTS.table, encodeClusterTable(earlier));
    bench.network.settle();
    let isDone = false;
    s1.drain(() => (isDone = true));
    bench.time.advance(1_000);
    expect(isDone).toBe(false);
    for (const partition of [0, 1]) bench.plan(partition, { owner: 's2', epoch: 2 });
    bench.publishTable();
    expect(isDone).toBe(true);
  });

  it('waits until another node has the replicas that it does not lead, and no owner needs its agreement', () => {
    const { bench, publish, drain, isDrained } = twoNodes();
    bench.node('s3');
    const lead = (owners: string[], outgoing: string[] = []): void => {
      for (const partition of [0, 1]) bench.plan(partition, { owner: 's2', epoch: 2, owners, outgoing });
    };
    lead(['s2', 's1']);
    publish();
    drain();
    publish({ s1: 'draining' });
    expect(isDrained()).toBe(false);
    lead(['s2', 's3'], ['s2', 's1']);
    publish({ s1: 'draining' });
    expect(isDrained()).toBe(false);
    lead(['s2', 's3']);
    publish({ s1: 'draining' });
    expect(isDrained()).toBe(true);
  });

  it('does not warn if it is the only storage node', () => {
    const bench = new StorageBench(2);
    const s1 = bench.node('s1', { drainTimeoutMs: 30_000 });
    bench.publishTable();
    let isDone = false;
    s1.drain(() => (isDone = true));
    expect(isDone).toBe(true);
    expect(bench.logger.matching(/go(es)? with this node/)).toEqual([]);
  });

  it('keeps replicas that their partitions can spare for a while, although other nodes could take them', () => {
    const { bench, publish, drain, isDrained } = twoNodes();
    for (const nodeId of ['s3', 's4']) bench.node(nodeId);
    for (const partition of [0, 1]) bench.plan(partition, { owner: 's2', epoch: 2, owners: ['s2', 's1', 's3'] });
    publish();
    drain();
    publish({ s1: 'draining' });
    expect(isDrained()).toBe(true);
  });

  it('does not count on an owner that stops at the same moment, and waits for a suspected node to take over', () => {
    const { bench, publish, drain, isDrained } = twoNodes();
    for (const nodeId of ['s3', 's4']) bench.node(nodeId);
    for (const partition of [0, 1]) bench.plan(partition, { owner: 's2', epoch: 2, owners: ['s2', 's1', 's3'] });
    publish();
    drain();
    publish({ s1: 'draining', s3: 'draining' });
    expect(isDrained()).toBe(false);
    publish({ s1: 'draining', s2: 'suspect', s3: 'left', s4: 'suspect' });
    expect(isDrained()).toBe(false);
    for (const partition of [0, 1]) bench.plan(partition, { owner: 's2', epoch: 3, owners: ['s2', 's1', 's4'] });
    publish({ s1: 'draining', s3: 'left' });
    expect(isDrained()).toBe(true);
  });

  it('uses a long timeout through an election, but not after the coordinators have stopped', () => {
    const { bench, publish, drain, isDrained } = twoNodes(600_000);
    drain();
    for (let round = 0; round < 6; round++) {
      bench.time.advance(10_000);
      publish({ s1: 'draining' });
    }
    expect(isDrained()).toBe(false);
    bench.time.advance(31_000);
    expect(isDrained()).toBe(true);
  });

  it('stays until it is no owner if the only other owner could not agree without it', () => {
    const { bench, publish, drain, isDrained } = twoNodes();
    for (const partition of [0, 1]) bench.plan(partition, { owner: 's2', epoch: 2, owners: ['s2', 's1'] });
    publish();
    drain();
    expect(isDrained()).toBe(false);
    for (const partition of [0, 1]) bench.plan(partition, { owner: 's2', epoch: 3, owners: ['s2'] });
    publish({ s1: 'draining' });
    expect(isDrained()).toBe(true);
  });

  it('does not wait to lose a replica of a durable store that no node can take', () => {
    const { bench, publish, drain, isDrained } = twoNodes();
    bench.node('s3');
    bench.stores = [...bench.stores, { id: 1, ...storeFromPreset('general', { name: 'orders', durable: true }) }];
    for (const partition of [0, 1]) bench.plan(partition, { owner: 's2', epoch: 2, owners: ['s2', 's1', 's3'] });
    publish();
    drain();
    publish({ s1: 'draining', s3: 'draining' });
    expect(isDrained()).toBe(true);
  });

  it('does not wait at all if waiting is disabled or it owns nothing', () => {
    const { drain, isDrained } = twoNodes(0);
    drain();
    expect(isDrained()).toBe(true);
    const empty = new StorageBench(2);
    empty.node('s1');
    const s2 = empty.node('s2');
    empty.publishTable();
    let isDone = false;
    s2.drain(() => (isDone = true));
    expect(isDone).toBe(true);
  });

  it('stays until its successors have started, because they ask it for records', () => {
    const rig = new ReplicatedBench({ drainTimeoutMs: 30_000 });
    let isDrained = false;
    rig.bench.hosts.get('s1')?.drain(() => (isDrained = true));
    rig.bench.setReachable('s2', false);
    rig.lead('s2');
    expect(isDrained).toBe(false);
    rig.bench.setReachable('s2', true);
    rig.bench.publishTable();
    rig.wait(3_000);
    expect(isDrained).toBe(true);
  });
});
