// Clients that never retry use a gateway and a cluster port, while direct connections break and a storage node dies.
// Only one node has a cluster port, so it forwards every command for the other nodes.
import { TcpProxy } from '../cache/tcp-proxy.js';
import { withRaw } from '../client-cases/target.js';
import { CountedWrites, type Pipeline } from '../support/counted-writes.js';
import { freePort } from '../support/free-port.js';
import { ensureBuilt, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { PATIENCE_MS } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually, until } from '../support/until.js';

fileNeeds('nats-server');

const LIMIT_MS = 4 * PATIENCE_MS;
const ROUNDS_AROUND = 5;
/** The end of the reply to a round's second successful LPOP. */
const POPPED = 'b\r\n';

describe('with the direct carrier and a cluster port', () => {
  let cluster: HyperCacheCluster;
  /** Carries the direct connections to the last storage node. */
  let proxy: TcpProxy;
  let clusterPort: number;
  const gatewayPort = (): number => cluster.gateways[0].ports.respPort;
  const run = (port: number, line: string) => withRaw(port, (raw) => raw.run(...line.split(' ')));

  beforeAll(async () => {
    ensureBuilt();
    const environment = {
      HC_BINARY_ENABLED: 'true',
      HC_BINARY_PORT: '0',
      HC_CLUSTER_REPLICATION_FACTOR: '3',
      HC_CLUSTER_REPLACE_AFTER_MS: '600000',
      HC_CLUSTER_FAILURE_DETECTOR_FLAP_HALF_LIFE_MS: '0',
    };
    cluster = new HyperCacheCluster(await startNatsServer(), temporaryFolder(), { environment });
    const binaryPort = await freePort();
    clusterPort = await freePort();
    proxy = await TcpProxy.start(binaryPort);
    cluster.storageNodes[0].configure({ HC_CLUSTER_PORT: String(clusterPort) });
    cluster.storageNodes[2].configure({
      HC_BINARY_HOST: '127.0.0.1',
      HC_BINARY_PORT: String(binaryPort),
      HC_NETWORK_BINARY_ADVERTISE_PORT: proxy.address.split(':')[1],
    });
    await cluster.start();
    await cluster.whenReady();
    expect(await run(gatewayPort(), 'STORE ALTER default CONSISTENCY quorum FAILOVER safe')).toBe('OK');
  }, LIMIT_MS);
  afterAll(() => Promise.all([cluster?.stop(), proxy?.stop()]));

  const untilHealthy = () =>
    eventually(
      'all replicas are current, and the port is open',
      async () => {
        const info = await run(gatewayPort(), 'CLUSTER INFO');
        expect(info).toMatch(/under_replicated:0.*partitions_lagging:0.*down_nodes:\r/s);
        expect(await run(clusterPort, 'PING')).toBe('PONG');
      },
      PATIENCE_MS,
    );

  function cut(): void {
    proxy.cut();
    proxy.restore();
  }

  async function kill(): Promise<void> {
    await cluster.storageNodes[2].kill();
    cut();
  }

  it.each([
    { name: 'cut', cause: cut },
    { name: 'kill', cause: kill },
  ])(
    'writes whose replies are lost take effect once, without an error ($name)',
    async ({ name, cause }) => {
      const clients = [0, 1, 2, 3].map((i) => new CountedWrites(`${name}${i}`, false));
      const load = (next: (client: CountedWrites, index: number) => Pipeline | false) =>
        Promise.all(
          clients.map((client, i) =>
            withRaw(i % 2 === 0 ? gatewayPort() : clusterPort, async (raw) => {
              for (let index = 0, pipeline; (pipeline = next(client, index)); index++) {
                raw.write(pipeline.bytes);
                pipeline.check(await raw.replies(pipeline.count, 2 * PATIENCE_MS));
              }
            }),
          ),
        );
      const progress = () => {
        const before = clients.map(({ rounds }) => rounds);
        const isServed = () => clients.every(({ rounds }, i) => rounds > before[i] + ROUNDS_AROUND);
        return until('all clients are served', isServed, PATIENCE_MS);
      };
      const disturb = async () => {
        await progress();
        let isHeld = false;
        void proxy.holdReply(POPPED).then(() => (isHeld = true));
        await until('a direct connection carries a reply', () => isHeld, PATIENCE_MS);
        await cause();
        await progress();
      };
      await untilHealthy();
      await load((client, index) => index === 0 && client.first());
      let isOver = false;
      await Promise.all([load((client) => !isOver && client.next()), disturb().finally(() => (isOver = true))]);
      await load((client, index) => index === 0 && client.last());
      expect(clients.flatMap(({ problems }) => problems)).toEqual([]);
    },
    LIMIT_MS,
  );
});
