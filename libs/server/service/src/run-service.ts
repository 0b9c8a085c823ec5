/**
 * Runs a service as a process, configured by its arguments and environment. On success it logs a ready line. On failure
 * it prints one line per error to stderr and exits with code 1. The first SIGTERM or SIGINT starts a graceful shutdown
 * with exit code 0. A second signal or the shutdown timeout exits immediately with code 1. SIGHUP is ignored, as in Redis.
 */
import {
  ConfigError,
  effectiveLogLevels,
  HelpRequested,
  loadConfig,
  readStandardInput,
  resolveNodeId,
  type Environment,
  type HyperCacheConfig,
} from '#libs/server/config';
import { lostTerminalCloser } from '#libs/server/service-process';
import { createLogger, type PinoLogger } from '#libs/adapters/logger-pino';
import { collectGarbage, deprioritizeBackgroundThreads, tuneRuntime } from '#libs/adapters/runtime-node';
import { GATEWAY_DEFAULTS } from '#libs/hosts/gateway-host';
import { ignoreOutputErrors, isDaemon, releaseCaller, startDaemon } from './daemon/detach.js';
import { isMainProcess, readAncestors } from './daemon/main-process.js';
import { notifySystemd } from './daemon/notify-systemd.js';
import { usableLogFile, writePidFile } from './daemon/process-files.js';
import { IntendedEnd } from './lifecycle/intended-end.js';
import { writeReadyFile } from './lifecycle/ready-report.js';
import { SOFTWARE_VERSION } from './software-version.js';
import { startService, type RunningService, type ServiceDefinition } from './start-service.js';

/** The parts of `process` that a service uses. Tests pass their own. */
export interface ServiceProcess {
  readonly argv: readonly string[];
  readonly env: Environment;
  readonly stdout: { write(text: string): unknown };
  readonly stderr: { write(text: string): unknown };
  on(event: string, listener: (reason: unknown) => void): unknown;
  exit(code: number): void;
}

export interface RunOptions extends ServiceDefinition {
  /** Returns a banner to print on stdout once the service is ready. `startMs` is the time since process start. */
  readonly greeting?: (service: RunningService, startMs: number) => string;
  /** Replaces the file, the environment and the flags. May throw ConfigError. */
  readonly configure?: () => HyperCacheConfig;
  readonly onReady?: (service: RunningService) => void;
  /** Skips the tuning of V8 and the first collection, which cost more than a server in a test gains from them. */
  readonly isShortLived?: boolean;
  /** A second signal within this time is treated as a duplicate of the first. */
  readonly sameSignalMs?: number;
}

export const REDIS_READY_TEXT = 'Ready to accept connections';

/** The format of `redis-server --version`, which test libraries parse. */
const VERSION_LINE = `Redis server v=${GATEWAY_DEFAULTS.redisVersion} sha=00000000:0 malloc=libc bits=64 build=hypercache-${SOFTWARE_VERSION}\n`;
const SIGNALS = ['SIGTERM', 'SIGINT'] as const;
/** Errors whose message is enough. For others, the stack is printed too. */
const EXPLAINED: readonly string[] = ['ConfigError', 'StartError'];
const USAGE_EXIT_CODE = 2;
const FLUSH_LIMIT_MS = 1_000;
/** Ctrl-C reaches the process twice at once, from the terminal and through npm. That counts as one signal. */
const SAME_SIGNAL_MS = 1_000;
/** How long the caller of a daemon waits for it. A node of a cluster may need others that its caller starts next. */
const START_WAIT_MS = { standalone: 60_000, member: 5_000 } as const;

export async function runService(options: RunOptions, host: ServiceProcess = process): Promise<void> {
  host.on('SIGHUP', ignoreOutputErrors);
  host.on('exit', lostTerminalCloser());
  tuneRuntime({ setsFlags: !options.isShortLived });
  deprioritizeBackgroundThreads();
  let input: string | undefined;
  const config = readConfig(options, host, () => (input = readStandardInput()));
  if (config === undefined) return;
  const warnings = [...config.origin.warnings];
  const daemonizes = config.origin.process?.daemonizes === true;
  if (isDaemon(host.env)) {
    if (!daemonizes)
      return fail(host, new ConfigError(['daemonize: needs a configuration file that can be read twice']));
  } else if (daemonizes) {
    if (!isMainProcess(process.pid, readAncestors(), host.env)) return host.exit(await startDaemon(input));
    warnings.push('daemonize: is ignored, because this is the main process of a container or a systemd service');
  }
  let nodeId: string;
  try {
    nodeId = resolveNodeId(config, options.role);
  } catch (error) {
    return fail(host, error);
  }
  const { level, components } = effectiveLogLevels(config.logging, config.debug);
  const file = usableLogFile(config, warnings);
  const logger = createLogger({ level, componentLevels: components, file, bindings: { nodeId } });
  exitOnDefects(host, logger);
  for (const warning of warnings) logger.log('WARN', 'LIFECYCLE', warning);
  const abort = new AbortController();
  const stopProcess = (): void => {
    if (!abort.signal.aborted) stop('SHUTDOWN');
  };
  const onRecovered = (): void => collectStartupGarbage(options, 'recovered');
  const starting = startService({ ...options, stopProcess, onRecovered }, config, logger, nodeId, abort.signal);
  const { sameSignalMs = SAME_SIGNAL_MS } = options;
  const stop = stopOnSignals(host, logger, stopLimitMs(config, options), starting, abort, sameSignalMs);
  const reportStart = startReporter(options, host, logger, config);
  try {
    await announce(options, host, logger, await starting, reportStart);
  } catch (error) {
    if (file !== undefined && !abort.signal.aborted) logger.log('ERROR', 'LIFECYCLE', messageOf(error));
    await flush(logger);
    if (abort.signal.aborted) host.exit(0);
    else fail(host, error);
  }
}

function readConfig(
  { role, configure }: RunOptions,
  host: ServiceProcess,
  readInput: () => string,
): HyperCacheConfig | undefined {
  // Set by the `hypercache` command, whose subcommands all report invalid input with the same exit code.
  const commandName = host.env['HYPERCACHE_COMMAND'];
  try {
    if (['--version', '-v'].includes(host.argv[2])) throw new HelpRequested(VERSION_LINE);
    return configure?.() ?? loadConfig({ argv: host.argv.slice(2), env: host.env, role, commandName, readInput });
  } catch (error) {
    if (error instanceof HelpRequested) {
      host.stdout.write(error.text);
      host.exit(0);
    } else {
      fail(host, error, commandName !== undefined && error instanceof ConfigError ? USAGE_EXIT_CODE : 1);
    }
    return undefined;
  }
}

type StartReporter = (greeting: string) => void;

/**
 * Returns the function that writes the pid file, prints the greeting and releases the caller of a daemon. A timer calls
 * it if the start takes long. The file is not written earlier, so that a start on a port in use leaves the pid file of
 * the running server alone.
 */
function startReporter(
  { role }: RunOptions,
  host: ServiceProcess,
  logger: PinoLogger,
  config: HyperCacheConfig,
): StartReporter {
  const pidFile = config.origin.process?.pidFile;
  const isDetached = isDaemon(host.env);
  let isReported = false;
  const report = (greeting: string): void => {
    if (isReported && isDetached) return;
    if (!isReported && pidFile !== undefined) host.on('exit', writePidFile(pidFile, logger));
    isReported = true;
    const text = isDetached ? `${greeting}Running in the background as process ${process.pid}\n` : greeting;
    if (text !== '') host.stdout.write(text);
    if (isDetached) void flush(logger).then(releaseCaller);
  };
  if (isDetached || pidFile !== undefined) {
    const waitMs = START_WAIT_MS[role === 'standalone' ? role : 'member'];
    setTimeout(report, waitMs, isDetached ? 'Not ready yet\n' : '').unref();
  }
  return report;
}

async function announce(
  options: RunOptions,
  host: ServiceProcess,
  logger: PinoLogger,
  service: RunningService,
  reportStart: StartReporter,
): Promise<void> {
  const { report } = service;
  const hosts = service.context.addresses.map(({ host: address }) => address).join(', ');
  logger.log('INFO', 'LIFECYCLE', 'listening', { details: { ...report, hosts } });
  await service.whenReady();
  const startMs = performance.now();
  logger.log('INFO', 'LIFECYCLE', 'ready', { durationMs: startMs, details: { ...report } });
  const directives = service.context.config.origin.process;
  // Start scripts search the log file, which does not get the greeting.
  if (directives?.logFile !== undefined) logger.log('INFO', 'LIFECYCLE', REDIS_READY_TEXT);
  const file = host.env['HC_READY_FILE'] ?? '';
  if (file !== '') writeReadyFile(file, report);
  reportStart(options.greeting?.(service, startMs) ?? '');
  if (directives?.isSupervised === true && host.env['NOTIFY_SOCKET']) notifySystemd(logger);
  options.onReady?.(service);
  collectStartupGarbage(options, 'ready');
}

/**
 * Startup leaves about 15 MB of garbage on the heap. On saturated cores, collecting it takes over a second. A member of a
 * cluster does so before it joins, because it would otherwise miss heartbeats.
 */
function collectStartupGarbage({ role, isShortLived }: RunOptions, stage: 'recovered' | 'ready'): void {
  if (!isShortLived && stage === (role === 'standalone' ? 'ready' : 'recovered')) collectGarbage(true);
}

/** A storage node also gets time to transfer its partitions. */
function stopLimitMs({ limits, cluster }: HyperCacheConfig, { role }: RunOptions): number {
  return limits.shutdownTimeoutMs + (role === 'storage-node' ? cluster.drainTimeoutMs : 0);
}

/** Returns the handler of the signals, which takes the cause for the log. */
function stopOnSignals(
  host: ServiceProcess,
  logger: PinoLogger,
  limitMs: number,
  starting: Promise<RunningService>,
  abort: AbortController,
  sameSignalMs: number,
): (cause: string) => void {
  let stopping: Promise<RunningService> | undefined;
  let firstSignalMs = 0;
  const end = async (code: number): Promise<void> => {
    await flush(logger);
    host.exit(code);
  };
  const onSignal = (signal: string): void => {
    const nowMs = performance.now();
    if (stopping !== undefined) {
      if (nowMs - firstSignalMs < sameSignalMs) return;
      logger.log('WARN', 'LIFECYCLE', `${signal} again: ending at once`);
      return void end(1);
    }
    logger.log('INFO', 'LIFECYCLE', `${signal}: stopping`);
    stopping = starting;
    firstSignalMs = nowMs;
    abort.abort();
    const limit = setTimeout(() => {
      logger.log('ERROR', 'LIFECYCLE', `not stopped after ${limitMs} ms: ending at once`);
      void end(1);
    }, limitMs);
    // A failed start is reported by `runService`.
    starting.then(
      async (service) => {
        await service.stop();
        clearTimeout(limit);
        logger.log('INFO', 'LIFECYCLE', 'stopped');
        await end(0);
      },
      () => clearTimeout(limit),
    );
  };
  for (const signal of SIGNALS) host.on(signal, () => onSignal(signal));
  return onSignal;
}

/**
 * Ends the process after a defect, because its state may be wrong, or at a host's request. Its supervisor then restarts
 * it.
 */
function exitOnDefects(host: ServiceProcess, logger: PinoLogger): void {
  for (const event of ['uncaughtException', 'unhandledRejection']) {
    host.on(event, (error) => {
      if (error instanceof IntendedEnd) logger.log('ERROR', 'LIFECYCLE', `ending: ${error.message}`);
      else logger.log('ERROR', 'LIFECYCLE', `${event}: ending at once`, { error });
      void flush(logger).then(() => host.exit(1));
    });
  }
}

function fail(host: ServiceProcess, error: unknown, exitCode = 1): void {
  const lines = error instanceof ConfigError ? error.lines : [messageOf(error)];
  host.stderr.write(lines.map((line) => `hypercache: ${line}\n`).join(''));
  host.exit(exitCode);
}

function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.name === 'NatsConnectError') {
    const isMisconfigured = 'reason' in error && error.reason === 'configuration';
    return isMisconfigured ? error.message : `${error.message} (nats.servers; start NATS there, or set NATS_URL)`;
  }
  return EXPLAINED.includes(error.name) ? error.message : (error.stack ?? error.message);
}

/** A log that cannot be written must not keep the process from ending. */
async function flush(logger: PinoLogger): Promise<void> {
  const limit = new Promise<void>((resolve) => setTimeout(resolve, FLUSH_LIMIT_MS).unref());
  await Promise.race([logger.flush().catch(() => undefined), limit]);
}
