/** Turns flags into a job, runs it until it ends or is interrupted, and returns the exit code. */
import type { Writable } from 'node:stream';
import {
  isBucketUrl,
  openObjects,
  releaseLosses,
  runArchiver,
  runBackup,
  runRestore,
  type Schedule,
} from '#libs/tools/backup';
import { addressText, Connection, isExpected, tcpServer, ToolError } from '#libs/tools/client';
import { runExport, runExportFollow, runReleaseTarget } from '#libs/tools/export';
import {
  isAppendOnly,
  type ReplayOptions,
  runAofImport,
  runFollow,
  runImport,
  runImportCheck,
  runRestoreExpiries,
  type ServerAt,
  type SourceHooks,
  verifyCopy,
} from '#libs/tools/import';
import {
  createStore,
  type Job,
  openMemcachedSource,
  openRdbSource,
  openRedisSource,
  ownStoreOf,
  type Source,
  STANDARD_STREAM,
} from '#libs/tools/keys';
import { parseConnection, parseTls } from '../connection/connection-options.js';
import { onStopSignal } from '../stop-signals.js';
import { togetherPrefixes } from '../together-prefixes.js';
import { requireInteger, UsageError } from '../usage-error.js';
import {
  type BackupFlags,
  checkKeyChoice,
  durationFlag,
  type ImportFlags,
  type JobFlags,
  parseEncryption,
  parseReplicas,
  parseSource,
  refuseFlags,
  type RestoreFlags,
  type SourceAddress,
  timeFlag,
} from './flags.js';
import { TerminalReporter } from './terminal-reporter.js';
import { type ExportFollowFlags, parseFollowFlags } from './follow-flags.js';

export function startImport(texts: readonly string[], flags: ImportFlags): Promise<number> {
  const addresses = texts.map((text) => parseSource(text, process.env));
  const [address] = addresses;
  const paths = addresses.flatMap((each) => (each.kind === 'file' ? [each.path] : []));
  if (addresses.length > 1 && paths.length < addresses.length) {
    throw new UsageError(['the source: only append-only files can be imported together; for a cluster, name one node']);
  }
  const chosen = flags.database ?? (address.kind === 'file' ? undefined : address.database);
  const database =
    chosen === undefined ? undefined : requireInteger('--database', chosen, { min: 0, max: 999_999_999 });
  const together = flags.together && togetherPrefixes(flags.together);
  const optionsOf = async (job: Job): Promise<ReplayOptions> => {
    const own = await impliedStore(job, flags);
    return { ...flags, store: flags.store ?? own ?? 'default', database, isOwnStore: own !== undefined };
  };
  const prepare = async (job: Job, store: string): Promise<void> => {
    if (together !== undefined && flags.verifyOnly !== true) await createStore(job, store, together);
  };
  if (database !== undefined) refuseFlags(flags, ['allDatabases'], 'with one chosen database');
  if (flags.merge === true) refuseFlags(flags, ['overwrite', 'follow'], 'with --merge');
  if (flags.check === true) return startCheck(addresses, flags, database);
  if (flags.restoreExpiries === true)
    return start('import', flags, async (job) => runRestoreExpiries(job, await optionsOf(job)));
  if (flags.follow === true) {
    if (address.kind !== 'redis') throw new UsageError(['--follow: the source must be redis:// or rediss://']);
    const follow = flags.verifyOnly === true ? verifyCopy : runFollow;
    const serverAt = serversOf(address, flags);
    return start('import', flags, async (job) => {
      const options = await optionsOf(job);
      await prepare(job, options.store);
      return follow(job, { ...options, serverAt, source: serverAt(undefined, address.port) });
    });
  }
  const sourceName = address.kind === 'file' ? address.path : addressText(address);
  return start('import', flags, async (job) => {
    const options = await optionsOf(job);
    if (await areAppendOnly(paths)) {
      refuseFlags(flags, ['resume', 'merge', 'verify', 'verifyOnly'], 'with an append-only file');
      await prepare(job, options.store);
      return runAofImport(job, paths, options);
    }
    await prepare(job, options.store);
    return runImport(job, { ...options, sourceName, openSource: () => openAt(address, job, flags, database) });
  });
}

function startCheck(addresses: readonly SourceAddress[], flags: ImportFlags, database?: number): Promise<number> {
  refuseFlags(flags, ['follow', 'resume', 'verify', 'verifyOnly', 'restoreExpiries', 'together'], 'with --check');
  const [address] = addresses;
  const paths = addresses.flatMap((each) => (each.kind === 'file' ? [each.path] : []));
  // Before a migration, the default address is likely to be that of the source.
  const hasTarget = (flags.gateways ?? flags.port) !== undefined;
  return start('import', flags, async (job) => {
    const own = hasTarget ? await impliedStore(job, flags) : undefined;
    const open = (hooks: SourceHooks): Promise<Source> =>
      openAt(address, job, { ...flags, skipUnsupported: true }, database, hooks);
    const source = (await areAppendOnly(paths)) ? paths : open;
    const store = flags.store ?? own ?? 'default';
    const options = { ...flags, source, hasTarget, database, store, isOwnStore: own !== undefined };
    if (address.kind !== 'redis') return runImportCheck(job, options);
    // Loaded on demand, because it imports all settings.
    const { checkDirectives } = await import('#libs/server/config');
    const at = serversOf(address, flags);
    return runImportCheck(job, { ...options, server: { seed: at(undefined, address.port), at, checkDirectives } });
  });
}

async function areAppendOnly(paths: readonly string[]): Promise<boolean> {
  return paths.length > 1 || (paths.length === 1 && (await isAppendOnly(paths[0])));
}

/** Returns the store of a confined user who has named none. The job itself reports why a gateway cannot be asked. */
async function impliedStore(job: Job, { store }: { readonly store?: string }): Promise<string | undefined> {
  if (store !== undefined) return undefined;
  return Connection.use(job.server, job, ownStoreOf).catch((error: unknown) => {
    if (!isExpected(error)) throw error;
    return undefined;
  });
}

function openAt(
  address: SourceAddress,
  job: Job,
  flags: ImportFlags,
  database: number | undefined,
  hooks?: SourceHooks,
): Promise<Source> {
  const { retryMs, signal, interruption, reporter } = job;
  const messages = hooks ?? { warn: (line: string): void => reporter.warn(line) };
  if (address.kind === 'file') {
    const needsAllKeys = (index: number): boolean => flags.skipUnsupported !== true && (database ?? index) === index;
    return openRdbSource(address.path, {
      needsAllKeys,
      allowsAofBase: flags.allowAofBase === true,
      ...messages,
      signal,
    });
  }
  const serverAt = serversOf(address, flags);
  const options = {
    retryMs,
    signal,
    interruption,
    serverAt,
    isNoTouch: true,
    dropsFlags: flags.dropFlags === true,
    ...messages,
  };
  return (address.kind === 'redis' ? openRedisSource : openMemcachedSource)(serverAt(undefined, address.port), options);
}

function serversOf(address: Exclude<SourceAddress, { kind: 'file' }>, flags: ImportFlags): ServerAt {
  const { sourceCacert: cacert, sourceCert: cert, sourceKey: key, sourceSni: sni } = flags;
  const tls = parseTls({ tls: address.usesTls || undefined, cacert, cert, key, sni }, '--source-');
  const { user, password } = address;
  const tlsAdvice =
    address.kind === 'redis'
      ? 'use rediss://, and --source-cacert if a private CA signs its certificate'
      : 'add --source-cacert or --source-sni';
  return (host, port) =>
    tcpServer({ gateways: [{ host: host ?? address.host, port }], user, password, tls }, tlsAdvice);
}

export function startExport(path: string, flags: ExportFollowFlags): Promise<number> {
  const following = parseFollowFlags(path, flags, process.env);
  const follow = flags.restoreExpiries === true ? runReleaseTarget : runExportFollow;
  const run = async (job: Job): Promise<void> => {
    const own = await impliedStore(job, flags);
    if (following === undefined) return runExport(job, path, flags.store ?? own, flags);
    return follow(job, own === undefined ? following : { ...following, store: own, allDatabases: true });
  };
  return start('export', flags, run, resultsOf(path));
}

export function startBackup(path: string | undefined, flags: BackupFlags): Promise<number> {
  if (flags.fromLog !== undefined) return startFromLog(path, flags.fromLog, flags);
  refuseFlags(flags, ['at', 'match'], 'without --from-log');
  if (path === undefined) throw new UsageError(["missing required argument 'file'"]);
  if (flags.release === true) {
    refuseFlags(flags, ['follow', 'every', 'keep', 'name', 'store', 'keyByKey'], 'with --release');
    return start('backup', flags, async (job) => releaseLosses(job, await openObjects(path, job)));
  }
  if (!isBucketUrl(path)) refuseFlags(flags, ['sse', 'sseKmsKeyId'], 'without s3://');
  const encryption = parseEncryption(flags);
  if (flags.follow === true) {
    const schedule = parseSchedule(path, flags);
    return start('backup', flags, async (job) =>
      runArchiver(job, await openObjects(path, { ...job, encryption }), schedule, flags.name),
    );
  }
  refuseFlags(flags, ['every', 'keep', 'name'], 'without --follow');
  const run = async (job: Job): Promise<void> => {
    const stores = (flags.store ?? (await impliedStore(job, flags)))?.split(',') ?? [];
    return runBackup({ ...job, encryption }, path, stores, flags.keyByKey);
  };
  return start('backup', flags, run, resultsOf(path));
}

async function startFromLog(path: string | undefined, folders: readonly string[], flags: BackupFlags): Promise<number> {
  refuseFlags(flags, ['follow', 'release', 'every', 'keep', 'name', 'keyByKey'], 'with --from-log');
  if (!isBucketUrl(path ?? '')) refuseFlags(flags, ['sse', 'sseKmsKeyId'], 'without s3://');
  const { backUpMoment, listDeletions } = await import('./from-log/run-from-log.js');
  const selection = { folders, storeNames: flags.store?.split(',') ?? [] };
  if (flags.at === undefined) {
    refuseFlags(flags, ['match'], 'without --at');
    if (path !== undefined) throw new UsageError(['--at: is needed to write a file; omit the file to list moments']);
    return start('backup', flags, (job) => listDeletions(job, selection));
  }
  if (path === undefined) throw new UsageError(['--at: needs a file to write; name it before --from-log']);
  const { ms, warning } = timeFlag('--at', flags.at);
  const encryption = parseEncryption(flags);
  const codec = await (await import('#libs/adapters/codec-zstd')).loadCodec();
  const run = (job: Job): Promise<void> => {
    if (warning !== undefined) job.reporter.warn(warning);
    const atMs = Math.min(ms, Date.now());
    return backUpMoment({ ...job, encryption, codec }, path, { ...selection, atMs, patterns: flags.match ?? [] });
  };
  return start('backup', flags, run, resultsOf(path));
}

function parseSchedule(path: string, flags: BackupFlags): Schedule {
  refuseFlags(flags, ['store', 'keyByKey'], 'with --follow');
  if (flags.consistency === 'one') throw new UsageError(['--consistency one: cannot be used with --follow']);
  if (flags.name === '') throw new UsageError(['--name: must not be empty']);
  if (path === STANDARD_STREAM || path === '') throw new UsageError(['--follow: name a folder or s3://bucket/path']);
  return {
    everyMs: durationFlag('--every', flags.every ?? '1m', ['1s', '1d']),
    keepMs: durationFlag('--keep', flags.keep ?? '7d', ['1m', '36500d']),
  };
}

/** Standard output must carry nothing else if the file goes there. */
function resultsOf(path: string): Writable {
  return path === STANDARD_STREAM ? process.stderr : process.stdout;
}

export function startRestore(path: string, flags: RestoreFlags): Promise<number> {
  checkKeyChoice(flags);
  if (flags.keepSettings === true && flags.allowWeaker === true)
    throw new UsageError(['--allow-weaker: cannot be used with --keep-settings']);
  const to = flags.to === undefined ? undefined : timeFlag('--to', flags.to);
  const options = { ...flags, toMs: to?.ms, replicas: parseReplicas(flags.replicas) };
  return start('restore', flags, async (job) => {
    if (to?.warning !== undefined) job.reporter.warn(to.warning);
    // A check needs no server.
    const own = flags.check === true ? undefined : await impliedStore(job, flags);
    const stores = (flags.store ?? own)?.split(',') ?? [];
    return runRestore(job, path, { ...options, stores, isOwnStore: own !== undefined });
  });
}

async function start(
  name: string,
  flags: JobFlags,
  run: (job: Job) => Promise<unknown>,
  results: Writable = process.stdout,
): Promise<number> {
  const retryMs = 1000 * requireInteger('--retry-seconds', flags.retrySeconds, { min: 0, max: 86_400 });
  const server = { ...tcpServer(await parseConnection(flags, process.env)), checksRelease: true };
  const reporter = new TerminalReporter(results, process.stderr);
  const interruption = new AbortController();
  const stopListening = onStopSignal((signal) => {
    // A second signal ends the process at once.
    stopListening();
    interruption.abort(new ToolError(`interrupted by ${signal}`));
  });
  try {
    const { signal } = interruption;
    await run({ server, reporter, retryMs, consistency: flags.consistency, signal, interruption: signal });
    return 0;
  } catch (error) {
    reporter.end();
    if (!isExpected(error)) throw error;
    reporter.warn(`${name}: ${error.message}`);
    return 1;
  } finally {
    stopListening();
  }
}
