/** Chooses the size of an exploration: small by default, full for `npm run test:long`. */
export function explorationSize<T>(sizes: { readonly short: T; readonly long: T }): T {
  return process.env['TEST_LONG'] === '1' ? sizes.long : sizes.short;
}

/** The seed of CI. Any value must pass. */
const DEFAULT_SEED = 1_000_003;
const SEED_COUNT = 0x1_0000_0000;

/** Returns the seed of random tests: TEST_SEED if set, else a fixed one for CI and a new one for `npm run test:long`. */
export function explorationSeed(): number {
  const text = process.env['TEST_SEED'] ?? '';
  if (text === '') return explorationSize({ short: DEFAULT_SEED, long: Math.floor(Math.random() * SEED_COUNT) });
  if (!/^-?\d{1,10}$/.test(text)) throw new Error(`TEST_SEED must be a 32-bit integer, not "${text}"`);
  // fast-check prints seeds as signed integers; the simulator takes unsigned ones.
  return Number(text) >>> 0;
}

/** Whether this is `npm run test:long`, which also repeats checks with further peers and setups. */
export const isLongRun = (): boolean => explorationSize({ short: false, long: true });
