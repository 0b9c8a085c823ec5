import { drawPlan } from './raft-plan.js';
import { simulateRaft } from './raft-run.js';
import { RAFT_MUTANTS } from './mutants.js';

const MOST_SEEDS = 500;
const SECONDS = 12;

describe('the Raft checks detect the mutant', () => {
  it.each(RAFT_MUTANTS.map((mutant) => [mutant.description, mutant] as const))(
    '%s',
    (_, mutant) => {
      let seed = 1;
      while (seed <= MOST_SEEDS && simulateRaft(drawPlan(seed, SECONDS), { mutation: mutant }).problem === undefined)
        seed++;
      expect(seed).toBeLessThanOrEqual(MOST_SEEDS);
    },
    300_000,
  );
});
