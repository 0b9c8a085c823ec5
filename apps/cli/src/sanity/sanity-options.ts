/** Validates the flags of `hypercache sanity` and applies their defaults. */
import { readFileSync } from 'node:fs';
import { createSecureContext, type ConnectionOptions } from 'node:tls';
import { parseInteger, UsageError, type IntegerRange } from '../usage-error.js';

export const PRESETS = { gateways: '127.0.0.1:6379', clients: '50', increments: '1000' } as const;
const CLIENTS: IntegerRange = { min: 1, max: 1_000 };
const INCREMENTS: IntegerRange = { min: 1, max: 1_000_000 };
const MAX_PORT = 65_535;

/** The flags as they were typed. */
export type SanityFlags = {
  readonly [Name in keyof typeof PRESETS | 'user' | 'password' | 'cacert' | 'cert' | 'key' | 'sni']?: string;
} & { readonly tls?: boolean };

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface SanityOptions {
  readonly gateways: readonly Address[];
  readonly user: string | undefined;
  readonly password: string | undefined;
  /** Undefined for plain TCP. */
  readonly tls: ConnectionOptions | undefined;
  readonly clients: number;
  readonly increments: number;
}

/** Throws a UsageError if a flag is invalid. */
export function parseSanityOptions(flags: SanityFlags, env: NodeJS.ProcessEnv): SanityOptions {
  const gateways = (flags.gateways ?? PRESETS.gateways).split(',').map(parseAddress);
  const problems: string[] = [];
  const clients = parseInteger('--clients', flags.clients ?? PRESETS.clients, CLIENTS, problems);
  const increments = parseInteger('--increments', flags.increments ?? PRESETS.increments, INCREMENTS, problems);
  if (clients === undefined || increments === undefined) throw new UsageError(problems);
  const password = flags.password ?? (env['HC_PASSWORD'] || undefined);
  return { gateways, user: flags.user, password, tls: parseTls(flags), clients, increments };
}

/** Any of the TLS flags turns TLS on. */
function parseTls({ tls, cacert, cert, key, sni }: SanityFlags): ConnectionOptions | undefined {
  if ((tls ?? cacert ?? cert ?? key ?? sni) === undefined) return undefined;
  if ((cert === undefined) !== (key === undefined)) throw new UsageError(['--cert and --key: use both or neither']);
  const files = { ca: readPem('--cacert', cacert), cert: readPem('--cert', cert), key: readPem('--key', key) };
  try {
    return { secureContext: createSecureContext(files), servername: sni };
  } catch (error) {
    throw new UsageError([
      `--cert and --key: use a PEM certificate and its unencrypted key (${(error as Error).message})`,
    ]);
  }
}

function readPem(flag: string, path: string | undefined): Buffer | undefined {
  try {
    return path === undefined ? undefined : readFileSync(path);
  } catch (error) {
    throw new UsageError([`${flag} ${path}: cannot be read (${(error as NodeJS.ErrnoException).code})`]);
  }
}

function parseAddress(text: string): Address {
  const match = /^(.+):(\d{1,5})$/.exec(text.trim());
  const port = Number(match?.[2]);
  if (match === null || port === 0 || port > MAX_PORT) {
    throw new UsageError([`--gateways ${text}: use host:port, more of them with commas between`]);
  }
  return { host: match[1].replace(/^\[(.*)\]$/, '$1'), port };
}
