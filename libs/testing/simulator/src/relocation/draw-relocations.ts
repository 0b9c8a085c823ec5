/**
 * Adds changes of the TOGETHER prefixes to a plan. A relocation needs all owners and is short, so most random faults are
 * removed, and others are aimed at its phases.
 */
import { coordinatorName, gatewayName, storageName } from '../cluster-settings.js';
import {
  type ClusterPlan,
  type ClusterStep,
  CURRENT_LEADER,
  forgetsNode,
  RELOCATION_PHASES,
} from '../cluster/cluster-plan.js';
import { SimRng } from '../sim-rng.js';

/** Specs and mutants depend on the plans of the lower seeds. */
const FIRST_SEED = 50;
/** Share of the runs that may lose no write. */
const RELOCATING_RUNS = 0.4;
/** Share of the other faults that such a run keeps. */
const KEPT_FAULTS = [0.05, 0.2];
const RELOCATE_EVERY_MS = 700;
/** Share of the relocations at which a fault is aimed. */
const DISTURBED = 0.6;
/** Each begins some keys of the suites' workloads. */
const PREFIXES = ['a', 'bank', 'c', 'doc:', 'h', 'l', 'r', 'r1', 's', 'text'];

export function withRelocationsBySeed(plan: ClusterPlan): ClusterPlan {
  const { seed, isKept, isAtOne } = plan;
  const isEligible = seed >= FIRST_SEED && isKept && isAtOne !== true;
  return isEligible && new SimRng(seed).fork('relocating').chance(RELOCATING_RUNS) ? withRelocations(plan) : plan;
}

/** In some of the runs without other changes of prefixes, the gateways make one by themselves. */
export function withGatheringBySeed(plan: ClusterPlan): ClusterPlan {
  const { seed, isKept, isAtOne, steps } = plan;
  const isEligible = seed >= FIRST_SEED && isKept && isAtOne !== true && !steps.some(({ kind }) => kind === 'relocate');
  return isEligible && new SimRng(seed).fork('gathering').chance(RELOCATING_RUNS) ? withGathering(plan) : plan;
}

export function withGathering(plan: ClusterPlan): ClusterPlan {
  const { steps } = withRelocations(plan);
  const aims = steps.flatMap((step) =>
    step.kind === 'relocate' ? [{ atMs: 0, kind: step.kind, phase: step.phase, faults: step.faults }] : [],
  );
  return {
    ...plan,
    gathersQueues: true,
    steps: [...aims.slice(0, 1), ...steps.filter(({ kind }) => kind !== 'relocate')],
  };
}

/** No node is forgotten, which would excuse the loss of keys that have one replica. */
export function withRelocations(plan: ClusterPlan): ClusterPlan {
  const rng = new SimRng(plan.seed).fork('relocations');
  const share = rng.pick(KEPT_FAULTS);
  const isKept = ({ kind }: ClusterStep): boolean =>
    ['weather', 'raise', 'at-switch', 'lose-coordinators'].includes(kind) || rng.chance(share);
  const steps = plan.steps.filter((step) => !forgetsNode(step) && isKept(step)).map(withFewerLosses);
  for (let fromMs = 0; fromMs + RELOCATE_EVERY_MS < plan.endMs; fromMs += RELOCATE_EVERY_MS) {
    steps.push({
      atMs: Math.round(fromMs + rng.between(0, RELOCATE_EVERY_MS)),
      kind: 'relocate',
      together: rng.chance(0.5) ? PREFIXES.filter(() => rng.chance(0.5)) : rng.pick([[], ['']]),
      phase: rng.pick(RELOCATION_PHASES),
      faults: rng.chance(DISTURBED) ? drawAimed(rng, plan) : [],
    });
  }
  return { ...plan, steps: steps.toSorted((a, b) => a.atMs - b.atMs) };
}

/** A relocation needs hundreds of messages, and the loss of one can end it. */
function withFewerLosses(step: ClusterStep): ClusterStep {
  return step.kind === 'weather' ? { ...step, weather: { ...step.weather, drop: step.weather.drop / 20 } } : step;
}

function drawAimed(rng: SimRng, plan: ClusterPlan): ClusterStep[] {
  const machine = storageName(rng.below(plan.storageNodes));
  const gateway = gatewayName(rng.below(plan.gateways));
  const timing = { atMs: rng.pick([0, rng.between(0, 10)]), forMs: rng.between(20, 1_000) };
  const crash = (name: string): ClusterStep => ({ ...timing, kind: 'crash', machine: name, power: true });
  const crashes = (length: number, nameOf: (index: number) => string): ClusterStep[] =>
    Array.from({ length }, (_, i) => crash(nameOf(i)));
  return rng.pick<ClusterStep[]>([
    [crash(machine)],
    [crash(gateway)],
    [crash(CURRENT_LEADER)],
    [{ ...timing, kind: 'pause', machine: gateway, forMs: rng.between(200, 2_000) }],
    [{ ...timing, kind: rng.pick(['pause', 'deaf', 'mute', 'disk-hangs', 'syncs-fail'] as const), machine }],
    [{ atMs: 0, kind: 'ask', gateway, change: { type: 'MovePrimary', partition: rng.below(8), target: '' } }],
    [
      ...crashes(plan.coordinators + plan.spareCoordinators, coordinatorName),
      ...crashes(plan.storageNodes + plan.lateStorageNodes, storageName),
      ...crashes(plan.gateways, gatewayName),
    ],
  ]);
}
