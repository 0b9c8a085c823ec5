/** Random list, set, sorted-set, GEO and SORT commands for the comparisons with Redis. */
import fc from 'fast-check';
import { shortestDoubles, unordered, type Words, words } from '../testing/differential.support.spec.js';

const some = (part: fc.Arbitrary<string | Words>, minLength: number, maxLength: number): fc.Arbitrary<Words> =>
  fc.array(part, { minLength, maxLength }).map((parts) => parts.flat());
const oneOf = fc.constantFrom;
const mostly = (usual: fc.Arbitrary<string>, rare: fc.Arbitrary<string>) =>
  fc.oneof({ weight: 8, arbitrary: usual }, rare);

/** `text` holds a string, and `none` starts without a value. */
const key = mostly(oneOf('a', 'b'), oneOf('none', 'text'));
const numbered = (index: number): string => `m${index}`;
const member = mostly(
  fc.oneof(fc.nat(6), fc.nat(700)).map(numbered),
  oneOf('', '7', '\0\xff', 'x'.repeat(600), 'y'.repeat(5000)),
);
const integer = mostly(
  fc.oneof(fc.integer({ min: -4, max: 4 }), fc.integer({ min: -700, max: 700 })).map(String),
  oneOf('9223372036854775807', '-2000000000', '4294967296', '1.5', 'x', ''),
);
const numkeys = fc.oneof(
  { weight: 8, arbitrary: fc.array(key, { minLength: 1, maxLength: 3 }).map((keys) => [`${keys.length}`, ...keys]) },
  words(oneOf('0', '-1', 'x', '9'), key),
);
const size = oneOf(0, 3, 100, 130, 700);
const countOption = some(fc.oneof(words('COUNT', integer), oneOf('COUNT')), 0, 2);

/** Fills `a` and `b` to a packed or a tree size. */
function filled(name: string, elementAt: (index: number) => Words, commands: readonly Words[] = []) {
  return fc
    .tuple(size, size)
    .map((sizes) => [
      ['SET', 'text', 'v'],
      ...commands,
      ...['a', 'b'].flatMap((each, at) =>
        sizes[at] === 0 ? [] : [[name, each, ...Array.from({ length: sizes[at] }, (_, i) => elementAt(i + at)).flat()]],
      ),
    ]);
}

const readBack = (...command: Words) => ['a', 'b', 'none'].map((each) => command.with(1, each));
const end = mostly(oneOf('LEFT', 'right'), oneOf('up'));

export const LISTS = {
  setUp: filled('RPUSH', (i) => [i % 5 === 0 ? numbered(i % 3) : `${numbered(i)}${i % 2 ? '' : '-'.repeat(20)}`]),
  readBack: readBack('LRANGE', '', '0', '-1'),
  command: fc.oneof(
    words(oneOf('LPUSH', 'RPUSH', 'LPUSHX', 'RPUSHX'), key, some(member, 1, 4)),
    words(oneOf('LPOP', 'RPOP'), key, some(integer, 0, 2)),
    words('LLEN', key),
    words('LINDEX', key, integer),
    words('LSET', key, integer, member),
    words(oneOf('LRANGE', 'LTRIM'), key, integer, integer),
    words('LINSERT', key, oneOf('BEFORE', 'after', 'at'), member, member),
    words('LREM', key, integer, member),
    words('LPOS', key, member, some(words(oneOf('RANK', 'count', 'MAXLEN', 'x'), integer), 0, 3)),
    words('LMOVE', key, key, end, end),
    words('RPOPLPUSH', key, key),
    words('LMPOP', numkeys, end, countOption),
  ),
};

const limitOption = some(words('LIMIT', integer), 0, 2);

export const SETS = {
  setUp: filled('SADD', (i) => [numbered(i)]),
  readBack: readBack('SMEMBERS', ''),
  command: fc.oneof(
    words(oneOf('SADD', 'SREM', 'SMISMEMBER'), key, some(member, 1, 4)),
    words(oneOf('SCARD', 'SMEMBERS'), key),
    words('SISMEMBER', key, member),
    words('SMOVE', key, key, member),
    words(oneOf('SUNION', 'SINTER', 'SDIFF', 'SUNIONSTORE', 'SINTERSTORE', 'SDIFFSTORE'), some(key, 1, 4)),
    words('SINTERCARD', numkeys, limitOption),
    words(oneOf('SPOP', 'SRANDMEMBER'), key, oneOf(['0'], ['x'], ['1', '2'], ['9223372036854775807'])),
    words('SSCAN', key, oneOf(['x'], ['0', 'COUNT', '0'], ['0', 'TYPE', 'set'], ['0', 'MATCH'])),
  ),
  comparable: (command: Words, reply: string) => (command[0] === 'SMISMEMBER' ? reply : unordered(reply)),
};

const score = mostly(
  fc.oneof(fc.integer({ min: -3, max: 40 }).map(String), oneOf('0.1', '2.5', '1e-7', '1e22', '-1.25e3')),
  oneOf('inf', '-inf', 'nan', 'x', ''),
);
const scoreBound = words(fc.tuple(oneOf('', '', '('), score).map((parts) => parts.join('')));
const rangeOptions = some(fc.oneof(oneOf('WITHSCORES', 'rev', 'LIMIT'), words('LIMIT', integer, integer)), 0, 2);
const combineOptions = some(
  fc.oneof(
    words('WEIGHTS', some(score, 1, 3)),
    words('AGGREGATE', oneOf('sum', 'MIN', 'MAX', 'x')),
    oneOf('WITHSCORES'),
  ),
  0,
  2,
);

export const SORTED_SETS = {
  setUp: filled('ZADD', (i) => [String(i % 37), numbered(i)], [['SADD', 'set', 'm1', 'm2', 'other']]),
  readBack: readBack('ZRANGE', '', '0', '-1', 'WITHSCORES'),
  command: fc.oneof(
    words('ZADD', key, some(oneOf('NX', 'xx', 'GT', 'LT', 'CH', 'INCR'), 0, 2), some(words(score, member), 1, 4)),
    words('ZINCRBY', key, score, member),
    words(oneOf('ZREM', 'ZMSCORE'), key, some(member, 1, 3)),
    words(oneOf('ZSCORE', 'ZRANK', 'ZREVRANK'), key, member),
    words('ZCARD', key),
    words(oneOf('ZCOUNT', 'ZREMRANGEBYSCORE'), key, scoreBound, scoreBound),
    words('ZREMRANGEBYRANK', key, integer, integer),
    words(oneOf('ZRANGE', 'ZREVRANGE'), key, integer, integer, rangeOptions),
    words(oneOf('ZRANGEBYSCORE', 'ZREVRANGEBYSCORE'), key, scoreBound, scoreBound, rangeOptions),
    words('ZRANGE', key, scoreBound, scoreBound, 'BYSCORE', rangeOptions),
    words('ZRANGESTORE', key, key, integer, integer, oneOf([], ['BYSCORE']), rangeOptions),
    words(oneOf('ZPOPMIN', 'ZPOPMAX'), key, some(integer, 0, 2)),
    words('ZMPOP', numkeys, oneOf('MIN', 'max', 'x'), countOption),
    words(oneOf('ZUNION', 'ZINTER', 'ZDIFF'), fc.oneof(numkeys, oneOf(['2', 'a', 'set'])), combineOptions),
    words(oneOf('ZUNIONSTORE', 'ZINTERSTORE', 'ZDIFFSTORE'), key, numkeys, combineOptions),
    words('ZINTERCARD', numkeys, limitOption),
    words('ZRANDMEMBER', key, oneOf(['0'], ['x'], ['0', 'WITHSCORES'], ['1', 'x'])),
  ),
  comparable: (_: Words, reply: string) => shortestDoubles(reply),
};

const lexBound = mostly(
  fc.tuple(oneOf('[', '('), member).map((parts) => parts.join('')),
  oneOf('-', '+', '-', '+', '+x', 'm', ''),
);

/** Lexicographic ranges are defined only for equal scores. */
export const LEX_RANGES = {
  setUp: filled('ZADD', (i) => ['0', numbered(i)]),
  readBack: readBack('ZRANGE', '', '0', '-1'),
  command: fc.oneof(
    words(oneOf('ZLEXCOUNT', 'ZREMRANGEBYLEX'), key, lexBound, lexBound),
    words(oneOf('ZRANGEBYLEX', 'ZREVRANGEBYLEX'), key, lexBound, lexBound, rangeOptions),
    words(oneOf(['ZRANGE'], ['ZRANGESTORE', 'none']), key, lexBound, lexBound, 'BYLEX', rangeOptions),
  ),
};

const degrees = (max: number) => fc.integer({ min: -max * 1000, max: max * 1000 }).map((n) => String(n / 1000));
const position = fc.oneof(
  { weight: 6, arbitrary: words(degrees(12), degrees(12)) },
  { weight: 3, arbitrary: words(degrees(179), degrees(85)) },
  oneOf(['181', '0'], ['0', '-86'], ['x', '1'], ['inf', '1e30'], ['-180', '-85.05112878']),
);
const length = mostly(fc.oneof(fc.nat(900), fc.nat(9000)).map(String), oneOf('-1', 'x', '0.5'));
const unit = mostly(oneOf('km', 'MI'), oneOf('m', 'ft', 'yd'));
const geoOptions = (...more: Words[]) =>
  some(
    oneOf(
      ['WITHDIST'],
      ['WITHHASH'],
      ['withcoord'],
      ['ASC'],
      ['DESC'],
      ['ANY'],
      ['COUNT', '3'],
      ['COUNT', '0'],
      ...more,
    ),
    0,
    3,
  );
const center = fc.oneof(words('FROMMEMBER', member), words('FROMLONLAT', position));
const shape = fc.oneof(words('BYRADIUS', length, unit), words('BYBOX', length, length, unit));
const area = fc.oneof({ weight: 8, arbitrary: words(center, shape) }, some(fc.oneof(center, shape), 2, 3));
const destinations = geoOptions(['STORE', 'out'], ['STOREDIST', 'out']);

export const GEO = {
  setUp: filled('GEOADD', (i) => [String(12 * Math.sin(i * 7.1)), String(12 * Math.cos(i * 3.3)), numbered(i)]),
  readBack: [...readBack('ZRANGE', '', '0', '-1', 'WITHSCORES'), ['ZRANGE', 'out', '0', '-1']],
  command: fc.oneof(
    words('GEOADD', key, some(oneOf('NX', 'xx', 'CH'), 0, 2), some(words(position, member), 1, 3)),
    words(oneOf('GEOPOS', 'GEOHASH'), key, some(member, 0, 3)),
    words('GEODIST', key, member, member, some(unit, 0, 2)),
    words('GEOSEARCH', key, area, geoOptions(['STOREDIST'])),
    words('GEOSEARCHSTORE', 'out', key, area, geoOptions(['STOREDIST'])),
    words(oneOf('GEORADIUS', 'GEORADIUS_RO'), key, position, length, unit, destinations),
    words(oneOf('GEORADIUSBYMEMBER', 'GEORADIUSBYMEMBER_RO'), key, member, length, unit, destinations),
  ),
};

/** Each element has distinct weights, because the order of equal ones is not defined with ALPHA. */
const SORTED_KEYS: Words[] = [
  ['SET', 'text', 'v'],
  ['RPUSH', 'list', '3', '10', '1', '2.5', '-inf', '4'],
  // Redis 7.0 reads the last two as numbers, and Redis 8 does not.
  ['RPUSH', 'names', 'b', 'a', 'c', '1', '', ' 4'],
  ['SADD', 'set', '3', '10', '1'],
  ['ZADD', 'zset', '1', '10', '2', '1', '3', '3'],
  ['RPUSH', 'long', ...Array.from({ length: 1500 }, (_, i) => String((i * 7919) % 1501))],
  ...['3', '10', '1', '2.5', '-inf', '', 'a', 'b', 'c'].flatMap((element, i) => [
    ['SET', `w_${element}`, String((i * 5) % 9)],
    ['HSET', `h_${element}`, 'f', String(-i)],
  ]),
];
const sortOption = fc.oneof(
  oneOf(['ASC'], ['desc'], ['ALPHA'], ['STORE', 'out'], ['unknown']),
  words('LIMIT', integer, integer),
  words('GET', oneOf('#', 'w_*', 'h_*->f', 'h_*->g', 'h_*', 'w_*->', 'plain')),
);

export const SORT = {
  setUp: fc.constant(SORTED_KEYS),
  readBack: [['LRANGE', 'out', '0', '-1']],
  command: fc.oneof(
    words(
      oneOf('SORT', 'SORT_RO'),
      oneOf('list', 'names', 'set', 'zset', 'long', 'none', 'text'),
      some(sortOption, 0, 4),
    ),
    words('SORT', oneOf('list', 'names', 'zset'), 'BY', oneOf('w_*', 'h_*->f', 'nosort'), some(sortOption, 0, 3)),
    words('SORT', 'set', 'BY', 'nosort', 'STORE', 'out', some(sortOption, 0, 2)),
  ),
};
