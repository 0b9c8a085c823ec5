import { CLUSTER_SUITE } from './cluster-suite.js';

const MOST_SEEDS = 500;

describe('the cluster checks detect the mutant', () => {
  it.each(CLUSTER_SUITE.mutants.map((mutant) => [mutant.description, mutant] as const))(
    '%s',
    (_, { name, copies = 0, seed: first = 1 }) => {
      const size = { seconds: CLUSTER_SUITE.defaultSeconds, copies };
      const isCaught = (seed: number): boolean =>
        CLUSTER_SUITE.execute(CLUSTER_SUITE.draw(seed, size), name).problem !== undefined;
      let runs = 0;
      while (runs < MOST_SEEDS && !isCaught(first + runs)) runs++;
      expect(runs).toBeLessThan(MOST_SEEDS);
    },
    600_000,
  );
});
