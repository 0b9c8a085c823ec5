// Reads pass through failovers and lost replies without a kept reply, because later writes wait for them.
import { FRAME_TYPES, OPERATION_FLAGS, OperationsReader } from '#libs/protocol/wire';
import { GATEWAY_DEFAULTS } from '../context/options.js';
import { bulk, coordinatorRig } from '../transactions/coordinator-rig.support.spec.js';

const LARGE = 'x'.repeat(2 ** 20);

function start(options = {}) {
  const rig = coordinatorRig({ store: { consistency: 'quorum' }, ...options });
  const { cluster } = rig;
  const client = cluster.client();
  const other = cluster.client('g2');
  const [key, far] = rig.keys;
  expect(other.call(`MSET ${key} 1 ${far} 2`)).toBe('+OK\r\n');
  /** The primary of `key` runs the commands, and none of its replies arrives. */
  const loseReplies = (...commands) => {
    const lost = `.re.g1.${rig.primaryOf(key)}.`;
    cluster.network.rule = ({ subject }) => (subject.includes(lost) ? 'drop' : 'deliver');
    client.post(...commands);
    cluster.advance(50);
    cluster.network.release();
  };
  const throughKill = (...commands) => {
    loseReplies(...commands);
    rig.cutOff(rig.primaryOf(key));
    cluster.advance(10_000);
    return client.socket.take();
  };
  /** Runs commands, and returns for each frame whether each of its operations has a ticket. */
  const ticketsOf = (...commands) => {
    const frames = [];
    const reader = new OperationsReader();
    cluster.network.rule = ({ payload }) => {
      if (payload[5] !== FRAME_TYPES.OPERATIONS) return 'deliver';
      frames.push([]);
      for (reader.open(payload); reader.advance();) frames.at(-1).push((reader.flags & OPERATION_FLAGS.ticketed) !== 0);
      return 'deliver';
    };
    client.call(...commands);
    cluster.advance(50);
    client.socket.take();
    return frames;
  };
  return { rig, client, other, key, far, loseReplies, throughKill, ticketsOf };
}

describe('a read before a write of its key passes through a kill', () => {
  it.each([false, true])('if it returns 1 MiB (the connection reads and writes in turn: %s)', (hasTickets) => {
    const { other, key, throughKill, ticketsOf } = start();
    if (hasTickets) ticketsOf(`GET ${key}`, `SET ${key} 1`);
    other.call(['SET', key, LARGE]);
    const replies = throughKill(`GET ${key}`, `SET ${key} new`, `GET ${key}`);
    expect(replies.replace(LARGE, 'large')).toBe(`$${LARGE.length}\r\nlarge\r\n+OK\r\n${bulk('new')}`);
  });

  it('if it is tracked, and its key is tracked afterwards', () => {
    const { rig, client, other, key, throughKill } = start();
    client.call('HELLO 3', 'CLIENT TRACKING ON NOLOOP');
    rig.cluster.advance(100);
    client.socket.take();
    const replies = throughKill(`GET ${key}`, `INCR ${key}`, `GET ${key}`);
    expect(replies.replaceAll('>2\r\n$10\r\ninvalidate\r\n_\r\n', '')).toBe(`${bulk(1)}:2\r\n${bulk(2)}`);
    other.call(`DEL ${key}`);
    rig.cluster.advance(100);
    expect(client.socket.take()).toContain(key);
  });

  it('if it is the first MGET of its connection', () => {
    const { rig, key, far, throughKill } = start({ partitionCount: 16 });
    const sameNode = Array.from({ length: 64 }, (_, i) => `k${i}`).find(
      (each) => rig.primaryOf(each) === rig.primaryOf(key) && rig.partitionOf(each) !== rig.partitionOf(key),
    );
    const replies = throughKill(`MGET ${key} ${sameNode} ${far}`, `INCR ${key}`);
    expect(replies).toBe(`*3\r\n${bulk(1)}${bulk(null)}${bulk(2)}:2\r\n`);
  });

  it.each([
    ['a transaction', (key) => ['MULTI', `INCR ${key}`, 'EXEC'], '+OK\r\n+QUEUED\r\n*1\r\n:2\r\n'],
    ['a script', (key) => [['EVAL', "return redis.call('INCR', KEYS[1])", '1', key]], ':2\r\n'],
    ['wrapped', (key) => [`CONSISTENCY QUORUM INCR ${key}`], ':2\r\n'],
    ['one of several keys', (key) => [`DEL absent ${key}`], ':1\r\n'],
    ['a flush', () => ['FLUSHDB'], '+OK\r\n'],
  ])('if the write is %s', (_, write, expected) => {
    const { key, throughKill } = start();
    expect(throughKill(`GET ${key}`, ...write(key))).toBe(bulk(1) + expected);
  });
});

it('a later read does not overtake one whose reply was lost', () => {
  const { rig, client, other, key, loseReplies } = start();
  loseReplies(`GET ${key}`);
  other.call(`INCR ${key}`);
  client.call(`GET ${key}`);
  other.call(`INCR ${key}`);
  rig.cluster.advance(10_000);
  const values = [...client.socket.take().matchAll(/^(\d)\r$/gm)].map(([, value]) => Number(value));
  expect(values).toHaveLength(2);
  expect(values).toEqual(values.toSorted((a, b) => a - b));
});

describe('tickets', () => {
  it('are not given to reads, and a write of another partition does not wait', () => {
    const { key, far, ticketsOf } = start();
    expect(ticketsOf(`GET ${key}`, `GET ${key}`, `SET ${far} 1`, `GET ${key}`)).toEqual([
      [false, false, false],
      [true],
    ]);
  });

  it('are given to the reads of a connection for as long as it reads and writes in turn', () => {
    const { key, ticketsOf } = start({ gateway: { hotReadBytes: 0 } });
    const pairs = Array.from({ length: 200 }, () => [`GET ${key}`, `SET ${key} 1`]).flat();
    expect(ticketsOf(...pairs)).toEqual([[false], Array(399).fill(true)]);
    ticketsOf(...Array(300).fill(`GET ${key}`));
    expect(ticketsOf(`GET ${key}`)).toEqual([[false]]);
  });
});

describe('a read that times out at a slow primary', () => {
  it.each([
    ['GET', 'GET'],
    ['GET', 'MGET'],
    ['MGET', 'GET'],
  ])('runs again, and so does a later one whose reply comes in time (%s, %s)', (...names) => {
    const { rig, client, other, key } = start({ partitionCount: 16 });
    const { cluster } = rig;
    const sameNode = Array.from({ length: 64 }, (_, i) => `k${i}`).find(
      (each) => rig.primaryOf(each) === rig.primaryOf(key) && rig.partitionOf(each) !== rig.partitionOf(key),
    );
    const slow = `.re.g1.${rig.primaryOf(key)}.`;
    cluster.network.rule = ({ subject }) => (subject.includes(slow) ? 'keep' : 'deliver');
    for (const name of names) {
      client.post(name === 'GET' ? `GET ${key}` : `MGET ${sameNode} ${key}`);
      cluster.advance(0.6 * GATEWAY_DEFAULTS.requestTimeoutMs);
    }
    client.post(`INCR ${key}`);
    other.call(`SET ${key} 5`);
    cluster.network.release();
    cluster.advance(200);
    const replies = names.map((name) => (name === 'GET' ? bulk(5) : `*2\r\n${bulk(null)}${bulk(5)}`));
    expect(client.socket.take()).toBe(`${replies.join('')}:6\r\n`);
  });
});
