import { HealthStage } from './health-stage.support.spec.js';

const CAUGHT_UP = 'caught up';
const NODES = ['st1', 'st2', 'st3'];
const LAGGING = expect.stringMatching(/has not caught up in \d+ of its partitions/);

function verdictOf({ cluster }: HealthStage, name: string): string | undefined {
  const { process, storageNode } = cluster.machine(name);
  const verdicts: string[] = [];
  process?.enter(() => storageNode?.whyBehind((reason) => verdicts.push(reason ?? CAUGHT_UP)));
  cluster.runUntil(() => verdicts.length > 0);
  expect(verdicts).toHaveLength(1);
  return verdicts[0];
}

const verdictsOf = (stage: HealthStage, names = NODES) => names.map((name) => verdictOf(stage, name));

function dropMessages({ cluster }: HealthStage, receiver: string, subjectPart: string): void {
  cluster.network.interfere = ({ to, subject }) => ({ drop: to === receiver && subject.includes(subjectPart) });
}

describe('the catch-up check of a storage node', () => {
  it.each([1, 3])('passes under writes with %i replicas', (replicas) => {
    const stage = new HealthStage({ replicas, coordinators: 3 });
    stage.write();
    for (let round = 0; round < 4; round++) {
      stage.run(300);
      expect(verdictsOf(stage)).toEqual([CAUGHT_UP, CAUGHT_UP, CAUGHT_UP]);
    }
  });

  it.each([1, 2, 3])('fails from a restart until the missed writes have arrived, with seed %i', (seed) => {
    const stage = new HealthStage({}, seed);
    const machine = stage.cluster.machine('st3');
    stage.cluster.drainAndStop('st3');
    expect(stage.cluster.runUntil(() => !machine.isUp)).toBe(true);
    stage.write();
    stage.run(2000 + 130 * seed);
    expect(verdictsOf(stage, ['st1', 'st2'])).toEqual([CAUGHT_UP, CAUGHT_UP]);
    dropMessages(stage, 'st3', '.rep.');
    machine.start();
    expect(stage.cluster.runUntil(() => machine.storageNode?.ready === true)).toBe(true);
    for (let round = 0; round < 40; round++) {
      expect(verdictOf(stage, 'st3')).toEqual(LAGGING);
      stage.cluster.queue.runFor(50);
    }
    expect(verdictsOf(stage, ['st1', 'st2'])).toEqual([CAUGHT_UP, CAUGHT_UP]);
    stage.cluster.network.interfere = undefined;
    stage.run(4000);
    expect(verdictsOf(stage)).toEqual([CAUGHT_UP, CAUGHT_UP, CAUGHT_UP]);
  });

  it('fails while the log of the node refuses writes', () => {
    const stage = new HealthStage();
    stage.cluster.machine('st3').storage.faults = (operation) => (operation === 'append' ? 'no-space' : undefined);
    stage.write();
    stage.run(1000);
    expect(verdictOf(stage, 'st3')).toContain('MISCONF');
  });

  it('needs a leading coordinator, but not all coordinators', () => {
    const stage = new HealthStage({ coordinators: 3 });
    stage.run(2000);
    stage.cluster.crash(stage.cluster.leader?.name ?? '');
    stage.run(4000);
    expect(verdictOf(stage, 'st1')).toBe(CAUGHT_UP);
    stage.cluster.crash(stage.cluster.leader?.name ?? '');
    stage.run(4000);
    expect(verdictOf(stage, 'st1')).toContain('no leading coordinator');
  });
});

describe('the catch-up check of a coordinator', () => {
  function stageWithFollower() {
    const stage = new HealthStage({ coordinators: 3 });
    stage.run(2000);
    const all = stage.cluster.of('coordinator');
    const reasons = () => all.map(({ coordinator }) => coordinator?.whyBehind ?? CAUGHT_UP);
    expect(reasons()).toEqual([CAUGHT_UP, CAUGHT_UP, CAUGHT_UP]);
    return { stage, reasons, follower: all.filter((machine) => machine !== stage.cluster.leader)[0] };
  }

  it('passes after a restart only with the changes that the coordinator missed', () => {
    const { stage, follower } = stageWithFollower();
    stage.cluster.crash(follower.name);
    stage.send(['STORE', 'CREATE', 'missed']);
    stage.run(1000);
    follower.start();
    let wasReadyEarly = false;
    const hasCaughtUp = (): boolean => {
      const { coordinator } = follower;
      if (coordinator === undefined || coordinator.trouble !== undefined) return false;
      wasReadyEarly ||= coordinator.whyBehind !== undefined;
      return coordinator.whyBehind === undefined;
    };
    expect(stage.cluster.runUntil(hasCaughtUp)).toBe(true);
    expect(wasReadyEarly).toBe(true);
    expect(follower.coordinator?.clusterTable()?.stores.map(({ name }) => name)).toContain('missed');
  });

  it('fails while the disk of a follower keeps it behind the leader', () => {
    const { stage, reasons, follower } = stageWithFollower();
    const { delayMs } = follower.storage;
    follower.storage.delayMs = () => 3000;
    stage.send(['STORE', 'CREATE', 'first']);
    stage.run(2000);
    expect(follower.coordinator?.whyBehind).toMatch(/has version \d+ of the cluster table/);
    follower.storage.delayMs = delayMs;
    stage.run(10_000);
    expect(reasons()).toEqual([CAUGHT_UP, CAUGHT_UP, CAUGHT_UP]);
  });

  it('passes on all coordinators after they have restarted at once', () => {
    const { stage, reasons } = stageWithFollower();
    const all = [...stage.cluster.of('coordinator'), ...NODES.map((name) => stage.cluster.machine(name))];
    for (const { name } of all) stage.cluster.crash(name);
    for (const machine of all) machine.start();
    stage.run(10_000);
    expect([...reasons(), ...verdictsOf(stage)]).toEqual(Array(6).fill(CAUGHT_UP));
  });
});
