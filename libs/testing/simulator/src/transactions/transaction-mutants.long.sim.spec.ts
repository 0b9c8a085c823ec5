import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { useScripts } from '../sim-scripts.js';
import { runScenario } from '../stage.js';
import { TRANSACTION_MUTANTS } from './transaction-mutants.js';
import { TRANSACTION_SCENARIOS } from './transaction-scenarios.js';

beforeAll(() => useScripts(SHARED_SCRIPTS));

describe('a scenario catches a process that', () => {
  it.each(TRANSACTION_MUTANTS.map((mutant) => [mutant.description, mutant] as const))('%s', (_, mutant) => {
    const scenario = TRANSACTION_SCENARIOS.find(({ name }) => name === mutant.scenario)!;
    expect(runScenario({ ...scenario, seeds: 1 }, mutant.make())[0]).toMatch(mutant.finding);
  });
});
