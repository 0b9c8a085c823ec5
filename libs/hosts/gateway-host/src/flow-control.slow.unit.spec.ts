import { mock } from 'node:test';
import { ReplyWriter } from '#libs/protocol/resp';
import { FRAME_TYPES, readFrameType, RepliesReader, REPLY_STATUS } from '#libs/protocol/wire';
import type { BusMessage } from '#libs/foundation/ports';
import { bulk } from './gateway-bench.support.spec.js';
import type { GatewayHost, GatewayOptions } from './index.js';
import { Cluster } from './whole-stack.support.spec.js';
import { WAITS } from './sessions/schedule.js';

const MIB = 1024 * 1024;
const VALUE = 'v'.repeat(100_000);
const OVER_LIMIT = '-ERR the reply exceeds limits.max_client_output_bytes\r\n';

type Client = ReturnType<Cluster['client']>;

function setUp(options: Partial<GatewayOptions> = {}, nodes = 3) {
  const cluster = new Cluster({ nodes });
  const gateway: GatewayHost = cluster.addGateway('g1', options);
  cluster.advance(2000);
  const other = cluster.client();
  expect(other.call(['set', 'big', VALUE])).toBe('+OK\r\n');

  /** A client that takes replies only in `read`. It keeps the first bytes of each long one. */
  const slowClient = () => {
    const client = cluster.client();
    const pieces: string[] = [];
    client.socket.write = (buffer, length) => {
      const bytes = buffer.subarray(0, length);
      client.socket.queuedBytes += bytes.length;
      pieces.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1').replaceAll(VALUE, 'V'));
      cluster.network.published.length = 0;
      return true;
    };
    return { ...client, text: () => pieces.join('') };
  };
  const read = ({ socket, session }: Client): void => {
    socket.queuedBytes = 0;
    gateway.sockets.onDrain(session);
    cluster.advance(30);
  };
  /** Returns the most bytes that were queued at once. */
  const readAll = (client: Client): number => {
    let most = 0;
    for (let round = 0; round < 500 && !(gateway.isIdle(client.session) && round > 0); round++) {
      most = Math.max(most, client.session.queuedReplyBytes);
      read(client);
    }
    return most;
  };
  return { cluster, gateway, other, slowClient, read, readAll };
}

const BIG = `$${VALUE.length}\r\nV\r\n`;
const times = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const gets = (count: number): string[] => times(count, () => 'get big');

function hasDeferral({ payload }: BusMessage): boolean {
  if (payload.length < 10 || payload[0] !== 0x48 || readFrameType(payload) !== FRAME_TYPES.REPLIES) return false;
  const reader = new RepliesReader();
  reader.open(payload);
  while (reader.advance()) if (reader.status === REPLY_STATUS.deferred) return true;
  return false;
}

describe('a client that does not read', () => {
  it.each(['get big', 'getex big', 'getrange big 0 -1', 'mget big big'])('holds few replies to %s', (command) => {
    const { cluster, other, slowClient } = setUp();
    const client = slowClient();
    client.post(...times(10_000, () => command));
    cluster.advance(3000);
    expect(client.socket.isDestroyed).toBe(false);
    expect(client.session.queuedReplyBytes).toBeLessThan(10 * MIB);
    expect(other.call('get big', 'ping')).toBe(`${bulk(VALUE)}+PONG\r\n`);
  });

  it('is disconnected once its replies are bound to exceed the limit, and its writes are executed', () => {
    const { cluster, gateway, other, slowClient } = setUp();
    const client = slowClient();
    client.post(...gets(10_000), 'incr {big}n');
    cluster.advance(8000);
    expect(client.socket.isDestroyed).toBe(true);
    expect(client.socket.queuedBytes).toBeLessThan(64 * MIB);
    expect(gateway.statistics.slowClientsClosed).toBe(1);
    expect(other.call('get {big}n')).toBe(bulk('1'));
  });

  it.each([
    [150, false],
    [250, true],
  ])('with %i replies pending and a limit of 20 MiB is disconnected: %s', (count, isDestroyed) => {
    const { cluster, slowClient } = setUp({ maxClientOutputBytes: 20 * MIB });
    const client = slowClient();
    client.post(...gets(count));
    cluster.advance(10_000);
    expect(client.socket.isDestroyed).toBe(isDestroyed);
    expect(client.text() === BIG.repeat(count)).toBe(!isDestroyed);
  });

  it('is disconnected sooner while many of them fill the gateway, and short replies still pass', () => {
    const { cluster, other, slowClient, read } = setUp();
    const clients = times(3, slowClient);
    for (const client of clients) {
      client.socket.queuedBytes = 50 * MIB;
      client.post('ping');
    }
    cluster.advance(100);
    other.post('get big');
    cluster.advance(100);
    expect(other.socket.take()).toBe('');
    expect(cluster.client().call('set small 1', 'get small')).toBe(`+OK\r\n${bulk('1')}`);
    for (let i = 0; i < 31; i++) {
      clients[0].socket.queuedBytes--;
      cluster.advance(100);
    }
    expect(clients.map(({ socket }) => socket.isDestroyed)).toEqual([false, true, false]);
    read(clients[0]);
    expect(other.socket.take()).toBe(bulk(VALUE));
  });

  it('is read ahead up to a bound, and its commands run when it reads', () => {
    const { cluster, slowClient, readAll } = setUp({ maxClientOutputBytes: 4 * MIB, pauseClientOutputBytes: 50_000 });
    const client = slowClient();
    client.call('get big');
    let sent = 0;
    for (; !client.socket.isPaused && sent < 1000; sent++) client.post(['set', 'k', 'x'.repeat(5000)], 'incr n');
    cluster.advance(100);
    expect(client.session.queuedRequestBytes / MIB).toBeCloseTo(1, 1);
    readAll(client);
    expect(client.text()).toBe(BIG + times(sent, (i) => `+OK\r\n:${i + 1}\r\n`).join(''));
    expect(client.socket.isPaused).toBe(false);
  });
});

describe('a client that reads', () => {
  const keys = ['a', 'b', 'c', 'd', 'e'];
  const mixed = (count: number) => ({
    commands: times(count, (i) => [`incr {${keys[i % 5]}}n`, `get {${keys[i % 5]}}big`, 'mget a b c']).flat(),
    replies: times(count, (i) => `:${Math.floor(i / 5) + 1}\r\n${BIG}*3\r\n$-1\r\n$-1\r\n$-1\r\n`).join(''),
  });
  const setUpMixed = (options?: Partial<GatewayOptions>) => {
    const rig = setUp(options);
    for (const key of keys) rig.other.call(['set', `{${key}}big`, VALUE]);
    return rig;
  };

  it('gets replies beyond its limit in order, and each write runs once', () => {
    const { cluster, slowClient, readAll } = setUpMixed({ maxClientOutputBytes: 40 * MIB });
    const client = slowClient();
    const { commands, replies } = mixed(600);
    client.post(...commands);
    cluster.advance(3000);
    expect(readAll(client)).toBeLessThan(30 * MIB);
    expect(client.text()).toBe(replies);
  });

  it('keeps its order while partitions move', () => {
    const { cluster, slowClient, read, readAll } = setUpMixed();
    const client = slowClient();
    const { commands, replies } = mixed(600);
    client.post(...commands);
    cluster.advance(50);
    cluster.addStorage('s4');
    for (let i = 0; i < 4; i++) {
      cluster.advance(400);
      read(client);
    }
    readAll(client);
    expect(cluster.shares[3]).toBeGreaterThan(0);
    expect(client.text()).toBe(replies);
  });

  it('keeps its order when a later write is rejected before the deferral of an earlier one arrives', () => {
    const { cluster, other, slowClient, readAll } = setUp({}, 1);
    const client = slowClient();
    cluster.network.rule = (message) => (hasDeferral(message) ? 'keep' : 'deliver');
    client.call(...gets(60), 'set k first');
    cluster.network.rule = ({ subject }) => (subject.includes('.op.') ? 'no-responders' : 'deliver');
    client.socket.queuedBytes = 0;
    client.call('set k second');
    cluster.advance(50);
    cluster.network.release();
    readAll(client);
    expect(client.text()).toBe(`${BIG.repeat(60)}+OK\r\n+OK\r\n`);
    expect(other.call('get k')).toBe(bulk('second'));
  });

  it.each(['CONSISTENCY quorum', 'REPLICA-STALENESS-MS 500'])(
    'gets all replies from a replicated store with %s',
    (option) => {
      const { cluster, other, slowClient, readAll } = setUp();
      other.post(`STORE CREATE copied REPLICAS 3 ${option}`);
      cluster.advance(1500);
      expect(other.call('select copied', ['set', 'big', VALUE])).toBe('+OK\r\n'.repeat(3));
      cluster.advance(1000);
      const client = slowClient();
      client.post('select copied', ...gets(400), 'set big small', 'get big');
      cluster.advance(100);
      expect(readAll(client)).toBeLessThan(20 * MIB);
      expect(client.text()).toBe(`+OK\r\n${BIG.repeat(400)}+OK\r\n${bulk('small')}`);
    },
  );

  it('waits for its deferred writes in WAIT', () => {
    const { cluster, slowClient, readAll } = setUp();
    const client = slowClient();
    client.post(...gets(200), 'set {big}k v', 'wait 0 100');
    cluster.advance(500);
    expect(client.session.schedule.waitsFor(WAITS.replies)).toBe(true);
    readAll(client);
    expect(client.text()).toMatch(/V\r\n\+OK\r\n:\d\r\n$/);
  });

  it('is served although receipts are lost', () => {
    const { cluster, slowClient, readAll } = setUp();
    const isReceipt = ({ payload }: BusMessage): boolean => payload.length === 14 && payload[5] === FRAME_TYPES.RECEIPT;
    cluster.network.rule = (message) => (isReceipt(message) ? 'drop' : 'deliver');
    const client = slowClient();
    client.post(...gets(400));
    readAll(client);
    expect(client.text()).toBe(BIG.repeat(400));
  });
});

describe('commands that the gateway answers itself', () => {
  it.each(['on', 'off'])('leave turns to other clients, with CLIENT REPLY %s', (mode) => {
    const { cluster, gateway, other } = setUp({}, 1);
    const client = cluster.client();
    client.post(`client reply ${mode}`, ...times(40, () => 'command docs'), 'client reply on', 'echo last');
    other.post('ping');
    cluster.network.time.runTurn();
    expect(other.socket.take()).toBe('+PONG\r\n');
    expect(client.session.totalCommands).toBeLessThan(20);
    cluster.network.settle();
    expect(client.socket.take().endsWith(bulk('last'))).toBe(true);
    expect(gateway.isIdle(client.session)).toBe(true);
  });

  it('wait in bounded numbers for data from other members', () => {
    const { cluster } = setUp({}, 1);
    const client = cluster.client();
    client.post(...times(600, () => 'info keyspace'));
    expect(client.session.totalCommands).toBeLessThanOrEqual(256);
    cluster.advance(200);
    expect(client.socket.take().match(/# Keyspace/g)).toHaveLength(600);
  });

  it('stop at the output limit of a client that does not read', () => {
    const { cluster, slowClient } = setUp({ maxClientOutputBytes: 2 * MIB, pauseClientOutputBytes: MIB }, 1);
    const client = slowClient();
    client.post(...times(200, () => 'command docs'));
    // A sweep can run before the turn's flush. It must not take the replies written so far for progress of the client.
    expect(client.session.output.takenBytes).toBe(0);
    cluster.advance(8000);
    expect(client.socket.isDestroyed).toBe(true);
    expect(client.socket.queuedBytes).toBeLessThan(3 * MIB);
  });
});

describe('huge replies', () => {
  const MEDIUM = 'm'.repeat(3 * MIB);
  const mget = (...keys: string[]): string[] => ['mget', ...keys.flatMap((key) => times(6, () => key))];

  /** Each huge reply counts as 240 MiB in the client's socket, which keeps the replies of these tests short. */
  function setUpHuge(nodes: number, keys: readonly string[]) {
    const rig = setUp({}, nodes);
    for (const key of keys) rig.other.call(['set', key, MEDIUM]);
    const served: Client[] = [];
    const hugeClient = (): Client => {
      const client = rig.cluster.client();
      client.socket.write = (buffer, length = buffer.length) => {
        if (length > 16 * MIB) served.push(client);
        client.socket.queuedBytes += length > 16 * MIB ? 240 * MIB : length;
        rig.cluster.network.published.length = 0;
        return false;
      };
      return client;
    };
    return { ...rig, served, hugeClient };
  }

  it.each([1, 3])('from %i nodes are built one at a time, and reach a client that reads', (nodes) => {
    const keys = ['a', 'b', 'c'];
    const { cluster, other, read, served, hugeClient } = setUpHuge(nodes, keys);
    const clients = keys.map(hugeClient);
    clients.forEach((client, i) => client.post(mget(keys[i])));
    cluster.advance(1000);
    expect(served).toHaveLength(1);
    expect(other.call('get big')).toBe(bulk(VALUE));
    read(served[0]);
    cluster.advance(1000);
    expect(served).toHaveLength(2);
    cluster.advance(2500);
    expect(served.map(({ socket }) => socket.isDestroyed)).toEqual([false, true, false]);
  });

  it('are completed for one client at a time when their parts come from several nodes', () => {
    const keys = ['a', 'b', 'c'];
    const { cluster, read, served, hugeClient } = setUpHuge(3, keys);
    for (const client of times(2, hugeClient)) client.post(mget(...keys));
    cluster.advance(1000);
    expect(served).toHaveLength(1);
    read(served[0]);
    cluster.advance(1000);
    expect(served).toHaveLength(2);
  });

  it.each(['', 'CONSISTENCY quorum', 'REPLICA-STALENESS-MS 500'])('keep their content and order: %s', (option) => {
    const { cluster, other } = setUp();
    const large = 'l'.repeat(6 * MIB);
    other.post(`STORE CREATE s REPLICAS 3 ${option}`.trim());
    cluster.advance(1500);
    other.post('select s', ['set', '{k}large', large], 'set {k}small 1');
    cluster.advance(1000);
    other.socket.take();
    other.post('mget {k}small {k}large {k}none {k}large {k}small {k}large {k}small', 'del {k}large');
    cluster.advance(1000);
    const [one, value] = [bulk('1'), bulk(large)];
    expect(other.socket.take() === `*7\r\n${one}${value}$-1\r\n${value}${one}${value}${one}:1\r\n`).toBe(true);
  });
});

describe('one reply above the limit', () => {
  it('is refused at the storage node, and the connection ends after the replies so far', () => {
    const { cluster, other } = setUp();
    const client = cluster.client();
    cluster.network.published.length = 0;
    expect(client.call('incr n', ['mget', ...times(30_000, () => 'big')], 'incr n')).toBe(`:1\r\n${OVER_LIMIT}:2\r\n`);
    expect(client.socket.isEnded).toBe(true);
    expect(cluster.network.published.length).toBeLessThan(20);
    expect(other.call('get big')).toBe(bulk(VALUE));
  });

  it('is refused if only the sum of its parts exceeds the limit', () => {
    const { cluster, other } = setUp({ maxClientOutputBytes: MIB });
    const keys = times(12, (i) => `key${i}`);
    for (const key of keys) other.call(['set', key, VALUE]);
    expect(cluster.client().call(['mget', ...keys])).toBe(OVER_LIMIT);
  });

  it('is refused for KEYS too', () => {
    const { cluster, other } = setUp({ maxClientOutputBytes: MIB }, 1);
    for (let i = 0; i < 50; i++) other.call(['set', `${i}${'k'.repeat(60_000)}`, 'v']);
    expect(cluster.client().call('keys *')).toBe(OVER_LIMIT);
    expect(other.call('keys big')).toBe(`*1\r\n${bulk('big')}`);
  });
});

it.each([
  [['sadd', 'k', VALUE], 'srandmember k -1000'],
  [['zadd', 'k', '1', VALUE], 'zrandmember k -1000'],
  [['hset', 'k', 'f', VALUE], 'hrandfield k -1000 withvalues'],
])('refuses a sample that repeats a large element before it builds the reply: %#', (fill, read) => {
  const { other } = setUp({ maxClientOutputBytes: 10 * MIB }, 1);
  other.call(fill);
  const bulks = mock.method(ReplyWriter.prototype, 'bulk').mock;
  const outcome = [other.call(read), bulks.callCount()];
  bulks.restore();
  expect(outcome).toEqual([OVER_LIMIT, 0]);
});

it('ends the reply of a stream write that repeats a large entry at the output limit', () => {
  const { cluster, other } = setUp({ maxClientOutputBytes: MIB }, 1);
  other.call(['xadd', 's', '1-1', 'f', VALUE], 'xgroup create s g 0', 'xreadgroup group g c streams s >');
  cluster.network.published.length = 0;
  expect(other.call(['xclaim', 's', 'g', 'c', '0', ...Array(100).fill('1-1')])).toBe(OVER_LIMIT);
  expect(cluster.network.published.reduce((sum, { payload }) => sum + payload.length, 0)).toBeLessThan(MIB);
});

it.each([
  [['rpush', 'k', ...times(11, () => VALUE)], 'lpop k 11', 'llen k', 11],
  [['sadd', 'k', ...times(11, (i) => `${i}${VALUE}`)], 'spop k 11', 'scard k', 11],
  [
    ['zadd', 'k', ...times(11, (i) => `${i}${VALUE}`).flatMap((member) => ['1', member])],
    'zpopmin k 11',
    'zcard k',
    11,
  ],
  [['hset', 'k', 'f', VALUE], `hgetex k px 1 fields 11${' f'.repeat(11)}`, 'hlen k', 1],
])('a write whose reply is just above the output limit changes nothing: %#', (fill, write, count, size) => {
  const { cluster, other } = setUp({ maxClientOutputBytes: MIB }, 1);
  other.call(fill);
  expect(cluster.client().call(write)).toBe(OVER_LIMIT);
  cluster.advance(10);
  expect(other.call(count)).toBe(`:${size}\r\n`);
});
