/** `hypercache sanity`: its flags and help text. */
import type { Command } from 'commander';
import type { Invocation } from '../invocation.js';
import { parseSanityOptions, PRESETS, type SanityFlags } from './sanity-options.js';

const DESCRIPTION = `Connects to a running cluster or standalone server as a Redis client and
checks that the coordinators have a leader, every service is up, every
partition is served, all gateways see the same table and values, and no
concurrent increment is lost. It writes keys that start with "sanity:" to the
store "default" and deletes them again.

Prints one line per check. Exits with 0 if all pass and with 1 otherwise.`;

const FOOTER = '\nIt stops and starts nothing.';
const CHECKOUT_FOOTER = `${FOOTER} To test failures, use "npm test -- --only e2e" and "npm run bench -- join".`;

export function addSanityCommand(program: Command, invocation: Invocation): void {
  program
    .command('sanity')
    .summary('check a running cluster or standalone server')
    .description(DESCRIPTION)
    .option('--gateways <host:port,...>', `Redis addresses; other gateways are discovered (${PRESETS.gateways})`)
    .option('--user <name>', 'user to authenticate as')
    .option('--password <secret>', 'password to authenticate with (HC_PASSWORD, HC_PASSWORD_FILE)')
    .option('--tls', 'connect with TLS; implied by the next four flags')
    .option('--cacert <file>', "CAs that sign the gateways' certificates (Node's own)")
    .option('--cert <file>', 'client certificate')
    .option('--key <file>', 'key of the client certificate')
    .option('--sni <name>', 'name to expect in the certificates (the host)')
    .option('--clients <n>', `clients that increment concurrently (${PRESETS.clients})`)
    .option('--increments <n>', `increments per client (${PRESETS.increments})`)
    .addHelpText('after', invocation.npmScript === undefined ? FOOTER : CHECKOUT_FOOTER)
    .action(async (flags: SanityFlags) => {
      const { env } = process;
      const usesFile = flags.password === undefined && Boolean(env['HC_PASSWORD_FILE']);
      const fromFile = usesFile ? { password: (await import('./password-file.js')).passwordFromFile(env) } : {};
      const options = parseSanityOptions({ ...flags, ...fromFile }, env);
      const { runSanity } = await import('./run-sanity.js');
      invocation.setExitCode(await runSanity(options));
    });
}
