import { encodeCommand } from '#libs/protocol/resp';
import { resp, rig } from '../blocking/blocking-rig.support.spec.js';
import { formed, manyKeys } from '../whole-stack.support.spec.js';

const OK = '+OK\r\n';
const NULL = '_\r\n';
const ALL = '>2\r\n$10\r\ninvalidate\r\n_\r\n';
const invalidation = (...keys: string[]): string => `>2\r\n$10\r\ninvalidate\r\n${resp(keys)}`;

/** A cluster with a tracking client at g1 and a writer at g2. */
function tracked(mode = '', options = {}, store = '') {
  const bench = rig({ nodes: 2, partitionCount: 4, ...options }, store);
  const track = (words = mode) => {
    const client = bench.client('g1');
    client.call('HELLO 3');
    expect(client.call(`CLIENT TRACKING ON ${words}`.trim())).toBe(OK);
    return client;
  };
  const info = (field: string): number => Number(new RegExp(`${field}:(\\d+)`).exec(bench.client().call('INFO'))![1]);
  /** Delivers the messages that `intercept` has held back. */
  const deliver = (): void => {
    bench.cluster.network.rule = () => 'deliver';
    bench.cluster.network.release();
    bench.cluster.network.settle();
  };
  return { ...bench, track, info, deliver, reader: track(), writer: bench.client('g2') };
}

describe('a tracking client', () => {
  it('is notified once of each key that it has read, whichever node and gateway change it', () => {
    const { cluster, reader, writer, track, info } = tracked('', { nodes: 3 }, 'REPLICAS 3');
    const other = track();
    const keys = manyKeys(20);
    reader.call(['MGET', ...keys]);
    other.call('GET key:0');
    expect(['clients', 'total_keys', 'total_items'].map((name) => info(`tracking_${name}`))).toEqual([2, 20, 21]);
    for (const key of [...keys, 'unread']) writer.call(`SET ${key} 1`, `SET ${key} 2`);
    cluster.advance(1500);
    expect(reader.take()).toBe(keys.map((key) => invalidation(key)).join(''));
    expect(other.take()).toBe(invalidation('key:0'));
    expect(info('tracking_total_keys')).toBe(0);
  });

  it('is notified of expiry, field expiry, changes of large values and SWAPDB', () => {
    const cluster = formed({ nodes: 1 });
    cluster.addGateway('alone', { mode: 'standalone' });
    cluster.advance(1000);
    const [reader, writer] = [cluster.client('alone'), cluster.client('alone')];
    reader.call('HELLO 3', 'CLIENT TRACKING ON');
    writer.call('SET k v PX 500', 'HSET h f v g w', 'HPEXPIRE h 1500 FIELDS 1 f');
    reader.call('GET k', 'HGETALL h');
    for (const key of ['k', 'h']) {
      cluster.advance(1000);
      expect(reader.socket.take()).toBe(invalidation(key));
    }
    writer.call(['SADD', 'large', ...manyKeys(2000)], ['SET', 'long', 'x'.repeat(100_000)]);
    for (const [key, change] of [
      ['large', 'SREM large key:1'],
      ['copy', 'COPY large copy'],
      ['long', 'SETRANGE long 5 y'],
      ['h', 'SWAPDB 0 1'],
    ]) {
      reader.call(`EXISTS ${key}`);
      writer.call(change);
      expect([change, reader.socket.take()]).toEqual([change, invalidation(key)]);
    }
  });

  it('is notified of evictions that its own writes cause, even with NOLOOP', () => {
    const { reader } = tracked('BCAST NOLOOP', { nodes: 1 }, 'MAXMEMORY 4mb POLICY sieve');
    const output = manyKeys(200).map((key) => reader.call(['SET', key, 'x'.repeat(32_000)]));
    const invalidated = output.join('').match(/key:\d+/g) ?? [];
    expect(invalidated.length).toBeGreaterThan(50);
    expect(reader.call(['EXISTS', ...invalidated])).toBe(':0\r\n');
    expect(reader.call('DBSIZE')).toBe(`:${200 - invalidated.length}\r\n`);
  });

  it('is notified of a flush or drop of the stores that it uses, and no others', () => {
    const { cluster, reader, writer } = tracked('', {}, 'REPLICAS 1');
    const elsewhere = cluster.client('g2');
    reader.call('GET k');
    elsewhere.call('SET k v', 'FLUSHDB');
    expect(reader.take()).toBe('');
    writer.call('SET other v', 'FLUSHDB');
    expect(reader.take()).toBe(ALL);
    reader.call('GET k', 'SELECT 0');
    elsewhere.call('STORE DROP jobs');
    cluster.advance(100);
    expect(reader.take()).toBe(ALL);
  });

  it('is tracked by commands that are large, wrapped or sent again', () => {
    const { cluster, reader, writer, intercept } = tracked('OPTIN');
    reader.call('DBSIZE');
    reader.call('CLIENT CACHING YES', ['HMGET', 'h', 'x'.repeat(2 ** 21)]);
    reader.call('CLIENT CACHING YES', 'CONSISTENCY QUORUM GET k');
    intercept('.op.', 'drop');
    reader.call('CLIENT CACHING YES', ['MGET', ...manyKeys(20)]);
    intercept('nothing', 'drop');
    cluster.cutOff('g1', true);
    cluster.cutOff('g1', false);
    cluster.advance(100);
    expect(reader.take()).toBe(`*20\r\n${NULL.repeat(20)}`);
    for (const key of ['h', 'k', ...manyKeys(20)]) {
      writer.call(`SET ${key} v`);
      expect(reader.take()).toBe(invalidation(key));
    }
  });

  it.each(['REPLICAS 3 CONSISTENCY one REPLICA-STALENESS-MS 5000', 'FILTER on NEAR-FILTER-STALENESS-MS 5000'])(
    'reads from the primary in a store with %s',
    (store) => {
      const { cluster, reader, writer } = tracked('', { nodes: 3 }, store);
      for (const key of manyKeys(40)) {
        reader.call(`GET ${key}`);
        cluster.advance(25);
      }
      for (const key of manyKeys(40)) writer.call(`SET ${key} v`);
      cluster.advance(10);
      expect(reader.take()).toBe(
        manyKeys(40)
          .map((key) => invalidation(key))
          .join(''),
      );
    },
  );

  it('is notified of a write from the path that REST uses, but not of keys that it has only listed', () => {
    const { cluster, reader, writer } = tracked();
    writer.call('SET listed v');
    expect(reader.call('SCAN 0 COUNT 100', 'GET k')).toBe(resp(['0', ['listed']]) + NULL);
    const write = encodeCommand(['MSET', 'k', 'v', 'listed', 'w']);
    cluster.gateways.get('g2')!.execute(write, { store: 'default', database: 0 }, () => undefined);
    cluster.network.settle();
    expect(reader.take()).toBe(invalidation('k'));
  });

  it('appears in CLIENT INFO, and leaves nothing behind', () => {
    const { client, reader, track, info } = tracked();
    const target = client();
    const broadcast = track(`BCAST PREFIX a PREFIX b REDIRECT ${target.session.id}`);
    expect(reader.call('GET k', 'CLIENT INFO')).toMatch(/ flags=t .* redir=0 /);
    target.close();
    client().call('SET a 1');
    expect(broadcast.call('CLIENT INFO')).toMatch(new RegExp(` flags=tRB .* redir=${target.session.id} `));
    expect(info('tracking_total_prefixes')).toBe(2);
    broadcast.close();
    reader.call('RESET');
    expect(['clients', 'total_keys', 'total_prefixes'].map((name) => info(`tracking_${name}`))).toEqual([0, 0, 0]);
  });
});

describe('the order of an invalidation', () => {
  it.each(['', 'BCAST'])('follows the delayed reply of the read that it concerns %s', (mode) => {
    const { reader, writer, intercept, deliver } = tracked(mode);
    reader.call('GET other');
    intercept('.re.g1.', 'keep');
    reader.call('GET k');
    writer.call('SET k v', 'SET other v');
    expect(reader.take()).toBe(invalidation('other'));
    deliver();
    expect(reader.take()).toBe(NULL + invalidation('k'));
  });

  it('follows a reply that waits for an earlier one', () => {
    const { reader, writer, intercept, deliver, primaryOf } = tracked();
    const slow = manyKeys(20).find((key) => primaryOf(key) !== primaryOf('k'))!;
    intercept(`.re.g1.${primaryOf(slow)}`, 'keep');
    reader.call(`GET ${slow}`, 'GET k');
    writer.call('SET k v', 'FLUSHDB');
    expect(reader.take()).toBe('');
    deliver();
    expect(reader.take()).toBe(NULL + NULL + ALL);
  });

  it('follows a reply that precedes a command without a reply', () => {
    const { reader, writer, intercept, deliver } = tracked();
    intercept('.re.g1.', 'keep');
    reader.call('GET k', 'CLIENT REPLY SKIP', 'GET k');
    writer.call('SET k v');
    deliver();
    expect(reader.take()).toBe(NULL + invalidation('k'));
  });

  it('does not wait for a blocking command', () => {
    const { reader, writer } = tracked();
    reader.call('GET k', 'BLPOP list 0');
    writer.call('SET k v');
    expect(reader.take()).toBe(invalidation('k'));
  });

  it('respects the order of reads and writes within one frame', () => {
    const { reader, writer } = tracked();
    expect(reader.call('SET k 1', 'GET k')).toBe(OK + resp('1'));
    expect(reader.call('SET k 2', 'GET k')).toBe(OK + resp('2') + invalidation('k'));
    writer.call('SET k 3');
    expect(reader.take()).toBe(invalidation('k'));
  });

  it('replaces too many waiting messages with one for all keys', () => {
    const { reader, writer, intercept, deliver } = tracked('BCAST', { nodes: 1 });
    intercept('.re.g1.', 'keep');
    reader.call('DBSIZE');
    for (const key of manyKeys(18)) writer.call(['SET', key.padEnd(60_000, 'x'), 'v']);
    deliver();
    expect(reader.take()).toBe(`:0\r\n${ALL}`);
  });
});

describe('tracking across partitions', () => {
  const KEYS = manyKeys(6);
  const EACH = KEYS.map((key) => invalidation(key));
  const messagesIn = (text: string): string[] => text.split(/(?=>2)/).toSorted();

  it.each([
    ['a transaction', ['MULTI', ...KEYS.map((key) => `SCARD ${key}`), 'EXEC']],
    ['a script', [['EVAL', 'for i = 0, 5 do redis.call("SCARD", "key:" .. i) end', '0']]],
    ['a command', [['SUNION', ...KEYS]]],
  ])('registers the reads of %s, and reports the writes of a transaction', (_name, commands) => {
    const { reader, writer, track } = tracked('OPTIN');
    for (const key of KEYS) writer.call(`SADD ${key} a`);
    const broadcast = track('BCAST');
    expect(reader.call('CLIENT CACHING YES', ...commands)).not.toMatch(/invalidate|^-/m);
    expect(broadcast.take()).toBe('');
    writer.call('MULTI', ...KEYS.map((key) => `SADD ${key} b`), 'EXEC');
    expect(messagesIn(reader.take())).toEqual(EACH);
    expect(
      broadcast
        .take()
        .match(/key:\d/g)
        ?.toSorted(),
    ).toEqual(KEYS);
  });

  it('reports own writes together with the reply, unless NOLOOP is set', () => {
    const { cluster, reader, track } = tracked();
    const quiet = track('NOLOOP');
    const writes = ['MULTI', ...KEYS.map((key) => `SET ${key} v`), 'EXEC'];
    const replies = `${OK}${'+QUEUED\r\n'.repeat(6)}*6\r\n${OK.repeat(6)}`;
    reader.call(['MGET', ...KEYS]);
    expect(messagesIn(reader.call(...writes))).toEqual([replies, ...EACH]);
    quiet.call(['MGET', ...KEYS]);
    expect(quiet.call(...writes)).toBe(replies);
    cluster.advance(300);
    expect(quiet.take()).toBe('');
  });

  it('reports no change that is undone, and misses none after it', () => {
    const { reader, writer, track } = tracked();
    const other = track();
    reader.call('MGET {a}1 {a}2');
    const script = 'redis.call("SET", KEYS[1], "v") redis.call("GET", KEYS[1]) while true do end';
    expect(other.call(['EVAL', script, '1', '{a}1'], 'SET {a}2 v')).toMatch(/^-.*\r\n\+OK\r\n$/);
    expect(reader.take()).toBe(invalidation('{a}2'));
    writer.call('SET {a}1 w');
    expect(reader.take()).toBe(invalidation('{a}1'));
  });

  it('holds an invalidation until after the reply of a script, whose keys are not known', () => {
    const { reader, writer, intercept, deliver } = tracked('', { nodes: 1 });
    intercept('.re.g1.', 'keep');
    reader.call(['EVAL', 'return redis.call("GET", "{a}2")', '1', '{a}1']);
    writer.call('SET {a}2 v');
    deliver();
    expect(reader.take()).toBe(NULL + invalidation('{a}2'));
  });
});

describe('all keys are invalidated', () => {
  it('when the last frame of invalidations is lost, but only for clients that have read', () => {
    const { cluster, reader, writer, intercept, track } = tracked();
    const idle = track();
    reader.call('GET k');
    intercept('.inv.', 'drop');
    writer.call('SET k v');
    intercept('nothing', 'drop');
    expect(reader.take()).toBe('');
    cluster.advance(300);
    expect([reader.take(), idle.take()]).toEqual([ALL, '']);
  });

  it('again and again while a primary is silent, and after it has forgotten the gateway', () => {
    const { cluster, reader, writer, intercept, primaryOf } = tracked();
    intercept(`.track.${primaryOf('k')}`, 'drop');
    for (let second = 0; second < 8; second++) {
      reader.call('GET k');
      cluster.advance(1400);
      expect(reader.take()).toBe(ALL);
    }
    reader.call('GET k');
    intercept('nothing', 'drop');
    cluster.advance(300);
    expect(reader.take()).toBe(ALL);
    reader.call('GET k');
    writer.call('SET k v');
    expect(reader.take()).toBe(invalidation('k'));
  });

  it('when a partition gets another primary', () => {
    const { cluster, reader, writer, primaryOf } = tracked();
    const before = manyKeys(40).map(primaryOf);
    reader.call(['MGET', ...manyKeys(40)]);
    cluster.addStorage('s3');
    cluster.advance(4000);
    const moved = manyKeys(40).find((key, i) => primaryOf(key) !== before[i])!;
    expect(reader.take()).toBe(ALL);
    reader.call(`GET ${moved}`);
    writer.call(`SET ${moved} v`);
    expect(reader.take()).toBe(invalidation(moved));
  });

  it('when a prefix is confirmed only after CLIENT TRACKING has replied', () => {
    const { cluster, client, intercept, deliver } = tracked();
    const late = client();
    late.call('HELLO 3');
    intercept('.track.s1', 'keep');
    expect(late.call('CLIENT TRACKING ON BCAST PREFIX k', 'PING')).toBe('');
    cluster.advance(1400);
    expect(late.take()).toMatch(/^\+OK\r\n\+PONG\r\n/);
    deliver();
    expect(late.take()).toBe(ALL);
  });
});

describe('the bounds of tracking', () => {
  it('invalidate the oldest key, also after the limit is lowered', () => {
    const { cluster, reader, info } = tracked('', { nodes: 1 });
    const { host } = cluster.storage.get('s1')!;
    host.limitTrackedKeys(3);
    expect(reader.call('GET a', 'GET b', 'GET c', 'GET a')).toBe(NULL.repeat(4));
    expect(reader.call('GET d')).toBe(invalidation('a') + NULL);
    host.limitTrackedKeys(1);
    cluster.advance(100);
    expect(reader.take()).toBe(invalidation('b') + invalidation('c'));
    const long = 'x'.repeat(200);
    expect(reader.call(`GET ${long}`)).toBe(invalidation('d') + NULL + invalidation(long));
    expect(info('tracking_total_items')).toBe(0);
  });

  it('refuse too many or too long prefixes, and keep the earlier ones', () => {
    const { cluster, reader, writer, track } = tracked('BCAST PREFIX a PREFIX b');
    cluster.gateways.get('g1')!.tune({ maxTrackedPrefixes: 2 });
    track('BCAST PREFIX a');
    expect(reader.call('CLIENT TRACKING ON BCAST PREFIX c')).toMatch(/^-ERR .* 2 different prefixes/);
    expect(reader.call(`CLIENT TRACKING ON BCAST PREFIX ${'c'.repeat(257)}`)).toBe('-ERR prefix exceeds 256 bytes\r\n');
    writer.call('SET c 1', 'SET b 1');
    expect(reader.take()).toBe(invalidation('b'));
  });
});

describe('a BCAST client with ACL rules', () => {
  it('learns only of keys that it may read, and drops its cache when the rules change', () => {
    const { cluster, client, writer } = tracked();
    writer.call('ACL SETUSER app on >secret +@all ~own:* %W~drop:*');
    cluster.advance(100);
    const app = client();
    expect(app.call('HELLO 3 AUTH app secret', 'CLIENT TRACKING ON BCAST')).toMatch(/\+OK\r\n$/);
    for (const key of ['private', 'drop:1', 'own:1']) writer.call(`SET ${key} v`);
    expect(app.take()).toBe(invalidation('own:1'));
    writer.call('ACL SETUSER app resetkeys');
    cluster.advance(400);
    writer.call('SET own:1 w');
    expect(app.take()).toBe(ALL);
  });
});
