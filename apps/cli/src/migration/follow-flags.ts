/** The flags and the address of `hypercache export --follow`. The parsers throw a `UsageError`. */
import { type Place, tcpServer } from '#libs/tools/client';
import type { ExportFollowOptions } from '#libs/tools/export';
import type { ServerAt } from '#libs/tools/import';
import { parseTls } from '../connection/connection-options.js';
import { DEFAULT_PORTS, parseServerUrl } from '../connection/server-url.js';
import { UsageError } from '../usage-error.js';
import { type ExportFlags, refuseFlags } from './flags.js';

const SWITCHES = [
  'allDatabases',
  'fromCutover',
  'overwrite',
  'verify',
  'restoreExpiries',
  'skipFunctions',
  'allowEviction',
] as const;
const TLS_FLAGS = ['targetCacert', 'targetCert', 'targetKey', 'targetSni'] as const;
const FILE_FLAGS = ['keyByKey', 'streamFormat'] as const;
const SCHEME = /^(?:redis|valkey)s?:\/\//;
const TLS_ADVICE = 'use rediss://, and --target-cacert if a private CA signs its certificate';

export type ExportFollowFlags = ExportFlags & { readonly [Name in 'follow' | (typeof SWITCHES)[number]]?: boolean } & {
  readonly [Name in (typeof TLS_FLAGS)[number]]?: string;
};

/** Returns undefined for an export to a file. An error does not repeat the address, which can contain a password. */
export function parseFollowFlags(
  text: string,
  flags: ExportFollowFlags,
  env: NodeJS.ProcessEnv,
): ExportFollowOptions | undefined {
  if (flags.follow !== true) {
    if (SCHEME.test(text)) throw new UsageError(['the target: an export to a server needs --follow']);
    return void refuseFlags(flags, [...SWITCHES, ...TLS_FLAGS], 'without --follow');
  }
  refuseFlags(flags, FILE_FLAGS, 'with --follow');
  if ((flags.fieldExpiries ?? 'none') !== 'none')
    throw new UsageError(['--field-expiries: with --follow, use only none']);
  if (flags.fromCutover === true) refuseFlags(flags, ['overwrite'], 'with --from-cutover');
  const url = parseServerUrl(text, 'the target');
  if (/^\d+$/.test(url?.path ?? '')) refuseFlags(flags, ['allDatabases'], 'with a database in the address');
  if (url?.kind !== 'redis') {
    throw new UsageError(['--follow: the target must be redis://host:port or rediss://host:port']);
  }
  const { targetCacert: cacert, targetCert: cert, targetKey: key, targetSni: sni, store = 'default' } = flags;
  const login = {
    user: url.user,
    password: env['HC_TARGET_PASSWORD'] || url.password,
    tls: parseTls({ tls: url.usesTls || undefined, cacert, cert, key, sni }, '--target-'),
  };
  const serverAt: ServerAt = (host, port) =>
    tcpServer({ ...login, gateways: [{ host: host ?? url.host, port }] }, TLS_ADVICE);
  const target = serverAt(undefined, url.port ?? DEFAULT_PORTS.redis);
  return {
    ...flags,
    store,
    needsOnlyStore: flags.store === undefined,
    serverAt,
    target,
    place: placeOf(url.path, store),
  };
}

function placeOf(path: string, store: string): Place | undefined {
  if (path === '') return undefined;
  if (store === 'default')
    throw new UsageError([`the target: the store default keeps all its databases, so leave out the address's path`]);
  return /^\d+$/.test(path) ? { store: 'default', database: Number(path) } : { store: path, database: 0 };
}
