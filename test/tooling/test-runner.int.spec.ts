// The rules of the test scripts: which tier runs a spec, what counts as passed, and when a file is repeated.
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  fileResults,
  MAX_REPEATED_FILES,
  repeatFailedEndToEnd,
  summaryLines,
} from '../../scripts/lib/test-results.mjs';
import { laneOf, selectSpecs, tierOf } from '../../scripts/lib/test-tiers.mjs';
import { slowestFiles } from '../../scripts/lib/test-times.mjs';
import { temporaryFolder } from '../support/hypercache.js';
import { ROOT, sourceFiles } from '../support/source-tree.js';

describe('the tiers', () => {
  const specs = (...names) => names.map((name) => `${name}.spec.ts`);
  const SHORT = specs('a.unit', 'a.property.unit', 'a.smoke.e2e', 'bench/a.unit');
  const E2E = specs('b.int', 'b.sim', 'b.e2e', 'b.slow.sim', 'b.slow.int', 'b.slow.property.unit', 'b.load.unit');
  const ALL = [...SHORT, ...E2E, ...specs('c.long.sim', 'bench/d.long.unit')];
  const select = (tier, paths = [], only = []) => selectSpecs(ALL, { tier, only, paths });

  it('share no spec, and the long run has all specs', () => {
    expect([select('short'), select('e2e'), select('long')]).toEqual([SHORT, E2E, ALL]);
  });

  it('give way to a path, and are narrowed by a suite', () => {
    expect(select('short', ['b.e2e', 'c.long'])).toEqual(specs('b.e2e', 'c.long.sim'));
    expect(select('e2e', [], ['sim'])).toEqual(specs('b.sim', 'b.slow.sim'));
  });

  it('let npm test run the suites that it names, without their slow specs', () => {
    expect(select('short', [], ['types', 'int', 'sim', 'e2e'])).toEqual(specs('a.smoke.e2e', 'b.int', 'b.sim'));
  });

  it('leave unit specs of every lib in npm test', () => {
    const libsOf = (paths) => new Set(paths.map((path) => /^libs\/.*?(?=\/src\/)/.exec(path)?.[0]));
    const units = sourceFiles(['libs'], ['.unit.spec.ts']).map(({ path }) => path);
    expect(libsOf(units.filter((path) => tierOf(path) === 'short'))).toEqual(libsOf(units));
  });

  it.each([1, 2, 5])('are split into %i even shards that have each spec once', (count) => {
    const shards = Array.from({ length: count }, (_, i) =>
      selectSpecs(ALL, { tier: 'long', only: [], paths: [], shard: { index: i + 1, count } }),
    );
    expect(shards.flat().toSorted()).toEqual(ALL.toSorted());
    for (const shard of shards) expect(Math.abs(shard.length - ALL.length / count)).toBeLessThan(1);
  });

  it.each(['0/2', '3/2', '2', ''])('refuse the shard "%s"', (shard) => {
    const { status, stderr } = spawnSync(process.execPath, ['scripts/test.mjs', '--tier', 'long', '--shard', shard], {
      cwd: ROOT,
      encoding: 'utf8',
    });
    expect([status, stderr]).toEqual([2, expect.stringContaining('--shard takes i/n')]);
  });
});

it('names the 20 slowest files, and ranks those of the background lanes by their CPU time', () => {
  const folder = temporaryFolder();
  const file = join(folder, 'times.jsonl');
  const times = Array.from({ length: 25 }, (_, i) => ({ path: `${i}.e2e.spec.ts`, cpuSeconds: 1, seconds: i }));
  times.push({ path: 'starved.sim.spec.ts', cpuSeconds: 2, seconds: 500 });
  writeFileSync(file, times.map((time) => JSON.stringify(time)).join('\n'));
  const named = slowestFiles(file).flatMap((line) => /(?<=^slowest: )\S+/.exec(line) ?? []);
  rmSync(folder, { recursive: true });
  expect(named).toEqual(Array.from({ length: 20 }, (_, i) => `${24 - i}.e2e.spec.ts`));
});

it.each([
  ['test/failover/a.e2e', 'faults'],
  ['test/release/a-upgrade.long.e2e', 'faults'],
  ['test/durability/a.int', 'jest'],
  ['test/clients/a.smoke.e2e', 'jest'],
  ['libs/a.property.unit', 'explore'],
  ['libs/hosts/a.unit', 'jest'],
  ['libs/hosts/a.slow.unit', 'compute'],
  ['libs/hosts/a.load.unit', 'explore'],
])('runs %s in the lane %s', (name, lane) => expect(laneOf(`${name}.spec.ts`)).toBe(lane));

describe('a failed file', () => {
  const result = (path, failed) => ({
    path,
    passed: 1,
    failed,
    skipped: 0,
    seconds: 1,
    message: '',
    isLate: failed > 0,
  });

  it('is repeated once if it is an end-to-end file that missed a deadline, and is named as flaky if it then passes', async () => {
    const repeated = [];
    const first = ['flaky.e2e', 'broken.e2e'].map((name) => result(`${name}.spec.ts`, 1));
    const results = await repeatFailedEndToEnd([...first, result('good.e2e.spec.ts', 0)], async (path) => {
      repeated.push(path);
      return result(path, path.startsWith('flaky') ? 0 : 2);
    });
    expect(repeated).toEqual(['flaky.e2e.spec.ts', 'broken.e2e.spec.ts']);
    expect(summaryLines(results)).toEqual([
      'flaky: flaky.e2e.spec.ts missed a deadline, and then passed alone',
      'failed: broken.e2e.spec.ts (2)',
    ]);
  });

  it.each([
    ['is not an end-to-end file', result('a.int.spec.ts', 1)],
    ['has another failure', { ...result('a.e2e.spec.ts', 1), isLate: false }],
  ])('ends the run without any repeat if it %s', async (_, failed) => {
    const first = [failed, result('late.e2e.spec.ts', 1)];
    expect(await repeatFailedEndToEnd(first, async (path) => result(path, 0))).toEqual(first);
  });

  it('is not repeated if too many files have failed', async () => {
    const first = Array.from({ length: MAX_REPEATED_FILES + 1 }, (_, i) => result(`${i}.e2e.spec.ts`, 1));
    expect(await repeatFailedEndToEnd(first, async (path) => result(path, 0))).toEqual(first);
  });

  it('includes one that Jest could not load or did not report', () => {
    const unloadable = { name: join(ROOT, 'a.ts'), status: 'failed', assertionResults: [] };
    expect(fileResults(['a.ts', 'b.ts'], [unloadable])).toMatchObject([{ failed: 1 }, { failed: 1 }]);
  });
});

describe('a missing program', () => {
  const SPEC = 'test/support/missing-program.support.spec.ts';

  function runWith(CI) {
    const args = ['node_modules/jest/bin/jest.js', '--json', '--runInBand', `--testMatch=**/${SPEC}`];
    const options = { cwd: ROOT, env: { ...process.env, CI, TEST_TIMES_FILE: undefined }, encoding: 'utf8' };
    const { status, stdout, stderr } = spawnSync(process.execPath, args, options);
    return { status, stderr, ...fileResults([SPEC], JSON.parse(stdout).testResults)[0] };
  }

  it('skips its tests outside CI, and is named', () => {
    const outcome = runWith('');
    expect(outcome).toMatchObject({ status: 0, passed: 2, failed: 0, skipped: 5 });
    expect(outcome.stderr).toContain('SKIP missing: no-such-program\nSKIP missing: no-such-server\n');
  }, 120_000);

  it('fails in CI', () => {
    const outcome = runWith('true');
    expect(outcome).toMatchObject({ status: 1, passed: 2, failed: 2 });
    expect(outcome.message).toMatch(/missing: no-such-program.*missing: no-such-server/s);
  }, 120_000);
});
