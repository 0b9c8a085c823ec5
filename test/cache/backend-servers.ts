// Real redis-server and memcached processes on free loopback ports, which specs can freeze, kill and restart.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { freePort } from '../support/free-port.js';
import { findProgram } from '../support/prerequisites.js';
import { areAllThreadsStopped } from '../support/stopped-threads.js';
import { until } from '../support/until.js';

const HOST = '127.0.0.1';
const SLOTS = 16_384;

const alive = new Set<ChildProcess>();
process.once('exit', () => alive.forEach((child) => child.kill('SIGKILL')));

export class BackendServer {
  readonly folder = mkdtempSync(join(tmpdir(), 'hc-cache-'));
  readonly env: Record<string, string> = {};
  private child: ChildProcess | undefined;

  constructor(
    readonly port: number,
    private readonly command: string,
    readonly args: string[],
  ) {}

  get address(): string {
    return `${HOST}:${this.port}`;
  }

  async start(): Promise<this> {
    const child = spawn(this.command, this.args, {
      cwd: this.folder,
      stdio: 'ignore',
      env: { ...process.env, ...this.env },
    });
    await once(child, 'spawn');
    alive.add((this.child = child));
    await until(`${this.command} listens`, async () => {
      if (child.exitCode !== null) throw new Error(`${this.command} exited with ${child.exitCode}`);
      const socket = connect(this.port, HOST);
      return once(socket, 'connect')
        .then(Boolean, () => false)
        .finally(() => socket.destroy());
    });
    return this;
  }

  async signal(signal: NodeJS.Signals): Promise<void> {
    const pid = this.child?.pid;
    this.child?.kill(signal);
    if (signal === 'SIGSTOP' && pid !== undefined) await until('the server is frozen', () => areAllThreadsStopped(pid));
  }

  async kill(): Promise<void> {
    const { child } = this;
    if (child === undefined || !alive.delete(child) || child.exitCode !== null) return;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }

  async stop(): Promise<void> {
    await this.kill();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** Runs one command on its own connection. */
export async function command(port: number, name: string, ...words: (string | number)[]): Promise<unknown> {
  // Without a port, ioredis would connect to its default one.
  if (!(port > 0)) throw new Error('The server has no port');
  const client = new Redis({ host: HOST, port, protocol: 2, retryStrategy: () => null });
  try {
    return await client.call(name, words);
  } finally {
    client.disconnect();
  }
}

async function redisServer(args: string[]): Promise<BackendServer> {
  const port = await freePort();
  return new BackendServer(port, 'redis-server', ['--port', `${port}`, '--bind', HOST, '--save', '', ...args]);
}

export async function startRedis(...args: string[]): Promise<BackendServer> {
  return (await redisServer(args)).start();
}

/** Writes cert.pem and key.pem into the server's folder, and returns the certificate. */
function certify(server: BackendServer): Buffer {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-keyout', 'key.pem'];
  const subject = ['-subj', '/CN=cache', '-addext', `subjectAltName=IP:${HOST}`];
  execFileSync('openssl', ['req', '-x509', ...key, ...subject, '-out', 'cert.pem'], {
    cwd: server.folder,
    stdio: 'pipe',
  });
  return readFileSync(join(server.folder, 'cert.pem'));
}

export async function startTlsRedis(...args: string[]): Promise<{ server: BackendServer; ca: Buffer }> {
  const server = await redisServer(args);
  const ca = certify(server);
  server.args.push('--port', '0', '--tls-port', `${server.port}`, '--tls-auth-clients', 'no');
  server.args.push('--tls-cert-file', 'cert.pem', '--tls-key-file', 'key.pem');
  return { server: await server.start(), ca };
}

export async function startRedisCluster(size: number): Promise<BackendServer[]> {
  const nodes: BackendServer[] = [];
  for (let index = 0; index < size; index++) {
    const busPort = await freePort();
    const node = await startRedis(
      '--cluster-enabled',
      'yes',
      '--cluster-port',
      `${busPort}`,
      '--cluster-announce-ip',
      HOST,
    );
    const [first, next] = [index, index + 1].map((at) => Math.floor((at * SLOTS) / size));
    await command(node.port, 'cluster', 'addslotsrange', first, next - 1);
    for (const other of nodes) await command(other.port, 'cluster', 'meet', HOST, node.port, busPort);
    nodes.push(node);
  }
  for (const { port } of nodes) {
    await until('the cluster is up', async () =>
      String(await command(port, 'cluster', 'info')).includes('cluster_state:ok'),
    );
  }
  return nodes;
}

async function memcachedServer(args: string[]): Promise<BackendServer> {
  const port = await freePort();
  const common = ['-l', HOST, '-p', `${port}`, '-U', '0', '-t', '1', '-u', userInfo().username];
  return new BackendServer(port, 'memcached', [...common, ...args]);
}

export async function startMemcached(...args: string[]): Promise<BackendServer> {
  return (await memcachedServer(args)).start();
}

export async function startTlsMemcached(...args: string[]): Promise<{ server: BackendServer; ca: Buffer }> {
  const server = await memcachedServer(['-Z', '-o', 'ssl_chain_cert=cert.pem,ssl_key=key.pem', ...args]);
  const ca = certify(server);
  return { server: await server.start(), ca };
}

export async function startAuthFileMemcached(username: string, password: string): Promise<BackendServer> {
  const server = await memcachedServer(['-Y', 'users']);
  writeFileSync(join(server.folder, 'users'), `${username}:${password}\n`);
  return server.start();
}

export async function startSaslMemcached(username: string, password: string): Promise<BackendServer> {
  const server = await memcachedServer(['-S']);
  const database = join(server.folder, 'users.db');
  execFileSync(findProgram('saslpasswd2').path, ['-p', '-c', '-f', database, username], { input: password });
  writeFileSync(join(server.folder, 'memcached.conf'), `mech_list: plain\nsasldb_path: ${database}\n`);
  server.env.SASL_CONF_PATH = server.folder;
  return server.start();
}
