import { decodeMoveFinished } from '#libs/control/cluster';
import { DEFAULT_STORE, SUBJECTS } from '../storage-bench.support.spec.js';
import { NODES, ReplicatedBench } from './replicated-bench.support.spec.js';

const ONE = { ...DEFAULT_STORE, id: 1, name: 'one', replicas: 1 };
const AWAY = '-CLUSTERDOWN The storage nodes that have copies of this part of the store are away\r\n';
const NOT_LEADING = '-TRYAGAIN The storage node that has this part of the store does not lead it yet, try again\r\n';
const PARTITIONS = [0, 1, 2, 3];
const ROUTES = (epoch: number) => PARTITIONS.slice(1).map((partition) => ({ partition, epoch, generation: 0 }));

/** Adds a store whose only replica is on s1 to the store with three replicas, and writes 20 keys to each. */
function filled(): ReplicatedBench {
  const rig = new ReplicatedBench();
  rig.bench.stores = [...rig.bench.stores, ONE];
  rig.lead('s1');
  const gateway = rig.bench.gateway('s1');
  for (let i = 0; i < 20; i++) {
    for (const store of [0, 1]) expect(gateway.call({ command: ['set', `key${i}`, 'v'], store })).toEqual(['+OK\r\n']);
  }
  rig.wait(100);
  return rig;
}

const entriesOf = ({ bench }: ReplicatedBench, node: string): number | undefined =>
  bench.hosts.get(node)?.stores.get(1)?.engine.stats().entries;

describe('a store with fewer replicas than others', () => {
  it('is refused by a primary without a replica, as a whole and by key, and returns with its node', () => {
    const rig = filled();
    rig.bench.down.add('s1');
    rig.lead('s2');
    const second = rig.bench.gateway('s2');
    expect(second.call(['get', 'key1'])).toEqual(['$1\r\nv\r\n']);
    const epoch = rig.bench.partitions[0].epoch;
    const all = { partition: 0, routes: ROUTES(epoch), store: 1 };
    for (const command of [['get', 'key1'], ['set', 'key1', 'w'], ['del', 'key1'], ['scan', '0']])
      expect(second.call({ command, store: 1, ...(command[0] === 'scan' && { partition: 0 }) })).toEqual([AWAY]); // oxfmt-ignore
    for (const command of [['dbsize'], ['flushall'], ['keys', '*'], ['randomkey']])
      expect(second.call({ command, ...all })).toEqual([AWAY]); // oxfmt-ignore
    expect(second.call({ command: ['hc.storereport'], ...all })[0]).toMatch(/^\*/);
    expect(second.call({ command: ['dbsize'], ...all, store: 0 })).toEqual([':20\r\n']);
    rig.bench.down.clear();
    rig.lead('s1');
    const first = rig.bench.gateway('s1', 2);
    for (let i = 0; i < 20; i++) {
      expect(first.call({ command: ['get', `key${i}`], store: 1 })).toEqual(['$1\r\nv\r\n']);
    }
  });

  it('is scanned up to the partition whose replica is down, and the next call reports that', () => {
    const rig = new ReplicatedBench();
    const { bench } = rig;
    bench.stores = [...bench.stores, ONE];
    const lead = (first: string, others: string, epoch: number): void => {
      for (const partition of PARTITIONS) {
        const owners = partition === 0 ? ['s2', 's1', 's3'] : NODES;
        bench.plan(partition, { owner: partition === 0 ? first : others, owners, epoch });
      }
      bench.publishTable();
      rig.wait(1_000);
    };
    lead('s2', 's1', 10);
    const [first, second] = [bench.gateway('s1'), bench.gateway('s2')];
    const keys = Array.from({ length: 20 }, (_, i) => `key${i}`);
    for (const key of keys) {
      const gateway = bench.partitionOf(key) === 0 ? second : first;
      expect(gateway.call({ command: ['set', key, 'v'], store: 1 })).toEqual(['+OK\r\n']);
    }
    bench.down.add('s1');
    lead('s2', 's2', 11);
    const scan = (cursor: number, partition: number): string =>
      second.call({ command: ['scan', String(cursor), 'count', '1000'], partition, store: 1 })[0];
    const [, , cursor, ...found] = scan(0, 0).split('\r\n');
    expect(Number(cursor)).toBe(2 ** 39);
    expect(found.filter((line) => line.startsWith('key')).sort()).toEqual(
      keys.filter((key) => bench.partitionOf(key) === 0).sort(),
    );
    expect(scan(2 ** 39, 1)).toBe(AWAY);
  });

  it('waits while its node is up but not yet leading, and moves there with the partition', () => {
    const rig = filled();
    rig.lead('s2');
    const second = rig.bench.gateway('s2');
    expect(second.call({ command: ['get', 'key1'], store: 1 }, { command: ['get', 'key1'] })).toEqual(['$1\r\nv\r\n']);
    second.replies.length = 0;
    rig.lead('s1');
    expect(second.replies.map(({ text }) => text)).toEqual(['stale']);
  });

  it('reports that its node does not lead yet at the deadline, or at once if there is no key to wait on', () => {
    const rig = filled();
    rig.lead('s2');
    const second = rig.bench.gateway('s2');
    const all = { partition: 0, routes: ROUTES(rig.bench.partitions[0].epoch), store: 1 };
    expect(second.call({ command: ['dbsize'], ...all })).toEqual([NOT_LEADING]);
    expect(second.call({ command: ['set', 'key1', 'w'], store: 1 })).toEqual([]);
    second.replies.length = 0;
    rig.wait(2_000);
    expect(second.replies.map(({ text }) => text)).toEqual([NOT_LEADING]);
  });

  it('reports that its nodes are away while a new holder must wait for the previous one', () => {
    const rig = filled();
    const { bench } = rig;
    bench.stores = bench.stores.map((store) => ({ ...store, failover: 'safe' }));
    bench.down.add('s1');
    const change = { owner: 's2', owners: ['s3', 's2', 's1'], outgoing: NODES, epoch: 10 };
    for (const partition of PARTITIONS) bench.plan(partition, change);
    bench.publishTable();
    rig.wait(1_000);
    const second = bench.gateway('s2');
    expect(second.call(['get', 'key1'])).toEqual(['$1\r\nv\r\n']);
    expect(second.call({ command: ['get', 'key1'], store: 1 })).toEqual([AWAY]);
  });

  it('does not keep its node out of sync, since no other node could send it anything', () => {
    const rig = filled();
    rig.lead('s2');
    rig.wait(1_000);
    expect(rig.bench.hosts.get('s2')?.replication?.replicationStatus()).toEqual({ laggingCount: 0, lagging: [] });
  });

  it('moves to an owner that swaps places with its node, which then drops it', () => {
    const rig = filled();
    const { bench } = rig;
    const reported = new Set<number>();
    bench.coordinator.subscribe(SUBJECTS.moveFinished, ({ payload, noResponders }) => {
      if (!noResponders) reported.add(decodeMoveFinished(payload).partition);
    });
    for (const partition of PARTITIONS) bench.plan(partition, { movingTo: 's3', replaces: 's1', moveId: 1 });
    bench.publishTable();
    rig.wait(1_000);
    expect([...reported].sort()).toEqual(PARTITIONS);
    expect([entriesOf(rig, 's1'), entriesOf(rig, 's3')]).toEqual([20, 20]);
    rig.own(['s3', 's2', 's1']);
    expect(NODES.map((node) => entriesOf(rig, node))).toEqual([0, 0, 20]);
    const third = bench.gateway('s3');
    for (let i = 0; i < 20; i++) {
      expect(third.call({ command: ['get', `key${i}`], store: 1 })).toEqual(['$1\r\nv\r\n']);
    }
    expect(NODES.map((node) => rig.entries(node))).toEqual([20, 20, 20]);
  });
});
