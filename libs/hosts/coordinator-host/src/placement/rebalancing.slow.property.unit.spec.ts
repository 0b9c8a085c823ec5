import fc from 'fast-check';
import { NO_NODE, storeFromPreset, type ClusterTable } from '#libs/control/cluster';
import { analyse, plannedOwners } from '#libs/control/ring';
import { ReplicatingWorld } from './replicating-nodes.support.spec.js';

const PARTITIONS = 16;
const FIRST = ['s1', 's2', 's3', 's4'];
const MOVES = 4;
/** Timeouts are shorter than the defaults, to keep the runs short. */
const OPTIONS = { partitionCount: PARTITIONS, maxConcurrentMoves: MOVES, replaceAfterMs: 8_000, forgetAfterMs: 9_000 };

type Operation =
  | { readonly type: 'kill' | 'restart' | 'cut' | 'reconnect' | 'drain' | 'undrain'; readonly node: number }
  | { readonly type: 'join' | 'factor' | 'fail' | 'heal' | 'transfer'; readonly node: number };

const operation = fc.record({
  type: fc.constantFrom<Operation['type'][]>(
    ...([
      'kill',
      'restart',
      'cut',
      'reconnect',
      'drain',
      'undrain',
      'join',
      'factor',
      'fail',
      'heal',
      'transfer',
    ] as const),
  ),
  node: fc.nat(5),
  waitMs: fc.constantFrom(100, 700, 4_000, 12_000),
});

function carryOut(world: ReplicatingWorld, { type, node }: Operation): void {
  const ids = [...world.nodes.keys()];
  const nodeId = ids[node % ids.length];
  const target = world.node(nodeId);
  if (type === 'join' && ids.length < 6) world.add(`s${ids.length + 1}`);
  else if (type === 'kill') target.kill();
  else if (type === 'restart') target.restart();
  else if (type === 'cut') target.isCutOff = true;
  else if (type === 'reconnect') target.reconnect();
  else if (type === 'drain') world.change({ type: 'DrainNode', nodeId });
  else if (type === 'undrain') world.change({ type: 'UndrainNode', nodeId });
  else if (type === 'factor') {
    world.change({ type: 'DropStore', name: 'more' });
    const definition = storeFromPreset('general', { name: 'more', replicas: 1 + (node % 3) });
    world.change({ type: 'CreateStore', definition });
  } else if (type === 'fail') target.failing.set(node, 'no-tail');
  else if (type === 'heal') target.failing.clear();
  else if (type === 'transfer') world.change({ type: 'MovePrimary', partition: node, target: nodeId });
}

/** Brings all nodes back, and ends all failures and drains. */
function heal(world: ReplicatingWorld): void {
  for (const node of world.nodes.values()) {
    node.failing.clear();
    if (!node.isAlive) node.restart();
    if (node.isCutOff) node.reconnect();
  }
  world.run(2_000);
  for (const nodeId of world.nodes.keys()) world.change({ type: 'UndrainNode', nodeId });
}

function expectNext(table: ClusterTable, before: ClusterTable | undefined): void {
  const idsOf = ({ nodes }: ClusterTable, indexes: readonly number[]): string[] => indexes.map((i) => nodes[i].nodeId);
  const moving = table.partitions.filter(({ movingTo }) => movingTo !== NO_NODE).length;
  // Manually requested moves do not count towards the limit.
  expect(moving).toBeLessThanOrEqual(MOVES + 6);
  table.partitions.forEach((now, number) => {
    expect(new Set(now.owners).size).toBe(now.owners.length);
    expect(now.owners).toContain(now.primary);
    const was = before?.partitions[number];
    if (was === undefined || before === undefined) return;
    expect(now.epoch).toBeGreaterThanOrEqual(was.epoch);
    const isSame = idsOf(table, now.owners).join() === idsOf(before, was.owners).join();
    const isSamePrimary = idsOf(table, [now.primary])[0] === idsOf(before, [was.primary])[0];
    if (!isSame || !isSamePrimary) expect(now.epoch).toBeGreaterThan(was.epoch);
    if (!isSame) expect(was.outgoing).toEqual([]);
  });
}

/** Returns true if replicas and primaries are balanced, and every primary has a replica of every store. */
function isEven(table: ClusterTable): boolean {
  const leaders = Math.min(...table.stores.map(({ replicas }) => replicas));
  const nodes = table.nodes
    .filter(({ role }) => role === 'storage-node')
    .map(({ nodeId, weight, zone }) => ({ id: nodeId, weight, zone }));
  const { nodes: loads } = analyse(plannedOwners(table), nodes);
  const near = (load: number, share: number): boolean => Math.abs(load - share) <= Math.max(1, 0.1 * share);
  return (
    table.partitions.every(({ owners, primary }) => owners.indexOf(primary) < leaders) &&
    loads.every(
      ({ partitions, share, primaries }) => near(partitions, share) && near(primaries, PARTITIONS / nodes.length),
    )
  );
}

describe('any history of a cluster with several replicas', () => {
  it('keeps its owner lists valid, and reaches the placement with all replicas once faults stop', () => {
    fc.assert(
      fc.property(
        fc.array(operation, { minLength: 3, maxLength: 12 }),
        fc.constantFrom(1, 2, 3),
        (operations, replicas) => {
          const world = new ReplicatingWorld(replicas, FIRST, OPTIONS);
          world.onTable = expectNext;
          for (const each of operations) {
            carryOut(world, each);
            world.run(each.waitMs);
          }
          heal(world);
          const replicaCount = (): number =>
            Math.min(Math.max(...world.table.stores.map((store) => store.replicas)), world.nodes.size);
          world.runUntil(
            () =>
              world.isSettled &&
              world.table.partitions.every(({ owners }) => owners.length === replicaCount()) &&
              isEven(world.table),
            300_000,
          );
        },
      ),
      { numRuns: 12, seed: 20_261_120 },
    );
  });
});
