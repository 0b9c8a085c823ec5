import { explorationSize } from '../../../../../test/support/long-run.js';
import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { CLUSTER_SUITE } from '../cluster/cluster-suite.js';
import { useScripts } from '../sim-scripts.js';
import { TRANSACTION_SUITE } from '../transactions/transaction-suite.js';
import { RELOCATION_COUNTS } from './prefix-changes.js';

const SECONDS = 8;
const TIMEOUT_MS = 600_000;

beforeAll(() => useScripts(SHARED_SCRIPTS));

const RUNS = [
  { suite: CLUSTER_SUITE, seeds: explorationSize({ short: [52, 53], long: [52, 53, 55, 56, 58] }) },
  { suite: TRANSACTION_SUITE, seeds: explorationSize({ short: [75], long: [70, 74, 75, 77] }) },
];

it.each(RUNS)(
  `prefixes change under faults: npm run sim -- --suite $suite.name --seconds ${SECONDS}, with the seeds $seeds`,
  ({ suite, seeds }) => {
    const results = seeds.map((seed) => suite.execute(suite.draw(seed, { seconds: SECONDS, copies: 0 }), ''));
    expect(results.filter(({ problem }) => problem !== undefined)).toEqual([]);
    const counts = [...Object.keys(RELOCATION_COUNTS), 'followed'];
    expect(counts.filter((count) => !results.some((result) => Reflect.get(result, count) > 0))).toEqual([]);
  },
  TIMEOUT_MS,
);

it(
  `gateways gather a queue by themselves: npm run sim -- --suite transactions --seconds ${SECONDS} --seed 57`,
  () => {
    const plan = TRANSACTION_SUITE.draw(57, { seconds: SECONDS, copies: 0 });
    const { problem, relocations } = TRANSACTION_SUITE.execute(plan, '');
    expect([plan.gathersQueues, problem, relocations]).toEqual([true, undefined, 1]);
  },
  TIMEOUT_MS,
);
