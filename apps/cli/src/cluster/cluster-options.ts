/** Validates the flags of `hypercache cluster` and applies their defaults. All problems are reported together. */
import { join, resolve } from 'node:path';
import type { MemberOptions } from '#libs/server/launcher';
import { parseInteger, UsageError, type IntegerRange } from '../usage-error.js';

export const LOG_LEVELS = ['ERROR', 'WARN', 'INFO', 'DEBUG', 'TRACE'];
const MAX_PORT = 65_535;
const CLUSTER_NAME = /^[A-Za-z0-9_-]{1,64}$/;
const PORTS: IntegerRange = { min: 0, max: MAX_PORT };
const PROCESSES: IntegerRange = { min: 1, max: 64 };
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
export type ClusterFlags = { readonly [Name in keyof typeof PRESETS | 'join' | 'dataDir']?: string } & {
  readonly restart?: boolean;
};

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
  };

/** Throws a UsageError that lists every invalid flag. */
export function parseClusterOptions(flags: ClusterFlags, context: ClusterContext): ClusterOptions {
  const problems: string[] = [];
  const integer = (flag: string, text: string | undefined, range: IntegerRange): number | undefined =>
    text === undefined ? undefined : parseInteger(flag, text, range, problems);
  const respPort = integer('--resp-port', flags.respPort, PORTS) ?? PRESETS.respPort;
  const storage = integer('--storage', flags.storage, PROCESSES) ?? PRESETS.storage;
  const defaultDataDir = respPort === 0 ? undefined : join(context.workingDirectory, 'data', `cluster-${respPort}`);
  const options: ClusterOptions = {
    ...context,
    gateways: integer('--gateways', flags.gateways, PROCESSES) ?? PRESETS.gateways,
    storage,
    coordinators: integer('--coordinators', flags.coordinators, COORDINATORS) ?? PRESETS.coordinators,
    replicationFactor: integer('--rf', flags.rf, REPLICAS) ?? Math.min(PRESETS.rf, storage),
    join: integer('--join', flags.join, PROCESSES) ?? 0,
    respPort,
    httpPort: integer('--http-port', flags.httpPort, PORTS) ?? PRESETS.httpPort,
    natsPort: integer('--nats-port', flags.natsPort, PORTS) ?? PRESETS.natsPort,
    host: flags.host ?? PRESETS.host,
    name: flags.name ?? PRESETS.name,
    logLevel: (flags.logLevel ?? PRESETS.logLevel).toUpperCase().replace(/^WARNING$/, 'WARN'),
    dataDir: flags.dataDir === undefined ? defaultDataDir : resolve(flags.dataDir),
    restart: flags.restart === true,
  };
  problems.push(...textProblems(options), ...portProblems(options));
  if (problems.length > 0) throw new UsageError(problems);
  return options;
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
function portProblems({ gateways, respPort, httpPort, natsPort, natsUrl }: ClusterOptions): string[] {
  const owners = new Map<number, string>();
  const claim = (flag: string, first: number, count: number): string[] => {
    if (first === 0) return [];
    for (let port = first; port < first + count; port++) {
      if (port > MAX_PORT) return [`${flag} ${first}: ${gateways} gateways would pass port ${MAX_PORT}`];
      if (owners.has(port)) return [`${flag}: port ${port} is also that of ${owners.get(port)}`];
      owners.set(port, flag);
    }
    return [];
  };
  return [
    ...claim('--resp-port', respPort, gateways),
    ...claim('--http-port', httpPort, gateways),
    ...(natsUrl === undefined ? claim('--nats-port', natsPort, 1) : []),
  ];
}
