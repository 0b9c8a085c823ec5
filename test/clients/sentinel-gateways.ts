// Three gateways with a Sentinel port, and one storage node.
import { startCluster } from '../support/hypercache.js';
import { NO_SLOW_NODES } from '../support/patience.js';
import { RawConnection } from '../support/raw-connection.js';
import { eventually } from '../support/until.js';

export const LIMIT_MS = 180_000;
export const PATIENCE_MS = 60_000;
export const host = '127.0.0.1';
export const name = 'mymaster';
export const [password, sentinelPassword] = ['for data', 'for sentinels'];

export const sentinelPortOf = (service) =>
  service.log().find(({ message }) => message === 'the Sentinel port is open').details.port;
export const tcpPortIn = (info) => Number(/tcp_port:(\d+)/.exec(info)[1]);
export const ignore = () => undefined;

/** Call this in a `describe`. The functions in `cleanups` run after each test. */
export function useSentinelGateways() {
  const cleanups = [];
  let cluster;
  let sentinels;

  async function connect(port) {
    const raw = await RawConnection.open(port);
    cleanups.push(() => raw.close());
    await raw.run('AUTH', sentinelPassword);
    return raw;
  }

  /** Waits until the running gateways know each other and name the same master, and returns it. */
  async function agreedMaster() {
    const running = cluster.gateways.filter((gateway) => gateway.running);
    let master;
    const check = async () => {
      const raws = await Promise.all(running.map((gateway) => connect(sentinelPortOf(gateway))));
      const addresses = await Promise.all(raws.map((raw) => raw.run('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name)));
      master = running.find(({ ports }) => `${ports.respPort}` === addresses[0][1]);
      expect(addresses).toEqual(running.map(() => [host, `${master.ports.respPort}`]));
      for (const raw of raws) expect(await raw.run('SENTINEL', 'SENTINELS', name)).toHaveLength(running.length - 1);
    };
    await eventually('the gateways agree', check, PATIENCE_MS);
    return master;
  }

  /** The master is first, so that the clients lose their Sentinel together with it. */
  function sentinelsFrom(master) {
    const gateways = [master, ...cluster.gateways.filter((gateway) => gateway !== master)];
    return gateways.map((gateway) => ({ host, port: sentinelPortOf(gateway) }));
  }

  beforeAll(async () => {
    const environment = {
      ...NO_SLOW_NODES,
      HC_PASSWORD: password,
      HC_SENTINEL_MASTER_NAMES: name,
      HC_SENTINEL_PASSWORD: sentinelPassword,
      HC_SENTINEL_EMULATE_REPLICATION: 'true',
    };
    cluster = await startCluster({ storageNodes: 1, gateways: 3, environment });
    await cluster.whenReady();
  }, LIMIT_MS);

  beforeEach(async () => {
    sentinels = sentinelsFrom(await agreedMaster());
  }, LIMIT_MS);

  afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())));
  afterAll(() => cluster?.stop());

  return { cluster: () => cluster, sentinels: () => sentinels, cleanups, connect, agreedMaster, sentinelsFrom };
}
