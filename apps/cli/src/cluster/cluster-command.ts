/** `hypercache cluster`: its flags and help text. */
import type { Command } from 'commander';
import { NEW_STORE_DEFAULTS } from '#libs/control/cluster';
import { typedCommand, type Invocation } from '../invocation.js';
import { togetherOption } from '../together-flag.js';
import { UsageError } from '../usage-error.js';
import { LOG_LEVELS, parseClusterOptions, PRESETS, type ClusterFlags } from './cluster-options.js';

const DESCRIPTION = `Starts a nats-server, coordinators, storage nodes and gateways as separate
processes, waits until they are ready, and stops them in order on Ctrl-C or
SIGTERM. If some do not become ready, it prints why and continues with the
others, provided they can serve clients. Flags after "--" are passed to every
service.`;

const FOOTER = `
  NATS_URL     use this NATS server instead of starting one
  NATS_SERVER  path of the nats-server program, if it is not on PATH
  SIGUSR2      restarts the processes that are down; send it to the "pid"
               in cluster.json

No data is removed on exit. Starting with the same --data-dir resumes,
with at least as many storage nodes as before.`;

const FLAGS: readonly (readonly [flag: string, description: string])[] = [
  ['--auto', 'choose the numbers of gateways and storage nodes and the memory limits to fit this machine'],
  ['--gateways <n>', `number of gateways (${PRESETS.gateways})`],
  ['--storage <n>', `number of storage nodes (${PRESETS.storage})`],
  ['--coordinators <n>', `number of coordinators; use 3 or 5 for fault tolerance (${PRESETS.coordinators})`],
  ['--rf <n>', `default replication factor of stores (${PRESETS.rf}, or the number of storage nodes if lower)`],
  ['--consistency <level>', `consistency level of new stores: one, quorum or all (${NEW_STORE_DEFAULTS.consistency})`],
  [
    '--policy <policy>',
    `eviction policy of new stores, such as noeviction or allkeys-lru (${NEW_STORE_DEFAULTS.policy})`,
  ],
  ['--durable', 'make the store default durable: it refuses whatever could lose an acknowledged write'],
  ['--history <time>', 'keep earlier versions in the store default for this long, such as 24h or 7d (off)'],
  ['--resp-port <port>', `Redis port of the first gateway; others count up; 0 for free ports (${PRESETS.respPort})`],
  ['--http-port <port>', `REST port of the first gateway; others count up; 0 for free ports (${PRESETS.httpPort})`],
  ['--cluster-port <port>', 'port for Redis Cluster clients on the first storage node; others count up (none)'],
  ['--shared-port', 'all gateways listen on the same Redis and REST ports (default with --auto, where supported)'],
  ['--no-shared-port', 'each gateway listens on its own ports'],
  ['--nats-port <port>', `port of the nats-server; 0 for a free port (${PRESETS.natsPort})`],
  ['--host <address>', `addresses to listen on, separated by commas (${PRESETS.host})`],
  ['--name <name>', `name of the cluster (${PRESETS.name})`],
  ['--log-level <level>', `${LOG_LEVELS.join(', ')} (${PRESETS.logLevel})`],
  ['--data-dir <folder>', 'data, logs and cluster.json (data/cluster-<resp-port>; temporary if that port is 0)'],
  ['--restart', 'restart a process that dies; by default it stays down'],
  ['--join <n>', 'only add n storage nodes to the cluster in --data-dir; they hand over their data when they stop'],
];

export function addClusterCommand(program: Command, invocation: Invocation): void {
  const command = program
    .command('cluster')
    .summary('run a whole cluster on this machine; needs nats-server or NATS_URL')
    .description(DESCRIPTION)
    .usage('[options] [-- service options]')
    .allowExcessArguments()
    .addHelpText('after', FOOTER);
  for (const [flag, description] of FLAGS) command.option(flag, description);
  command.addOption(
    togetherOption('key prefixes that each share a partition in a new store default; "" for all keys (bull:)'),
  );
  command.action(async (flags: ClusterFlags) => {
    const options = parseClusterOptions(flags, {
      serviceFlags: serviceFlagsOf(invocation.args, command.args),
      natsUrl: process.env['NATS_URL'] || undefined,
      workingDirectory: invocation.baseFolder,
      clusterCommand: typedCommand(invocation, 'cluster'),
    });
    const run =
      options.join > 0
        ? (await import('./join-cluster.js')).joinCluster
        : (await import('./run-cluster.js')).runCluster;
    invocation.setExitCode(await run(options));
  });
}

/** Commander returns stray words and the words after "--" in one list. Only the latter are allowed. */
function serviceFlagsOf(args: readonly string[], operands: readonly string[]): readonly string[] {
  const separator = args.indexOf('--');
  const serviceFlags = separator < 0 ? [] : args.slice(separator + 1);
  if (operands.length > serviceFlags.length) {
    throw new UsageError([`unexpected argument '${operands[0]}'; --help shows the usage`]);
  }
  return serviceFlags;
}
