import { explorationSize } from '../../../../../test/support/long-run.js';
import { REPLAY_SUITE } from './replay-suite.js';

const SIZE = { seconds: REPLAY_SUITE.defaultSeconds, copies: 0 };
const SEEDS = Array.from({ length: explorationSize({ short: 1, long: 30 }) }, (_, i) => i + 1);
const TIMEOUT_MS = 300_000;

describe('a follower of the replay feed stays equal through failovers and moves', () => {
  it.each(SEEDS)(
    'npm run sim -- --suite replays --seed %i',
    (seed) => {
      const result = REPLAY_SUITE.execute(REPLAY_SUITE.draw(seed, SIZE), '');
      expect(result.problem).toBeUndefined();
      expect(Reflect.get(result, 'copied')).toBeGreaterThan(0);
    },
    TIMEOUT_MS,
  );

  // Many plans retain so little of the log that the follower only copies.
  it(
    'replays changes of three replicas from a long log',
    () => {
      const plan = REPLAY_SUITE.draw(25, SIZE);
      const result = REPLAY_SUITE.execute({ ...plan, tuning: { ...plan.tuning, retentionBytes: 2 ** 26 } }, '');
      expect([plan.copies, result.problem]).toEqual([3, undefined]);
      expect(Reflect.get(result, 'replayed')).toBeGreaterThan(0);
    },
    TIMEOUT_MS,
  );

  it(
    'notices a change that is applied twice',
    () => {
      const calmPlan = (seed: number) => ({
        ...REPLAY_SUITE.draw(seed, { ...SIZE, copies: 1 }),
        steps: [],
        endMs: 6_000,
      });
      const isCaught = (seed: number) =>
        /follower's copy/.test(REPLAY_SUITE.execute(calmPlan(seed), 'cut-without-positions').problem ?? '');
      expect([1, 2, 3, 4].some(isCaught)).toBe(true);
    },
    TIMEOUT_MS,
  );
});
