/**
 * Scenarios with two releases in one cluster. One coordinator and one storage node run the previous release until they
 * are upgraded.
 */
import { FEATURE_LEVEL, FIRST_FEATURE_LEVEL } from '#libs/control/cluster';
import { flush, get, select, set } from './client-command.js';
import { coordinatorName, storageName } from './cluster-settings.js';
import { laterFormatIn } from './later-formats.js';
import type { SimClient } from './sim-client.js';
import type { Scenario, Stage } from './stage.js';

const NODES = 3;
const KEYS = Array.from({ length: 30 }, (_, i) => `k${i}`);
const LIMIT_MS = 10_000;
/** The formats that must appear once the feature level has been raised. */
const LATER = [`a table of feature level ${FEATURE_LEVEL}`, 'an event record of format 4', 'a command of version 2'];

export const UPGRADE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'two-releases-in-one-cluster',
    promise:
      'a coordinator and a storage node of an earlier release receive only formats that they can read, lead and follow, and keep their data through the upgrade',
    seeds: 9,
    settings: {
      coordinators: 3,
      storageNodes: NODES,
      lateStorageNodes: 0,
      replicas: 3,
      consistency: 'QUORUM',
      storageSync: 'always',
      snapshotEvery: 20,
    },
    run: (stage) => {
      const { cluster, seed } = stage;
      const earlier = [coordinatorName(seed % 3), storageName(Math.floor(seed / 3) % 3)];
      for (const name of earlier) cluster.machine(name).featureLevel = FIRST_FEATURE_LEVEL;
      const received = watchFormats(stage, earlier);
      stage.form();
      const client = stage.client();
      useAll(stage, client, 'first');
      for (let i = 0; i < 3; i++) {
        for (const name of [coordinatorName(i), storageName(i)]) restart(stage, name);
        useAll(stage, client, `after ${i}`);
      }
      stage.demand(received.size === 0, `the earlier release got ${[...received].join(', ')}`);
      for (const name of earlier) {
        cluster.machine(name).featureLevel = FEATURE_LEVEL;
        restart(stage, name);
      }
      stage.demand(
        cluster.runUntil(() => cluster.invariants.durableTable?.featureLevel === FEATURE_LEVEL, LIMIT_MS),
        'the cluster does not use what all members know now',
      );
      cluster.queue.runFor(1_000);
      useAll(stage, client, 'last');
      stage.demand(
        LATER.every((format) => received.has(format)),
        `after its update it got only ${[...received].join(', ')}`,
      );
    },
  },
];

/** Collects the formats beyond the first feature level that these machines receive. */
function watchFormats({ cluster }: Stage, machines: readonly string[]): ReadonlySet<string> {
  const found = new Set<string>();
  cluster.network.onArrival = (passage) => {
    const later = machines.includes(passage.to) ? laterFormatIn(passage, cluster.settings.partitionCount) : undefined;
    if (later !== undefined) found.add(later);
  };
  return found;
}

/** Reads and writes every key, and flushes another database, which uses a later record format. */
function useAll(stage: Stage, client: SimClient, value: string): void {
  for (const key of KEYS) {
    until(stage, `${key} can be read`, () => stage.ask(client, get(key)).outcome === 'ok');
    until(stage, `${key} can be written`, () => stage.ask(client, set(key, value)).outcome === 'ok');
  }
  const other = stage.client();
  stage.demandOk(stage.ask(other, select('5')), 'another database');
  until(stage, 'a database can be flushed', () => stage.ask(other, flush).outcome === 'ok');
  for (const key of KEYS) stage.demandOk(stage.ask(client, get(key)), `read of ${key}`, value);
}

/** Crashes the machine's process, lets other nodes take over, and starts a new process on the same disk. */
function restart(stage: Stage, name: string): void {
  const { cluster } = stage;
  const client = stage.client();
  cluster.crash(name);
  until(stage, 'another coordinator leads', () => cluster.leader !== undefined);
  for (const key of KEYS.slice(0, 10)) {
    until(stage, `${key} can be read without ${name}`, () => stage.ask(client, get(key)).outcome === 'ok');
  }
  cluster.machine(name).start();
  until(stage, `${name} is back`, () => {
    const { coordinator, storageNode } = cluster.machine(name);
    return coordinator?.knowsLeader === true || storageNode?.ready === true;
  });
}

function until(stage: Stage, what: string, condition: () => boolean): void {
  stage.demand(stage.cluster.runUntil(condition, LIMIT_MS), `not in time: ${what}`);
}
