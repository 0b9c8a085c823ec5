import { expectMemoryEstimate } from './check.support.spec.js';

it.each([
  ['strings', "'SET', 'key:' .. i, text"],
  ['small hashes', "'HSET', 'key:' .. i % 2000, 'field:' .. i, text"],
  ['a hash', "'HSET', 'key', 'field:' .. i, text"],
  ['a set', "'SADD', 'key', text"],
  ['a sorted set', "'ZADD', 'key', i, text"],
  ['a stream', "'XADD', 'key', i .. '-0', 'field', text"],
])('estimates the memory of %s within a quarter', (_, words) => expectMemoryEstimate(words));
