// A cluster over three NATS servers, with clients that keep sending commands while a server goes away.
import { setTimeout as sleep } from 'node:timers/promises';
import { withRaw } from '../client-cases/target.js';
import { ensureBuilt, HyperCacheCluster, temporaryFolder, type ClusterOptions } from './hypercache.js';
import { type NatsServer, startNatsCluster } from './nats-server.js';
import { logIn, usersConfig } from './nats-users.js';
import { until } from './until.js';

/** Commands that each client must finish before and after the fault. */
const COMMANDS_AROUND = 25;
/** Without a pause, the clients take both cores for as long as a fault lasts. */
const PAUSE_MS = 25;

export interface LoadResult {
  readonly failedReads: readonly string[];
  readonly failedWrites: readonly string[];
  /** Replies that show a lost or repeated increment. */
  readonly wrongReplies: readonly string[];
}

export class NatsFailover {
  private runs = 0;

  private constructor(
    readonly servers: readonly NatsServer[],
    readonly cluster: HyperCacheCluster,
  ) {}

  /** By default, the services start on the servers in turn. They learn of the other servers from theirs. */
  static async start(
    options: ClusterOptions,
    serverOf = (_id: string, index: number) => index % 3,
  ): Promise<NatsFailover> {
    ensureBuilt();
    const servers = await startNatsCluster(3, usersConfig());
    const rig = new NatsFailover(servers, new HyperCacheCluster(servers[0], temporaryFolder(), options));
    for (const [index, service] of rig.cluster.services.entries()) {
      logIn(service).configure({ NATS_URL: servers[serverOf(service.id, index)].url });
    }
    try {
      await rig.cluster.start();
      await rig.cluster.whenReady();
    } catch (error) {
      await rig.stop();
      throw error;
    }
    return rig;
  }

  /** Runs `fault` while each client alternates INCR and GET on its own key, one command at a time. */
  async underLoad(clients: number, fault: () => Promise<void>): Promise<LoadResult> {
    const result = { failedReads: [] as string[], failedWrites: [] as string[], wrongReplies: [] as string[] };
    const counts = Array.from({ length: clients }, () => 0);
    const run = ++this.runs;
    const load = { isOver: false };
    const { gateways } = this.cluster;
    const loops = counts.map((_, client) =>
      withRaw(gateways[client % gateways.length].ports.respPort, async (raw) => {
        let [least, most] = [0, 0];
        while (!load.isOver) {
          const isWrite = counts[client] % 2 === 0;
          const reply = await raw.run(isWrite ? 'INCR' : 'GET', `counter:${run}:${client}`);
          const value = Number(reply);
          if (Number.isNaN(value)) {
            (isWrite ? result.failedWrites : result.failedReads).push(String(reply).split(' ')[0]);
            if (isWrite && String(reply).startsWith('-TIMEOUT')) most++;
          } else {
            const step = isWrite ? 1 : 0;
            if (value < least + step || value > most + step) result.wrongReplies.push(`${value} after ${least}`);
            least = most = value;
          }
          counts[client]++;
          await sleep(PAUSE_MS);
        }
      }),
    );
    const progress = async (): Promise<void> => {
      const before = [...counts];
      await until(
        'all clients are served',
        () => counts.every((count, at) => count > before[at] + COMMANDS_AROUND),
        60_000,
      );
    };
    try {
      await progress();
      // A cluster that has only just formed may still have been starting its partitions.
      result.failedReads.length = result.failedWrites.length = 0;
      await fault();
      await progress();
    } finally {
      load.isOver = true;
      await Promise.all(loops).finally(() => expect(result.wrongReplies).toEqual([]));
    }
    return result;
  }

  /** Counts the log lines of all services that start with `text`. */
  logged(text: string): number {
    return this.cluster.services.flatMap((service) => service.log()).filter(({ message }) => message.startsWith(text))
      .length;
  }

  async stop(): Promise<void> {
    await this.cluster.stop();
    await Promise.all(this.servers.map((server) => server.stop()));
  }
}
