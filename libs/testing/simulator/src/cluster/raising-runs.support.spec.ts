import type { ClusterPlan } from './cluster-plan.js';
import { simulateCluster } from './cluster-run.js';
import { drawClusterPlan } from './draw-cluster-plan.js';
import { withRaises } from './draw-raises.js';

const SECONDS = 10;
const WHOLE_LOG_BYTES = 64 * 1024 * 1024;

/** Returns a plan whose logs keep every change, so that the feed has no excuse for a gap. Its reader always pauses. */
function planWith(firstCopies: number, hasWideStore: boolean): ClusterPlan {
  for (let seed = 1; ; seed++) {
    const plan = withRaises(drawClusterPlan(seed, SECONDS, 3));
    if (plan.firstCopies !== firstCopies || plan.hasWideStore !== hasWideStore) continue;
    const steps = plan.steps
      .filter(({ kind }) => kind !== 'folder')
      .map((step) => (step.kind === 'raise' ? { ...step, forMs: 3_000 } : step));
    return { ...plan, steps, tuning: { ...plan.tuning, retentionBytes: WHOLE_LOG_BYTES } };
  }
}

export function itRaises(...raises: [firstCopies: number, hasWideStore: boolean][]): void {
  it.each(raises)(
    'loses no write and no change, from %i replicas (beside a store with three: %s)',
    (firstCopies, hasWideStore) => {
      const { problem, switches, followed, gaps } = simulateCluster(planWith(firstCopies, hasWideStore));
      expect({ problem, gaps }).toEqual({ problem: undefined, gaps: 0 });
      expect(Math.min(switches, followed)).toBeGreaterThan(0);
    },
    120_000,
  );
}
