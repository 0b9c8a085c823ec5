/** The conditions with which an element is changed or removed only if it has an expected value. */
import { randomUUID } from 'node:crypto';
import { utf8Text } from '#libs/foundation/kernel';
import type { CollectionEditBody } from './collection-edits.js';
import { decodedField } from '../commands/arguments-body.js';
import type { PartCondition } from '../conditional/scripted-write.js';
import { invalidField } from '../problems/problem.js';

type Check = Pick<PartCondition, 'lua' | 'reader'>;

const LIST: Check = { reader: 'LRANGE', lua: "holds = redis.call('LINDEX', key, part) == expected" };
const HASH: Check = { reader: 'HGET', lua: "holds = redis.call('HGET', key, part) == expected" };
const SORTED_SET: Check = {
  reader: 'ZSCORE',
  lua: `local score = redis.call('ZSCORE', key, part)
holds = score == expected or (tonumber(score) ~= nil and tonumber(score) == tonumber(expected))`,
};
/**
 * LREM removes by value, so an element with an earlier equal is first replaced by a unique marker. Other elements are
 * removed without LSET, which a full store refuses.
 */
const REMOVE_AT_INDEX = `${LIST.lua}
if holds and redis.call('LPOS', key, expected) ~= tonumber(part) then
  write[4] = 'removed-${randomUUID()}'
  redis.call('LSET', key, part, write[4])
end`;

/** Returns undefined if the body has no condition on an element. `words` are its decoded arguments. */
export function elementCondition(body: CollectionEditBody, words: readonly Uint8Array[]): PartCondition | undefined {
  const { command, expected, index } = body;
  if (index != null && (command !== 'LREM' || words.length !== 2 || utf8Text(words[0]) !== '1')) {
    throw invalidField('index', index, 'only with LREM, the count 1 and a value');
  }
  if (expected == null) {
    return index == null ? undefined : { ...LIST, lua: REMOVE_AT_INDEX, part: String(index), expected: words[1] };
  }
  const element = onlyElement(command, words);
  if (element === undefined) {
    throw invalidField('expected', expected, 'only with LSET, HSET, HSETEX, HDEL, ZADD or ZREM, and one element');
  }
  return { ...element, expected: decodedField('expected', expected, body) };
}

/** Returns undefined unless the command names exactly one element that has a value. */
function onlyElement(command: string, words: readonly Uint8Array[]): Omit<PartCondition, 'expected'> | undefined {
  const { length } = words;
  const isOption = (at: number, names: RegExp): boolean => names.test(utf8Text(words[at]));
  switch (command) {
    case 'LSET':
      return length === 2 ? { ...LIST, part: words[0] } : undefined;
    case 'HSET':
    case 'HDEL':
      return length === (command === 'HSET' ? 2 : 1) ? { ...HASH, part: words[0] } : undefined;
    case 'HSETEX':
      return length >= 4 && words.findIndex((_, at) => isOption(at, /^fields$/i)) === length - 4
        ? { ...HASH, part: words[length - 2] }
        : undefined;
    case 'ZADD':
      return length >= 2 && words.slice(0, -2).every((_, at) => isOption(at, /^(?:xx|gt|lt|ch)$/i))
        ? { ...SORTED_SET, part: words[length - 1] }
        : undefined;
    case 'ZREM':
      return length === 1 ? { ...SORTED_SET, part: words[0] } : undefined;
    default:
      return undefined;
  }
}
