import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { areAllThreadsStopped } from './stopped-threads.js';
import { until } from './until.js';
import { findProgram } from './prerequisites.js';

/**
 * Options of a real nats-server on a loopback port, for tests. It writes only to a temporary folder, and exits with the
 * test process at the latest.
 */
export interface NatsServerOptions {
  /** By default, the system chooses a free port. */
  readonly port?: number;
  /** The text of a configuration file. The host and port are set separately. */
  readonly config?: string;
  /** Further command-line arguments, such as `-js`. */
  readonly args?: readonly string[];
}

export interface NatsServer {
  readonly port: number;
  /** `nats://127.0.0.1:<port>`. */
  readonly url: string;
  /** The id of the running process. */
  readonly pid: number;
  /** Returns the server's log since its last start. */
  log(): string;
  /** Stops the process, waits for its exit and removes its files. The default signal is SIGKILL. */
  stop(signal?: NodeJS.Signals): Promise<void>;
  /**
   * Restarts the server on the same port, with another configuration if one is given. A running process is ended first.
   * JetStream data is kept unless {@link stop} was called.
   */
  restart(config?: string): Promise<void>;
  /** Suspends the process. Connections stay open, but nothing is read or answered. */
  freeze(): Promise<void>;
  thaw(): void;
}

const START_LIMIT_MS = 10_000;

export function findNatsServer(): string {
  const { isPresent, path } = findProgram('nats-server');
  if (!isPresent) throw new Error('nats-server not found: install it or set NATS_SERVER to its path');
  return path;
}

export async function startNatsServer(options: NatsServerOptions = {}): Promise<NatsServer> {
  const server = new NatsServerProcess(options);
  await server.start();
  return server;
}

class NatsServerProcess implements NatsServer {
  port: number;
  private child: ChildProcess | undefined;
  private output = '';
  private config: string | undefined;
  private folder: string | undefined;
  private readonly killAtExit = (): void => {
    this.child?.kill('SIGKILL');
  };

  constructor(private readonly options: NatsServerOptions) {
    this.port = options.port ?? 0;
    this.config = options.config;
  }

  get url(): string {
    return `nats://127.0.0.1:${this.port}`;
  }

  get pid(): number {
    const pid = this.child?.pid;
    if (pid === undefined) throw new Error('nats-server is not running');
    return pid;
  }

  log(): string {
    return this.output;
  }

  async start(): Promise<void> {
    this.output = '';
    this.folder ??= mkdtempSync(join(tmpdir(), 'hc-nats-'));
    const child = spawn(findNatsServer(), this.commandLine(this.folder), { stdio: ['ignore', 'pipe', 'pipe'] });
    this.child = child;
    process.once('exit', this.killAtExit);
    const collect = (chunk: Buffer): void => {
      this.output += chunk.toString('utf8');
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    try {
      await this.listening(child);
      await this.reachable();
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  async stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    await this.end(signal);
    if (this.folder !== undefined) rmSync(this.folder, { recursive: true, force: true });
    this.folder = undefined;
  }

  async restart(config?: string): Promise<void> {
    await this.end('SIGKILL');
    this.config = config ?? this.config;
    await this.start();
  }

  async freeze(): Promise<void> {
    const pid = this.child?.pid;
    if (pid === undefined) return;
    this.child?.kill('SIGSTOP');
    while (!areAllThreadsStopped(pid)) await new Promise((resolve) => setImmediate(resolve));
  }

  thaw(): void {
    this.child?.kill('SIGCONT');
  }

  private async end(signal: NodeJS.Signals): Promise<void> {
    const child = this.child;
    if (child === undefined) return;
    this.child = undefined;
    process.removeListener('exit', this.killAtExit);
    if (child.exitCode === null && child.signalCode === null) {
      const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
      child.kill(signal);
      await ended;
    }
  }

  private commandLine(folder: string): string[] {
    const line = ['-a', '127.0.0.1', '-p', this.port === 0 ? '-1' : String(this.port)];
    line.push('-sd', join(folder, 'store'), ...(this.options.args ?? []));
    if (this.config !== undefined) {
      const path = join(folder, 'nats.conf');
      writeFileSync(path, this.config);
      line.push('-c', path);
    }
    return line;
  }

  /** Waits for the log line that announces the client listener, and takes the port from it. */
  private listening(child: ChildProcess): Promise<void> {
    return new Promise((resolve, reject) => {
      const limit = setTimeout(() => fail('did not start in time'), START_LIMIT_MS);
      const check = (): void => {
        const port = /Listening for client connections on [^\s]+:(\d+)/.exec(this.output)?.[1];
        if (port === undefined || !this.output.includes('Server is ready')) return;
        this.port = Number(port);
        done();
        resolve();
      };
      const fail = (why: string): void => {
        done();
        reject(new Error(`nats-server ${why}:\n${this.output}`));
      };
      const onEnd = (): void => fail('ended');
      const onError = (error: Error): void => fail(error.message);
      const done = (): void => {
        clearTimeout(limit);
        child.stdout?.removeListener('data', check);
        child.stderr?.removeListener('data', check);
        child.removeListener('exit', onEnd);
        child.removeListener('error', onError);
      };
      child.stdout?.on('data', check);
      child.stderr?.on('data', check);
      child.once('exit', onEnd);
      child.once('error', onError);
    });
  }

  private reachable(): Promise<void> {
    return new Promise((resolve, reject) => {
      const socket = connect(this.port, '127.0.0.1', () => {
        socket.destroy();
        resolve();
      });
      socket.once('error', reject);
    });
  }
}

/** Starts clustered servers and waits until each has a route to all the others. */
export async function startNatsCluster(count: number, config = ''): Promise<NatsServer[]> {
  const servers: NatsServer[] = [];
  try {
    for (let index = 0; index < count; index++) {
      const server = await startNatsServer({ config: clusterConfig(config, servers) });
      servers.push(server);
      await whenRouted(server, index);
    }
  } catch (error) {
    await Promise.all(servers.map((server) => server.stop()));
    throw error;
  }
  return servers;
}

/** Kills a member of a cluster if it still runs, and starts it again. */
export async function rejoin(server: NatsServer, cluster: readonly NatsServer[], config = ''): Promise<void> {
  const others = cluster.filter((each) => each !== server);
  await server.restart(clusterConfig(config, others));
  await whenRouted(server, others.length);
}

export function routeOf(server: NatsServer): string | undefined {
  return /Listening for route connections on (\S+)/.exec(server.log())?.[1];
}

/** The server learns of the other members from the first. */
function clusterConfig(config: string, [seed]: readonly NatsServer[]): string {
  const routes = seed === undefined ? '' : `routes: ["nats://${routeOf(seed)}"]`;
  return `${config}\ncluster { name: test, listen: "127.0.0.1:-1", ${routes} }`;
}

export function whenRouted(server: NatsServer, routes: number): Promise<void> {
  const created = (): number => server.log().split('Route connection created').length - 1;
  return until('the routes exist', () => routeOf(server) !== undefined && created() >= routes);
}
