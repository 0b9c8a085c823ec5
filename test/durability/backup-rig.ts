// A cluster to back up, a server to restore into, and writers that show whether a backup holds one moment.
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import {
  type HyperCacheCluster,
  type Standalone,
  startCluster,
  startStandalone,
  temporaryFolder,
} from '../support/hypercache.js';
import type { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { until } from '../support/until.js';

export const TIME_LIMIT_MS = 300_000;
export const MAIN = join(ROOT, 'dist/apps/cli/src/main.js');
const ACCOUNTS = Array.from({ length: 200 }, (_, i) => `account:${i}`);
/** Makes a backup longer than the buffers of a pipe, so that it stalls while its output is not read. */
const FILLERS = 4_000;
const PAUSE_MS = 10;
const TRANSFER = "redis.call('DECRBY', KEYS[1], ARGV[1]) return redis.call('INCRBY', KEYS[2], ARGV[1])";

export const timed = (title: string, test: () => Promise<void>): void => it(title, test, TIME_LIMIT_MS);
export const addressOf = ({ ports }: ServiceProcess): string => `127.0.0.1:${ports.respPort}`;

export async function metricOf(service: ServiceProcess, name: string): Promise<number | undefined> {
  const line = (await service.admin('/metrics')).body.split('\n').find((each) => each.startsWith(`${name}{`));
  return line === undefined ? undefined : Number(line.split(' ').at(-1));
}

export class BackupRig {
  readonly folder = temporaryFolder();
  cluster: HyperCacheCluster;
  /** The server into which backups are restored. */
  target: Standalone;
  private readonly clients: Redis[] = [];

  async start(): Promise<void> {
    const environment = { HC_REPLICATION_FACTOR: '3' };
    this.cluster = await startCluster({ gateways: 2, environment });
    this.target = await startStandalone();
    await this.cluster.whenReady();
    await this.prepare(this.cluster.gateways[0]);
  }

  async stop(): Promise<void> {
    for (const client of this.clients) client.disconnect();
    await Promise.all([this.cluster?.stop(), this.target?.stop()]);
    rmSync(this.folder, { recursive: true, force: true });
  }

  private clientOf({ ports }: ServiceProcess): Redis {
    const options = { protocol: 2, autoResendUnfulfilledCommands: false, commandTimeout: 20_000 };
    this.clients.push(new Redis({ port: ports.respPort, host: '127.0.0.1', ...options }).on('error', () => undefined));
    return this.clients.at(-1)!;
  }

  run(...args: string[]): Promise<{ code: unknown; output: string }> {
    return new Promise((resolve) =>
      execFile(process.execPath, [MAIN, ...args], { cwd: this.folder }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, output: stderr + stdout }),
      ),
    );
  }

  /** Transfers at every gateway, and a chain of plain writes that alternates between two stores and the gateways. */
  startWriters(gateways: readonly ServiceProcess[]) {
    const state = { isOn: true, transfers: 0, links: 0 };
    const pick = (): string => ACCOUNTS[Math.floor(Math.random() * ACCOUNTS.length)];
    const transfer = async (client: Redis, usesScript: boolean): Promise<void> => {
      while (state.isOn) {
        const [from, to, amount] = [pick(), pick(), 1 + Math.floor(Math.random() * 1_000)];
        const sent = usesScript
          ? client.eval(TRANSFER, 2, from, to, amount)
          : client.multi().decrby(from, amount).incrby(to, amount).exec();
        await sent.then(() => state.transfers++).catch(() => undefined);
        await sleep(PAUSE_MS);
      }
    };
    const chain = async (): Promise<void> => {
      const ends = [this.clientOf(gateways[0]), this.clientOf(gateways.at(-1)!)];
      await ends[1].call('SELECT', 'second');
      for (const end of ends) await end.del(...(await end.keys('link:*')), 'link:0');
      while (state.isOn) {
        const written = ends[state.links % 2].call('CONSISTENCY', 'QUORUM', 'SET', `link:${state.links}`, 1);
        await written.then(() => state.links++).catch(() => undefined);
        await sleep(PAUSE_MS);
      }
    };
    const loops = gateways.flatMap((each) => [true, false, false].map((form) => transfer(this.clientOf(each), form)));
    loops.push(chain());
    const progress = async (): Promise<void> => {
      const { transfers, links } = state;
      await until('the writers go on', () => state.transfers > transfers + 50 && state.links > links + 10, 120_000);
    };
    return { state, progress, stop: () => ((state.isOn = false), Promise.all(loops)) };
  }

  async prepare(gateway: ServiceProcess): Promise<void> {
    const client = this.clientOf(gateway);
    await client.call('STORE', 'CREATE', 'second');
    await client.call('CONSISTENCY', 'QUORUM');
    for (let at = 0; at < FILLERS; at += 100) {
      await Promise.all(Array.from({ length: 100 }, (_, i) => client.set(`filler:${at + i}`, 'x'.repeat(1_000))));
    }
  }

  async expectOneMoment(linksBefore: number): Promise<void> {
    const client = this.clientOf(this.target.service);
    const balances = (await client.mget(ACCOUNTS)).map(Number);
    expect([balances.reduce((a, b) => a + b), balances.some((balance) => balance !== 0)]).toEqual([0, true]);
    expect(await client.keys('filler:*')).toHaveLength(FILLERS);
    const names = await client.keys('link:*');
    await client.call('SELECT', 'second');
    const links = [...names, ...(await client.keys('link:*'))].map((name) => Number(name.slice('link:'.length)));
    expect(links.toSorted((a, b) => a - b)).toEqual(links.map((_, i) => i));
    expect(links.length).toBeGreaterThanOrEqual(linksBefore);
  }
}
