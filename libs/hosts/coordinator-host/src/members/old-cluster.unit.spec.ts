import { mock } from 'node:test';
import { decodeClusterTable, decodeHeartbeat, type Heartbeat, OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import { encodeMessage } from '#libs/control/raft';
import { Coordinators, NAMES, SUBJECTS } from '../group/coordinators.support.spec.js';
import { FeatureLevels } from './feature-levels.js';
import { OldCluster } from './old-cluster.js';

const OLD_LEVEL = 3;
const NAMES_THE_WAY = expect.stringMatching(/"s1" .* nothing was changed: .* stop all nodes/);

/** The folders of a stopped cluster with an old table. It also lists the storage node `dead`, which never returns. */
function stopped(coordinators = NAMES) {
  const world = new Coordinators({ coordinators, expectedStorageNodes: 2 });
  const mocks = [
    mock.method(FeatureLevels.prototype, 'foundingLevel', () => OLD_LEVEL),
    mock.method(FeatureLevels.prototype, 'tick', () => undefined),
    mock.method(OldCluster.prototype, 'onHeartbeat', () => undefined),
  ];
  for (const nodeId of coordinators) world.start(nodeId);
  for (let round = 0; round < 20; round++) for (const nodeId of ['s1', 'dead']) world.run(100, { nodeId });
  const before = world.host('c1').agreed;
  for (const nodeId of coordinators) world.cut(nodeId, true);
  for (const nodeId of coordinators) world.kill(nodeId);
  for (const each of mocks) each.mock.restore();
  expect([before.table?.featureLevel, before.table?.nodes.length]).toEqual([OLD_LEVEL, coordinators.length + 2]);
  return { world, before };
}

const nodeOf = (world: Coordinators, id: string) =>
  world.leader?.agreed.table?.nodes.find(({ nodeId }) => nodeId === id);

const publishedLevels = (world: Coordinators): number[] =>
  world.network.payloadsOf(SUBJECTS.table).map((bytes) => decodeClusterTable(bytes).featureLevel);

describe.each([[['c1']], [NAMES]])('the coordinators %j with an old table', (coordinators) => {
  it('raise it before they admit or publish anything, without waiting for a dead member', () => {
    const { world, before } = stopped(coordinators);
    world.storageNode = { ...world.storageNode, incarnation: 8, keptClusterId: before.table?.clusterId };
    for (const nodeId of coordinators) world.start(nodeId);
    world.run(1500);
    expect(coordinators.map((nodeId) => world.tableBytes(nodeId))).toEqual(coordinators.map(() => 0));
    world.until(() => nodeOf(world, 's1')?.incarnation === 8);
    const [first] = world.events('c1').filter(({ index }) => index > before.eventIndex);
    expect(first).toMatchObject({ name: 'FeatureLevelRaised', fields: { level: String(OLDEST_FEATURE_LEVEL) } });
    expect(Math.min(...publishedLevels(world))).toBe(OLDEST_FEATURE_LEVEL);
    world.until(() => nodeOf(world, 'dead')?.status === 'down');
    expect([world.failures, world.leader?.strayBatches]).toEqual([[], 0]);
  });

  it.each<[string, Partial<Heartbeat>]>([
    ['an older release', { featureLevel: OLD_LEVEL }],
    ['the previous release with that table', { tableVersion: 2 }],
  ])('change nothing while a member of %s runs', (_, member) => {
    const { world, before } = stopped(coordinators);
    for (const nodeId of coordinators) world.start(nodeId);
    world.run(10_000, member);
    expect(world.failures).toContainEqual(NAMES_THE_WAY);
    for (const nodeId of coordinators) expect(world.host(nodeId).agreed.eventIndex).toBe(before.eventIndex);
  });
});

it('does not count the time without a bus as listening', () => {
  const { world, before } = stopped(['c1']);
  world.start('c1');
  world.cut('c1', true);
  world.run(10_000);
  world.cut('c1', false);
  world.run(1000, { featureLevel: OLD_LEVEL });
  expect([world.failures, world.host('c1').agreed.eventIndex]).toEqual([[NAMES_THE_WAY], before.eventIndex]);
});

it('raises the table of a standalone server at once', () => {
  const { world } = stopped(['c1']);
  world.start('c1', { isStandalone: true });
  world.run(20);
  expect(world.table('c1').featureLevel).toBeGreaterThanOrEqual(OLDEST_FEATURE_LEVEL);
});

it('ends a new coordinator whose peer of an older release leads', () => {
  const world = new Coordinators();
  world.start('c2');
  const raft = { raftId: 5, term: 1, isLeader: true, coordinators: NAMES };
  world.run(10, { role: 'coordinator', featureLevel: OLD_LEVEL, clusterId: 'old', raft });
  expect(world.failures).toEqual([NAMES_THE_WAY]);
});

it('accepts no invitation to a group before a heartbeat has shown the release of its leader', () => {
  const world = new Coordinators();
  const host = world.start('c2');
  const to = decodeHeartbeat(world.network.payloadsOf(SUBJECTS.heartbeat)[0]).raft!.raftId;
  const invite = (): void => {
    const message = { type: 'heartbeat', from: 5, to, term: 1, commit: 0, round: 0, tick: 0 } as const;
    world.network.bus().publish(SUBJECTS.raft(to), encodeMessage('group', message));
    world.run(10);
  };
  invite();
  expect(host.raft).toBeUndefined();
  const raft = { raftId: 5, term: 1, isLeader: true, coordinators: NAMES };
  world.run(10, { role: 'coordinator', clusterId: 'group', raft });
  invite();
  expect(host.raft).toBeDefined();
});

it('only refuses an older member once the table is raised, also after a restart', () => {
  const world = new Coordinators().formed();
  world.storageNode = { ...world.storageNode, nodeId: 'late', featureLevel: OLD_LEVEL, tableVersion: 1 };
  for (const nodeId of NAMES) world.kill(nodeId);
  for (const nodeId of NAMES) world.start(nodeId);
  world.run(5000);
  expect([world.failures, world.leader?.member('late')]).toEqual([[], undefined]);
  expect(world.leader?.counters.refusedHeartbeats).toBeGreaterThan(0);
});

it('forms no cluster with an older member', () => {
  const world = new Coordinators({ coordinators: ['c1'] });
  world.start('c1');
  world.run(5000, { featureLevel: OLD_LEVEL });
  expect(world.host('c1').agreed.table).toBeUndefined();
  expect(world.logOf('c1').matching(/refused: .* stop all nodes/).length).toBeGreaterThan(0);
});
