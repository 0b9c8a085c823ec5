// Random values, and random requests of every command that can have several keys.
import fc from 'fast-check';

export type Words = string[];
type Part = string | fc.Arbitrary<string | Words>;

export const KEYS = ['a', 'b', 'c', 'd', '{a}2'];

const words = (...parts: Part[]): fc.Arbitrary<Words> =>
  fc
    .tuple(...parts.map((part) => (typeof part === 'string' ? fc.constant(part.split(' ')) : part)))
    .map((all) => all.flat());
const one = (...choices: string[]) => fc.constantFrom(...choices).map((text) => (text === '' ? [] : text.split(' ')));
const key = fc.constantFrom(...KEYS);
const keys = fc.array(key, { minLength: 2, maxLength: 4 });
const counted = keys.map((names) => [String(names.length), ...names]);
const pairs = keys.map((names) => names.flatMap((name, nth) => [name, `v${nth}`]));
const end = one('LEFT', 'RIGHT', 'LEFT', 'RIGHT', 'UP');
const extreme = one('MIN', 'MAX', 'MIN', 'MAX', 'MID');
const count = one('', '', 'COUNT 2', 'COUNT 1000', 'COUNT 0');
const timeout = one('0', '0', '1', '-1');
const aggregate = one('', 'AGGREGATE MAX', 'WEIGHTS 2 3', 'WEIGHTS 0.1 0.2 0.3', 'WEIGHTS 0 -inf');
const scores = one('', 'WITHSCORES');
const store = fc.oneof(words(one('STORE', 'STOREDIST'), key), one(''));
const streams = (...ids: string[]) =>
  fc
    .array(fc.tuple(key, fc.constantFrom(...ids)), { minLength: 2, maxLength: 3 })
    .map((all) => ['STREAMS', ...all.map(([name]) => name), ...all.map(([, id]) => id)]);
const sortOptions = words(
  one('', 'BY w_*', 'BY h_*->f', 'BY nosort'),
  one('', 'LIMIT 1 2', 'LIMIT 0 -1', 'LIMIT x 1'),
  one('', 'GET w_*', 'GET # GET h_*->f', 'GET w_* GET none'),
  one('', 'DESC', 'ALPHA'),
);

/** The arguments of each command, by the kind of value that it is for. */
export const ARGUMENTS = {
  string: {
    mget: keys,
    mset: pairs,
    msetnx: pairs,
    msetex: words(
      pairs.map((all) => [String(all.length / 2), ...all]),
      one('', 'NX', 'XX'),
      one('', 'EX 100', 'KEEPTTL', 'PX 0', 'NX'),
    ),
    lcs: words(key, key, one('', 'LEN', 'IDX', 'LEN IDX')),
    bitop: words(one('AND', 'OR', 'XOR', 'NOT', 'DIFF', 'DIFF1', 'ANDOR', 'ONE'), keys),
  },
  hyperloglog: { pfcount: keys, pfmerge: keys },
  hash: {
    del: keys,
    unlink: keys,
    exists: keys,
    touch: keys,
  },
  list: {
    lmove: words(key, key, end, end),
    rpoplpush: words(key, key),
    lmpop: words(counted, end, count),
    blmove: words(key, key, end, end, timeout),
    brpoplpush: words(key, key, timeout),
    blpop: words(keys, timeout),
    brpop: words(keys, timeout),
    blmpop: words(timeout, counted, end, count),
  },
  set: {
    smove: words(key, key, one('1', '2', '3', 'none')),
    sinter: keys,
    sunion: keys,
    sdiff: keys,
    sinterstore: keys,
    sunionstore: keys,
    sdiffstore: keys,
    sintercard: words(counted, one('', 'LIMIT 1', 'LIMIT -1')),
  },
  zset: {
    zinter: words(counted, aggregate, scores),
    zunion: words(counted, aggregate, scores),
    zdiff: words(counted, scores),
    zintercard: counted,
    zinterstore: words(key, counted, aggregate),
    zunionstore: words(key, counted, aggregate),
    zdiffstore: words(key, counted),
    zrangestore: words(key, key, one('0 -1', '1 1', '5 2 BYSCORE REV', 'x y')),
    zmpop: words(counted, extreme, count),
    bzmpop: words(timeout, counted, extreme, count),
    bzpopmin: words(keys, timeout),
    bzpopmax: words(keys, timeout),
  },
  geo: {
    geosearchstore: words(
      key,
      key,
      fc.oneof(words('FROMLONLAT 1 1 BYRADIUS', one('200 km', '1 m', '1 x')), one('BYPOLYGON 3 0 0 3 0 0 3')),
      one('', 'STOREDIST'),
    ),
    georadius: words(key, '1 1 200 km ASC', store),
    georadiusbymember: words(key, one('1', 'none'), '200 km ASC', store),
  },
  stream: {
    xread: words(count, streams('0', '0', '1', '$', '+', '>')),
    xreadgroup: words(
      'GROUP',
      one('g', 'g', 'g', 'none'),
      one('x', 'y'),
      count,
      one('', 'NOACK', 'CLAIM 0'),
      streams('>', '>', '>', '0', '$'),
    ),
  },
  json: {
    'json.mget': words(keys, one('$', '$.n', '.n', '$..list[0]', '.none', '$[')),
    'json.mset': fc
      .array(
        words(
          key,
          one('$', '$', '$.n', '$.list[0]', '$.none.n'),
          fc.constantFrom('7', '7', '{"n":1}', '{"n":1}', '"text"', '[2]', '{', ''),
        ),
        {
          minLength: 2,
          maxLength: 3,
        },
      )
      .map((all) => all.flat()),
  },
  cms: { 'cms.merge': words(key, counted, one('', '', 'WEIGHTS 2 3')) },
  tdigest: { 'tdigest.merge': words(key, counted, one('', 'OVERRIDE', 'COMPRESSION 50')) },
  series: {
    'ts.createrule': words(key, key, 'AGGREGATION', one('sum 2', 'max 10', 'none 2')),
    'ts.deleterule': words(key, key),
    'ts.madd': fc
      .array(words(key, one('1', '100', '101', '205'), one('1', '2.5', 'x')), { minLength: 2, maxLength: 4 })
      .map((all) => all.flat()),
  },
};

/** The commands that accept several kinds of value. */
export const GENERIC_ARGUMENTS = {
  rename: words(key, key),
  renamenx: words(key, key),
  copy: words(key, key, one('', 'REPLACE', 'DB 1', 'DB 1 REPLACE', 'DB 99', 'NOW')),
  sort: words(key, sortOptions, fc.oneof(words('STORE', key), one(''))),
  sort_ro: words(key, sortOptions),
};

export type Kind = keyof typeof ARGUMENTS;

function writesOf(kind: Kind, name: string, members: string[]): Words[] {
  const writes: Record<Kind, Words[]> = {
    string: [['set', name, members.join('').slice(0, 40)]],
    hyperloglog: [['pfadd', name, ...members]],
    hash: [
      ['hset', name, ...members.flatMap((member) => [member, 'v'])],
      ['hexpire', name, '500', 'fields', '1', members[0]],
    ],
    list: [['rpush', name, ...members]],
    set: [['sadd', name, ...members]],
    zset: [['zadd', name, ...members.flatMap((member, nth) => [String(nth % 7), member])]],
    geo: [['geoadd', name, ...members.flatMap((member, nth) => [String(1 + nth / 10), '1', member])]],
    stream: [
      ...members.slice(-3).map((member, nth) => ['xadd', name, String(nth + 1), 'f', member.repeat(30)]),
      ['xgroup', 'create', name, 'g', '0'],
    ],
    json: [['json.set', name, '$', JSON.stringify({ n: members.length, list: members })]],
    cms: [
      ['cms.initbydim', name, '20', '2'],
      ['cms.incrby', name, ...members.flatMap((member) => [member, '1'])],
    ],
    tdigest: [
      ['tdigest.create', name],
      ['tdigest.add', name, ...members.map((member) => String(Number(member)))],
    ],
    series: members.slice(0, 4).map((member, nth) => ['ts.add', name, String(nth + 1), member]),
  };
  return writes[kind];
}

/** Too many bytes for a packed collection. */
const LARGE = Array.from({ length: 80 }, (_, nth) => `${nth + 10}.${'0'.repeat(60)}`);

/** Writes that give most keys a value of the kind, and the others another kind or none. */
export function values(kind: Kind): fc.Arbitrary<Words[]> {
  const anyKind = fc.constantFrom(...(Object.keys(ARGUMENTS) as Kind[]));
  const value = fc.record({
    kind: fc.oneof({ arbitrary: fc.constant(kind), weight: 6 }, anyKind),
    members: fc.shuffledSubarray(['1', '2', '3', '4'], { minLength: 1 }),
    isLarge: fc.constantFrom(false, false, false, true),
    expires: fc.boolean(),
  });
  return fc.tuple(...KEYS.map(() => fc.option(value, { freq: 4 }))).map((all) => [
    'mset w_1 30 w_2 20 w_3 10'.split(' '),
    'hset h_1 f 2'.split(' '),
    'hset h_2 f 1'.split(' '),
    ...all.flatMap((each, nth) => {
      if (each === null) return [];
      const writes = writesOf(each.kind, KEYS[nth], each.isLarge ? [...each.members, ...LARGE] : each.members);
      return each.expires ? [...writes, ['expire', KEYS[nth], String(1000 + nth)]] : writes;
    }),
  ]);
}

export function requests(kind: Kind): fc.Arbitrary<Words> {
  const of = (table: object) => fc.oneof(...Object.entries(table).map(([name, rest]) => words(name, rest)));
  return fc.oneof({ arbitrary: of(ARGUMENTS[kind]), weight: 2 }, of(GENERIC_ARGUMENTS));
}
