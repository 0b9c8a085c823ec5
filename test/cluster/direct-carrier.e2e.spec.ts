// A replicated cluster with the direct carrier, under the shipped NATS users. One gateway has the carrier disabled, and
// one has the permissions of release 0.1.0.
import { withRaw } from '../client-cases/target.js';
import { ensureBuilt, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { logIn, passwordOf, usersConfig } from '../support/nats-users.js';
import { downAfter } from '../support/patience.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

const DENIED = '{ allow: "hc.>", deny: "hc.*.v1.direct.>" }';
const EARLIER_USER = `users: [
  { user: earlier, password: "${passwordOf('earlier')}", permissions: { publish: ${DENIED}, subscribe: ${DENIED} } }`;
const KEYS = Array.from({ length: 32 }, (_, index) => `key:${index}`);

async function metric(service: ServiceProcess, name: string, ...labels: string[]): Promise<number | undefined> {
  const lines = (await service.admin('/metrics')).body.split('\n');
  const line = lines.find((each) => each.startsWith(`hypercache_${name}{`) && labels.every((l) => each.includes(l)));
  return line === undefined ? undefined : Number(line.split(' ').at(-1));
}

const directPeers = (service: ServiceProcess) => metric(service, 'carrier_peers', 'carrier="direct"');
const directBytesOut = (service: ServiceProcess) => metric(service, 'carrier_bytes_total', '"direct"', '"out"');
const warnings = (service: ServiceProcess) =>
  service.log().flatMap(({ level, message }) => (level !== 'INFO' && /direct/.test(message) ? [message] : []));

describe('a cluster with the direct carrier', () => {
  let cluster: HyperCacheCluster;

  beforeAll(async () => {
    ensureBuilt();
    const nats = await startNatsServer({ config: usersConfig().replace('users: [', EARLIER_USER) });
    const environment = {
      ...downAfter(),
      HC_BINARY_ENABLED: 'true',
      HC_BINARY_PORT: '0',
      HC_CLUSTER_REPLICATION_FACTOR: '2',
    };
    cluster = new HyperCacheCluster(nats, temporaryFolder(), { storageNodes: 2, gateways: 3, environment });
    for (const service of cluster.services) logIn(service);
    cluster.gateways[1].configure({ HC_BINARY_ENABLED: 'false' });
    logIn(cluster.gateways[2], 'earlier');
    await cluster.start();
    await cluster.whenReady();
  }, 90_000);

  afterAll(() => cluster.stop());

  it('carries operations, replies and replication, and serves the other gateways over NATS', async () => {
    const { gateways, storageNodes } = cluster;
    await eventually('the nodes are connected', async () => {
      expect(await Promise.all([gateways[0], ...storageNodes].map(directPeers))).toEqual([2, 2, 2]);
    });
    const valueOf = (key: string) => key.repeat(key === KEYS[0] ? 600_000 : 10);
    await withRaw(gateways[0].ports.respPort, async (raw) => {
      for (const key of KEYS) expect(await raw.run('CONSISTENCY', 'ALL', 'SET', key, valueOf(key))).toBe('OK');
    });
    const replicated = await Promise.all(storageNodes.map(directBytesOut));
    expect(await directBytesOut(gateways[0])).toBeGreaterThan(3_000_000);
    expect(replicated[0]! + replicated[1]!).toBeGreaterThan(3_000_000);
    for (const gateway of gateways) {
      await withRaw(gateway.ports.respPort, async (raw) => {
        for (const key of KEYS) expect((await raw.run('GET', key)) === valueOf(key)).toBe(true);
      });
    }
    expect(await directPeers(gateways[1])).toBeUndefined();
    expect(await directPeers(gateways[2])).toBe(0);
    expect(warnings(gateways[2]).filter((line) => line.startsWith('NATS denied'))).toHaveLength(1);
    expect((await gateways[2].admin('/readyz')).status).toBe(200);
  }, 60_000);

  it('connects to a restarted storage node without a fallback', async () => {
    const [gateway] = cluster.gateways;
    expect((await cluster.storageNodes[0].terminate()).code).toBe(0);
    await cluster.storageNodes[0].start();
    await eventually('the gateway is connected again', async () => expect(await directPeers(gateway)).toBe(2));
    expect(await withRaw(gateway.ports.respPort, (raw) => raw.run('EXISTS', ...KEYS))).toBe(KEYS.length);
    expect(await metric(gateway, 'carrier_fallbacks_total')).toBe(0);
    expect(warnings(gateway)).toEqual([]);
  }, 90_000);
});
