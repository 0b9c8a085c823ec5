/**
 * Starts and heals each kind of fault. An injector returns the function that heals its fault. Healing has its own time
 * limits.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ChaosCluster } from '../cluster/chaos-cluster.js';
import { reinstateNodes, whenCaughtUp, whenSettled } from '../cluster/settled.js';
import type { Illness } from '../illness/illness.js';
import { keptBusy } from '../pressure/endless-script.js';
import { memoryFilled } from '../pressure/memory.js';
import { overloaded } from '../pressure/overload.js';
import { failCalls, injectedIn } from '../world/io-errors.js';
import type { Link } from '../world/world.js';
import { type Fault, type IoWay, NATS } from './fault.js';
import { changePrefixes } from './prefixes.js';
import { raiseFactor } from './raise.js';
import { type Heal, NotDone, type Scene } from './scene.js';

type Injector = (fault: Fault, scene: Scene) => Promise<Heal>;

const UNDRAIN_LIMIT_MS = 60_000;
/** A failed log retries at least every 5 s, and may then need a checkpoint. */
const WRITING_LIMIT_MS = 30_000;
const RETRY_MS = 250;
/** A full disk is refilled whenever the node frees space on it. */
const REFILL_MS = 100;

export const INJECTORS: Readonly<Record<Fault['kind'], Injector>> = {
  kill: async ({ targets }, scene) => killed(readyOnes(targets, scene), scene),
  pause: ({ targets }, scene) => paused(readyOnes(targets, scene), scene),
  nats: (fault, scene) => {
    const isKill = fault.kind === 'nats' && fault.way === 'kill';
    return isKill ? killed([NATS], scene) : paused([NATS], scene);
  },
  partition: cutting(['bus', 'direct']),
  carrier: cutting(['direct']),
  bus: cutting(['bus']),
  disk: async ({ targets }, { cluster, world }) => {
    const folders = targets.map((id) => cluster.dataFolderOf(id));
    const fill = (): void => folders.forEach((folder) => world.fillDisk(folder));
    fill();
    const refilling = setInterval(fill, REFILL_MS);
    return async () => {
      clearInterval(refilling);
      for (const folder of folders) world.emptyDisk(folder);
    };
  },
  io: async (fault, scene) => {
    const [id] = readyOnes(fault.targets, scene);
    return failing(id, fault.kind === 'io' ? fault.way : 'both', scene);
  },
  join: async ({ targets: [newcomer] }, scene) => {
    if (scene.cluster.of(newcomer).isRunning) throw new NotDone('it is there already');
    await broughtUp(newcomer, scene);
    if (!scene.cluster.isProduction) return () => stopped(newcomer, scene);
    // The node takes its full share. The nemesis then drains it, as an operator would.
    await whenSettled(scene.cluster);
    return async () => undefined;
  },
  drain: async (fault, scene) => {
    const [id] = readyOnes(fault.targets, scene);
    if (fault.kind === 'drain' && fault.way === 'command') return drained(id, scene);
    await stopped(id, scene);
    return () => broughtUp(id, scene);
  },
  roll: async ({ targets }, scene) => {
    for (const id of targets) {
      await stopped(id, scene);
      await broughtUp(id, scene);
      await whenCaughtUp(scene.cluster);
    }
    return async () => undefined;
  },
  ill: (fault, scene) =>
    ill(readyOnes(fault.targets, scene)[0], fault.kind === 'ill' ? fault.illness : 'slow-cpu', scene),
  prefixes: async (fault, scene) => {
    await changePrefixes(fault.targets[0], fault.kind === 'prefixes' ? fault.way : 'gather', scene);
    return async () => undefined;
  },
  archiver: async (_fault, { cluster: { archiver } }) => {
    await archiver.kill();
    return () => {
      archiver.start();
      return archiver.pointAfter(Date.now());
    };
  },
  busy: (fault, scene) =>
    keptBusy(readyOnes(fault.targets, scene)[0], fault.kind === 'busy' ? fault.way : 'node', scene),
  raise: async (fault, scene) => {
    scene.note(`to ${await raiseFactor(scene.cluster)} replicas`);
    const [id] = fault.targets;
    return async () => {
      if (fault.kind !== 'raise' || fault.way === 'alone' || scene.cluster.of(id).state !== 'ready') return;
      await scene.cluster.of(id).kill();
      await broughtUp(id, scene);
    };
  },
  overload: ({ targets }, scene) => overloaded(targets, scene),
  memory: (_fault, scene) => memoryFilled(scene),
};

function cutting(links: readonly Link[]): Injector {
  return async (fault, { world }) => {
    const way = fault.kind === 'partition' || fault.kind === 'carrier' || fault.kind === 'bus' ? fault.way : 'both';
    for (const id of fault.targets) world.cut(id, way, links);
    return async () => {
      for (const id of fault.targets) world.repair(id);
    };
  };
}

function readyOnes(targets: readonly string[], { cluster, note }: Scene): readonly string[] {
  const ready = targets.filter((id) => cluster.of(id).state === 'ready');
  if (ready.length === 0) throw new NotDone(`${targets.join(', ')} does not run`);
  for (const id of targets) if (!ready.includes(id)) note(`${id} did not run`);
  return ready;
}

async function killed(ids: readonly string[], scene: Scene): Promise<Heal> {
  await Promise.all(ids.map((id) => scene.cluster.of(id).kill()));
  return async () => {
    await Promise.all(ids.map((id) => broughtUp(id, scene)));
  };
}

async function paused(ids: readonly string[], { cluster }: Scene): Promise<Heal> {
  for (const id of ids) cluster.of(id).signal('SIGSTOP');
  return async () => {
    for (const id of ids) cluster.of(id).signal('SIGCONT');
  };
}

async function ill(id: string, illness: Illness, { cluster, note, report }: Scene): Promise<Heal> {
  const cure = cluster.makeIll(id, illness);
  // A coordinator writes to its disk only when the cluster changes.
  if (cluster.of(id).role === 'coordinator')
    await cluster
      .ask((view) => view.rebalance())
      .catch((error: Error) => report(`a cluster change failed: ${error.message}`));
  return async () => {
    const delays = cure();
    if (delays === 0) throw new NotDone('nothing was delayed');
    note(`delays: ${delays}`);
    await reinstateNodes(cluster);
  };
}

async function failing(id: string, way: IoWay, { cluster, note }: Scene): Promise<Heal> {
  const { pid } = cluster.of(id);
  if (pid === undefined) throw new NotDone(`${id} does not run`);
  const end = await failCalls(pid, cluster.dataFolderOf(id), way).catch((error: Error) => {
    throw new NotDone(error.message);
  });
  return async () => {
    const trace = await end();
    cluster.addToLog(`${id}.strace`, trace);
    const count = injectedIn(trace);
    if (count === 0) throw new NotDone('no call was hit');
    note(`calls that failed: ${count}`);
    await writingAgain(id, pid, cluster);
  };
}

/**
 * Waits until the node accepts writes again. The final reads would not reveal a node that refuses writes permanently,
 * and its next kill would hide the problem.
 */
async function writingAgain(id: string, pid: number, cluster: ChaosCluster): Promise<void> {
  const deadlineMs = performance.now() + WRITING_LIMIT_MS;
  while (cluster.of(id).pid === pid && !(await cluster.takesWrites(id))) {
    if (performance.now() > deadlineMs) {
      throw new Error(`${id} takes no writes ${WRITING_LIMIT_MS / 1_000} s after its disk works again`);
    }
    await sleep(RETRY_MS);
  }
}

async function broughtUp(id: string, { cluster, note }: Scene): Promise<void> {
  for (const failure of await cluster.bringUp(id)) note(`a start failed: ${failure}`);
}

async function stopped(id: string, { cluster, note }: Scene): Promise<void> {
  if (!(await cluster.stop(id))) note(`${id} did not stop in time and was killed`);
}

async function drained(id: string, { cluster }: Scene): Promise<Heal> {
  try {
    await cluster.ask((view) => view.drain(id));
  } catch (error) {
    throw new NotDone((error as Error).message);
  }
  return () => undrained(id, cluster);
}

/** Undoes the drain. A restart of the process may have cancelled it already. */
async function undrained(id: string, cluster: ChaosCluster): Promise<void> {
  const deadlineMs = performance.now() + UNDRAIN_LIMIT_MS;
  for (;;) {
    try {
      await cluster.ask((view) => view.undrain(id));
      return;
    } catch (error) {
      if (/ answered 409: /.test((error as Error).message)) return;
      if (performance.now() > deadlineMs) throw error;
    }
    await sleep(RETRY_MS);
  }
}
