import { explorationSeed } from '../../../../../test/support/long-run.js';
import { expectModelAtMoments } from './moment-model.support.spec.js';

it(
  'the backup of a random moment equals the model, although the clocks differ',
  () => expectModelAtMoments('clocks that differ', explorationSeed(), 8),
  120_000,
);
