import { explorationSeed, explorationSize } from '../../../../../test/support/long-run.js';
import { problemsOf, simulateFrom } from './cluster-runs.support.spec.js';

const RUNS = explorationSize({ short: 1, long: 20 });
/** The seed appears in the test title, so that a failure can be replayed: npm run sim -- --suite cluster --copies 1 --seed N. */
const START = explorationSeed();
const TIMEOUT_MS = 900_000;

it(
  `a cluster under faults violates no invariant in ${RUNS} random runs, from seed ${START}`,
  () => expect(problemsOf(simulateFrom(START, RUNS))).toEqual([]),
  TIMEOUT_MS,
);
