import { COLLECTION_SUITE } from './collection-suite.js';

const MOST_SEEDS = 50;

describe('the collection checks detect the mutant', () => {
  it.each(COLLECTION_SUITE.mutants.map(({ description, name }) => [description, name]))(
    '%s',
    (_, name) => {
      const size = { seconds: COLLECTION_SUITE.leastSeconds, copies: 0 };
      const problemOf = (seed: number, mutant: string) =>
        COLLECTION_SUITE.execute(COLLECTION_SUITE.draw(seed, size), mutant).problem;
      let seed = 1;
      while (seed < MOST_SEEDS && problemOf(seed, name) === undefined) seed++;
      expect(seed).toBeLessThan(MOST_SEEDS);
      expect(problemOf(seed, '')).toBeUndefined();
    },
    600_000,
  );
});
