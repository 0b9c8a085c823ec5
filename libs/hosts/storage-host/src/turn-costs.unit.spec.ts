import { mock } from 'node:test';
import { OwnershipNode } from '#libs/durability/ownership';
import { ReplicationLink } from '#libs/durability/replication';
import { consistencyFlags, CONSISTENCY } from '#libs/protocol/wire';
import { PrimaryIntake } from './replication/primary-intake.js';
import { ReplicatedBench } from './replication/replicated-bench.support.spec.js';
import { TurnPipeline } from './turn-pipeline.js';

afterEach(() => mock.restoreAll());

/** Starts three nodes with logs. `count` returns what all of them do for an action. */
function start() {
  const persistence = { sync: 'everysec', segmentBytes: 1024 * 1024, checkpointBytes: 64 * 1024 * 1024 };
  const rig = new ReplicatedBench({ persistence });
  const gateway = rig.bench.gateway('s1');
  gateway.call(['set', 'a', '1']);
  rig.wait(1_000);
  const spies = Object.entries({
    turns: mock.method(TurnPipeline.prototype, 'endTurn'),
    links: mock.method(ReplicationLink.prototype, 'endTurn'),
    intakes: mock.method(PrimaryIntake.prototype, 'endTurn'),
    ticks: mock.method(OwnershipNode.prototype, 'tick'),
  });
  const count = (action) => {
    for (const [, spy] of spies) spy.mock.resetCalls();
    action();
    return Object.fromEntries(spies.map(([name, spy]) => [name, spy.mock.callCount()]));
  };
  return { rig, gateway, count };
}

it('takes one turn for a read, and one at each owner for a write', () => {
  const { gateway, count } = start();
  expect(count(() => gateway.call(['get', 'a']))).toEqual({ turns: 1, links: 0, intakes: 0, ticks: 0 });
  expect(count(() => gateway.call(['set', 'a', '2']))).toMatchObject({ turns: 3, links: 2, ticks: 0 });
});

it('ticks twice a second while it is quiet, keeps its leases, and speeds up with the next request', () => {
  const { rig, gateway, count } = start();
  rig.wait(15_000);
  expect(count(() => rig.wait(20_000))).toMatchObject({ links: 0, ticks: 3 * 40 });
  rig.wait(490);
  expect(gateway.call({ command: ['get', 'a'], flags: consistencyFlags(CONSISTENCY.quorum) })).toEqual(['$1\r\n1\r\n']);
  expect(count(() => rig.wait(1_000)).ticks).toBeGreaterThanOrEqual(20 + 2 * 2);
});

it('removes an expired entry of a quiet node within one sweep', () => {
  const { rig, gateway } = start();
  gateway.call(['set', 'b', '1', 'px', '7130']);
  rig.wait(7_100);
  expect(rig.entries('s1')).toBe(2);
  rig.wait(140);
  expect(rig.entries('s1')).toBe(1);
});
