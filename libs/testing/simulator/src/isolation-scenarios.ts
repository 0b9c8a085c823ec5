/** A primary at ONE loses contact with its replicas, with the coordinators, or with both. */
import { get, increment } from './client-command.js';
import type { ClusterSettings } from './cluster-settings.js';
import type { SimClient } from './sim-client.js';
import type { Scenario, Stage } from './stage.js';

const SETTINGS: Partial<ClusterSettings> = {
  coordinators: 3,
  storageNodes: 3,
  lateStorageNodes: 0,
  gateways: 2,
  partitionCount: 4,
  replicas: 3,
  consistency: 'ONE',
  maxPauseMs: 0,
  hasProductionTiming: true,
  heartbeatMs: 500,
};
const STOP_LIMIT_MS = 2_000;
/** Hosts are quiet after this long without requests. */
const IDLE_MS = 3_000;

export const ISOLATION_SCENARIOS: readonly Scenario[] = [
  ...[3, 2].map((replicas): Scenario => ({
    name: `a-cut-off-primary-of-${replicas}-stops`,
    promise: 'it executes nothing after two seconds, although the coordinator that led is on its side',
    seeds: 3,
    settings: { ...SETTINGS, replicas },
    run: (stage) => {
      const { cluster } = stage;
      const { key, client } = begin(stage);
      cutOff(stage, ['st1', 'gw1', cluster.leader?.name ?? '']);
      cluster.queue.runFor(STOP_LIMIT_MS);
      demandRefusal(stage, client, key);
      cluster.queue.runFor(IDLE_MS);
      stage.demandOk(stage.ask(stage.client('gw2'), increment(key)), 'the write at the majority', 2);
      cluster.network.healAll();
      cluster.queue.runFor(IDLE_MS);
      stage.demandOk(stage.ask(client, get(key)), 'the read after the cut', '2');
    },
  })),
  {
    name: 'a-paused-primary-does-not-resume-alone',
    promise: 'a primary that was replaced during a pause does not execute the write that has waited for it',
    seeds: 3,
    settings: { ...SETTINGS, coordinators: 1 },
    run: (stage) => {
      const { key, client } = begin(stage);
      cutOff(stage, ['st1', 'gw1']);
      stage.cluster.machine('st1').process?.pause(IDLE_MS);
      stage.cluster.queue.runFor(IDLE_MS - 100);
      demandRefusal(stage, client, key);
    },
  },
  ...(
    [
      ['its-replicas', 3, ['co1']],
      ['the-leader', 3, ['st2', 'st3']],
      ['no-other-owner', 1, ['co1', 'st2', 'st3']],
    ] as const
  ).map(([name, replicas, lost]): Scenario => ({
    name: `a-primary-continues-with-${name}`,
    promise: 'no write fails, whether the node was idle or had stalled',
    seeds: 2,
    settings: { ...SETTINGS, coordinators: 1, replicas },
    run: (stage) => {
      const { cluster } = stage;
      const { key, client } = begin(stage);
      cutOff(stage, lost);
      cluster.queue.runFor(IDLE_MS);
      stage.demandOk(stage.ask(client, increment(key)), 'the write at a quiet node', 2);
      cluster.machine('st1').workFor(STOP_LIMIT_MS);
      cluster.queue.runFor(STOP_LIMIT_MS - 100);
      stage.demandOk(stage.ask(client, increment(key)), 'the write after a stall', 3);
    },
  })),
];

/** Returns a counter of st1 that is 1 at all its owners. */
function begin(stage: Stage): { readonly key: string; readonly client: SimClient } {
  stage.form();
  stage.cluster.queue.runFor(1_500);
  const key = stage.keyOf('st1');
  const client = stage.client();
  stage.demandOk(stage.ask(client, increment(key)), 'the first write', 1);
  stage.cluster.queue.runFor(100);
  return { key, client };
}

function cutOff({ cluster }: Stage, side: readonly string[]): void {
  for (const other of cluster.machines.keys()) {
    if (side.includes(other)) continue;
    for (const name of side) {
      cluster.network.block(name, other);
      cluster.network.block(other, name);
    }
  }
}

/** A repeat is in flight at the deadline now and then, so the gateway may not know that the write was refused. */
function demandRefusal(stage: Stage, client: SimClient, key: string): void {
  const { statistics } = stage.cluster.machine('st1').storageNode ?? {};
  const eventsBefore = statistics?.events;
  let outcome: string | undefined;
  client.send([increment(key)], (result) => (outcome = result.outcome));
  stage.cluster.runUntil(() => outcome !== undefined);
  stage.demand(outcome !== undefined && outcome !== 'ok', `the write at the cut-off primary: ${outcome}`);
  stage.demand(statistics?.events === eventsBefore, 'the cut-off primary has executed the write');
}
