import { explorationSize } from '../../../../../test/support/long-run.js';
import { COLLECTION_SUITE } from './collection-suite.js';

const SECONDS = COLLECTION_SUITE.leastSeconds;
const SEEDS = explorationSize({ short: 1, long: 12 });
const TIMEOUT_MS = 600_000;

function simulate(seed: number, copies: number, mutant = '') {
  return COLLECTION_SUITE.live(COLLECTION_SUITE.draw(seed, { seconds: SECONDS, copies }), mutant);
}

describe('collections in a cluster with faults', () => {
  it.each([1, 3])(
    'keep every pushed element until it is popped once, and converge on %i replicas',
    (copies) => {
      for (let seed = 1; seed <= SEEDS; seed++) {
        const replay = `npm run sim -- --suite collections --copies ${copies} --seconds ${SECONDS} --seed ${seed}`;
        const result = simulate(seed, copies);
        expect({ replay, problem: result.problem }).toEqual({ replay, problem: undefined });
        expect(Reflect.get(result, 'popped')).toBeGreaterThan(0);
      }
    },
    TIMEOUT_MS,
  );
});
