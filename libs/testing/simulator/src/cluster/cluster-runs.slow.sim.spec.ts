import { explorationSize } from '../../../../../test/support/long-run.js';
import { simulateCluster, type ClusterRunResult } from './cluster-run.js';
import { problemsOf, simulateFrom } from './cluster-runs.support.spec.js';
import { drawClusterPlan } from './draw-cluster-plan.js';

const FIXED = explorationSize({ short: 3, long: 60 });
const TIMEOUT_MS = 900_000;

describe('a cluster under faults', () => {
  it(
    `violates no invariant in ${FIXED} runs with plenty of activity`,
    () => {
      const results = simulateFrom(1, FIXED);
      expect(problemsOf(results)).toEqual([]);
      type Count = Exclude<keyof ClusterRunResult, 'problem'>;
      const total = (key: Count): number => results.reduce((sum, result) => sum + result[key], 0);
      // The checks are meaningful only if the runs did enough work.
      expect(total('operations')).toBeGreaterThan(FIXED * 800);
      expect(total('entries')).toBeGreaterThan(FIXED * 60);
      expect(total('terms')).toBeGreaterThan(FIXED * 4);
      expect(total('moves')).toBeGreaterThan(FIXED * 8);
      expect(total('changes')).toBeGreaterThan(FIXED * 4);
      expect(total('replaced')).toBeGreaterThan(FIXED * 0.3);
      expect(total('snapshots')).toBeGreaterThan(FIXED * 0.3);
      expect(total('undecided')).toBeLessThan(FIXED * 0.2);
    },
    TIMEOUT_MS,
  );

  it('resumes replication to a storage node that was forgotten and rejoined while neither process restarted', () => {
    // The replica must not mistake the new link for the one that it remembers, or it accepts nothing more from it.
    expect(simulateCluster(drawClusterPlan(348)).problem).toBeUndefined();
  });

  it.each([26, 43])('notifies feed followers of changes that a restarted node no longer has (seed %i)', (seed) => {
    // A log that begins with an empty segment must not count as complete, and a reader that returns must be notified
    // again.
    expect(simulateCluster(drawClusterPlan(seed, undefined, 1)).problem).toBeUndefined();
  });

  it('produces the same run for the same seed, with or without a transcript', () => {
    const plan = drawClusterPlan(7, 8);
    const lines: string[] = [];
    const result = simulateCluster(plan);
    expect(simulateCluster(plan, { logLine: (line) => lines.push(line) })).toEqual(result);
    expect(lines.some((line) => line.includes('STEP'))).toBe(true);
    expect(simulateCluster(drawClusterPlan(8, 8))).not.toEqual(result);
  });
});
