// A fixture is a tar archive of the data folders that a release wrote, with the replies that the release gave for them.
import { execFile, execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { DEFAULT_PARTITIONS, FEW_PARTITIONS, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { type NatsServer, type NatsServerOptions, startNatsServer } from '../support/nats-server.js';
import type { Printable } from '../support/raw-connection.js';
import { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { RELEASES } from './releases.js';

export const FIXTURES = join(ROOT, 'test/release/fixtures');
export const EXPECTED_FILE = 'expected.json';
export const BACKUP_ARCHIVE = 'backup.tar.gz';
export const BACKUP_FILE = 'standalone.backup';
/** Values contain one of these markers, which shows whether a file holds data from before or after the checkpoint. */
export const BEFORE = 'before-checkpoint';
export const AFTER = 'after-checkpoint';
export const EXPIRES_AT_MS = Date.UTC(2120, 0, 1);
/** A backup restores into any number of partitions. With few, its histories and indexes take much less CPU time. */
export const RESTORE_TARGET = FEW_PARTITIONS;
const MAX_OUTPUT_BYTES = 64 * 2 ** 20;

export interface Topology {
  readonly clustered: boolean;
  readonly environment: Record<string, string>;
  /** The store `default` began with one replica, and was raised to two before the checkpoint and to three after it. */
  readonly isRaised?: boolean;
}

/** Text is Latin-1, one character per byte. */
export interface Read {
  /** The arguments of SELECT. */
  readonly database: string;
  readonly command: string[];
  /** Elements of an array reply that depend on today's date, and are left out of `reply`. */
  readonly omitted?: number[] | undefined;
  /** The same for the elements of each row in an array of arrays. */
  readonly omittedInRows?: number[] | undefined;
  /** For a reply of names and values: `reply` has only the values of these names. */
  readonly fields?: string[] | undefined;
  /** The same for one name: `reply` is its value. */
  readonly field?: string | undefined;
}

export interface Check extends Read {
  readonly reply: Printable;
}

/** A RESTORE-TO or an UNDO, and the replies that must follow it. */
export interface Restoration {
  readonly database: string;
  readonly command: string[];
  /** Some fields of its own reply. Since release 0.6.0. */
  readonly fields?: Record<string, Printable>;
  readonly checks: Check[];
}

/** A point of an archive, and the replies that must follow its restore. */
export interface ArchivedPoint {
  readonly time: string;
  readonly checks: Check[];
}

/** Whether a user's ACL rules allow a command. An allowed command changes nothing. */
export interface Permission {
  readonly user: string;
  readonly password: string;
  readonly command: string[];
  readonly allowed: boolean;
  /** The reply to an allowed command, if it is checked. */
  readonly reply?: string;
}

export interface RecordSummary {
  readonly kinds: string[];
  /** The transactions that are prepared in some partition and not resolved there, by whether their home has committed. */
  readonly openTransactions: { readonly undecided: number; readonly committed: number };
}

export interface Expected {
  readonly topology: Topology;
  /** Null for a standalone server, which does not report it. */
  readonly featureLevel: number | null;
  /** The REST representation of each store's definition. */
  readonly stores: Record<string, Record<string, unknown>>;
  readonly logins: { user: string; password: string; accepted: boolean }[];
  readonly checks: Check[];
  /** The fields below are absent in the fixtures of release 0.1.0. */
  readonly permissions?: Permission[];
  /** The records in the files of the first storage node. `checks` holds the outcomes of their open transactions. */
  readonly records?: Record<'checkpoint' | 'log', RecordSummary>;
  /** The stores whose checks must also hold without the first storage node. Since release 0.4.0, like the next field. */
  readonly replicatedStores?: string[];
  /** A RESTORE-TO of large values. */
  readonly restore?: Restoration | undefined;
  /** The commands that follow it, in their order. Since release 0.5.0. */
  readonly undos?: Restoration[] | undefined;
  /** The number of databases that the target of a restore needs. Since release 0.8.0. */
  readonly databases?: number | undefined;
  /** The members that had failed before the cluster was stopped. The fixture has no folders for them. */
  readonly deadMembers?: string[];
  /** Only in an archive of `backup --follow`. The other fields describe its latest point. */
  readonly earlierPoints?: ArchivedPoint[];
}

export interface Deployment {
  readonly gateway: ServiceProcess;
  readonly services: readonly ServiceProcess[];
  readonly storageNodes: readonly ServiceProcess[];
  /** Absent for a standalone server. */
  readonly nats?: NatsServer;
  start(): Promise<void>;
  /** Kills every service, so that none writes a final checkpoint or hands over partitions. */
  kill(): Promise<void>;
  /** Also removes the folder. */
  stop(): Promise<void>;
}

/** Returns `<version>/<file>` for each release that has the file. */
export function fixturesNamed(file: string, releases = RELEASES): string[] {
  return releases.map(({ version }) => `${version}/${file}`).filter((path) => existsSync(join(FIXTURES, path)));
}

/** A standalone server that can take the backup or archive of a fixture. */
export function restoreTargetOf({ databases }: Expected): Topology {
  return {
    clustered: false,
    environment: { ...RESTORE_TARGET, ...(databases && { HC_DATABASES: String(databases) }) },
  };
}

/** Runs the `hypercache` command of a built checkout and returns its output. Rejects if the command fails. */
export async function hypercache(checkout: string, ...args: string[]): Promise<string> {
  const main = join(checkout, 'dist/apps/cli/src/main.js');
  return (await promisify(execFile)(process.execPath, [main, ...args], { maxBuffer: MAX_OUTPUT_BYTES })).stdout;
}

/** Returns the output of `hypercache inspect` for the files of a stopped node. */
export async function inspect(node: ServiceProcess, files: string): Promise<Record<string, string>[]> {
  const output = await hypercache(node.release, 'inspect', files, '--json', node.dataFolder);
  return output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

export async function recordsOf(node: ServiceProcess): Promise<Record<'checkpoint' | 'log', RecordSummary>> {
  const summarize = async (files: string): Promise<RecordSummary> => {
    const records = await inspect(node, files);
    const withStage = (stage: string) => records.filter((record) => record['stage'] === stage);
    const partOf = (record: Record<string, string>): string => `${record['transaction']} ${record['partition']}`;
    const resolved = new Set(withStage('resolved').map(partOf));
    const unresolved = withStage('prepared').filter((record) => !resolved.has(partOf(record)));
    const open = new Set(unresolved.map((record) => record['transaction']));
    const committed = withStage('decided').filter((record) => open.has(record['transaction'])).length;
    return {
      kinds: [...new Set(records.flatMap((record) => record['kind'] ?? []))].toSorted(),
      openTransactions: { undecided: open.size - committed, committed },
    };
  };
  const [checkpoint, log] = await Promise.all([summarize('checkpoint'), summarize('log')]);
  return { checkpoint, log };
}

export function unpack(archive: string): { folder: string; expected: Expected } {
  const folder = temporaryFolder();
  execFileSync('tar', ['-xzf', archive, '-C', folder]);
  return { folder, expected: JSON.parse(readFileSync(join(folder, EXPECTED_FILE), 'utf8')) };
}

/** Prepares the services of the build in `release` for the data folders in `folder`, without starting them. */
export async function deploy(
  release: string,
  folder: string,
  topology: Topology,
  natsOptions: NatsServerOptions = {},
): Promise<Deployment> {
  const { clustered, environment } = topology;
  if (clustered) {
    const cluster = new HyperCacheCluster(await startNatsServer(natsOptions), folder, {
      release,
      environment: { ...DEFAULT_PARTITIONS, ...environment },
    });
    return {
      gateway: cluster.gateways[0],
      services: cluster.services,
      storageNodes: cluster.storageNodes,
      nats: cluster.nats,
      start: () => cluster.start().then(() => cluster.whenReady()),
      kill: async () => void (await Promise.all(cluster.services.map((service) => service.kill()))),
      stop: () => cluster.stop(),
    };
  }
  const service = new ServiceProcess('standalone', 'standalone-1', folder, environment);
  service.release = release;
  service.skipsFirstCollection = true;
  return {
    gateway: service,
    services: [service],
    storageNodes: [service],
    start: async () => void (await service.start()),
    kill: () => service.kill(),
    stop: () => service.kill().then(() => rmSync(folder, { recursive: true, force: true })),
  };
}

export function filesContain(node: ServiceProcess, kind: string, marker: string): boolean {
  const folder = join(node.dataFolder, 'events', kind);
  return readdirSync(folder).some((file) => readFileSync(join(folder, file)).includes(marker));
}

/** Fails unless the node has a checkpoint, and later changes that only its log holds. */
export function expectCheckpointAndLog(node: ServiceProcess): void {
  expect(filesContain(node, 'checkpoint', BEFORE)).toBe(true);
  expect(filesContain(node, 'checkpoint', AFTER)).toBe(false);
  expect(filesContain(node, 'log', AFTER)).toBe(true);
}
