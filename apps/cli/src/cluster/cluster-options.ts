/** Validates the flags of `hypercache cluster` and applies their defaults. All problems are reported together. */
import { join, resolve } from 'node:path';
import { CONSISTENCY_LEVELS, POLICY_CHOICES } from '#libs/control/cluster';
import { parseRetention, RETENTION_VALUES } from '#libs/server/config';
import type { MemberOptions } from '#libs/server/launcher';
import { togetherPrefixes } from '../together-prefixes.js';
import { parseInteger, UsageError, type IntegerRange } from '../usage-error.js';
import { MAX_PROCESSES } from './sizing.js';

export const LOG_LEVELS = ['ERROR', 'WARN', 'INFO', 'DEBUG', 'TRACE'];
/** The flags that set the defaults of all new stores, with their allowed values. The services have the same flags. */
const STORE_DEFAULTS: readonly (readonly [name: 'consistency' | 'policy', choices: readonly string[]])[] = [
  ['consistency', CONSISTENCY_LEVELS],
  ['policy', POLICY_CHOICES.filter((name) => name !== 'session')],
];
const MAX_PORT = 65_535;
const CLUSTER_NAME = /^[A-Za-z0-9_-]{1,64}$/;
const PORTS: IntegerRange = { min: 0, max: MAX_PORT };
const PROCESSES: IntegerRange = { min: 1, max: MAX_PROCESSES };
const COORDINATORS: IntegerRange = { min: 1, max: 15 };
const REPLICAS: IntegerRange = { min: 1, max: 8 };

export const PRESETS = {
  gateways: 1,
  storage: 3,
  coordinators: 1,
  /** Three replicas keep a majority when any one node fails. */
  rf: 3,
  respPort: 6379,
  httpPort: 8080,
  natsPort: 4222,
  host: '127.0.0.1',
  name: 'hypercache',
  logLevel: 'INFO',
} as const;

/** The flags as they were typed. */
export type ClusterFlags = { readonly [Name in keyof typeof PRESETS | 'join' | 'dataDir' | 'clusterPort']?: string } & {
  readonly restart?: boolean;
  readonly auto?: boolean;
  readonly durable?: boolean;
  readonly history?: string;
  readonly consistency?: string;
  readonly policy?: string;
  readonly together?: readonly string[];
  readonly sharedPort?: boolean;
};

/** The size that the flags ask for, before defaults. Neither `--auto` nor the data folder overrides these values. */
interface GivenSize {
  readonly gateways: number | undefined;
  readonly storage: number | undefined;
  readonly replicationFactor: number | undefined;
  readonly sharedPort: boolean | undefined;
}

/** The inputs that are not flags. */
export interface ClusterContext {
  readonly serviceFlags: readonly string[];
  /** An existing NATS server. Without one, the cluster starts its own. */
  readonly natsUrl: string | undefined;
  readonly workingDirectory: string;
  readonly clusterCommand: string;
}

export type ClusterOptions = MemberOptions &
  ClusterContext & {
    /** The number of storage nodes to add to a running cluster; 0 starts a whole cluster. */
    readonly join: number;
    /** An absolute path, or undefined for a temporary folder. */
    readonly dataDir: string | undefined;
    readonly restart: boolean;
    readonly auto: boolean;
    readonly given: GivenSize;
  };

/** Throws a UsageError that lists every invalid flag. */
export function parseClusterOptions(flags: ClusterFlags, context: ClusterContext): ClusterOptions {
  const problems: string[] = [];
  const integer = (flag: string, text: string | undefined, range: IntegerRange): number | undefined =>
    text === undefined ? undefined : parseInteger(flag, text, range, problems);
  const respPort = integer('--resp-port', flags.respPort, PORTS) ?? PRESETS.respPort;
  const isDurable = flags.durable === true;
  const given: GivenSize = {
    storage: integer('--storage', flags.storage, PROCESSES),
    gateways: integer('--gateways', flags.gateways, PROCESSES),
    replicationFactor: integer('--rf', flags.rf, REPLICAS) ?? (isDurable ? PRESETS.rf : undefined),
    sharedPort: flags.sharedPort,
  };
  const storage = given.storage ?? PRESETS.storage;
  const defaultDataDir = respPort === 0 ? undefined : join(context.workingDirectory, 'data', `cluster-${respPort}`);
  const options: ClusterOptions = {
    ...context,
    serviceFlags: [...defaultStoreFlags(flags), ...newStoreFlags(flags, problems), ...context.serviceFlags],
    gateways: given.gateways ?? PRESETS.gateways,
    storage,
    coordinators: integer('--coordinators', flags.coordinators, COORDINATORS) ?? PRESETS.coordinators,
    replicationFactor: replicationFactorOf(given, storage),
    join: integer('--join', flags.join, PROCESSES) ?? 0,
    respPort,
    httpPort: integer('--http-port', flags.httpPort, PORTS) ?? PRESETS.httpPort,
    clusterPort: integer('--cluster-port', flags.clusterPort, PORTS),
    natsPort: integer('--nats-port', flags.natsPort, PORTS) ?? PRESETS.natsPort,
    host: flags.host ?? PRESETS.host,
    name: flags.name ?? PRESETS.name,
    logLevel: (flags.logLevel ?? PRESETS.logLevel).toUpperCase().replace(/^WARNING$/, 'WARN'),
    dataDir: flags.dataDir === undefined ? defaultDataDir : resolve(flags.dataDir),
    restart: flags.restart === true,
    auto: flags.auto === true,
    sharedPort: given.sharedPort === true,
    given,
  };
  if (options.auto && options.join > 0) problems.push('--auto sizes a whole cluster and cannot be used with --join');
  if (flags.together !== undefined && options.join > 0)
    problems.push('--together applies to a whole cluster and cannot be used with --join');
  if (isDurable) problems.push(...durableProblems(options));
  if (flags.history !== undefined) problems.push(...historyProblems(flags.history, options));
  problems.push(...textProblems(options));
  // With --auto, the number of ports is known only after sizing.
  if (!options.auto) problems.push(...portProblems(options));
  if (problems.length > 0) throw new UsageError(problems);
  return options;
}

/** Returns the options with another size. Throws a UsageError if the ports of that size overlap. */
export function withSize(
  options: ClusterOptions,
  size: Pick<ClusterOptions, 'storage'> & Partial<Pick<ClusterOptions, 'gateways' | 'nodeMemoryBytes' | 'sharedPort'>>,
): ClusterOptions {
  return withCheckedPorts({ ...options, ...size, replicationFactor: replicationFactorOf(options.given, size.storage) });
}

/** Throws a UsageError if the ports overlap. */
export function withCheckedPorts(options: ClusterOptions): ClusterOptions {
  const problems = portProblems(options);
  if (problems.length > 0) throw new UsageError(problems);
  return options;
}

/** The number of RESP ports, which is also the number of REST ports. */
export function clientPortCount({ gateways, sharedPort }: ClusterOptions): number {
  return sharedPort === true ? 1 : gateways;
}

function replicationFactorOf(given: GivenSize, storage: number): number {
  return given.replicationFactor ?? Math.min(PRESETS.rf, storage);
}

/** Returns the service flags that configure the store `default`. */
function defaultStoreFlags({ durable, history, together }: ClusterFlags): string[] {
  return [
    ...(durable === true ? ['--durable', 'true'] : []),
    ...(history === undefined ? [] : ['--history', history]),
    ...(together === undefined ? [] : ['--together', JSON.stringify(togetherPrefixes(together))]),
  ];
}

/** Returns the service flags that set the defaults of new stores. */
function newStoreFlags(flags: ClusterFlags, problems: string[]): string[] {
  return STORE_DEFAULTS.flatMap(([name, choices]) => {
    const value = flags[name]?.toLowerCase();
    if (value === undefined) return [];
    if (flags.join !== undefined) problems.push(`--${name} applies to a whole cluster and cannot be used with --join`);
    if (!choices.includes(value)) problems.push(`--${name} ${flags[name]}: allowed is one of ${choices.join(', ')}`);
    return [`--${name}`, value];
  });
}

function durableProblems(options: ClusterOptions): string[] {
  const { storage, replicationFactor = 1 } = options;
  if (options.join > 0) return ['--durable applies to a whole cluster and cannot be used with --join'];
  return Math.min(storage, replicationFactor) < PRESETS.rf
    ? [`--durable needs --storage and --rf of at least ${PRESETS.rf}`]
    : [];
}

function historyProblems(history: string, options: ClusterOptions): string[] {
  if (options.join > 0) return ['--history applies to a whole cluster and cannot be used with --join'];
  return parseRetention(history) === undefined ? [`--history ${history}: allowed is ${RETENTION_VALUES}`] : [];
}

function textProblems({ name, logLevel }: ClusterOptions): string[] {
  const problems: string[] = [];
  if (!CLUSTER_NAME.test(name)) problems.push(`--name ${name}: allowed are 1 to 64 letters, digits, "-" and "_"`);
  if (!LOG_LEVELS.includes(logLevel)) {
    problems.push(`--log-level ${logLevel}: allowed is one of ${LOG_LEVELS.join(', ')}`);
  }
  return problems;
}

/** Finds port ranges that overlap or exceed the highest port. */
function portProblems(options: ClusterOptions): string[] {
  const { gateways, storage, respPort, httpPort, clusterPort = 0, natsPort, natsUrl } = options;
  const owners = new Map<number, string>();
  const claim = (flag: string, first: number, count: number, users = `${gateways} gateways`): string[] => {
    if (first === 0) return [];
    for (let port = first; port < first + count; port++) {
      if (port > MAX_PORT) return [`${flag} ${first}: ${users} would pass port ${MAX_PORT}`];
      if (owners.has(port)) return [`${flag}: port ${port} is also that of ${owners.get(port)}`];
      owners.set(port, flag);
    }
    return [];
  };
  return [
    ...claim('--resp-port', respPort, clientPortCount(options)),
    ...claim('--http-port', httpPort, clientPortCount(options)),
    ...claim('sentinel.port', options.sentinelPort ?? 0, clientPortCount(options)),
    ...claim('--cluster-port', clusterPort, storage, `${storage} storage nodes`),
    ...(natsUrl === undefined ? claim('--nats-port', natsPort, 1) : []),
  ];
}
