// npm test [-- --only <step or suite>[,...]] [--shard i/n] [--no-install] [path ...]: the checks and the specs of one tier (lib/test-tiers.mjs).
// The last line of the output is "N passed, N failed, N skipped": jest's tests, plus one for each other step.
import { randomInt } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { ensureReady } from './lib/bootstrap.mjs';
import { ensureCondaTools } from './lib/conda-tools.mjs';
import { ensureDebianTools } from './lib/debian-tools.mjs';
import { CACHE_DIR } from './lib/paths.mjs';
import { checkCoverage, coverageFolder } from './lib/test-coverage.mjs';
import { repeatFailedEndToEnd, summaryLines } from './lib/test-results.mjs';
import { CHECKS, CHECKS_OF_TIER, listSpecs, runJest } from './lib/test-steps.mjs';
import { isSlow, laneOf, selectSpecs, SUITES, tierOf, TIERS } from './lib/test-tiers.mjs';
import { slowestFiles, TIMES_VARIABLE } from './lib/test-times.mjs';

const LANES = 2;
const STILL_RUNNING_EVERY_MS = 60_000;
const NAMES = [...Object.keys(CHECKS), ...SUITES, 'coverage'];
/** Matches what test/support/prerequisites.ts prints. */
const NOTICE = /(?<=^SKIP )missing: .*$/gm;

function usage(problem) {
  console.error(
    `${problem}\nusage: npm test -- [--tier ${TIERS.join('|')}] [--only <name>[,<name>]] [--shard <i>/<n>] [--no-install] [path ...]\nnames: ${NAMES.join(', ')}`,
  );
  process.exit(2);
}

function parseShard(text) {
  const [index, count] = /^(\d+)\/(\d+)$/.exec(text)?.slice(1).map(Number) ?? [];
  if (!(index >= 1 && index <= count)) usage(`--shard takes i/n with i from 1 to n, such as 2/4, not "${text}"`);
  return { index, count };
}

function parseArguments(args) {
  const options = { tier: process.env.TEST_LONG === '1' ? 'long' : 'short', only: [], install: true, paths: [] };
  for (let i = 0; i < args.length; i++) {
    const [flag, inlineValue] = args[i].split(/=(.*)/s);
    if (flag === '--no-install') options.install = false;
    else if (flag === '--tier') options.tier = inlineValue ?? args[++i] ?? '';
    else if (flag === '--only') options.only.push(...(inlineValue ?? args[++i] ?? '').split(','));
    else if (flag === '--shard') options.shard = parseShard(inlineValue ?? args[++i] ?? '');
    else if (flag.startsWith('-')) usage(`unknown option ${flag}`);
    else options.paths.push(args[i]);
  }
  for (const name of options.only) if (!NAMES.includes(name)) usage(`there is no step or suite "${name}"`);
  if (!TIERS.includes(options.tier)) usage(`there is no tier "${options.tier}"`);
  for (const path of options.paths) {
    try {
      RegExp(path);
    } catch (error) {
      usage(error.message);
    }
  }
  return options;
}

const totals = { passed: 0, failed: 0, skipped: 0 };
const notices = new Set();

/** Runs one step with its time and, when it fails, its output. */
async function timed(name, step) {
  const startedAt = Date.now();
  const seconds = () => ((Date.now() - startedAt) / 1000).toFixed(1).padStart(6);
  const ticker = setInterval(() => console.log(`...  ${name.padEnd(9)}${seconds()} s`), STILL_RUNNING_EVERY_MS);
  const result = await step();
  clearInterval(ticker);
  if (!result.ok) console.log(`\n--- ${name}\n${result.output.trim()}\n---`);
  console.log(`${result.ok ? 'ok  ' : 'FAIL'} ${name.padEnd(9)}${seconds()} s${result.note ?? ''}`);
  return result;
}

function count({ passed, failed, skipped = 0 }) {
  totals.skipped += skipped;
  totals.passed += passed;
  totals.failed += failed;
}

const countStep = ({ ok }) => count({ passed: ok ? 1 : 0, failed: ok ? 0 : 1 });

async function runChecks(names) {
  const queue = [...names];
  const lane = async () => {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) {
      countStep(await timed(name, CHECKS[name]));
    }
  };
  await Promise.all(Array.from({ length: LANES }, lane));
}

async function runLane(lane) {
  if (lane.files.length === 0) return [];
  const { results } = await timed(lane.name, async () => {
    const { ok, output, results } = await runJest(lane);
    for (const line of output.match(NOTICE) ?? []) notices.add(line);
    const failed = results.filter((result) => result.failed > 0);
    // Jest itself can fail after all of its tests have passed.
    if (!ok && failed.length === 0) count({ passed: 0, failed: 1 });
    const isReported = failed.length > 0 && results.some(({ seconds }) => seconds > 0);
    const failures = failed.map(({ path, message }) => `FAIL ${path}\n${message}`).join('\n');
    const note = `  ${results.length - failed.length} of ${results.length} files`;
    return { ok: ok && failed.length === 0, output: isReported ? failures : output, note, results };
  });
  return results;
}

async function runAlone(path) {
  console.log(`running ${path} again, alone`);
  return (await runLane({ name: 'again', files: [path] }))[0];
}

/**
 * The background lanes need neither the build nor other programs, so they do not wait for `prepared`. Only a run of a whole tier
 * collects coverage.
 */
async function runSpecs(files, { tier, isWholeTier, prepared }) {
  const timesFile = join(CACHE_DIR, `${tier}-times.jsonl`);
  rmSync(timesFile, { force: true });
  process.env[TIMES_VARIABLE] = timesFile;
  const lane = (name, settings) => runLane({ name, files: files.filter((file) => laneOf(file) === name), ...settings });
  const coverageOf = (name) => (isWholeTier ? coverageFolder(tier, name) : undefined);
  const foreground = async () => {
    await prepared;
    return [...(await lane('jest', { coverageFolder: coverageOf('jest') })), ...(await lane('faults'))];
  };
  const background = async () => [
    ...(await lane('compute', { background: true, coverageFolder: coverageOf('compute') })),
    ...(await lane('explore', { background: true })),
  ];
  const lanes = await Promise.all([foreground(), background()]);
  const results = await repeatFailedEndToEnd(lanes.flat(), runAlone);
  results.forEach(count);
  for (const line of [...slowestFiles(timesFile), ...notices, ...summaryLines(results)]) console.log(line);
}

/** One seed for all workers, so that a repeated file draws the same cases and a failure can be replayed. */
function startLongRun() {
  process.env.TEST_LONG = '1';
  process.env.TEST_SEED ||= String(randomInt(2 ** 32));
  console.log(`TEST_LONG=1 TEST_SEED=${process.env.TEST_SEED}`);
}

// Colour codes of the tools would only litter a log.
if (!process.stdout.isTTY) {
  process.env.NO_COLOR = '1';
  delete process.env.FORCE_COLOR;
}
const options = parseArguments(process.argv.slice(2));
await ensureReady({ build: false, install: options.install });
const { tier, only, paths, shard, install } = options;
const hasSpecs = only.length === 0 || only.some((name) => SUITES.includes(name));
const files = hasSpecs ? selectSpecs(await listSpecs(), options) : [];
if (hasSpecs && files.length === 0) usage('no spec matches');
if (tier === 'long') startLongRun();
const withServers = files.filter((file) => /\.(int|e2e)\.spec\.ts$/.test(file));
const allTools = withServers.some(isSlow);
const isWholeTier = only.length === 0 && paths.length === 0 && shard === undefined;
const isOnlyBuilt = only.length === 0 && ((tier === 'e2e' && paths.length > 0) || shard?.index > 1);
const checks = only.length > 0 ? Object.keys(CHECKS).filter((name) => only.includes(name)) : CHECKS_OF_TIER[tier];
const prepared = Promise.all([
  withServers.length > 0 && ensureDebianTools({ install, all: allTools }),
  allTools && ensureCondaTools({ install, long: withServers.some((file) => tierOf(file) === 'long') }),
  runChecks(isOnlyBuilt ? ['build'] : checks),
]);
await (hasSpecs ? runSpecs(files, { tier, isWholeTier, prepared }) : prepared);
if (only.includes('coverage') || (tier === 'long' && isWholeTier)) {
  const folders = ['jest', 'compute'].map((lane) => coverageFolder(tier === 'long' ? tier : 'e2e', lane));
  if (tier !== 'long') folders.push(coverageFolder('short', 'jest'));
  countStep(await timed('coverage', async () => checkCoverage(folders)));
}
if (totals.passed + totals.failed === 0) console.log('FAIL no test ran');
process.exitCode = totals.failed > 0 || totals.passed === 0 ? 1 : 0;
console.log(`${totals.passed} passed, ${totals.failed} failed, ${totals.skipped} skipped`);
