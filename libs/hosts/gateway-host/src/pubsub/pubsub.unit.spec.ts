import { BOUNDS } from '#libs/foundation/kernel';
import { FRAME_TYPES, writeFrameHeader } from '#libs/protocol/wire';
import { Cluster, formed } from '../whole-stack.support.spec.js';

/** RESP without its lengths, as one line. */
function plain(text: string): string {
  return text
    .replace(/[$*>]\d+\r\n/g, '')
    .replaceAll('\r\n', ' ')
    .trim();
}

function twoGateways(): Cluster {
  const cluster = formed({ nodes: 1 });
  cluster.addGateway('g2');
  cluster.advance(1_000);
  return cluster;
}

describe('channels', () => {
  // Celery awaits no confirmation. It subscribes to a result, and then checks on another connection whether that exists.
  it('are subscribed at once, although earlier changes of the connection await their confirmations', () => {
    const cluster = twoGateways();
    const [subscriber, publisher] = [cluster.client('g1'), cluster.client('g1')];
    const earlier = Array.from({ length: 100 }, (_, i) => [`subscribe task${i}`, `unsubscribe task${i}`]).flat();
    subscriber.post(...earlier, 'subscribe result');
    expect(publisher.call('publish result done')).toBe(':1\r\n');
    const confirmations = earlier.map((command, i) => `${command} :${1 - (i % 2)}`).join(' ');
    expect(plain(subscriber.socket.take())).toBe(`${confirmations} subscribe result :1 message result done`);
  });

  it('deliver messages to subscribers of all gateways, and count them all', () => {
    const cluster = twoGateways();
    const [here, there, publisher] = [cluster.client('g1'), cluster.client('g2'), cluster.client('g1')];
    expect(plain(here.call('subscribe news'))).toBe('subscribe news :1');
    expect(plain(there.call('psubscribe n*', 'subscribe news'))).toBe('psubscribe n* :1 subscribe news :2');
    expect(publisher.call('publish news hello', 'publish other x')).toBe(':3\r\n:0\r\n');
    expect(plain(here.socket.take())).toBe('message news hello');
    expect(plain(there.socket.take())).toBe('message news hello pmessage n* news hello');
    expect(there.call('unsubscribe', 'punsubscribe')).not.toBe('');
    expect(publisher.call('publish news again')).toBe(':1\r\n');
    expect(there.socket.take()).toBe('');
  });

  it('send the messages of a turn as one frame, and none to gateways without listeners', () => {
    const cluster = twoGateways();
    const [listener, publisher] = [cluster.client('g2'), cluster.client('g1')];
    const received: string[] = [];
    cluster.network.rule = ({ subject }) => (subject.includes('.ps.') && received.push(subject), 'deliver');
    publisher.call('publish a 1');
    listener.call('ssubscribe {user}1');
    received.length = 0;
    publisher.call(...Array.from({ length: 50 }, (_, i) => `spublish {user}1 ${i}`));
    expect(received).toHaveLength(1);
    expect(plain(listener.socket.take())).toMatch(/^smessage \{user\}1 0 smessage \{user\}1 1 .* 49$/);
  });

  it('allow a subscribed RESP2 client only a few commands, so that messages differ from replies', () => {
    const client = formed({ nodes: 1 }).client();
    expect(plain(client.call('get a', 'subscribe c', 'get a', 'ping', 'ping hi', 'reset', 'get a'))).toBe(
      '$-1 subscribe c :1 ' +
        "-ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context " +
        'pong  pong hi +RESET $-1',
    );
  });

  it('push messages to RESP3 clients, which may do everything else meanwhile', () => {
    const client = formed({ nodes: 1 }).client();
    client.call('hello 3');
    expect(client.call('subscribe c', 'set k v', 'publish c hi', 'get k')).toBe(
      '>3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n+OK\r\n>3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$2\r\nhi\r\n:1\r\n$1\r\nv\r\n',
    );
    expect(client.call('client reply off', 'subscribe d', 'publish d x', 'client reply on')).toBe(
      '>3\r\n$9\r\nsubscribe\r\n$1\r\nd\r\n:2\r\n>3\r\n$7\r\nmessage\r\n$1\r\nd\r\n$1\r\nx\r\n+OK\r\n',
    );
    expect(client.call('client list')).toContain('flags=P db=0 sub=2 psub=0 ssub=0');
    expect(client.call('info stats')).toContain('pubsub_channels:2\r\npubsub_patterns:0\r\npubsubshard_channels:0');
  });

  it('deliver a message after the earlier commands of its publisher in the same pipeline', () => {
    const cluster = twoGateways();
    const [listener, publisher] = [cluster.client('g2'), cluster.client('g1')];
    listener.call('subscribe changed');
    cluster.network.rule = ({ subject }) => (subject.includes('.op.') ? 'keep' : 'deliver');
    expect(publisher.call('set k v', 'publish changed k', 'publish changed k2')).toBe('');
    expect(listener.socket.take()).toBe('');
    cluster.network.rule = () => 'deliver';
    cluster.network.release();
    cluster.network.settle();
    expect(publisher.socket.take()).toBe('+OK\r\n:1\r\n:1\r\n');
    expect(plain(listener.socket.take())).toBe('message changed k message changed k2');
  });

  it('publish for a client that disconnects before its turn, and stop reading it while much is queued', () => {
    const cluster = twoGateways();
    const [listener, publisher] = [cluster.client('g2'), cluster.client('g1')];
    listener.call('subscribe c');
    cluster.network.rule = ({ subject }) => (subject.includes('.op.') ? 'keep' : 'deliver');
    publisher.call('set k v', ...Array.from({ length: 9 }, () => ['publish', 'c', 'x'.repeat(900_000)]));
    expect(publisher.socket.isPaused).toBe(true);
    const gateway = cluster.gateways.get('g1')!;
    gateway.sockets.onClose(publisher.session);
    cluster.network.settle();
    expect(listener.socket.take().match(/message/g)).toHaveLength(5);
  });

  it('confirm a subscription only once no message can be missed, and send nothing before that', () => {
    const cluster = twoGateways();
    const [listener, publisher] = [cluster.client('g2'), cluster.client('g1')];
    cluster.network.rule = ({ subject }) => (subject.includes('.ps.') ? 'keep' : 'deliver');
    expect(listener.call('subscribe c')).toBe('');
    const neighbour = cluster.client('g2');
    neighbour.call('publish c early');
    expect(listener.socket.take()).toBe('');
    cluster.network.rule = () => 'deliver';
    cluster.network.release();
    cluster.network.settle();
    publisher.call('publish c late');
    expect(plain(listener.socket.take())).toBe('subscribe c :1 message c early message c late');
  });

  it('reply to a subscriber even if the bus confirms nothing', () => {
    const cluster = twoGateways();
    cluster.network.rule = ({ subject }) => (subject.includes('.ps.') ? 'drop' : 'deliver');
    const client = cluster.client();
    expect(client.call('subscribe c')).toBe('');
    cluster.advance(1_100);
    expect(plain(client.socket.take())).toBe('subscribe c :1');
  });

  it('forget clients that have disconnected', () => {
    const cluster = twoGateways();
    const client = cluster.client();
    client.call('subscribe c', 'psubscribe p*', 'ssubscribe s');
    const [asking, gateway] = [cluster.client(), cluster.gateways.get('g1')!];
    expect(plain(asking.call('pubsub channels', 'pubsub numsub c d', 'pubsub numpat', 'pubsub shardchannels'))).toBe(
      'c c :1 d :0 :1 s',
    );
    expect(asking.call('client kill type pubsub')).toBe(':1\r\n');
    expect(client.socket.isDestroyed).toBe(true);
    expect(asking.call('pubsub channels', 'pubsub numpat', 'publish c x')).toBe('*0\r\n:0\r\n:0\r\n');
    expect(gateway.statistics.connectionsOpen).toBe(1);
  });

  it('refuse names and messages that are too long, and too many subscriptions', () => {
    const client = formed({ nodes: 1 }).client();
    client.call('hello 3');
    const [long, longPattern] = ['c'.repeat(BOUNDS.maxChannelBytes + 1), '*'.repeat(BOUNDS.maxWildcardBytes + 1)];
    expect(client.call(['subscribe', 'ok', long])).toBe('-ERR channel exceeds 66560 bytes\r\n');
    expect(client.call(['psubscribe', longPattern])).toBe('-ERR pattern exceeds 1024 bytes from its first * or [\r\n');
    expect(client.call(['psubscribe', long])).toBe('-ERR pattern exceeds 66560 bytes\r\n');
    expect(client.call(['publish', long, 'x'])).toBe('-ERR channel exceeds 66560 bytes\r\n');
    expect(client.call(['publish', 'c', 'x'.repeat(1_000_000)])).toBe(':0\r\n');
    const patterns = Array.from({ length: BOUNDS.maxChannelPatterns + 1 }, (_, i) => `p${i}`);
    expect(client.call(['psubscribe', ...patterns])).toMatch(
      /^-ERR clients of a gateway may listen to 262144 different/,
    );
    const names = Array.from({ length: BOUNDS.maxClientSubscriptions + 1 }, (_, i) => `c${i}`);
    expect(client.call(['subscribe', ...names])).toMatch(/^-ERR a client may listen to 524288/);
    expect(client.call('client info')).toContain('sub=0 psub=0');
  });

  it('refuse patterns that every message would be compared with, once those of all clients cost too much', () => {
    const cluster = formed({ nodes: 1 });
    const [first, second] = [cluster.client(), cluster.client()];
    const costly = (name: string) => Array.from({ length: 100 }, (_, i) => `*[${name}][${100 + i}]`);
    for (const client of [first, second]) client.call('hello 3');
    expect(first.call(['psubscribe', ...costly('a')])).toMatch(/:100\r\n$/);
    expect(second.call(['psubscribe', ...costly('b')])).toMatch(
      /^-ERR too many patterns on this gateway have no literal/,
    );
    expect(second.call('client info')).toContain('psub=0');
    expect(second.call(['psubscribe', ...costly('a'), 'news.*'])).toMatch(/:101\r\n$/);
    for (const client of [first, second]) client.call('punsubscribe');
    expect(second.call(['psubscribe', ...costly('b')])).toMatch(/:100\r\n$/);
  });

  it('close the connection of a listener that does not read', () => {
    const cluster = formed({ nodes: 1 });
    const [slow, publisher] = [cluster.client(), cluster.client()];
    slow.call('subscribe c');
    slow.socket.queuedBytes = BOUNDS.maxSubscriberOutputBytes + 1;
    expect(publisher.call('publish c x')).toBe(':1\r\n');
    expect(slow.socket.isDestroyed).toBe(true);
    expect(publisher.call('publish c x')).toBe(':0\r\n');
  });

  it.each([
    ['pubsubOutputLimit', 0, 200, 257],
    ['pubsubOutputLimit', 1_024, 1_000, 1_025],
    ['pubsubOutputLimit', 2, 1, 3],
    ['normalOutputLimit', 2, 1, 3],
  ])('follow a %s of %i MiB', (option, hardMib, keptMib, closedMib) => {
    const cluster = formed({ nodes: 1 });
    const slow = cluster.client();
    if (option === 'pubsubOutputLimit') slow.call('subscribe c');
    cluster.gateways.get('g1')?.tune({ [option]: { hardBytes: hardMib * 2 ** 20, softBytes: 0, softSeconds: 0 } });
    const isClosedAt = (mib: number) => {
      slow.socket.queuedBytes = mib * 2 ** 20;
      cluster.client().call('publish c x');
      slow.call('ping');
      return slow.socket.isDestroyed;
    };
    expect([isClosedAt(keptMib), isClosedAt(closedMib)]).toEqual([false, true]);
  });

  it('close a listener that stays above the soft limit, and keep one that catches up', () => {
    const cluster = formed({ nodes: 1 });
    cluster.gateways.get('g1')?.tune({ pubsubOutputLimit: { hardBytes: 0, softBytes: 1_000, softSeconds: 2 } });
    const listeners = [cluster.client(), cluster.client()];
    for (const { call } of listeners) call('subscribe c');
    for (const caughtUp of [[1], [1], []]) {
      for (const { socket } of listeners) socket.queuedBytes = 2_000;
      cluster.client().call('publish c x');
      cluster.advance(1_200);
      for (const index of caughtUp) listeners[index].socket.queuedBytes = 0;
      cluster.advance(200);
    }
    expect(listeners.map(({ socket }) => socket.isDestroyed)).toEqual([true, false]);
  });

  it('reject malformed messages from the bus', () => {
    const cluster = formed({ nodes: 1 });
    const client = cluster.client();
    client.call('subscribe c');
    const bus = cluster.network.bus();
    const [frame] = cluster.network.payloadsOf('hc.t.v1.ps.all');
    const cut = Uint8Array.of(...frame, 1, 2, 3);
    writeFrameHeader(cut, FRAME_TYPES.PUBLICATIONS, cut.length);
    cut[10] ^= 1;
    for (const payload of [new Uint8Array(0), frame.slice(1), cut]) bus.publish('hc.t.v1.ps.all', payload);
    cluster.network.settle();
    expect(cluster.gateways.get('g1')!.statistics.malformedFrames).toBe(3);
    expect(client.socket.take()).toBe('');
  });

  it('work in standalone mode, and send nothing over the bus', () => {
    const cluster = new Cluster({ nodes: 1 });
    cluster.addGateway('g1', { mode: 'standalone' });
    cluster.advance(2_000);
    const [listener, publisher] = [cluster.client(), cluster.client()];
    listener.call('subscribe c');
    const before = cluster.network.published.filter(({ subject }) => subject.includes('.ps.')).length;
    expect(publisher.call('publish c x')).toBe(':1\r\n');
    expect(plain(listener.socket.take())).toBe('message c x');
    expect(cluster.network.published.filter(({ subject }) => subject.includes('.ps.'))).toHaveLength(before);
  });

  it('do not pass a gateway that reaches only a cluster other than its configured one', () => {
    const cluster = twoGateways();
    const stranger = cluster.addGateway('g3', { clusterId: 'f'.repeat(32) });
    cluster.advance(3_000);
    const [here, there] = [cluster.client('g1'), cluster.client('g3')];
    here.call('subscribe c');
    expect(there.call('subscribe c')).toMatch(/^-LOADING/);
    expect(cluster.client('g3').call('publish c theirs')).toMatch(/^-LOADING/);
    expect(cluster.client('g1').call('publish c ours')).toBe(':1\r\n');
    expect([here, there].map(({ socket }) => plain(socket.take()))).toEqual(['message c ours', '']);
    expect(cluster.client('g3').call('set k v')).toMatch(/^-LOADING/);
    expect(stranger.unreadyReasons().join()).toMatch(/^no cluster table yet, but those of another cluster/);
  });
});
