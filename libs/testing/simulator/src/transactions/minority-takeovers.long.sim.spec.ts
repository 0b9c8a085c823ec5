// A transaction may tear only if a takeover without a majority has lost a part of it.
import { mock } from 'node:test';
import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { useScripts } from '../sim-scripts.js';
import { MinorityTakeovers } from './minority-takeovers.js';
import { TRANSACTION_SUITE } from './transaction-suite.js';

/** If a change of the simulator leaves the run without a tear, take another seed. */
const TEARING_SEED = 264;
const TEAR = /^(the sum of the accounts is|a transaction is torn|.* remains twice)/;
const TIMEOUT_MS = 120_000;

const crash = (machine: string, atMs: number, forMs: number) =>
  ({ kind: 'crash', machine, atMs, forMs, power: false }) as const;

/** st3 misses two seconds of writes, and takes over because st1 and st2 stay down for longer than `lost_after_ms`. */
function runAvailable(seed: number, mutant = '') {
  const drawn = TRANSACTION_SUITE.draw(seed, { seconds: TRANSACTION_SUITE.defaultSeconds, copies: 0 });
  const steps = [crash('st3', 100, 2_000), crash('st1', 2_000, 18_000), crash('st2', 2_000, 18_000)];
  const store = { copies: 3, isAtOne: true, isAvailable: true };
  const plan = { ...drawn, ...store, storageNodes: 4, lateStorageNodes: 0, steps, endMs: 20_000 };
  return TRANSACTION_SUITE.execute(plan, mutant);
}

beforeAll(() => useScripts(SHARED_SCRIPTS));
afterEach(() => mock.restoreAll());

describe('a run on an available store', () => {
  it(
    'accepts and counts the tears of a takeover without a majority',
    () => {
      const result = runAvailable(TEARING_SEED);
      expect(result.problem).toBeUndefined();
      expect(Reflect.get(result, 'minorityTakeovers')).toBeGreaterThan(0);
      expect(Reflect.get(result, 'acceptedTears')).toBeGreaterThan(0);
    },
    TIMEOUT_MS,
  );

  it(
    'fails on the same tears if every takeover counts as having a majority',
    () => {
      mock.method(MinorityTakeovers.prototype, 'lacksMajority', () => false);
      expect(runAvailable(TEARING_SEED)).toMatchObject({ problem: expect.stringMatching(TEAR), acceptedTears: 0 });
    },
    TIMEOUT_MS,
  );

  it(
    'fails on the tears that a bug causes outside such a takeover',
    () => {
      const result = runAvailable(TEARING_SEED, 'drops-commit');
      expect(result.problem).toMatch(TEAR);
      expect(Reflect.get(result, 'minorityTakeovers')).toBeGreaterThan(0);
    },
    TIMEOUT_MS,
  );
});
