import { OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import { encodeMessage } from '#libs/control/raft';
import { FRAME_HEADER_BYTES } from '#libs/protocol/wire';
import { Coordinators, NAMES, SUBJECTS } from '../group/coordinators.support.spec.js';

const NEXT_LEVEL = OLDEST_FEATURE_LEVEL + 1;
const LATER = { featureLevel: NEXT_LEVEL };
const EARLIER = { featureLevel: OLDEST_FEATURE_LEVEL };

/** Three coordinators, of which c3 runs an earlier release. */
function mixed(): Coordinators {
  const world = new Coordinators(LATER);
  world.start('c1');
  world.start('c2');
  world.start('c3', EARLIER);
  world.until(() => NAMES.every((nodeId) => world.host(nodeId).clusterTable()?.nodes.length === 4));
  world.run(2000);
  return world;
}

const levels = (world: Coordinators): unknown[] =>
  NAMES.map((nodeId) => world.host(nodeId).clusterTable()?.featureLevel);

describe('a Raft message of a later version', () => {
  it('is dropped, and logged once with both versions', () => {
    const world = new Coordinators(LATER).formed();
    const { raftId } = world.table('c2').nodes.find(({ nodeId }) => nodeId === 'c2')!;
    const bytes = encodeMessage('x', { type: 'timeout-now', from: 1, to: raftId!, term: 1 }).with(
      FRAME_HEADER_BYTES,
      2,
    );
    const bus = world.network.bus();
    for (let i = 0; i < 3; i++) bus.publish(SUBJECTS.raft(raftId!), bytes);
    world.network.settle();
    const logged = world
      .logOf('c2')
      .matching(/dropped: a Raft message has format version 2, and this release reads 1: start/);
    expect(logged).toHaveLength(1);
    expect(world.failures).toEqual([]);
  });
});

describe('the feature level of a cluster', () => {
  it('is the highest that all members support, once they have sent heartbeats', () => {
    const world = new Coordinators(LATER).formed();
    world.run(2000);
    expect(levels(world)).toEqual(NAMES.map(() => NEXT_LEVEL));
    expect(world.events('c3').map(({ name }) => name)).toContain('FeatureLevelRaised');
  });

  it('is the highest in the first table that any coordinator has', () => {
    const world = new Coordinators(LATER);
    for (const nodeId of NAMES) world.start(nodeId);
    world.until(() => levels(world).some((level) => level !== undefined));
    expect(levels(world)).not.toContain(OLDEST_FEATURE_LEVEL);
  });

  it('stays while one coordinator runs an earlier release, even if it is down, and rises after its upgrade', () => {
    const world = mixed();
    const expectEarlier = (...running: string[]): void => {
      for (const nodeId of running) {
        expect(world.table(nodeId).featureLevel).toBe(OLDEST_FEATURE_LEVEL);
      }
    };
    expectEarlier(...NAMES);
    expect(
      world.logOf('c1').matching(new RegExp(`stays at feature level ${OLDEST_FEATURE_LEVEL}`)).length,
    ).toBeGreaterThan(0);
    // The next leader has never received a heartbeat from c3.
    world.kill('c3');
    world.kill('c1');
    world.start('c1');
    world.until(() => world.leader !== undefined);
    world.run(5000);
    expectEarlier('c1', 'c2');
    world.start('c3');
    world.until(() => levels(world).every((level) => level === NEXT_LEVEL));
    expect(world.failures).toEqual([]);
  });

  it('starts at the level of a coordinator that has stopped, because it may return', () => {
    const world = new Coordinators({ ...LATER, formationDelayMs: 100 });
    for (const nodeId of NAMES) world.start(nodeId, nodeId === 'c3' ? EARLIER : {});
    world.run(3000, { state: 'starting' });
    world.kill('c3');
    world.run(4000, { state: 'starting' });
    world.until(() => world.leader?.clusterTable() !== undefined);
    expect(world.leader?.clusterTable()).toMatchObject(EARLIER);
  });

  it('keeps out members that do not support it, and sends them the reason', () => {
    const world = new Coordinators(LATER).formed();
    world.run(2000);
    world.kill('c3');
    world.start('c3', EARLIER);
    world.run(2000);
    const refusal = new RegExp(
      `refuses this coordinator: it works at feature level ${OLDEST_FEATURE_LEVEL} at most, and the cluster at ${NEXT_LEVEL}: start the release`,
    );
    expect(world.logOf('c3').matching(refusal).length).toBeGreaterThan(0);
  });
});
