/** The `hypercache` command. Subcommands load their implementation on demand, so that `start` adds little to a service's start. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command, CommanderError } from 'commander';
import { PACKAGE_ROOT } from '#libs/server/service-process';
import { addHelpCommand } from './help-command.js';
import type { Invocation } from './invocation.js';
import { addServiceCommands } from './service-commands.js';
import { exitOnOutputError } from './tools/output-errors.js';
import { USAGE_EXIT_CODE, UsageError } from './usage-error.js';

function packageVersion(): string {
  return (JSON.parse(readFileSync(join(PACKAGE_ROOT, 'package.json'), 'utf8')) as { version: string }).version;
}

/** Only commands that exit after printing get the listener. A service keeps running if its output is closed. */
function printHelp(text: string): void {
  process.stdout.off('error', exitOnOutputError).on('error', exitOnOutputError).write(text);
}

export async function createProgram(invocation: Invocation): Promise<Command> {
  const program = new Command('hypercache')
    .description('A Redis-compatible, event-sourced distributed cache.')
    .version(packageVersion(), '-v, --version', 'print the version')
    .helpOption('-h, --help', 'print this help')
    .helpCommand(false)
    .enablePositionalOptions()
    .exitOverride()
    .configureOutput({ writeOut: printHelp, outputError: () => undefined })
    .addHelpText('after', '\nRun "hypercache help <command>" for the flags of a command.');
  const { npmScript } = invocation;
  if (npmScript !== undefined) {
    program.configureHelp({
      commandUsage: (command) => `npm run ${npmScript} -- ${command.usage()}`,
      styleTitle: (title) => title.toLowerCase(),
    });
  }
  addServiceCommands(program, invocation);
  const runsService = program.commands.some((command) => command.name() === invocation.args[0]);
  if (!runsService) (await import('./other-commands.js')).addOtherCommands(program, invocation);
  addHelpCommand(program, invocation, runProgram);
  return program;
}

/** The lines that explain invalid arguments. Rethrows any other error. */
async function usageProblems(error: unknown): Promise<readonly string[]> {
  if (error instanceof UsageError) return error.problems;
  if (!(error instanceof CommanderError)) throw error;
  // A missing subcommand has already been answered with the help text.
  if (error.code === 'commander.help') return [];
  const { usageMessage } = await import('#libs/server/config');
  return [`${usageMessage(error).replace(/\.$/, '')}; --help shows the usage`];
}

/** Runs the command and returns its exit code. `npmScript` names the npm script that called it, if any. */
export async function runProgram(args: readonly string[], npmScript?: string): Promise<number> {
  let exitCode = 0;
  const program = await createProgram({
    args,
    npmScript,
    baseFolder: npmScript === undefined ? process.cwd() : PACKAGE_ROOT,
    setExitCode: (code) => (exitCode = code),
  });
  try {
    await program.parseAsync(args, { from: 'user' });
    return exitCode;
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) return 0;
    const subcommand = program.commands.find((command) => command.name() === args[0]);
    const prefix = npmScript ?? (subcommand ?? program).name();
    for (const problem of await usageProblems(error)) console.error(`${prefix}: ${problem}`);
    return USAGE_EXIT_CODE;
  }
}
