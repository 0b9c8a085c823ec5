import { SHARED_SCRIPTS } from '../../../../test/support/shared-scripts.js';
import { testKillsWithWrongClock } from './exactly-once.support.spec.js';
import { useScripts } from './sim-scripts.js';

beforeAll(() => useScripts(SHARED_SCRIPTS));

describe('plain commands', () => {
  testKillsWithWrongClock('behind');
});
