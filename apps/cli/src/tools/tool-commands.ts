/** The flags and help texts of `hypercache recover`, `profile`, `frames` and `inspect`. */
import { Argument, type Command } from 'commander';
import { type NatsFlags, withNatsFlags } from '../connection/nats-flags.js';
import type { Invocation } from '../invocation.js';
import { terminalJson } from '../terminal-text.js';
import { type IntegerRange, requireInteger, UsageError } from '../usage-error.js';
import type { GatewayClient, GatewayFlags } from './gateway/gateway-client.js';
import { exitOnOutputError } from './output-errors.js';
import type { Printer } from './printer.js';
import type { RecoverFlags } from './run-recover.js';

interface OutputFlags {
  readonly json?: boolean;
  readonly values?: boolean;
}

type ProfileFlags = GatewayFlags & { readonly seconds: string; readonly output?: string; readonly force?: boolean };

type FramesFlags = OutputFlags & NatsFlags & { readonly seconds: string; readonly count?: string };

const PROFILE_SECONDS: IntegerRange = { min: 1, max: 60 };
const WATCH_SECONDS: IntegerRange = { min: 1, max: 3_600 };
const MESSAGES: IntegerRange = { min: 1, max: 100_000_000 };
/** Requests, replies, replication, partition moves and Pub/Sub. */
const DATA_SUBJECTS = ['op.*', 're.>', 'rep.>', 'rea.>', 'mv.*', 'ps.>'];
const SUBJECT_PATTERN = /^(?:(?:[\w%-]+|\*)\.)*(?:[\w%-]+|\*|>)$/;
const NODE_ARGUMENT = 'a node id (default: the gateway or standalone server at --url)';

const PROFILE = `Records a sampling profile of a running node, and writes a file that Chrome
DevTools opens. A heap profile shows what was allocated during the recording
and is still in use. Needs the setting debug.performance_profiling and the
right to run CONFIG SET.`;

const FRAMES = `Prints the messages on a cluster's NATS subjects. It takes the NATS settings of
a service, such as HC_NATS_USER and HC_NATS_PASSWORD, and publishes nothing.

While it watches a subject, NATS cannot tell senders that a node has gone.
Requests to such a node then time out instead of being retried at once.`;

const RECOVER = `Rebuilds coordinators that have lost their folders, from the newest cluster
table on the storage nodes. Start all storage nodes and the empty coordinators
first. Without --yes, it only shows what it would do. It takes the NATS
settings of a coordinator, such as HC_NATS_USER and HC_NATS_PASSWORD.`;

const FILE_PARTS = [
  ['folder', 'DIR', 'verify the files of a data folder, and print one line for each'],
  ['log', 'PATH', 'print the log of a data folder, or one segment'],
  ['checkpoint', 'PATH', 'print the checkpoints of a data folder, or one checkpoint'],
  ['raft', 'DIR', "print the Raft log of a coordinator's data folder"],
] as const;

export function addToolCommands(program: Command, invocation: Invocation): void {
  addRecoverCommand(program.command('recover'), invocation);
  addProfileCommand(program.command('profile'), invocation);
  addFramesCommand(program.command('frames'), invocation);
  addInspectCommand(program.command('inspect'), invocation);
}

function addRecoverCommand(command: Command, invocation: Invocation): void {
  withNatsFlags(command)
    .summary('rebuild lost coordinators from the storage nodes')
    .description(RECOVER)
    .option('--lost <node,...>', 'storage nodes whose data will not return')
    .option('--yes', 'recover, instead of showing the plan')
    .action((flags: RecoverFlags) =>
      runTool('recover', invocation, async () => {
        const { runRecover } = await import('./run-recover.js');
        await runRecover(flags, invocation.baseFolder);
      }),
    );
}

function addProfileCommand(command: Command, invocation: Invocation): void {
  command
    .summary('record a CPU or heap profile of a node')
    .description(PROFILE)
    .addArgument(new Argument('<TYPE>', 'what to sample').choices(['cpu', 'heap']))
    .argument('[NODE]', NODE_ARGUMENT)
    .option('--seconds <n>', `duration, at most ${PROFILE_SECONDS.max}`, '10')
    .option('--force', 'profile a storage node even if the pause could outlast its leases')
    .option('--output <file>', 'file to create (NODE-TIME.cpuprofile or .heapprofile)');
  withGatewayFlags(command).action((type: string, node: string | undefined, flags: ProfileFlags) =>
    runTool('profile', invocation, async () => {
      const options = {
        type,
        node,
        seconds: requireInteger('--seconds', flags.seconds, PROFILE_SECONDS),
        output: flags.output,
        force: flags.force === true,
      };
      const { saveProfile } = await import('./gateway/node-commands.js');
      console.log(await saveProfile(await gatewayOf(flags), options));
    }),
  );
}

function addFramesCommand(command: Command, invocation: Invocation): void {
  withNatsFlags(command)
    .summary('decode live bus traffic')
    .description(FRAMES)
    .argument(
      '[SUBJECT...]',
      `patterns after "hc.<cluster>.v1."; ">" is everything (default: ${DATA_SUBJECTS.join(' ')})`,
    )
    .option('--seconds <n>', `stop after this time, at most ${WATCH_SECONDS.max}`, '60')
    .option('--count <n>', 'stop after this many messages');
  withOutputFlags(command).action((subjects: string[], flags: FramesFlags) =>
    runTool('frames', invocation, async () => {
      const invalid = subjects.filter((subject) => !SUBJECT_PATTERN.test(subject));
      if (invalid.length > 0)
        throw new UsageError(invalid.map((each) => `${terminalJson(each)} is not a subject pattern`));
      const options = {
        natsFlags: flags,
        baseFolder: invocation.baseFolder,
        subjects: subjects.length > 0 ? subjects : DATA_SUBJECTS,
        showsValues: flags.values === true,
        maxMessages: flags.count === undefined ? Infinity : requireInteger('--count', flags.count, MESSAGES),
        seconds: requireInteger('--seconds', flags.seconds, WATCH_SECONDS),
      };
      const { runFrames } = await import('./frames/run-frames.js');
      await runFrames(options, await printerOf(flags));
    }),
  );
}

function addInspectCommand(inspect: Command, invocation: Invocation): void {
  inspect.summary("print a node's files or its state").helpCommand(false);
  for (const [part, argument, summary] of FILE_PARTS) {
    const command = inspect.command(part).description(summary).argument(`<${argument}>`);
    withOutputFlags(command, part === 'log' || part === 'checkpoint').action((path: string, flags: OutputFlags) =>
      runTool('inspect', invocation, async () => {
        const { inspectFiles } = await import('./inspect/inspect-files.js');
        await inspectFiles({ part, path, showsValues: flags.values === true }, await printerOf(flags));
      }),
    );
  }
  const node = inspect.command('node').description('print the state of a running node as JSON');
  withGatewayFlags(node.argument('[NODE]', NODE_ARGUMENT)).action((nodeId: string | undefined, flags: GatewayFlags) =>
    runTool('inspect', invocation, async () => {
      const { nodeStateText } = await import('./gateway/node-commands.js');
      console.log(await nodeStateText(await gatewayOf(flags), nodeId));
    }),
  );
}

function withGatewayFlags(command: Command): Command {
  return command
    .option('--url <url>', 'REST address of a gateway', 'http://127.0.0.1:8080')
    .option('--user <name>', 'user to authenticate as')
    .option('--password <secret>', 'password to authenticate with (HC_PASSWORD, HC_PASSWORD_FILE)')
    .option('--token <secret>', 'one of security.rest_tokens (HC_REST_TOKEN)')
    .option('--cacert <file>', "CAs that sign the gateway's certificate (Node's own)")
    .option('--cert <file>', 'client certificate')
    .option('--key <file>', 'key of the client certificate');
}

function withOutputFlags(command: Command, hasValues = true): Command {
  if (hasValues) command.option('--values', 'print values too');
  return command.option('--json', 'print one JSON object per line');
}

async function gatewayOf(flags: GatewayFlags): Promise<GatewayClient> {
  return new (await import('./gateway/gateway-client.js')).GatewayClient(flags, process.env);
}

async function printerOf({ json }: OutputFlags): Promise<Printer> {
  return new (await import('./printer.js')).Printer(process.stdout, json === true);
}

/** Prints expected failures, including those of system calls, as one line. */
async function runTool(name: string, invocation: Invocation, run: () => Promise<void>): Promise<void> {
  process.stdout.off('error', exitOnOutputError).on('error', exitOnOutputError);
  try {
    await run();
  } catch (error) {
    const { isExpected } = await import('#libs/tools/client');
    if (!isExpected(error)) throw error;
    console.error(`${name}: ${error.message}`);
    invocation.setExitCode(1);
  }
}
