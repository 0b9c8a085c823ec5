/** Scenarios under memory pressure. */
import { append, type CommandResult, get, increment, set } from './client-command.js';
import type { Scenario, Stage } from './stage.js';

const FILLERS = 1_500;
const RETURN_MS = 1_500;
const VALUE = 'x'.repeat(300);

export const MEMORY_SCENARIOS: readonly Scenario[] = [
  {
    name: 'full-store-evicts',
    promise:
      'a full store accepts every write, removes only the keys that its events name, and stays within its memory limit',
    seeds: 3,
    settings: { nodeBytes: 160 * 1024 },
    run: (stage) => {
      stage.form();
      fill(stage, 0);
      stage.demand(stage.cluster.evictions > FILLERS / 4, `${stage.cluster.evictions} evictions`);
    },
  },
  {
    name: 'full-nodes-hand-over-partitions',
    promise: 'a node that joins full nodes takes over partitions, and eviction continues',
    seeds: 3,
    settings: { nodeBytes: 160 * 1024 },
    run: (stage) => {
      const { cluster } = stage;
      stage.form();
      fill(stage, 0);
      const before = cluster.evictions;
      cluster.machine('st3').start();
      fill(stage, FILLERS);
      stage.demand(cluster.evictions > before, 'nothing was evicted');
      stage.demand(
        cluster.runUntil(() => cluster.moves > 3),
        'no partitions moved',
      );
    },
  },
];

export const FULL_DEFAULT_STORE: Scenario = {
  name: 'full-default-store-keeps-its-keys',
  promise: 'a full store that was created with no option refuses writes, and loses none when its nodes restart in turn',
  seeds: 2,
  settings: {
    nodeBytes: 256 * 1024,
    lateStorageNodes: 0,
    replicas: 3,
    consistency: 'QUORUM',
    storageSync: 'everysec',
  },
  run: (stage) => {
    const { cluster } = stage;
    stage.form();
    const client = stage.client();
    let stored = 0;
    while (
      stored < FILLERS &&
      stage.submit(client, set(`filler${stored}`, `${VALUE}${stored}`)).wait().outcome === 'ok'
    )
      stored++;
    stage.demand(stored > FILLERS / 10 && stored < FILLERS, `${stored} writes were accepted`);
    for (const machine of cluster.of('storage-node')) {
      cluster.drainAndStop(machine.name);
      stage.demand(
        cluster.runUntil(() => !machine.isUp),
        `${machine.name} did not stop`,
      );
      machine.start();
      cluster.queue.runFor(RETURN_MS);
    }
    for (let i = 0; i <= stored; i++) stage.demandOk(stage.submit(client, get(`filler${i}`)).wait(), 'a read');
    stage.demand(cluster.evictions === 0, `${cluster.evictions} evictions`);
    stage.demand(cluster.history.losses.size === 0, 'a loss was excused');
  },
};

/** Writes more data than fits, in pipelines, while a few keys are used constantly. */
function fill(stage: Stage, from: number): void {
  const client = stage.client();
  const sent: { wait(): CommandResult }[] = [];
  for (let i = from; i < from + FILLERS; i++) {
    sent.push(stage.submit(client, set(`filler${i}`, `${VALUE}${i}`)));
    if (i % 5 === 0) sent.push(stage.submit(client, increment(`count${i % 3}`)));
    if (i % 7 === 0) sent.push(stage.submit(client, append(`log${i % 2}`, `${i};`)));
    if (i % 11 === 0) sent.push(stage.submit(client, get(`filler${i >>> 2}`)));
    if (i % 50 === 0) for (const reply of sent.splice(0)) stage.demandOk(reply.wait(), 'a command');
  }
  for (const reply of sent) stage.demandOk(reply.wait(), 'a command');
}
