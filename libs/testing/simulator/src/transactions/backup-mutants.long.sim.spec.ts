import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { useScripts } from '../sim-scripts.js';
import { BACKUP_MUTANTS, BACKUP_SUITE } from './backup-suite.js';

const SIZE = { seconds: BACKUP_SUITE.defaultSeconds, copies: 0 };
const MUTANT_SEEDS = Array.from({ length: 20 }, (_, i) => i + 1);
const TIMEOUT_MS = 300_000;

/** Without faults and replicas, more transactions and cuts are completed and checked. */
const calmPlan = (seed: number) => ({ ...BACKUP_SUITE.draw(seed, { ...SIZE, copies: 1 }), steps: [], endMs: 2_000 });

beforeAll(() => useScripts(SHARED_SCRIPTS));

describe('the checks catch a storage node that', () => {
  it.each(BACKUP_MUTANTS)(
    '$description',
    ({ name }) => {
      const isCaught = (seed: number) => /a backup/.test(BACKUP_SUITE.execute(calmPlan(seed), name).problem ?? '');
      expect(MUTANT_SEEDS.some(isCaught)).toBe(true);
    },
    TIMEOUT_MS,
  );
});
