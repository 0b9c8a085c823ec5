// Bursts of requests and replies that exceed the ordinary send buffer of a NATS connection.
import { setTimeout as wait } from 'node:timers/promises';
import { ensureBuilt, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { encoded, RawConnection } from '../support/raw-connection.js';

const CLIENTS = 50;
const valueOf = (client: number, index: number): string => `${client}:${index}:`.padEnd(16_384, 'v');

/** Declares the test of a burst of `depth` commands per client, on a cluster of its own. */
export function describeBurst(gateways: number, depth: number): void {
  describe('a cluster under a burst of 16 KiB values', () => {
    let cluster: HyperCacheCluster;

    beforeAll(async () => {
      ensureBuilt();
      const environment = {
        HC_CLUSTER_REPLICATION_FACTOR: '1',
        HC_LIMITS_REQUEST_TIMEOUT_MS: '20000',
      };
      const sizes = { coordinators: 1, storageNodes: 1, gateways, environment };
      cluster = new HyperCacheCluster(await startNatsServer(), temporaryFolder(), sizes);
      await cluster.start();
      await cluster.whenReady();
    }, 90_000);

    afterAll(() => cluster.stop());

    /** Sends a pipeline on each connection while the NATS server does not read. Returns the starts of the wrong replies. */
    async function burst(
      commandOf: (client: number, index: number) => string[],
      replyOf: (client: number, index: number) => string,
    ): Promise<string[]> {
      const wrong = new Set<string>();
      const read = async (raw: RawConnection, client: number): Promise<void> => {
        for (let index = 0; index < depth; index++) {
          const reply = await raw.next();
          if (reply !== replyOf(client, index)) wrong.add(JSON.stringify(reply).slice(0, 60));
        }
      };
      // Encoding takes seconds on a busy machine. A server that stayed frozen meanwhile would count as failed.
      const pipelines = Array.from({ length: CLIENTS }, (_, client) =>
        Buffer.concat(Array.from({ length: depth }, (_, index) => encoded(commandOf(client, index)))),
      );
      const clients = await Promise.all(
        pipelines.map((_, client) => RawConnection.open(cluster.gateways[client % gateways].ports.respPort)),
      );
      try {
        await cluster.nats.freeze();
        clients.forEach((raw, client) => raw.write(pipelines[client]));
        await wait(300);
        cluster.nats.thaw();
        await Promise.all(clients.map(read));
      } finally {
        for (const raw of clients) raw.close();
      }
      return [...wrong];
    }

    it(`answers ${depth} commands per client through ${gateways} gateways`, async () => {
      const keyOf = (client: number, index: number): string => `key:${client}:${index % 20}`;
      const stored = (client: number, index: number): string => valueOf(client, index % 20);
      const set = (client: number, index: number): string[] => ['SET', keyOf(client, index), stored(client, index)];
      expect(await burst(set, () => 'OK')).toEqual([]);
      expect(await burst((client, index) => ['GET', keyOf(client, index)], stored)).toEqual([]);
    }, 60_000);
  });
}
