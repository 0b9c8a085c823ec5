import { parseEventClasses, eventClassesText } from '#libs/commands';
import { describeBesideRedis, RealRedis } from '../../../../../test/support/real-redis.js';
import { Cluster } from '../whole-stack.support.spec.js';

/** Each line runs on the state that the earlier lines have left. */
const COMMANDS = [
  'set a 1',
  'set a 2 ex 100',
  'set a 3 keepttl',
  'set a 4 nx',
  'set a 5 xx get px 100000',
  'setnx b 1',
  'setex b 100 2',
  'psetex b 100000 3',
  'getset b 4',
  'mset a 1 c 2 a 3',
  'msetnx d 1 e 2',
  'msetnx d 1 f 2',
  'append a x',
  'append g x',
  'setrange a 1 y',
  'setrange h 0 z',
  'setbit bits 7 1',
  'setbit bits 7 1',
  'setbit bits 99999 1',
  'setbit bits 8 1',
  'bitfield bits incrby u8 0 1',
  'bitop not inverse bits',
  'bitop or inverse missing',
  'pfadd hll x',
  'pfadd hll x',
  'pfmerge union hll',
  'move union 1',
  'swapdb 1 2',
  'incr n',
  'decr n',
  'incrby n 5',
  'decrby n 2',
  'incrbyfloat n 1.5',
  'incr a',
  'getex a ex 100',
  'getex a persist',
  'getex a',
  'getdel a',
  'getdel a',
  'expire b 100',
  'pexpire b 100000',
  'expire b 0',
  'expire b 100',
  'persist c',
  'expireat c 99999999999',
  'persist c',
  'rename c c2',
  'rename c2 d',
  'renamenx d e',
  'renamenx d d2',
  'copy d2 d3',
  'copy d2 d3',
  'copy d2 d3 replace',
  'get missing',
  'mget d2 missing e gone',
  'exists missing',
  'ttl missing',
  'strlen missing',
  'type missing',
  'touch missing',
  'getset new 1',
  'del missing d2 e',
  'unlink d3',
  'hset hash a 1 b 2',
  'hsetnx hash a 1',
  'hsetnx hash c 1',
  'hincrby hash a 1',
  'hincrbyfloat hash a 1.5',
  'hdel hash none',
  `hset hash ${Array.from({ length: 200 }, (_, i) => `f${i} v`).join(' ')}`,
  'copy hash hash2',
  'rename hash2 hash',
  `hdel hash ${Array.from({ length: 200 }, (_, i) => `f${i}`).join(' ')}`,
  'hdel hash a b c',
  'hget hash a',
  'rpush list a',
  'lmove list list2 left right',
  'sadd set a',
  'sunionstore list2 set',
  'sinterstore list2 set none',
  'lpush l a b c d e f',
  'rpushx l g',
  'lpop l',
  'rpop l 2',
  'linsert l before c x',
  'lset l 0 y',
  'lrem l 0 y',
  'ltrim l 1 -1',
  'rpoplpush l l',
  'sort l alpha store sorted',
  'lmpop 2 none l left count 9',
  'sort l store sorted',
  'sadd s a b c',
  'sadd s a',
  'srem s a',
  'smove s set b',
  'smove s s2 c',
  'sdiffstore s set s2',
  'spop s2',
  'spop s 9',
  'zadd z 1 a 2 b 3 c 4 d 5 e 6 f 7 g 8 h',
  'zadd z 1 a',
  'zincrby z 1 a',
  'zadd z incr 1 a',
  'zrem z a',
  'zremrangebyscore z 2 2',
  'zremrangebyrank z 0 0',
  'zrangestore z2 z 0 1',
  'zunionstore z2 2 z set',
  'zinterstore z2 2 z none',
  'zpopmin z',
  'zpopmax z',
  'zmpop 1 z max',
  'zremrangebylex z - +',
  'geoadd g1 1 1 m',
  'georadius g1 1 1 1 km store g2',
  'geosearchstore g2 g1 frommember m byradius 1 km',
  'geosearchstore g2 g1 fromlonlat 9 9 byradius 1 km',
  'select 3',
  'set in-three 1',
  'select 0',
  'flushall',
];

/** Extracts the pub/sub messages from other replies, as one line of words each. */
function messagesIn(text: string): string[] {
  const found = text.matchAll(
    />4\r\n\$8\r\npmessage\r\n\$\d+\r\n[^\r]*\r\n\$\d+\r\n([^\r]*)\r\n\$\d+\r\n([^\r]*)\r\n/g,
  );
  return Array.from(found, ([, channel, message]) => `${channel} ${message}`);
}

describe('keyspace events of hash fields', () => {
  it('name each change of an expiry, and report fields that expire unread', () => {
    const cluster = new Cluster({ nodes: 1 });
    cluster.addGateway('g1', { mode: 'standalone' });
    cluster.advance(2_000);
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('KA', buses[1]);
    const client = cluster.client();
    client.call('hello 3', 'psubscribe __key*');
    let text = client.call(
      'hsetex h px 1000 fields 3 a 1 b 2 c 3',
      'hpersist h fields 1 b',
      'hexpire h 0 fields 1 c',
      'hgetex h px 2000 fields 1 b',
    );
    cluster.advance(3_000);
    text += client.call('ping');
    const names = ['hset', 'hexpire', 'hpersist', 'hdel', 'hexpire', 'hexpired', 'hexpired', 'del'];
    expect(messagesIn(text)).toEqual(names.map((name) => `__keyspace@0__:h ${name}`));
  });
});

describeBesideRedis('keyspace events compared with redis-server 7.0', () => {
  let redis: RealRedis;
  beforeAll(async () => {
    redis = await RealRedis.start();
  });
  afterAll(() => redis.stop());

  it.each(['KEAmn', 'Kg', 'E$xm'])('are the same for %s', async (classes) => {
    const cluster = new Cluster({ nodes: 1 });
    cluster.addGateway('g1', { mode: 'standalone' });
    cluster.advance(2_000);
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents(classes, buses[1]);
    const client = cluster.client();
    await redis.run([['flushall'], ['config', 'set', 'notify-keyspace-events', classes], ['hello', '3']]);
    client.call('hello 3', 'psubscribe __key*');
    await redis.talk([['psubscribe', '__key*']]);
    for (const line of COMMANDS) {
      const ours = messagesIn(client.call(line));
      const theirs = messagesIn(await redis.talk([line.split(' ')]));
      // Redis sends the event for the new key before the event for the old name.
      const isSorted = /^(rename|move )/.test(line) && classes.includes('n');
      if (isSorted) for (const messages of [ours, theirs]) messages.sort();
      expect([line, ...ours]).toEqual([line, ...theirs]);
    }
  });

  it('have the same text for their setting', async () => {
    for (const text of ['', 'KEA', 'AKE', 'g$lshzxetdm', 'E$', 'nm', 'mKlx', 'EKthd']) {
      const set = ['config', 'set', 'notify-keyspace-events', text];
      const [, theirs] = await redis.run([set, ['config', 'get', 'notify-keyspace-events']]);
      expect(theirs).toContain(`\r\n${eventClassesText(parseEventClasses(text)!)}\r\n`);
    }
  });
});
