// Reads the public surface of a built checkout. Each item is one line of text, so a release is a subset of its successors.
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { withRaw } from '../client-cases/target.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually } from '../support/until.js';

export type Surface = Record<string, string[]>;

const ROLES = ['standalone', 'gateway', 'storage-node', 'coordinator'];
/** These subcommands leave their flags and their help to the service. */
const SERVICES = ['start', ...ROLES.slice(1)];
const SCRIPTS = ['start', 'cluster', 'sanity', 'sim', 'chaos', 'config-check', 'check-history', 'docs', 'test'];
const BENCH_FOLDERS = ['bench', 'chaos/bench'];
const ADMIN_PATHS = ['/health', '/healthz', '/readyz', '/metrics'];
const DOCUMENTATION_PATHS = ['/docs', '/docs-json'];
const USAGE_EXIT_CODE = 2;
const CONCURRENT_PROGRAMS = 2;

/** Runs inside the checkout, so `#libs/*` resolves to its build. Subjects are listed by value, because their names are internal. */
const PRINT_TABLES = `
  import { ALL_COMMANDS } from '#libs/commands';
  import { renderConfigurationReference } from '#libs/server/config';
  import { subjectsOf } from '#libs/protocol/wire';
  console.log(JSON.stringify({
    commands: ALL_COMMANDS.map(({ name, arity, id }) => name + ' arity=' + arity + ' id=' + id),
    subjects: Object.values(subjectsOf('CLUSTER')).map((s) => (typeof s === 'string' ? s : s('$1', '$2'))),
    reference: renderConfigurationReference(),
  }));`;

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

/** Some scripts print their usage to stderr and exit with the usage code. */
async function nodeOutput(checkout: string, args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { cwd: checkout }).catch((error) => {
    if (error.code !== USAGE_EXIT_CODE) throw error;
    return error;
  });
  return stdout === '' ? stderr : stdout;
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

/** The help that lists every flag. Releases up to 0.4.0, and programs with few flags, have only `--help`. */
async function fullHelp(checkout: string, args: readonly string[]): Promise<string> {
  const help = await nodeOutput(checkout, [...args, '--help']);
  return /^ +--help-all\b/m.test(help) ? nodeOutput(checkout, [...args, '--help-all']) : help;
}

/** Omits `--help`, which a script without that flag repeats in its error. */
function flagsIn(help: string): string[] {
  return sorted(matches(help, /(?<![\w-])(--[a-z][\w-]*)/g)).filter((flag) => flag !== '--help');
}

/** The long and short flags of the `hypercache` command and of all its subcommands, by command line. */
export async function readCli(checkout: string): Promise<Surface> {
  const helps: [string[], string][] = JSON.parse(
    await nodeOutput(checkout, ['--input-type=module', '--eval', PRINT_HELPS]),
  );
  const entries = await mapConcurrently(helps, async ([words, own]) => {
    const help = SERVICES.includes(words[0]) ? await fullHelp(checkout, ['dist/apps/cli/src/main.js', ...words]) : own;
    // Only the first column counts, because descriptions mention flags too.
    const flags = matches(help, /^ +((?:-\w, )?--[a-z][\w-]*)/gm).flatMap((names) => names.split(', '));
    return [['hypercache', ...words].join(' '), sorted(flags)];
  });
  return Object.fromEntries(entries);
}

/** The flags in the help of each service, script and benchmark suite, by command line. */
export async function readFlags(checkout: string): Promise<Surface> {
  const suites = matches(await nodeOutput(checkout, ['scripts/bench.mjs', '--help']), /^ {2}([a-z][\w-]*) /gm);
  const paths = [
    ...ROLES.map((role) => `dist/apps/${role}/src/main.js`),
    ...SCRIPTS.map((name) => `scripts/${name}.mjs`),
  ];
  const programs = [
    ...paths.map((path) => ({ line: path, path })),
    // The script would check the whole build for each suite, and then start this file.
    ...suites.map((suite) => ({
      line: `scripts/bench.mjs ${suite}`,
      path: BENCH_FOLDERS.map((folder) => `dist/${folder}/${suite}.js`).find((path) =>
        existsSync(join(checkout, path)),
      )!,
    })),
  ];
  return Object.fromEntries(
    await mapConcurrently(programs, async ({ line, path }) => [line, flagsIn(await fullHelp(checkout, [path]))]),
  );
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
      for (const store of stores.map((line) => line.split(' '))) {
        expect(await raw.run('STORE', 'CREATE', ...store)).toBe('OK');
        expect(await raw.run('SELECT', store[0])).toBe('OK');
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
