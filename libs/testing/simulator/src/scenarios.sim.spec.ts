import { explorationSize } from '../../../../test/support/long-run.js';
import { MEMORY_SCENARIOS } from './memory-scenarios.js';
import { SCENARIOS } from './scenarios.js';
import { runScenario, type Scenario } from './stage.js';

const MAX_SEEDS = explorationSize({ short: 3, long: Infinity });

describe('scenarios', () => {
  it.each(SCENARIOS.map((scenario) => [`${scenario.name}: ${scenario.promise}`, scenario] as const))(
    '%s',
    (_name, scenario) => {
      expect(runScenario({ ...scenario, seeds: Math.min(scenario.seeds, MAX_SEEDS) })).toEqual([]);
    },
  );
});

describe('the checker', () => {
  it('does not accept that a key is gone where no event says that it was evicted', () => {
    const scenario = MEMORY_SCENARIOS[0];
    const deaf: Scenario = {
      ...scenario,
      seeds: 1,
      run: (stage) => {
        stage.cluster.history.lose = () => undefined;
        scenario.run(stage);
      },
    };
    expect(runScenario(deaf).join('\n')).toMatch(/"filler\d+" is not linearizable/);
  });
});
