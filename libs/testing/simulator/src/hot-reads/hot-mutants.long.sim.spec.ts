import { runScenario } from '../stage.js';
import { HOT_MUTANTS } from './hot-mutants.js';
import { HOT_SCENARIOS } from './hot-scenarios.js';

describe('a scenario finds a stale read if a process', () => {
  it.each(HOT_MUTANTS.map((mutant) => [mutant.description, mutant] as const))('%s', (_, mutant) => {
    const scenario = { ...HOT_SCENARIOS.find(({ name }) => name === mutant.scenario)!, seeds: 1 };
    expect(runScenario(scenario)).toEqual([]);
    const findings = runScenario(scenario, mutant.make()).join('\n');
    expect(findings).toMatch(/the read after the write: (old|null) instead of new/);
  });
});
