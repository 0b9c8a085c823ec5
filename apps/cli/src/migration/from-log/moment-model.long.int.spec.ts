import { explorationSeed } from '../../../../../test/support/long-run.js';
import { expectModelAtMoments, SCENARIOS } from './moment-model.support.spec.js';

const SEED = explorationSeed() + 1;

it.each(Object.keys(SCENARIOS))(
  `the backup of a random moment equals the model, with %s (seed ${SEED})`,
  (name) => expectModelAtMoments(name, SEED, 15),
  300_000,
);
