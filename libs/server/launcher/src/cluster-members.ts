/**
 * The processes of a local cluster and their command lines. Services are configured by flags, which override environment variables
 * and files, so the user's own settings cannot make their ports or names collide.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { MemberSettings, ProcessPorts } from './cluster-process.js';
import { natsAuthorization, natsLoginEnvironment } from './nats-logins.js';
import { NATS_ENVIRONMENT, NATS_HOST, natsArguments, reportedNatsPort } from './nats-server.js';
import { serviceArguments, serviceEnvironment, type ServiceRole } from '#libs/server/service-process';

export interface ClusterFolders {
  readonly data: string;
  readonly logs: string;
  /** Holds the files in which processes report their ports. */
  readonly run: string;
}

/** The address that a service listens on, its NATS URL, and a command that is prefixed to its own. */
export interface Place {
  readonly host: string;
  readonly natsUrl: string;
  readonly wrapper: readonly string[];
}

export interface MemberOptions {
  readonly name: string;
  readonly host: string;
  readonly storage: number;
  readonly coordinators: number;
  readonly gateways: number;
  /** The ports of the first gateway. Further gateways count up from them; 0 selects free ports. */
  readonly respPort: number;
  readonly httpPort: number;
  /** The cluster port of the first storage node. Further nodes count up from it; 0 or undefined opens none. */
  readonly clusterPort?: number | undefined;
  /** The Sentinel port of the first gateway. With 0 or undefined, each gateway derives its own. */
  readonly sentinelPort?: number | undefined;
  /** Whether all gateways listen on the first gateway's ports, which must then not be 0. */
  readonly sharedPort?: boolean;
  /** The memory limit of each storage node. */
  readonly nodeMemoryBytes?: number | undefined;
  readonly natsPort: number;
  readonly natsHost?: string;
  /** Whether NATS requires the generated logins in the data folder. */
  readonly hasNatsLogin?: boolean;
  /** Whether change feeds go to JetStream. */
  readonly hasChangeStream?: boolean;
  readonly logLevel: string;
  readonly replicationFactor?: number;
  readonly clusterId?: string | undefined;
  /** Appended to the command line of every service. */
  readonly serviceFlags: readonly string[];
  /** Services look for their default configuration file here. */
  readonly workingDirectory: string;
  /** The command that started the cluster, for hints in error messages. */
  readonly clusterCommand?: string;
  /** Moves a service elsewhere, for example into a network namespace. */
  readonly placeOf?: (id: string) => Place;
}

interface ServicePosition {
  readonly role: ServiceRole;
  readonly index: number;
  /** The ports of its previous run. */
  readonly ports?: ProcessPorts;
}

interface ReadyReport {
  readonly pid: number;
  readonly respPort: number;
  readonly httpPort: number;
  readonly adminPort: number;
}

const ID_PREFIXES: Readonly<Record<ServiceRole, string>> = {
  coordinator: 'coordinator',
  'storage-node': 'storage',
  gateway: 'gateway',
};

/** The launcher watches its members and reads their logs, whatever a redis.conf says. */
const ATTACHED: readonly string[] = ['--daemonize=no', '--pidfile=', '--logfile='];

const serviceId = (role: ServiceRole, index: number): string => `${ID_PREFIXES[role]}-${index + 1}`;

export function natsMember(program: string, options: MemberOptions, folders: ClusterFolders): MemberSettings {
  const authorization =
    options.hasNatsLogin === true
      ? natsAuthorization(folders.data, options.name, options.hasChangeStream === true)
      : '';
  return {
    role: 'nats',
    id: 'nats',
    logFile: join(folders.logs, 'nats.log'),
    readyFile: join(folders.run, 'nats.json'),
    launch: ({ ports }) => ({
      command: program,
      args: natsArguments(options.natsHost ?? NATS_HOST, ports.nats ?? options.natsPort, folders, authorization),
      env: { ...NATS_ENVIRONMENT, ...process.env },
      ipc: false,
    }),
    readReport: ({ pid }) => {
      const port = pid === undefined ? undefined : reportedNatsPort(folders.run, pid);
      return port === undefined ? undefined : { resp: 0, http: 0, admin: 0, nats: port };
    },
  };
}

/** The settings of one service. The index of a storage node may exceed the number that the cluster was formed with. */
export function serviceMember(
  { role, index }: ServicePosition,
  options: MemberOptions,
  folders: ClusterFolders,
  natsUrl: string,
): MemberSettings {
  const id = serviceId(role, index);
  const readyFile = join(folders.run, `${id}.json`);
  const place = options.placeOf?.(id) ?? { host: options.host, natsUrl, wrapper: [] };
  const [command, ...wrapped] = [...place.wrapper, process.execPath];
  const login = options.hasNatsLogin === true ? natsLoginEnvironment(folders.data) : {};
  return {
    role,
    id,
    logFile: join(folders.logs, `${id}.log`),
    readyFile,
    clusterCommand: options.clusterCommand,
    launch: ({ ports }) => {
      const flags = memberFlags({ role, index, ports }, options, folders, place);
      return {
        command,
        args: [...wrapped, ...serviceArguments(role, flags)],
        env: { ...serviceEnvironment(process.env), ...login, HC_READY_FILE: readyFile },
        cwd: options.workingDirectory,
        ipc: true,
      };
    },
    readReport: ({ pid }) => readPorts(readyFile, pid),
  };
}

/** The flags of one service. */
export function memberFlags(
  { role, index, ports }: ServicePosition,
  options: MemberOptions,
  folders: ClusterFolders,
  place: Pick<Place, 'host' | 'natsUrl'>,
): string[] {
  const id = serviceId(role, index);
  const flags = [...ATTACHED, '--node-id', id, '--host', place.host, '--nats-servers', place.natsUrl];
  flags.push('--data-dir', join(folders.data, id), '--admin-port', '0', ...clusterFlags(role, options));
  if (role === 'storage-node') flags.push('--binary-port', '0');
  if (role === 'gateway') flags.push(...gatewayPortFlags(index, options, ports));
  flags.push(...options.serviceFlags);
  // They are repeated only where needed, because a last flag without a value would take one of them as its value.
  flags.push(...ATTACHED.filter((off) => options.serviceFlags.some((flag) => flag.startsWith(off.split('=')[0]))));
  // These come last, because the user's flags may name the first port of the range.
  const { clusterPort, sentinelPort } = options;
  if (role === 'storage-node' && clusterPort) flags.push('--cluster-port', String(clusterPort + index));
  if (role === 'gateway' && sentinelPort)
    flags.push('--sentinel-port', String(gatewayPort(sentinelPort, index, options)));
  return flags;
}

/** The settings of all services, in start order. */
export function serviceMembers(options: MemberOptions, folders: ClusterFolders, natsUrl: string): MemberSettings[] {
  const members = (role: ServiceRole, count: number): MemberSettings[] =>
    Array.from({ length: count }, (_, index) => serviceMember({ role, index }, options, folders, natsUrl));
  return [
    ...members('coordinator', options.coordinators),
    ...members('storage-node', options.storage),
    ...members('gateway', options.gateways),
  ];
}

/** The cluster forms as soon as all nodes are ready. Without a slow one, it would start with too few replicas. */
const FORMATION_DELAY_MS = 20_000;

function clusterFlags(role: ServiceRole, options: MemberOptions): string[] {
  const { clusterId, replicationFactor = 1 } = options;
  const flags = ['--cluster', options.name, '--log-level', options.logLevel];
  flags.push('--expected-storage-nodes', String(options.storage));
  if (clusterId) flags.push('--cluster-id', clusterId);
  if (replicationFactor > 1) flags.push('--replication-factor', String(replicationFactor));
  if (options.nodeMemoryBytes !== undefined) flags.push('--node-memory-limit', String(options.nodeMemoryBytes));
  if (role === 'gateway' && options.sharedPort === true) flags.push('--reuse-port', 'true');
  if (role === 'coordinator') {
    const ids = Array.from({ length: options.coordinators }, (_, index) => serviceId('coordinator', index));
    flags.push('--coordinators', ids.join(','), '--cluster-formation-delay-ms', String(FORMATION_DELAY_MS));
  }
  return flags;
}

/** A restarted gateway gets its previous ports, so that clients can reconnect. */
function gatewayPortFlags(index: number, options: MemberOptions, previous: ProcessPorts | undefined): string[] {
  const resp = previous?.resp || gatewayPort(options.respPort, index, options);
  const http = previous?.http || gatewayPort(options.httpPort, index, options);
  return ['--resp-port', String(resp), '--http-port', String(http)];
}

function gatewayPort(firstPort: number, index: number, { sharedPort }: MemberOptions): number {
  return firstPort === 0 || sharedPort === true ? firstPort : firstPort + index;
}

function readPorts(readyFile: string, pid: number | undefined): ProcessPorts | undefined {
  try {
    const report = JSON.parse(readFileSync(readyFile, 'utf8')) as ReadyReport;
    return report.pid === pid ? { resp: report.respPort, http: report.httpPort, admin: report.adminPort } : undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
