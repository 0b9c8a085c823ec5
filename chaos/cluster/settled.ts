/** The checks that an operator makes before the next step of a maintenance. All throw at the time limit. */
import { setTimeout as sleep } from 'node:timers/promises';
import { numberIn } from '../../bench/features/clients.js';
import { CommandClient, type Reply } from '../../bench/lib/command-client.js';
import type { ChaosCluster } from './chaos-cluster.js';

const LIMIT_MS = 180_000;
const POLL_MS = 500;
/** A rebalance reinstates only a node whose last second had no symptom. */
const SYMPTOM_FREE_MS = 1_500;

/** Waits until every running process has caught up. */
export async function whenCaughtUp(cluster: ChaosCluster): Promise<void> {
  const deadlineMs = performance.now() + LIMIT_MS;
  for (const id of [...cluster.bus, ...cluster.services]) {
    while (cluster.of(id).isRunning && !(await cluster.isCaughtUp(id))) {
      if (performance.now() > deadlineMs) throw new Error(`${id} has not caught up within ${LIMIT_MS / 1_000} s`);
      await sleep(POLL_MS);
    }
  }
}

/** Also waits until every partition has its replicas, and every running storage node has its share of the primaries. */
export async function whenSettled(cluster: ChaosCluster): Promise<void> {
  await whenCaughtUp(cluster);
  await cluster.ask((view) => view.whenReplicated(LIMIT_MS));
}

/** A history begins in the background, and lacks the versions of earlier writes. */
export async function whenHistoryBegun(cluster: ChaosCluster): Promise<void> {
  const deadlineMs = performance.now() + LIMIT_MS;
  while (numberIn(await replyTo(cluster, 'STORE', 'INFO', 'default'), 'history_since_ms') === 0) {
    if (performance.now() > deadlineMs) throw new Error(`the history has not begun within ${LIMIT_MS / 1_000} s`);
    await sleep(POLL_MS);
  }
}

/** Returns their primaries to demoted nodes that have been repaired. By itself, the cluster would wait up to minutes. */
export async function reinstateNodes(cluster: ChaosCluster): Promise<void> {
  await whenCaughtUp(cluster);
  const deadlineMs = performance.now() + LIMIT_MS;
  for (;;) {
    await sleep(SYMPTOM_FREE_MS);
    const wasDemoted = await isAnyDemoted(cluster);
    // This also forgets the strikes of a node that was about to be demoted.
    await cluster.ask((view) => view.rebalance());
    if (!wasDemoted) return;
    if (performance.now() > deadlineMs) throw new Error(`a node is still demoted after ${LIMIT_MS / 1_000} s`);
  }
}

async function isAnyDemoted(cluster: ChaosCluster): Promise<boolean> {
  const info = await replyTo(cluster, 'CLUSTER', 'INFO');
  if (typeof info !== 'string') throw new Error('CLUSTER INFO was refused');
  return /^hypercache_demoted_nodes:\S/m.test(info);
}

async function replyTo(cluster: ChaosCluster, ...command: string[]): Promise<Reply> {
  const address = cluster.addressOf(cluster.cast.gateways[0]);
  const client = await CommandClient.connect(address);
  try {
    return (await client.pipeline([['AUTH', address.password ?? ''], command]))[1];
  } finally {
    client.socket.destroy();
  }
}
