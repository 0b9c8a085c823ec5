import { Cluster, formed, manyKeys } from '../whole-stack.support.spec.js';

function notify(cluster: Cluster, classes: string): void {
  for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents(classes, buses[1]);
}

function messages(text: string): string[] {
  return Array.from(text.matchAll(/pmessage\r\n\$\d+\r\n.*\r\n\$\d+\r\n(.*)\r\n\$\d+\r\n(.*)\r\n/g), ([, ...words]) =>
    words.join(' '),
  );
}

describe('keyspace events of a cluster', () => {
  it('come from all storage nodes to listeners of all gateways, also those of other stores', () => {
    const cluster = formed();
    cluster.addGateway('g2');
    cluster.advance(1_000);
    notify(cluster, 'KEA');
    const [listener, writer] = [cluster.client('g2'), cluster.client('g1')];
    listener.call('psubscribe __keyevent@*__:set');
    const keys = manyKeys(50);
    writer.call(...keys.map((key) => ['set', key, '1']));
    const expected = keys.map((key) => `__keyevent@0__:set ${key}`);
    expect(messages(listener.socket.take()).toSorted()).toEqual(expected.toSorted());
    notify(cluster, '');
    writer.call('set k v');
    expect(listener.socket.take()).toBe('');
  });

  it('report a SETBIT that creates a long string once', () => {
    const cluster = formed();
    notify(cluster, 'EAn');
    const client = cluster.client();
    client.call('psubscribe __key*');
    cluster.client().call('setbit k 40000000 1', 'setbit k 0 1');
    expect(messages(client.socket.take())).toEqual(
      ['new', 'setbit', 'setbit'].map((name) => `__keyevent@0__:${name} k`),
    );
  });

  it('report keys that expire without being accessed', () => {
    const cluster = formed();
    notify(cluster, 'Ex');
    const client = cluster.client();
    client.call('psubscribe __key*');
    cluster.client().call('set k v px 300', 'set l v');
    expect(client.socket.take()).toBe('');
    cluster.advance(1_000);
    expect(messages(client.socket.take())).toEqual(['__keyevent@0__:expired k']);
  });

  it('do not reach a gateway whose clients subscribe only to other channels', () => {
    const cluster = formed();
    notify(cluster, 'KEA');
    const [listener, writer] = [cluster.client(), cluster.client()];
    listener.call('subscribe news', 'psubscribe n*');
    const bytesBefore = cluster.gateways.get('g1')!.pubsub.delivered;
    let received = 0;
    const subscription = cluster.network.bus().subscribe('hc.t.v1.ps.keys', () => received++);
    writer.call('set k v');
    subscription.unsubscribe();
    expect([received, cluster.gateways.get('g1')!.pubsub.delivered]).toEqual([1, bytesBefore]);
  });
});
