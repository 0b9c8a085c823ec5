/** Loses the folders of all coordinators, and requests their recovery until it succeeds, as an operator would. */
import {
  decodeRecoveryReply,
  encodeRecoveryRequest,
  type RecoveryReply,
  type RecoveryRequest,
} from '#libs/control/cluster';
import { coordinatorName } from '../cluster-settings.js';
import type { SimCluster } from '../sim-cluster.js';
import { SimRng } from '../sim-rng.js';
import { type ClusterPlan, type ClusterStep } from './cluster-plan.js';

/** Share of the persistent runs that lose their coordinators. */
const LOSING_RUNS = 0.3;
const RETRY_MS = 300;

/** Runs with faults of storage folders are exempt: the log reports that detect a rollback are lost with the coordinators. */
export function isLosingPlan({ seed, isKept, steps }: ClusterPlan): boolean {
  return isKept && steps.every(({ kind }) => kind !== 'folder') && new SimRng(seed).fork('losing').chance(LOSING_RUNS);
}

export function withCoordinatorLoss(plan: ClusterPlan): ClusterPlan {
  const rng = new SimRng(plan.seed).fork('coordinator loss');
  const loss: ClusterStep = { kind: 'lose-coordinators', atMs: Math.round(rng.between(0.1, 0.6) * plan.endMs) };
  return { ...plan, steps: [...plan.steps, loss].toSorted((a, b) => a.atMs - b.atMs) };
}

/** Empties every coordinator's disk, and starts the listed coordinators again. */
export function loseCoordinators(cluster: SimCluster): void {
  for (const { name, storage } of cluster.of('coordinator')) {
    cluster.crash(name, 'lost');
    storage.restore(new Map());
  }
  cluster.invariants.onCoordinatorsLost();
  for (const machine of cluster.of('coordinator').slice(0, cluster.settings.coordinators)) machine.start();
}

/** There is no reply if the first coordinator is down, or crashes. */
export function requestRecovery(
  cluster: SimCluster,
  request: RecoveryRequest,
  onReply: (reply: RecoveryReply) => void,
): void {
  const { process, coordinator } = cluster.machine(coordinatorName(0));
  process?.enter(() =>
    coordinator?.inbox.onRecovery(encodeRecoveryRequest(request), (bytes) => onReply(decodeRecoveryReply(bytes))),
  );
}

export function recoverEventually(cluster: SimCluster): void {
  if (cluster.invariants.durableTable?.fence !== undefined) return;
  requestRecovery(cluster, { lost: [], isConfirmed: true }, ({ text }) =>
    cluster.log.add('operator', 'INFO', 'COORDINATOR', `recovery: ${text}`, {}),
  );
  cluster.queue.after(RETRY_MS, () => recoverEventually(cluster));
}
