/** A rolling upgrade from the previous release's feature level to the next one. */
import { OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import { latin1Text } from '#libs/foundation/kernel';
import { FRAME_TYPES } from '#libs/protocol/wire';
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
const EXPIRY = '99999999999999';
/** The magic, the format version and the type. */
const SYNC_HEADER = `HYPC${String.fromCharCode(1, FRAME_TYPES.SYNC)}`;
/** What the messages of {@link popJobs} contain only at the next level: both keys in an attempt, an expiry before a reply, and SYNC. */
const NEW_FORMS = ['{job}a\r\n$6\r\n{job}b', `:${EXPIRY}\r\n*2`, SYNC_HEADER];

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
      const firstLevels = watchNewForms(stage);
      drive(cluster, cluster.rng.fork('pops'), popJobs(load));
      for (const machine of machines) upgrade(stage, machine);
      until(stage, 'every gateway and storage node has the raised level', () =>
        machines.every(({ gateway, storageNode }) => {
          const member = gateway ?? storageNode;
          return member === undefined || member.routing?.table.featureLevel === NEXT_LEVEL;
        }),
      );
      cluster.queue.runFor(STEP_MS);
      until(stage, 'the new forms are in use', () => firstLevels.size === NEW_FORMS.length);
      for (const [form, level] of firstLevels)
        stage.demand(level === NEXT_LEVEL, `${JSON.stringify(form)} was sent at level ${level}`);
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

function* popJobs(load: ClusterLoad): Steps<void> {
  while (load.isOn) {
    yield [
      ['RPUSH', '{job}b', 'x'],
      ['PEXPIREAT', '{job}b', EXPIRY],
      ['BLPOP', '{job}a', '{job}b', '0.1'],
      ['MSET', ...KEYS.flatMap((key) => [`job-${key}`, 'done'])],
    ];
    yield STEP_MS / 2;
  }
}

/** Collects the cluster's level when each of {@link NEW_FORMS} is first sent. */
function watchNewForms({ cluster }: Stage): ReadonlyMap<string, number | undefined> {
  const levels = new Map<string, number | undefined>();
  const { onPublished } = cluster.network;
  cluster.network.onPublished = (from, subject, payload, replyTo) => {
    onPublished?.(from, subject, payload, replyTo);
    const text = latin1Text(payload, 0, payload.length);
    for (const form of NEW_FORMS)
      if (!levels.has(form) && text.includes(form)) levels.set(form, cluster.invariants.durableTable?.featureLevel);
  };
  return levels;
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
