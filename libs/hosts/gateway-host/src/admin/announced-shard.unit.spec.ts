import { type Cluster, formed } from '../whole-stack.support.spec.js';

function withThreeGateways(): Cluster {
  const cluster = formed({ nodes: 1, partitionCount: 4 });
  for (const n of [2, 3]) {
    cluster.addGateway(`g${n}`, { advertise: { host: '127.0.0.1', respPort: 7000 + n, httpPort: 0, adminPort: 0 } });
    cluster.advance(1_000);
  }
  return cluster;
}

function expectPrimary(cluster: Cluster, gatewayIds: readonly string[], primaryId: string): void {
  const ask = (id: string, command: string): string => cluster.client(id).call(command);
  const redisId = ask(primaryId, 'cluster myid').split('\r\n')[1];
  const withoutSelf = (id: string): string => ask(id, 'cluster nodes').replace('myself,', '');
  for (const id of gatewayIds) {
    for (const command of ['cluster slots', 'cluster shards']) {
      expect(ask(id, command)).toBe(ask(primaryId, command));
      expect(ask(id, command).match(/[0-9a-f]{40}/)?.[0]).toBe(redisId);
    }
    expect(ask(id, 'cluster slots').match(/[0-9a-f]{40}/g)).toHaveLength(gatewayIds.length);
    expect(withoutSelf(id)).toBe(withoutSelf(primaryId));
    expect(withoutSelf(id).match(/\w{40}(?= \S+ master )/g)).toEqual([redisId]);
    expect(ask(id, 'cluster info')).toContain('cluster_known_nodes:3\r\ncluster_size:1\r\n');
    expect(ask(id, 'info replication')).toContain('role:master');
    expect(ask(id, 'hello 2')).toContain('master');
  }
}

describe('the shard that cluster clients see', () => {
  it('is the same in every command and at every gateway', () => {
    const cluster = withThreeGateways();
    expectPrimary(cluster, ['g1', 'g2', 'g3'], 'g1');
  });

  it.each([
    ['with', []],
    ['without', ['c1']],
  ])('gets another primary %s a coordinator', (_, alsoCut) => {
    const cluster = withThreeGateways();
    for (const nodeId of [...alsoCut, 'g1']) cluster.cutOff(nodeId, true);
    cluster.advance(6_000);
    expectPrimary(cluster, ['g2', 'g3'], 'g2');
  });

  it('leaves out a gateway without a RESP port', () => {
    const cluster = withThreeGateways();
    cluster.addGateway('g0', { advertise: { host: '127.0.0.1', respPort: 0, httpPort: 80, adminPort: 0 } });
    cluster.advance(1_000);
    expectPrimary(cluster, ['g1', 'g2', 'g3'], 'g1');
  });
});
