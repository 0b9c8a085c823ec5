import { explorationSize } from '../../../../../test/support/long-run.js';
import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { useScripts } from '../sim-scripts.js';
import { BACKUP_SUITE } from './backup-suite.js';

/** The faults of a short run may make every backup fail. Its seed is then also run for longer. */
const SECONDS = [1, 2, 4, 8].map((factor) => factor * BACKUP_SUITE.defaultSeconds);
const BACKUPS_AFTER_FAULTS = 2;
const SEEDS = Array.from({ length: explorationSize({ short: 1, long: 40 }) }, (_, i) => i + 5);
const TIMEOUT_MS = 300_000;

beforeAll(() => useScripts(SHARED_SCRIPTS));

describe('a backup under faults is one moment or fails', () => {
  it.each(SEEDS)(
    'npm run sim -- --suite backups --seed %i',
    (seed) => {
      let backups = 0;
      for (const seconds of SECONDS) {
        const result = BACKUP_SUITE.execute(BACKUP_SUITE.draw(seed, { seconds, copies: 0 }), '');
        expect({ seconds, problem: result.problem }).toEqual({ seconds, problem: undefined });
        backups = Reflect.get(result, 'backups');
        if (backups > BACKUPS_AFTER_FAULTS) break;
      }
      expect(backups).toBeGreaterThan(BACKUPS_AFTER_FAULTS);
    },
    TIMEOUT_MS,
  );
});
