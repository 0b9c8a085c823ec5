/** A rolling upgrade from the previous release's feature level to the next one. */
import { OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import { get, set } from './client-command.js';
import { ClusterLoad } from './cluster/cluster-load.js';
import type { MachineRole, SimMachine } from './sim-machine.js';
import type { Scenario, Stage } from './stage.js';
import { drive, repeat, type Steps } from './transactions/stepped-client.js';

const NEXT_LEVEL = OLDEST_FEATURE_LEVEL + 1;
const ROLES: readonly MachineRole[] = ['coordinator', 'storage-node', 'gateway'];
const KEYS = Array.from({ length: 10 }, (_, i) => `kept${i}`);
const CLIENTS = 2;
const LIMIT_MS = 10_000;
/** Long enough for the coordinators to notice that a machine has gone or returned. */
const STEP_MS = 1_000;

export const UPGRADE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'two-releases-in-one-cluster',
    promise:
      'machines are upgraded one by one under load and keep their data, and the feature level rises only after the last',
    seeds: 9,
    settings: {
      coordinators: 3,
      gateways: 2,
      storageNodes: 3,
      lateStorageNodes: 0,
      replicas: 3,
      consistency: 'QUORUM',
      storageSync: 'always',
      snapshotEvery: 20,
    },
    run: (stage) => {
      const { cluster, seed } = stage;
      // The seed chooses the role that comes last.
      const machines = ROLES.flatMap((_, i) => cluster.of(ROLES[(seed + i) % ROLES.length]));
      for (const machine of machines) machine.featureLevel = OLDEST_FEATURE_LEVEL;
      stage.form();
      const writer = stage.client();
      for (const key of KEYS)
        until(stage, `${key} can be written`, () => stage.ask(writer, set(key, key)).outcome === 'ok');
      drive(cluster, cluster.rng.fork('feed'), turnOnFeed());
      until(stage, 'the feed is on', () => cluster.invariants.durableTable?.stores[0].changes === 'values');
      const load = new ClusterLoad(cluster, cluster.rng.fork('load'));
      load.start(CLIENTS);
      for (const machine of machines) upgrade(stage, machine);
      until(stage, 'every gateway and storage node has the raised level', () =>
        machines.every(({ gateway, storageNode }) => {
          const member = gateway ?? storageNode;
          return member === undefined || member.routing?.table.featureLevel === NEXT_LEVEL;
        }),
      );
      cluster.queue.runFor(STEP_MS);
      load.isOn = false;
      until(stage, 'the load has all its replies', () => load.unanswered === undefined);
      const reader = stage.client();
      for (const key of KEYS) stage.demandOk(stage.ask(reader, get(key)), `read of ${key}`, key);
    },
  },
];

function* turnOnFeed(): Steps<void> {
  yield* repeat([['STORE', 'ALTER', 'default', 'CHANGES', 'values']]);
}

/** Crashes the machine's process, and starts one of the next level on the same disk. */
function upgrade(stage: Stage, machine: SimMachine): void {
  const { cluster } = stage;
  cluster.crash(machine.name);
  cluster.queue.runFor(STEP_MS);
  const level = cluster.invariants.durableTable?.featureLevel;
  stage.demand(level === OLDEST_FEATURE_LEVEL, `the level is ${level} before the upgrade of ${machine.name}`);
  machine.featureLevel = NEXT_LEVEL;
  machine.start();
  until(stage, `${machine.name} is back`, () => {
    const { coordinator, storageNode, gateway } = machine;
    return coordinator?.knowsLeader === true || (storageNode ?? gateway)?.ready === true;
  });
  cluster.queue.runFor(STEP_MS);
}

function until(stage: Stage, what: string, condition: () => boolean): void {
  stage.demand(stage.cluster.runUntil(condition, LIMIT_MS), `not in time: ${what}`);
}
