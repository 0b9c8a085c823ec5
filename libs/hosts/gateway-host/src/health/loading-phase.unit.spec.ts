import { encodeCommand } from '#libs/protocol/resp';
import { GatewayBench } from '../gateway-bench.support.spec.js';
import { Cluster, formed } from '../whole-stack.support.spec.js';

const LOADING = '-LOADING Redis is loading the dataset in memory\r\n';

describe('a gateway that starts', () => {
  it('replies LOADING until the storage nodes have started', () => {
    const cluster = new Cluster({ nodes: 0, expectedNodes: 3 });
    const gateway = cluster.addGateway();
    const { call } = cluster.client();
    expect(call('ping')).toBe(LOADING);
    cluster.advance(1_000);
    for (const command of ['ping', 'get k', 'set k v', 'dbsize', 'eval return 0']) expect(call(command)).toBe(LOADING);
    expect(call('multi', 'set k v', 'exec')).toMatch(/LOADING[^]*EXECABORT/);
    expect(call('info')).toContain('\r\nloading:1\r\n');
    for (const command of ['auth default x', 'hello', 'select 0']) expect(call(command)).not.toContain('LOADING');
    expect(gateway.ownFaults()).not.toEqual([]);

    for (const nodeId of ['s1', 's2', 's3']) cluster.addStorage(nodeId);
    for (let i = 0; i < 200 && call('ping') === LOADING; i++) cluster.advance(10);
    expect(gateway.unreadyReasons()).toEqual([]);
    expect(call('info')).toContain('\r\nloading:0\r\n');
    const { call: other, socket } = cluster.client();
    const atOnce = other('set k v');
    cluster.advance(1_000);
    expect(atOnce + socket.take()).toBe('+OK\r\n');
  });

  it('serves nothing but the setup of a connection until it knows the users', () => {
    const bench = new GatewayBench({ noTable: true, maxLoadingMs: 10_000 });
    bench.time.advance(15_000);
    const served = bench.gateway.commands
      .all()
      .filter(({ name, arity }) => {
        const words = name.split('|');
        while (words.length < Math.abs(arity)) words.push('0');
        return !/^-(?:LOADING|EXECABORT .*LOADING|ERR unknown subcommand|ERR wrong number)/.test(
          bench.client().call(words),
        );
      })
      .map(({ name }) => name);
    expect(served.toSorted().join(' ')).toBe(
      'auth client|setinfo client|setname hello info quit readonly reset select',
    );
    const fields = bench
      .client()
      .call('info everything')
      .match(/^\w+(?=:)/gm);
    expect(fields.filter((field) => !/_(?:version|mode)$/.test(field))).toEqual(['loading']);
  });

  it('does not call a login wrong before it knows the users, nor continue it as default', () => {
    const bench = new GatewayBench({ noTable: true, maxLoadingMs: 10_000 });
    for (const login of ['auth team pw', 'hello 3 auth team pw']) {
      const client = bench.client();
      expect([client.call(login), client.socket.isEnded]).toEqual([LOADING, true]);
    }
  });

  it('does so for at most 10 s after its first table', () => {
    const bench = new GatewayBench({ noTable: true, maxLoadingMs: 10_000 });
    const client = bench.client();
    bench.time.advance(15_000);
    bench.owners[0] = '';
    bench.publishTable();
    bench.answerAll(() => '+OK\r\n');
    bench.time.advance(9_900);
    bench.publishTable();
    expect(client.call('ping')).toBe(LOADING);
    bench.time.advance(200);
    expect(client.call('ping', ['set', bench.keyIn(1), 'v'])).toBe('+PONG\r\n+OK\r\n');
    expect(client.call(['get', bench.keyIn(0)])).toMatch(/^-CLUSTERDOWN/);
  });

  it('does not trust a table that lists a dead primary as up, and serves operators meanwhile', () => {
    const cluster = formed();
    cluster.cutOff('s1', true);
    const gateway = cluster.addGateway('g2');
    cluster.advance(600);
    expect(gateway.routing?.servingOf).not.toContain(-1);
    const { call } = cluster.client('g2');
    expect([call('ping'), gateway.ready]).toEqual([LOADING, false]);
    for (const command of ['cluster info', 'cluster_info', 'store info default'])
      expect(cluster.client('g2').call(command)).not.toContain('LOADING');
    cluster.cutOff('s1', false);
    cluster.advance(1_000);
    expect([call('ping'), gateway.ready]).toEqual(['+PONG\r\n', true]);
  });

  it('does not reply LOADING in a later outage', () => {
    const cluster = formed({ nodes: 1 });
    cluster.cutOff('s1', true);
    cluster.advance(6_000);
    expect(cluster.client().call('ping')).toBe('+PONG\r\n');
  });

  it('gives callers in its process their usual errors, and keeps injected ones', () => {
    const bench = new GatewayBench({ noTable: true, maxLoadingMs: 10_000 });
    const replies: string[] = [];
    bench.gateway.execute(encodeCommand(['get', 'k']), { store: 'default', database: 0 }, (reply) =>
      replies.push(Buffer.from(reply).toString()),
    );
    bench.network.settle();
    expect(replies).toEqual(['-CLUSTERDOWN The cluster is down\r\n']);
    bench.gateway.injectErrors(() => 'ERR no');
    expect(bench.client().call('ping', 'select 0')).toBe(`${LOADING}-ERR no\r\n`);
    bench.gateway.injectErrors(undefined);
    expect(bench.client().call('ping')).toBe(LOADING);
  });
});
