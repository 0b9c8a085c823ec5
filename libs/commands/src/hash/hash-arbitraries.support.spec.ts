/** Random hash commands for the comparisons with Redis. */
import fc from 'fast-check';
import { unordered, type Words, words } from '../testing/differential.support.spec.js';

export const key = fc.constantFrom('a', 'a', 'a', 'b', 'string', 'missing');
export const field = fc.oneof(
  { weight: 9, arbitrary: fc.nat(6).map((n) => `f${n}`) },
  fc.constantFrom('', 'f200', 'k'.repeat(300)),
);
export const value = fc.constantFrom(
  '',
  'v',
  '7',
  '-3',
  '1.5',
  '9223372036854775807',
  ' 1',
  'x'.repeat(600),
  'y'.repeat(5_000),
);
export const fields = fc.array(field, { minLength: 1, maxLength: 4 });
export const pairs = fc.array(fc.tuple(field, value), { minLength: 1, maxLength: 3 }).map((list) => list.flat());

const fill = (count: number): string[] => Array.from({ length: count }, (_, i) => [`f${i}`, `${i}`]).flat();

/** Starts below, at and above the size at which a hash becomes a tree, and sometimes shrinks it to be packed again. */
export const setUp = fc
  .tuple(fc.constantFrom(1, 5, 65, 128, 600), fc.boolean())
  .map(([count, shrinks]) => [
    ['SET', 'string', 'v'],
    ['HSET', 'a', ...fill(count)],
    ...(shrinks ? [['HDEL', 'a', ...fill(count).slice(130), 'none']] : []),
  ]);

export const classicCommand = fc.oneof(
  words(fc.constantFrom('HSET', 'HMSET'), key, pairs),
  words(fc.constantFrom('HSET', 'HMSET'), key, field, value, field),
  words('HSETNX', key, field, value),
  words(fc.constantFrom('HGET', 'HEXISTS', 'HSTRLEN'), key, field),
  words(fc.constantFrom('HMGET', 'HDEL'), key, fields),
  words(fc.constantFrom('HLEN', 'HGETALL', 'HKEYS', 'HVALS', 'TYPE', 'GET', 'STRLEN', 'PERSIST'), key),
  words('HINCRBY', key, field, fc.constantFrom('1', '-7', '9007199254740991', '-9223372036854775808', '1.5', 'x')),
  words('HINCRBYFLOAT', key, field, fc.constantFrom('1', '-0.25', '1e3', 'x')),
  words(fc.constantFrom('RENAME', 'COPY'), 'a', 'b'),
);

export function comparable([name]: Words, reply: string): unknown {
  if (name === 'HGETALL') return unordered(reply, 2);
  return name === 'HKEYS' || name === 'HVALS' ? unordered(reply) : reply;
}
