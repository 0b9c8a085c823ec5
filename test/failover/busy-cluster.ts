// A cluster under the shipped NATS configuration and its users, in which a script keeps a storage node busy.
import { Redis } from 'ioredis';
import { ensureBuilt, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { logIn, usersConfig } from '../support/nats-users.js';
import { eventually, until } from '../support/until.js';

export const LIMIT_MS = 180_000;
export const KEYS = 200;
const ENDLESS = "redis.call('SET', KEYS[1], 'changed') while true do end";

export const connect = ({ ports }) => new Redis(ports.respPort, '127.0.0.1', { retryStrategy: () => null });

export class BusyCluster {
  cluster: HyperCacheCluster;
  /** Begins with two clients of each gateway. */
  clients: Redis[] = [];

  async start(): Promise<void> {
    ensureBuilt();
    const nats = await startNatsServer({ config: usersConfig() });
    const environment = {
      HC_STORES: JSON.stringify([{ name: 'default', consistency: 'quorum' }]),
      // The tests end each script. It gets the longest time that can be set, and the other limits outlast that.
      HC_TRANSACTIONS_MAX_RUN_MS: '60000',
      HC_CLUSTER_MAX_BUSY_MS: '120000',
      HC_LIMITS_MAX_PAUSE_MS: '120000',
    };
    this.cluster = new HyperCacheCluster(nats, temporaryFolder(), { storageNodes: 3, gateways: 2, environment });
    // The second gateway uses NATS, and all other frames use the direct carrier.
    for (const service of [...this.cluster.storageNodes, this.cluster.gateways[0]])
      service.configure({ HC_BINARY_ENABLED: 'true', HC_BINARY_PORT: '0' });
    for (const service of this.cluster.services) logIn(service);
    await this.cluster.start();
    await this.cluster.whenReady();
    this.clients = [0, 0, 1, 1].map((index) => connect(this.cluster.gateways[index]));
    await eventually(
      'all partitions have their replicas',
      async () => {
        const info = await this.clients[3].cluster('INFO');
        for (const field of ['under_replicated', 'changing_owners', 'lagging'])
          expect(info).toContain(`partitions_${field}:0`);
      },
      60_000,
    );
  }

  async stop(): Promise<void> {
    for (const client of this.clients) client.disconnect();
    await this.cluster?.stop();
  }

  /** Returns once the script keeps a node busy. It runs until `end` is called. */
  async startScript() {
    const [runner, , , operator] = this.clients;
    let reply;
    void runner.eval(ENDLESS, 1, '{k}').catch((error) => (reply = error.message));
    let node;
    await eventually('a node is busy', async () => {
      [, node] = /busy_nodes:.*(storage-\d)=script/.exec(await operator.cluster('INFO'));
    });
    const end = async () => {
      await until('the script has ended', async () => {
        // A node that confirms the kill too late causes NOTBUSY.
        await operator.script('KILL').catch(({ message }) => expect(message).toMatch(/^NOTBUSY/));
        return reply !== undefined;
      });
      expect(reply).toMatch(/^ERR Script killed/);
    };
    return { node, end };
  }

  /** The keys are written just before the turn, so the busy node's last heartbeat does not count them. */
  async beginTurn() {
    const [runner] = this.clients;
    await runner.flushall();
    await Promise.all(Array.from({ length: KEYS }, (_, i) => runner.set(`{k}${i}`, 'v')));
    return this.startScript();
  }

  /** Each command has its own connection, so that it does not wait behind another. */
  ask(...words) {
    this.clients.push(connect(this.cluster.gateways[1]));
    return this.clients.at(-1).call(...words);
  }
}
