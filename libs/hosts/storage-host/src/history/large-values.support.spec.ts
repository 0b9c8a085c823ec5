/** Random commands on small and large values of every type, and a way to read those values completely. */
import { crc32, latin1Bytes } from '#libs/foundation/kernel';
import type { SeededRng } from '#libs/testing/test-ports';

type Command = readonly string[];
const TYPES = ['hash', 'list', 'set', 'zset', 'stream', 'json', 'bloom', 'bits'] as const;
type Type = (typeof TYPES)[number];

export const words = (count: number, make: (i: number) => Command): string[] =>
  Array.from({ length: count }, (_, i) => make(i)).flat();

const keyOf = (type: Type, number: number): string => `{t}${type}${number}`;

export function randomCommands(rng: SeededRng): readonly Command[] {
  const below = (limit: number): number => rng.nextU32() % limit;
  const pick = <T>(choices: readonly T[]): T => choices[below(choices.length)];
  const type = pick(TYPES);
  const number = below(2);
  const [key, other] = [keyOf(type, number), keyOf(type, 1 - number)];
  const count = pick([1, 1, 3, 140, 300]);
  const first = below(200);
  const value = `${below(1000)}`.padEnd(pick([1, 30, count > 3 ? 600 : 5_000]), 'v');
  const names = words(count, (i) => [`n${first + i}`]);
  const byType: Record<Type, readonly Command[]> = {
    hash: [
      ['hset', key, ...names.flatMap((name) => [name, value])],
      ['hdel', key, ...names],
      ['hexpire', key, `${90_000 + first}`, 'fields', `${count}`, ...names],
    ],
    list: [
      ['rpush', key, ...names.map((name) => name + value)],
      ['lpop', key, `${count}`],
      ['lset', key, '1', value],
      ['lmove', key, other, 'right', 'left'],
    ],
    set: [
      ['sadd', key, value, ...names],
      ['spop', key, `${count}`],
      ['sunionstore', other, key, other],
    ],
    zset: [
      ['zadd', key, ...names.flatMap((name) => [`${below(50) / 4}`, name])],
      ['zremrangebyrank', key, '2', `${count}`],
      ['zincrby', key, '-1.5', value],
    ],
    stream: [
      ['xadd', key, '*', ...names.slice(0, 20).flatMap((name) => [name, value])],
      ['xreadgroup', 'group', 'g', `c${below(2)}`, 'count', '2', 'streams', key, '>'],
      ['xtrim', key, 'maxlen', '3'],
    ],
    json: [
      ['json.set', key, '$', JSON.stringify({ list: names.map((name) => name + value), n: 0 })],
      ['json.arrappend', key, '$.list', `"${value}"`],
      ['json.numincrby', key, '$.n', '1'],
    ],
    bloom: [
      ['bf.madd', key, ...names],
      ['bf.insert', key, 'capacity', '50000', 'items', ...names],
    ],
    bits: [
      ['setbit', key, `${below(200_000)}`, '1'],
      ['bitfield', key, 'incrby', 'u8', `${below(200_000)}`, '7'],
      ['append', key, value],
    ],
  };
  const generic = [
    ['del', key],
    ['rename', key, other],
    ['copy', key, other, 'replace'],
    ['expire', key, `${90_000 + first}`],
    ['persist', key],
  ];
  const commands = [pick(byType[type]), byType[type][0], pick(byType[type]), pick(generic)].filter(() => below(3) > 0);
  return type === 'stream' ? [['xgroup', 'create', key, 'g', '0', 'mkstream'], ...commands] : commands;
}

const NAMES = words(500, (i) => [`n${i}`]);
const READS: Record<Type, (key: string) => readonly Command[]> = {
  hash: (key) => [
    ['hgetall', key],
    ['hpexpiretime', key, 'fields', `${NAMES.length}`, ...NAMES],
  ],
  list: (key) => [['lrange', key, '0', '-1']],
  set: (key) => [['smembers', key]],
  zset: (key) => [['zrange', key, '0', '-1', 'withscores']],
  stream: (key) => [['xinfo', 'stream', key, 'full', 'count', '0']],
  json: (key) => [['json.get', key]],
  bloom: (key) => [
    ['bf.info', key],
    ['bf.mexists', key, ...NAMES],
  ],
  bits: (key) => [['get', key]],
};

/** Returns a checksum of everything that clients can read of each key. */
export function stateOf(run: (command: Command) => string): readonly string[] {
  return TYPES.flatMap((type) =>
    [keyOf(type, 0), keyOf(type, 1)].map((key) => {
      const replies = [['pexpiretime', key], ...READS[type](key)].map(run);
      expect(replies.join()).not.toMatch(/no reply|unknown|syntax/);
      const bytes = latin1Bytes(replies.join());
      return `${key} ${bytes.length} ${crc32(bytes, 0, bytes.length)}`;
    }),
  );
}
