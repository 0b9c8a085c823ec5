import { SimRng } from '../sim-rng.js';
import type { ClusterPlan, ClusterStep } from './cluster-plan.js';

/** Share of the runs in which all disks fill. */
const FILLING_RUNS = 0.25;
const KIB = 1024;

/** Fills all disks together, once in each half of a run. The smaller volumes also run out of their reserves. */
export function withFullDisks(plan: ClusterPlan): ClusterPlan {
  const rng = new SimRng(plan.seed).fork('full disks');
  if (!rng.chance(FILLING_RUNS)) return plan;
  const volumeBytes = rng.pick([64, 256, 1024]) * KIB;
  const halfMs = plan.endMs / 2;
  const fills = [0, halfMs].map((fromMs): ClusterStep => {
    const forMs = rng.between(0.1, 0.6) * halfMs;
    const atMs = Math.round(fromMs + rng.between(0, halfMs - forMs));
    return { atMs, kind: 'fill-disks', leftBytes: rng.pick([0, volumeBytes / 8]), forMs };
  });
  return { ...plan, volumeBytes, steps: [...plan.steps, ...fills].toSorted((a, b) => a.atMs - b.atMs) };
}
