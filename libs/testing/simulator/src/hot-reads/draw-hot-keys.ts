/**
 * Turns a plan into one with hot keys. A gateway holds leases only while it reaches a primary quickly, so many random faults
 * are removed, and others are aimed at the gateways.
 */
import { LEASE_MARGIN } from '#libs/durability/ownership';
import { gatewayName, storageName } from '../cluster-settings.js';
import type { ClusterPlan, ClusterStep } from '../cluster/cluster-plan.js';
import { SimRng } from '../sim-rng.js';

/** Specs and mutants depend on the plans of the lower seeds. */
const FIRST_SEED = 100;
/** Share of the runs whose reads are checked. */
const HOT_RUNS = 0.3;
const MIN_GATEWAYS = 2;
/** Share of the faults of these kinds that such a run keeps. */
const KEPT_FAULTS = [0.15, 0.4];
const THINNED: ReadonlySet<ClusterStep['kind']> = new Set([
  'crash',
  'stop',
  'pause',
  'busy',
  'lose-bus',
  'outage',
  'cut',
  'deaf',
  'mute',
]);
const MAX_HOP_MS = 5;
const MAX_DROP = 0.005;
const MAX_LATE = 0.01;
const AIMED_EVERY_MS = 3_000;

export function withHotKeysBySeed(plan: ClusterPlan): ClusterPlan {
  const isEligible = plan.seed >= FIRST_SEED && plan.isAtOne !== true;
  return isEligible && new SimRng(plan.seed).fork('hot').chance(HOT_RUNS) ? withHotKeys(plan) : plan;
}

export function withHotKeys(plan: ClusterPlan): ClusterPlan {
  const rng = new SimRng(plan.seed).fork('hot keys');
  const share = rng.pick(KEPT_FAULTS);
  const hot = { ...plan, hasHotKeys: true, clockDrift: LEASE_MARGIN, gateways: Math.max(MIN_GATEWAYS, plan.gateways) };
  const kept = plan.steps.filter(({ kind }) => !THINNED.has(kind) || rng.chance(share)).map(milder);
  const aimed = Array.from({ length: Math.floor(plan.endMs / AIMED_EVERY_MS) }, () => drawAimed(rng, hot));
  return { ...hot, steps: [...kept, ...aimed.flat()].toSorted((a, b) => a.atMs - b.atMs) };
}

function milder(step: ClusterStep): ClusterStep {
  if (step.kind !== 'weather') return step;
  const { drop, late, hopMs } = step.weather;
  const limited = {
    drop: Math.min(drop, MAX_DROP),
    late: Math.min(late, MAX_LATE),
    hopMs: Math.min(hopMs, MAX_HOP_MS),
  };
  return { ...step, weather: { ...step.weather, ...limited } };
}

/** One gateway misses its revocations, often while primaries change. */
function drawAimed(rng: SimRng, plan: ClusterPlan): ClusterStep[] {
  const index = rng.below(plan.gateways);
  const [gateway, other] = [index, (index + 1) % plan.gateways].map(gatewayName);
  const node = storageName(rng.below(plan.storageNodes));
  const atMs = Math.round(rng.between(0, plan.endMs));
  const timing = { atMs, forMs: rng.between(50, 1_000) };
  const absence = rng.pick<ClusterStep>([
    { ...timing, kind: rng.pick(['pause', 'deaf', 'mute'] as const), machine: gateway },
    { ...timing, kind: 'split', left: [gateway] },
    { ...timing, kind: 'split', left: [gateway, node] },
    { ...timing, kind: 'cut', from: node, to: gateway, both: false },
  ]);
  const changes = rng.pick<ClusterStep[]>([
    [],
    [{ atMs, kind: 'crash', machine: node, forMs: rng.between(5, 80), power: false }],
    [{ ...timing, kind: 'drain', machine: node }],
    [{ atMs, kind: 'ask', gateway: other, change: { type: 'MovePrimary', partition: rng.below(8), target: '' } }],
  ]);
  return [absence, ...changes];
}
