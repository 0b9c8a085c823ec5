/** The cluster suite, in the form that the worker threads, the results file and the shrinker use. */
import { DEFAULT_TUNING } from '../cluster-settings.js';
import { withHotKeysBySeed } from '../hot-reads/draw-hot-keys.js';
import { HOT_COUNTS, HOT_SHARES } from '../hot-reads/hot-share.js';
import { withRelocationsBySeed } from '../relocation/draw-relocations.js';
import { RELOCATION_COUNTS } from '../relocation/prefix-changes.js';
import type { RunSuite } from '../runs/run-suite.js';
import { simulateCluster } from './cluster-run.js';
import { CLUSTER_MUTANTS, HEALTHY, type ClusterMutation } from './cluster-mutants.js';
import { CALM, type ClusterPlan, type ClusterStep } from './cluster-plan.js';
import { isLosingPlan, withCoordinatorLoss } from './coordinator-loss.js';
import { DEFAULT_SECONDS, drawClusterPlan, LEAST_SECONDS } from './draw-cluster-plan.js';
import { withFullDisks } from './draw-full-disks.js';
import { withIllnesses } from './draw-illnesses.js';
import { isRaisingSeed, withRaises } from './draw-raises.js';

type Size = 'clients' | 'gateways' | 'spareCoordinators' | 'lateStorageNodes' | 'storageNodes' | 'coordinators';

/** The highest replication factor: a run begins with three storage nodes. */
const MAX_REPLICAS = 3;

/** The minimum of each size in a run. */
const LEAST: Readonly<Record<Size, number>> = {
  clients: 1,
  gateways: 1,
  spareCoordinators: 0,
  lateStorageNodes: 0,
  storageNodes: 1,
  coordinators: 3,
};

export const CLUSTER_SUITE: RunSuite<ClusterPlan> = {
  name: 'cluster',
  description: 'whole clusters of production hosts, with clients and operators, in virtual time',
  version: 15,
  defaultSeconds: DEFAULT_SECONDS,
  leastSeconds: LEAST_SECONDS,
  mutants: CLUSTER_MUTANTS.map((mutant) => ({ copies: 1, ...mutant })),
  maxShrinkRuns: 150,
  counts: {
    operations: 'operations',
    entries: 'entries committed',
    terms: 'terms',
    tables: 'tables',
    moves: 'moves',
    changes: 'changes acknowledged',
    replaced: 'coordinators replaced',
    snapshots: 'snapshots installed',
    undecided: 'keys undecided',
    followed: 'changes followed',
    gaps: 'gaps reported',
    switches: 'factor switches',
    ...RELOCATION_COUNTS,
    ...HOT_COUNTS,
  },
  shares: HOT_SHARES,
  maxReplicas: MAX_REPLICAS,
  draw: (seed, { seconds, copies }) => {
    const plan = isRaisingSeed(seed, copies)
      ? withRaises(drawClusterPlan(seed, seconds, MAX_REPLICAS))
      : withFullDisks(drawClusterPlan(seed, seconds, copies));
    if (copies === 0 && isLosingPlan(plan)) return withRelocationsBySeed(withCoordinatorLoss(plan));
    return withRelocationsBySeed(withHotKeysBySeed(withIllnesses(plan)));
  },
  execute: (plan, mutant, logLine) =>
    simulateCluster(plan, { mutation: mutationOf(mutant), ...(logLine !== undefined && { logLine }) }),
  sizeOf: ({
    coordinators,
    spareCoordinators,
    storageNodes,
    lateStorageNodes,
    gateways,
    clients,
    partitions,
    copies,
    firstCopies,
    hasWideStore,
    isKept,
    hasSingleStore,
    isAtOne,
    isAvailable,
    hasHotKeys,
  }) =>
    `${coordinators}+${spareCoordinators} coordinators, ${storageNodes}+${lateStorageNodes} storage nodes, ${gateways} gateways, ${clients} clients, ${partitions} partitions, replicas: ${firstCopies === undefined ? '' : `${firstCopies} raised to `}${copies}${hasWideStore === true ? ` and ${copies}` : ''}${hasSingleStore ? ' and 1' : ''}${isKept ? ', persistent' : ''}${isAtOne === true ? ', at ONE' : ''}${isAvailable === true ? ', available' : ''}${hasHotKeys === true ? ', hot keys' : ''}`,
  simpler: () => [
    endsEarly,
    (plan) => (plan.hasSingleStore ? { ...plan, hasSingleStore: false } : undefined),
    (plan) => (plan.tuning === DEFAULT_TUNING ? undefined : { ...plan, tuning: DEFAULT_TUNING }),
    ...(Object.keys(LEAST) as Size[]).map(
      (size) => (plan: ClusterPlan) => (plan[size] > LEAST[size] ? { ...plan, [size]: plan[size] - 1 } : undefined),
    ),
    ...(['drop', 'double', 'late', 'hopMs', 'diskMs'] as const).map((key) => (plan: ClusterPlan) => calmer(plan, key)),
  ],
};

function mutationOf(name: string): ClusterMutation {
  return CLUSTER_MUTANTS.find((mutant) => mutant.name === name) ?? HEALTHY;
}

/** Returns a plan in which all faults are healed soon after the last step. */
function endsEarly(plan: ClusterPlan): ClusterPlan | undefined {
  const endMs = (plan.steps.at(-1)?.atMs ?? 0) + 500;
  return endMs < plan.endMs ? { ...plan, endMs } : undefined;
}

function calmer(plan: ClusterPlan, key: keyof typeof CALM): ClusterPlan | undefined {
  const isCalm = plan.steps.every((step) => step.kind !== 'weather' || step.weather[key] === CALM[key]);
  if (isCalm) return undefined;
  const calm = (step: ClusterStep): ClusterStep =>
    step.kind === 'weather' ? { ...step, weather: { ...step.weather, [key]: CALM[key] } } : step;
  return { ...plan, steps: plan.steps.map(calm) };
}
