import { explorationSize } from '../../../../../test/support/long-run.js';
import { simulateCluster } from './cluster-run.js';
import { drawClusterPlan } from './draw-cluster-plan.js';
import { withFullDisks } from './draw-full-disks.js';

it.each(explorationSize({ short: [15], long: [15, 29] }))(
  'three replicas lose no write when all disks fill among other faults, with seed %i',
  (seed) => {
    const plan = withFullDisks(drawClusterPlan(seed, undefined, 3));
    expect(plan.steps.map(({ kind }) => kind)).toContain('fill-disks');
    expect(simulateCluster(plan).problem).toBeUndefined();
  },
  120_000,
);
