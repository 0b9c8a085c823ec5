// Divides the scenarios among the files `part-*` of this folder, so that several workers can run them.
import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { SCENARIOS } from '../scenarios.js';
import { runScenario, type Scenario } from '../stage.js';

/** Scenarios that take about a second or more per seed, and whose seed changes only the timing. */
const SLOW = [
  'a-store-of-one-copy-is-back-with-its-node',
  'a-node-that-was-forgotten-while-it-was-cut-off-takes-new-keys-along',
  'the-last-copy-takes-over-where-stores-are-available',
  'the-last-copy-counts-once-the-others-are-forgotten',
  'flapping-node-changes-the-table-ever-less',
  'copies-of-filters-hide-nothing-for-long',
  'replicas-answer-within-the-bound',
  'entries-expire-after-clocks-were-set-back',
  'node-with-the-wrong-time-leads-nothing',
  'node-with-the-right-time-leads-again',
  'changes-are-seen-beside-a-node-that-is-ahead',
  'changes-are-seen-beside-a-node-that-is-behind',
];

const seedsOf = ({ name, seeds }: Scenario): number =>
  explorationSize({ short: Math.min(seeds, SLOW.includes(name) ? 1 : 3), long: seeds });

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
