// One message cannot stall a node, however many patterns share literal text with its channel.
import { mock } from 'node:test';
import { NO_LONG_WORK } from '#libs/foundation/ports';
import { GlobSet } from '#libs/protocol/resp';
import { Cluster, formed } from '../whole-stack.support.spec.js';

const WORDS = Array.from({ length: 400 }, (_, i) => `w${100 + i}`);
const LONG = `news:${WORDS.join('')}`.padEnd(60_000, '.');
/** Only the last pattern matches a channel that ends with {@link LONG}. The others fail at once, which keeps the tests cheap. */
const COSTLY = [...WORDS.slice(0, -1).map((word) => `[xX]*${word}*`), `*${WORDS.at(-1)}*[.]`];
const isClosed = ({ socket }): boolean => socket.isDestroyed || socket.isEnded;

function start() {
  const cluster = formed({ nodes: 1 });
  cluster.addGateway('g2');
  cluster.advance(1_000);
  const subscribe = (patterns: string[], ...before: string[]) => {
    const client = cluster.client('g1');
    client.call('hello 3', ...before, ['psubscribe', ...patterns]);
    return client;
  };
  return { cluster, subscribe };
}

describe('a channel that is too costly to compare with all patterns', () => {
  it.each([
    ['PUBLISH', 'g1', ['publish', LONG, 'm']],
    ['another gateway', 'g2', ['publish', LONG, 'm']],
    ['a script', 'g2', ['eval', "return redis.call('publish', ARGV[1], 'm')", '1', 'k', LONG]],
    ['a keyspace notification', 'g2', ['set', LONG, 'v']],
  ])('closes the subscribers of the skipped patterns, and no others: %s', (source, gatewayId, command) => {
    const { cluster, subscribe } = start();
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('K$', buses[1]);
    // No pattern that is compared matches a script's message, which must still be relayed.
    const others = source === 'a script' ? [] : [subscribe(['*']), subscribe(['*news:*'])];
    const [costly, unrelated] = [subscribe(COSTLY), subscribe(['*sport*[xX]'])];
    expect(cluster.client(gatewayId).call(command)).toMatch(/^[:+]/);
    cluster.advance(100);
    expect([costly, unrelated, ...others].filter(isClosed)).toEqual([costly]);
    for (const { socket } of others) expect(socket.take()).toContain(LONG);
  });

  it('closes a publisher that is such a subscriber after its reply', () => {
    const client = start().subscribe(COSTLY);
    expect([client.call(['publish', LONG, 'm']), isClosed(client)]).toEqual([':0\r\n', true]);
  });

  it.each(['default', 'red'])('of the user %s closes no subscriber of other channels', (sender) => {
    const { cluster, subscribe } = start();
    for (const team of ['red', 'blue'])
      cluster
        .client()
        .call(`store create ${team}`, `acl setuser ${team} on >pw store=${team} &* +@all privatechannels`);
    const users = ['default', 'blue', 'red'];
    const clients = users.map((user) => subscribe(COSTLY, ...(user === 'default' ? [] : [`auth ${user} pw`])));
    clients[users.indexOf(sender)].call(['publish', LONG, 'm']);
    expect(clients.map(isClosed)).toEqual(users.map((user) => user === sender));
  });
});

it('stops copying a message for the patterns of a subscriber at its output limit', () => {
  const { cluster, subscribe } = start();
  const gateway = cluster.gateways.get('g1');
  gateway?.tune({ pubsubOutputLimit: { hardBytes: 100_000, softBytes: 0, softSeconds: 0 } });
  const [many, two] = [subscribe(WORDS.map((word) => `*${word}*`)), subscribe(['w*', '*9'])];
  expect(cluster.client('g1').call(['publish', WORDS.join(''), 'm'])).toBe(':402\r\n');
  expect(many.socket.take().length).toBeLessThan(102_000);
  expect([many, two].map(isClosed)).toEqual([true, false]);
  expect(two.socket.take().match(/pmessage/g)).toHaveLength(2);
  expect(gateway?.statistics.slowClientsClosed).toBe(1);
});

it('compares channels with patterns as declared work, so that many costly messages in one turn cause no failover', () => {
  const cluster = new Cluster({ nodes: 0, expectedNodes: 1 });
  let [depth, undeclared] = [0, 0];
  cluster.longWork = { ...NO_LONG_WORK, begin: () => depth++, end: () => depth-- };
  cluster.addStorage('s1');
  cluster.advance(1_000);
  for (const id of ['g1', 'g2']) cluster.addGateway(id);
  cluster.advance(1_000);
  const subscriber = cluster.client('g1');
  subscriber.call('psubscribe *news*');
  const { matching } = GlobSet.prototype;
  const spy = mock.method(
    GlobSet.prototype,
    'matching',
    function (this: GlobSet, ...text: [Uint8Array, number, number]) {
      if (depth === 0) undeclared++;
      return matching.apply(this, text);
    },
  );
  try {
    const publisher = cluster.client('g2');
    publisher.call('publish news m');
    publisher.call('multi', 'set k v', 'publish news m', 'exec');
    publisher.call(['eval', "return redis.call('publish', 'news', 'm')", '1', 'k']);
    publisher.call(['eval', "return redis.call('publish', 'news', 'm')", '0']);
    cluster.advance(100);
  } finally {
    spy.mock.restore();
  }
  expect(subscriber.socket.take().match(/pmessage/g)).toHaveLength(4);
  expect({ depth, undeclared }).toEqual({ depth: 0, undeclared: 0 });
});
