import { explorationSize } from '../../../../../test/support/long-run.js';
import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { useScripts } from '../sim-scripts.js';
import { TRANSACTION_SUITE } from './transaction-suite.js';

const SIZE = { seconds: TRANSACTION_SUITE.defaultSeconds, copies: 0 };
/** The first seed has three replicas, and the second has one. */
const SEEDS = Array.from({ length: explorationSize({ short: 2, long: 40 }) }, (_, i) => i + 5);
const TIMEOUT_MS = 120_000;

beforeAll(() => useScripts(SHARED_SCRIPTS));

describe('transactions keep their invariants under faults', () => {
  it.each(SEEDS)(
    'npm run sim -- --suite transactions --seed %i',
    (seed) => {
      const result = TRANSACTION_SUITE.execute(TRANSACTION_SUITE.draw(seed, SIZE), '');
      expect(result.problem).toBeUndefined();
      expect(Reflect.get(result, 'committed')).toBeGreaterThan(0);
    },
    TIMEOUT_MS,
  );
});
