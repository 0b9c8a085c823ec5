import {
  decodeHeartbeat,
  decodeLeave,
  encodeClusterTable,
  encodeHeartbeat,
  encodeRefused,
  FEATURE_LEVEL,
  type Heartbeat,
  NO_STATS,
  type StorageDetails,
} from '#libs/control/cluster';
import { SLOT_COUNT } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import { OPERATION_FLAGS } from '#libs/protocol/wire';
import { bulk, GatewayBench, SUBJECTS } from './gateway-bench.support.spec.js';

const NO_DETAILS: StorageDetails = {
  isLogging: false,
  logBytes: 0,
  checkpointBytes: 0,
  savedAtMs: 0,
  unsavedChanges: 0,
  saves: 0,
  lastSaveMs: 0,
  isSaving: false,
  lastSaveFailed: false,
  served: [],
  databaseExpiringKeys: [],
  databaseExpiringHashes: [],
  servedSequences: 0,
  trackedKeys: 0,
  trackedItems: 0,
};

function heartbeatOf(
  nodeId: string,
  stats: Partial<typeof NO_STATS>,
  role: 'storage-node' | 'gateway' = 'storage-node',
  standing: Partial<Heartbeat> = {},
): Uint8Array {
  return encodeHeartbeat({
    featureLevel: FEATURE_LEVEL,
    cluster: 't',
    nodeId,
    role,
    incarnation: 1,
    softwareVersion: '0',
    endpoints: { host: 'h', respPort: 0, httpPort: 0, adminPort: 0 },
    zone: '',
    weight: 1,
    tableVersion: 0,
    clusterId: '',
    state: 'ready',
    stats: { ...NO_STATS, ...stats },
    moves: [],
    capabilities: ['probes'],
    ...standing,
  });
}

describe('a gateway', () => {
  it('is ready once every partition has a primary, and says why it is not', () => {
    const bench = new GatewayBench({ noTable: true });
    const { gateway } = bench;
    expect([gateway.ready, gateway.unreadyReasons()]).toEqual([false, ['no cluster table yet']]);
    bench.owners[3] = '';
    bench.publishTable();
    expect(gateway.unreadyReasons()).toEqual(['some partitions have no reachable primary']);
    bench.owners[3] = 's1';
    bench.publishTable();
    expect([gateway.ready, gateway.unreadyReasons()]).toEqual([true, []]);
    expect(gateway.routing?.tableVersion).toBe(2);
    bench.data.setStatus('disconnected');
    expect(gateway.ready).toBe(false);
  });

  it('is not ready if the cluster refuses it', () => {
    const { gateway, network } = new GatewayBench({ nodeId: 'g9' });
    expect(gateway.ready).toBe(true);
    const { incarnation } = decodeHeartbeat(network.payloadsOf(SUBJECTS.heartbeat)[0]);
    network.bus().publish(SUBJECTS.refused('g9'), encodeRefused({ incarnation, reason: 'it is not in the list' }));
    network.settle();
    expect(gateway.unreadyReasons()).toEqual(['the cluster does not take this node in: it is not in the list']);
  });

  it.each([
    'XREAD STREAMS __changes__:default 0',
    'XREAD STREAMS __changes__:orders 0',
    'XREADGROUP GROUP g c STREAMS __changes__:orders >',
    'XRANGE __changes__:default - +',
    'XGROUP CREATE __changes__:orders g $',
    'XACK __changes__:orders g 1-0',
    'STORE LIST',
    'STORE INFO default',
    'HSTATS default',
    'HGET_FILTER default',
    'CLUSTER REPAIR default',
    'BLPOP queue 1',
    'XREAD BLOCK 10 STREAMS queue 0',
    'CLIENT PAUSE 10',
    'CLIENT TRACKING ON',
    'WAITAOF 0 0 10',
    'HC.BACKUP BEGIN',
    'HC.BACKUP ARCHIVE',
    'HISTORY-SCAN 0',
    'HISTORY-FORGET MATCH *',
    'UNDO FROM -1m MATCH * WHOLE',
    'RESTORE-TO -1m MATCH * INTO 1',
  ])('answers %s as it does GET while it has no table', (command) => {
    const client = new GatewayBench({ noTable: true }).client();
    expect(client.call(command)).toBe('-CLUSTERDOWN The cluster is down\r\n');
    expect(client.call('GET a')).toBe('-CLUSTERDOWN The cluster is down\r\n');
  });

  it('publishes no message in parts while it has no table', () => {
    const client = new GatewayBench({ noTable: true, maxPayloadBytes: 4096 }).client();
    expect(client.call(['publish', 'c', 'x'.repeat(5_000)])).toBe('-CLUSTERDOWN The cluster is down\r\n');
  });

  it('describes itself in its heartbeats', () => {
    const bench = new GatewayBench();
    bench.client().call('ping', 'ping');
    bench.time.advance(600);
    expect(decodeHeartbeat(bench.network.payloadsOf(SUBJECTS.heartbeat).at(-1) as Uint8Array)).toMatchObject({
      nodeId: 'g1',
      role: 'gateway',
      endpoints: { host: '10.0.0.1', respPort: 6379, httpPort: 8080, adminPort: 6380 },
      tableVersion: 1,
      state: 'ready',
      stats: { connections: 1, operations: 2 },
    });
  });

  it('waits for the requests in flight before it leaves', () => {
    const bench = new GatewayBench();
    const client = bench.client();
    client.call(['get', bench.keyIn(0)]);
    let isStopped = false;
    bench.gateway.stop(() => (isStopped = true));
    bench.network.settle();
    expect([isStopped, bench.gateway.unreadyReasons()]).toEqual([false, ['shutting down']]);
    const node = bench.node('s1');
    node.reply(node.take()[0], bulk('v'));
    bench.network.settle();
    expect(client.socket.take()).toBe(bulk('v'));
    expect(isStopped).toBe(true);
    expect(bench.network.payloadsOf(SUBJECTS.leave).map((payload) => decodeLeave(payload).nodeId)).toEqual(['g1']);
    expect(bench.time.pendingTimers).toBe(0);
  });

  it('leaves at once if nothing is in flight, and after a timeout if no reply arrives', () => {
    const idle = new GatewayBench();
    const stopped: string[] = [];
    idle.gateway.stop(() => stopped.push('idle'));
    idle.network.settle();
    expect(stopped).toEqual(['idle']);
    const busy = new GatewayBench();
    busy.client().call('get a');
    busy.gateway.stop(() => stopped.push('busy'));
    busy.time.advance(2100);
    expect(stopped).toEqual(['idle', 'busy']);
  });

  it('ignores malformed heartbeats', () => {
    const bench = new GatewayBench();
    bench.network.bus().publish(SUBJECTS.heartbeat, new Uint8Array(20).fill(0xff));
    bench.network.settle();
    expect(bench.gateway.statistics.malformedFrames).toBe(1);
  });
});

describe('the view that a gateway has of the members', () => {
  it('follows their heartbeats while they are in the table', () => {
    const bench = new GatewayBench();
    const { view } = bench.gateway;
    for (const nodeId of ['s1', 'stranger']) {
      bench.network.bus().publish(SUBJECTS.heartbeat, heartbeatOf(nodeId, { limitBytes: 77 }));
    }
    bench.network.settle();
    expect(view.reportOf('s1')).toEqual({ capacityBytes: 77, capabilities: ['probes'] });
    expect(view.reportOf('s2')).toBeUndefined();
    bench.publishTable();
    expect([view.reportOf('s1'), view.reportOf('stranger')]).toEqual([expect.anything(), undefined]);
  });

  it('counts partitions with lagging replicas, and nodes that have not reported under the current table', () => {
    const bench = new GatewayBench();
    const { view } = bench.gateway;
    const sendHeartbeat = (nodeId: string, laggingCount: number): void => {
      const standing = { tableVersion: bench.tableVersion, replication: { laggingCount, lagging: [] } };
      bench.network.bus().publish(SUBJECTS.heartbeat, heartbeatOf(nodeId, {}, 'storage-node', standing));
      bench.network.settle();
    };
    const counts = [view.laggingPartitions()];
    sendHeartbeat('s1', 3);
    counts.push(view.laggingPartitions());
    sendHeartbeat('s2', 0);
    counts.push(view.laggingPartitions());
    sendHeartbeat('s1', 0);
    counts.push(view.laggingPartitions());
    bench.publishTable();
    counts.push(view.laggingPartitions());
    expect(counts).toEqual([2, 4, 3, 0, 2]);
  });

  it('is listed by CLUSTER MEMBERS, without figures once a member is silent', () => {
    const bench = new GatewayBench();
    const { view } = bench.gateway;
    const client = bench.client();
    const member = (id: string) => view.members().find(({ node }) => node.nodeId === id)!;
    const [partition] = member('s1').primaryOf;
    const replication = { laggingCount: 1, lagging: [{ partition, epoch: 1, owners: 1 }] };
    const delays = { stalledMs: 0, replicas: [{ nodeId: 's2', lagMs: 300 }] };
    bench.network
      .bus()
      .publish(SUBJECTS.heartbeat, heartbeatOf('s1', { usedBytes: 77 }, 'storage-node', { replication, delays }));
    bench.network.settle();
    expect([member('s1').state, member('s1').unservedPartitions, member('s2').replicaLagMs]).toEqual(['up', 1, 300]);
    expect(client.call('cluster members')).toMatch(/s1\r\n.*storage-node\r\n.*used_bytes\r\n:77\r\n/s);
    bench.network.time.advance(5_000);
    expect(member('s1').state).toBe('suspect');
    expect(client.call('cluster members')).not.toContain('used_bytes');
  });

  it('marks a node in CLUSTER MEMBERS only if it knows a later store than the table', () => {
    const bench = new GatewayBench();
    const client = bench.client();
    bench.network.bus().publish(SUBJECTS.table, encodeClusterTable({ ...bench.makeTable(), lastStoreId: 5 }));
    // A node that has no table yet reports its last store, even if nothing is lost.
    const marks = [undefined, 4, 5, 6].map((keptStoreId) => {
      bench.network.bus().publish(SUBJECTS.heartbeat, heartbeatOf('s1', {}, 'storage-node', { keptStoreId }));
      bench.network.settle();
      return client.call('cluster members').includes('knows_lost_stores');
    });
    expect(marks).toEqual([false, false, false, true]);
  });

  it('names the configured members that are absent', () => {
    const bench = new GatewayBench({ members: ['g1', 's1', 's2', 's9'], noTable: true });
    const { view } = bench.gateway;
    const absent = (): string[] => view.absent.map(({ id }) => id);
    expect(absent()).toEqual(['g1', 's1', 's2', 's9']);
    bench.publishTable();
    expect(absent()).toEqual(['s9']);
    expect(bench.client().call('info hypercache')).toContain('absent_members:s9\r\n');
  });
});

describe('execute', () => {
  const options = { store: 'default', database: 0 };

  it('runs a command for a caller in this process', () => {
    const bench = new GatewayBench({ users: new Map([['default', 'x']]) });
    bench.answerAll(() => '_\r\n');
    const replies: string[] = [];
    const execute = (words: string[], over: Partial<typeof options> = {}): void => {
      bench.gateway.execute(encodeCommand(words), { ...options, ...over }, (reply) =>
        replies.push(Buffer.from(reply).toString()),
      );
      bench.network.settle();
    };
    execute(['get', 'a'], { database: 3 });
    execute(['ping']);
    execute(['nonsense']);
    execute(['get', 'a'], { store: 'nowhere' });
    expect(replies).toEqual([
      '_\r\n',
      '+PONG\r\n',
      expect.stringMatching(/^-ERR unknown command/),
      "-ERR unknown store 'nowhere'\r\n",
    ]);
    const [operation] = [...bench.nodes.values()].flatMap((node) => node.received);
    expect(operation).toMatchObject({ database: 3, flags: OPERATION_FLAGS.resp3 | OPERATION_FLAGS.flow });
    expect(bench.gateway.statistics).toMatchObject({ connectionsOpen: 0, connectionsOpened: 0 });
    expect(bench.client().call('auth x', 'client list').match(/id=/g)).toHaveLength(1);
  });

  it('can be called from a reply', () => {
    const bench = new GatewayBench();
    bench.answerAll(({ words }) => bulk(words[1]));
    const replies: string[] = [];
    bench.gateway.execute(encodeCommand(['get', 'a']), options, (first) => {
      replies.push(Buffer.from(first).toString());
      bench.gateway.execute(encodeCommand(['get', 'b']), options, (second) =>
        replies.push(Buffer.from(second).toString()),
      );
    });
    bench.network.settle();
    expect(replies).toEqual([bulk('a'), bulk('b')]);
  });

  it('waits as clients do when too much is in flight', () => {
    const bench = new GatewayBench({ nodes: ['s1'], maxInFlightOperations: 1 });
    const node = bench.node();
    bench.client().call('get a');
    const replies: string[] = [];
    bench.gateway.execute(encodeCommand(['get', 'b']), options, (reply) => replies.push(Buffer.from(reply).toString()));
    bench.network.settle();
    expect([node.commands, replies]).toEqual([['get a'], []]);
    node.answer = ({ words }) => bulk(words[1]);
    node.reply(node.take()[0], bulk('a'));
    bench.network.settle();
    expect(replies).toEqual([bulk('b')]);
  });

  it('does not sample an operation whose caller decided against a trace', () => {
    const bench = new GatewayBench();
    bench.telemetry.enabled = true;
    bench.telemetry.isSampling = true;
    bench.answerAll(() => '_\r\n');
    bench.gateway.execute(encodeCommand(['get', 'a']), { ...options, isUnsampled: true }, () => undefined);
    bench.network.settle();
    expect(bench.telemetry.spans).toEqual([]);
  });

  it('puts the operation under the span of its caller', () => {
    const bench = new GatewayBench();
    bench.telemetry.enabled = true;
    bench.answerAll(() => '_\r\n');
    const trace = { traceId: new Uint8Array(16).fill(7), spanId: new Uint8Array(8).fill(8) };
    bench.gateway.execute(encodeCommand(['get', 'a']), { ...options, trace }, () => undefined);
    bench.client().post('get b');
    bench.network.settle();
    expect(bench.telemetry.spans.map(({ kind }) => kind)).toEqual(['server', 'producer']);
    expect(bench.telemetry.spans[0]).toMatchObject({
      name: 'GET',
      kind: 'server',
      parent: trace,
      isEnded: true,
    });
    const traced = [...bench.nodes.values()]
      .flatMap((node) => node.received)
      .filter((operation) => operation.trace !== undefined);
    expect(traced.map(({ words }) => words)).toEqual([['get', 'a']]);
    expect(traced[0].trace?.traceId).toEqual(trace.traceId);
  });
});

describe('sampled operations', () => {
  it('get a span that travels with them, and a log line', () => {
    const bench = new GatewayBench();
    bench.telemetry.enabled = true;
    bench.telemetry.isSampling = true;
    bench.answerAll(({ name }) => (name === 'incr' ? '-ERR no\r\n' : '+OK\r\n'));
    bench.client().call(['set', 'a', '1'], 'incr a', ['mset', bench.keyIn(0), '1', bench.keyIn(1), '2'], 'ping');
    const spans = bench.telemetry.spans.filter(({ kind }) => kind === 'server');
    expect(spans.map(({ attributes, isEnded, error }) => [attributes['db.operation.name'], isEnded, error])).toEqual([
      ['SET', true, undefined],
      ['INCR', true, 'error reply'],
      ['MSET', true, undefined],
    ]);
    const operations = [...bench.nodes.values()].flatMap((node) => node.received);
    expect(operations).toHaveLength(4);
    expect(operations.every(({ trace }) => trace !== undefined)).toBe(true);
    const lines = bench.logger.matching(/sampled operation answered/);
    expect(lines.map(({ fields }) => [fields?.operation, fields?.success])).toEqual([
      ['set', true],
      ['incr', false],
      ['mset', true],
    ]);
    const traceId = '01'.repeat(16);
    expect(lines[0].fields).toMatchObject({ traceId, spanId: '01'.repeat(8), correlationId: traceId });
  });
});

describe('the cluster as it is reported to clients', () => {
  it.each([1, 2, 3, 4, 5])('covers every slot once with %d gateways', (count) => {
    const bench = new GatewayBench();
    bench.otherGateways = Array.from({ length: count - 1 }, (_, i) => `g${i + 2}`);
    bench.publishTable();
    const { primary, replicas } = bench.gateway.view.announcedShard();
    expect([primary, ...replicas].map(({ id }) => id)).toEqual(['g1', ...bench.otherGateways]);
    const slots = bench.client().call('cluster slots');
    expect(slots.startsWith(`*1\r\n*${2 + count}\r\n:0\r\n:${SLOT_COUNT - 1}\r\n`)).toBe(true);
    expect(slots.match(/10\.0\.0\.1|host-g\d/g)).toHaveLength(count);
  });

  it.each([
    ['draining', 'up', 'g2'],
    ['down', 'suspect', 'g2'],
    ['draining', 'suspect', 'g1'],
    ['down', 'left', 'g1'],
  ] as const)('with g1 %s and g2 %s, announces %s as the primary', (first, second, id) => {
    const bench = new GatewayBench();
    bench.otherGateways = ['g2'];
    bench.statuses.set('g1', first).set('g2', second);
    bench.publishTable();
    expect(bench.gateway.view.announcedShard().primary.id).toBe(id);
  });

  it('leaves out gateways that are down, and reports the role of each node', () => {
    const bench = new GatewayBench();
    bench.otherGateways = ['g2', 'g3'];
    bench.statuses.set('g2', 'down').set('g3', 'suspect').set('s2', 'left');
    bench.epochs[2] = 9;
    bench.publishTable();
    const { view } = bench.gateway;
    expect(
      bench
        .client()
        .call('cluster slots')
        .match(/10\.0\.0\.1|host-g\d/g),
    ).toEqual(['10.0.0.1', 'host-g3']);
    expect(view).toMatchObject({
      mode: 'cluster',
      clusterId: 'id-1',
      currentEpoch: 9,
      tableVersion: 2,
      partitionCount: 8,
    });
    expect(view.coverage()).toEqual({ state: 'fail', partitions: 4, slots: 8192, refusedStores: ['default'] });
    expect(view.nodes.map(({ id, state, isSelf, partitionCount }) => [id, state, isSelf, partitionCount])).toEqual([
      ['g1', 'up', true, 0],
      ['s1', 'up', false, 4],
      ['s2', 'down', false, 4],
      ['g2', 'down', false, 0],
      ['g3', 'suspect', false, 0],
      ['c1', 'up', false, 0],
    ]);
    expect(view.self.redisId).toMatch(/^[0-9a-f]{40}$/);
    expect(new Set(view.nodes.map(({ redisId }) => redisId)).size).toBe(6);
    expect(bench.client().call('cluster info')).toContain('cluster_state:fail');
  });

  it('does not count partitions of nodes that fail or restart while no coordinator leads', () => {
    const bench = new GatewayBench();
    const { view } = bench.gateway;
    const sendHeartbeat = (nodeId: string, standing: Partial<Heartbeat> = {}): void => {
      bench.network.bus().publish(SUBJECTS.heartbeat, heartbeatOf(nodeId, {}, 'storage-node', standing));
      bench.network.settle();
    };
    const raft = { raftId: 1, term: 1, isLeader: true, coordinators: [] };
    const settled = { state: 'ok', slots: SLOT_COUNT };
    sendHeartbeat('s2');
    sendHeartbeat('s1');
    expect(view.coverage()).toMatchObject(settled);
    bench.network.time.advance(2_001);
    sendHeartbeat('s1');
    expect(view.coverage()).toMatchObject({ state: 'fail', slots: SLOT_COUNT / 2, refusedStores: ['default'] });
    sendHeartbeat('s2');
    expect(view.coverage()).toMatchObject(settled);
    sendHeartbeat('s2', { incarnation: 2 });
    expect(view.coverage()).toMatchObject({ state: 'fail', slots: SLOT_COUNT / 2 });
    sendHeartbeat('c1', { role: 'coordinator', raft });
    expect(view.coverage()).toMatchObject(settled);
  });

  it('does not count partitions that their primary has been unable to serve for a long time', () => {
    const bench = new GatewayBench();
    const { view } = bench.gateway;
    const sendHeartbeat = (laggingCount: number, owners: number): void => {
      const lagging = [0, 1].slice(0, laggingCount).map((partition) => ({ partition, epoch: 1, owners }));
      const standing = { tableVersion: view.tableVersion, replication: { laggingCount, lagging } };
      for (const nodeId of ['s1', 's2']) {
        const reported = nodeId === 's1' ? standing : {};
        bench.network.bus().publish(SUBJECTS.heartbeat, heartbeatOf(nodeId, {}, 'storage-node', reported));
      }
      bench.network.settle();
    };
    const settled = { state: 'ok', slots: SLOT_COUNT };
    for (const [laggingCount, owners, after] of [
      [2, 1, { state: 'fail', slots: (SLOT_COUNT * 7) / 8 }],
      [2, 2, settled],
      [0, 0, settled],
    ] as const) {
      sendHeartbeat(laggingCount, owners);
      expect(view.coverage()).toMatchObject(settled);
      bench.network.time.advance(1_900);
      sendHeartbeat(laggingCount, owners);
      expect(view.coverage()).toMatchObject(settled);
      bench.network.time.advance(101);
      sendHeartbeat(laggingCount, owners);
      expect(view.coverage()).toMatchObject(after);
    }
  });

  it('does not count a short promotion as failed slots while reports lag behind the tables', () => {
    const bench = new GatewayBench();
    const { view } = bench.gateway;
    const sendHeartbeats = (tableVersion: number, lagging: object[]): void => {
      const standing = { tableVersion, replication: { laggingCount: lagging.length, lagging } };
      for (const nodeId of ['s1', 's2'])
        bench.network.bus().publish(SUBJECTS.heartbeat, heartbeatOf(nodeId, {}, 'storage-node', standing));
      bench.network.settle();
    };
    sendHeartbeats(view.tableVersion, [{ partition: 0, epoch: 1, owners: 1 }]);
    for (let round = 0; round < 6; round++) {
      bench.publishTable();
      bench.network.time.advance(500);
      sendHeartbeats(view.tableVersion - 1, []);
    }
    expect(view.coverage()).toMatchObject({ state: 'ok', slots: SLOT_COUNT });
  });

  it('does not claim all keys if a report of unserved partitions arrives before its table', () => {
    const bench = new GatewayBench();
    const { view } = bench.gateway;
    const tableVersion = view.tableVersion + 1;
    const sendHeartbeats = (lagging: object[]): void => {
      const standing = { tableVersion, replication: { laggingCount: lagging.length, lagging } };
      for (const nodeId of ['s1', 's2'])
        bench.network.bus().publish(SUBJECTS.heartbeat, heartbeatOf(nodeId, {}, 'storage-node', standing));
      bench.network.settle();
    };
    sendHeartbeats([{ partition: 0, epoch: 1, owners: 1 }]);
    bench.publishTable();
    expect(view.tableVersion).toBe(tableVersion);
    expect(view.whyNotAllKeys()).toBe('some primaries have not reported that they serve');
    sendHeartbeats([]);
    expect(view.whyNotAllKeys()).toBeUndefined();
  });

  it('contains only this gateway before the first table', () => {
    const bench = new GatewayBench({ noTable: true });
    const { view } = bench.gateway;
    expect(view).toMatchObject({ clusterId: '', tableVersion: 0, partitionCount: 0, currentEpoch: 0 });
    expect(view.coverage()).toEqual({ state: 'fail', partitions: 0, slots: 0, refusedStores: [] });
    expect(view.announcedShard()).toEqual({ primary: view.self, replicas: [] });
    expect(bench.client().call('info')).toContain('redis_version');
  });
});

describe('INFO', () => {
  /** The nodes refuse HC.NODESTATS, so INFO reports their heartbeats. */
  function benchOf(options = {}): GatewayBench {
    const bench = new GatewayBench(options);
    bench.answerAll(() => '-ERR no\r\n');
    return bench;
  }

  it('shows the figures of the storage nodes and the gateway', () => {
    const bench = benchOf();
    bench.stores = [
      { ...bench.stores[0], policy: 'lru', evictionScope: 'volatile' },
      { ...bench.stores[0], id: 4, name: 'sessions' },
    ];
    bench.publishTable();
    const bus = bench.network.bus();
    bus.publish(
      SUBJECTS.heartbeat,
      heartbeatOf('s1', {
        keys: 5,
        usedBytes: 1_048_576,
        limitBytes: 100,
        hits: 3,
        databaseKeys: [4, 1],
        cpuMs: 10,
        expired: 2,
        stores: [
          { storeId: 0, keys: 5, expiringKeys: 2, usedBytes: 1_000_000, limitBytes: 100 },
          { storeId: 4, keys: 7, expiringKeys: 1, usedBytes: 48_576, limitBytes: 0 },
          { storeId: 5, keys: 1, expiringKeys: 0, usedBytes: 0, limitBytes: 0 },
        ],
        details: {
          ...NO_DETAILS,
          served: [{ storeId: 4, keys: 7, expiringKeys: 1, expiringHashes: 0 }],
          databaseExpiringKeys: [2, 1],
        },
      }),
    );
    bus.publish(SUBJECTS.heartbeat, heartbeatOf('s2', { keys: 1, usedBytes: 1_048_576, databaseKeys: [0, 2] }));
    bus.publish(SUBJECTS.heartbeat, heartbeatOf('g2', { usedBytes: 77 }, 'gateway'));
    bench.network.settle();
    const client = bench.client();
    expect(client.call('config get maxmemory')).toBe(`*2\r\n${bulk('maxmemory')}${bulk('0')}`);
    const text = client.call('info everything');
    for (const line of [
      'redis_version:7.4.0',
      'redis_mode:cluster',
      'hypercache_version:0.0.1',
      'connected_clients:1',
      'used_memory:2097152',
      'used_memory_human:2.00M',
      'keyspace_hits:3',
      'expired_keys:2',
      'cluster_enabled:1',
      'cluster_id:id-1',
      'storage_nodes:2',
      'gateways:1',
    ]) {
      expect(text).toContain(`${line}\r\n`);
    }
    expect(text).toMatch(
      /db0:keys=4,expires=2,.*\r\ndb1:keys=3,expires=1,.*\r\n\r\n# Stores\r\nstore_sessions:keys=7,expires=1,/,
    );
    expect(text).toContain('used_memory_store_sessions:48576\r\n');
    expect(text).toContain('maxmemory_policy:volatile-lru\r\n');
    expect(bench.gateway.info.render('nonsense')).toEqual([]);
    expect(client.call('info memory')).not.toContain('redis_version');
    bench.time.advance(11_000);
    expect(client.call('info memory')).toContain('used_memory:0\r\n');
    expect(client.call('info server')).toContain('uptime_in_seconds:11\r\n');
  });

  it('reports the limit and policy of the default store as CONFIG GET does, and the memory of all nodes', () => {
    const bench = benchOf();
    bench.stores = [{ ...bench.stores[0], memoryLimitBytes: 52_428_800, policy: 'lru' }];
    bench.publishTable();
    const bus = bench.network.bus();
    for (const id of ['s1', 's2']) bus.publish(SUBJECTS.heartbeat, heartbeatOf(id, { limitBytes: 524_288_000 }));
    bench.network.settle();
    const client = bench.client();
    expect(client.call('config get maxmemory')).toContain(bulk('52428800'));
    const text = client.call('info memory');
    expect(text).toContain('\r\nmaxmemory:52428800\r\nmaxmemory_human:50.00M\r\nmaxmemory_policy:allkeys-lru\r\n');
    expect(text).toContain('\r\nstorage_memory_limit:1048576000\r\n');
  });

  it.each([
    ['true', 'aof_enabled:1'],
    ['false', 'aof_enabled:0'],
  ])(
    'agrees with CONFIG on whether entries are persisted (%s), and reports a node that cannot write them',
    (value, line) => {
      const view = { path: 'persistence.enabled', value, defaultValue: 'true', runtime: false, origin: '' };
      const bench = benchOf({
        settings: {
          directiveValues: () => new Map(),
          views: () => [view],
          faultsOf: () => [],
          rewrite: () => undefined,
        },
      });
      const client = bench.client();
      const sendHeartbeat = (nodeId: string, logRefuses: boolean): void => {
        bench.network.bus().publish(SUBJECTS.heartbeat, heartbeatOf(nodeId, { logRefuses }));
        bench.network.settle();
      };
      sendHeartbeat('s1', false);
      sendHeartbeat('s2', true);
      expect(client.call('info persistence')).toContain(`${line}\r\naof_last_write_status:err\r\n`);
      sendHeartbeat('s2', false);
      expect(client.call('info persistence')).toContain('aof_last_write_status:ok\r\n');
    },
  );
});

describe('CONFIG', () => {
  it('reads settings by their Redis names', () => {
    const bench = new GatewayBench({ mode: 'standalone' });
    const client = bench.client();
    expect(client.call('config get port')).toBe(`*2\r\n${bulk('port')}${bulk('6379')}`);
    expect(bench.gateway.settings.all().get('cluster-enabled')).toBe('no');
  });

  it('applies options that change at run time', () => {
    const bench = new GatewayBench();
    const client = bench.client();
    bench.gateway.tune({ requestTimeoutMs: 100 });
    client.call('get a');
    bench.time.advance(150);
    expect(client.socket.take()).toMatch(/^-TIMEOUT/);
  });

  it('resets counters', () => {
    const bench = new GatewayBench();
    bench.answerAll(() => '+OK\r\n');
    const client = bench.client();
    client.call('get a', 'nonsense', 'get');
    expect(bench.gateway.statistics.errors.reduce((sum, each) => sum + each, 0)).toBe(1);
    expect(client.call('config resetstat')).toBe('+OK\r\n');
    expect(bench.gateway.statistics.totalRequests()).toBe(0);
    expect(bench.gateway.statistics).toMatchObject({ connectionsOpened: 0, connectionsOpen: 1 });
  });
});
