// Divides the scenarios among the files `part-*` of this folder, so that several workers can run them.
import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { SCENARIOS } from '../scenarios.js';
import { runScenario, type Scenario } from '../stage.js';

/** Scenarios whose seed chooses a fault or its victim's role. In the others, it changes only the timing or picks among equal nodes. */
const VARIED = [
  'one-disk-fills-long-before-the-others',
  'a-failover-keeps-a-transaction-whole',
  'death-before-the-first-table',
  'cut-off-from-the-coordinator-alone',
  'coordinator-leader-killed-under-load',
  'a-transaction-survives-a-crash-at-each-step',
  'a-repeated-transaction-takes-effect-once',
  'each-step-of-a-commit-waits-for-syncs',
  'a-power-cut-keeps-transactions-of-sole-owners-whole',
];

const seedsOf = ({ name, seeds }: Scenario): number =>
  explorationSize({ short: Math.min(seeds, VARIED.some((start) => name.startsWith(start)) ? 3 : 1), long: seeds });

export function testScenariosOf(specPath: string): void {
  const parts = readdirSync(import.meta.dirname)
    .filter((name) => /^part-\d+\.sim\.spec\.ts$/.test(name))
    .toSorted();
  const scenarios = SCENARIOS.filter((_, i) => parts[i % parts.length] === basename(specPath));
  it.each(scenarios.map((scenario) => [`${scenario.name}: ${scenario.promise}`, scenario] as const))(
    '%s',
    (_name, scenario) => {
      expect(runScenario({ ...scenario, seeds: seedsOf(scenario) })).toEqual([]);
    },
  );
}
