import { explorationSize } from '../../../../../test/support/long-run.js';
import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { useScripts } from '../sim-scripts.js';
import { BACKUP_SUITE } from './backup-suite.js';

const SIZE = { seconds: BACKUP_SUITE.defaultSeconds, copies: 0 };
const SEEDS = Array.from({ length: explorationSize({ short: 2, long: 40 }) }, (_, i) => i + 5);
const TIMEOUT_MS = 300_000;

beforeAll(() => useScripts(SHARED_SCRIPTS));

describe('a backup under faults is one moment or fails', () => {
  it.each(SEEDS)(
    'npm run sim -- --suite backups --seed %i',
    (seed) => {
      const result = BACKUP_SUITE.execute(BACKUP_SUITE.draw(seed, SIZE), '');
      expect(result.problem).toBeUndefined();
      // Two backups follow the faults.
      expect(Reflect.get(result, 'backups')).toBeGreaterThan(2);
    },
    TIMEOUT_MS,
  );
});
