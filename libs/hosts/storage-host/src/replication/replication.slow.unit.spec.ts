import { consistencyFlags, CONSISTENCY } from '#libs/protocol/wire';
import { decodeHeartbeat, decodeMoveFinished } from '#libs/control/cluster';
import { DEFAULT_STORE, type PartitionPlan, SUBJECTS } from '../storage-bench.support.spec.js';
import { NODES, ReplicatedBench } from './replicated-bench.support.spec.js';

const QUORUM = consistencyFlags(CONSISTENCY.quorum);

describe('a storage node with replicas', () => {
  it('serves once the owners have agreed', () => {
    const gateway = new ReplicatedBench().bench.gateway('s1');
    expect(gateway.call(['set', 'a', '1'], ['get', 'a'])).toEqual(['+OK\r\n', '$1\r\n1\r\n']);
  });

  it('replicates its writes to all owners', () => {
    const rig = new ReplicatedBench();
    const gateway = rig.bench.gateway('s1');
    for (let i = 0; i < 20; i++) expect(gateway.call(['set', `key${i}`, 'v'])).toEqual(['+OK\r\n']);
    rig.wait(100);
    expect(NODES.map((node) => rig.entries(node))).toEqual([20, 20, 20]);
  });

  it('replies at QUORUM once a majority has the write', () => {
    const rig = new ReplicatedBench();
    const gateway = rig.bench.gateway('s1');
    expect(gateway.call({ command: ['set', 'a', '1'], flags: QUORUM })).toEqual(['+OK\r\n']);
    rig.bench.kill('s2');
    expect(gateway.call({ command: ['set', 'a', '2'], flags: QUORUM })).toEqual(['+OK\r\n']);
    rig.bench.kill('s3');
    gateway.post({ command: ['set', 'a', '3'], flags: QUORUM });
    rig.wait(2_000);
    expect(gateway.replies.at(-1)?.text).toMatch(/^-NOREPLICAS .*: 1 of 2 copies have it/);
  });

  it('serves reads at ALL once its log has recovered from refusing, without another write', () => {
    const rig = new ReplicatedBench({
      persistence: { sync: 'everysec', segmentBytes: 1024 * 1024, checkpointBytes: 64 * 1024 * 1024 },
    });
    const gateway = rig.bench.gateway('s1');
    gateway.call(['set', 'a', '1']);
    rig.fault = (node, operation, path) =>
      node === 's1' && operation === 'append' && path.endsWith('.log') ? 'no-space' : undefined;
    gateway.call(['set', 'a', '2']);
    rig.wait(1_000);
    rig.fault = () => undefined;
    rig.wait(20_000);
    gateway.post({ command: ['get', 'a'], flags: consistencyFlags(CONSISTENCY.all) });
    rig.wait(2_000);
    expect(gateway.replies.at(-1)?.text).toBe('$1\r\n2\r\n');
  });

  it('needs no other node at QUORUM once it is the last owner', () => {
    const rig = new ReplicatedBench();
    const gateway = rig.bench.gateway('s1');
    rig.own(['s1']);
    for (const node of ['s2', 's3']) rig.bench.kill(node);
    gateway.post({ command: ['set', 'a', '1'], flags: QUORUM });
    rig.wait(500);
    expect(gateway.replies.at(-1)?.text).toBe('+OK\r\n');
  });

  it('serves a store created just as others stopped being owners, if one of them replies late', () => {
    const rig = new ReplicatedBench();
    const { bench } = rig;
    const change = (plan: PartitionPlan): void => {
      for (let partition = 0; partition < 4; partition++) bench.plan(partition, plan);
      bench.publishTable();
    };
    const { epoch } = bench.partitions[0];
    change({ owner: 's1', owners: ['s1'], outgoing: NODES, epoch: epoch + 1 });
    rig.wait(1_000);
    bench.kill('s2');
    bench.stores = [...bench.stores, { ...DEFAULT_STORE, id: 1, name: 'new', replicas: 2 }];
    bench.publishTable();
    change({ outgoing: [] });
    rig.start('s2');
    rig.wait(2_000);
    const gateway = bench.gateway('s1');
    for (const store of [0, 1]) expect(gateway.call({ command: ['set', 'a', '1'], store })).toEqual(['+OK\r\n']);
  });

  it("knows its successor's epoch even while its data is being replaced by a snapshot", () => {
    const rig = new ReplicatedBench();
    rig.lead('s2');
    const stores = rig.bench.hosts.get('s1')?.nodeStores;
    expect(stores?.hasSeenEpoch(0, 3)).toBe(true);
    for (const group of stores?.groupsIn(0) ?? []) stores?.positions.void(group, 2, 1);
    expect([stores?.hasSeenEpoch(0, 3), stores?.hasSeenEpoch(0, 4)]).toEqual([true, true]);
  });

  it('replies to WAIT with the number of replicas that have the writes', () => {
    const rig = new ReplicatedBench();
    const gateway = rig.bench.gateway('s1');
    const wait = (count: number): string | undefined => {
      const routes = [1, 2, 3].map((partition) => ({ partition, epoch: 2, generation: 0 }));
      gateway.post({ command: ['hc.awaitreplicas', `${count}`, '300'], partition: 0, routes });
      rig.wait(500);
      return gateway.replies.at(-1)?.text;
    };
    gateway.call(['set', 'a', '1']);
    expect([wait(0), wait(1), wait(2), wait(3)]).toEqual([':2\r\n', ':2\r\n', ':2\r\n', ':2\r\n']);
    rig.bench.kill('s3');
    gateway.call(['set', 'a', '2']);
    expect([wait(1), wait(2)]).toEqual([':1\r\n', ':1\r\n']);
  });

  it('expires entries on time at all owners after the clocks jumped an hour forward and back', () => {
    const rig = new ReplicatedBench();
    const { time } = rig.bench;
    const gateway = rig.bench.gateway();
    time.wallOffsetMs = 3_600_000;
    gateway.call(['set', 'early', '1', 'PX', '5000']);
    rig.wait(100);
    time.wallOffsetMs = 0;
    gateway.call(['set', 'late', '1', 'PX', '5000']);
    rig.wait(4_000);
    expect(NODES.map((node) => rig.entries(node))).toEqual([2, 2, 2]);
    rig.wait(2_000);
    expect(NODES.map((node) => rig.entries(node))).toEqual([0, 0, 0]);
  });

  it('fails over to another owner with everything that a majority had', () => {
    const rig = new ReplicatedBench();
    const gateway = rig.bench.gateway('s1');
    for (let i = 0; i < 20; i++) gateway.call({ command: ['set', `key${i}`, `${i}`], flags: QUORUM });
    rig.bench.kill('s1');
    rig.lead('s2');
    const second = rig.bench.gateway('s2');
    for (let i = 0; i < 20; i++) {
      expect(second.call({ command: ['get', `key${i}`], flags: QUORUM })).toEqual([`$${`${i}`.length}\r\n${i}\r\n`]);
    }
  });
});

describe('a node that is to become an owner', () => {
  /** Collects the partitions whose primaries report that the new owner has caught up. */
  function reportsOf({ bench }: ReplicatedBench): Set<number> {
    const reported = new Set<number>();
    bench.coordinator.subscribe(SUBJECTS.moveFinished, ({ payload, noResponders }) => {
      if (!noResponders) reported.add(decodeMoveFinished(payload).partition);
    });
    return reported;
  }

  it('catches up while the others continue, even if it was an owner before', () => {
    const rig = new ReplicatedBench();
    const { bench } = rig;
    const reported = reportsOf(rig);
    const gateway = bench.gateway('s1');
    const write = (from: number): void => {
      for (let i = from; i < from + 50; i++) expect(gateway.call(['set', `key${i}`, 'v'])).toEqual(['+OK\r\n']);
    };
    write(0);
    for (let round = 0; round < 3; round++) {
      rig.own(['s1', 's2']);
      write(100 * round + 100);
      expect(rig.entries('s3')).toBe(0);
      reported.clear();
      rig.learn('s3', round + 1);
      write(100 * round + 150);
      rig.wait(1_000);
      expect([...reported].sort()).toEqual([0, 1, 2, 3]);
      expect(rig.entries('s3')).toBe(rig.entries('s1'));
      rig.own(NODES);
    }
  });

  it('is asked for its positions as soon as a table shows it back, however long it was away', () => {
    const rig = new ReplicatedBench();
    const { bench } = rig;
    const lagging = (): number | undefined => bench.hosts.get('s1')?.replication?.replicationStatus().laggingCount;
    for (let absenceMs = 10_000; absenceMs < 11_600; absenceMs += 200) {
      bench.down.add('s3');
      bench.kill('s3');
      rig.lead('s1');
      rig.wait(absenceMs);
      expect(lagging()).toBe(4);
      bench.down.clear();
      rig.start('s3');
      rig.wait(150);
      expect(lagging()).toBe(0);
    }
  });

  it('shows in heartbeats with its snapshot bytes, excluding the live writes that all replicas get', () => {
    const rig = new ReplicatedBench();
    const { bench } = rig;
    const gateway = bench.gateway('s1');
    const write = (partition: number): void => {
      const key = bench.keyIn(partition);
      for (let i = 0; i < 50; i++) expect(gateway.call(['set', `{${key}}${i}`, 'v'])).toHaveLength(1);
    };
    const copied = (): number => {
      rig.wait(1_000);
      const last = bench.network.payloadsOf(SUBJECTS.heartbeat).map(decodeHeartbeat);
      return (
        last.findLast(({ nodeId }) => nodeId === 's1')?.moves.find(({ partition }) => partition === 0)?.bytesCopied ??
        -1
      );
    };
    bench.plan(0, { owners: ['s1', 's2'], epoch: 3 });
    bench.publishTable();
    rig.wait(1_000);
    write(0);
    bench.plan(0, { movingTo: 's3', moveId: 7 });
    bench.publishTable();
    const whole = copied();
    expect(whole).toBeGreaterThan(50);
    write(1);
    expect(copied()).toBe(whole);
  });
});
