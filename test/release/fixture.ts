// A fixture is a tar archive of the data folders that a release wrote, with the replies that the release gave for them.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import type { Printable } from '../support/raw-connection.js';
import { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';

export const FIXTURES = join(ROOT, 'test/release/fixtures');
export const EXPECTED_FILE = 'expected.json';
/** Values contain one of these markers, which shows whether a file holds data from before or after the checkpoint. */
export const BEFORE = 'before-checkpoint';
export const AFTER = 'after-checkpoint';

export interface Topology {
  readonly clustered: boolean;
  readonly environment: Record<string, string>;
}

/** A read and its reply. Text is Latin-1, one character per byte. */
export interface Check {
  readonly database: string;
  readonly command: string[];
  /** Elements of an array reply that depend on today's date, and are left out of `reply`. */
  readonly omitted?: number[] | undefined;
  readonly reply: Printable;
}

export interface Expected {
  readonly topology: Topology;
  /** Null for a standalone server, which does not report it. */
  readonly featureLevel: number | null;
  /** The REST representation of each store's definition. */
  readonly stores: Record<string, Record<string, unknown>>;
  readonly logins: { user: string; password: string; accepted: boolean }[];
  readonly checks: Check[];
}

export interface Deployment {
  readonly gateway: ServiceProcess;
  readonly services: readonly ServiceProcess[];
  readonly storageNodes: readonly ServiceProcess[];
  start(): Promise<void>;
  /** Kills every service, so that none writes a final checkpoint or hands over partitions. */
  kill(): Promise<void>;
  /** Also removes the folder. */
  stop(): Promise<void>;
}

export function releases(): string[] {
  return readdirSync(FIXTURES).toSorted();
}

export function unpack(archive: string): { folder: string; expected: Expected } {
  const folder = temporaryFolder();
  execFileSync('tar', ['-xzf', archive, '-C', folder]);
  return { folder, expected: JSON.parse(readFileSync(join(folder, EXPECTED_FILE), 'utf8')) };
}

/** The services of `release` on the data folders in `folder`; not started yet. */
export async function deploy(release: string, folder: string, topology: Topology): Promise<Deployment> {
  const { clustered, environment } = topology;
  if (clustered) {
    const cluster = new HyperCacheCluster(await startNatsServer(), folder, { release, environment });
    return {
      gateway: cluster.gateways[0],
      services: cluster.services,
      storageNodes: cluster.storageNodes,
      start: () => cluster.start().then(() => cluster.whenReady()),
      kill: async () => void (await Promise.all(cluster.services.map((service) => service.kill()))),
      stop: () => cluster.stop(),
    };
  }
  const service = new ServiceProcess('standalone', 'standalone-1', folder, environment);
  service.release = release;
  return {
    gateway: service,
    services: [service],
    storageNodes: [service],
    start: async () => void (await service.start()),
    kill: () => service.kill(),
    stop: () => service.kill().then(() => rmSync(folder, { recursive: true, force: true })),
  };
}

/** Fails unless the node has a checkpoint, and later changes that only its log holds. */
export function expectCheckpointAndLog(node: ServiceProcess): void {
  const contains = (kind: string, marker: string): boolean => {
    const folder = join(node.dataFolder, 'events', kind);
    return readdirSync(folder).some((file) => readFileSync(join(folder, file)).includes(marker));
  };
  expect(contains('checkpoint', BEFORE)).toBe(true);
  expect(contains('checkpoint', AFTER)).toBe(false);
  expect(contains('log', AFTER)).toBe(true);
}
