/** The flags and help texts of the admin commands. Their implementations are loaded on demand. */
import type { Command } from 'commander';
import { MAX_DATABASES } from '#libs/foundation/kernel';
import { parseConnection, withConnectionFlags, type ConnectionFlags } from '../connection/connection-options.js';
import type { Invocation } from '../invocation.js';
import { requireInteger, UsageError, type IntegerRange } from '../usage-error.js';
import type { FailoverTarget, WaitOptions } from './node-operations.js';
import type { AdminAction } from './run-admin.js';

type Flags = ConnectionFlags & {
  readonly [Name in 'json' | 'follow' | 'undo' | 'wait']?: boolean;
} & { readonly [Name in 'interval' | 'count' | 'since' | 'type' | 'timeout' | 'partition' | 'to']?: string } & {
  readonly [Name in 'store' | 'prefix' | 'separator' | 'db' | 'maxmemory']?: string;
};

/** Validates the command's own arguments, and loads its implementation. */
type Prepare = (flags: Flags, args: readonly string[]) => Promise<AdminAction>;

const INTERVAL_SECONDS: IntegerRange = { min: 1, max: 3_600 };
const TIMEOUT_SECONDS: IntegerRange = { min: 1, max: 604_800 };
const POSITIVE: IntegerRange = { min: 1, max: 999_999_999 };
const EVENTS: IntegerRange = { min: 1, max: 1_000 };
const PREFIXES: IntegerRange = { min: 1, max: 1_000 };
const DATABASE: IntegerRange = { min: 0, max: MAX_DATABASES - 1 };
const PARTITION: IntegerRange = { min: 0, max: 16_383 };

const NEW_USER_HELP = 'create this user for the store, and print its URL; name your own user in the URL of --gateways';
const EXIT_CODES_HELP = `
Exit codes: 0 success, 1 unhealthy or refused, 2 invalid arguments,
3 no gateway reachable, 4 login or permission denied, 5 timeout.`;

export function addAdminCommands(program: Command, invocation: Invocation): void {
  const add = (command: Command, prepare: Prepare, notForLogin: Flags = {}): void => {
    withConnectionFlags(command.option('--json', 'print JSON, one object per line'))
      .addHelpText('after', EXIT_CODES_HELP)
      .action(async () => {
        const flags = command.optsWithGlobals<Flags>();
        const action = await prepare(flags, command.args);
        const connection = await parseConnection({ ...flags, ...notForLogin }, process.env);
        const { runAdmin } = await import('./run-admin.js');
        invocation.setExitCode(await runAdmin(command.name(), connection, flags.json === true, action));
      });
  };
  const command = (name: string, summary: string): Command => program.command(name).description(summary);
  add(
    command('status', 'print the health and size of a cluster'),
    async () => (await import('./status.js')).showStatus,
  );
  add(
    command('doctor', 'name what is wrong and what to do about it'),
    async () => (await import('./doctor.js')).runDoctor,
  );
  add(
    command('top', 'watch throughput, command times, nodes and hot keys')
      .option('--interval <seconds>', 'time between two frames', '2')
      .option('--count <n>', 'stop after this many frames'),
    prepareTop,
  );
  add(command('nodes', 'list the members of a cluster'), async () => (await import('./nodes.js')).showNodes);
  const stores = command('stores', 'list the stores and their statistics, or create one');
  add(stores, async () => (await import('./stores.js')).showStores);
  const create = stores
    .command('create')
    .description('create a store, and with --user a login of its own')
    .argument('<NAME>', 'the name of the store')
    .argument('[OPTION...]', 'options of STORE CREATE, such as POLICY sieve')
    .option('--maxmemory <bytes>', 'memory limit per storage node, such as 1gb');
  add(create, prepareCreate, { user: undefined });
  for (const option of create.options) if (option.long === '--user') option.description = NEW_USER_HELP;
  add(
    command('memory', 'show which key prefixes use the memory of a store')
      .option('--store <name>', "the store to examine (default, or the user's own)")
      .option('--prefix <text>', 'only keys that start with this, grouped by their next part')
      .option('--separator <text>', 'the text that ends a prefix', ':')
      .option('--db <n>', 'only this database')
      .option('--count <n>', `prefixes to print, at most ${PREFIXES.max}`, '20'),
    prepareMemory,
  );
  add(
    command('events', 'print or follow the cluster events')
      .option('-f, --follow', 'keep printing new events')
      .option('--count <n>', `events to print at first, at most ${EVENTS.max}`, '20')
      .option('--since <index>', 'begin at this event instead of printing the newest')
      .option('--type <type,...>', 'cluster, node, partition, store, setting, user, script or audit'),
    prepareEvents,
  );
  add(
    withWaitFlags(command('drain', 'move all partitions off a storage node'), '600')
      .argument('<NODE>', 'the id of a storage node')
      .option('--undo', 'return the node to service'),
    prepareDrain,
  );
  add(
    withWaitFlags(command('failover', 'move primaries to other storage nodes'), '60')
      .argument('[NODE]', 'the storage node that gives up all its primaries')
      .option('--partition <n>', 'move the primary of this partition instead')
      .option('--to <node>', 'the new primary of --partition'),
    prepareFailover,
  );
}

function withWaitFlags(command: Command, defaultSeconds: string): Command {
  return command
    .option('--timeout <seconds>', 'how long to wait for completion', defaultSeconds)
    .option('--no-wait', 'return once the cluster has accepted the request');
}

function waitOptions({ wait, timeout = '' }: Flags): WaitOptions {
  return { waits: wait === true, timeoutMs: requireInteger('--timeout', timeout, TIMEOUT_SECONDS) * 1_000 };
}

async function prepareTop({ interval = '', count }: Flags): Promise<AdminAction> {
  const options = {
    intervalMs: requireInteger('--interval', interval, INTERVAL_SECONDS) * 1_000,
    maxFrames: count === undefined ? Infinity : requireInteger('--count', count, POSITIVE),
  };
  const { runTop } = await import('./top.js');
  return (context) => runTop(context, options);
}

async function prepareCreate({ maxmemory, user }: Flags, [store, ...words]: readonly string[]): Promise<AdminAction> {
  // The name becomes an ACL rule before STORE CREATE checks it.
  if (!/^[\w.-]+$/.test(store)) throw new UsageError([`${store}: a store's name has letters, digits, _, . and -`]);
  const options = [...(maxmemory === undefined ? [] : ['MAXMEMORY', maxmemory]), ...words];
  const { createStore } = await import('./create-store.js');
  return (context) => createStore(context, { store, options, user });
}

async function prepareMemory({ store, prefix = '', separator = '', db, count = '' }: Flags): Promise<AdminAction> {
  if (separator === '') throw new UsageError(['--separator must not be empty']);
  // SELECT would take a number for a database of the store `default`.
  if (/^\d+$/.test(store ?? '')) throw new UsageError([`--store ${store}: give the name of a store, or use --db`]);
  const database = db === undefined ? undefined : requireInteger('--db', db, DATABASE);
  const options = { store, prefix, separator, database, count: requireInteger('--count', count, PREFIXES) };
  const { showMemory } = await import('./memory.js');
  return (context) => showMemory(context, options);
}

async function prepareEvents({ since, count = '', type, follow }: Flags): Promise<AdminAction> {
  if (type !== undefined) await checkEventTypes(type);
  const options = {
    since: since === undefined ? undefined : requireInteger('--since', since, POSITIVE),
    count: requireInteger('--count', count, EVENTS),
    types: type,
    follows: follow === true,
  };
  const { showEvents } = await import('./events.js');
  return (context) => showEvents(context, options);
}

async function checkEventTypes(text: string): Promise<void> {
  const known: readonly string[] = (await import('#libs/control/cluster')).EVENT_KINDS;
  if (text.split(',').every((type) => known.includes(type))) return;
  throw new UsageError([`--type ${text}: allowed are ${known.join(', ')}`]);
}

async function prepareDrain(flags: Flags, [node]: readonly string[]): Promise<AdminAction> {
  const options = waitOptions(flags);
  const { drain, undoDrain } = await import('./node-operations.js');
  return (context) => (flags.undo === true ? undoDrain : drain)(context, node, options);
}

async function prepareFailover(flags: Flags, args: readonly string[]): Promise<AdminAction> {
  const target = failoverTarget(flags, args.at(0));
  const options = waitOptions(flags);
  const { failover } = await import('./node-operations.js');
  return (context) => failover(context, target, options);
}

function failoverTarget({ partition, to }: Flags, node: string | undefined): FailoverTarget {
  if (node !== undefined && partition === undefined && to === undefined) return { node };
  if (node === undefined && partition !== undefined)
    return { partition: requireInteger('--partition', partition, PARTITION), to };
  throw new UsageError(['give either a node, or --partition with an optional --to']);
}
