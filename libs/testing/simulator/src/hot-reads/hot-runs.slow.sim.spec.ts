import { explorationSize } from '../../../../../test/support/long-run.js';
import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import type { ClusterRunResult } from '../cluster/cluster-run.js';
import { CLUSTER_SUITE } from '../cluster/cluster-suite.js';
import { useScripts } from '../sim-scripts.js';
import { TRANSACTION_SUITE } from '../transactions/transaction-suite.js';

const SECONDS = 8;
const SEEDS = explorationSize({ short: [115], long: Array.from({ length: 40 }, (_, i) => i + 100) });
const CASES = explorationSize({
  short: [
    { suite: CLUSTER_SUITE, copies: 1 },
    { suite: TRANSACTION_SUITE, copies: 3 },
  ],
  long: [CLUSTER_SUITE, TRANSACTION_SUITE].flatMap((suite) => [1, 3].map((copies) => ({ suite, copies }))),
});
const TIMEOUT_MS = 600_000;

beforeAll(() => useScripts(SHARED_SCRIPTS));

describe('runs with hot keys keep their invariants, and gateways answer most of their reads', () => {
  it.each(CASES)(
    'npm run sim -- --suite $suite.name --seconds 8 --copies $copies',
    ({ suite, copies }) => {
      const plans = SEEDS.map((seed) => suite.draw(seed, { seconds: SECONDS, copies }));
      const hot = plans.filter(({ hasHotKeys }) => hasHotKeys === true);
      const results = hot.map((plan) => suite.execute(plan, '') as ClusterRunResult);
      // A change of prefixes suspends hot reads, and such runs make one after another.
      const settled = results.filter((_, i) => !hot[i].steps.some(({ kind }) => kind === 'relocate'));
      const total = (key: 'hotReads' | 'hotRunReads' | 'undecided'): number =>
        settled.reduce((sum, result) => sum + (result[key] ?? 0), 0);
      expect(results.filter(({ problem }) => problem !== undefined)).toEqual([]);
      expect(total('hotReads')).toBeGreaterThan(total('hotRunReads') / 2);
      expect(total('undecided')).toBe(0);
    },
    TIMEOUT_MS,
  );
});
