/** The address, credential and TLS flags of the subcommands that connect to a gateway as a Redis client. */
import { readFileSync } from 'node:fs';
import { createSecureContext, type ConnectionOptions } from 'node:tls';
import type { Command } from 'commander';
import type { ServerAccess } from '#libs/tools/client';
import { UsageError } from '../usage-error.js';
import { DEFAULT_HOST, parseGatewayList } from './gateway-list.js';
import { DEFAULT_PORTS } from './server-url.js';

/** The flags as they were typed. */
export type ConnectionFlags = {
  readonly [Name in 'gateways' | 'port' | 'user' | 'password' | 'cacert' | 'cert' | 'key' | 'sni']?: string | undefined;
} & { readonly tls?: boolean | undefined };

export function withConnectionFlags(command: Command, gatewaysHelp = 'Redis addresses, tried in order'): Command {
  return command
    .option(
      '--gateways <address,...>',
      `${gatewaysHelp}; each is host:port or a URL, redis[s]://[user:password@]host[:port] (${DEFAULT_HOST}:${DEFAULT_PORTS.redis})`,
    )
    .option('--port <port>', `port of the addresses that have none (${DEFAULT_PORTS.redis})`)
    .option('--user <name>', 'user to authenticate as')
    .option('--password <secret>', 'password to authenticate with (HC_PASSWORD, HC_PASSWORD_FILE)')
    .option('--tls', 'connect with TLS; implied by the next four flags')
    .option('--cacert <file>', "CAs that sign the gateways' certificates (Node's own)")
    .option('--cert <file>', 'client certificate')
    .option('--key <file>', 'key of the client certificate')
    .option('--sni <name>', 'name to expect in the certificates (the host)');
}

/** Applies the defaults, and reads the files that the flags name. Throws a UsageError if a flag is invalid. */
export async function parseConnection(flags: ConnectionFlags, env: NodeJS.ProcessEnv): Promise<ServerAccess> {
  const list = parseGatewayList(flags.gateways, flags.port);
  const login = (name: 'user' | 'password'): string | undefined => {
    const value = flags[name] ?? list[name];
    if (list[name] === undefined || list[name] === value) return value;
    throw new UsageError([`--${name}: the URL in --gateways has another ${name}; give it only once`]);
  };
  return {
    gateways: list.gateways,
    user: login('user'),
    password: login('password') ?? (await passwordFromEnvironment(env)),
    tls: parseTls({ ...flags, tls: list.usesTls || flags.tls }),
  };
}

async function passwordFromEnvironment(env: NodeJS.ProcessEnv): Promise<string | undefined> {
  if (!env['HC_PASSWORD_FILE']) return env['HC_PASSWORD'] || undefined;
  // Loaded on demand, because it imports all settings.
  return (await import('./password-file.js')).passwordFromFile(env);
}

/** Any of the TLS flags turns TLS on. `prefix` begins the flags' names in errors, such as "--source-". */
export function parseTls(flags: ConnectionFlags, prefix = '--'): ConnectionOptions | undefined {
  const { tls, cacert, cert, key, sni } = flags;
  if ((tls ?? cacert ?? cert ?? key ?? sni) === undefined) return undefined;
  const pair = `${prefix}cert and ${prefix}key`;
  if ((cert === undefined) !== (key === undefined)) throw new UsageError([`${pair}: use both or neither`]);
  const files = {
    ca: readFlagFile(`${prefix}cacert`, cacert),
    cert: readFlagFile(`${prefix}cert`, cert),
    key: readFlagFile(`${prefix}key`, key),
  };
  try {
    return { secureContext: createSecureContext(files), servername: sni };
  } catch (error) {
    throw new UsageError([`${pair}: use a PEM certificate and its unencrypted key (${(error as Error).message})`]);
  }
}

export function readFlagFile(flag: string, path: string | undefined): Buffer | undefined {
  try {
    return path === undefined ? undefined : readFileSync(path);
  } catch (error) {
    throw new UsageError([`${flag} ${path}: cannot be read (${(error as NodeJS.ErrnoException).code})`]);
  }
}
