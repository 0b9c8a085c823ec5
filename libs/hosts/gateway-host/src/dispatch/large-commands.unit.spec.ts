/** Commands with large values: they go from where they lie, in time of their own, and nobody waits behind them. */
import { BOUNDS } from '#libs/foundation/kernel';
import { encodeProgress } from '#libs/protocol/wire';
import { GatewayBench } from '../gateway-bench.support.spec.js';
import { Cluster, formed } from '../whole-stack.support.spec.js';

const LARGE = BOUNDS.largeBytes;

describe('a large command', () => {
  it('is followed by what its client has sent behind it', () => {
    const client = formed().client();
    const value = 'v'.repeat(LARGE);
    client.call(['set', 'k', 'old']);
    const replies = client.call(['set', 'k', value], ['strlen', 'k'], ['get', 'k'], ['set', 'k', 'new'], ['get', 'k']);
    expect(replies.slice(0, 30)).toBe(`+OK\r\n:${LARGE}\r\n$${LARGE}\r\nvvvvvvvv`.slice(0, 30));
    expect(replies.endsWith('v\r\n+OK\r\n$3\r\nnew\r\n')).toBe(true);
  });

  it('can have a consistency level', () => {
    const client = formed().client();
    const replies = client.call('set k 1', ['consistency', 'quorum', 'set', 'k', 'v'.repeat(LARGE)], 'strlen k');
    expect(replies).toBe(`+OK\r\n+OK\r\n:${LARGE}\r\n`);
  });

  it('is executed behind what its client has sent before it', () => {
    const client = formed().client();
    const value = 'v'.repeat(3 * 1024 * 1024);
    const before = ['{k}1', '{k}2', '{k}3', '{k}4'].map((key) => ['set', key, value]);
    expect(client.call(...before, ['set', 'k', '1'], ['set', 'k', 'v'.repeat(LARGE)])).toBe('+OK\r\n'.repeat(6));
    expect(client.call('strlen k')).toBe(`:${LARGE}\r\n`);
  });

  it('keeps its place where its client wants no replies, and others of its partition go on', () => {
    const bench = new GatewayBench({ nodes: ['s1'] });
    const node = bench.node();
    const [client, other] = [bench.client(), bench.client()];
    const large = ['set', 'k', 'v'.repeat(LARGE)];
    const answerNext = (): string[] => {
      const received = node.take();
      for (const operation of received) node.reply(operation, '+OK\r\n');
      bench.network.settle();
      return received.map(({ name }) => name);
    };
    client.call('client reply off', 'append k 1', large, large, 'append k 2', 'client reply on', 'strlen k');
    expect(answerNext()).toEqual(['append']);
    other.call('get k');
    expect(answerNext()).toEqual(['set', 'get']);
    expect(answerNext()).toEqual(['set']);
    expect(answerNext()).toEqual(['append', 'strlen']);
    expect(client.socket.take()).toBe('+OK\r\n+OK\r\n');
  });

  it('still runs if its client disconnects while it waits for earlier commands', () => {
    const cluster = formed();
    const client = cluster.client();
    client.post('set k 1', ['set', 'k', 'v'.repeat(LARGE)]);
    cluster.gateways.get('g1')!.sockets.onClose(client.session);
    cluster.network.settle();
    expect([cluster.client().call('strlen k'), client.session.isClosed]).toEqual([`:${LARGE}\r\n`, true]);
  });

  it('is sent once those before it have timed out', () => {
    const bench = new GatewayBench({ nodes: ['s1'] });
    const client = bench.client();
    client.call('set k 1', ['set', 'k', 'v'.repeat(LARGE)]);
    expect(bench.node().take()).toHaveLength(1);
    bench.time.advance(2_100);
    expect(bench.node().received.map(({ words }) => words[2].length)).toEqual([LARGE]);
    bench.node().reply(bench.node().take()[0], '+OK\r\n');
    bench.network.settle();
    expect(client.socket.take()).toMatch(/^-TIMEOUT [^\r]*\r\n\+OK\r\n$/);
  });

  it.each(['first', 'last'])('waits for its partition together with a small command, if it comes %s', (place) => {
    const bench = new GatewayBench({ nodes: ['s1'], maxHeldBytes: 1_000 });
    const node = bench.node();
    const values = place === 'first' ? ['v'.repeat(LARGE), 'v'] : ['v', 'v'.repeat(LARGE)];
    const clients = [bench.client(), bench.client(), bench.client()];
    node.answer = () => 'stale';
    const early = [...values, 'w'.repeat(LARGE)].map((value, nth) => clients[nth].call(['set', 'k', value]));
    expect(early).toEqual(['', '', expect.stringMatching(/^-BUSY/)]);
    node.answer = () => '+OK\r\n';
    bench.time.advance(200);
    expect(clients.map(({ socket }) => socket.take())).toEqual(['+OK\r\n', '+OK\r\n', '']);
  });

  it('with several keys can wait for its partition, and be sent again', () => {
    const bench = new GatewayBench({ nodes: ['s1'] });
    const node = bench.node();
    const client = bench.client();
    const answers = ['stale', '+OK\r\n', 'stale', '+OK\r\n'];
    node.answer = () => answers.shift();
    client.call('set {k}1 v');
    expect(client.call(['mset', '{k}1', 'v'.repeat(LARGE), '{k}2', 'w'])).toBe('');
    bench.time.advance(200);
    expect(client.socket.take()).toBe('+OK\r\n+OK\r\n');
    expect(node.received.map(({ name }) => name)).toEqual(['set', 'set', 'mset', 'mset']);
  });

  it('arrives in pieces of any size', () => {
    const cluster = formed();
    const { socket, session, call } = cluster.client();
    const gateway = cluster.gateways.get('g1')!;
    const bytes = Buffer.from(
      `*5\r\n$3\r\nSET\r\n$1\r\nk\r\n$${LARGE}\r\n${'w'.repeat(LARGE)}\r\n$2\r\nEX\r\n$2\r\n90\r\nGET k\r\nTTL k\r\n`,
    );
    for (let at = 0; at < bytes.length; at += 60_000) {
      gateway.sockets.onData(session, bytes.subarray(at, at + 60_000));
    }
    cluster.network.settle();
    const replies = socket.take();
    expect(replies.length).toBe(`+OK\r\n$${LARGE}\r\n\r\n:90\r\n`.length + LARGE);
    expect(replies.endsWith('w\r\n:90\r\n')).toBe(true);
    expect(call('strlen k')).toBe(`:${LARGE}\r\n`);
  });

  it('has the time that its bytes take at the slowest rate, and others the usual one', () => {
    const bench = new GatewayBench();
    bench.gateway.tune({ transferBytesPerSecond: LARGE / 4 });
    const [one, other] = [bench.client(), bench.client()];
    one.call(['set', 'k', 'v'.repeat(LARGE)]);
    other.call('get k');
    bench.time.advance(2_500);
    expect(other.socket.take()).toMatch(/^-TIMEOUT/);
    expect(one.socket.take()).toBe('');
    bench.time.advance(4_000);
    expect(one.socket.take()).toMatch(/^-TIMEOUT/);
  });

  it('also has the time of the large commands that are ahead of it', () => {
    const bench = new GatewayBench({ nodes: ['s1'] });
    bench.gateway.tune({ transferBytesPerSecond: LARGE / 4 });
    const [first, second] = [bench.client(), bench.client()];
    for (const client of [first, second]) client.call(['set', 'k', 'v'.repeat(LARGE)]);
    bench.time.advance(9_500);
    expect([first.socket.take(), second.socket.take()]).toEqual([expect.stringMatching(/^-TIMEOUT/), '']);
    bench.time.advance(1_000);
    expect(second.socket.take()).toMatch(/^-TIMEOUT/);
  });

  it('has more time while its node says that others go first, as long as four of the longest values take', () => {
    const bench = new GatewayBench();
    bench.gateway.tune({ transferBytesPerSecond: BOUNDS.maxValueBytes });
    const client = bench.client();
    let subject = '';
    bench.network.rule = ({ replyTo }) => {
      if (replyTo?.includes('.re.') === true) subject = replyTo;
      return 'deliver';
    };
    client.call(['set', 'k', 'v'.repeat(LARGE)]);
    bench.network.rule = () => 'deliver';
    const bus = bench.network.bus();
    const say = (): void => {
      bus.publish(subject.replace(/[^.]+$/, 'r'), encodeProgress());
      bench.network.settle();
    };
    for (let ms = 0; ms < 3_900; ms += 300) {
      say();
      bench.time.advance(300);
    }
    expect(client.socket.take()).toBe('');
    for (let ms = 0; ms < 2_400; ms += 300) {
      say();
      bench.time.advance(300);
    }
    expect(client.socket.take()).toMatch(/^-TIMEOUT/);
  });
});

it('replies to a slow, explained write whose record the store in the same process has overwritten', () => {
  const cluster = new Cluster({ nodes: 1, isStandalone: true, sharesCalls: true, maxPayloadBytes: 2 ** 29 });
  cluster.addGateway('g1', { mode: 'standalone', slowLogMicros: 0 });
  cluster.advance(2000);
  const { call } = cluster.client();
  expect(call(['explain', 'set', 'k', 'v'.repeat(LARGE + 1_000)])).toContain('OK');
  expect(call('slowlog get 10')).toMatch(/\$3\r\nset\r\n/i);
  expect(call('strlen k')).toBe(`:${LARGE + 1_000}\r\n`);
});
