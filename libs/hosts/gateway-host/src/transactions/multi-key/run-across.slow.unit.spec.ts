// Commands across partitions: their bounds, and the routes that use every partition.
import { mock } from 'node:test';
import { SpanningRequest } from '#libs/commands';
import { decodeReply } from '#libs/protocol/resp';
import { resp } from '../../blocking/blocking-rig.support.spec.js';
import { GATEWAY_DEFAULTS } from '../../index.js';
import { Cluster, formed, manyKeys } from '../../whole-stack.support.spec.js';

const TOO_LARGE = /^-ERR .*transactions\.max_bytes/;
let cluster: ReturnType<typeof formed>;
let client: ReturnType<typeof cluster.client>;
let limited: typeof client;

const text = (value): unknown =>
  Array.isArray(value) ? value.map(text) : value instanceof Uint8Array ? Buffer.from(value).toString() : value;
function exec(...commands: string[]) {
  client.call('MULTI', ...commands);
  return text(decodeReply(Buffer.from(client.call('EXEC'))));
}

beforeAll(() => {
  cluster = formed({ partitionCount: 64 });
  cluster.addGateway('g2', { transactions: { ...GATEWAY_DEFAULTS.transactions, maxBytes: 4096 } });
  cluster.advance(1000);
  [client, limited] = [cluster.client(), cluster.client('g2')];
});
beforeEach(() => client.call('FLUSHALL'));

describe('the limit on copied values', () => {
  const members = manyKeys(1000);

  it.each(['SUNIONSTORE b a', 'RENAME a b', 'SUNION b a', 'SORT a BY w* STORE {a}2'])(
    'fails %s, which changes nothing',
    (command) => {
      client.call(['SADD', 'a', ...members], 'SADD b 1');
      expect(limited.call(command)).toMatch(TOO_LARGE);
      expect(client.call('SCARD a', 'SMEMBERS b', 'DBSIZE')).toBe(`:1000\r\n${resp(['1'])}:2\r\n`);
    },
  );

  it('does not apply to the large side of an intersection or a difference', () => {
    client.call(['SADD', 'a', ...members], 'SADD b key:1 x');
    expect(limited.call('SINTER a b', 'SINTER b a', 'SDIFF b a')).toBe(resp(['key:1']).repeat(2) + resp(['x']));
  });

  it('does not apply to moves, pops and the page of a SORT', () => {
    client.call(['SADD', 'a', ...members], ['SADD', 'b', ...members], ['RPUSH', 'c', ...members], 'SET w_key:1 x');
    expect(limited.call('SMOVE a b key:1', 'SORT c BY nosort LIMIT 1 1 GET w_*')).toBe(`:1\r\n${resp(['x'])}`);
    expect(limited.call('LMOVE c d LEFT LEFT', 'LMPOP 2 e c LEFT')).toBe(resp('key:0') + resp(['c', ['key:1']]));
  });
});

describe('SORT with many GET patterns', () => {
  /** Counts the names of keys that the gateway routes. */
  let names;
  const gets = (count: number) => Array.from({ length: count }, (_, i) => ['GET', `w*->f${i}`]).flat();
  beforeEach(() => void (names = mock.method(SpanningRequest.prototype, 'partitionOf').mock));
  afterEach(() => names.restore());

  it('is refused before it builds a name if its result would be too large', () => {
    client.call(['RPUSH', 'a', ...manyKeys(1_500)]);
    expect(client.call(['SORT', 'a', 'ALPHA', ...gets(3_000)])).toMatch(/^-ERR the command would hold more than/);
    expect(names.callCount()).toBeLessThan(20);
  });

  it('builds each name once before it imports the keys', () => {
    client.call(['RPUSH', 'a', ...Array(50).fill('x')], 'HSET wx f0 v');
    expect(client.call(['SORT', 'a', 'ALPHA', ...gets(2)])).toBe(`*100\r\n${'$1\r\nv\r\n$-1\r\n'.repeat(50)}`);
    expect(names.callCount()).toBeLessThan(20);
  });
});

describe('a transaction', () => {
  const keys = manyKeys(40);
  beforeEach(() => client.call(['MSET', ...keys.flatMap((key) => [key, 'v'])]));

  it('counts, lists and flushes all partitions, including its own changes', () => {
    const [, size, listed, random, , after] = exec('SET new v', 'DBSIZE', 'KEYS *', 'RANDOMKEY', 'FLUSHDB', 'DBSIZE');
    expect([size, listed.toSorted(), after]).toEqual([41, [...keys, 'new'].toSorted(), 0]);
    expect(listed).toContain(random);
    expect(client.call('DBSIZE')).toBe(':0\r\n');
  });

  it.each([1, 7, 1000])('scans every key once with COUNT %i', (count) => {
    const pages: string[][] = [];
    let cursor = '0';
    do [[cursor, pages[pages.length]]] = exec(`SCAN ${cursor} COUNT ${count}`);
    while (cursor !== '0');
    expect(pages.flat().toSorted()).toEqual(keys.toSorted());
    expect(pages.length === 1).toBe(count === 1000);
  });

  it('scans its own changes', () => {
    const [, , [cursor, found]] = exec('FLUSHDB', 'MSET a 1 b 1 c 1 d 1', 'SCAN 0');
    expect([cursor, found.toSorted()]).toEqual(['0', ['a', 'b', 'c', 'd']]);
  });

  it('reports the errors of SCAN and SWAPDB', () => {
    expect(client.call('MULTI', 'SCAN x', 'EXEC')).toMatch(/\*1\r\n-ERR invalid cursor\r\n$/);
    expect(client.call('MULTI', 'SWAPDB 0 1', 'EXEC')).toMatch(/-ERR SWAPDB is not allowed in cluster mode/);
  });
});

describe('a command across partitions', () => {
  it('keeps its place in a pipeline', () => {
    expect(client.call('SET a 1', 'RENAME a b', 'INCR b', 'RENAME b c', 'MGET a b c')).toBe(
      '+OK\r\n+OK\r\n:2\r\n+OK\r\n*3\r\n$-1\r\n$-1\r\n$1\r\n2\r\n',
    );
  });

  it('serves a caller in the same process', () => {
    client.call('SET a 1');
    let reply = '';
    const command = Buffer.from(resp(['RENAME', 'a', 'b']));
    cluster.gateways
      .get('g1')!
      .execute(command, { store: 'default', database: 0 }, (bytes) => (reply = text(bytes) as string));
    cluster.network.settle();
    expect(reply + client.call('GET b')).toBe(`+OK\r\n${resp('1')}`);
  });

  it.each(['a', 'b'])('registers %s for a tracking client', (key) => {
    const reader = cluster.client();
    reader.call('HELLO 3', 'CLIENT TRACKING ON', 'SINTER a b');
    client.call(`SADD ${key} 1`);
    expect(reader.socket.take()).toBe(`>2\r\n${resp('invalidate')}${resp([key])}`);
    reader.call('CLIENT TRACKING OFF');
  });

  it('sets no pair of MSETNX if a storage node rejects one value as too long', () => {
    const small = new Cluster({ nodes: 0 });
    small.addStorage('s1', { maxValueBytes: 2048 });
    small.addGateway();
    small.advance(3000);
    const writer = small.client();
    expect(writer.call(['MSETNX', 'a', '1', 'b', 'x'.repeat(3000)], 'DBSIZE')).toMatch(/^-ERR.*\r\n:0\r\n$/);
  });
});

it('loses and duplicates no element while two gateways move them in opposite directions', () => {
  const elements = manyKeys(30);
  const movers = ['g1', 'g2', 'g1', 'g2'].map((gateway) => cluster.client(gateway));
  client.call(['RPUSH', 'a', ...elements.slice(0, 15)], ['RPUSH', 'b', ...elements.slice(15)]);
  for (const [nth, mover] of movers.entries())
    mover.post(...Array(5).fill(nth % 2 === 0 ? 'LMOVE a b LEFT RIGHT' : 'RPOPLPUSH b a'));
  cluster.advance(2000);
  for (const { socket } of movers) expect(socket.take()).toMatch(/^(\$\d\r\nkey:\d+\r\n){5}$/);
  const lists = exec('LRANGE a 0 -1', 'LRANGE b 0 -1');
  expect([lists[0].length, lists.flat().toSorted()]).toEqual([15, elements.toSorted()]);
});
