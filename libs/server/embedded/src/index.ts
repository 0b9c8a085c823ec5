/** The root of the npm package. Its type declarations are generated from this file alone. */
import type { EmbeddedReport } from '#libs/server/service-process';
import { ServerProcess } from './server-process.js';

export interface ServerOptions {
  /** The port for Redis clients. Default: a free port. */
  readonly port?: number | undefined;
  /** A folder that keeps the data between runs. Without it, the server writes no file outside its package. */
  readonly dataDir?: string | undefined;
  /** Settings with the names and structure of the YAML file, such as `{ limits: { max_clients: 10 } }`. */
  readonly settings?: Readonly<Record<string, object | undefined>> | undefined;
  /** Whether the server prints its log to this process's standard output. Default: false. */
  readonly log?: boolean | undefined;
}

export interface EmbeddedServer extends AsyncDisposable {
  /** The address for Redis clients, such as `redis://127.0.0.1:24817`. It contains no password. */
  readonly url: string;
  readonly host: string;
  readonly port: number;
  /** The origin of the REST API and the web console. */
  readonly httpUrl: string;
  /** The URL for `@upstash/redis` and `@vercel/kv`. Without users or a password, any token without a colon works. */
  readonly upstashUrl: string;
  /** The id of the server's process. */
  readonly pid: number;
  /** Moves the server's wall clock forward, so that keys expire. Timeouts are not affected. Rejects with a data folder. */
  advanceTime(ms: number): Promise<void>;
  /** Drops all Redis and HTTP connections, and refuses new ones. The data stays. */
  goOffline(): Promise<void>;
  /** Accepts connections again, on the same ports. */
  goOnline(): Promise<void>;
  /** Refuses the next call of a command, such as `GET`, `CONFIG SET` or `*` for any, with an error such as `OOM no memory`. */
  failNext(command: string, error: string): Promise<void>;
  /** Like {@link failNext}, for every call until {@link clearFaults}. */
  failAll(command: string, error: string): Promise<void>;
  /** Sends every reply this much later. 0 ends the delay. */
  delayReplies(ms: number): Promise<void>;
  /** Ends all failures, the delay and an outage. */
  clearFaults(): Promise<void>;
  /** Resolves once the server's process has ended. It may be called more than once. */
  stop(): Promise<void>;
}

const OPTIONS = ['port', 'dataDir', 'settings', 'log'];
/** Another process can take a free port between the server's choice and its use. */
const START_ATTEMPTS = 3;
const PORT_IN_USE = /network\.(\w+): port \d+ is in use/;
/** The longest time that a timer can wait. */
const MAX_DELAY_MS = 2 ** 31 - 1;
const MAX_AHEAD_YEARS = 20;
const MAX_AHEAD_MS = MAX_AHEAD_YEARS * 365.25 * 86_400_000;
/** On Node 20, the sandbox of a test runner may lack the symbol. Compilers then use the second one for `await using`. */
const DISPOSE: typeof Symbol.asyncDispose = Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose');

/** Starts a standalone server in a child process, which ends with this process at the latest. Rejects with the reason. */
export async function startServer(options: ServerOptions = {}): Promise<EmbeddedServer> {
  const settings = settingsOf(options);
  for (let attempt = 1; ; attempt++) {
    const child = new ServerProcess(settings, options.log === true);
    try {
      return serverOf(child, (await child.nextMessage()) as EmbeddedReport);
    } catch (error) {
      const setting = PORT_IN_USE.exec(String(error))?.[1];
      if (setting === undefined || settings.network[setting] || attempt === START_ATTEMPTS) throw error;
    }
  }
}

function settingsOf(options: ServerOptions): Record<'network' | 'persistence', Record<string, unknown>> {
  requireObject('The options', options);
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown !== undefined) throw new TypeError(`Unknown option "${unknown}"; the options are ${OPTIONS.join(', ')}`);
  const { port, dataDir, settings = {} } = options;
  requireObject('The option "settings"', settings);
  if (dataDir !== undefined && typeof dataDir !== 'string')
    throw new TypeError('The option "dataDir" must be a string');
  if (dataDir === '') throw new TypeError('The option "dataDir" must not be empty');
  const { network = {}, persistence = {} } = settings;
  requireObject('settings.network', network);
  requireObject('settings.persistence', persistence);
  return {
    ...settings,
    network: { ...network, ...(port !== undefined && { resp_port: port }) },
    persistence: { ...persistence, ...(dataDir !== undefined && { data_dir: dataDir }) },
  };
}

function requireObject(name: string, value: unknown): void {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new TypeError(`${name} must be an object`);
}

function serverOf(child: ServerProcess, { hasDataFolder, ...addresses }: EmbeddedReport): EmbeddedServer {
  let aheadMs = 0;
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => (stopped ??= child.stop(hasDataFolder));
  const advanceTime = async (ms: number): Promise<void> => {
    if (hasDataFolder)
      throw new Error('advanceTime needs a server without a data folder, which would keep the wrong time');
    if (!Number.isInteger(ms) || ms < 0 || aheadMs + ms > MAX_AHEAD_MS) {
      throw new RangeError(`advanceTime takes 0 or more whole milliseconds, and ${MAX_AHEAD_YEARS} years in total`);
    }
    aheadMs += ms;
    await child.ask({ type: 'clock', aheadMs });
  };
  return {
    ...addresses,
    upstashUrl: `${addresses.httpUrl}/upstash`,
    pid: child.pid,
    advanceTime,
    goOffline: () => child.ask({ type: 'offline' }),
    goOnline: () => child.ask({ type: 'online' }),
    failNext: (command, error) => fail(child, command, error, true),
    failAll: (command, error) => fail(child, command, error, false),
    delayReplies: (ms) => delayReplies(child, ms),
    clearFaults: () => child.ask({ type: 'clear' }),
    stop,
    [DISPOSE]: stop,
  };
}

async function fail(child: ServerProcess, command: string, error: string, isOnce: boolean): Promise<void> {
  if (typeof command !== 'string') throw new TypeError('The command must be a name, such as "GET"');
  if (typeof error !== 'string' || !/^[^\r\n]+$/.test(error))
    throw new TypeError('The error must be one line of text, such as "ERR failed"');
  await child.ask({ type: 'fail', command, error, isOnce });
}

async function delayReplies(child: ServerProcess, delayMs: number): Promise<void> {
  if (!Number.isInteger(delayMs) || delayMs < 0 || delayMs > MAX_DELAY_MS)
    throw new RangeError(`delayReplies takes 0 to ${MAX_DELAY_MS} whole milliseconds`);
  await child.ask({ type: 'delay', delayMs });
}
