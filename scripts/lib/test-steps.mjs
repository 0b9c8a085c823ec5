// The steps of the tiers, each a function that says whether it passed and what to show when not. The checks do not depend
// on each other and run side by side; the jest runs come last, because they need the build.
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { constants } from 'node:os';
import { join, relative } from 'node:path';
import { build } from './build.mjs';
import { run } from './child.mjs';
import { CACHE_DIR, inRoot, ROOT } from './paths.mjs';
import { testNodeFlags } from './test-node-flags.mjs';
import { fileResults } from './test-results.mjs';
import { jestWorkers } from './test-workers.mjs';

const CHECK_TIMEOUT_MS = 10 * 60_000;
const JEST_TIMEOUT_MS = 70 * 60_000;
/** A test in a background lane can wait for the CPU for minutes. */
const BACKGROUND_TEST_TIMEOUT_MS = 15 * 60_000;
const LONG_JEST_TIMEOUT_MS = 4 * 60 * 60_000;

const node = (script, ...args) =>
  run(process.execPath, [inRoot('node_modules', script), ...args], { timeoutMs: CHECK_TIMEOUT_MS });

async function buildStep() {
  try {
    await build({ quiet: true });
    return { ok: true, output: '' };
  } catch (error) {
    return { ok: false, output: error.message };
  }
}

/**
 * The console has the browser's globals instead of Node's, and the scripts are JavaScript, so each is a project of its own.
 * The native compiler takes a seventh of the CPU time. The package `typescript` stays for the tools that need its API.
 */
async function checkTypes() {
  const results = [];
  for (const args of [
    ['-p', 'tsconfig.build.json', '--tsBuildInfoFile', join(CACHE_DIR, 'types.tsbuildinfo')],
    ['-p', 'console'],
    ['-p', 'scripts'],
  ]) {
    results.push(await node('typescript-native/bin/tsc', '--noEmit', '--singleThreaded', ...args));
  }
  return { ok: results.every(({ ok }) => ok), output: results.map(({ output }) => output).join('') };
}

/** name → check, in the order in which they start. */
export const CHECKS = {
  build: buildStep,
  types: checkTypes,
  format: () => node('oxfmt/bin/oxfmt', '--check'),
  imports: () =>
    node(
      'dependency-cruiser/bin/dependency-cruiser.mjs',
      '--config',
      '.dependency-cruiser.cjs',
      'apps',
      'libs',
      'test',
      'bench',
      'chaos',
    ),
  lint: () => node('oxlint/bin/oxlint'),
};

/** The checks that each tier makes, unless others are named. */
export const CHECKS_OF_TIER = {
  short: ['build', 'lint'],
  e2e: ['build', 'types', 'format', 'imports'],
  long: Object.keys(CHECKS),
};

/** Tests start hundreds of services; Node keeps their compiled modules here, which saves a fifth of each start. */
const COMPILED_MODULES = join(CACHE_DIR, 'compiled');

/**
 * All spec files that jest.config.js matches.
 * @returns {Promise<string[]>} paths from the project's root
 */
export async function listSpecs() {
  const { ok, output } = await node('jest/bin/jest.js', '--listTests');
  if (!ok) throw new Error(output);
  return output
    .split('\n')
    .filter((line) => line.endsWith('.spec.ts'))
    .map((path) => relative(ROOT, path))
    .sort();
}

/**
 * Runs specs, and leaves Jest's results in `.cache/<name>-results.json`.
 * @param {{ name: string, files: string[], coverageFolder?: string, background?: boolean }} lane
 * @returns {Promise<{ ok: boolean, output: string, results: import('./test-results.mjs').FileResult[] }>}
 */
export async function runJest({ name, files, coverageFolder, background }) {
  const resultsFile = join(CACHE_DIR, `${name}-results.json`);
  const isLong = process.env.TEST_LONG === '1';
  const timeoutMs = isLong ? LONG_JEST_TIMEOUT_MS : JEST_TIMEOUT_MS;
  mkdirSync(CACHE_DIR, { recursive: true });
  rmSync(resultsFile, { force: true });
  if (coverageFolder) rmSync(coverageFolder, { recursive: true, force: true });
  const args = [
    ...testNodeFlags(files),
    inRoot('node_modules/jest/bin/jest.js'),
    '--ci',
    `--maxWorkers=${jestWorkers()}`,
  ];
  args.push('--json', `--outputFile=${resultsFile}`);
  if (background) args.push(`--testTimeout=${isLong ? timeoutMs : BACKGROUND_TEST_TIMEOUT_MS}`);
  if (coverageFolder) args.push('--coverage', '--coverageReporters=lcovonly', `--coverageDirectory=${coverageFolder}`);
  const { ok, output } = await run(process.execPath, [...args, '--runTestsByPath', ...files], {
    env: { ...process.env, NODE_COMPILE_CACHE: COMPILED_MODULES },
    timeoutMs,
    priority: background ? constants.priority.PRIORITY_BELOW_NORMAL : undefined,
  });
  const reported = existsSync(resultsFile) ? JSON.parse(readFileSync(resultsFile, 'utf8')).testResults : [];
  return { ok, output, results: fileResults(files, reported) };
}
