/** The flags of `npm run chaos`. */
import { randomInt } from 'node:crypto';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { DURABLE_REPLICAS } from '#libs/control/cluster';
import { choicesFlag, integerFlag, UsageError } from '../bench/lib/flags.js';
import { inRoot } from '../bench/lib/root.js';
import { STORE_KINDS, type StoreKind } from './cluster/checked-store.js';
import { CARRIER_KINDS, DEFAULT_KINDS, FAULT_KINDS, type FaultKind, PRESSURE_KINDS } from './nemesis/fault.js';
import { ILLNESS_STEPS, needsSlowDisks, STEP_NAMES, type StepName } from './production/plan.js';

export interface ProductionOptions {
  /** Requests per second, over all clients. */
  readonly rate: number;
  /** The time from the start of one fault to the start of the next. */
  readonly faultEverySeconds: number;
  readonly steps: readonly StepName[];
  readonly save: boolean;
}

export interface ChaosOptions {
  readonly minutes: number;
  /** Whether the run ends early, as soon as each fault has had its effect. */
  readonly once: boolean;
  readonly seed: number;
  readonly faults: readonly FaultKind[];
  readonly storage: number;
  readonly coordinators: number;
  readonly gateways: number;
  readonly keys: number;
  readonly clients: number;
  /** The connections that run transfers. */
  readonly transfers: number;
  /** The number of replicas of each entry. */
  readonly copies: number;
  /** The kind of store that holds the checked keys. */
  readonly store: StoreKind;
  /** Whether the nodes use the direct carrier. */
  readonly carrier: boolean;
  /** Whether the checked keys are in a tiered store. */
  readonly tiered: boolean;
  /** An absolute path. */
  readonly results: string;
  /** Present with `--production`, whose `steps` replace `faults`. */
  readonly production: ProductionOptions | undefined;
}

const PRESET = { minutes: 5, storage: 3, coordinators: 3, gateways: 2, keys: 64, clients: 16, transfers: 4, copies: 1 };
const PRODUCTION_PRESET = { ...PRESET, minutes: 60, keys: 1_000, copies: 3, rate: 300, faultEverySeconds: 120 };
/** Restarting every process in turn takes about this much longer than other faults. */
const ROLL_SECONDS = 150;
const PRODUCTION_FLAGS = ['rate', 'fault-every', 'save'] as const;
const SETUP_FLAGS = ['storage', 'coordinators', 'gateways', 'copies', 'carrier', 'tiered'] as const;
const MAX_SEED = 0xffff_ffff;
const MAX_MINUTES = 24 * 60;
const MAX_COORDINATORS = 5;
const MAX_PROCESSES = 16;
const MAX_REPLICAS = 8;

export const USAGE = `usage: npm run chaos -- [flags]

Runs a cluster of real processes on a real nats-server, under load and faults generated from a seed. It then heals all
faults, reads every key and checks the recorded history: every key is linearizable and no acknowledged write is lost.
Transfers between accounts in different partitions must keep their sum in every read.

  --minutes <n>        duration of load and faults; 0.1 is six seconds (${PRESET.minutes})
  --once               end earlier, as soon as each fault has run once
  --seed <n>           seed of the faults and the load (random, and printed)
  --faults <list>      any of ${FAULT_KINDS.join(', ')}
                       (${DEFAULT_KINDS.join(', ')});
                       disk fills the disks of storage nodes; disk and partition need Linux
                       namespaces, and root or user namespaces; io makes file writes and syncs of storage
                       nodes fail with EIO, and needs Linux, strace and permission to trace;
                       overload floods the gateways; memory fills the storage nodes to their memory limit;
                       raise adds a replica to each key, until every storage node has one
  --carrier            use the direct carrier; partition then cuts its connections too, and the faults
                       carrier and bus, which also need namespaces, cut only those or only NATS
  --tiered             keep the keys in a tiered store, and keep pushing them to disk; use it with --keys 2000
  --storage <n>        storage nodes; one more joins and leaves (${PRESET.storage})
  --coordinators <n>   1, 3 or 5 (${PRESET.coordinators})
  --gateways <n>       gateways (${PRESET.gateways})
  --keys <n>           keys, a quarter of them counters (${PRESET.keys})
  --clients <n>        connections, spread over the gateways (${PRESET.clients})
  --transfers <n>      further connections that run transfers; 0 for none (${PRESET.transfers})
  --copies <n>         replication factor (${PRESET.copies})
  --store <kind>       the store of the checked keys: default is created with no option; durable needs ${DURABLE_REPLICAS} copies;
                       one is at ONE and available, and needs one copy and no disk, io or raise faults (default)
  --results <folder>   for the history, the faults, the report and the logs (data/chaos/<time>-<seed>)
  --help               this text

  --production         measure the availability of the recommended setup: three NATS servers, logins, and a durable store
                       with history and an archive. Faults come one at a time. It needs Linux. The defaults become
                       ${PRODUCTION_PRESET.minutes} minutes and ${PRODUCTION_PRESET.keys} keys, --store default checks a store that is not durable, and --faults selects among
                       ${STEP_NAMES.slice(0, 8).join(', ')},
                       ${STEP_NAMES.slice(8, -ILLNESS_STEPS.length).join(', ')},
                       ${ILLNESS_STEPS.join(', ')}
                       (all); illnesses selects that last line, whose disk faults are skipped without a C compiler
  --rate <n>           with --production: requests per second (${PRODUCTION_PRESET.rate})
  --fault-every <n>    with --production: seconds from the start of one fault to the next (${PRODUCTION_PRESET.faultEverySeconds}, or less in a short run)
  --save               with --production: also write bench/results/availability-<day>-<commit>.json

HC_* variables are passed to the services: HC_APPENDFSYNC=always npm run chaos. With HC_PERSISTENCE=false, kills lose
acknowledged writes and the run must fail.

Exit code: 0 if no violation was found, 1 if one was, 2 if the test cannot run.`;

/** Throws a UsageError, or an error of parseArgs. */
export function parseChaosOptions(args: string[], now = new Date()): ChaosOptions {
  const text = { type: 'string' } as const;
  const counts = {
    storage: text,
    coordinators: text,
    gateways: text,
    keys: text,
    clients: text,
    transfers: text,
    copies: text,
  };
  const { values } = parseArgs({
    args,
    options: {
      minutes: text,
      seed: text,
      faults: text,
      results: text,
      store: text,
      carrier: { type: 'boolean' },
      tiered: { type: 'boolean' },
      production: { type: 'boolean' },
      rate: text,
      'fault-every': text,
      once: { type: 'boolean' },
      save: { type: 'boolean' },
      ...counts,
    },
  });
  const isProduction = values.production === true;
  const misplaced = (isProduction ? SETUP_FLAGS : PRODUCTION_FLAGS).find((flag) => values[flag] !== undefined);
  if (misplaced !== undefined)
    throw new UsageError(`--${misplaced} ${isProduction ? 'cannot be combined with' : 'needs'} --production`);
  const preset = isProduction ? PRODUCTION_PRESET : PRESET;
  const count = (flag: keyof typeof counts, min: number, max: number): number =>
    integerFlag(flag, values[flag], preset[flag], { min, max });
  const coordinators = count('coordinators', 1, MAX_COORDINATORS);
  if (coordinators % 2 === 0) throw new UsageError(`--coordinators ${coordinators}: allowed are 1, 3 and 5`);
  if (values.tiered === true && values.faults?.includes('memory') === true)
    throw new UsageError('--tiered: the memory fault cannot fill a tiered store');
  const seed = integerFlag('seed', values.seed, randomInt(MAX_SEED), { min: 0, max: MAX_SEED });
  const minutes = values.minutes === undefined ? preset.minutes : minutesOf(values.minutes);
  const faults = isProduction ? [] : faultsOf(values.faults, values.carrier === true);
  const copies = count('copies', 1, MAX_REPLICAS);
  return {
    minutes,
    once: values.once === true,
    seed,
    faults,
    storage: count('storage', 1, MAX_PROCESSES),
    coordinators,
    gateways: count('gateways', 1, MAX_PROCESSES),
    keys: count('keys', 4, 10_000),
    clients: count('clients', 1, 1_000),
    transfers: count('transfers', 0, 1_000),
    copies,
    store: storeOf(values.store ?? presetStore(isProduction), copies, faults),
    carrier: values.carrier === true,
    tiered: values.tiered === true,
    results: values.results === undefined ? defaultFolder(seed, now) : resolve(values.results),
    production: isProduction ? productionOf(values, minutes) : undefined,
  };
}

function productionOf(
  values: {
    readonly rate?: string;
    readonly 'fault-every'?: string;
    readonly faults?: string;
    readonly save?: boolean;
  },
  minutes: number,
): ProductionOptions {
  const { rate } = PRODUCTION_PRESET;
  const steps = choicesFlag('faults', values.faults?.replace(/\billnesses\b/, ILLNESS_STEPS.join()), STEP_NAMES);
  // One period is spare, for faults that take longer.
  const seconds = minutes * 60 - (steps.includes('roll') ? ROLL_SECONDS : 0);
  const faultEverySeconds = Math.min(
    PRODUCTION_PRESET.faultEverySeconds,
    Math.max(1, Math.ceil(seconds / (steps.length + 1))),
  );
  return {
    rate: integerFlag('rate', values.rate, rate, { min: 20, max: 20_000 }),
    faultEverySeconds: integerFlag('fault-every', values['fault-every'], faultEverySeconds, { min: 1, max: 86_400 }),
    steps,
    save: values.save === true,
  };
}

/** Returns the same run without the steps that slow a disk. */
export function withoutSlowDisks(options: ChaosOptions): ChaosOptions {
  const { production } = options;
  if (production === undefined) return options;
  return { ...options, production: { ...production, steps: production.steps.filter((step) => !needsSlowDisks(step)) } };
}

const presetStore = (isProduction: boolean): StoreKind => (isProduction ? 'durable' : 'default');

/** At ONE, keys are not linearizable with replicas. If disks fail, a read may also return data that a kill then loses. */
function storeOf(text: string, copies: number, faults: readonly FaultKind[]): StoreKind {
  const store = STORE_KINDS.find((kind) => kind === text);
  if (store === undefined) throw new UsageError(`--store ${text}: allowed are ${STORE_KINDS.join(', ')}`);
  if (store === 'durable' && copies < DURABLE_REPLICAS)
    throw new UsageError(`--store durable: needs --copies ${DURABLE_REPLICAS} or more`);
  if (store === 'one' && (copies > 1 || faults.some((kind) => kind === 'disk' || kind === 'io' || kind === 'raise')))
    throw new UsageError('--store one: keys are linearizable only with one copy, and without disk, io or raise faults');
  return store;
}

/** Returns the command that repeats the run, without the results folder. */
export function repetitionOf(options: ChaosOptions): string {
  const { seed, minutes, faults, production } = options;
  const preset = production === undefined ? PRESET : PRODUCTION_PRESET;
  const counts = (['storage', 'coordinators', 'gateways', 'keys', 'clients', 'transfers', 'copies'] as const)
    .filter((name) => options[name] !== preset[name])
    .map((name) => ` --${name} ${options[name]}`);
  const kinds = production === undefined ? faultsFlag(faults, DEFAULT_KINDS) : productionFlags(production);
  const store = options.store === presetStore(production !== undefined) ? '' : ` --store ${options.store}`;
  return `npm run chaos -- --seed ${seed} --minutes ${minutes}${kinds}${options.once ? ' --once' : ''}${counts.join('')}${store}${options.carrier ? ' --carrier' : ''}${options.tiered ? ' --tiered' : ''}`;
}

const faultsFlag = (chosen: readonly string[], preset: readonly string[]): string =>
  chosen.join() === preset.join() ? '' : ` --faults ${chosen.join()}`;

function productionFlags({ rate, faultEverySeconds, steps }: ProductionOptions): string {
  return ` --production --rate ${rate} --fault-every ${faultEverySeconds}${faultsFlag(steps, STEP_NAMES)}`;
}

function faultsOf(text: string | undefined, hasCarrier: boolean): readonly FaultKind[] {
  const faults = choicesFlag('faults', text ?? DEFAULT_KINDS.join(), FAULT_KINDS);
  const oneLink = faults.find((kind) => CARRIER_KINDS.includes(kind));
  if (oneLink !== undefined && !hasCarrier) throw new UsageError(`--faults ${text}: ${oneLink} needs --carrier`);
  const pressure = faults.find((kind) => PRESSURE_KINDS.includes(kind));
  if (pressure === undefined || !faults.includes('disk')) return faults;
  throw new UsageError(`--faults ${text}: ${pressure} writes more than the small disks of the disk fault can hold`);
}

function minutesOf(text: string): number {
  const minutes = /^\d{1,4}(\.\d{1,3})?$/.test(text) ? Number(text) : Number.NaN;
  if (minutes > 0 && minutes <= MAX_MINUTES) return minutes;
  throw new UsageError(`--minutes ${text}: allowed is a number above 0 and up to ${MAX_MINUTES}`);
}

/** `data/chaos/2026-01-31T12-00-00-17` */
function defaultFolder(seed: number, now: Date): string {
  const time = now.toISOString().slice(0, 19).replaceAll(':', '-');
  return inRoot(join('data', 'chaos', `${time}-${seed}`));
}
