/** The traces of slow requests, publications, changes of the cluster, failovers and partition moves. */
import { hexText } from '#libs/foundation/kernel';
import { durationOf, tracedCluster } from './traced-cluster.support.spec.js';

describe('a slow request that was not sampled', () => {
  const { cluster, client, network, spans, named, treeOf, placeOf, pause } = tracedCluster();
  const { primary, replicas } = placeOf('k');
  const slowly = (...commands: string[]): void => {
    cluster.advance(1_000);
    spans.length = 0;
    pause(replicas[0]);
    client.call(...commands);
    // Pipelined commands share their latency, and each must be slow.
    cluster.advance(Math.max(60, 12 * commands.length));
    network.release();
    client.socket.take();
  };

  it('gets a trace that names the replica, and the slow log has its id', () => {
    slowly('GET k', 'CONSISTENCY ALL SET k v');
    const tree = ['SET', `  send ${primary}`, '    storage.quorum_wait', `      replicate ${replicas[0]}`];
    expect(treeOf(named('SET'))).toEqual(tree);
    expect(spans.map(durationOf)).toEqual([60, 60, 60, 60]);
    expect(client.call('SLOWLOG GET 1 WITHDETAILS')).toContain(`trace=${hexText(named('SET').context.traceId)}`);
  });

  it('is kept at a bounded rate', () => {
    slowly(...Array.from({ length: 50 }, () => 'CONSISTENCY ALL SET k v'));
    expect(spans.filter(({ name }) => name === 'SET')).toHaveLength(10);
  });

  it('gets no second trace if it was sampled', () => {
    slowly('EXPLAIN CONSISTENCY ALL SET k v');
    expect(spans.filter(({ name }) => name === 'SET')).toHaveLength(1);
  });
});

describe('a cluster', () => {
  const { cluster, client, telemetry, spans, named, treeOf } = tracedCluster();
  const loggedTraceIds = (text: RegExp) => [
    ...new Set(cluster.logger.matching(text).map(({ fields }) => fields?.traceId)),
  ];
  beforeEach(() => {
    cluster.logger.lines.length = spans.length = 0;
    telemetry.isSampling = false;
  });

  it('traces a sampled publication to the gateways of its subscribers, in order with the others', () => {
    cluster.addGateway('g2');
    cluster.advance(1_000);
    const subscriber = cluster.client('g2');
    subscriber.call('SUBSCRIBE news');
    client.call('SUBSCRIBE other', 'UNSUBSCRIBE');
    const header = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`;
    client.call('PUBLISH news one', `TRACEPARENT ${header} PUBLISH news two`, 'PUBLISH news three');
    expect(subscriber.socket.take()).toMatch(/one.*two.*three/s);
    expect(treeOf(named('PUBLISH'))).toEqual(['PUBLISH', '  async', '    pubsub.deliver']);
    expect(named('pubsub.deliver').attributes['hypercache.receivers']).toBe(1);
    telemetry.isSampling = true;
    client.call('PING', 'PUBLISH news four');
    expect(spans.map(({ name }) => name)).toEqual([1, 2].flatMap(() => ['PUBLISH', 'async', 'pubsub.deliver']));
  });

  it('traces every administrative change through Raft', () => {
    expect(client.call('STORE CREATE orders')).toBe('+OK\r\n');
    const tree = ['STORE CREATE', '  cluster.change', '    coordinator.change', '      raft.commit'];
    expect(treeOf(named('STORE CREATE'))).toEqual(tree);
    spans.length = 0;
    client.call('STORE LIST', 'STORE CREATE orders');
    expect(spans.map(({ name, error }) => [name, error !== undefined])).toEqual(
      tree.slice(0, 3).map((line) => [line.trim(), true]),
    );
  });

  it('traces a rebalance as one tree with the nodes that copy, and names it in the log', () => {
    cluster.addStorage('s4');
    cluster.advance(8_000);
    const rebalance = named('cluster.rebalance');
    const moves = spans.filter(({ name }) => name === 'partition.move');
    expect(treeOf(rebalance)).toHaveLength(spans.length);
    expect(rebalance.attributes).toMatchObject({ 'hypercache.moves': moves.length, 'hypercache.targets': 's4' });
    expect(rebalance.endMs).toBe(Math.max(...moves.map(({ endMs }) => endMs!)));
    for (const move of moves) {
      const copies = ['    move.receive s4', `    move.send ${move.attributes['hypercache.source']}`];
      expect(treeOf(move).toSorted()).toEqual([
        ...copies,
        '  async',
        '  raft.commit',
        '  raft.commit',
        'partition.move',
      ]);
    }
    expect(loggedTraceIds(/^(MoveStarted|PartitionMoved)/)).toEqual([hexText(rebalance.context.traceId)]);
  });

  it('traces a failover from the suspicion until the new primaries serve', () => {
    cluster.cutOff('s1', true);
    cluster.advance(6_000);
    const failover = named('cluster.failover');
    expect(failover.attributes['hypercache.failed_node']).toBe('s1');
    const [root, ...steps] = treeOf(failover);
    expect([root, ...steps.slice(0, 2)]).toEqual(['cluster.failover', '  failure.detection', '  raft.commit']);
    expect(steps.slice(2).join('')).toMatch(/^( {2}promote s[234])+$/);
    expect(durationOf(failover)).toBeGreaterThan(durationOf(named('failure.detection')));
    expect(loggedTraceIds(/^(a member is down|NodeDown|PrimaryChanged)/)).toEqual([hexText(failover.context.traceId)]);
  });
});

describe('a large rebalance without replicas', () => {
  it('has spans for a bounded number of moves, and counts all of them', () => {
    const { cluster, spans, named, treeOf } = tracedCluster({ replicas: 1, partitionCount: 512 });
    cluster.addStorage('s4');
    cluster.advance(6_000);
    const counts = ['partition.move', 'move.send', 'move.receive'].map(
      (start) => spans.filter(({ name }) => name.startsWith(start)).length,
    );
    expect(counts).toEqual([64, 64, 64]);
    expect(named('cluster.rebalance').attributes).toMatchObject({
      'hypercache.moves': 128,
      'hypercache.untraced_moves': 64,
    });
    expect(treeOf(named('cluster.rebalance')).join()).not.toContain('(');
    expect(spans.find(({ name }) => name.startsWith('move.send'))?.attributes['hypercache.bytes']).toBeGreaterThan(0);
  });
});
