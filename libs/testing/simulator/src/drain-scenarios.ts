/** Scenarios in which storage nodes leave on purpose, and the effect on their keys. */
import { decodeMoveFinished, NO_NODE, type ClusterChange } from '#libs/control/cluster';
import { subjectsOf } from '#libs/protocol/wire';
import { get, set } from './client-command.js';
import { CLUSTER_NAME, COORDINATOR } from './cluster-settings.js';
import type { Scenario, Stage } from './stage.js';

const subjects = subjectsOf(CLUSTER_NAME);
const KEYS = Array.from({ length: 40 }, (_, i) => `k${i}`);

export const DRAIN_SCENARIOS: readonly Scenario[] = [
  {
    name: 'drain-under-load',
    promise: 'a node transfers all its partitions while clients read and write, and no client is affected',
    seeds: 5,
    settings: { storageNodes: 3 },
    run: (stage) => {
      stage.form();
      const client = stage.client();
      const keys = writeKeys(stage);
      stage.demand(change(stage, { type: 'DrainNode', nodeId: 'st1' }), 'the drain was refused');
      let commands = 0;
      while (ownedBy(stage, 'st1') > 0 && commands < 4_000) {
        const key = keys[commands++ % keys.length];
        const isWrite = commands % 3 === 0;
        stage.demandOk(stage.ask(client, isWrite ? set(key, `new ${commands}`) : get(key)), `command on ${key}`);
      }
      stage.demand(ownedBy(stage, 'st1') === 0, 'it was not drained');
      stage.demand(stage.cluster.machine(COORDINATOR).coordinator?.member('st1')?.node.status === 'draining', 'status');
      for (const key of keys) stage.demandOk(stage.ask(client, get(key)), `read of ${key}`);
      stage.cluster.stop('st1');
      stage.cluster.queue.runFor(1_000);
      for (const key of keys) stage.demandOk(stage.ask(client, get(key)), `read of ${key} without st1`);
    },
  },
  {
    name: 'drain-under-load-with-copies',
    promise: 'primaries that shut down finish pending requests, so no write and no read at QUORUM fails',
    seeds: 8,
    settings: { storageNodes: 4, lateStorageNodes: 0, replicas: 3, consistency: 'QUORUM' },
    run: (stage) => {
      stage.form();
      const isAgreed = (): boolean => KEYS.every((key) => stage.ask(stage.client(), set(key, key)).outcome === 'ok');
      stage.demand(stage.cluster.runUntil(isAgreed), 'no primaries');
      const clients = Array.from({ length: 8 }, () => stage.client());
      for (const nodeId of ['st1', 'st2']) {
        stage.demand(change(stage, { type: 'DrainNode', nodeId }), `the drain of ${nodeId} was refused`);
        for (let round = 0; ownedBy(stage, nodeId) > 0 && round < 2_000; round++) {
          const replies = clients.map((client, i) => {
            const key = KEYS[(round * clients.length + i) % KEYS.length];
            return stage.submit(client, i % 2 === 0 ? set(key, `${nodeId} ${round}`) : get(key));
          });
          for (const reply of replies) stage.demandOk(reply.wait(), `a command while ${nodeId} is drained`);
        }
        stage.demand(ownedBy(stage, nodeId) === 0, `${nodeId} was not drained`);
      }
    },
  },
  {
    name: 'scale-down',
    promise: 'two of three nodes are stopped one after the other, and the third then has every key',
    seeds: 5,
    settings: { storageNodes: 3, lateStorageNodes: 0 },
    run: (stage) => {
      const { cluster } = stage;
      stage.form();
      const keys = writeKeys(stage);
      for (const name of ['st1', 'st2']) {
        cluster.drainAndStop(name);
        stage.demand(
          cluster.runUntil(() => !cluster.machine(name).isUp),
          `${name} did not stop`,
        );
      }
      stage.demand(ownedBy(stage, 'st3') === 16, `st3 owns ${ownedBy(stage, 'st3')} of 16 partitions`);
      const client = stage.client();
      for (const key of keys) stage.demandOk(stage.ask(client, get(key)), `read of ${key}`, key);
      const beginMs = cluster.queue.nowMs;
      cluster.drainAndStop('st3');
      stage.demand(
        cluster.runUntil(() => !cluster.machine('st3').isUp, 1_000),
        'the last node waited for others',
      );
      stage.demand(cluster.queue.nowMs - beginMs < 500, 'the last node waited');
    },
  },
  {
    name: 'two-nodes-restart-in-turn',
    promise: 'two nodes with two replicas at QUORUM are stopped and started in turn, and no request fails',
    seeds: 8,
    settings: {
      lateStorageNodes: 0,
      replicas: 2,
      consistency: 'QUORUM',
      storageSync: 'everysec',
      hasProductionTiming: true,
    },
    run: (stage) => {
      const { cluster } = stage;
      stage.form();
      const clients = KEYS.slice(0, 8).map(() => stage.client());
      const values = new Map(writeKeys(stage).map((key) => [key, key]));
      let round = 0;
      const loadUntil = (what: string, isDone: () => boolean): void => {
        const endMs = cluster.queue.nowMs + 60_000;
        for (; !isDone() && cluster.queue.nowMs < endMs; round++) {
          const keys = clients.map((_, i) => KEYS[(round * clients.length + i) % KEYS.length]);
          const reads = keys.map((key, i) => stage.submit(clients[i], get(key)));
          keys.forEach((key, i) => stage.demandOk(reads[i].wait(), `read of ${key} until ${what}`, values.get(key)));
          const writes = keys.map((key, i) => stage.submit(clients[i], set(key, `${round}`)));
          keys.forEach((key, i) => stage.demandOk(writes[i].wait(), `write of ${key} until ${what}`));
          for (const key of keys) values.set(key, `${round}`);
          cluster.queue.runFor(100);
        }
        stage.demand(isDone(), `not in time: ${what}`);
      };
      const hasTwoOwners = (): boolean =>
        cluster.invariants.durableTable?.partitions.every(({ owners }) => owners.length === 2) === true;
      for (const name of ['st1', 'st2']) {
        cluster.drainAndStop(name);
        loadUntil(`${name} has stopped`, () => !cluster.machine(name).isUp);
        const restartAtMs = cluster.queue.nowMs + 3_000;
        loadUntil(`${name} starts`, () => cluster.queue.nowMs >= restartAtMs);
        cluster.machine(name).start();
        loadUntil(`${name} is back`, () => hasTwoOwners() && ownedBy(stage, name) > 0);
      }
    },
  },
  {
    name: 'stopping-all-at-once-does-not-wait',
    promise: 'if all storage nodes are stopped together, none waits for another',
    seeds: 10,
    settings: { storageNodes: 3, lateStorageNodes: 0 },
    run: (stage) => {
      const { cluster } = stage;
      stage.form();
      const names = ['st1', 'st2', 'st3'];
      for (const name of names) cluster.queue.after(cluster.rng.between(0, 5), () => cluster.drainAndStop(name));
      stage.demand(
        cluster.runUntil(() => names.every((name) => !cluster.machine(name).isUp), 3_000),
        'a node waited for nobody',
      );
    },
  },
  {
    name: 'target-that-dies-before-the-commit-takes-nothing-along',
    promise:
      'a move target that is replaced after its last acknowledgement gets no partition, and the source keeps all keys',
    seeds: 10,
    run: (stage) => {
      const { cluster } = stage;
      stage.form();
      const client = stage.client();
      const keys = writeKeys(stage);
      let reports = 0;
      cluster.network.interfere = ({ subject }) => {
        if (subject !== subjects.moveFinished) return undefined;
        reports++;
        return { drop: true };
      };
      cluster.machine('st3').start();
      stage.demand(
        cluster.runUntil(() => reports > 0),
        'no copy was finished',
      );
      cluster.crash('st3');
      cluster.queue.runFor(stage.seed * 40);
      cluster.machine('st3').start();
      const isNamed = (): boolean => {
        const node = cluster.invariants.durableTable?.nodes.find(({ nodeId }) => nodeId === 'st3');
        return node?.incarnation === cluster.machine('st3').storageNode?.incarnation;
      };
      stage.demand(cluster.runUntil(isNamed), 'the new process was not admitted');
      cluster.network.interfere = undefined;
      stage.demand(
        cluster.runUntil(() => ownedBy(stage, 'st3') >= 5),
        'the new process got no partitions',
      );
      for (const key of keys) stage.demandOk(stage.ask(client, get(key)), `read of ${key}`, key);
    },
  },
  {
    name: 'suspected-target-is-not-committed',
    promise: 'a target that is suspected when the source reports the end of its copy does not become the owner',
    seeds: 10,
    run: (stage) => {
      const { cluster } = stage;
      stage.form();
      const client = stage.client();
      const keys = writeKeys(stage);
      const held: (() => void)[] = [];
      cluster.network.interfere = ({ subject }) =>
        subject === subjects.moveFinished ? { delayMs: 330 + stage.seed * 5 } : undefined;
      cluster.network.onPublished = watchReports(stage, () => {
        for (const action of held.splice(0)) action();
      });
      held.push(() => cluster.crash('st3'));
      cluster.machine('st3').start();
      stage.demand(
        cluster.runUntil(() => !cluster.machine('st3').isUp && cluster.machine('st3').incarnations === 1),
        'no copy was finished',
      );
      const isSuspect = (): boolean =>
        cluster.invariants.durableTable?.nodes.some(
          ({ nodeId, status }) => nodeId === 'st3' && status !== 'joining',
        ) === true;
      stage.demand(cluster.runUntil(isSuspect), 'the silence was not noticed');
      cluster.queue.runFor(1_000);
      stage.demand(ownedBy(stage, 'st3') === 0, 'a dead target became an owner');
      cluster.network.interfere = undefined;
      for (const key of keys) stage.demandOk(stage.ask(client, get(key)), `read of ${key}`, key);
    },
  },
];

function writeKeys(stage: Stage): readonly string[] {
  const client = stage.client();
  for (const key of KEYS) stage.demandOk(stage.ask(client, set(key, key)), `write of ${key}`);
  return KEYS;
}

function ownedBy({ cluster }: Stage, node: string): number {
  const table = cluster.invariants.durableTable;
  const isOwned = table?.partitions.filter(
    ({ primary }) => primary !== NO_NODE && table.nodes[primary].nodeId === node,
  );
  return isOwned?.length ?? 0;
}

/** Requests a change through a gateway, as CLUSTER DRAIN does. */
function change({ cluster }: Stage, wanted: ClusterChange): boolean {
  let isDone: boolean | undefined;
  cluster.machine('gw1').gateway?.change([wanted], ({ ok }) => (isDone = ok));
  cluster.runUntil(() => isDone !== undefined);
  return isDone === true;
}

/** Calls back when a node reports a successful move. */
function watchReports({ cluster }: Stage, onReport: () => void): typeof cluster.network.onPublished {
  const before = cluster.network.onPublished;
  return (from, subject, payload, replyTo) => {
    before?.(from, subject, payload, replyTo);
    if (subject === subjects.moveFinished && decodeMoveFinished(payload).ok) onReport();
  };
}
