import { mock } from 'node:test';
import { storeFromPreset } from '#libs/control/cluster';
import { standalone } from '../../standalone.support.spec.js';
import { formed } from '../../whole-stack.support.spec.js';

const OK = '+OK\r\n';
const counts = (local: number, replicas: number): string => `*2\r\n:${local}\r\n:${replicas}\r\n`;

function replicated() {
  const stores = [storeFromPreset('general', { name: 'default', replicas: 3 })];
  const cluster = formed({ nodes: 3, partitionCount: 4, isKept: true, stores });
  cluster.advance(3_000);
  return { cluster, client: cluster.client() };
}

/** Records the appends and syncs of logs. */
function watchDisks(cluster): string[] {
  const operations = [];
  cluster.diskFault = (operation) => void (['append', 'sync'].includes(operation) && operations.push(operation));
  return operations;
}

describe('WAITAOF', () => {
  it('syncs the log after the write, without waiting for the next second', () => {
    const { cluster, client } = standalone();
    const operations = watchDisks(cluster);
    expect(client.call('set k v')).toBe(OK);
    expect(operations).toEqual(['append']);
    expect(client.call('set k w', 'waitaof 1 0 0', 'get k')).toBe(`${OK}${counts(1, 0)}$1\r\nw\r\n`);
    expect(operations).toEqual(['append', 'append', 'sync']);
  });

  it('shares syncs between clients', () => {
    const { cluster } = standalone();
    const clients = Array.from({ length: 1_000 }, () => cluster.client());
    const operations = watchDisks(cluster);
    clients.forEach(({ post }, i) =>
      post(['eval', "return redis.call('incr', KEYS[1])", '1', `lock${i}`], 'waitaof 1 0 1000'),
    );
    cluster.advance(50);
    expect(new Set(clients.map(({ socket }) => socket.take()))).toEqual(new Set([`:1\r\n${counts(1, 0)}`]));
    expect(operations.filter((operation) => operation === 'sync').length).toBeLessThan(10);
  });

  it('reports 0 after its timeout if the sync fails', () => {
    const { cluster, client } = standalone();
    client.call('set k v');
    cluster.diskFault = (operation) => (operation === 'sync' ? 'io' : undefined);
    expect(client.call('waitaof 1 0 500')).toBe('');
    cluster.advance(600);
    expect(client.call()).toBe(counts(0, 0));
  });

  it('syncs the replicas, and counts only those that have confirmed', () => {
    const { cluster, client } = replicated();
    const operations = watchDisks(cluster);
    expect(client.call('set k v', 'waitaof 1 2 0')).toBe(OK + counts(1, 2));
    expect(operations.filter((operation) => operation === 'sync')).toHaveLength(3);
    const { routing } = cluster.gateways.get('g1')!;
    const primary = routing!.nodes[routing!.primaryOf[routing!.partitionOf(0, Buffer.from('k'), 0, 1)]].nodeId;
    client.call('set k w', 'wait 2 0');
    cluster.cutOff(primary === 's1' ? 's2' : 's1', true);
    client.post('waitaof 1 2 100');
    cluster.advance(2_500);
    expect(client.call()).toBe(counts(1, 1));
  });

  it.each([
    { name: 'counts the live replica while the other is dead', lags: false, expected: 1 },
    { name: 'does not count a synced replica if only the dead one has the write', lags: true, expected: 0 },
  ])('$name', ({ lags, expected }) => {
    const { cluster, client } = replicated();
    const { routing } = cluster.gateways.get('g1')!;
    const partition = routing!.partitionOf(0, Buffer.from('k'), 0, 1);
    const [dead, live] = [...routing!.ownersOf(partition)]
      .filter((node) => node !== routing!.primaryOf[partition])
      .map((node) => routing!.nodes[node].nodeId);
    // The primary receives no acknowledgement from a replica that lags.
    const { leadership } = cluster.storage.get(routing!.nodes[routing!.primaryOf[partition]].nodeId)!.host.replication!;
    const { acknowledged } = leadership;
    mock.method(leadership, 'acknowledged', function (group, nodeId, sequence) {
      if (!lags || nodeId !== live) acknowledged.call(this, group, nodeId, sequence);
    });
    cluster.cutOff(dead, !lags);
    expect(client.call('set k v', 'wait 1 0')).toBe(`${OK}:1\r\n`);
    cluster.cutOff(dead, true);
    routing!.reachable[routing!.nodes.findIndex(({ nodeId }) => nodeId === dead)] = 0;
    client.post('waitaof 1 1 100');
    cluster.advance(500);
    expect(client.call()).toBe(counts(1, expected));
  });

  it('ends with CLIENT UNBLOCK', () => {
    const { cluster, client } = replicated();
    const unblock = (reason: string): string => {
      client.call('set k v', 'waitaof 1 5 0');
      expect(cluster.client().call(`client unblock ${client.session.id} ${reason}`)).toBe(':1\r\n');
      cluster.advance(1_500);
      return client.call();
    };
    expect([unblock('timeout'), unblock('error')]).toEqual([counts(1, 2), expect.stringMatching(/^-UNBLOCKED/)]);
  });
});
