// Replicas of durable stores and storage nodes without persistence.
import { NO_STATS, storeFromPreset } from '#libs/control/cluster';
import { ReplicatingWorld } from './replicating-nodes.support.spec.js';

const NUMBERS = { logBytes: 0, checkpointBytes: 0, savedAtMs: 0, unsavedChanges: 0, saves: 0, lastSaveMs: 0 };
const VOLATILE = {
  ...NO_STATS,
  details: {
    ...NUMBERS,
    isLogging: false,
    isSaving: false,
    lastSaveFailed: false,
    served: [],
    databaseExpiringKeys: [],
    databaseExpiringHashes: [],
    servedSequences: 0,
    trackedKeys: 0,
    trackedItems: 0,
  },
};

/** The nodes whose ids start with `v` have no persistence. */
function join(world: ReplicatingWorld, ...ids: string[]): void {
  for (const id of ids) world.add(id).stats = id.startsWith('v') ? VOLATILE : NO_STATS;
  world.run(30_000);
}

function formed(durable: boolean, ...ids: string[]): ReplicatingWorld {
  const world = new ReplicatingWorld(3, [], {
    partitionCount: 8,
    replaceAfterMs: 10_000,
    expectedStorageNodes: ids.length,
    stores: [storeFromPreset('general', { name: 'default', replicas: 3, durable })],
  });
  join(world, ...ids);
  return world;
}

function restart(world: ReplicatingWorld, nodeId: string, stats: typeof NO_STATS): void {
  world.node(nodeId).stats = stats;
  world.node(nodeId).restart();
  world.run(30_000);
}

describe('a storage node without persistence', () => {
  it('gets its share if no store is durable', () => {
    const world = formed(false, 'a', 'b', 'c');
    join(world, 'v');
    expect(world.replicaCount()).toEqual({ a: 6, b: 6, c: 6, v: 6 });
  });

  it('gets no replica of a durable store until it restarts with persistence', () => {
    const world = formed(true, 'a', 'b', 'c');
    join(world, 'v');
    expect(world.replicaCount()).toEqual({ a: 8, b: 8, c: 8 });
    restart(world, 'v', NO_STATS);
    expect(world.replicaCount()).toEqual({ a: 6, b: 6, c: 6, v: 6 });
  });

  it('does not replace a lost node, or keep another node from doing so', () => {
    const world = formed(true, 'a', 'b', 'c');
    world.node('c').kill();
    join(world, 'v');
    expect(world.replicaCount().v).toBeUndefined();
    join(world, 'd');
    expect(world.replicaCount()).toEqual({ a: 8, b: 8, d: 8 });
  });

  it('keeps the replicas that it has until other nodes can take them', () => {
    const world = formed(true, 'a', 'b', 'c');
    restart(world, 'c', VOLATILE);
    expect(world.replicaCount()).toEqual({ a: 8, b: 8, c: 8 });
    join(world, 'd');
    expect(world.replicaCount()).toEqual({ a: 8, b: 8, d: 8 });
  });

  it('adds none to the replicas that it has', () => {
    const world = formed(true, 'a', 'b', 'c', 'd');
    restart(world, 'c', VOLATILE);
    const before = world.replicaCount().c ?? 0;
    world.node('d').kill();
    world.run(30_000);
    expect(world.replicaCount().c ?? 0).toBe(before);
  });

  it('gets no replica when a cluster with a durable store is formed', () => {
    const world = formed(true, 'a', 'b', 'v');
    expect(world.replicaCount()).toEqual({ a: 8, b: 8 });
    expect(world.isSettled).toBe(true);
  });

  it('cannot form such a cluster alone', () => {
    const world = formed(true, 'v');
    expect(() => world.table).toThrow('no table');
    expect(JSON.stringify(world.logger)).toContain('persistence is off on v');
    join(world, 'a');
    expect(world.replicaCount()).toEqual({ a: 8 });
  });
});
