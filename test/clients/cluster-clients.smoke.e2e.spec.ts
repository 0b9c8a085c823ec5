// Real clients against a cluster: two gateways and three storage nodes with three replicas, over a real nats-server.
import { Cluster } from 'ioredis';
import { createCluster } from 'redis';
import { smokeCases } from '../client-cases/all-cases.js';
import { useCluster } from '../client-cases/targets.js';
import { DEFAULT_PARTITIONS } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually } from '../support/until.js';

fileNeeds('nats-server');

const { target, cluster } = useCluster({ environment: DEFAULT_PARTITIONS, collectsAtStart: true });

describe('a cluster', () => {
  smokeCases(target);
});

// This kills a gateway, so it comes last.
describe('cluster clients', () => {
  it('see one primary, and recover when it is killed', async () => {
    const { respPorts } = target();
    const [port] = respPorts;
    const io = new Cluster([{ host: '127.0.0.1', port }]);
    // Without a periodic refresh, ioredis keeps working through the replica but does not learn that it is the primary.
    const refreshing = new Cluster([{ host: '127.0.0.1', port }], { slotsRefreshInterval: 200 });
    const node = createCluster({
      // Unless it reads from replicas, node-redis asks only primaries and root nodes for the slots.
      rootNodes: respPorts.map((each) => ({ url: `redis://127.0.0.1:${each}` })),
      // The default is 5 s.
      topologyRefreshOnReconnectionAttemptStrategy: 100,
    });
    io.on('error', () => undefined);
    refreshing.on('error', () => undefined);
    node.on('error', () => undefined);
    try {
      await node.connect();
      await io.flushall();
      await refreshing.ping();
      await Promise.all(Array.from({ length: 100 }, (_, i) => node.set(`key:${i}`, 'v')));
      expect(node.masters).toHaveLength(1);
      expect(await (await node.nodeClient(node.masters[0])).dbSize()).toBe(100);
      const killed = node.masters[0].port;
      const survivor = respPorts.find((each) => each !== killed);
      await cluster()
        .gateways.find(({ ports }) => ports.respPort === killed)
        ?.kill();
      await eventually(
        'all clients use the other gateway',
        async () => {
          expect(await io.get('key:1')).toBe('v');
          expect(await io.set('key:2', 'w')).toBe('OK');
          expect(refreshing.nodes('master').map(({ options }) => options.port)).toEqual([survivor]);
          expect(node.masters.map((master) => master.port)).toEqual([survivor]);
          expect(await node.get('key:1')).toBe('v');
        },
        40_000,
      );
    } finally {
      io.disconnect();
      refreshing.disconnect();
      node.destroy();
    }
  }, 60_000);
});
