import { itSurvives, OTHER_CRASHES } from './batched-moves.support.spec.js';

describe('a batch of moves', () => {
  itSurvives(OTHER_CRASHES);
});
