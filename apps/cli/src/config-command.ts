/** `hypercache config check`: validates a configuration file without starting a service. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import type { Invocation } from './invocation.js';

const DESCRIPTION = `Validates a YAML file or a redis.conf as a service does when it starts: its
keys, its values and the constraints between them. Environment variables are
ignored. Without FILE and without configs/hypercache.yaml, it validates the
defaults and the environment instead.

Prints "ok" with a summary of the stores and exits with 0, or prints one line
per error and exits with 1. docs/reference/configuration.md lists every
setting.`;

export function addConfigCommand(program: Command, invocation: Invocation): void {
  program
    .command('config')
    .summary('check a configuration file: config check [FILE]')
    .helpCommand(false)
    .command('check')
    .summary('validate a configuration file')
    .description(DESCRIPTION)
    .argument('[FILE]', 'the file to check (default: configs/hypercache.yaml)')
    .action(async (file: string | undefined) => invocation.setExitCode(await checkConfig(file, invocation.baseFolder)));
}

async function checkConfig(given: string | undefined, baseFolder: string): Promise<number> {
  const { ConfigError, DEFAULT_CONFIG_FILE, describeConfig, loadConfig } = await import('#libs/server/config');
  const file = given ?? join(baseFolder, DEFAULT_CONFIG_FILE);
  const hasFile = given !== undefined || existsSync(file);
  const sources = hasFile ? { argv: ['--config', file], env: {} } : { argv: [], env: process.env };
  try {
    const config = loadConfig({ ...sources, role: 'gateway' });
    console.log([`${config.origin.file ?? 'defaults and environment'}: ok`, ...describeConfig(config)].join('\n'));
    for (const warning of config.origin.warnings) console.log(`warning: ${warning}`);
    return 0;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    console.error(error.lines.join('\n'));
    return 1;
  }
}
