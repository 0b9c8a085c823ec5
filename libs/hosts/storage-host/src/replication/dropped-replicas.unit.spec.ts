// An aborted move leaves data of a one-replica store on its target. That data must not be served after the store's node
// is forgotten: it may hold values that were overwritten or deleted since.
import { groupOf } from '#libs/durability/replication';
import { DEFAULT_STORE, MIB, type PartitionPlan, SUBJECTS } from '../storage-bench.support.spec.js';
import { NODES, ReplicatedBench } from './replicated-bench.support.spec.js';

const ONE = { ...DEFAULT_STORE, id: 1, name: 'one', replicas: 1 };
const KEYS = Array.from({ length: 200 }, (_, i) => `key${i}`);
const MOVE = { movingTo: 's2', replaces: 's1', moveId: 1 };
const NO_MOVE = { movingTo: undefined, replaces: undefined };

/** One partition. Its first owner, s1, has the only replica of the keys. */
function filled(): ReplicatedBench {
  const persistence = { sync: 'always', segmentBytes: MIB, checkpointBytes: 8 * MIB } as const;
  const rig = new ReplicatedBench({ persistence, moveChunkBytes: 4096, backlogBytes: 4096 }, {}, 1);
  rig.bench.stores = [...rig.bench.stores, ONE];
  rig.lead('s1');
  const gateway = rig.bench.gateway('s1');
  for (const key of KEYS) gateway.call({ command: ['set', key, 'x'.repeat(500)], store: ONE.id });
  rig.wait(100);
  expect(entriesOf(rig, 's1')).toBe(KEYS.length);
  return rig;
}

function entriesOf({ bench }: ReplicatedBench, node: string): number {
  return bench.hosts.get(node)!.stores.get(ONE.id)!.count(0);
}

function change(rig: ReplicatedBench, plan: PartitionPlan): void {
  rig.bench.plan(0, plan);
  rig.bench.publishTable();
  rig.wait(500);
}

/** Starts the move, and holds back its frames once s2 has the first entries. */
function copyPart(rig: ReplicatedBench): void {
  rig.bench.network.rule = ({ subject }) =>
    subject === SUBJECTS.replicate('s2', 's1') && entriesOf(rig, 's2') > 0 ? 'keep' : 'deliver';
  change(rig, MOVE);
  expect(entriesOf(rig, 's2')).toBeGreaterThan(0);
  expect(entriesOf(rig, 's2')).toBeLessThan(KEYS.length);
  expect(rig.bench.hosts.get('s2')!.nodeStores.positions.incomplete[groupOf(0, 1)]).toBe(1);
}

/** Fails over from s1 and forgets it. Returns the store's reply to DBSIZE. */
function sizeAfterForgetting(rig: ReplicatedBench): string[] {
  const { bench } = rig;
  const { epoch } = bench.partitions[0];
  const others = NODES.slice(1);
  bench.kill('s1');
  bench.down.add('s1');
  change(rig, { ...NO_MOVE, owner: 's2', epoch: epoch + 1 });
  change(rig, { owners: others, outgoing: others, epoch: epoch + 2 });
  rig.wait(2_000);
  return bench.gateway('s2').call({ command: ['dbsize'], partition: 0, routes: [], store: ONE.id });
}

describe('the target of an aborted move', () => {
  it('drops a partial snapshot that it recovered from its log', () => {
    const rig = filled();
    copyPart(rig);
    rig.bench.network.rule = ({ subject }) => (subject === SUBJECTS.replicate('s2', 's1') ? 'drop' : 'deliver');
    rig.bench.kill('s2');
    rig.start('s2');
    rig.wait(500);
    expect(entriesOf(rig, 's2')).toBeGreaterThan(0);
    change(rig, NO_MOVE);
    expect(entriesOf(rig, 's2')).toBe(0);
    rig.bench.kill('s2');
    rig.start('s2');
    expect(sizeAfterForgetting(rig)).toEqual([':0\r\n']);
  });

  it('refuses the rest of a snapshot that it has dropped', () => {
    const rig = filled();
    copyPart(rig);
    change(rig, NO_MOVE);
    rig.bench.network.release();
    expect(entriesOf(rig, 's2')).toBe(0);
    expect(sizeAfterForgetting(rig)).toEqual([':0\r\n']);
  });

  it('keeps a snapshot that no table has announced until the epoch ends', () => {
    const rig = filled();
    const { network } = rig.bench;
    rig.bench.setReachable('s2', false);
    change(rig, MOVE);
    network.rule = ({ subject }) => (subject === SUBJECTS.table ? 'drop' : 'deliver');
    rig.bench.setReachable('s2', true);
    rig.wait(2_000);
    network.release();
    change(rig, NO_MOVE);
    expect(entriesOf(rig, 's2')).toBe(KEYS.length);
    expect(sizeAfterForgetting(rig)).toEqual([':0\r\n']);
  });
});

describe('owners whose snapshots were interrupted by the loss of the primary', () => {
  const THREE = { ...DEFAULT_STORE, id: 1, name: 'three', replicas: 3 };
  const OTHERS = ['s2', 's3'];
  const isIncomplete = ({ bench }: ReplicatedBench, node: string): boolean =>
    bench.hosts.get(node)!.nodeStores.positions.incomplete[groupOf(0, 3)] === 1;

  /** s1 stops while it sends snapshots to both others. With `hasAcknowledged`, they had a committed write before. */
  function interrupted(failover: 'safe' | 'available', hasAcknowledged = false): ReplicatedBench {
    const rig = new ReplicatedBench({}, { replicas: 2 }, 1);
    const { bench } = rig;
    const links = hasAcknowledged ? [] : OTHERS.map((node) => SUBJECTS.replicate(node, 's1'));
    bench.network.rule = ({ subject }) => (links.includes(subject) ? 'drop' : 'deliver');
    bench.stores = [...bench.stores, { ...THREE, failover }];
    rig.lead('s1');
    if (hasAcknowledged) {
      bench.gateway('s1').call({ command: ['set', 'key', 'value'], store: THREE.id });
      rig.wait(100);
      expect(OTHERS.map((node) => entriesOf(rig, node))).toEqual([1, 1]);
    }
    bench.kill('s1');
    for (const node of OTHERS) {
      bench.hosts.get(node)!.nodeStores.positions.beginSnapshot(groupOf(0, 3), { epoch: 3, sequence: 5 });
    }
    for (const node of [...OTHERS, ...OTHERS]) rig.lead(node);
    return rig;
  }

  it('start over from an empty log if they had acknowledged nothing', () => {
    const rig = interrupted('safe');
    expect(OTHERS.map((node) => isIncomplete(rig, node))).toEqual([false, false]);
    rig.bench.gateway('s3').call({ command: ['set', 'key', 'value'], store: THREE.id });
    rig.wait(100);
    expect(OTHERS.map((node) => entriesOf(rig, node))).toEqual([1, 1]);
  });

  it('wait for the primary if they had acknowledged records', () => {
    const rig = interrupted('safe', true);
    expect(OTHERS.map((node) => isIncomplete(rig, node))).toEqual([true, true]);
  });

  it('wait for the primary of an available store, which may have served alone', () => {
    const rig = interrupted('available');
    expect(OTHERS.map((node) => isIncomplete(rig, node))).toEqual([true, true]);
  });
});
