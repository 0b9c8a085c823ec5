import {
  type ClusterTable,
  decodeHeartbeat,
  decodeLeave,
  decodeTableRequest,
  encodeClusterTable,
  encodeIdLost,
  encodeRefused,
  FEATURE_LEVEL,
  NO_STATS,
  OLDEST_FEATURE_LEVEL,
  type ReportedState,
  type RoutingTable,
  settledPartition,
} from '#libs/control/cluster';
import { CollectingLogger, ManualNetwork, SeededRng } from '#libs/testing/test-ports';
import { subjectsOf } from '#libs/protocol/wire';
import { ClusterMember } from './cluster-member.js';
import { ProbeResponder } from './probe-responder.js';
import { Prober } from './prober.js';
import { drawIncarnation } from './incarnation.js';

const SUBJECTS = subjectsOf('t');

function table(tableVersion: number, clusterId = 'id-1'): ClusterTable {
  return {
    featureLevel: FEATURE_LEVEL,
    clusterId,
    clusterName: 't',
    hashSeed: 1,
    tableVersion,
    partitions: [settledPartition(1, [])],
    nodes: [],
    stores: [],
    settings: [],
  };
}

/** Builds a table that lists this process for the node id. */
function withNode(tableVersion: number, incarnation: number): Uint8Array {
  const node = {
    nodeId: 'n1',
    role: 'storage-node',
    incarnation,
    softwareVersion: '1',
    endpoints: { host: 'h', respPort: 0, httpPort: 0, adminPort: 0 },
    zone: '',
    weight: 1,
    status: 'up',
  } as const;
  return encodeClusterTable({ ...table(tableVersion), nodes: [node] });
}

interface Setup {
  readonly answers?: (ClusterTable | undefined)[];
  readonly keptClusterId?: string;
  readonly clusterId?: string;
  readonly reported?: ReportedState;
  readonly isSilent?: boolean;
}

function start({ answers = [], keptClusterId, clusterId = '', reported = 'starting', isSilent }: Setup = {}) {
  const network = new ManualNetwork();
  const { time } = network;
  const logger = new CollectingLogger();
  const coordinator = network.bus();
  const requests: number[] = [];
  coordinator.subscribe(SUBJECTS.tableRequest, ({ payload, replyTo }) => {
    requests.push(decodeTableRequest(payload).tableVersion);
    const answer = answers.shift();
    if (replyTo !== undefined && !isSilent)
      coordinator.publish(replyTo, answer === undefined ? new Uint8Array(0) : encodeClusterTable(answer));
  });
  const seen: RoutingTable[] = [];
  const lost: string[] = [];
  const state: { reported: ReportedState } = { reported };
  const bus = network.bus();
  const member = new ClusterMember(
    bus,
    { clock: time, timers: time, logger },
    {
      featureLevel: FEATURE_LEVEL,
      cluster: 't',
      clusterId,
      nodeId: 'n1',
      role: 'storage-node',
      softwareVersion: '1.2.3',
      endpoints: { host: 'h', respPort: 1, httpPort: 2, adminPort: 3 },
      zone: 'z',
      weight: 2,
      heartbeatMs: 500,
      tableRequestMs: 300,
    },
    {
      reportedState: () => state.reported,
      stats: () => ({ ...NO_STATS, keys: 42 }),
      moves: () => [{ partition: 3, bytesCopied: 99 }],
      onTable: (routing) => seen.push(routing),
      onIdLost: (to) => lost.push(to),
      folder: () => (keptClusterId === undefined ? {} : { keptClusterId }),
    },
    77,
  );
  const publish = (payload: Uint8Array): void => {
    coordinator.publish(SUBJECTS.table, payload);
    network.settle();
  };
  const heartbeats = () => network.payloadsOf(SUBJECTS.heartbeat).map((payload) => decodeHeartbeat(payload));
  member.start();
  network.settle();
  return { network, time, logger, member, bus, seen, lost, state, publish, heartbeats, requests, coordinator };
}

describe('ClusterMember', () => {
  it('reports once that a later process has taken its node id, but only after it was listed itself', () => {
    const { publish, lost } = start();
    publish(withNode(1, 76));
    publish(withNode(2, 77));
    expect(lost).toEqual([]);
    publish(withNode(3, 78));
    publish(withNode(4, 78));
    expect(lost).toEqual(['later']);
  });

  it('reports the loss of its node id if coordinators say so, although no table listed it', () => {
    const { publish, lost, network, coordinator } = start();
    const report = (payload: Uint8Array): void => {
      coordinator.publish(SUBJECTS.idLost('n1'), payload);
      network.settle();
    };
    publish(withNode(1, 76));
    report(encodeIdLost({ incarnation: 75 }));
    report(new Uint8Array([1]));
    expect(lost).toEqual([]);
    report(encodeIdLost({ incarnation: 77 }));
    expect(lost).toEqual(['later']);
  });

  it('logs once why the cluster refuses it, and reports the reason until it is admitted', () => {
    const { publish, logger, member, network, coordinator } = start();
    const refuse = (incarnation: number, reason: string): void => {
      coordinator.publish(SUBJECTS.refused('n1'), encodeRefused({ incarnation, reason }));
      network.settle();
    };
    publish(encodeClusterTable(table(1)));
    refuse(76, 'it is another one');
    expect(member.whyNoMember).toBeUndefined();
    for (let heartbeat = 0; heartbeat < 3; heartbeat++) refuse(77, 'it is not in the list');
    expect(member.whyNoMember).toBe('the cluster does not take this node in: it is not in the list');
    expect(logger.matching(/this node waits: it is not in the list/)).toHaveLength(1);
    publish(withNode(2, 77));
    refuse(77, 'this came late');
    expect(member.whyNoMember).toBeUndefined();
  });

  it('reports that a live earlier process has its node id, and waits to replace a dead one', () => {
    const { publish, lost, network, time } = start();
    publish(withNode(1, 76));
    time.advance(2_000);
    expect(lost).toEqual([]);
    const earlier = new ProbeResponder(network.bus(), time, { cluster: 't', nodeId: 'n1', incarnation: 76 });
    earlier.start();
    time.advance(500);
    network.settle();
    expect(lost).toEqual(['earlier']);
  });

  it('announces itself at once and at every interval', () => {
    const { heartbeats, time, state } = start();
    expect(heartbeats()).toEqual([
      {
        featureLevel: FEATURE_LEVEL,
        cluster: 't',
        nodeId: 'n1',
        role: 'storage-node',
        incarnation: 77,
        softwareVersion: '1.2.3',
        endpoints: { host: 'h', respPort: 1, httpPort: 2, adminPort: 3 },
        zone: 'z',
        weight: 2,
        tableVersion: 0,
        clusterId: '',
        state: 'starting',
        stats: { ...NO_STATS, keys: 42 },
        moves: [{ partition: 3, bytesCopied: 99 }],
        capabilities: [],
      },
    ]);
    state.reported = 'ready';
    time.advance(1499);
    expect(heartbeats()).toHaveLength(3);
    expect(heartbeats().at(-1)).toMatchObject({ state: 'ready' });
  });

  it('answers pings for its own incarnation, until it stops', () => {
    const { network, member, publish } = start();
    publish(withNode(1, 77));
    const results: boolean[] = [];
    const ping = (): void => {
      const target = { target: 'n1', incarnation: 77, timeoutMs: 100 };
      new Prober(network.bus(), 't').ping(target, (answered) => results.push(answered));
      network.settle();
    };
    ping();
    member.stop();
    ping();
    expect(results).toEqual([true, false]);
  });

  it('asks for the table until it has one', () => {
    const { requests, time, seen, member } = start({ answers: [undefined, undefined, table(5)] });
    expect(requests).toEqual([0]);
    expect(seen).toHaveLength(0);
    time.advance(600);
    expect(requests).toEqual([0, 0, 0]);
    expect(seen.map((routing) => routing.tableVersion)).toEqual([5]);
    expect(member.routing?.tableVersion).toBe(5);
    time.advance(3000);
    expect(requests).toHaveLength(3);
  });

  it('asks again when notified of a newer table, one request at a time', () => {
    const { requests, member, network } = start({ answers: [table(5), table(6)] });
    member.requestTable();
    member.requestTable();
    network.settle();
    expect(requests).toEqual([0, 5]);
    expect(member.routing?.tableVersion).toBe(6);
    member.requestTable();
    network.settle();
    expect(requests).toEqual([0, 5, 6]);
  });

  it('asks again after an unanswered request', () => {
    const { requests, time, network, member } = start();
    network.rule = (message) => (message.subject === SUBJECTS.tableRequest ? 'drop' : 'deliver');
    time.advance(300);
    network.rule = () => 'deliver';
    expect(requests).toEqual([0]);
    time.advance(600);
    expect(requests.length).toBeGreaterThan(1);
    expect(member.routing).toBeUndefined();
  });

  it('accepts only newer tables, and reports its table version', () => {
    const { publish, seen, heartbeats, time } = start();
    for (const version of [3, 2, 3, 7, 6]) publish(encodeClusterTable(table(version)));
    expect(seen.map((routing) => routing.tableVersion)).toEqual([3, 7]);
    time.advance(500);
    expect(heartbeats().at(-1)).toMatchObject({ tableVersion: 7, clusterId: 'id-1' });
  });

  it('ignores tables of another cluster, however new', () => {
    const { publish, seen, logger, member } = start();
    publish(encodeClusterTable(table(3)));
    publish(encodeClusterTable(table(9, 'id-2')));
    expect(seen).toHaveLength(1);
    expect(member.routing?.tableVersion).toBe(3);
    expect(logger.matching(/another cluster .* whose table it heard first: .* set cluster\.id/)).toHaveLength(1);
    publish(encodeClusterTable(table(4)));
    expect(member.routing?.tableVersion).toBe(4);
  });

  it('joins only the configured cluster, even if another with the same name publishes first', () => {
    const { publish, heartbeats, seen, logger, member } = start({ clusterId: 'id-2' });
    expect(heartbeats()[0].clusterId).toBe('id-2');
    expect([member.isAwaitingOwnCluster, member.whyNoMember]).toEqual([true, 'no cluster table yet']);
    publish(encodeClusterTable(table(3)));
    publish(encodeClusterTable(table(4)));
    expect(seen).toEqual([]);
    expect(member.whyNoMember).toBe('no cluster table yet, but those of another cluster with this name (its id: id-1)');
    expect(logger.matching(/its id is id-1, and this node belongs to id-2, as cluster\.id says/)).toHaveLength(1);
    publish(encodeClusterTable(table(1, 'id-2')));
    expect([seen.length, member.isAwaitingOwnCluster]).toEqual([1, false]);
  });

  it('joins no cluster if the configured one differs from that of its data', () => {
    const { publish, heartbeats, seen, logger } = start({ clusterId: 'id-2', keptClusterId: 'id-1' });
    expect(heartbeats()[0]).toMatchObject({ clusterId: 'id-2', keptClusterId: 'id-1' });
    publish(encodeClusterTable(table(3)));
    publish(encodeClusterTable(table(3, 'id-2')));
    expect(seen).toEqual([]);
    expect(logger.matching(/as cluster\.id says, though its data folder is of id-1/)).toHaveLength(2);
  });

  it('belongs to the cluster of its data before it has any table', () => {
    const { publish, heartbeats, seen, logger } = start({ keptClusterId: 'id-2' });
    expect(heartbeats()[0].clusterId).toBe('id-2');
    publish(encodeClusterTable(table(3)));
    publish(encodeClusterTable(table(4)));
    expect(seen).toEqual([]);
    expect(logger.matching(/its id is id-1, and this node belongs to id-2/)).toHaveLength(1);
    publish(encodeClusterTable(table(1, 'id-2')));
    expect(seen).toHaveLength(1);
  });

  const OLD_TABLE = { ...table(3), featureLevel: OLDEST_FEATURE_LEVEL - 1 };

  it('is never ready beside an older cluster, names the way, and joins once that is upgraded', () => {
    const { time, publish, seen, member, logger, heartbeats } = start({ answers: [OLD_TABLE], reported: 'ready' });
    time.advance(2000);
    publish(encodeClusterTable(OLD_TABLE));
    expect([seen, heartbeats().map(({ state }) => state)]).toEqual([[], ['starting']]);
    expect(member.whyNoMember).toMatch(/stop all nodes/);
    expect(logger.matching(/an older cluster is running .* stop all nodes/)).toHaveLength(1);
    publish(encodeClusterTable(table(4)));
    expect([seen.length, heartbeats().at(-1)?.state, member.whyNoMember]).toEqual([1, 'ready', undefined]);
  });

  it.each<[Setup, string]>([
    [{}, 'starting'],
    [{ clusterId: 'id-1', keptClusterId: 'id-1' }, 'starting'],
    [{ clusterId: 'id-1' }, 'ready'],
  ])('with %j reports %s while the coordinators do not reply', (setup, state) => {
    const { time, heartbeats } = start({ ...setup, reported: 'ready', isSilent: true });
    time.advance(2000);
    expect(heartbeats().at(-1)?.state).toBe(state);
  });

  it('leaves an older cluster whose coordinators return later', () => {
    const { network, time, publish, heartbeats } = start({ reported: 'ready' });
    expect(heartbeats().map(({ state }) => state)).toEqual(['starting', 'ready']);
    publish(encodeClusterTable(OLD_TABLE));
    time.advance(2000);
    expect([heartbeats().length, network.payloadsOf(SUBJECTS.leave).length]).toEqual([2, 1]);
  });

  it('rejects tables of a higher feature level, and logs the remedy once', () => {
    const { publish, seen, logger } = start();
    for (const version of [3, 4]) publish(encodeClusterTable({ ...table(version), featureLevel: 99 }));
    expect(seen).toHaveLength(0);
    expect(logger.matching(/feature level 99, and this node at \d+ at most: start the release/)).toHaveLength(1);
  });

  it('ignores malformed tables', () => {
    const { publish, seen, logger } = start();
    const bytes = encodeClusterTable(table(3));
    publish(bytes.slice(0, bytes.length - 3));
    publish(new Uint8Array(20).fill(0xff));
    expect(seen).toHaveLength(0);
    expect(logger.matching(/malformed/)).toHaveLength(2);
    publish(bytes);
    expect(seen).toHaveLength(1);
  });

  it('does not hide an exception of the host', () => {
    const { network, publish, member } = start();
    const broken = new Error('defect');
    Object.assign(member, {
      host: {
        onTable: () => {
          throw broken;
        },
      },
    });
    expect(() => publish(encodeClusterTable(table(3)))).toThrow(broken);
    network.settle();
  });

  it('publishes one leave message, and is silent afterwards', () => {
    const { network, member, publish, seen, heartbeats, time, requests } = start();
    member.stop();
    member.stop();
    network.settle();
    expect(network.payloadsOf(SUBJECTS.leave).map((payload) => decodeLeave(payload))).toEqual([
      { cluster: 't', nodeId: 'n1', incarnation: 77 },
    ]);
    const before = heartbeats().length;
    member.announce();
    member.requestTable();
    publish(encodeClusterTable(table(3)));
    time.advance(5000);
    expect(heartbeats()).toHaveLength(before);
    expect(seen).toHaveLength(0);
    expect(requests).toHaveLength(1);
    expect(time.pendingTimers).toBe(0);
  });

  it('ignores a reply that arrives after it has stopped', () => {
    const { network, member, seen, coordinator } = start();
    network.rule = (message) => (message.subject.startsWith('_INBOX') ? 'keep' : 'deliver');
    member.requestTable();
    network.settle();
    member.stop();
    const [{ subject }] = network.kept;
    network.kept.length = 0;
    network.rule = () => 'deliver';
    coordinator.publish(subject, encodeClusterTable(table(3)));
    network.settle();
    expect(seen).toHaveLength(0);
  });
});

describe('drawIncarnation', () => {
  it('draws numbers from 1 to 2^53 - 1', () => {
    const rng = new SeededRng();
    for (let i = 0; i < 1000; i++) {
      const incarnation = drawIncarnation(rng);
      expect(Number.isSafeInteger(incarnation)).toBe(true);
      expect(incarnation).toBeGreaterThan(0);
    }
    expect(drawIncarnation({ nextU32: () => 0, fill: () => undefined })).toBe(1);
    expect(drawIncarnation({ nextU32: () => 0xffffffff, fill: () => undefined })).toBe(Number.MAX_SAFE_INTEGER);
  });
});
