import { MEMORY_SCENARIOS } from '../memory-scenarios.js';
import { runScenario, type Scenario } from '../stage.js';

describe('the checker', () => {
  it('rejects a missing key if no event shows that it was evicted', () => {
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
