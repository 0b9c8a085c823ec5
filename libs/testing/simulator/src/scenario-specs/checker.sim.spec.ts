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

  it('accepts no eviction as the reason for a missing key at QUORUM', () => {
    const scenario = MEMORY_SCENARIOS[0];
    const evicting: Scenario = {
      ...scenario,
      seeds: 1,
      settings: { ...scenario.settings, consistency: 'QUORUM' },
      run: (stage) => {
        stage.form();
        stage.demandOk(
          stage.ask(stage.client(), { words: ['STORE', 'ALTER', 'default', 'POLICY', 'sieve'], steps: [] }),
          'the change',
        );
        scenario.run(stage);
      },
    };
    expect(runScenario(evicting).join('\n')).toMatch(/"filler\d+" is not linearizable/);
  });
});
