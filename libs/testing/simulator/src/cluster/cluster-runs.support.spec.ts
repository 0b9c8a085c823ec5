import { simulateCluster, type ClusterRunResult } from './cluster-run.js';
import { drawClusterPlan } from './draw-cluster-plan.js';

export function simulateFrom(start: number, count: number): ClusterRunResult[] {
  const seeds = Array.from({ length: count }, (_, i) => (start + i) % 0x1_0000_0000);
  return seeds.map((seed) => simulateCluster(drawClusterPlan(seed, undefined, 1)));
}

export const problemsOf = (results: readonly ClusterRunResult[]): string[] =>
  results.flatMap(({ seed, problem, atMs }) =>
    problem === undefined ? [] : [`npm run sim -- --suite cluster --copies 1 --seed ${seed}: ${problem} at ${atMs} ms`],
  );
