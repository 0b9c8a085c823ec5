// Reads the public surface of a built checkout. Each item is one line of text, so a release is a subset of its successors.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { withRaw } from '../client-cases/target.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually } from '../support/until.js';

export type Surface = Record<string, string[]>;

export const SURFACE_FILE = 'surface.json';
export const COMMAND_IDS_FILE = 'command-ids.json';

/** These subcommands leave their flags and their help to the service. */
const SERVICES = ['start', 'gateway', 'storage-node', 'coordinator'];
const ADMIN_PATHS = ['/health', '/healthz', '/readyz', '/metrics'];
const DOCUMENTATION_PATHS = ['/docs', '/docs-json'];
const CONCURRENT_PROGRAMS = 2;

/** Runs inside the checkout, so `#libs/*` resolves to its build. Subjects are listed by value, because their names are internal. */
const PRINT_TABLES = `
  import { ALL_COMMANDS } from '#libs/commands';
  import { renderConfigurationReference } from '#libs/server/config';
  import { subjectsOf } from '#libs/protocol/wire';
  console.log(JSON.stringify({
    commands: ALL_COMMANDS.map(({ name }) => name),
    subjects: Object.values(subjectsOf('CLUSTER')).map((s) => (typeof s === 'string' ? s : s('$1', '$2'))),
    reference: renderConfigurationReference(),
  }));`;

const PRINT_COMMAND_IDS = `
  import { ALL_COMMANDS } from '#libs/commands';
  console.log(JSON.stringify(Object.fromEntries(ALL_COMMANDS.map(({ name, id }) => [name, id]))));`;

/** Prints the words and the help of each subcommand, except `help`, which has no flags. */
const PRINT_HELPS = `
  import { createProgram } from './dist/apps/cli/src/program.js';
  const helpsOf = (command, words) => [
    [words, command.helpInformation()],
    ...command.commands.flatMap((each) => (each.name() === 'help' ? [] : helpsOf(each, [...words, each.name()]))),
  ];
  console.log(JSON.stringify(helpsOf(await createProgram({ args: [] }), [])));`;

const sorted = (items: readonly string[]): string[] => [...new Set(items)].toSorted();
const matches = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1]);

async function nodeOutput(checkout: string, args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, args, { cwd: checkout })).stdout;
}

async function mapConcurrently<T, R>(items: readonly T[], task: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  const pending = items.entries();
  const work = async (): Promise<void> => {
    for (const [index, item] of pending) results[index] = await task(item);
  };
  await Promise.all(Array.from({ length: CONCURRENT_PROGRAMS }, work));
  return results;
}

/** The YAML path of each row of the configuration reference, alone and with each of its variables and flags. */
function settingsOf(reference: string): string[] {
  return reference.split('\n').flatMap((row) => {
    const path = /^\| *`([^`]+)` *\|/.exec(row)?.[1];
    if (path === undefined) return [];
    const lastCells = row.split('|').slice(-3).join('|');
    return [path, ...matches(lastCells, /`((?:HC|NATS|OTEL)_\w+|--[\w-]+)`/g).map((name) => `${path} ${name}`)];
  });
}

export async function readTables(checkout: string): Promise<Surface> {
  const tables = JSON.parse(await nodeOutput(checkout, ['--input-type=module', '--eval', PRINT_TABLES]));
  const { scripts } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
  return {
    commands: sorted(tables.commands),
    settings: sorted(settingsOf(tables.reference)),
    subjects: sorted(tables.subjects),
    npmScripts: sorted(Object.keys(scripts)),
  };
}

/** Users never see these ids, but logs and histories store them. */
export async function readCommandIds(checkout: string): Promise<Record<string, number>> {
  return JSON.parse(await nodeOutput(checkout, ['--input-type=module', '--eval', PRINT_COMMAND_IDS]));
}

/** The long and short flags of the `hypercache` command and of all its subcommands, by command line. */
export async function readCli(checkout: string): Promise<Surface> {
  const helps: [string[], string][] = JSON.parse(
    await nodeOutput(checkout, ['--input-type=module', '--eval', PRINT_HELPS]),
  );
  const entries = await mapConcurrently(helps, async ([words, own]) => {
    const help = SERVICES.includes(words[0])
      ? await nodeOutput(checkout, ['dist/apps/cli/src/main.js', ...words, '--help-all'])
      : own;
    // Only the first column counts, because descriptions mention flags too.
    const flags = matches(help, /^ +((?:-\w, )?--[a-z][\w-]*)/gm).flatMap((names) => names.split(', '));
    return [['hypercache', ...words].join(' '), sorted(flags)];
  });
  return Object.fromEntries(entries);
}

/** Starts a cluster and uses it, because a metric shows its labels only once it has a sample. */
export async function startUsedCluster(release: string): Promise<HyperCacheCluster> {
  const cluster = await startCluster({ release, storageNodes: 2, environment: { HC_REPLICATION_FACTOR: '2' } });
  const stores = [
    'plain CHANGES values HISTORY 1h FILTER 0.01 NEAR-FILTER-STALENESS-MS 1000',
    'sessions TYPE session',
    'tiered ENGINE tiered MAXMEMORY 2097152',
  ];
  try {
    await cluster.whenReady();
    await withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      for (const store of stores) expect(await raw.run('STORE', 'CREATE', ...store.split(' '))).toBe('OK');
      // The requests of `default` have no label for their store.
      for (const name of ['default', ...stores.map((store) => store.split(' ')[0])]) {
        expect(await raw.run('SELECT', name)).toBe('OK');
        await eventually('a write succeeds', async () => expect(await raw.run('SET', 'key', 'value')).toBe('OK'));
        await raw.run('GET', 'key');
        await raw.run('INCR', 'key');
      }
    });
  } catch (error) {
    await cluster.stop();
    throw error;
  }
  return cluster;
}

async function metricsOf(service: ServiceProcess): Promise<string[]> {
  const { body } = await service.admin('/metrics');
  const types = matches(body, /^# TYPE (hypercache_\w+ \w+)$/gm);
  const labels = [...body.matchAll(/^(hypercache_\w+)\{(.*)\} /gm)].map(
    ([, name, pairs]) => `${name}{${sorted(matches(pairs, /(\w+)="[^"]*"/g)).join(',')}}`,
  );
  return [...types, ...labels].map((item) => `${service.role} ${item}`);
}

export async function readEndpoints(cluster: HyperCacheCluster): Promise<Surface> {
  const origin = `http://127.0.0.1:${cluster.gateways[0].ports.httpPort}`;
  const get = (path: string): Promise<Response> => fetch(origin + path, { headers: { connection: 'close' } });
  const { paths } = (await (await get('/docs-json')).json()) as { paths: Record<string, object> };
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  );
  for (const path of DOCUMENTATION_PATHS) {
    const response = await get(path);
    await response.arrayBuffer();
    if (response.ok) routes.push(`GET ${path}`);
  }
  const adminRoutes: string[] = [];
  for (const service of cluster.services) {
    for (const path of ADMIN_PATHS) {
      if ((await service.admin(path)).status === 200) adminRoutes.push(`${service.role} GET ${path}`);
    }
  }
  const metrics = (await Promise.all(cluster.services.map(metricsOf))).flat();
  return { routes: sorted(routes), adminRoutes: sorted(adminRoutes), metrics: sorted(metrics) };
}
