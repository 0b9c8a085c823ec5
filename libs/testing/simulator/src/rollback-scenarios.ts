/** Storage nodes that restart with a data folder that is older than what they had acknowledged. */
import { type ClusterChange, storeFromPreset } from '#libs/control/cluster';
import { groupOf, REPLICATE_KINDS } from '#libs/durability/replication';
import { get, select, set } from './client-command.js';
import type { ClusterSettings } from './cluster-settings.js';
import type { FolderCopy } from './sim-disk.js';
import type { Scenario, Stage } from './stage.js';

const KEYS = Array.from({ length: 12 }, (_, i) => `k${i}`);
const NODES = ['st1', 'st2', 'st3'];
const REPLICATED: Partial<ClusterSettings> = {
  storageNodes: 3,
  lateStorageNodes: 0,
  partitionCount: 4,
  replicas: 3,
  consistency: 'QUORUM',
  storageSync: 'everysec',
};
/** Longer than a restart, a lease and a promotion together. */
const WAIT_MS = 2_500;
/** Long enough for the logs to be synced and reported, and for the coordinators to save the reports. */
const SETTLE_MS = 1_700;
const REPLICATE_SUBJECT = /\.v1\.rep\./;
/** The offset of the kind in a REPLICATE frame. */
const KIND_AT = 11;
const WARNING = 'is older than what the node had acknowledged';

/** Prepares a fault of st1's folder before the writes, and returns what st1 restarts with after them. */
type Fault = (stage: Stage) => () => FolderCopy;

const copyWhileRunning: Fault = (stage) => {
  const copy = folderOf(stage, 'st1');
  return () => copy;
};

const copyWhileStopped: Fault = (stage) => {
  stage.cluster.stop('st1');
  stage.demand(
    stage.cluster.runUntil(() => !stage.cluster.machine('st1').isUp),
    'st1 does not stop',
  );
  const fault = copyWhileRunning(stage);
  start(stage, 'st1');
  return fault;
};

/** The last segment loses its later batches. Without the manifest, nothing in the folder shows that. */
const cutLog: Fault = (stage) => {
  const before = folderOf(stage, 'st1');
  return () => {
    const files = [...folderOf(stage, 'st1')].filter(([path]) => !path.startsWith('events/'));
    return new Map([...files, ...[...before].filter(([path]) => /^events\/.*\.(log|ckp)$/.test(path))]);
  };
};

function rollback(name: string, promise: string, fault: Fault, more: Variation = {}): Scenario {
  const settings = { ...REPLICATED, ...more.settings };
  return { name, promise, seeds: 1, settings, run: (stage) => loseMajority(stage, fault, more) };
}

interface Variation {
  readonly settings?: Partial<ClusterSettings>;
  /** Runs while st1 is down. */
  beforeRestart?(stage: Stage): void;
  /** Runs once st1 has been admitted with the old folder. */
  afterRestart?(stage: Stage): void;
}

export const ROLLBACK_SCENARIOS: readonly Scenario[] = [
  rollback(
    'old-copy-of-a-running-node',
    'it does not form a majority with a node that missed the writes',
    copyWhileRunning,
  ),
  rollback('old-copy-of-a-stopped-node', 'it is detected although another process used the folder', copyWhileStopped, {
    settings: { hasSingleStore: true },
  }),
  rollback('log-cut-between-batches', 'a log that ends early without any damage is detected', cutLog),
  rollback(
    'restart-before-catching-up',
    'a rolled-back node stays out of majorities across restarts',
    copyWhileRunning,
    {
      afterRestart: (stage) => {
        stage.cluster.queue.runFor(300);
        stage.cluster.crash('st1', 'lost');
        start(stage, 'st1');
      },
    },
  ),
  rollback('rollback-after-a-restart-of-the-coordinator', 'the log reports survive a power loss', copyWhileRunning, {
    beforeRestart: ({ cluster }) => {
      cluster.queue.runFor(SETTLE_MS);
      cluster.crash('co1', 'lost');
      cluster.machine('co1').start();
    },
  }),
  rollback(
    'rollback-under-another-leader',
    'coordinators that lost the log reports get them from the others',
    copyWhileRunning,
    {
      settings: { coordinators: 3 },
      beforeRestart: ({ cluster }) => {
        const { leader } = cluster;
        for (const machine of cluster.of('coordinator').filter((other) => other !== leader)) {
          cluster.crash(machine.name);
          machine.storage.files.delete('coordinator/log-reports.bin');
          machine.start();
          cluster.queue.runFor(100);
        }
        cluster.crash(leader?.name ?? '');
      },
    },
  ),
  {
    name: 'rollback-to-before-a-store-existed',
    promise: 'the node does not vouch for a store that its folder has never seen',
    seeds: 1,
    settings: { ...REPLICATED, replicas: 2 },
    run: (stage) => {
      form(stage);
      const copy = folderOf(stage, 'st1');
      const definition = storeFromPreset('general', {
        name: 'later',
        memoryLimitBytes: 1 << 20,
        replicas: 3,
        consistency: 'quorum',
      });
      change(stage, { type: 'CreateStore', definition });
      stage.cluster.queue.runFor(WAIT_MS);
      loseMajority(stage, () => () => copy, {}, 'later');
    },
  },
  {
    name: 'the-original-folder-is-put-back',
    promise: 'a folder with a longer log is still old once the node has continued from a copy',
    seeds: 1,
    settings: REPLICATED,
    run: (stage) => {
      form(stage);
      const copy = folderOf(stage, 'st1');
      for (let round = 0; round < 40; round++) write(stage, `round ${round}`);
      const original = folderOf(stage, 'st1');
      restartWith(stage, 'st1', copy);
      demandCaughtUp(stage, 'st1');
      loseMajority(stage, () => () => original, {});
    },
  },
  {
    name: 'a-power-loss-is-no-rollback',
    promise: 'nodes that all lose unsynced writes restart without a warning, and serve',
    seeds: 2,
    settings: REPLICATED,
    run: (stage) => {
      const { cluster } = stage;
      form(stage);
      for (let round = 0; round < 10; round++) write(stage, `round ${round}`);
      cluster.queue.runFor(200);
      for (const name of NODES) cluster.crash(name, 'lost');
      cluster.history.operations.length = 0;
      for (const name of NODES) start(stage, name);
      stage.demand(!NODES.some((name) => hasWarned(stage, name)), 'a rollback is reported');
      write(stage, 'new');
    },
  },
  {
    name: 'all-folders-are-restored-on-purpose',
    promise: 'the cluster waits, and serves the backup once the operator accepts the rollback',
    seeds: 1,
    settings: REPLICATED,
    run: (stage) => {
      const { cluster } = stage;
      const copies = backUpAndOverwrite(stage, NODES);
      for (const [i, name] of NODES.entries()) restartWith(stage, name, copies[i]);
      demandUnserved(stage);
      for (const name of NODES) {
        cluster.crash(name);
        cluster.machine(name).acceptsRollback = true;
      }
      for (const name of NODES) start(stage, name);
      demandValues(stage, 'backup');
      for (const name of NODES) {
        cluster.crash(name);
        cluster.machine(name).acceptsRollback = false;
      }
      for (const name of NODES) start(stage, name);
      demandValues(stage, 'backup');
    },
  },
  {
    name: 'rollback-without-replicas',
    promise: 'the only owner warns, and serves what the copy has',
    seeds: 1,
    settings: { ...REPLICATED, storageNodes: 1, replicas: 1 },
    run: (stage) => {
      const [copy] = backUpAndOverwrite(stage, ['st1']);
      restartWith(stage, 'st1', copy);
      stage.demand(hasWarned(stage, 'st1'), 'st1 does not warn');
      demandValues(stage, 'backup');
    },
  },
];

/** A node with a damaged log that has copied only some of its replicas again. */
export const RECOPY_SCENARIOS: readonly Scenario[] = [
  {
    name: 'damaged-node-crashes-while-it-sends-snapshots',
    promise: 'a replica that was copied again after damage stays valid, although the node still lacks others',
    seeds: 1,
    settings: REPLICATED,
    run: (stage) => {
      const { cluster } = stage;
      const keys = recopySome(stage);
      const incompleteAt = (name: string): Uint8Array | undefined =>
        cluster.machine(name).storageNode?.nodeStores.positions.incomplete;
      const isReplacingBoth = (): boolean =>
        incompleteAt('st2')?.some((flag, group) => flag === 1 && incompleteAt('st3')?.[group] === 1) === true;
      // st3 gets a record that no other node has, and st2 is behind the start of st1's log. Both need a snapshot.
      cluster.network.interfere = ({ from, subject, payload }) => {
        const isHeld = from === 'st1' ? payload[KIND_AT] === REPLICATE_KINDS.copyEnd : true;
        const isAnswered = from === 'st1' && payload[KIND_AT] === REPLICATE_KINDS.poke;
        return REPLICATE_SUBJECT.test(subject) && isHeld && !isAnswered ? { drop: true } : undefined;
      };
      for (const key of keys) stage.submit(stage.client(), set(key, 'acknowledged'));
      cluster.queue.runFor(100);
      cluster.crash('st3');
      start(stage, 'st2');
      cluster.queue.runFor(WAIT_MS);
      start(stage, 'st3');
      stage.demand(cluster.runUntil(isReplacingBoth), 'st1 does not send snapshots to both other owners');
      stage.demand(cluster.machine('st1').storageNode?.nodeStores.hasLostGroups === true, 'st1 has all replicas');
      cluster.queue.runFor(20);
      cluster.crash('st1');
      cluster.network.interfere = undefined;
      start(stage, 'st1');
      demandValues(stage, 'acknowledged');
      demandCaughtUp(stage, 'st1');
    },
  },
  {
    name: 'old-copy-of-a-partly-recopied-folder',
    promise: 'the replicas that a damaged node has copied again do not count if its folder is rolled back',
    seeds: 1,
    settings: REPLICATED,
    run: (stage) => {
      recopySome(stage);
      const copy = folderOf(stage, 'st1');
      start(stage, 'st2');
      demandCaughtUp(stage, 'st1');
      write(stage, 'all owners');
      loseMajority(stage, () => () => copy, {});
    },
  },
];

/**
 * Damages the log of st1 while st2 is down. st1 can then copy only the partitions that st3 still leads. Returns their
 * keys.
 */
function recopySome(stage: Stage): readonly string[] {
  const { cluster } = stage;
  form(stage);
  cluster.crash('st2');
  write(stage, 'acknowledged');
  cluster.queue.runFor(SETTLE_MS);
  write(stage, 'acknowledged');
  const keys = KEYS.filter((key) => cluster.primaryOf(key) === 'st3');
  cluster.crash('st1');
  cluster.machine('st1').storage.rot(0.5, '.log');
  start(stage, 'st1');
  cluster.queue.runFor(WAIT_MS);
  const stores = cluster.machine('st1').storageNode?.nodeStores;
  const isCopied = stores?.positions.incomplete[groupOf(cluster.partitionOf(keys[0]), 3)] === 0;
  stage.demand(isCopied && stores.hasLostGroups, 'st1 has not copied just a part of its replicas');
  return keys;
}

/** Only st1 and st2 get the writes. Then st2 is cut off, and st1 returns without them, together with st3. */
function loseMajority(stage: Stage, fault: Fault, { beforeRestart, afterRestart }: Variation, store?: string): void {
  const { cluster } = stage;
  if (!cluster.isReady) form(stage);
  const folder = fault(stage);
  cluster.crash('st3');
  write(stage, 'acknowledged', store);
  cluster.machine('st2').disconnect();
  cluster.crash('st1');
  beforeRestart?.(stage);
  cluster.machine('st3').start();
  restartWith(stage, 'st1', folder());
  stage.demand(hasWarned(stage, 'st1'), 'st1 does not warn');
  afterRestart?.(stage);
  demandUnserved(stage, store);
  cluster.machine('st2').reconnect();
  demandValues(stage, 'acknowledged', store);
  demandCaughtUp(stage, 'st1');
}

/** Returns copies of the folders in which all keys are "backup", and leaves the nodes down after later writes. */
function backUpAndOverwrite(stage: Stage, names: readonly string[]): FolderCopy[] {
  const { cluster } = stage;
  form(stage);
  write(stage, 'backup');
  cluster.queue.runFor(200);
  const copies = names.map((name) => folderOf(stage, name));
  const { length } = cluster.history.operations;
  write(stage, 'given up');
  cluster.history.operations.length = length;
  for (const name of names) cluster.crash(name);
  return copies;
}

function form(stage: Stage): void {
  stage.form();
  write(stage, 'first');
  stage.cluster.queue.runFor(300);
}

function folderOf({ cluster }: Stage, name: string): FolderCopy {
  return cluster.machine(name).storage.copy();
}

function start(stage: Stage, name: string): void {
  const machine = stage.cluster.machine(name);
  machine.start();
  stage.demand(
    stage.cluster.runUntil(() => machine.storageNode?.ready === true),
    `${name} is not admitted`,
  );
}

function restartWith(stage: Stage, name: string, copy: FolderCopy): void {
  stage.cluster.crash(name);
  stage.cluster.machine(name).storage.restore(copy);
  start(stage, name);
}

function change(stage: Stage, wanted: ClusterChange): void {
  const { cluster } = stage;
  let isDone = false;
  cluster.machine('gw1').gateway?.change([wanted], ({ ok }) => (isDone = ok));
  stage.demand(
    cluster.runUntil(() => isDone),
    `the change ${wanted.type} is not made`,
  );
}

function hasWarned({ cluster }: Stage, name: string): boolean {
  return cluster.log.lines().some(({ process, message }) => process === name && message.includes(WARNING));
}

/** The history does not distinguish stores, so each store has its own keys. */
function connect(stage: Stage, store?: string): { client: ReturnType<Stage['client']>; keys: readonly string[] } {
  const client = stage.client();
  if (store !== undefined) client.send([select(store)]);
  return { client, keys: KEYS.map((key) => `${store ?? ''}${key}`) };
}

function write(stage: Stage, value: string, store?: string): void {
  const { client, keys } = connect(stage, store);
  for (const key of keys) {
    const isWritten = (): boolean => stage.ask(client, set(key, value)).outcome === 'ok';
    stage.demand(stage.cluster.runUntil(isWritten), `${key} cannot be written`);
  }
}

function demandUnserved(stage: Stage, store?: string): void {
  stage.cluster.queue.runFor(WAIT_MS);
  const { client, keys } = connect(stage, store);
  const reads = keys.map((key) => stage.submit(client, get(key)));
  for (const read of reads) stage.demand(read.wait().outcome !== 'ok', 'a key is served from old folders');
}

function demandValues(stage: Stage, value: string, store?: string): void {
  const { client, keys } = connect(stage, store);
  for (const key of keys) {
    const hasValue = (): boolean => stage.ask(client, get(key)).answers[0] === value;
    stage.demand(stage.cluster.runUntil(hasValue, 20_000), `${key} is not "${value}"`);
  }
}

function demandCaughtUp(stage: Stage, name: string): void {
  const isDone = (): boolean => stage.cluster.machine(name).storageNode?.notices().length === 0;
  stage.demand(stage.cluster.runUntil(isDone, 20_000), `${name} does not catch up`);
}
