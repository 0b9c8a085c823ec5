import {
  decodeClusterTable,
  evolve,
  EMPTY_CLUSTER_STATE,
  FEATURE_LEVEL,
  storeFromPreset,
  type ClusterState,
  type ClusterTable,
  type TablePartition,
} from '#libs/control/cluster';
import { BusEventBus } from './bus-event-bus.js';
import { CollectingLogger, ManualTime, RecordingBus } from '../context/fake-ports.support.spec.js';
import { tableOf } from '../context/tables.support.spec.js';
import { Publisher } from './publisher.js';

const SUBJECT = 'table';

const FOUNDED = evolve(EMPTY_CLUSTER_STATE, {
  type: 'ClusterFormed',
  clusterId: 'x1',
  clusterName: 'test',
  hashSeed: 1,
  nodes: [],
  owners: [[]],
  stores: [{ id: 0, ...storeFromPreset('general', { name: 'default' }) }],
});
const FORMED = { ...FOUNDED, table: { ...FOUNDED.table!, featureLevel: FEATURE_LEVEL } };

function after(state: ClusterState, changes: number): ClusterState {
  let next = state;
  for (let i = 0; i < changes; i++) {
    next = evolve(next, { type: 'SettingChanged', path: 'a', value: `${i}`, requestId: '' });
  }
  return next;
}

class Bench {
  readonly time = new ManualTime();
  readonly received: number[] = [];
  /** The requests to prepare, as `subject version`. */
  readonly asked: string[] = [];
  /** Other nodes reply after 10 ms. */
  silentNode = '';
  private readonly bus = new RecordingBus();
  readonly publisher = new Publisher(
    { bus: this.bus, clock: this.time, timers: this.time },
    new BusEventBus(this.bus, new CollectingLogger(), 'test'),
    { table: SUBJECT, prepareTable: (nodeId) => `prepare.${nodeId}` },
  );

  constructor() {
    this.publisher.onTable(({ tableVersion }) => this.received.push(tableVersion));
    this.bus.request = (subject, payload, deadlineMs, onOutcome) => {
      this.asked.push(`${subject} ${decodeClusterTable(payload).tableVersion}`);
      const message = { subject, payload, replyTo: undefined, headers: undefined, noResponders: false };
      if (subject === `prepare.${this.silentNode}`)
        this.time.after(deadlineMs, () => onOutcome({ ok: false, reason: 'timeout' }));
      else this.time.after(10, () => onOutcome({ ok: true, message }));
    };
  }

  /** Commits the next table. */
  commit(change: Partial<ClusterTable>): void {
    const table = this.publisher.table ?? { ...tableOf(), tableVersion: 0 };
    const next = { ...table, ...change, tableVersion: table.tableVersion + 1 };
    this.publisher.onAgreed({ ...FORMED, table: next }, true, false);
  }

  commitPartition(number: number, change: Partial<TablePartition>): void {
    const { partitions } = this.publisher.table!;
    this.commit({ partitions: partitions.with(number, { ...partitions[number], ...change }) });
  }

  /** Returns the versions that have been published by the end of this time. */
  publishedAfter(ms: number): number[] {
    this.time.advance(ms);
    return this.published;
  }

  get published(): number[] {
    return this.bus.payloadsOf(SUBJECT).map((bytes) => decodeClusterTable(bytes).tableVersion);
  }
}

describe('the publisher', () => {
  it('publishes a table at once if no newer one is pending', () => {
    const bench = new Bench();
    for (let changes = 0; changes < 3; changes++) bench.publisher.onAgreed(after(FORMED, changes), true, false);
    expect(bench.published).toEqual([1, 2, 3]);
  });

  it('briefly holds a table back while a newer one is pending', () => {
    const bench = new Bench();
    const { publisher, time } = bench;
    publisher.onAgreed(FORMED, true, true);
    for (let changes = 1; changes <= 3; changes++) {
      time.advance(4);
      publisher.onAgreed(after(FORMED, changes), true, true);
    }
    expect(bench.published).toEqual([1]);
    expect(bench.received).toEqual([1, 2, 3, 4]);
    expect(publisher.table?.tableVersion).toBe(4);
    time.advance(7);
    expect(bench.published).toEqual([1]);
    time.advance(1);
    expect(bench.published).toEqual([1, 4]);
    publisher.onAgreed(after(FORMED, 4), true, true);
    publisher.onAgreed(after(FORMED, 5), true, false);
    expect(bench.published).toEqual([1, 4, 6]);
    time.advance(100);
    expect(bench.published).toEqual([1, 4, 6]);
  });

  it('publishes nothing by itself if it is not the leader', () => {
    const bench = new Bench();
    bench.publisher.onAgreed(FORMED, false, false);
    bench.time.advance(100);
    expect(bench.published).toEqual([]);
    expect(bench.received).toEqual([1]);
    bench.publisher.publishTable();
    expect(bench.published).toEqual([1]);
  });
});

describe('a planned change of epochs', () => {
  const MOVED = { epoch: 2, owners: [0, 1, 3], outgoing: [0, 1, 2] };

  function preparing(first: Partial<ClusterTable> = {}, silentNode = ''): Bench {
    const bench = new Bench();
    bench.silentNode = silentNode;
    bench.commit(first);
    bench.commitPartition(0, MOVED);
    return bench;
  }

  it('is published once its owners and outgoing owners have prepared', () => {
    const bench = preparing();
    expect(bench.asked.toSorted()).toEqual(['prepare.s1 2', 'prepare.s2 2', 'prepare.s3 2', 'prepare.s4 2']);
    expect([bench.publishedAfter(9), bench.publishedAfter(1)]).toEqual([[1], [1, 2]]);
  });

  it('waits 300 ms for a silent node', () => {
    const bench = preparing({}, 's2');
    expect([bench.publishedAfter(299), bench.publishedAfter(1)]).toEqual([[1], [1, 2]]);
  });

  it('does not wait for a node that is down', () => {
    const { nodes } = tableOf();
    const bench = preparing({ nodes: nodes.with(1, { ...nodes[1], status: 'down' }) }, 's2');
    expect(bench.publishedAfter(10)).toEqual([1, 2]);
  });

  it('is prepared after the change before it, together with the others that arrived meanwhile', () => {
    const bench = preparing();
    bench.commitPartition(1, MOVED);
    bench.commitPartition(2, MOVED);
    expect([bench.publishedAfter(10), bench.publishedAfter(10)]).toEqual([
      [1, 2],
      [1, 2, 4],
    ]);
    expect(bench.asked.filter((request) => request.includes('s1'))).toEqual(['prepare.s1 2', 'prepare.s1 4']);
  });

  it('is overtaken by a failover, and is never published after it', () => {
    const bench = preparing();
    const { nodes, partitions } = bench.publisher.table!;
    bench.commit({
      nodes: nodes.with(0, { ...nodes[0], status: 'down' }),
      partitions: partitions.map((partition) => ({ ...partition, epoch: 3, primary: 1 })),
    });
    expect([bench.published, bench.publishedAfter(1_000)]).toEqual([
      [1, 3],
      [1, 3],
    ]);
    expect(bench.asked).toHaveLength(4);
  });

  it('is not leaked by the beacon', () => {
    const bench = preparing();
    bench.publisher.repeatTable();
    expect([bench.published, bench.publishedAfter(10)]).toEqual([[1], [1, 2]]);
    bench.publisher.repeatTable();
    expect(bench.published).toEqual([1, 2, 2]);
  });

  it('is followed by one table for all releases of outgoing owners', () => {
    const bench = new Bench();
    bench.commit({ partitions: tableOf().partitions.map((partition) => ({ ...partition, ...MOVED })) });
    for (const partition of [0, 1, 2]) {
      bench.time.advance(50);
      bench.commitPartition(partition, { outgoing: [] });
    }
    expect([bench.publishedAfter(99), bench.publishedAfter(1), bench.asked]).toEqual([[1], [1, 4], []]);
  });

  it('is followed at once by the table that releases the last outgoing owners', () => {
    const bench = preparing();
    bench.time.advance(10);
    bench.commitPartition(0, { outgoing: [] });
    expect(bench.published).toEqual([1, 2, 3]);
  });
});
