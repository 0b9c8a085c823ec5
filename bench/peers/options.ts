/** The flags of `npm run bench -- peers`. */
import { parseArgs } from 'node:util';
import { choicesFlag, integerFlag, integersFlag, UsageError } from '../lib/flags.js';
import { EVERYDAY_WORKLOADS } from '../lib/workloads.js';
import type { PeerPaths } from './find-peers.js';
import { SUBJECTS, type SubjectName } from './subject-names.js';

export const PARTS = [
  'throughput',
  'latency',
  'sizes',
  'memory',
  'writes',
  'start',
  'workloads',
  'replicated',
  'wait',
  'traffic',
  'cost',
] as const;
export type PartName = (typeof PARTS)[number];

export interface Load {
  readonly connections: number;
  readonly valueBytes: number;
  readonly keys: number;
}

export interface PeersOptions {
  readonly parts: readonly PartName[];
  readonly subjects: readonly SubjectName[];
  readonly paths: PeerPaths;
  readonly pipelines: readonly number[];
  /** The rates of the open-loop runs, in requests per second. */
  readonly rates: readonly number[];
  /** The names of the workloads that the workloads part runs. */
  readonly workloads: readonly string[];
  /** If set, it replaces each part's own number of rounds. */
  readonly rounds: number | undefined;
  /** If set, it replaces each part's own length of a run. */
  readonly runMs: number | undefined;
  /** The resp suite sets this. The throughput part then sends only SET and GET, with this load and number of requests. */
  readonly fixedLoad?: Load & { readonly requests: number };
  readonly quick: boolean;
  readonly check: boolean;
  readonly tolerancePercent: number;
  readonly save: boolean;
}

const PIPELINES = [1, 16, 64];
const RATES = [10_000, 50_000, 100_000];
const WORKLOADS = EVERYDAY_WORKLOADS.map(({ name }) => name);
const TOLERANCE_PERCENT = 25;
const QUICK = { rounds: 1, runMs: 100, pipelines: [16], rates: [10_000], workloads: 'get,multi' } as const;

export const USAGE = `usage: npm run bench -- peers [flags]

Compares HyperCache with Valkey, Redis and Memcached, and prints Markdown. A full run takes about 45 minutes.

  --parts <p,...>      some of ${PARTS.join()} (all; with --check or --quick, throughput)
  --subjects <s,...>   some of ${SUBJECTS.join()} (all)
  --valkey <path>      valkey-server (VALKEY_SERVER, or the PATH)
  --redis <path>       redis-server (REDIS_8_SERVER, or the PATH)
  --memcached <path>   memcached (MEMCACHED_SERVER, or the PATH)
  --pipelines <n,...>  pipeline depths of the throughput part (${PIPELINES.join()})
  --rates <n,...>      requests per second of the open-loop runs (${RATES.join()})
  --workloads <w,...>  some of ${WORKLOADS.join()} (all)
  --rounds <n>         rounds (5)
  --run-ms <n>         length of one run (throughput 700, latency 1000, sizes 250, traffic and cost 2000, workloads 1000 in whole seconds)
  --quick              one short round at one depth, one rate and two workloads, to try the suite
  --check              exit with 1 if a throughput ratio has regressed against the newest stored result, or if there is none
  --tolerance <n>      how many per cent a ratio may be below the stored one (${TOLERANCE_PERCENT})
  --save, --no-save    write bench/results/peers-<part>-<day>-<commit>.json and the charts. The default is to save, except
                       with --quick, --check, --subjects, --pipelines, --rates, --workloads, --rounds or --run-ms`;

/** Throws a UsageError, or an error of parseArgs. */
export function parsePeersOptions(args: string[]): PeersOptions {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean' } as const;
  const { values } = parseArgs({
    args,
    allowNegative: true,
    options: {
      parts: text,
      subjects: text,
      valkey: text,
      redis: text,
      memcached: text,
      pipelines: text,
      rates: text,
      workloads: text,
      rounds: text,
      'run-ms': text,
      tolerance: text,
      quick: flag,
      check: flag,
      save: flag,
    },
  });
  const { quick = false, check = false, valkey, redis, memcached, rounds, 'run-ms': runMs } = values;
  const parts = choicesFlag('parts', values.parts ?? (check || quick ? 'throughput' : undefined), PARTS);
  if (check && !parts.includes('throughput')) throw new UsageError('--check needs the part throughput');
  const isAltered = [values.subjects, values.pipelines, values.rates, values.workloads, rounds, runMs].some(
    (one) => one !== undefined,
  );
  const preset = quick ? QUICK : { rounds: undefined, runMs: undefined, pipelines: PIPELINES, rates: RATES };
  return {
    parts,
    subjects: choicesFlag('subjects', values.subjects, SUBJECTS),
    paths: Object.fromEntries(Object.entries({ valkey, redis, memcached }).filter(([, path]) => path !== undefined)),
    pipelines: integersFlag('pipelines', values.pipelines, preset.pipelines, { min: 1, max: 1_000 }),
    rates: integersFlag('rates', values.rates, preset.rates, { min: 1_000, max: 1_000_000 }),
    workloads: choicesFlag('workloads', values.workloads ?? (quick ? QUICK.workloads : undefined), WORKLOADS),
    rounds: rounds === undefined ? preset.rounds : integerFlag('rounds', rounds, 0, { min: 1, max: 100 }),
    runMs: runMs === undefined ? preset.runMs : integerFlag('run-ms', runMs, 0, { min: 100, max: 60_000 }),
    quick,
    check,
    tolerancePercent: integerFlag('tolerance', values.tolerance, TOLERANCE_PERCENT, { min: 0, max: 99 }),
    save: values.save ?? !(quick || check || isAltered),
  };
}
