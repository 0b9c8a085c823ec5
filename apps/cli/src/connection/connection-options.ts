/** The address, credential and TLS flags of the subcommands that connect to a gateway as a Redis client. */
import { readFileSync } from 'node:fs';
import { createSecureContext, type ConnectionOptions } from 'node:tls';
import type { Command } from 'commander';
import { UsageError } from '../usage-error.js';

export const DEFAULT_GATEWAY = '127.0.0.1:6379';
const MAX_PORT = 65_535;

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The flags as they were typed. */
export type ConnectionFlags = {
  readonly [Name in 'gateways' | 'user' | 'password' | 'cacert' | 'cert' | 'key' | 'sni']?: string | undefined;
} & { readonly tls?: boolean | undefined };

export interface Connection {
  /** At least one. */
  readonly gateways: readonly Address[];
  readonly user: string | undefined;
  readonly password: string | undefined;
  /** Undefined for plain TCP. */
  readonly tls: ConnectionOptions | undefined;
}

export function withConnectionFlags(command: Command, gatewaysHelp = 'Redis addresses, tried in order'): Command {
  return command
    .option('--gateways <host:port,...>', `${gatewaysHelp} (${DEFAULT_GATEWAY})`)
    .option('--user <name>', 'user to authenticate as')
    .option('--password <secret>', 'password to authenticate with (HC_PASSWORD, HC_PASSWORD_FILE)')
    .option('--tls', 'connect with TLS; implied by the next four flags')
    .option('--cacert <file>', "CAs that sign the gateways' certificates (Node's own)")
    .option('--cert <file>', 'client certificate')
    .option('--key <file>', 'key of the client certificate')
    .option('--sni <name>', 'name to expect in the certificates (the host)');
}

/** Applies the defaults, and reads the files that the flags name. Throws a UsageError if a flag is invalid. */
export async function parseConnection(flags: ConnectionFlags, env: NodeJS.ProcessEnv): Promise<Connection> {
  const gateways = (flags.gateways ?? DEFAULT_GATEWAY).split(',').map((text) => parseAddress(text));
  const password = flags.password ?? (await passwordFromEnvironment(env));
  return { gateways, user: flags.user, password, tls: parseTls(flags) };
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

export function parseAddress(text: string, flag = '--gateways'): Address {
  const match = /^(.+):(\d{1,5})$/.exec(text.trim());
  const port = Number(match?.[2]);
  if (match === null || port === 0 || port > MAX_PORT) {
    throw new UsageError([`${flag} ${text}: use host:port, more of them with commas between`]);
  }
  return { host: match[1].replace(/^\[(.*)\]$/, '$1'), port };
}

export function addressText({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
