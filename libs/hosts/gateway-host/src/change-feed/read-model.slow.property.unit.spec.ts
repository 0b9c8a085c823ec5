// Random writes of every type, and consumers that rebuild the store from its feed of values.
import fc from 'fast-check';
import { newStore } from '#libs/control/cluster';
import { explorationSeed, explorationSize } from '../../../../../test/support/long-run.js';
import { type Cluster, formed } from '../whole-stack.support.spec.js';
import { connect, contentsOf, ReadModel, standalone } from './read-model.support.spec.js';

const range = (count: number, item: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => item(i)).join(' ');
const json = (count: number): string =>
  JSON.stringify({ n: 1, s: 'x', b: true, 'a"\\.b': {}, a: Array.from({ length: count }, (_, n) => ({ n, t: [n] })) });

/** `@` is a key's number, `#` a digit, `~` a stream id, and `%` any key. */
const WRITES = [
  ...[
    'SET v@ #',
    'SET v@ \xff# PX ###',
    'APPEND v@ #',
    'INCR v@',
    'SETRANGE v@ ### #',
    'SETBIT v@ #### 1',
    'PFADD p@ #',
  ],
  ...['MSET v@ # v@ #', 'GETDEL v@', 'SET % #'],
  ...['HSET h@ f# # f# \xfe#', 'HDEL h@ f# f#', 'HINCRBYFLOAT h@ f# 0.1', 'HPEXPIRE h@ ### FIELDS 2 f# f#'],
  ...['HEXPIRE h@ 9999# FIELDS 1 f#', 'HPERSIST h@ FIELDS 1 f#', 'HSETEX h@ PX ### FIELDS 1 f# #'],
  ...['RPUSH l@ e# e#', 'LPUSH l@ e# e#', 'LPOP l@ 2', 'RPOP l@', 'LREM l@ 3 e#', 'LREM l@ -2 e#', 'LSET l@ # e#'],
  ...[
    'LINSERT l@ AFTER e# e#',
    'LTRIM l@ 1 -2',
    'LMOVE l@ l@ LEFT RIGHT',
    'LMOVE l@ l@ RIGHT LEFT',
    'SORT l@ ALPHA STORE l@',
  ],
  ...['SADD s@ # #', 'SPOP s@', 'SREM s@ #', 'SMOVE s@ s@ #', 'SUNIONSTORE s@ s@ s@'],
  ...['ZADD z@ # m# -inf m#', 'ZINCRBY z@ 0.1 m#', 'ZPOPMAX z@', 'ZREM z@ m#', 'ZREMRANGEBYSCORE z@ # #'],
  ...['ZUNIONSTORE z@ 2 z@ z@', 'GEOADD z@ #.5 #.5 m#'],
  ...[
    'XADD x@ 1-* f #',
    'XADD x@ MAXLEN ## 1-* f # g #',
    'XADD x@ MAXLEN 0 1-* f #',
    'XDEL x@ ~ 1-#',
    'XTRIM x@ MINID 1-#',
  ],
  ...['XGROUP CREATE x@ g@ 0 MKSTREAM', 'XGROUP SETID x@ g@ ~', 'XGROUP DESTROY x@ g#', 'XGROUP DELCONSUMER x@ g@ c#'],
  ...['XREADGROUP GROUP g@ c@ COUNT 3 STREAMS x@ >', 'XACK x@ g@ 1-# 1-#', 'XAUTOCLAIM x@ g@ c@ 0 0 COUNT 2'],
  ...['XTRIM x@ MAXLEN # ACKED', 'XACKDEL x@ g@ DELREF IDS 1 1-#'],
  ...[
    'JSON.SET j@ $.k# {"x":[#,1.0]}',
    'JSON.SET j@ $.a[#].t[0] "#"',
    'JSON.SET j@ $["a\\"\\\\.b"].k# #',
    'JSON.SET j@ $ [#,#]',
  ],
  ...['JSON.NUMINCRBY j@ $.a[#:##].n 0.5', 'JSON.STRAPPEND j@ $.s "#"', 'JSON.TOGGLE j@ $.b', 'JSON.CLEAR j@ $.a[#]'],
  ...[
    'JSON.DEL j@ $.a[#,#]',
    'JSON.DEL j@ $.k#',
    'JSON.ARRPOP j@ $.a #',
    'JSON.ARRPOP j@ $',
    'JSON.ARRTRIM j@ $.a # -#',
  ],
  ...['JSON.ARRAPPEND j@ $.a[#].t # null', 'JSON.ARRINSERT j@ $.a # {}', 'JSON.MSET j@ $.n # j@ $.m #'],
  ...['JSON.MERGE j@ $ {"k#":null,"k#":{"y":{"z":#}}}', `JSON.SET j@ $ ${json(12)}`],
  ...['PEXPIRE % ###', 'EXPIRE % 9999#', 'PERSIST %', 'DEL %', 'MOVE % 1', 'COPY % % DB 1 REPLACE'],
  ...[...'hlszxj'].flatMap((type) => [`RENAME ${type}@ ${type}@`, `COPY ${type}@ ${type}@ REPLACE`]),
];
/** Each of these makes a collection too large to be packed. */
const LARGE = [
  `HSET h@ ${range(600, (i) => `f${i} value-${i}`)}`,
  `RPUSH l@ ${range(300, (i) => (i % 3 === 0 ? `e${i % 10}` : `element-${i}`.padEnd(40, '.')))}`,
  `SADD s@ ${range(600, (i) => `member-${i}`)}`,
  `ZADD z@ ${range(400, (i) => `${i / 4} m${i}`)}`,
  `XADD x@ 1-* ${range(600, (i) => `field-${i} ${i}`)}`,
  `JSON.SET j@ $ ${json(500)}`,
];
const ROUNDS = 6;
const STEPS_PER_ROUND = 110;

/** A step is one command, a transaction or a script. */
function randomSteps(seed: number): string[][][] {
  const digits = fc.sample(fc.noBias(fc.nat(9_999)), { seed, numRuns: 20 * ROUNDS * STEPS_PER_ROUND });
  const below = (bound: number): number => digits.pop()! % bound;
  const fill = (template: string): string[] =>
    template
      .replaceAll('~', '1-##')
      .replaceAll('%', () => `${'vhlszxj'[below(7)]}@`)
      .replace(/[@#]/g, (sign) => String(below(sign === '@' ? 3 : 10)))
      .split(' ');
  const write = (): string[] => fill(WRITES[below(WRITES.length)]);
  const script = (words: string[]): string[] => ['EVAL', 'return redis.call(unpack(ARGV))', '1', words[1], ...words];
  return Array.from({ length: ROUNDS * STEPS_PER_ROUND }, (_, at) => {
    if (at % STEPS_PER_ROUND < LARGE.length) return [fill(LARGE[at % STEPS_PER_ROUND])];
    if (at === 2.5 * STEPS_PER_ROUND) return [fill(['FLUSHDB', 'FLUSHALL', 'SWAPDB 0 1'][below(3)])];
    const kind = below(10);
    if (kind === 0) return [script(write())];
    return kind === 1 ? [['MULTI'], write(), write(), write(), ['EXEC']] : [write()];
  });
}

function replicated(replicas: number): Cluster {
  const stores = [newStore({ name: 'default', replicas })];
  const cluster = formed({ isKept: true, partitionCount: 8, stores });
  cluster.addGateway('g2');
  cluster.advance(2_000);
  return cluster;
}

const SEEDS = fc.sample(fc.noBias(fc.nat()), {
  seed: explorationSeed(),
  numRuns: explorationSize({ short: 1, long: 12 }),
});

describe.each(SEEDS)('consumers of a feed of values, with the seed %i,', (seed) => {
  it.each([
    ['a standalone server', 0],
    ['one replica, through a restart and a join', 1],
    ['three replicas, through a failover and a join', 3],
  ])('rebuild the data of %s', (_, replicas) => {
    const cluster = replicas === 0 ? standalone() : replicated(replicas);
    const [writer, reader] = [connect(cluster), connect(cluster, replicas === 0 ? 'g1' : 'g2')];
    expect(writer('STORE ALTER default CHANGES values')).toBe('OK');
    cluster.advance(100);
    // The first one is given nothing but the feed.
    const first = new ReadModel((...commands) => {
      expect(String(commands)).toMatch(/^XREAD /);
      return reader(...commands);
    });
    const late = new ReadModel(reader, `${Math.floor(cluster.network.time.wallMs())}-0`);
    const steps = randomSteps(seed + replicas);
    let unread: string[][] = [];
    for (let round = 0; round < ROUNDS; round++) {
      if (replicas > 0 && round === 1) cluster.cutOff('s2', true);
      // The only replica of a partition has to return before the writes go on.
      if (replicas > 0 && round === (replicas === 1 ? 1 : 3)) cluster.addStorage('s2');
      if (replicas > 0 && round === 4) cluster.addStorage('s4');
      if (round === 2)
        unread = ['0', '1'].flatMap((db) => reader(`SELECT ${db}`, 'KEYS *').map((key: string) => [db, key]));
      for (const [at, step] of steps.splice(0, STEPS_PER_ROUND).entries()) {
        writer(...step);
        cluster.advance(at % 4);
        if (at % 2 === 0 && unread.length > 0) late.read(...(unread.pop() as [string, string]));
      }
      first.poll(100);
    }
    // Every short expiry passes.
    cluster.advance(5_000);
    const expected = contentsOf(writer);
    expect(Object.keys(expected).length).toBeGreaterThan(10);
    if (replicas > 0) expect(cluster.shares[3]).toBeGreaterThan(0);
    for (const model of [first, late]) {
      model.catchUp();
      expect(model.leftOut).toEqual([]);
      expect(contentsOf(model.copy)).toEqual(expected);
    }
  });
});
