import { simulateOwnership } from './ownership-run.js';
import { OWNERSHIP_MUTANTS } from './ownership-mutants.js';

const MOST_SEEDS = 500;
const SECONDS = 10;

describe('the ownership checks detect the mutant', () => {
  it.each(OWNERSHIP_MUTANTS.map((mutant) => [mutant.description, mutant] as const))(
    '%s',
    (_, mutation) => {
      let seed = 1;
      while (seed <= MOST_SEEDS && simulateOwnership(seed, { mutation, seconds: SECONDS }).problem === undefined)
        seed++;
      expect(seed).toBeLessThanOrEqual(MOST_SEEDS);
    },
    300_000,
  );
});
