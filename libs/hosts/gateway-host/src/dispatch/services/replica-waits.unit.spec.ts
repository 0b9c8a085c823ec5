// WAIT at a gateway: whom it asks, what it answers, and that it holds up its own connection alone.
import { BOUNDS } from '#libs/foundation/kernel';
import { bulk, GatewayBench, type Received } from '../../gateway-bench.support.spec.js';

const OK = '+OK\r\n';

/** Nodes whose partitions have so many replicas; undefined: they do not answer. */
function benchWith(replicasOf: (nodeId: string) => number | undefined): GatewayBench {
  const bench = new GatewayBench();
  bench.answerAll(({ name }, nodeId) => {
    if (name !== 'hc.awaitreplicas') return name === 'get' ? bulk('v') : OK;
    const replicas = replicasOf(nodeId);
    return replicas === undefined ? undefined : `:${replicas}\r\n`;
  });
  return bench;
}

function asked(bench: GatewayBench): (readonly [string, Received])[] {
  return [...bench.nodes].flatMap(([nodeId, node]) =>
    node
      .take()
      .filter(({ name }) => name === 'hc.awaitreplicas')
      .map((operation) => [nodeId, operation] as const),
  );
}

describe('WAIT', () => {
  it('asks the primaries of what the connection has written, behind its writes', () => {
    const bench = benchWith(() => 2);
    const client = bench.client();
    expect(client.call(`set ${bench.keyIn(2)} v`, `get ${bench.keyIn(3)}`, 'wait 1 100')).toBe(
      `${OK}${bulk('v')}:2\r\n`,
    );
    const [[nodeId, { partitions, words, sequence }], ...others] = asked(bench);
    expect([nodeId, partitions, words]).toEqual(['s1', [2], ['hc.awaitreplicas', '1', '100']]);
    expect(sequence).toBe(2);
    expect(others).toEqual([]);
    expect(client.call('wait 1 0')).toBe(':2\r\n');
    expect(asked(bench)).toEqual([]);
  });

  it('answers the least number, over all nodes and stores written to, in any way', () => {
    const bench = benchWith((nodeId) => (nodeId === 's1' ? 3 : 1));
    bench.stores.push({ ...bench.stores[0], id: 4, name: 'other' });
    bench.publishTable();
    const client = bench.client();
    expect(client.call(`set ${bench.keyIn(0)} v`, 'wait 1 0')).toBe(`${OK}:3\r\n`);
    expect(client.call(`mset ${bench.keyIn(0)} v ${bench.keyIn(1)} v`, 'wait 1 0')).toBe(`${OK}:1\r\n`);
    asked(bench);
    client.call('select other', 'flushdb', 'select 0', `set ${bench.keyIn(0)} v`);
    expect(client.call('wait 1 0')).toBe(':1\r\n');
    const stores = asked(bench).map(([nodeId, { storeId, partitions }]) => [nodeId, storeId, partitions]);
    expect(stores).toEqual([
      ['s1', 4, [0, 2, 4, 6]],
      ['s1', 0, [0]],
      ['s2', 4, [1, 3, 5, 7]],
    ]);
  });

  it('tells a connection that has written nothing how many replicas its store has', () => {
    const bench = benchWith(() => 2);
    expect(bench.client().call('wait 0 0')).toBe(':2\r\n');
    expect(asked(bench).map(([, { partitions }]) => partitions.length)).toEqual([4, 4]);
  });

  it('asks again until there are enough, and answers what was reached when its time is over', () => {
    let replicas = 0;
    const bench = benchWith(() => replicas);
    const client = bench.client();
    expect(client.call('set a v', 'wait 1 3000', 'wait 2 1000')).toBe(OK);
    bench.time.advance(2_000);
    bench.network.settle();
    expect(client.socket.take()).toBe('');
    expect(asked(bench).length).toBeLessThanOrEqual(2_000 / BOUNDS.replicaWaitDelayMs + 1);
    replicas = 1;
    bench.time.advance(300);
    bench.network.settle();
    expect(client.socket.take()).toBe(':1\r\n');
    for (let i = 0; i < 11; i++) {
      bench.time.advance(100);
      bench.network.settle();
    }
    expect(client.socket.take()).toBe(':1\r\n');
  });

  it('holds up what comes behind it on its connection, and nobody else', () => {
    const bench = benchWith(() => undefined);
    const [one, two] = [bench.client(), bench.client()];
    one.post('set a v', 'wait 1 0', 'get a');
    one.post('get b');
    expect(two.call('get c')).toBe(bulk('v'));
    const received = [...bench.nodes.values()].flatMap((node) => node.take());
    expect(received.filter(({ name }) => name === 'get').map(({ words }) => words[1])).toEqual(['c']);
    const waiting = received.find(({ name }) => name === 'hc.awaitreplicas')!;
    bench.node(bench.owners[waiting.partition]).reply(waiting, ':1\r\n');
    bench.network.settle();
    expect(one.socket.take()).toBe(`${OK}:1\r\n${bulk('v')}${bulk('v')}`);
  });

  it('reads a client that it holds up within a bound', () => {
    const bench = benchWith(() => undefined);
    const client = bench.client();
    client.post('wait 1 0', 'get a');
    expect(client.socket.isPaused).toBe(false);
    client.post(['set', 'a', 'x'.repeat(BOUNDS.maxBlockedInputBytes)]);
    expect(client.socket.isPaused).toBe(true);
  });

  it('knows of no replica while a partition has no primary, and goes on when it has one', () => {
    const bench = benchWith(() => 1);
    const client = bench.client();
    const key = bench.keyIn(0);
    expect(client.call(`set ${key} v`)).toBe(OK);
    bench.owners[0] = '';
    bench.publishTable();
    expect(client.call('wait 1 60000')).toBe('');
    bench.move(0, 's2');
    bench.publishTable();
    bench.time.advance(300);
    bench.network.settle();
    expect(client.socket.take()).toBe(':1\r\n');
  });

  it('ends with its connection, and at once when the gateway stops', () => {
    const bench = benchWith(() => 0);
    const [gone, left] = [bench.client(), bench.client()];
    gone.call('wait 1 0');
    gone.close();
    expect(left.call('set a v', 'wait 1 0')).toBe(OK);
    let isStopped = false;
    bench.gateway.stop(() => (isStopped = true));
    bench.network.settle();
    expect(isStopped).toBe(false);
    bench.time.advance(50);
    bench.network.settle();
    expect(left.socket.take()).toBe(':0\r\n');
    expect(isStopped).toBe(true);
  });
});
