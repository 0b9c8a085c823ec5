/** MEMORY PREFIXES and UNLINK-MATCH, on three storage nodes with three replicas. */
import { mock } from 'node:test';
import { storeFromPreset } from '#libs/control/cluster';
import { encodeCommand } from '#libs/protocol/resp';
import { parsed } from './diagnostics.support.spec.js';
import { NestedCommands } from './dispatch/nested/nested-commands.js';
import { formed } from './whole-stack.support.spec.js';

const MIB = 2 ** 20;
const names = (prefix: string, count: number) => Array.from({ length: count }, (_, i) => `${prefix}${i}`);
const mapOf = (flat) => Object.fromEntries(flat.flatMap((name, i) => (i % 2 === 0 ? [[name, flat[i + 1]]] : [])));

function rig({ store = {}, ...options } = {}) {
  const stores = [storeFromPreset('general', { name: 'default', replicas: 3, ...store })];
  const cluster = formed({ stores, ...options });
  const connect = () => {
    const client = cluster.client();
    const finish = () => {
      for (let ms = 0; client.session.awaitedReplies > 0 && ms < 60_000; ms += 10) cluster.advance(10);
      return client.socket.take();
    };
    const ask = (command: string | string[]) => parsed(client.call(command) + finish());
    const report = (words = '') => {
      const fields = mapOf(ask(`memory prefixes ${words}`.trim()));
      return { ...fields, prefixes: fields.prefixes.map(mapOf), large_keys: fields.large_keys.map(mapOf) };
    };
    const fill = (keys: string[], value = 'v') =>
      expect(ask(['mset', ...keys.flatMap((key) => [key, value])])).toBe('OK');
    return { ...client, ask, finish, report, fill };
  };
  const admin = connect();
  const login = (rules: string) => {
    expect(admin.ask(`acl setuser app reset on >pw ${rules}`)).toBe('OK');
    const client = connect();
    client.ask('auth app pw');
    return client;
  };
  return { cluster, connect, login, ...admin };
}

const keysByPrefix = ({ prefixes }) => prefixes.map(({ prefix, keys }) => [prefix, keys]);

/** Tells the storage nodes that the store has a billion keys, so that a crowded partition gets only an equal share. */
function pretendLargeStore() {
  const { add } = NestedCommands.prototype;
  mock.method(NestedCommands.prototype, 'add', function (this: NestedCommands, store, words, ...rest) {
    const isSample = Buffer.from(words[0]).toString() === 'HC.PREFIXES';
    add.call(this, store, isSample ? words.with(3, Buffer.from('1000000000')) : words, ...rest);
  });
}

afterEach(() => mock.restoreAll());

describe('MEMORY PREFIXES', () => {
  it('measures a small store whole although a hash tag puts it into one partition', () => {
    const { fill, report } = rig({ partitionCount: 256 });
    for (const part of 'abc') fill(names(`{t}:big:${part}`, 10_000));
    fill(names('{t}:few:', 3));
    expect(report('prefix {t}:few:')).toMatchObject({ keys: 3, sampled_keys: 3 });
    expect(report()).toMatchObject({ keys: 30_003, sampled_keys: 30_003 });
  });

  it('counts one long element of a large list once, wherever it is', () => {
    const { ask, report } = rig({ nodes: 1, store: { replicas: 1 } });
    ask(['rpush', 'list', ...names('e'.repeat(100), 20_000)]);
    const before = ask('memory usage list');
    for (const index of ['100', '7777', '12345']) {
      ask(['lset', 'list', index, 'x'.repeat(8e6)]);
      const bytes = ask('memory usage list');
      expect(bytes / (before + 8e6)).toBeCloseTo(1, 2);
      expect(report()).toMatchObject({ bytes, estimated_collections: 0 });
      ask(['lset', 'list', index, 'x']);
    }
  });

  it('says that it has estimated a collection with too many elements, and extrapolates no long one', () => {
    const { ask, report } = rig({ nodes: 1, store: { replicas: 1 } });
    for (let i = 0; i < 14; i++) ask(['rpush', 'list', ...names('element', 20_000)]);
    expect(report()).toMatchObject({ keys: 1, estimated_collections: 1, prefixes: [{ estimated_collections: 1 }] });
    const before = ask('memory usage list');
    // These positions cover enough consecutive leaves to include a sampled one.
    const growth = Array.from({ length: 80 }, (_, i) => {
      ask(['lset', 'list', String(200 * i), 'x'.repeat(200_000)]);
      const bytes = ask('memory usage list');
      ask(['lset', 'list', String(200 * i), 'x']);
      return bytes - before;
    });
    expect(Math.max(...growth) / 200_000).toBeCloseTo(1, 0);
  });

  it('measures every key of a small store once, in all databases, largest first', () => {
    const { cluster, ask, fill, report } = rig();
    fill([...names('user:eu:', 30), ...names('user:us:', 10), 'plain']);
    fill(names('page:', 5), 'x'.repeat(2000));
    for (const command of [
      'hset user:admin name Ada',
      'expire page:0 100',
      'psetex gone:1 1 v',
      'select 3',
      'set user:1 v',
    ])
      ask(command);
    cluster.advance(2);
    const all = report();
    expect(all).toMatchObject({ keys: 48, sampled_keys: 48, no_expiry_keys: 47, disk_bytes: 0, large_key_count: 0 });
    expect(all.prefixes).toMatchObject([
      { prefix: 'page:', database: 0, keys: 5, no_expiry_keys: 4, no_expiry_share: '0.8' },
      { prefix: 'user:', database: 0, keys: 41, types: ['string', 40, 'hash', 1] },
      { prefix: 'user:', database: 3, keys: 1, bytes: ask('memory usage user:1') },
      { prefix: '', database: 0, keys: 1 },
    ]);
    expect(all.bytes).toBe(all.prefixes.reduce((sum, { bytes }) => sum + bytes, 0));
    expect(keysByPrefix(report('prefix user: db 0'))).toEqual([
      ['user:eu:', 30],
      ['user:us:', 10],
      ['user:', 1],
    ]);
    expect(keysByPrefix(report('separator s: count 2'))).toEqual([
      ['', 37],
      ['user:us:', 10],
    ]);
    expect(report('prefix none')).toMatchObject({ keys: 0, bytes: 0, prefixes: [] });
  });

  it('samples a crowded partition, misses no large value there, and lists no prefix by chance', () => {
    pretendLargeStore();
    const { ask, fill, report } = rig({ partitionCount: 128 });
    fill(names('small:{a}', 6000).map((name) => `${name}:x`));
    fill(names('rare:{a}', 20));
    ask(['set', 'blob:{a}', 'x'.repeat(MIB)]);
    ask(['rpush', 'list:{a}', ...names('x'.repeat(400), 3000)]);
    // An estimate from 32 leaves would overlook the long element.
    ask(['rpush', 'skewed:{a}', 'x'.repeat(MIB), ...names('x'.repeat(100), 4000)]);
    ask(['sadd', 'medium:{a}', ...names('m', 500)]);
    const all = report();
    expect(all.large_keys.map(({ key, type }) => [key, type])).toEqual([
      ['skewed:{a}', 'list'],
      ['list:{a}', 'list'],
      ['blob:{a}', 'string'],
    ]);
    expect(all.sampled_keys).toBeLessThan(512);
    const small = all.prefixes.find(({ prefix }) => prefix === 'small:');
    expect(small.keys / 6000).toBeCloseTo(1, 0.5);
    expect(small.bytes / small.keys / ask('memory usage small:{a}5000:x')).toBeCloseTo(1, 1);
    expect(report('prefix small:')).toMatchObject({ prefixes: [], types: ['string', expect.any(Number)] });
    expect(report('prefix rare:')).toMatchObject({ keys: 20, sampled_keys: 20 });
    expect(report('count 1')).toMatchObject({ large_key_count: 3, large_keys: [{}], prefixes: [{}], keys: all.keys });
  });

  it.each(['sieve', 'lru'])(
    'passes over removed and replaced entries, in a partition too full to read whole: %s',
    (policy) => {
      pretendLargeStore();
      const { ask, fill, report } = rig({ partitionCount: 512, nodes: 1, store: { policy, replicas: 1 } });
      const [kept, removed] = [names('kept:{a}', 2500), names('removed:{a}', 500)];
      fill(kept.flatMap((key, i) => (i % 5 === 0 ? [key, removed[i / 5]] : [key])));
      ask(['del', ...removed]);
      fill(kept.slice(0, 500), 'longer');
      ask(['set', 'blob:{a}', 'x'.repeat(MIB), 'ex', '100']);
      const { prefixes } = report();
      expect(prefixes).toMatchObject([{ prefix: 'blob:', keys: 1, no_expiry_keys: 0 }, { prefix: 'kept:' }]);
      expect(prefixes[1].keys / 2500).toBeCloseTo(1, 0);
    },
  );

  it('counts only the keys and databases that the user may read', () => {
    const { ask, fill, login } = rig();
    fill(['app:a:1', 'app:a:2', 'shared:1', 'inbox:1']);
    ask(['set', 'secret:1', 'x'.repeat(MIB)]);
    for (const command of ['select 1', 'set app:b:1 v']) ask(command);
    const app = login('~app:* %W~inbox:* +@read (%R~shared:* +get)');
    expect(app.report()).toMatchObject({ keys: 3, large_key_count: 0 });
    expect(keysByPrefix(app.report())).toEqual([
      ['app:', 2],
      ['shared:', 1],
    ]);
    expect(app.report('prefix secret:').keys).toBe(0);
    expect(app.ask('memory prefixes db 1')).toMatch(/^-NOPERM .*'select'/);
    expect(login('~app:* +@read +select').report().keys).toBe(3);
    expect(login('%W~* +@all').report().keys).toBe(0);
  });

  it('rejects bad options', () => {
    const { ask } = rig();
    for (const words of ['count', 'count 0', 'count 1001', 'count x', 'db 16', 'depth 2', 'separator ', 'prefix a b'])
      expect([words, ask(`memory prefixes ${words}`)]).toEqual([words, expect.stringMatching(/^-ERR /)]);
  });
});

describe('UNLINK-MATCH', () => {
  it('deletes the matching keys of its database in steps, and reports each once', () => {
    const { cluster, ask, fill, connect } = rig();
    const doomed = names('a:', 2500);
    fill([...doomed, 'b:1', 'a']);
    ask(['zadd', 'a:large', ...names('', 1000).flatMap((name) => [name, name])]);
    ask('copy a:1 a:1 db 1');
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('Eg', buses[1]);
    const listener = connect();
    listener.call('subscribe __keyevent@0__:del');
    cluster.advance(1000);
    expect([ask('unlink-match a:* dryrun'), ask('dbsize')]).toEqual([2501, 2503]);
    expect(ask('unlink-match a:*')).toBe(2501);
    expect(ask('wait 2 1000')).toBe(2);
    expect(ask('keys *').toSorted()).toEqual(['a', 'b:1']);
    expect(
      listener.socket
        .take()
        .match(/^a:\w+/gm)
        .toSorted(),
    ).toEqual([...doomed, 'a:large'].toSorted());
    ask('select 1');
    expect([ask('unlink-match *'), ask('unlink-match *'), ask('select 0'), ask('dbsize')]).toEqual([1, 0, 'OK', 2]);
  });

  it('deletes only the keys that a selector with the command may write', () => {
    const { ask, fill, login } = rig();
    fill(['app:1', 'app:2', 'inbox:1', 'read:1', 'other:1']);
    expect(login('~* +@all -@dangerous').ask('unlink-match *')).toMatch(/^-NOPERM/);
    const app = login('~app:* %W~inbox:* %R~read:* +unlink-match (~other:* +del)');
    expect([app.ask('unlink-match * dryrun'), app.ask('unlink-match other:*'), app.ask('unlink-match *')]).toEqual([
      3, 0, 3,
    ]);
    expect(ask('keys *').toSorted()).toEqual(['other:1', 'read:1']);
  });

  it('deletes nothing after a mistyped option, or inside a transaction or script', () => {
    const { ask, fill } = rig();
    fill(['a', 'b']);
    for (const words of ['* dry', 'a b', '* dryrun dryrun'])
      expect(ask(`unlink-match ${words}`)).toBe('-ERR syntax error');
    expect(ask(['eval', "return redis.call('unlink-match', '*')", '0'])).toMatch(/^-ERR/);
    expect([ask('multi'), ask('unlink-match *'), ask('discard')]).toEqual(['OK', expect.stringMatching(/^-ERR/), 'OK']);
    expect(ask('dbsize')).toBe(2);
  });

  /** Starts to delete 4,000 keys, and holds back the SCAN after the first UNLINK. */
  function interrupted(begin = (app, _cluster) => expect(app.call('unlink-match a:*')).toBe('')) {
    const world = rig();
    const { cluster, fill, login } = world;
    fill(names('a:', 4000));
    const app = login('~* +@all');
    let hasUnlinked = false;
    cluster.network.rule = ({ subject, payload }) => {
      if (!subject.includes('.op.')) return 'deliver';
      hasUnlinked ||= Buffer.from(payload).includes('UNLINK');
      return hasUnlinked && Buffer.from(payload).includes('SCAN') ? 'keep' : 'deliver';
    };
    begin(app, cluster);
    const resume = () => {
      cluster.network.rule = () => 'deliver';
      cluster.network.release();
    };
    return { ...world, app, resume };
  }

  it('serves other clients between its steps, and continues through a failover', () => {
    const { cluster, ask, app, resume } = interrupted();
    // The held frames block this gateway's links to all nodes.
    cluster.addGateway('g2');
    cluster.advance(600);
    expect(cluster.client('g2').call('set b 1')).toBe('+OK\r\n');
    cluster.cutOff('s2', true);
    resume();
    expect([parsed(app.finish()), ask('keys *')]).toEqual([4000, ['b']]);
  });

  it('stops when its user loses the right, and says how far it got', () => {
    const { ask, app, resume } = interrupted();
    ask('acl setuser app -unlink-match');
    resume();
    const [, deleted] = /^-TIMEOUT .*at least (\d+): NOPERM/.exec(app.finish())!;
    expect(ask('dbsize')).toBe(4000 - Number(deleted));
  });

  it('stops when its client has gone', () => {
    const { cluster, ask, app, resume } = interrupted();
    ask(`client kill id ${app.session.id}`);
    resume();
    cluster.advance(1000);
    expect(ask('dbsize')).toBeGreaterThan(1000);
  });

  it('stops when its client closes the socket, which a command that only reads does not', () => {
    const { cluster, ask, app, connect, resume } = interrupted();
    const { sockets } = cluster.gateways.get('g1')!;
    sockets.onEnd!(app.session);
    resume();
    const [, deleted] = /^-TIMEOUT .*at least (\d+): ERR the connection was closed/.exec(app.finish())!;
    const left = 4000 - Number(deleted);
    expect([ask('dbsize'), left > 1000]).toEqual([left, true]);
    const reader = connect();
    reader.post('unlink-match a:* dryrun', 'memory prefixes');
    sockets.onEnd!(reader.session);
    expect(reader.finish()).toMatch(new RegExp(`^:${left}\r\n\\*.*\nkeys\r\n:${left}\r`, 's'));
  });

  it.each(['deluser app', 'setuser app -unlink-match'])(
    'stops for a caller without a connection after ACL %s',
    (change) => {
      let reply = '';
      const { cluster, ask, resume } = interrupted((_, { gateways, network }) => {
        const options = { store: 'default', database: 0, user: 'app' };
        gateways
          .get('g1')
          .execute(encodeCommand(['unlink-match', 'a:*']), options, (bytes) => (reply = Buffer.from(bytes).toString()));
        network.settle();
      });
      ask(`acl ${change}`);
      resume();
      cluster.advance(1000);
      const [, deleted] = /^-TIMEOUT .*at least (\d+): NOPERM/.exec(reply)!;
      expect(ask('dbsize')).toBe(4000 - Number(deleted));
    },
  );

  it('applies the current key patterns when it repeats a step that a pause has held', () => {
    const { cluster, ask, fill, login } = rig();
    fill(['a:1', 'b:1']);
    const app = login('~* +@all');
    app.post('unlink-match *');
    ask('client pause 60000 write');
    cluster.advance(100);
    expect([ask('dbsize'), ask('acl setuser app resetkeys ~a:*')]).toEqual([2, 'OK']);
    cluster.advance(10_000);
    ask('client unpause');
    expect([parsed(app.finish()), ask('keys *')]).toEqual([1, ['b:1']]);
  });

  it('is undone by RESTORE-TO', () => {
    const { cluster, ask, fill } = rig({ isKept: true, store: { historyMs: 3_600_000 } });
    cluster.advance(3000);
    fill(names('a:', 50));
    cluster.advance(2000);
    expect(ask('unlink-match a:*')).toBe(50);
    expect(mapOf(ask('restore-to -1s match a:*')).set).toBe(50);
    expect(ask('dbsize')).toBe(50);
  });
});

it('keeps the steps of both commands out of HOTKEYS, and out of its sampling rate', () => {
  const { ask, fill, report } = rig({ partitionCount: 512 });
  fill(names('a:', 10));
  ask('config resetstat');
  for (let i = 0; i < 3; i++) report();
  expect(ask('unlink-match a:*')).toBe(10);
  for (const key of names('real:', 5)) ask(['get', key]);
  const counted = ask('hotkeys')
    .map(mapOf)
    .map(({ key, requests }) => [key, requests]);
  expect(counted.toSorted()).toEqual(names('real:', 5).map((key) => [key, 1]));
});

it('reports and deletes the cold keys of a tiered store without loading them', () => {
  const { cluster, ask, report } = rig({ isKept: true, store: { engine: 'tiered', memoryLimitBytes: 4 * MIB } });
  ask(['set', 'cold:blob', 'x'.repeat(MIB)]);
  ask(['hset', 'cold:hash', ...names('f', 300).flatMap((field) => [field, 'v'])]);
  for (const key of names('hot:', 100)) expect(ask(['set', key, 'x'.repeat(100_000)])).toBe('OK');
  cluster.advance(1000);
  const cold = report('prefix cold:');
  expect(cold).toMatchObject({
    keys: 2,
    types: ['hash', 1, 'string', 1],
    large_keys: [{ key: 'cold:blob', disk_bytes: MIB }],
  });
  expect([cold.bytes < 200, cold.disk_bytes > MIB, report().keys]).toEqual([true, true, 102]);
  expect([ask('unlink-match cold:*'), ask('unlink-match *'), report().keys]).toEqual([2, 100, 0]);
  expect(mapOf(ask('store info default')).disk_hits).toBe(0);
});
