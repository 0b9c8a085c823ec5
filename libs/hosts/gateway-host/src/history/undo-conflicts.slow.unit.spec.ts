import { AuthoredCluster } from './undo.support.spec.js';

const HOUR_MS = 3_600_000;
const KEYS = ['a', 'b', 'c', 'd'];
const DELETE_ALL = `del ${KEYS.join(' ')}`;
const SET_ALL = `mset kept 1 ${KEYS.join(' 1 ')} 1`;
const POLL = 'xreadgroup group g old streams s >';
const pairs = (count: number) => Array.from({ length: count }, (_, i) => `f${i} value`).join(' ');

describe.each(['key-by-key', 'whole'])('the conflicts of UNDO %s', (mode) => {
  let cluster, app, bad, from;
  const undo = () => app.undo(`from ${from} user bad match * ${mode}`.trim());
  const start = () => {
    cluster = new AuthoredCluster({ partitionCount: 4, store: { changes: 'values', historyMs: 24 * HOUR_MS } });
    [app, bad] = [cluster.login(), cluster.login('bad')];
  };
  const begin = (...commands) => {
    app.all('flushall', ...commands);
    from = cluster.mark();
  };
  const beginStream = () => begin('xadd s 1 f v', 'xgroup create s g 0', POLL);

  beforeAll(start);

  it.each([
    [[POLL]],
    [['xreadgroup group g new streams s 0']],
    [['xreadgroup group g new block 20 streams s >']],
    [['xreadgroup group g new claim 99999 streams s >']],
    [['xautoclaim s g new 99999 0', 'xclaim s g new 99999 1']],
    [['multi', POLL, ...KEYS.map((key) => `incr ${key}`), 'exec']],
  ])('exclude the empty poll %j', (commands) => {
    beginStream();
    bad.run('xgroup create s other 0');
    expect(String(app.all(...commands))).not.toContain('ERR');
    expect(undo()).toMatchObject({ set: 1, conflicts: 0 });
    expect(app.run('xinfo groups s')).toHaveLength(1);
  });

  it.each([POLL, 'xreadgroup group g old noack streams s >', 'xautoclaim s g new 0 0'])(
    'include the delivery %s',
    (command) => {
      beginStream();
      bad.run('xadd s 2 f v');
      app.run(command);
      expect(undo().conflict_keys).toEqual(['s']);
    },
  );

  it('leave a transaction complete without its polls and missed deletions', () => {
    app.run(SET_ALL);
    beginStream();
    bad.all('multi', POLL, DELETE_ALL, 'incr x', 'incr y', 'exec');
    expect(undo()).toMatchObject({ set: 0, deleted: 2, left: 0, splits: 0 });
  });

  describe.each([2, 1000])('in a hash of %i fields', (count) => {
    const expire = (expiring: number) => `hpexpire h 50 fields ${expiring} ${pairs(expiring).replaceAll(' value', '')}`;

    it.each([50, 2000])('exclude an expiry, %i ms later', (ms) => {
      begin(`hset h ${pairs(count)}`, expire(1));
      bad.run('hset h f1 wrong');
      cluster.advance(ms);
      expect(app.run('hget h f0')).toBeNull();
      expect(undo()).toMatchObject({ set: 1, conflicts: 0 });
      expect(app.run('hmget h f0 f1')).toEqual([null, 'value']);
    });

    it.each([count - 1, count])('exclude a repaired hash that lacks only %i expired fields', (expiring) => {
      begin(`hset h ${pairs(count)}`, expire(expiring));
      bad.run('hset h wrong 1');
      app.run('hdel h wrong');
      cluster.advance(2000);
      expect(undo()).toMatchObject({ set: 0, conflicts: 0 });
    });

    it('include another value in the remaining field', () => {
      begin(`hset h ${pairs(count)} last 1`, expire(count));
      bad.run('hset h last 2');
      app.run('hset h last 3');
      cluster.advance(2000);
      expect(undo().conflict_keys).toEqual(['h']);
    });
  });

  it('include a deletion that finds nothing after a flush, which nothing else shows', () => {
    begin(SET_ALL);
    bad.run('flushall');
    const [watcher, listener] = [cluster.login(), cluster.login()];
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('KA', buses[1]);
    expect(watcher.run(`client tracking on bcast redirect ${listener.run('client id')}`)).toBe('OK');
    listener.all('subscribe __redis__:invalidate', 'psubscribe __keyspace*');
    watcher.run(`watch ${KEYS.join(' ')}`);
    const visible = () => {
      cluster.advance(500);
      return [
        app
          .run('xread streams __changes__:default 0')[0][1]
          .map(([, change]) => String(change))
          .toSorted(),
        app.scan(`from ${from}`),
        app.all('history a', 'dbsize'),
      ];
    };
    const before = visible();
    listener.socket.take();
    app.all('unlink a', 'multi', 'del b', 'del c never', 'exec', ['eval', "redis.call('del', KEYS[1])", '1', 'd']);
    expect([visible(), listener.socket.take()]).toEqual([before, '']);
    expect(watcher.all('multi', 'get a', 'exec')[2]).toEqual([null]);
    expect(undo()).toMatchObject({ set: 1, conflict_keys: KEYS });
    expect(app.undo(`from ${from} user bad match * force`)).toMatchObject({ set: KEYS.length });
    cluster.advance(500);
    const messages = listener.socket.take();
    for (const channel of ['__keyspace@0__:a', '__redis__:invalidate']) expect(messages).toContain(channel);
  });

  it('include the other removals that find nothing after a flush, but no pops or errors', () => {
    const removals = {
      'set # 1': ['getdel #', 'delex #', 'delex # ifeq 1', 'delifeq # 1', 'hc.del #', 'expire # 0', 'pexpireat # 1'],
      'sadd # a b': ['srem # a', 'smove # {#}to a', 'smove # elsewhere a'],
      'zadd # 1 a 2 b': ['zrem # a', 'zremrangebyscore # 1 1', 'zremrangebyrank # 0 0', 'zremrangebylex # [a [a'],
      'hset # a 1 b 2': ['hdel # a', 'hgetdel # fields 1 a', 'hexpire # 0 fields 1 a', 'hgetex # pxat 1 fields 1 a'],
      'rpush # a b': ['lrem # 0 a', 'ltrim # 1 1'],
      'xadd # 1 f v': ['xdel # 1', 'xdelex # ids 1 1', 'xtrim # maxlen 0'],
      'json.set # $ [1]': ['json.del # $[0]'],
    };
    const others = {
      'set # 1': ['expire # 100'],
      'rpush # a b': ['lpop #', 'lrem # x a'],
      'zadd # 1 a': ['zpopmin #', 'zremrangebyscore # x y'],
    };
    const casesOf = (commands) =>
      Object.entries(commands).flatMap(([write, list]) =>
        list.map((later) => {
          const key = later.replaceAll(/\W+/g, '-');
          return { key, write: write.replace('#', key), later: later.replaceAll('#', key) };
        }),
      );
    const [removed, kept] = [removals, others].map(casesOf);
    begin(...[...removed, ...kept].map(({ write }) => write));
    bad.run('flushall');
    app.all(...[...removed, ...kept].map(({ later }) => later));
    const reply = undo();
    expect(reply.conflict_keys?.toSorted()).toEqual(removed.map(({ key }) => key).toSorted());
    expect(app.run('keys *').toSorted()).toEqual(kept.map(({ key }) => key).toSorted());
  });

  it('exclude a missed deletion without a flush', () => {
    start();
    begin(SET_ALL);
    bad.run(DELETE_ALL);
    app.run(DELETE_ALL);
    expect(undo()).toMatchObject({ set: KEYS.length, conflicts: 0 });
  });

  it.each([[['flushdb']], [['multi', 'flushall', 'exec']]])(
    'include deletions after %j, checkpoints and restarts',
    (flush) => {
      start();
      begin(SET_ALL);
      bad.all(...flush);
      expect(app.all('del a', 'save')).toEqual([0, 'OK']);
      cluster.cutOff('s1', true);
      cluster.advance(6000);
      expect(app.run('del b c')).toBe(0);
      for (const node of ['s1', 's2', 's3']) cluster.restart(node);
      expect(app.run('del d')).toBe(0);
      // The keys that a transaction has flushed are one group.
      const isGroup = mode === 'whole' && flush[0] === 'multi';
      expect(undo().conflict_keys).toEqual(isGroup ? [...KEYS, 'kept'] : KEYS);
    },
  );
});
