/** Settings from flags: one per setting, listed with its default by `--help-all`, and the flags of redis-server. */
import { existsSync } from 'node:fs';
import { Command, CommanderError, Option } from 'commander';
import { ConfigError, HelpRequested } from '../schema/config-error.js';
import type { Role } from '../sections/hypercache-config.js';
import { SourceBuilder } from './layer.js';
import { readDirectives, type RedisSource } from '../redis/directives.js';
import { REDIS_FLAG_HELP, splitRedisFlags } from '../redis/flags.js';
import { commonFlags } from '../reference/common-flags.js';
import { defaultText } from '../reference/reference.js';
import { SECTIONS, SETTINGS } from '../schema/schema.js';
import { addText } from './text-value.js';
import { usageMessage } from './usage-message.js';

export interface CommandLine extends RedisSource {
  /** The value of `--config`, or the first argument. */
  readonly configFile: string | undefined;
  /** Whether `-` asks for a configuration from the standard input. */
  readonly readsInput: boolean;
}

const COMMON_HELP_WIDTH = 80;
const FULL_HELP_WIDTH = 120;
const HELP_ALL = ['--help-all', 'print all flags and their variables'] as const;
const OWN_FLAGS: ReadonlySet<string> = new Set(['config', ...SETTINGS.map((row) => row.flag)]);

/** `given` begins after the script's name. Throws ConfigError and HelpRequested. */
export function readCommandLine(given: readonly string[], role: Role, name = `hypercache-${role}`): CommandLine {
  const argv = withoutDash(given);
  const firstArgument = argv.length > 0 && !argv[0].startsWith('-') ? argv[0] : undefined;
  const { rest, directives, order } = splitRedisFlags(argv.slice(firstArgument === undefined ? 0 : 1), OWN_FLAGS);
  const options = parse(rest, role, name);
  const own = new SourceBuilder();
  for (const row of SETTINGS) {
    if (options[row.flag] !== undefined) addText(own, row, options[row.flag], `--${row.flag}`);
  }
  const redis = readDirectives(directives);
  // Of two flags for one setting, such as --port and --resp-port, the later one wins.
  const values = [...own.layer, ...redis.layer];
  values.sort(([, a], [, b]) => order.lastIndexOf(a.origin) - order.lastIndexOf(b.origin));
  return {
    layer: new Map(values),
    errors: [...own.errors, ...redis.errors],
    warnings: [...own.warnings, ...redis.warnings],
    directives: redis.directives,
    configFile: configFileOf(firstArgument, options['config']),
    readsInput: argv.length < given.length,
  };
}

/** As in Redis, `-` is the first or the last argument. Directly after a flag, it is that flag's value. */
function withoutDash(argv: readonly string[]): readonly string[] {
  if (argv[0] === '-') return argv.slice(1);
  return argv.at(-1) === '-' && !/^--[\w-]+$/.test(argv[argv.length - 2]) ? argv.slice(0, -1) : argv;
}

function parse(argv: readonly string[], role: Role, name: string): Readonly<Record<string, string>> {
  const command = withAllFlags(serviceCommand(role, name, FULL_HELP_WIDTH)).on('option:help-all', () => {
    throw new HelpRequested(command.helpInformation());
  });
  try {
    return command.parse(argv, { from: 'user' }).opts<Record<string, string>>();
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode === 0) throw new HelpRequested(commonHelp(role, name));
    throw new ConfigError([usageMessage(error)]);
  }
}

function configFileOf(firstArgument: string | undefined, flag: string | undefined): string | undefined {
  if (firstArgument === undefined) return flag;
  if (flag !== undefined) throw new ConfigError(['name the file by the first argument or by --config, not both']);
  if (existsSync(firstArgument) || /\.(?:conf|ya?ml|json)$/i.test(firstArgument)) return firstArgument;
  // `npm start --requirepass secret` passes only the secret, so the argument is not printed.
  throw new ConfigError(['the first argument is neither a flag nor an existing file; with npm, put flags after "--"']);
}

/** A command that prints nothing and never exits. */
function serviceCommand(role: Role, name: string, helpWidth: number): Command {
  return new Command(name)
    .description(`HyperCache, role ${role}. Flags win over environment variables, and those over the file.`)
    .usage('[file] [options]')
    .helpOption('-h, --help', 'print the common flags')
    .allowExcessArguments(false)
    .exitOverride()
    .configureOutput({ writeOut: () => undefined, writeErr: () => undefined, getOutHelpWidth: () => helpWidth });
}

function commonHelp(role: Role, name: string): string {
  const command = serviceCommand(role, name, COMMON_HELP_WIDTH);
  for (const [flag, description] of commonFlags(role)) command.option(flag, description);
  return command.option(...HELP_ALL).helpInformation();
}

function withAllFlags(command: Command): Command {
  command
    .addOption(
      new Option('--config <file>', 'YAML file or redis.conf (HC_CONFIG)').default(
        undefined,
        'configs/hypercache.yaml',
      ),
    )
    .option(...HELP_ALL);
  for (const section of SECTIONS) {
    for (const row of section.settings) {
      const description = `${row.setting.notes.doc} (${[...row.variables, ...row.fileVariables].join(', ')}; default: ${defaultText(row)})`;
      command.addOption(
        new FlagOption(`--${row.flag} <value>`, description.replaceAll('`', '')).helpGroup(
          `${section.path || row.path}:`,
        ),
      );
    }
  }
  for (const [flags, description] of REDIS_FLAG_HELP) {
    command.addOption(new Option(flags, description).helpGroup('flags of redis-server:'));
  }
  return command;
}

/** Keeps the flag's own name as the name of the option, in place of its camel case. */
class FlagOption extends Option {
  override attributeName(): string {
    return this.name();
  }
}
