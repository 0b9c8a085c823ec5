/**
 * Storage nodes that restart without a saved table. A node that never had one has lost nothing, but any other node has
 * lost data.
 */
import { sharesOf } from '#libs/control/cluster';
import { subjectsOf } from '#libs/protocol/wire';
import { set } from './client-command.js';
import { CLUSTER_NAME, type ClusterSettings, DOWN_AFTER_MS } from './cluster-settings.js';
import type { Scenario, Stage } from './stage.js';

const subjects = subjectsOf(CLUSTER_NAME);
const NODE = 'st1';
const SETTINGS: Partial<ClusterSettings> = { storageNodes: 3, lateStorageNodes: 0, storageSync: 'always' };

export const FOLDER_SCENARIOS: readonly Scenario[] = [
  {
    name: 'death-before-the-first-table',
    promise: 'a storage node that died before it received its partition assignment rejoins the cluster',
    seeds: 6,
    settings: SETTINGS,
    run: (stage) => {
      const { cluster, seed } = stage;
      crashBeforeFirstTable(stage);
      // In between, start processes whose messages never reach the cluster.
      for (let i = 0; i < seed % 3; i++) {
        cluster.network.interfere = ({ from }) => (from === NODE ? { drop: true } : undefined);
        cluster.machine(NODE).start();
        cluster.queue.runFor(DOWN_AFTER_MS);
        cluster.crash(NODE, 'lost');
      }
      stage.demand(rejoins(stage), 'it is not taken back');
      const client = stage.client();
      const key = stage.keyOf(NODE);
      stage.demand(
        cluster.runUntil(() => stage.ask(client, set(key, 'v')).outcome === 'ok'),
        'it takes no writes',
      );
    },
  },
  {
    name: 'an-emptied-folder-is-refused-at-every-start',
    promise: 'a storage node that has lost its folder is not accepted as new after a second start',
    seeds: 2,
    settings: SETTINGS,
    run: (stage) => {
      const { cluster } = stage;
      stage.form();
      cluster.crash(NODE);
      cluster.machine(NODE).storage.files.clear();
      stage.demand(!rejoins(stage), 'it is taken back');
      cluster.crash(NODE);
      stage.demand(!rejoins(stage), 'it is taken back at its second start');
    },
  },
];

/** Founds the cluster with the node, which loses power before it has received any table. */
function crashBeforeFirstTable(stage: Stage): void {
  const { cluster } = stage;
  cluster.network.interfere = ({ from, to, subject }) => {
    // The node becomes ready only after a reply, which is empty until the cluster is formed.
    const isLateRequest =
      from === NODE && subject === subjects.tableRequest && cluster.invariants.durableTable !== undefined;
    const isTable = to === NODE ? subject === subjects.table : isLateRequest;
    return isTable ? { drop: true } : undefined;
  };
  cluster.startAll();
  const hasShares = (): boolean => {
    const table = cluster.invariants.durableTable;
    return table !== undefined && sharesOf(table, NODE) > 0;
  };
  stage.demand(cluster.runUntil(hasShares), 'it was given no partitions');
  stage.demand(cluster.machine(NODE).storageNode?.routing === undefined, 'it has received a table');
  cluster.crash(NODE, 'lost');
}

/** Starts the node on a healthy network, and returns whether it becomes a member. */
function rejoins({ cluster }: Stage): boolean {
  const machine = cluster.machine(NODE);
  cluster.network.interfere = undefined;
  machine.start();
  return cluster.runUntil(() => machine.storageNode?.ready === true && cluster.isReady, 5 * DOWN_AFTER_MS);
}
