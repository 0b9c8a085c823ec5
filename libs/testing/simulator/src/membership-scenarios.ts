/** Named scenarios about which members count as alive. */
import { decodeHeartbeat } from '#libs/control/cluster';
import { subjectsOf } from '#libs/protocol/wire';
import { get, set } from './client-command.js';
import { CLUSTER_NAME, COORDINATOR, DOWN_AFTER_MS } from './cluster-settings.js';
import type { Scenario, Stage } from './stage.js';

const subjects = subjectsOf(CLUSTER_NAME);
const NODE = 'st1';
const FLAPS = 25;
/** Without damping, each flap would produce three tables: suspect, down and up. */
const MOST_TABLES = 1.5 * FLAPS;
const FLAP_HALF_LIFE_MS = 5_000;
/** A flapping member is held for at most this many half-lives. */
const LONGEST_HOLD_MS = 4 * FLAP_HALF_LIFE_MS;
/** By then, a heartbeat of the next process has arrived, and that process has not been silent for long. */
const OVERTAKEN_MS = 50;
/** By then, the bus has detected that a process has ended. */
const NOTICED_MS = 25;

export const MEMBERSHIP_SCENARIOS: readonly Scenario[] = [
  {
    name: 'cut-off-from-the-coordinator-alone',
    promise:
      'a storage node that its peers can reach, but the coordinator cannot, is suspected, keeps serving and is not marked down',
    seeds: 6,
    settings: { storageNodes: 3, lateStorageNodes: 0 },
    run: (stage) => {
      const { cluster, seed } = stage;
      stage.form();
      const client = stage.client();
      const key = stage.keyOf(NODE);
      stage.demandOk(stage.ask(client, set(key, 'v')), 'write before');
      const seen = statusesOf(stage);
      cluster.network.block(NODE, COORDINATOR);
      if (seed % 2 === 0) cluster.network.block(COORDINATOR, NODE);
      for (let i = 0; i < 20; i++) {
        cluster.queue.runFor(DOWN_AFTER_MS / 4);
        stage.demandOk(stage.ask(client, get(key)), 'read meanwhile', 'v');
      }
      stage.demand(seen.has('suspect') && !seen.has('down'), `it was ${[...seen].join(', ')}`);
      cluster.crash(NODE);
      stage.demand(
        cluster.runUntil(() => seen.has('down'), 2 * DOWN_AFTER_MS),
        'it has ended, and is not down',
      );
    },
  },
  {
    name: 'flapping-node-changes-the-table-ever-less',
    promise: 'a flapping node is held back, and is used again once it is stable',
    seeds: 3,
    settings: { storageNodes: 3, lateStorageNodes: 0, flapHalfLifeMs: FLAP_HALF_LIFE_MS },
    run: (stage) => {
      const { cluster } = stage;
      stage.form();
      const before = versionOf(stage);
      for (let i = 0; i < FLAPS; i++) {
        cluster.machine(NODE).disconnect();
        cluster.queue.runFor(2 * DOWN_AFTER_MS);
        cluster.machine(NODE).reconnect();
        cluster.queue.runFor(DOWN_AFTER_MS / 2);
      }
      const changes = versionOf(stage) - before;
      stage.demand(changes >= 3 && changes <= MOST_TABLES, `${FLAPS} flaps made ${changes} tables`);
      stage.demand(
        cluster.runUntil(() => statusOf(stage) === 'up', LONGEST_HOLD_MS + DOWN_AFTER_MS),
        'it did not come back',
      );
      const client = stage.client();
      const key = stage.keyOf(NODE);
      stage.demand(
        cluster.runUntil(() => stage.ask(client, set(key, 'v')).outcome === 'ok'),
        'it takes no writes',
      );
    },
  },
  {
    name: 'place-taken-by-a-late-word-of-the-dead',
    promise: 'a process that loses its node id before it learns that it had the id exits, and the next process serves',
    seeds: 6,
    settings: { storageNodes: 3, lateStorageNodes: 0 },
    run: (stage) => {
      const { cluster } = stage;
      stage.form();
      const client = stage.client();
      const key = stage.keyOf(NODE);
      const machine = cluster.machine(NODE);
      cluster.crash(NODE);
      cluster.queue.runFor(NOTICED_MS);
      const dead = startOvertaken(stage);
      machine.start();
      stage.demand(
        cluster.runUntil(() => incarnationOf(stage) === dead),
        'the late heartbeat was not believed',
      );
      cluster.network.interfere = undefined;
      stage.demand(
        cluster.runUntil(() => stage.ask(client, set(key, 'v')).outcome === 'ok'),
        'its partitions are not served',
      );
    },
  },
];

/**
 * Starts a process of the node that dies at once, and whose heartbeats arrive after those of the next process. The next
 * process receives no table that lists it until then. Returns the incarnation of the dead process.
 */
function startOvertaken(stage: Stage): number {
  const { cluster } = stage;
  const machine = cluster.machine(NODE);
  let dead = 0;
  cluster.network.interfere = ({ from, to, subject, payload }) => {
    // A process becomes ready only after its first table, which does not list it yet.
    const isLateRequest =
      from === NODE && subject === subjects.tableRequest && machine.storageNode?.routing !== undefined;
    const isTable = to === NODE ? subject === subjects.table : isLateRequest;
    if (isTable) return { drop: true };
    if (from !== NODE || subject !== subjects.heartbeat) return undefined;
    const { state, incarnation } = decodeHeartbeat(payload);
    if (dead === 0 && state === 'ready') dead = incarnation;
    return incarnation === dead ? { delayMs: OVERTAKEN_MS } : undefined;
  };
  machine.start();
  stage.demand(
    cluster.runUntil(() => dead !== 0),
    'it did not start',
  );
  cluster.crash(NODE);
  return dead;
}

function incarnationOf({ cluster }: Stage): number | undefined {
  return cluster.invariants.durableTable?.nodes.find(({ nodeId }) => nodeId === NODE)?.incarnation;
}

function statusOf({ cluster }: Stage): string | undefined {
  return cluster.invariants.durableTable?.nodes.find(({ nodeId }) => nodeId === NODE)?.status;
}

function versionOf({ cluster }: Stage): number {
  return cluster.invariants.durableTable?.tableVersion ?? 0;
}

/** Collects every status that the node has from now on. */
function statusesOf(stage: Stage): ReadonlySet<string> {
  const seen = new Set<string>();
  const poll = (): void => {
    seen.add(statusOf(stage) ?? 'absent');
    stage.cluster.queue.after(1, poll);
  };
  poll();
  return seen;
}
