// The shares of the spec files fit the limits of `npm test` and `.ci/run`, and the runner holds each file to its share.
import { checkShares, LIMIT_SECONDS, plannedSeconds } from '../../scripts/lib/test-budget.mjs';
import { SHARES } from '../../scripts/lib/test-shares.mjs';
import { tierOf } from '../../scripts/lib/test-tiers.mjs';
import { sourceFiles } from '../support/source-tree.js';

describe('the table of shares', () => {
  const endings = ['unit', 'int', 'sim', 'e2e'].map((kind) => `.${kind}.spec.ts`);
  const folders = ['apps', 'bench', 'chaos', 'console', 'libs', 'test'];
  const specs = sourceFiles(folders, endings).map(({ path }) => path);

  it.each([
    { command: 'npm test', name: 'short', minutes: 5 },
    { command: '.ci/run', name: 'ci', minutes: 45 },
  ])('lets $command end within $minutes minutes', ({ name, minutes }) => {
    expect(LIMIT_SECONDS[name]).toBe(minutes * 60);
    expect(plannedSeconds(specs)[name]).toBeLessThanOrEqual(minutes * 60);
  });

  it('has positive shares, and only for files that CI runs', () => {
    const isValid = ([path, seconds]) => specs.includes(path) && tierOf(path) !== 'long' && seconds > 0;
    expect(Object.entries(SHARES.files).filter((row) => !isValid(row))).toEqual([]);
  });

  it('leaves unit specs of every lib in npm test', () => {
    const libsOf = (paths) => new Set(paths.map((path) => /^libs\/.*?(?=\/src\/)/.exec(path)?.[0]));
    const units = specs.filter((path) => path.endsWith('.unit.spec.ts'));
    expect(libsOf(units.filter((path) => tierOf(path) === 'short'))).toEqual(libsOf(units));
  });
});

const [UNIT, SIM, FAULTS] = ['a.unit.spec.ts', 'b.sim.spec.ts', 'test/failover/c.e2e.spec.ts'];
const shares = {
  overhead: { short: 10, e2e: 100 },
  defaults: { unit: 1, sim: 50, e2e: 50 },
  files: { [SIM]: 20, [FAULTS]: 20 },
};

it('plans the overhead of each tier, and its shares on two cores', () => {
  const files = [UNIT, SIM, FAULTS, 'other.sim.spec.ts', 'other.long.sim.spec.ts'];
  expect(plannedSeconds(files, shares)).toEqual({ short: 10.5, ci: 10.5 + 100 + 45 });
});

describe('a file', () => {
  /** The other files take `speed` times their shares. */
  function check(path, cpuSeconds, seconds, speed) {
    const paths = [1, 2, 3].flatMap((i) => [`${i}.sim.spec.ts`, `test/failover/${i}.e2e.spec.ts`]);
    const others = paths.map((other) => ({ path: other, cpuSeconds: 50 * speed, seconds: 50 * speed }));
    return checkShares([{ path, cpuSeconds, seconds }, ...others], shares);
  }

  it.each([
    { what: 'takes twice its share', path: SIM, cpu: 40, verdict: undefined },
    { what: 'takes more', path: SIM, cpu: 42, verdict: 'costly' },
    { what: 'takes almost three times its share', path: SIM, cpu: 59, verdict: 'costly' },
    { what: 'takes three times its share', path: SIM, cpu: 61, verdict: 'failed' },
    { what: 'is as slow as the others', path: SIM, cpu: 100, speed: 5, verdict: undefined },
    { what: 'is slow on a fast machine', path: SIM, cpu: 45, speed: 0.5, verdict: 'failed' },
    { what: 'waits for the others', path: SIM, cpu: 20, elapsed: 500, verdict: undefined },
    { what: 'has no row, and warms up a worker', path: UNIT, cpu: 5, verdict: undefined },
    { what: 'has no row, and exceeds the default by 30 s', path: UNIT, cpu: 30.9, verdict: 'costly' },
    { what: 'has no row, and exceeds it by more', path: UNIT, cpu: 32, verdict: 'failed' },
    { what: 'has faults, and only waits longer', path: FAULTS, cpu: 25, elapsed: 200, verdict: 'costly' },
    { what: 'has faults, and works longer', path: FAULTS, cpu: 61, elapsed: 61, verdict: 'failed' },
  ])('that $what: $verdict', ({ path, cpu, elapsed = cpu, speed = 1, verdict }) => {
    expect(check(path, cpu, elapsed, speed)).toEqual({
      ok: verdict !== 'failed',
      lines: verdict === undefined ? [] : [expect.stringMatching(`^${verdict}: ${path} took .* times its share`)],
    });
  });
});
