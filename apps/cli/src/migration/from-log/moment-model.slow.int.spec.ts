import { explorationSeed } from '../../../../../test/support/long-run.js';
import { expectModelAtMoments } from './moment-model.support.spec.js';

it.each(['a primary that is cut off, and a crash', 'clocks that differ'])(
  'the backup of a random moment equals the model, with %s',
  (name) => expectModelAtMoments(name, explorationSeed(), 8),
  120_000,
);
