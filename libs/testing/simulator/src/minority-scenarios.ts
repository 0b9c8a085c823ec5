/** An `available` store is taken over by an owner that lacks writes which were acknowledged at QUORUM. */
import { type ClientCommand, get, set } from './client-command.js';
import type { ClusterSettings } from './cluster-settings.js';
import type { Scenario, Stage } from './stage.js';

const KEYS = Array.from({ length: 24 }, (_, i) => `k${i}`);
const SETTINGS: Partial<ClusterSettings> = {
  storageNodes: 3,
  lateStorageNodes: 0,
  partitionCount: 4,
  replicas: 3,
  consistency: 'ONE',
  storageSync: 'everysec',
};
/** `cluster.lost_after_ms`. */
const LOST_AFTER_MS = 15_000;
/** Longer than a promotion, a snapshot transfer and a handback together. */
const SETTLE_MS = 4_000;

export const MINORITY_SCENARIOS: readonly Scenario[] = [
  {
    name: 'quorum-writes-return-after-a-takeover-alone',
    promise: 'writes that only the absent majority had are resolved like any others when it returns',
    seeds: 1,
    settings: SETTINGS,
    run: (stage) => {
      const { cluster } = stage;
      form(stage);
      writeWithoutThird(stage);
      for (const name of ['st1', 'st2']) cluster.machine(name).process?.pause(LOST_AFTER_MS + SETTLE_MS);
      cluster.machine('st3').start();
      cluster.queue.runFor(LOST_AFTER_MS + SETTLE_MS / 2);
      demandTakeover(stage);
      demandValues(stage);
    },
  },
];

/** The history is not told of these commands: it would judge them by the store's level, which is ONE. */
function atQuorum({ words }: ClientCommand): ClientCommand {
  return { words: ['CONSISTENCY', 'QUORUM', ...words], steps: [] };
}

/** Returns once every node has the start of each partition's first epoch. */
function form(stage: Stage): void {
  stage.form();
  stage.cluster.queue.runFor(1_500);
}

function writeWithoutThird(stage: Stage): void {
  const client = stage.client();
  stage.cluster.crash('st3');
  for (const key of KEYS) {
    const isWritten = (): boolean => stage.ask(client, atQuorum(set(key, key))).outcome === 'ok';
    stage.demand(stage.cluster.runUntil(isWritten), `${key} cannot be written`);
  }
}

/** Every partition is served, and without the writes. */
function demandTakeover(stage: Stage): void {
  const client = stage.client();
  for (const key of KEYS) stage.demandOk(stage.ask(client, { ...get(key), steps: [] }), `read of ${key}`, null);
}

function demandValues(stage: Stage): void {
  const client = stage.client();
  stage.cluster.queue.runFor(SETTLE_MS);
  for (const key of KEYS) stage.demandOk(stage.ask(client, atQuorum(get(key))), `read of ${key}`, key);
}
