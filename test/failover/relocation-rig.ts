// A cluster on whose durable store BullMQ runs, with the steps that gather and spread its prefix.
import { setTimeout as sleep } from 'node:timers/promises';
import { withRaw } from '../client-cases/target.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { downAfter, LONG_DEADLINES, NO_SLOW_NODES, PATIENCE_MS } from '../support/patience.js';
import { QUEUE_PREFIX, QueueLoad } from '../support/queue-load.js';
import { type Printable, printable } from '../support/raw-connection.js';
import { rest } from '../support/rest-client.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually, until } from '../support/until.js';

export const TIMEOUT_MS = 4 * PATIENCE_MS;
export const GATHERED = [QUEUE_PREFIX];
export const SPREAD: string[] = [];
/** This list is copied in many pieces, one after the other, so a relocation can be stopped in the middle. */
export const BALLAST = { key: `${QUEUE_PREFIX}ballast`, elements: 6_000, elementBytes: 1_000 };
/** What the list's new primary sends to its two replicas. */
const COPY_BYTES = 2 * BALLAST.elements * BALLAST.elementBytes;
const STEP_MS = 25;

export const timed = (title: string, test: () => Promise<void>): void => it(title, test, TIMEOUT_MS);

export async function metricSum(services: ServiceProcess[], name: string, label = ''): Promise<number> {
  const pages = await Promise.all(services.map((service) => service.admin('/metrics')));
  const lines = pages.flatMap(({ body }) => body.split('\n'));
  const series = lines.filter((line) => line.startsWith(`hypercache_${name}{`) && line.includes(label));
  return series.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

export class RelocationRig {
  cluster: HyperCacheCluster;
  load: QueueLoad;
  /** The driver runs the relocations and serves the producer. The other gateway serves the worker. */
  driver: ServiceProcess;
  other: ServiceProcess;

  async start(coordinators: number): Promise<void> {
    const elections = { HC_RAFT_ELECTION_TIMEOUT_MIN_MS: '1500', HC_RAFT_ELECTION_TIMEOUT_MAX_MS: '2500' };
    const shape = { HC_PARTITIONS: '8', HC_CLUSTER_REPLICATION_FACTOR: '3' };
    // A lock can be held through a failover, which is slow here. BullMQ does not repeat a script that fails with TRYAGAIN.
    const locks = { HC_TRANSACTIONS_LOCK_WAIT_MS: '30000' };
    const environment = { ...LONG_DEADLINES, ...NO_SLOW_NODES, ...downAfter(), ...elections, ...locks, ...shape };
    this.cluster = await startCluster({ coordinators, gateways: 2, environment });
    [this.driver, this.other] = this.cluster.gateways;
    expect(await this.run('STORE ALTER default DURABLE yes')).toBe('OK');
    await this.whenSettled();
    this.load = new QueueLoad({ producer: this.driver.ports.respPort, worker: this.other.ports.respPort });
  }

  async stop(): Promise<void> {
    try {
      await this.load?.stop();
    } finally {
      await this.cluster?.stop();
    }
  }

  run(command: string, gateway = this.driver): Promise<Printable> {
    return withRaw(gateway.ports.respPort, async (raw) => {
      raw.send(...command.split(' '));
      return printable(await raw.reply(PATIENCE_MS));
    });
  }

  alter(prefixes: string[], word: 'DRYRUN' | 'FORCE', gateway = this.driver): Promise<Printable> {
    const clause = prefixes.length > 0 ? `TOGETHER ${prefixes.join(' ')}` : 'NOTOGETHER';
    return this.run(`STORE ALTER default ${clause} ${word}`, gateway);
  }

  async get(path: string) {
    return JSON.parse((await rest(this.other.ports.httpPort, 'GET', path)).body);
  }

  /** Waits until a relocation can begin, and no return of a primary will abort it. */
  async whenSettled(): Promise<void> {
    await eventually('the cluster has settled', async () => {
      const primaries = (await this.get('cluster/ring')).nodes.map((node: { primaries: number }) => node.primaries);
      expect(Math.max(...primaries) - Math.min(...primaries)).toBeLessThanOrEqual(1);
      expect(await this.alter(SPREAD, 'DRYRUN')).toContain('pause_ms');
    });
  }

  async expectIntact(prefixes: string[]): Promise<void> {
    await this.load.check();
    expect((await this.get('stores/default')).together).toEqual(prefixes);
    expect(await this.run(`LLEN ${BALLAST.key}`)).toBe(BALLAST.elements);
  }

  async relocate(prefixes: string[]): Promise<void> {
    expect(await this.alter(prefixes, 'FORCE')).toBe('OK');
    await this.expectIntact(prefixes);
    await this.whenSettled();
  }

  async startWith(prefixes: string[]): Promise<void> {
    if (String((await this.get('stores/default')).together) !== String(prefixes)) await this.relocate(prefixes);
  }

  /**
   * Kills the victims when a part of the keys has been copied, and restarts them after the relocation's reply, which it returns.
   * The driver runs in short steps until then, and is frozen during the kill, so it cannot finish first.
   */
  async killDuring(prefixes: string[], victims: readonly ServiceProcess[]): Promise<Printable> {
    const sentBytes = () => metricSum(this.cluster.storageNodes, 'replication_sent_bytes_total');
    const before = await sentBytes();
    let reply: Printable | undefined;
    const ended = this.alter(prefixes, 'FORCE')
      .catch(() => 'no reply')
      .then((value) => (reply = value));
    try {
      await until('a part of the keys is copied', async () => {
        expect(reply).toBeUndefined();
        this.driver.signal('SIGCONT');
        await sleep(STEP_MS);
        this.driver.signal('SIGSTOP');
        return (await sentBytes()) - before > COPY_BYTES / 6;
      });
      expect(await this.alter(prefixes, 'DRYRUN', this.other)).toMatch(/another change of prefixes is in progress/);
      expect((await sentBytes()) - before).toBeLessThan(COPY_BYTES);
      await Promise.all(victims.map((victim) => victim.kill()));
    } finally {
      this.driver.signal('SIGCONT');
    }
    await ended;
    await Promise.all(victims.map((victim) => victim.start(2 * PATIENCE_MS)));
    await this.whenSettled();
    return ended;
  }

  async addBallast(): Promise<void> {
    const elements = ` ${'x'.repeat(BALLAST.elementBytes)}`.repeat(BALLAST.elements);
    expect(await this.run(`RPUSH ${BALLAST.key}${elements}`)).toBe(BALLAST.elements);
  }
}
