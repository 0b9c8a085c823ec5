import { explorationSeed } from '../../../../../test/support/long-run.js';
import { expectModelAtMoments, SCENARIOS } from './moment-model.support.spec.js';

const FIRST_SEED = explorationSeed();

describe.each(Object.keys(SCENARIOS))('the backup of a random moment, with %s', (name) => {
  it.each([1, 2, 3].map((i) => FIRST_SEED + i))(
    'equals the model, seed %i',
    (seed) => expectModelAtMoments(name, seed, 30),
    300_000,
  );
});
