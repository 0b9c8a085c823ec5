// The guide for three hosts: make-config.sh writes the files, and the units' commands and variables start twelve processes.
// Only the paths and addresses are replaced, with temporary folders and free loopback ports.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { Redis } from 'ioredis';
import { freePort } from '../support/free-port.js';
import { ensureBuilt, FEW_PARTITIONS, temporaryFolder } from '../support/hypercache.js';
import { findNatsServer } from '../support/nats-server.js';
import { runProgram, startProgram, type Program } from '../support/programs.js';
import { readText, ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';

export const HOSTS = ['host-a', 'host-b', 'host-c'];
export const UNITS = ['nats', 'coordinator', 'storage-node', 'gateway'];
export const INSTALLED = '/opt/hypercache/node_modules/.bin/hypercache';
export const CLI = [process.execPath, join(ROOT, 'dist/apps/cli/src/main.js')];
export const KEYS = Array.from({ length: 1_000 }, (_, index) => `key:${index}`);
export const LIMIT_MS = 120_000;

export const unitText = (unit: string): string => readText(`infra/systemd/hypercache-${unit}.service`);

/** Configures the hosts for the tests of the calling suite. `formCluster` starts their units. */
export function threeHosts() {
  const folder = temporaryFolder();
  const ports: Record<string, Record<string, number>> = {};
  const running = new Map<string, Program>();

  const makeConfig = (...args: string[]) => runProgram([join(ROOT, 'infra/systemd/make-config.sh'), ...args], folder);
  const generated = (file: string): string => readFileSync(join(folder, 'config', file), 'utf8');
  const password = () => parseEnv(generated('gateway.env'))['HC_PASSWORD'] as string;

  function localize(text: string, host: string): string {
    return text
      .replaceAll(/(host-[abc])\.example:(\d+)/g, (_, other, port) => `127.0.0.1:${ports[other][port]}`)
      .replaceAll(/0\.0\.0\.0:(\d+)/g, (_, port) => `127.0.0.1:${ports[host][port]}`)
      .replaceAll('0.0.0.0', '127.0.0.1')
      .replaceAll(/\/(?:etc|var\/lib)\/hypercache/g, `${join(folder, host)}$&`)
      .replaceAll('%l', host);
  }

  function start(host: string, unit: string): void {
    const text = localize(unitText(unit), host);
    const values = (key: string): string[] =>
      [...text.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].map(([, value]) => value);
    const env = parseEnv(
      [...values('Environment'), readFileSync(values('EnvironmentFile')[0], 'utf8')].join('\n'),
    ) as Record<string, string>;
    const [program, ...args] = values('ExecStart')[0].split(' ');
    const command = program === INSTALLED ? [...CLI, ...args] : [findNatsServer(), ...args.slice(1)];
    const own = (port: string): string => String(ports[host][port]);
    const listeners = {
      HC_ADMIN_PORT: own(env['HC_ADMIN_PORT']),
      HC_RESP_PORT: own('6379'),
      HC_HTTP_PORT: own('8080'),
    };
    const NODE_COMPILE_CACHE = process.env['NODE_COMPILE_CACHE'] ?? join(folder, 'compiled');
    running.set(
      `${host} ${unit}`,
      startProgram(command, join(folder, host), { ...env, ...listeners, ...FEW_PARTITIONS, NODE_COMPILE_CACHE }),
    );
  }

  function stop(host: string, unit: string) {
    const signal = /^KillSignal=(\w+)/m.exec(unitText(unit))?.[1] ?? 'SIGTERM';
    return (running.get(`${host} ${unit}`) as Program).stop(signal as NodeJS.Signals);
  }

  function withClient<T>(host: string, work: (client: Redis) => Promise<T>): Promise<T> {
    return eventually(
      `the gateway of ${host} serves`,
      async () => {
        const client = new Redis(ports[host][6379], '127.0.0.1', { password: password(), retryStrategy: () => null });
        return work(client.on('error', () => undefined)).finally(() => client.disconnect());
      },
      LIMIT_MS,
    );
  }

  function addOutput(error: Error): never {
    const output = [...running].map(([name, program]) => `\n--- ${name}\n${program.output().slice(-1_000)}`);
    throw new Error(error.message + output.join(''), { cause: error });
  }

  async function whenHealthy(): Promise<void> {
    for (const host of HOSTS) {
      for (const port of [6380, 6381, 6382]) {
        await eventually(
          `${host}:${port} is ready`,
          async () => {
            const response = await fetch(`http://127.0.0.1:${ports[host][port]}/readyz`);
            expect([response.status, await response.text()]).toContain(200);
          },
          LIMIT_MS,
        ).catch(addOutput);
      }
    }
    await withClient('host-a', async (client) => {
      const info = await client.call('CLUSTER', 'INFO');
      for (const field of ['coordinators:ok', 'copies_possible:3', 'under_replicated:0', 'partitions_lagging:0'])
        expect(info).toContain(field);
    });
  }

  beforeAll(async () => {
    ensureBuilt();
    expect(await makeConfig('config', ...HOSTS.map((host) => `${host}.example`))).toMatchObject({ code: 0 });
    for (const host of HOSTS) {
      ports[host] = {};
      for (const port of [4222, 6222, 8222, 6379, 6380, 6381, 6382, 8080]) ports[host][port] = await freePort();
    }
    for (const host of HOSTS) {
      mkdirSync(join(folder, host, 'etc/hypercache'), { recursive: true });
      for (const file of readdirSync(join(folder, 'config'))) {
        const text = localize(generated(file), host);
        expect(text).not.toContain('.example');
        writeFileSync(join(folder, host, 'etc/hypercache', file), text);
      }
    }
  }, LIMIT_MS);

  afterAll(async () => {
    // SIGKILL would end only the launchers, and their services would still be writing while the folder is removed.
    await Promise.all([...running.values()].map((program) => program.stop('SIGTERM')));
    rmSync(folder, { recursive: true, force: true });
  }, LIMIT_MS);

  /** Starts all units, and writes `KEYS`. */
  async function formCluster(): Promise<void> {
    for (const unit of UNITS) for (const host of HOSTS) start(host, unit);
    await whenHealthy();
    await withClient('host-a', (client) =>
      client.call('CONSISTENCY', 'QUORUM', 'MSET', ...KEYS.flatMap((key) => [key, key])),
    );
  }

  return { folder, running, makeConfig, start, stop, withClient, whenHealthy, formCluster };
}
