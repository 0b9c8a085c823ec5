/** The cluster suite with transactions and scripts as its workload. */
import { gatewayName, storageName } from '../cluster-settings.js';
import { type ClusterPlan, type ClusterStep, forgetsNode } from '../cluster/cluster-plan.js';
import { simulateCluster } from '../cluster/cluster-run.js';
import { CLUSTER_SUITE } from '../cluster/cluster-suite.js';
import { drawClusterPlan } from '../cluster/draw-cluster-plan.js';
import { isRaisingSeed, withRaises } from '../cluster/draw-raises.js';
import { withHotKeysBySeed } from '../hot-reads/draw-hot-keys.js';
import { HOT_COUNTS } from '../hot-reads/hot-share.js';
import { withGatheringBySeed, withRelocationsBySeed } from '../relocation/draw-relocations.js';
import { RELOCATION_COUNTS } from '../relocation/prefix-changes.js';
import type { RunSize, RunSuite } from '../runs/run-suite.js';
import { SimRng } from '../sim-rng.js';
import { TransactionLoad } from './transaction-load.js';
import { TRANSACTION_MUTANTS } from './transaction-mutants.js';

/** The share of runs with three replicas. In the others, partitions move between sole owners. */
const REPLICATED_RUNS = 0.8;
const REPLICAS = 3;
/** The share of the replicated runs that use the level ONE. */
const RUNS_AT_ONE = 0.2;
/** The share of the runs at ONE whose store is `available`. The others use `safe`. */
const AVAILABLE_RUNS = 0.75;
const GATEWAYS = 2;
/** Transactions do not depend on the coordinators, so the smallest sizes save time. */
const SIZES = { gateways: GATEWAYS, coordinators: 3, spareCoordinators: 0, partitions: 8, clients: 0 };
/** The share of the common faults that a run keeps. A transaction needs several nodes at once, so few commit under all of them. */
const KEPT_FAULTS = [0.25, 0.5, 1];
/** A transaction also needs dozens of messages, so they are lost and delayed this many times less often. */
const MILDER = 5;
const MAX_HOP_MS = 8;
/** The shortest timeout lets recovery race with gateways that are still alive. */
const LOCK_TIMEOUTS_MS = [100, 300, 1_000];
const LOCK_WAIT_MS = 600;
const GATEWAY_FAULT_EVERY_MS = 1_500;
/** The share of the replicated runs that begin with the loss of unreplicated records. */
const LOST_TAIL_RUNS = 0.6;

export const TRANSACTION_SUITE: RunSuite<ClusterPlan> = {
  ...CLUSTER_SUITE,
  name: 'transactions',
  description: 'whole clusters whose clients run transactions and scripts across partitions',
  version: 8,
  defaultSeconds: CLUSTER_SUITE.leastSeconds,
  mutants: TRANSACTION_MUTANTS,
  counts: {
    committed: 'requests succeeded',
    aborted: 'failed',
    inDoubt: 'unknown',
    minorityTakeovers: 'takeovers without a majority',
    acceptedTears: 'tears accepted',
    tables: 'tables',
    moves: 'moves',
    ...RELOCATION_COUNTS,
    ...HOT_COUNTS,
  },
  draw: (seed, size) => withGatheringBySeed(withRelocationsBySeed(withHotKeysBySeed(drawTransactionPlan(seed, size)))),
  execute: (plan, mutant, logLine) => {
    const mutation = TRANSACTION_MUTANTS.find(({ name }) => name === mutant);
    return simulateCluster(plan, {
      extraLoad: (cluster) => new TransactionLoad(cluster, cluster.rng.fork('transactions'), plan.hasHotKeys),
      ...(mutation && { mutation }),
      ...(logLine && { logLine }),
    });
  },
};

function drawTransactionPlan(seed: number, size: RunSize): ClusterPlan {
  const rng = new SimRng(seed).fork('transaction plan');
  const drawn = rng.chance(REPLICATED_RUNS) ? REPLICAS : 1;
  const copies = size.copies === 0 ? drawn : size.copies;
  const isAtOne = rng.chance(RUNS_AT_ONE) && copies > 1;
  const isAvailable = isAtOne && new SimRng(seed).fork('failover').chance(AVAILABLE_RUNS);
  const locks = { lockTimeoutMs: rng.pick(LOCK_TIMEOUTS_MS), lockWaitMs: LOCK_WAIT_MS };
  const plan = drawClusterPlan(seed, size.seconds, copies);
  const kept = rng.pick(KEPT_FAULTS);
  const common = plan.steps
    .filter((step) => copies > 1 || !forgetsNode(step))
    .flatMap((step) => (isRandomFault(step) && !rng.chance(kept) ? [] : [milder(step)]));
  const gatewayFaults = drawGatewayFaults(rng, plan.endMs);
  const lostTail = copies > 1 && rng.chance(LOST_TAIL_RUNS) ? drawLostTail(rng, plan.storageNodes) : [];
  const steps = [...common, ...gatewayFaults, ...lostTail].toSorted((a, b) => a.atMs - b.atMs);
  const fixed = {
    ...plan,
    ...SIZES,
    steps,
    locks,
    isAtOne,
    isAvailable,
    isKept: true,
    hasSingleStore: false,
    hasReaders: false,
  };
  return copies > 1 && !isAtOne && isRaisingSeed(seed, size.copies) ? withRaises(fixed) : fixed;
}

/** Failovers, moves, power losses and long turns matter most to transactions, so runs keep all steps that cause them. */
function isRandomFault({ kind }: ClusterStep): boolean {
  return !['weather', 'crash', 'syncs-fail', 'ask', 'start', 'busy'].includes(kind);
}

function milder(step: ClusterStep): ClusterStep {
  if (step.kind !== 'weather') return step;
  const { drop, hopMs, late } = step.weather;
  const weather = { ...step.weather, drop: drop / MILDER, late: late / MILDER, hopMs: Math.min(hopMs, MAX_HOP_MS) };
  return { ...step, weather };
}

/** Gateways coordinate transactions, so they fail more often here than in other suites. */
function drawGatewayFaults(rng: SimRng, endMs: number): ClusterStep[] {
  return Array.from({ length: Math.floor(endMs / GATEWAY_FAULT_EVERY_MS) }, (): ClusterStep => {
    const fault = { atMs: Math.round(rng.between(0, endMs)), machine: gatewayName(rng.below(GATEWAYS)) };
    if (rng.chance(0.3)) return { ...fault, kind: 'pause', forMs: rng.between(50, 1_200) };
    return { ...fault, kind: 'crash', forMs: rng.between(5, 300), power: false };
  });
}

/**
 * A primary still serves the gateways but reaches no replica, and then crashes until others have taken over. This happens
 * early, while most transactions still commit.
 */
function drawLostTail(rng: SimRng, storageNodes: number): ClusterStep[] {
  const nodes = Array.from({ length: storageNodes }, (_, i) => storageName(i));
  const machine = rng.pick(nodes);
  const atMs = Math.round(rng.between(100, 1_000));
  const forMs = Math.round(rng.between(50, 300));
  const replicas = nodes.filter((name) => name !== machine);
  return [
    ...replicas.map((to): ClusterStep => ({ atMs, kind: 'cut', from: machine, to, both: false, forMs: forMs + 1 })),
    { atMs: atMs + forMs, kind: 'crash', machine, forMs: rng.between(800, 1_200), power: false },
  ];
}
