import { explorationSeed, explorationSize } from '../../../../../test/support/long-run.js';
import { simulateCluster, type ClusterRunResult } from './cluster-run.js';
import { drawClusterPlan } from './draw-cluster-plan.js';

const FIXED = explorationSize({ short: 3, long: 60 });
const RANDOM = explorationSize({ short: 1, long: 20 });
/** In the title of its test, so that a failure can be replayed: npm run sim -- --suite cluster --copies 1 --seed N. */
const RANDOM_START = explorationSeed();
const TIMEOUT_MS = 900_000;

function simulateFrom(start: number, count: number): ClusterRunResult[] {
  const seeds = Array.from({ length: count }, (_, i) => (start + i) % 0x1_0000_0000);
  return seeds.map((seed) => simulateCluster(drawClusterPlan(seed, undefined, 1)));
}

const problemsOf = (results: readonly ClusterRunResult[]): string[] =>
  results.flatMap(({ seed, problem, atMs }) =>
    problem === undefined ? [] : [`npm run sim -- --suite cluster --copies 1 --seed ${seed}: ${problem} at ${atMs} ms`],
  );

describe('a cluster in trouble', () => {
  it(
    `keeps its promises in ${FIXED} runs, in which much happens`,
    () => {
      const results = simulateFrom(1, FIXED);
      expect(problemsOf(results)).toEqual([]);
      type Count = Exclude<keyof ClusterRunResult, 'problem'>;
      const total = (key: Count): number => results.reduce((sum, result) => sum + result[key], 0);
      // The checks are worth something only where there is something to check.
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

  it(
    `keeps its promises in ${RANDOM} random runs, from seed ${RANDOM_START}`,
    () => expect(problemsOf(simulateFrom(RANDOM_START, RANDOM))).toEqual([]),
    TIMEOUT_MS,
  );

  it('copies to a storage node again that was forgotten and is back, while both processes live on', () => {
    // A link that began anew passed for the one that the replica remembered, and nothing more was taken from it.
    expect(simulateCluster(drawClusterPlan(348)).problem).toBeUndefined();
  });

  it.each([26, 43])('tells followers of changes what a restarted node has no more, as with seed %i', (seed) => {
    // A log that begins with an empty segment passed for a whole one, and a reader that came again was not told once more.
    expect(simulateCluster(drawClusterPlan(seed, undefined, 1)).problem).toBeUndefined();
  });

  it('has the same run for the same seed, with or without a transcript', () => {
    const plan = drawClusterPlan(7, 8);
    const lines: string[] = [];
    expect(simulateCluster(plan, { logLine: (line) => lines.push(line) })).toEqual(simulateCluster(plan));
    expect(lines.some((line) => line.includes('STEP'))).toBe(true);
    expect(simulateCluster(drawClusterPlan(8, 8))).not.toEqual(simulateCluster(plan));
  });
});
