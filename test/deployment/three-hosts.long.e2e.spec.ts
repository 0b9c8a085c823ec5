// Faults in the cluster of the guide for three hosts. The tests run in order.
import { fileNeeds } from '../support/prerequisites.js';
import { HOSTS, KEYS, LIMIT_MS, threeHosts, UNITS } from './three-hosts.js';

fileNeeds('nats-server', 'openssl');

describe('three hosts with systemd', () => {
  const { running, start, stop, withClient, whenHealthy, formCluster } = threeHosts();

  beforeAll(formCluster, 3 * LIMIT_MS);

  it(
    'keep serving while one host is shut down, and take it back',
    async () => {
      for (const unit of UNITS.toReversed()) expect(await stop('host-a', unit)).toMatchObject({ code: 0 });
      expect(await withClient('host-b', (client) => client.mget(KEYS))).toEqual(KEYS);
      await withClient('host-c', (client) => client.call('CONSISTENCY', 'QUORUM', 'SET', 'meanwhile', 'yes'));
      for (const unit of UNITS) start('host-a', unit);
      await whenHealthy();
      expect(await withClient('host-a', (client) => client.get('meanwhile'))).toBe('yes');
    },
    3 * LIMIT_MS,
  );

  it(
    'recover from the loss of all NATS servers without a restart',
    async () => {
      // Otherwise the read waits a minute for NATS.
      await withClient('host-a', (client) => client.config('SET', 'limits.max_pause_ms', '1000'));
      for (const host of HOSTS) await running.get(`${host} nats`)?.stop('SIGKILL');
      await withClient('host-a', (client) =>
        expect(client.get(KEYS[0])).rejects.toThrow(/^(CLUSTERDOWN|TRYAGAIN|TIMEOUT)/),
      );
      for (const host of HOSTS) start(host, 'nats');
      await whenHealthy();
      expect(await withClient('host-b', (client) => client.mget(KEYS))).toEqual(KEYS);
    },
    3 * LIMIT_MS,
  );
});
