// Blocking commands through gateways and storage nodes, without faults.
import { NIL, resp, rig } from './blocking-rig.support.spec.js';

const entries = (key: string, ...ids: string[]): string => resp([[key, ids.map((id) => [id, ['f', 'v']])]]);
let shared: ReturnType<typeof rig>;
let writer: ReturnType<typeof shared.client>;

beforeAll(() => {
  shared = rig();
  writer = shared.client('g2');
});
afterEach(() => {
  shared.cluster.network.release();
  expect(shared.registrations()).toBe(0);
  expect(writer.call('FLUSHALL')).toBe('+OK\r\n');
});

describe('blocking pops', () => {
  const POPS = [
    ['BLPOP a q 0', 'RPUSH q 1 2', resp(['q', '1'])],
    ['BRPOP a q 0', 'RPUSH q 1 2', resp(['q', '2'])],
    ['BLMPOP 0 2 a q RIGHT COUNT 2', 'RPUSH q 1 2 3', resp(['q', ['3', '2']])],
    ['BLMPOP 0 2 a q LEFT COUNT 2', 'RPUSH q 1 2 3', resp(['q', ['1', '2']])],
    ['BZPOPMIN a q 0', 'ZADD q -inf x 2 y', resp(['q', 'x', '-inf'])],
    ['BZPOPMAX a q 0', 'ZADD q 1 x 2.5 y', resp(['q', 'y', '2.5'])],
    ['BZMPOP 0 2 a q MIN COUNT 5', 'ZADD q 1 x', resp(['q', [['x', '1']]])],
  ];

  it.each([
    ...POPS,
    ['BLMOVE q {q}2 LEFT LEFT 0', 'RPUSH q 1 2', resp('1')],
    ['BRPOPLPUSH q {q}2 0', 'RPUSH q 1 2', resp('2')],
  ])('%s replies at once or after a write', (pop, push, reply) => {
    const waiter = shared.blocked('g1', pop);
    writer.call(push);
    expect(waiter.take()).toBe(reply);
    writer.call('DEL q', push);
    expect(waiter.call(pop)).toBe(reply);
  });

  it.each(POPS.flatMap(([pop, push]) => [2, 3].map((version) => [pop, version, push])))(
    '%s over RESP%i puts back what it took for a client that has left',
    (pop, version, push) => {
      const read = push.startsWith('Z') ? 'ZRANGE q 0 -1 WITHSCORES' : 'LRANGE q 0 -1';
      writer.call(push);
      const whole = writer.call(read);
      const waiter = shared.client();
      waiter.call(`HELLO ${version}`);
      writer.call('DEL q');
      waiter.call(pop);
      shared.intercept('.re.g1.', 'keep');
      writer.call(push);
      // The reply to the probe of the first key.
      shared.deliverKept();
      expect(writer.call(read)).not.toBe(whole);
      waiter.close();
      shared.cluster.network.release();
      expect(writer.call(read)).toBe(whole);
    },
  );

  it.each([
    ['BLPOP q x', 'ERR timeout is not a float or out of range'],
    ['BZPOPMIN q -1', 'ERR timeout is negative'],
    ['BRPOP q 1e100', 'ERR timeout is out of range'],
    ['BLMPOP x 0 q LEFT', 'ERR numkeys should be greater than 0'],
    ['BZMPOP x 1 q MIN', 'ERR timeout is not a float or out of range'],
    ['BLMOVE q q UP LEFT 0', 'ERR syntax error'],
    ['XREAD BLOCK 0 STREAMS q x', 'ERR Invalid stream ID specified as stream command argument'],
    ['CLIENT UNBLOCK 1 NOW', 'ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR'],
    ['CLIENT UNBLOCK x', 'ERR value is not an integer or out of range'],
  ])('rejects %s', (command, error) => {
    expect(writer.call(command, 'PING')).toBe(`-${error}\r\n+PONG\r\n`);
  });

  it('prefers the keys in the order of the request, across partitions', () => {
    expect(shared.partitionOf('a')).not.toBe(shared.partitionOf('q'));
    writer.call('RPUSH a 1', 'RPUSH q 2');
    const pop = 'BLPOP none q a 0.001';
    expect(writer.call(pop, pop)).toBe(resp(['q', '2']) + resp(['a', '1']));
  });

  it('probes many keys without taking, and pops from the first that has an element', () => {
    const keys = Array.from({ length: 20 }, (_, i) => `q${i}`);
    writer.call('RPUSH q7 x y', 'RPUSH q15 z', 'SET q19 text');
    expect(shared.client().call(['BLPOP', ...keys, '0'])).toBe(resp(['q7', 'x']));
    expect(writer.call('LLEN q7', 'LLEN q15', 'DEL q7 q15')).toBe(':1\r\n:1\r\n:2\r\n');
    expect(shared.client().call(['BLPOP', ...keys, '0'])).toMatch(/^-WRONGTYPE/);
    shared.cluster.advance(100);
  });

  it('takes from one key when several get elements, and passes the other hint on', () => {
    const [both, second] = [shared.blocked('g1', 'BLPOP a q q 0'), shared.blocked('g2', 'BLPOP q 0')];
    writer.call('RPUSH a 1', 'RPUSH q 2');
    expect(both.take() + second.take()).toBe(resp(['a', '1']) + resp(['q', '2']));
  });

  it('serves the clients of all gateways in order of arrival, ahead of a newcomer', () => {
    const waiters = ['g2', 'g1', 'g1', 'g2'].map((gateway) => shared.blocked(gateway, 'BLPOP q 0'));
    waiters[1].close();
    expect(writer.call('RPUSH q 1 2 3 4', 'BLPOP q 0')).toBe(`:4\r\n${resp(['q', '4'])}`);
    expect(waiters.map(({ take }) => take())).toEqual([resp(['q', '1']), '', resp(['q', '2']), resp(['q', '3'])]);
  });

  it('lets a newcomer take from a backlog without waiting for its turn', () => {
    const waiter = shared.blocked('g1', 'BLPOP q 0');
    shared.intercept('.hint.', 'keep');
    expect(writer.call(`RPUSH q${' x'.repeat(20)}`, 'BLPOP q 0')).toBe(`:20\r\n${resp(['q', 'x'])}`);
    shared.cluster.network.release();
    expect(waiter.take()).toBe(resp(['q', 'x']));
  });

  it('times out, holds back the pipeline until then, and is not slow', () => {
    writer.call('SLOWLOG RESET');
    const waiter = shared.blocked('g1', 'BLPOP q 0.5', 'SET after 1');
    shared.cluster.advance(450);
    expect(waiter.take() + writer.call('EXISTS after')).toBe(':0\r\n');
    shared.cluster.advance(100);
    expect(waiter.take()).toBe(`${NIL}+OK\r\n`);
    expect(writer.call('SLOWLOG LEN')).toBe(':0\r\n');
    expect(writer.call('INFO commandstats')).not.toMatch(/cmdstat_blpop:calls=\d+,usec=[1-9]/);
  });

  it('fails on a key of another type at once, but keeps waiting when one appears later', () => {
    const waiter = shared.blocked('g1', 'BLPOP q 0');
    const member = shared.blocked('g1', 'BZPOPMIN q 0');
    expect(writer.call('SET q x', 'BLPOP a q 0')).toMatch(/^\+OK\r\n-WRONGTYPE/);
    writer.call('DEL q', 'ZADD q 1 m');
    expect([waiter.take(), member.take()]).toEqual(['', resp(['q', 'm', '1'])]);
    writer.call('RPUSH q 1');
    expect(waiter.take()).toBe(resp(['q', '1']));
  });

  it.each([
    ['RENAME', ['RPUSH {q}s 1', 'RENAME {q}s q']],
    ['COPY of a large list', [`RPUSH {q}s 1${' 0123456789'.repeat(900)}`, 'COPY {q}s q']],
    ['RENAME of a large list', [`RPUSH {q}s 1${' 0123456789'.repeat(900)}`, 'RENAME {q}s q']],
    ['MOVE', ['SELECT 1', 'RPUSH q 1', 'MOVE q 0', 'SELECT 0']],
    ['SORT', ['SADD {q}s 1', 'SORT {q}s STORE q']],
    ['BLMOVE', ['RPUSH {q}s 1', 'BLMOVE {q}s q LEFT LEFT 0']],
  ])('is woken by %s', (_name, commands) => {
    const waiter = shared.blocked('g1', 'BLPOP q 0');
    writer.call('SELECT 2', 'RPUSH q other', 'SELECT 0', ...commands);
    expect(waiter.take()).toBe(resp(['q', '1']));
  });

  it('is woken by RESTORE and ZUNIONSTORE', () => {
    const waiters = [shared.blocked('g1', 'BZPOPMIN q 0'), shared.blocked('g1', 'BZPOPMIN {s}2 0')];
    writer.call('ZADD s 1 m');
    const payload = Buffer.from(
      writer
        .call('DUMP s')
        .replace(/^\$\d+\r\n/, '')
        .slice(0, -2),
      'latin1',
    );
    writer.call(['RESTORE', 'q', '0', payload as never], 'ZUNIONSTORE {s}2 1 s');
    expect(waiters.map(({ take }) => take())).toEqual([resp(['q', 'm', '1']), resp(['{s}2', 'm', '1'])]);
  });

  it('is woken by SWAPDB on a standalone server', () => {
    const { cluster, blocked, client } = rig({ nodes: 1 });
    cluster.addGateway('alone', { mode: 'standalone' });
    cluster.advance(1000);
    const waiter = blocked('alone', 'BLPOP q 0');
    client('alone').call('SELECT 1', 'RPUSH q 1', 'SWAPDB 0 1');
    expect(waiter.take()).toBe(resp(['q', '1']));
  });

  it('serves a half-closed client only if an element is there at once', () => {
    writer.call('RPUSH q 1');
    const client = shared.client();
    client.post('BLPOP q 0', 'BLPOP q 0', 'SET after 1');
    shared.cluster.gateways.get('g1')!.sockets.onEnd!(client.session);
    expect(client.call()).toBe(resp(['q', '1']));
    expect(client.session.isClosing).toBe(true);
    expect(writer.call('RPUSH q 2', 'EXISTS after')).toBe(':1\r\n:0\r\n');
    expect(writer.call('LLEN q')).toBe(':1\r\n');
  });

  it('ends when the user loses the right to it', () => {
    const admin = (command: string): void => {
      writer.post(command);
      shared.cluster.advance(300);
      expect(writer.take()).toBe('+OK\r\n');
    };
    admin('ACL SETUSER worker on >pw +@all ~q');
    const waiter = shared.client();
    expect(waiter.call('AUTH worker pw', 'BLPOP a 0', 'BLPOP q 0')).toMatch(/^\+OK\r\n-NOPERM[^\n]*\n$/);
    admin('ACL SETUSER worker resetkeys');
    expect(waiter.take()).toMatch(/^-NOPERM/);
  });
});

describe('blocking stream reads', () => {
  it('gives every reader the entries after the id that $ had when it blocked', () => {
    writer.call('XADD s 1-1 f v');
    const readers = ['g1', 'g2'].map((gateway) => shared.blocked(gateway, 'XREAD BLOCK 0 STREAMS {s}2 s $ $'));
    const later = shared.blocked('g1', 'XREAD BLOCK 0 STREAMS s 5');
    writer.call('XADD s 2-1 f v', 'XADD s 3-1 f v');
    expect(readers.map(({ take }) => take())).toEqual([entries('s', '2-1', '3-1'), entries('s', '2-1', '3-1')]);
    writer.call('SET s x', 'DEL s');
    expect(later.take()).toBe('');
    writer.call('XADD s 6-1 f v');
    expect(later.take()).toBe(entries('s', '6-1'));
  });

  it('delivers each entry to the longest-waiting consumer of each group', () => {
    writer.call('XGROUP CREATE s g $ MKSTREAM', 'XGROUP CREATE s h $');
    const consumers = ['g a', 'g b', 'h c'].map((who) =>
      shared.blocked('g1', `XREADGROUP GROUP ${who} BLOCK 0 STREAMS s >`),
    );
    writer.call('XADD s 1-1 f v');
    expect(consumers.map(({ take }) => take())).toEqual([entries('s', '1-1'), '', entries('s', '1-1')]);
    writer.call('XGROUP SETID s g 0');
    expect(consumers[1].take()).toBe(entries('s', '1-1'));
    expect(writer.call('XREADGROUP GROUP g z BLOCK 0 STREAMS s 0')).toBe(entries('s'));
  });

  it.each([
    ['DEL s', 'NOGROUP'],
    ['XGROUP DESTROY s g', 'NOGROUP'],
    ['FLUSHALL', 'NOGROUP'],
    ['PEXPIRE s 10', 'NOGROUP'],
    ['SET s x', 'WRONGTYPE'],
  ])('ends XREADGROUP after %s', (command, error) => {
    writer.call('XGROUP CREATE s g $ MKSTREAM');
    const consumers = ['a', 'b'].map((name) => shared.blocked('g1', `XREADGROUP GROUP g ${name} BLOCK 0 STREAMS s >`));
    writer.call(command);
    shared.cluster.advance(command.startsWith('PEXPIRE') ? 1500 : 0);
    for (const { take } of consumers) expect(take()).toMatch(new RegExp(`^-${error}`));
  });
});

describe('CLIENT UNBLOCK', () => {
  const UNBLOCKED = '-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n';

  it.each([
    ['BLPOP a q 0', '', NIL],
    ['BZPOPMIN q 0', ' ERROR', UNBLOCKED],
    ['XREAD BLOCK 0 STREAMS s $', ' TIMEOUT', NIL],
    ['WAIT 5 0', '', ':0\r\n'],
    ['WAIT 5 0', ' ERROR', UNBLOCKED],
  ])('ends %s, which INFO and CLIENT LIST show', (command, reason, reply) => {
    const waiter = shared.blocked('g2', command);
    const { id } = waiter.session;
    expect(writer.call('INFO clients')).toContain('blocked_clients:1\r');
    expect(writer.call(`CLIENT LIST ID ${id}`)).toContain(' flags=b ');
    expect(writer.call(`CLIENT UNBLOCK ${id}${reason}`)).toBe(':1\r\n');
    shared.cluster.advance(50);
    expect(waiter.take()).toBe(reply);
    expect(writer.call(`CLIENT UNBLOCK ${id}`)).toBe(':0\r\n');
    expect(writer.call('INFO clients')).toContain('blocked_clients:0\r');
  });

  it('ends a read of a change feed', () => {
    const { blocked, client, cluster } = rig({ nodes: 1 }, 'CHANGES keys');
    const reader = blocked('g1', 'XREAD BLOCK 0 STREAMS __changes__:jobs $');
    expect(client().call(`CLIENT UNBLOCK ${reader.session.id} ERROR`)).toBe(':1\r\n');
    cluster.advance(1100);
    expect(reader.take()).toBe(UNBLOCKED);
  });
});
