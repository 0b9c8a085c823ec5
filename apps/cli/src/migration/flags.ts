/** The flags of the migration commands, and the parsers of their values. The parsers throw a `UsageError`. */
import { resolve } from 'node:path';
import { lacksZone, parseDuration, parseTime } from '#libs/data/history';
import { MAX_REPLICATION_FACTOR } from '#libs/foundation/kernel';
import type { Encryption } from '#libs/tools/backup';
import type { Address } from '#libs/tools/client';
import type { ExportOptions } from '#libs/tools/export';
import type { ConnectionFlags } from '../connection/connection-options.js';
import { DEFAULT_PORTS, parseServerUrl } from '../connection/server-url.js';
import { requireInteger, UsageError } from '../usage-error.js';

const YEAR_MS = 365 * 24 * 3_600_000;

export type JobFlags = ConnectionFlags & {
  readonly consistency: string;
  readonly retrySeconds: string;
  readonly store?: string;
};

type Switches<Name extends string> = { readonly [Each in Name]?: boolean };

export type ImportFlags = JobFlags &
  Switches<'check' | 'resume' | 'verify' | 'verifyOnly' | 'skipUnsupported' | 'skipFunctions' | 'allowEviction'> &
  Switches<'allowAofBase' | 'dropFlags' | 'follow' | 'overwrite' | 'merge' | 'restoreExpiries' | 'allDatabases'> & {
    readonly [Name in 'database' | 'sourceCacert' | 'sourceCert' | 'sourceKey' | 'sourceSni']?: string;
  } & { readonly stateFile: string; readonly together?: readonly string[] };

export type BackupFlags = JobFlags &
  Switches<'keyByKey' | 'follow' | 'release'> & {
    readonly [Name in 'name' | 'every' | 'keep' | 'sseKmsKeyId' | 'at']?: string;
  } & {
    readonly fromLog?: readonly string[];
    readonly match?: readonly string[];
    readonly sse?: Encryption['method'];
  };

export type ExportFlags = JobFlags & ExportOptions;

export type RestoreFlags = JobFlags &
  Switches<
    'check' | 'overwrite' | 'replaceUsers' | 'verify' | 'allowEviction' | 'single' | 'keepSettings' | 'allowWeaker'
  > & {
    readonly [Name in 'replicas' | 'to' | 'clusterId']?: string;
  } & Switches<'missing' | 'dryRun'> & { readonly match?: readonly string[] };

export type SourceAddress =
  | { readonly kind: 'file'; readonly path: string }
  | (Address & {
      readonly kind: 'redis' | 'memcached';
      readonly usesTls: boolean;
      readonly user: string | undefined;
      readonly password: string | undefined;
      readonly database: string | undefined;
    });

/** An error does not repeat the address, which can contain a password. */
export function parseSource(text: string, env: NodeJS.ProcessEnv): SourceAddress {
  if (!text.includes('://')) return { kind: 'file', path: resolve(text) };
  const url = parseServerUrl(text, 'the source');
  if (url === undefined) {
    throw new UsageError(['the source: use a file, redis://host:port, rediss://host:port or memcached://host:port']);
  }
  const { kind, port = DEFAULT_PORTS[kind], password, path, ...rest } = url;
  if (kind === 'memcached' && (url.user ?? password) !== undefined) {
    throw new UsageError(['the source: authentication is not supported for Memcached']);
  }
  return { ...rest, kind, port, password: env['HC_SOURCE_PASSWORD'] || password, database: path || undefined };
}

/** Returns milliseconds. A bare number and the unit `M` are refused, because a wrong guess would delete backups. */
export function durationFlag(flag: string, text: string, [min, max]: readonly [string, string]): number {
  const ms = /^\d+$|M$/.test(text) ? undefined : parseDuration(text);
  if (ms !== undefined && ms >= parseDuration(min)! && ms <= parseDuration(max)!) return ms;
  throw new UsageError([`${flag} ${text}: use a duration with its unit (s, m, h or d), from ${min} to ${max}`]);
}

/** A future time selects the latest point, so one that was probably meant otherwise is refused. */
export function timeFlag(flag: string, text: string, nowMs = Date.now()): { ms: number; warning?: string } {
  const refuse = (problem: string): Error => new UsageError([`${flag} ${text}: ${problem}`]);
  const ms = parseTime(text, nowMs);
  if (ms === undefined || Number.isNaN(new Date(ms).getTime()))
    throw refuse('use a time such as 2027-01-31T09:30:00Z, now-10m or Unix milliseconds');
  const time = new Date(ms).toISOString();
  if (lacksZone(text)) {
    if (ms > nowMs)
      throw refuse(`without a zone, this is ${time}, which is in the future; add your zone, such as +01:00`);
    return { ms, warning: `${flag} ${text} has no zone, so it is read as UTC: ${time}.` };
  }
  if (/^\d+$/.test(text) && ms > nowMs + YEAR_MS)
    throw refuse(`as Unix milliseconds, this is ${time}; use a time such as 2027-01-31T09:30:00Z`);
  return ms > nowMs ? { ms, warning: `${flag} ${text} is in the future, so the latest point is used.` } : { ms };
}

export function parseEncryption({ sse, sseKmsKeyId }: BackupFlags): Encryption | undefined {
  if (sse !== 'aws:kms' && sseKmsKeyId !== undefined) throw new UsageError(['--sse-kms-key-id: needs --sse aws:kms']);
  return sse === undefined ? undefined : { method: sse, keyId: sseKmsKeyId };
}

export function parseReplicas(text: string | undefined): Map<string, number> {
  const pairs = (text?.split(',') ?? []).map((pair): [string, number] => {
    const match = /^([^=]+)=(.*)$/.exec(pair);
    if (match === null) throw new UsageError([`--replicas ${pair}: use store=n, such as sessions=3`]);
    return [match[1], requireInteger('--replicas', match[2], { min: 1, max: MAX_REPLICATION_FACTOR })];
  });
  return new Map(pairs);
}

/** A restore of chosen keys must say what happens to those that exist, and changes nothing but keys. */
export function checkKeyChoice(flags: RestoreFlags): void {
  const { match, missing, overwrite } = flags;
  if (match === undefined && missing !== true) return refuseFlags(flags, ['dryRun'], 'without --match or --missing');
  const others = ['check', 'replicas', 'keepSettings', 'allowWeaker', 'replaceUsers'] as const;
  refuseFlags(flags, others, 'with --match or --missing');
  if (flags.dryRun === true) refuseFlags(flags, ['verify'], 'with --dry-run');
  if (missing === true) refuseFlags(flags, ['overwrite', 'verify'], 'with --missing');
  else if (overwrite !== true)
    throw new UsageError(['--match: add --missing to keep the keys that exist, or --overwrite to replace them']);
}

export function refuseFlags<Flags>(flags: Flags, names: readonly (keyof Flags & string)[], context: string): void {
  const given = names.filter((name) => flags[name] !== undefined);
  const flagOf = (name: string): string => `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
  if (given.length > 0) throw new UsageError(given.map((name) => `${flagOf(name)}: cannot be used ${context}`));
}
