/** `npm run sim -- --suite raft` or `cluster`: runs many seeds on several threads and reports the failures. */
import { parseArgs } from 'node:util';
import { RunTotals, reportFailure, transcriptOf } from './run-report.js';
import { RunResults, type RunRecord } from './run-results.js';
import type { AnyPlan, KnownBug, RunSuite } from './run-suite.js';
import { executeRuns } from './run-threads.js';

const DEFAULT_SEEDS = 20;
const MUTANT_SEEDS = 500;
const MAX_SEED = 0xffff_ffff;
const MAX_SEEDS = 10_000_000;
const MAX_WORKERS = 64;
const PROGRESS_MS = 2_000;
/** Only this many failures are shrunk. */
const SHRUNK_FAILURES = 3;
export function helpOf<P extends AnyPlan>({
  name,
  description,
  defaultSeconds,
  maxReplicas,
  mutants,
}: RunSuite<P>): string {
  const copies = `
  --copies N        replication factor, up to ${maxReplicas} (default: chosen by the seed)`;
  return `npm run sim -- --suite ${name} [flags]: ${description}.

  --seeds N|A..B    the seeds 1 to N, or A to B (default: ${DEFAULT_SEEDS} random ones)
  --seed N          one seed
  --trace           with --seed: print everything that happens
  --seconds S       simulated seconds per run (default ${defaultSeconds})${maxReplicas > 0 ? copies : ''}
  --workers N       threads (default 1)
  --results FOLDER  where results are kept; seeds that passed are skipped (default ${folderOf(name)})
  --again           also run the seeds that passed before
  --mutant NAME     inject a known bug and run until it is caught (default: up to ${MUTANT_SEEDS} seeds,
                    starting at one that is known to catch it):
${mutants.map((mutant) => `                      ${mutant.name.padEnd(28)} ${mutant.description}`).join('\n')}
  --help            this text

Exit code: 0 if no violation was found, 1 if one was (the reverse with --mutant), 2 for invalid flags.`;
}

function folderOf(name: string): string {
  return `.cache/sim-${name}`;
}

export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export interface SuiteCliPorts {
  print(text: string): void;
  randomSeed(): number;
  nowMs(): number;
}

interface Settings<P extends AnyPlan> {
  readonly suite: RunSuite<P>;
  readonly seeds: readonly number[];
  readonly seconds: number;
  readonly copies: number;
  readonly workers: number;
  readonly folder: string;
  readonly again: boolean;
  readonly mutant: string;
  readonly trace: boolean;
}

export async function runSuiteCli<P extends AnyPlan>(
  suite: RunSuite<P>,
  args: readonly string[],
  ports: SuiteCliPorts,
): Promise<number> {
  try {
    const { values } = parseArgs({ args: [...args], options: FLAGS });
    if (values.help === true) return done(ports, helpOf(suite));
    const settings = settingsOf(suite, values, () => ports.randomSeed());
    return settings.trace ? trace(settings, ports) : await runAll(settings, ports);
  } catch (error) {
    if (!(error instanceof UsageError) && !isArgumentError(error)) throw error;
    ports.print(`${(error as Error).message}\n\n${helpOf(suite)}`);
    return 2;
  }
}

const FLAGS = {
  suite: { type: 'string' },
  seed: { type: 'string' },
  seeds: { type: 'string' },
  seconds: { type: 'string' },
  copies: { type: 'string' },
  workers: { type: 'string' },
  results: { type: 'string' },
  mutant: { type: 'string' },
  again: { type: 'boolean' },
  trace: { type: 'boolean' },
  help: { type: 'boolean' },
} as const;

type Flags = { readonly [K in keyof typeof FLAGS]?: (typeof FLAGS)[K]['type'] extends 'string' ? string : boolean };

function done(ports: SuiteCliPorts, text: string): number {
  ports.print(text);
  return 0;
}

function isArgumentError(error: unknown): boolean {
  return String((error as { readonly code?: unknown }).code).startsWith('ERR_PARSE_ARGS');
}

function settingsOf<P extends AnyPlan>(suite: RunSuite<P>, flags: Flags, randomSeed: () => number): Settings<P> {
  const { mutant = '', results = folderOf(suite.name) } = flags;
  const known = suite.mutants.find(({ name }) => name === mutant);
  if (mutant !== '' && known === undefined) {
    throw new UsageError(`--mutant ${mutant}: there is none of this name`);
  }
  if (flags.trace === true && flags.seed === undefined) throw new UsageError('--trace: needs --seed N');
  return {
    suite,
    seeds: seedsOf(flags, known, randomSeed),
    seconds: numberOf('seconds', flags.seconds, suite.defaultSeconds, suite.leastSeconds, 3_600),
    copies: numberOf('copies', flags.copies, known?.copies ?? 0, 0, suite.maxReplicas),
    workers: numberOf('workers', flags.workers, 1, 1, MAX_WORKERS),
    folder: results,
    again: flags.again === true,
    mutant,
    trace: flags.trace === true,
  };
}

function numberOf(flag: string, text: string | undefined, preset: number, min: number, max: number): number {
  if (text === undefined) return preset;
  const value = /^\d{1,10}$/.test(text) ? Number(text) : Number.NaN;
  if (!(value >= min && value <= max)) throw new UsageError(`--${flag} ${text}: use a number from ${min} to ${max}`);
  return value;
}

function seedsOf({ seed, seeds }: Flags, bug: KnownBug | undefined, randomSeed: () => number): readonly number[] {
  if (seed !== undefined) return [numberOf('seed', seed, 0, 0, MAX_SEED)];
  if (seeds === undefined) {
    if (bug === undefined) return Array.from({ length: DEFAULT_SEEDS }, randomSeed);
    const { seed: first = 1 } = bug;
    return range(first, first + MUTANT_SEEDS - 1);
  }
  const [first, last, ...rest] = seeds.split('..');
  if (rest.length > 0) throw new UsageError(`--seeds ${seeds}: use N or A..B`);
  if (last === undefined) return range(1, numberOf('seeds', first, 0, 1, MAX_SEEDS));
  const from = numberOf('seeds', first, 0, 0, MAX_SEED);
  return range(from, numberOf('seeds', last, 0, from, Math.min(MAX_SEED, from + MAX_SEEDS)));
}

function range(first: number, last: number): readonly number[] {
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

function trace<P extends AnyPlan>(
  { suite, seeds, seconds, copies, mutant }: Settings<P>,
  { print }: SuiteCliPorts,
): number {
  const lines = transcriptOf(suite, suite.draw(seeds[0], { seconds, copies }), mutant);
  print(lines.join('\n'));
  return lines.at(-1)?.includes('VIOLATION') === true ? 1 : 0;
}

async function runAll<P extends AnyPlan>(settings: Settings<P>, ports: SuiteCliPorts): Promise<number> {
  const { suite, seconds, copies, workers, folder, again, mutant } = settings;
  const { version } = suite;
  const results = new RunResults(folder);
  // Runs with a mutant never skip a seed, because the mutant must be caught every time.
  const passed = again || mutant !== '' ? new Set<number>() : results.passed({ version, seconds, copies, mutant });
  const seeds = settings.seeds.filter((seed) => !passed.has(seed));
  if (seeds.length < settings.seeds.length) {
    ports.print(`${settings.seeds.length - seeds.length} seeds passed before (--again runs them again)`);
  }
  const totals = new RunTotals(suite.counts, suite.shares);
  const failures: RunRecord[] = [];
  const startedMs = ports.nowMs();
  let reportedMs = startedMs;
  await executeRuns(suite, seeds, { suite: suite.name, seconds, copies, mutant }, workers, (record) => {
    totals.add(record);
    results.add(record);
    if (record.problem !== undefined) failures.push(record);
    if (ports.nowMs() - reportedMs >= PROGRESS_MS) {
      reportedMs = ports.nowMs();
      ports.print(totals.progress(seeds.length, reportedMs - startedMs));
    }
    return mutant === '' || failures.length === 0;
  });
  const elapsedMs = ports.nowMs() - startedMs;
  for (const [at, record] of failures.entries()) {
    if (at < SHRUNK_FAILURES) printFailure(record, settings, results, ports);
    else ports.print(`FAILED seed ${record.seed}: ${record.problem}`);
  }
  ports.print(totals.summary(elapsedMs));
  if (mutant === '') return failures.length === 0 ? 0 : 1;
  ports.print(failures.length === 0 ? `${mutant} was NOT caught` : caughtText(mutant, failures[0]));
  return failures.length === 0 ? 1 : 0;
}

const caughtText = (mutant: string, { seed }: RunRecord): string => `${mutant} was caught by seed ${seed}`;

function printFailure<P extends AnyPlan>(
  record: RunRecord,
  settings: Settings<P>,
  results: RunResults,
  { print }: SuiteCliPorts,
): void {
  const what = settings.mutant === '' ? `seed ${record.seed} failed` : caughtText(settings.mutant, record);
  print(`${what}; searching for the shortest failing history, which may take minutes`);
  const { printed, history } = reportFailure(settings.suite, record, settings);
  print(printed);
  const name = `seed-${record.seed}${settings.mutant === '' ? '' : `-${settings.mutant}`}.txt`;
  print(`the whole history: ${results.saveHistory(name, history)}`);
}
